//! The settings that differ from those of a new test. The first screen names them all.

use fwit_plan::plan::fields::{field_label, format_field_value_with_unit, scalar_fields};
use fwit_plan::plan::serialization::PlanFile;
use fwit_plan::plan::{PlanDraft, PlanField, PlanFieldKind, ROUTING_FIELDS};

use crate::applicable_fields::applicable_fields;
use crate::load::LoadDraft;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ChangedSetting {
    pub path: &'static str,
    /// `Think time: 80 ms`.
    pub text: String,
}

/// Without those that have a control on the first screen.
pub fn list_changed_settings(draft: &PlanDraft, load: &LoadDraft) -> Vec<ChangedSetting> {
    let (new_test, is_applicable) = (PlanDraft::default(), applicable_fields(draft));
    let is_hidden = |field: &&PlanField| {
        let has_own_control = ["name", "load.model"].contains(&&*field.path)
            || ROUTING_FIELDS.contains(&&*field.path)
            || load.shows_first(draft, field);
        !has_own_control && field.applies_to_model(draft.load_model()) && is_applicable(&field.path)
    };
    let mut changed = Vec::new();
    let mut add = |path: &'static str, value: &str| {
        changed.push(ChangedSetting { path, text: format!("{}: {value}", field_label(path)) });
    };

    for field in scalar_fields().filter(is_hidden) {
        let value = draft.value_text(&field.path);
        if value != new_test.value_text(&field.path) {
            add(&field.path, &describe_value(field, &value));
        }
    }
    let has_stages = !draft.file().load.stages.is_empty();
    if has_stages && !load.shows_size() {
        add("load.stages", &draft.value_text("load.stages"));
    }
    for path in ["thresholds", "chaos", "cluster.trusted_origins"] {
        let text = draft.value_text(path);
        let lines = Vec::from_iter(text.lines().map(str::trim).filter(|line| !line.is_empty()));
        if !lines.is_empty() {
            add(path, &lines.join("; "));
        }
    }
    if let Some(weights) = describe_changed_weights(draft.file()) {
        add("mix", &weights);
    }
    changed
}

fn describe_value(field: &PlanField, value: &str) -> String {
    let options = if let PlanFieldKind::Choice(options) = field.kind { options } else { &[] };
    match options.iter().find(|(option, _)| *option == value) {
        Some((_, label)) => (*label).into(),
        None => format_field_value_with_unit(&field.path, value),
    }
}

/// The rows of a plan's own requests show their weights themselves.
fn describe_changed_weights(file: &PlanFile) -> Option<String> {
    let weights = file.cluster.custom.is_none().then(|| file.sent_weights())?;
    let sent = weights.iter().filter(|(_, weight)| *weight > 0);
    let texts = Vec::from_iter(sent.map(|(name, weight)| format!("{name} {weight}")));
    (weights != file.default_weights()).then(|| texts.join(", "))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::target::tests::target_with;

    #[test]
    fn a_pasted_url_has_none_and_each_typed_one_is_named() {
        let mut draft = target_with("a:1/x").draft;
        let texts = |draft: &PlanDraft| {
            Vec::from_iter(
                list_changed_settings(draft, &LoadDraft::default()).into_iter().map(|it| it.text),
            )
        };
        assert_eq!(texts(&draft), [""; 0]);
        for (path, text) in [
            ("load.think", "80"),
            ("cleanup", "false"),
            ("load.clients", "3"),
            ("thresholds", "p95 < 1s"),
        ] {
            draft.set_field_text(path, text);
        }
        assert_eq!(
            texts(&draft),
            ["Think time: 80 ms", "Clean up: nothing", "Thresholds: p95 < 1s"]
        );
    }
}
