//! The variants of the set-up form as a table: a row for each field that differs, a column for each
//! variant. The table has no data of its own: it is a view of the changes' text.

use super::changes;
use super::draft::{ExperimentDraft, VariantDraft};
use super::model::MAX_VARIANTS;
use super::variant_fields::changeable_plan_fields;
use fwit_plan::plan::{PlanDraft, PlanField};

impl ExperimentDraft {
    /// The rows: fields that were selected, or that a variant changes, in the form's order.
    pub fn table_fields(&self, base: &PlanDraft) -> Vec<PlanField> {
        let mut rows = changeable_plan_fields(base);
        rows.retain(|field| {
            let changed = |variant: &VariantDraft| {
                changes::get_changed_value(&variant.changes, &field.path).is_some()
            };
            self.picked.iter().any(|path| *path == field.path) || self.variants.iter().any(changed)
        });
        rows
    }

    /// The fields that have no row yet.
    pub fn fields_without_row(&self, base: &PlanDraft) -> Vec<PlanField> {
        let rows = self.table_fields(base);
        changeable_plan_fields(base).into_iter().filter(|field| !rows.contains(field)).collect()
    }

    /// A variant's value for a field; empty for the plan's value.
    pub fn cell_text(&self, variant: usize, path: &str) -> String {
        self.variants
            .get(variant)
            .and_then(|variant| changes::get_changed_value(&variant.changes, path))
            .unwrap_or_default()
    }

    /// Changes a field of a variant; an empty text restores the plan's value.
    pub fn set_cell(&mut self, variant: usize, path: &str, text: &str) {
        // Keeps the row while the user types, even if the cell is empty.
        self.add_field_row(path);
        if let Some(variant) = self.variants.get_mut(variant) {
            variant.changes = changes::with_changed_value(&variant.changes, path, text);
        }
    }

    /// Adds a field's row.
    pub fn add_field_row(&mut self, path: &str) {
        if !self.picked.iter().any(|picked| picked == path) {
            self.picked.push(path.to_string());
        }
    }

    /// Removes a field's row. All variants have the plan's value then.
    pub fn remove_field_row(&mut self, path: &str) {
        self.picked.retain(|picked| picked != path);
        for variant in &mut self.variants {
            variant.changes = changes::with_changed_value(&variant.changes, path, "");
        }
    }

    /// A variant's changes to fields that are not in the table.
    pub fn changes_outside_table(&self, variant: usize, base: &PlanDraft) -> Vec<String> {
        let fields = changeable_plan_fields(base);
        let in_table = |line: &str| {
            changes::parse_change(line)
                .is_some_and(|(path, _)| fields.iter().any(|f| f.path == path))
        };
        let lines =
            self.variants.get(variant).map(|variant| changes::non_empty_lines(&variant.changes));
        lines.into_iter().flatten().filter(|l| !in_table(l)).map(ToString::to_string).collect()
    }

    /// Adds a variant without changes, if one more is allowed.
    pub fn add_variant(&mut self) {
        if self.variants.len() < MAX_VARIANTS {
            self.variants.push(VariantDraft::default());
        }
    }

