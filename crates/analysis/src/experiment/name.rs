//! Default names of experiments: the template's question, followed by a description of the plan.

use super::draft::ExperimentTemplate;
use super::model::Experiment;
use fwit_plan::plan::name::GeneratedNameParts;

impl Experiment {
    /// Gives the experiment a descriptive name, if it has none or only its template's label.
    pub fn with_default_name(mut self) -> Experiment {
        let name = self.file.name.trim();
        let question =
            ExperimentTemplate::ALL.into_iter().map(ExperimentTemplate::label).find(|l| *l == name);
        if !name.is_empty() && question.is_none() {
            return self;
        }
        let parts: Vec<GeneratedNameParts> = self
            .variants
            .iter()
            .map(|variant| GeneratedNameParts::from_plan(&variant.plan))
            .collect();
        let Some(first) = parts.first() else { return self };
        let same_sticky = parts.iter().all(|p| p.sticky == first.sticky);
        let subject = first.format_name(same_sticky);
        self.file.name = match question {
            Some(question) if question.ends_with('?') => format!("{question} {subject}"),
            Some(question) => format!("{question}: {subject}"),
            None => subject,
        };
        self
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::experiment::{ExperimentDraft, stickiness_experiment};
    use fwit_plan::plan::preset_plan;

    fn default_name_for(template: ExperimentTemplate, preset_name: &str) -> String {
        let preset_name = preset_plan(preset_name).unwrap();
        let draft = ExperimentDraft::from_template(template, &preset_name);
        draft.to_experiment(&preset_name).unwrap().with_default_name().file.name
    }

    #[test]
    fn default_name_describes_the_plan() {
        let sticky = default_name_for(ExperimentTemplate::Sticky, "quick");
        assert_eq!(sticky, "Sticky or not? 50 clients, 3 nodes");
        let simulated = default_name_for(ExperimentTemplate::Sticky, "busy leader");
        assert_eq!(simulated, "Sticky or not? busy leader, 50 clients");
        let same = default_name_for(ExperimentTemplate::Same, "quick");
        assert_eq!(same, "The same twice (A-A): 50 clients, sticky, 3 nodes");
    }

    #[test]
    fn keeps_a_custom_name() {
        let mut file = stickiness_experiment(&preset_plan("quick").unwrap());
        file.name = "after the update".into();
        let experiment = Experiment::from_file(&file).unwrap();
        assert_eq!(experiment.clone().with_default_name(), experiment);
    }
}
