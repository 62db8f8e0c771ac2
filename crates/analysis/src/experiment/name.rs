//! Default names of experiments: the question, followed by a description of the plan.

use fwit_plan::plan::name::GeneratedNameParts;

use super::model::Experiment;

/// The names that experiment files got from the page's templates.
const QUESTIONS: [&str; 5] = [
    "Sticky or not?",
    "Twice the clients?",
    "Think time or none?",
    "Two clusters?",
    "The same twice (A-A)",
];

impl Experiment {
    /// Gives the experiment a descriptive name, if it has none or only a question.
    pub fn with_default_name(mut self) -> Experiment {
        let name = self.file.name.trim();
        let question = QUESTIONS.into_iter().find(|question| *question == name);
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
    use fwit_plan::plan::preset_plan;

    use super::*;
    use crate::experiment::stickiness_experiment;

    #[test]
    fn default_name_describes_the_plan() {
        for (preset, name) in [
            ("quick", "Sticky or not? 50 clients, 3 nodes"),
            ("busy leader", "Sticky or not? busy leader, 50 clients"),
        ] {
            let file = stickiness_experiment(&preset_plan(preset).unwrap());
            assert_eq!(Experiment::from_file(&file).unwrap().with_default_name().file.name, name);
        }
    }

    #[test]
    fn keeps_a_custom_name() {
        let mut file = stickiness_experiment(&preset_plan("quick").unwrap());
        file.name = "after the update".into();
        let experiment = Experiment::from_file(&file).unwrap();
        assert_eq!(experiment.clone().with_default_name(), experiment);
    }
}