    /// Removes a variant, if there are more than two.
    pub fn remove_variant(&mut self, variant: usize) {
        if self.variants.len() > 2 && variant < self.variants.len() {
            self.variants.remove(variant);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::ExperimentTemplate;
    use super::*;
    use fwit_plan::plan::{Plan, preset_plan};

    fn quick_plan_and_draft() -> (Plan, PlanDraft) {
        let plan = preset_plan("quick").unwrap();
        let base = PlanDraft::from_plan(&plan);
        (plan, base)
    }

    fn field_paths(rows: &[PlanField]) -> Vec<&str> {
        rows.iter().map(|field| &*field.path).collect()
    }

    #[test]
    fn selected_field_is_edited_per_variant() {
        let (plan, base) = quick_plan_and_draft();
        let mut draft = ExperimentDraft::from_template(ExperimentTemplate::Same, &plan);
        assert!(draft.table_fields(&base).is_empty());
        draft.add_field_row("mix.get");
        draft.add_field_row("load.entities");
        draft.add_field_row("mix.get");
        assert_eq!(field_paths(&draft.table_fields(&base)), ["load.entities", "mix.get"]);
        assert!(!field_paths(&draft.fields_without_row(&base)).contains(&"load.entities"));
        draft.set_cell(1, "load.entities", "100");
        assert_eq!([0, 1].map(|variant| draft.cell_text(variant, "load.entities")), ["", "100"]);
        let experiment = draft.to_experiment(&plan).unwrap();
        let variants = experiment.variants.iter();
        let clients: Vec<_> = variants.map(|a| (a.name.as_str(), a.plan.load.clients)).collect();
        assert_eq!(clients, [("50 clients", 50), ("100 clients", 100)]);
        // An empty cell means the plan's value, and its row stays.
        draft.set_cell(1, "load.entities", "");
        assert_eq!(draft.to_experiment(&plan).unwrap().variants[1].plan.load.clients, 50);
        assert_eq!(draft.table_fields(&base).len(), 2);
        draft.set_cell(0, "subscribers", "3");
        draft.set_cell(0, "subscribers", "");
        assert_eq!(draft.table_fields(&base).len(), 3);
        draft.remove_field_row("subscribers");
        draft.remove_field_row("load.entities");
        assert_eq!(field_paths(&draft.table_fields(&base)), ["mix.get"]);
    }

    #[test]
    fn invalid_cell_is_reported_with_variant_and_path() {
        let (plan, base) = quick_plan_and_draft();
        let mut draft = ExperimentDraft::from_template(ExperimentTemplate::Same, &plan);
        draft.set_cell(0, "load.entities", "many");
        draft.set_cell(1, "mix.get", "-1");
        draft.set_cell(1, "load.timeout_ms", "0");
        let problems = draft.to_experiment(&plan).unwrap_err();
        let mut fields: Vec<&str> = problems.iter().map(|p| p.field.as_str()).collect();
        fields.sort_unstable();
        assert_eq!(fields, ["arms.0.load.entities", "arms.1.load.timeout_ms", "arms.1.mix.get"]);
        let mut form = base;
        form.set_field_text("load.timeout_ms", "0");
        let same = &form.to_plan().unwrap_err()[0].message;
        assert!(problems.iter().any(|p| p.message == *same), "{problems:?}");
    }

    #[test]
    fn changes_outside_the_table_are_kept_as_text() {
        let (plan, base) = quick_plan_and_draft();
        let mut draft = ExperimentDraft::from_template(ExperimentTemplate::Sticky, &plan);
        let rest = "load.model = open\nnonsense";
        draft.variants[1].changes = format!("{rest}\nload.entities = 7");
        draft.set_cell(1, "load.entities", "8");
        draft.remove_field_row("disable_leader_stickiness");
        draft.set_cell(1, "load.entities", "");
        assert_eq!(draft.changes_outside_table(1, &base).join("\n"), rest);
        assert_eq!(draft.variants[1].changes, rest);
        assert_eq!(draft.variants[0].changes, "");
    }

    #[test]
    fn there_are_two_to_eight_variants() {
        let (plan, base) = quick_plan_and_draft();
        let mut draft = ExperimentDraft::from_template(ExperimentTemplate::Clients, &plan);
        for _ in 0..9 {
            draft.add_variant();
        }
        assert_eq!(draft.variants.len(), MAX_VARIANTS);
        assert_eq!(
            draft.default_variant_names(&base)[..4],
            ["50 clients", "100 clients", "50 clients (2)", "50 clients (3)"]
        );
        assert!(draft.to_experiment(&plan).is_ok());
        for _ in 0..9 {
            draft.remove_variant(0);
        }
        assert_eq!(draft.variants.len(), 2);
    }
}
