//! The variants of the set-up form as a table: a row for each field that differs, a column for each
//! variant. The table has no data of its own: it is a view of the changes' text.

use super::changes;
use super::draft::{ExperimentDraft, VariantDraft};
use super::fields::fields;
use super::model::VARIANTS_MAX;
use fwit_model::plan::{PlanDraft, PlanField};

impl ExperimentDraft {
    /// The rows: fields that were selected, or that a variant changes, in the form's order.
    pub fn rows(&self, base: &PlanDraft) -> Vec<PlanField> {
        let mut rows = fields(base);
        rows.retain(|field| {
            let changed =
                |variant: &VariantDraft| changes::get(&variant.changes, &field.path).is_some();
            self.picked.iter().any(|path| *path == field.path) || self.variants.iter().any(changed)
        });
        rows
    }

    /// The fields that have no row yet.
    pub fn free_fields(&self, base: &PlanDraft) -> Vec<PlanField> {
        let rows = self.rows(base);
        fields(base).into_iter().filter(|field| !rows.contains(field)).collect()
    }

    /// A variant's value for a field; empty for the plan's value.
    pub fn cell(&self, variant: usize, path: &str) -> String {
        self.variants
            .get(variant)
            .and_then(|variant| changes::get(&variant.changes, path))
            .unwrap_or_default()
    }

    /// Changes a field of a variant; an empty text restores the plan's value.
    pub fn set_cell(&mut self, variant: usize, path: &str, text: &str) {
        // Keeps the row while the user types, even if the cell is empty.
        self.pick(path);
        if let Some(variant) = self.variants.get_mut(variant) {
            variant.changes = changes::set(&variant.changes, path, text);
        }
    }

    /// Adds a field's row.
    pub fn pick(&mut self, path: &str) {
        if !self.picked.iter().any(|picked| picked == path) {
            self.picked.push(path.to_string());
        }
    }

    /// Removes a field's row. All variants have the plan's value then.
    pub fn unpick(&mut self, path: &str) {
        self.picked.retain(|picked| picked != path);
        for variant in &mut self.variants {
            variant.changes = changes::set(&variant.changes, path, "");
        }
    }

    /// A variant's changes to fields that are not in the table.
    pub fn rest(&self, variant: usize, base: &PlanDraft) -> Vec<String> {
        let fields = fields(base);
        let in_table = |line: &str| {
            changes::split(line).is_some_and(|(path, _)| fields.iter().any(|f| f.path == path))
        };
        let lines = self.variants.get(variant).map(|variant| changes::lines(&variant.changes));
        lines.into_iter().flatten().filter(|l| !in_table(l)).map(ToString::to_string).collect()
    }

    /// Adds a variant without changes, if one more is allowed.
    pub fn add_variant(&mut self) {
        if self.variants.len() < VARIANTS_MAX {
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
    use super::super::Template;
    use super::*;
    use fwit_model::plan::{Plan, preset};

    fn quick() -> (Plan, PlanDraft) {
        let plan = preset("quick").unwrap();
        let base = PlanDraft::from_plan(&plan);
        (plan, base)
    }

    fn paths(rows: &[PlanField]) -> Vec<&str> {
        rows.iter().map(|field| &*field.path).collect()
    }

    #[test]
    fn a_picked_field_is_changed_variant_by_variant() {
        let (plan, base) = quick();
        let mut draft = ExperimentDraft::of(Template::Same, &plan);
        assert!(draft.rows(&base).is_empty());
        draft.pick("mix.get");
        draft.pick("load.entities");
        draft.pick("mix.get");
        assert_eq!(paths(&draft.rows(&base)), ["load.entities", "mix.get"]);
        assert!(!paths(&draft.free_fields(&base)).contains(&"load.entities"));
        draft.set_cell(1, "load.entities", "100");
        assert_eq!([0, 1].map(|variant| draft.cell(variant, "load.entities")), ["", "100"]);
        let experiment = draft.experiment(&plan).unwrap();
        let variants = experiment.variants.iter();
        let clients: Vec<_> = variants.map(|a| (a.name.as_str(), a.plan.load.clients)).collect();
        assert_eq!(clients, [("50 clients", 50), ("100 clients", 100)]);
        // An empty cell means the plan's value, and its row stays.
        draft.set_cell(1, "load.entities", "");
        assert_eq!(draft.experiment(&plan).unwrap().variants[1].plan.load.clients, 50);
        assert_eq!(draft.rows(&base).len(), 2);
        draft.set_cell(0, "subscribers", "3");
        draft.set_cell(0, "subscribers", "");
        assert_eq!(draft.rows(&base).len(), 3);
        draft.unpick("subscribers");
        draft.unpick("load.entities");
        assert_eq!(paths(&draft.rows(&base)), ["mix.get"]);
    }

    #[test]
    fn what_is_wrong_in_a_cell_has_its_variant_and_path() {
        let (plan, base) = quick();
        let mut draft = ExperimentDraft::of(Template::Same, &plan);
        draft.set_cell(0, "load.entities", "many");
        draft.set_cell(1, "mix.get", "-1");
        draft.set_cell(1, "load.timeout_ms", "0");
        let problems = draft.experiment(&plan).unwrap_err();
        let mut fields: Vec<&str> = problems.iter().map(|p| p.field.as_str()).collect();
        fields.sort_unstable();
        assert_eq!(fields, ["arms.0.load.entities", "arms.1.load.timeout_ms", "arms.1.mix.get"]);
        let mut form = base;
        form.set("load.timeout_ms", "0");
        let same = &form.plan().unwrap_err()[0].message;
        assert!(problems.iter().any(|p| p.message == *same), "{problems:?}");
    }

    #[test]
    fn what_is_no_field_of_the_table_stays_as_text() {
        let (plan, base) = quick();
        let mut draft = ExperimentDraft::of(Template::Sticky, &plan);
        let rest = "load.model = open\nnonsense";
        draft.variants[1].changes = format!("{rest}\nload.entities = 7");
        draft.set_cell(1, "load.entities", "8");
        draft.unpick("disable_leader_stickiness");
        draft.set_cell(1, "load.entities", "");
        assert_eq!(draft.rest(1, &base).join("\n"), rest);
        assert_eq!(draft.variants[1].changes, rest);
        assert_eq!(draft.variants[0].changes, "");
    }

    #[test]
    fn there_are_two_to_eight_variants() {
        let (plan, base) = quick();
        let mut draft = ExperimentDraft::of(Template::Clients, &plan);
        for _ in 0..9 {
            draft.add_variant();
        }
        assert_eq!(draft.variants.len(), VARIANTS_MAX);
        assert_eq!(
            draft.names(&base)[..4],
            ["50 clients", "100 clients", "50 clients (2)", "50 clients (3)"]
        );
        assert!(draft.experiment(&plan).is_ok());
        for _ in 0..9 {
            draft.remove_variant(0);
        }
        assert_eq!(draft.variants.len(), 2);
    }
}
