//! The form for an experiment: where problems are shown, and the labels of its fields.

use fwit_model::plan::{FieldKind, PlanField, Problem};
use fwit_present::form;

/// The label of a field.
pub fn label(field: &str) -> String {
    let parts: Vec<&str> = field.splitn(3, '.').collect();
    let variant = |i: &str| i.parse::<usize>().map_or_else(|_| "Variant".into(), variant_label);
    match parts.as_slice() {
        ["name"] => "Name".into(),
        ["base"] => "Plan".into(),
        ["design", "pairs"] => "Pairs".into(),
        ["design", "period_s"] => "Period".into(),
        ["design", "settle_s"] => "Settle".into(),
        ["design", "stop_when_decided"] => "Stop when decided".into(),
        ["margins", "throughput"] => "Margin of throughput".into(),
        ["margins", metric] => format!("Margin of {metric}"),
        ["arms"] => "Variants".into(),
        ["arms", i, "name"] => format!("{}, name", variant(i)),
        ["arms", i, "changes"] => variant(i),
        ["arms", i, path] => format!("{}, {}", variant(i), field_label(path)),
        _ => field.into(),
    }
}

/// The label of a variant, shown next to its name.
pub fn variant_label(variant: usize) -> String {
    format!("Variant {}", variant + 1)
}

/// The label of a plan's field in the table of variants.
pub fn field_label(path: &str) -> String {
    form::label(path)
}

/// Assigns problems to the controls that show them, in the form's order. Problems of the plan are
/// shown at the plan. A problem of a variant's change is shown at the variant, if the change has no
/// cell in `rows`.
pub fn place(problems: Vec<Problem>, rows: &[PlanField]) -> Vec<Problem> {
    let moved = |to: String, path: &str, message: &str| {
        Problem::new(to, format!("{} {message}", form::label(path)))
    };
    let place = |p: Problem| match p.field.split_once('.') {
        Some(("base", path)) => moved("base".into(), path, &p.message),
        Some(("arms", rest)) => match rest.split_once('.') {
            Some((_, "name" | "changes")) | None => p,
            Some((_, path)) if rows.iter().any(|row| row.path == path) => p,
            Some((variant, path)) => moved(format!("arms.{variant}.changes"), path, &p.message),
        },
        _ => p,
    };
    let mut placed: Vec<Problem> = problems.into_iter().map(place).collect();
    let part = |p: &Problem| p.field.split('.').next().map(ToString::to_string);
    placed.sort_by_key(|p| {
        ["base", "name", "design", "margins", "arms"]
            .iter()
            .position(|at| part(p).as_deref() == Some(*at))
    });
    placed
}

/// The options of a cell: values with their labels. The first is the plan's own value. Empty if the
/// cell is a text field.
pub fn options(field: &PlanField, plan: &str, cell: &str) -> Vec<(String, String)> {
    let FieldKind::Choice(all) = field.kind else { return Vec::new() };
    let words = |value: &str| {
        let known = all.iter().find(|(v, _)| *v == value);
        known.map_or(value, |(_, words)| words).to_string()
    };
    let mut list = vec![(String::new(), format!("plan: {}", words(plan)))];
    list.extend(all.iter().map(|(value, _)| ((*value).to_string(), words(value))));
    // An invalid value that was entered as text is shown too.
    if !list.iter().any(|(value, _)| value == cell) {
        list.push((cell.into(), cell.into()));
    }
    list
}

#[cfg(test)]
mod tests {
    use super::*;
    use fwit_model::plan::plan_field;

    fn rows() -> Vec<PlanField> {
        ["load.entities", "mix.get"].iter().filter_map(|path| plan_field(path)).collect()
    }

    #[test]
    fn a_problem_stands_in_its_cell_or_at_its_variant() {
        let problems = [
            "arms.0.mix.get",
            "arms.1.load.model",
            "arms.1.changes",
            "design.pairs",
            "base.load.entities",
            "arms.1.name",
        ];
        let problems = problems.map(|field| Problem::new(field, "is wrong")).to_vec();
        let placed = place(problems.clone(), &rows());
        let messages: Vec<_> =
            placed.iter().map(|p| (p.field.as_str(), p.message.as_str())).collect();
        assert_eq!(
            messages,
            [
                ("base", "Clients is wrong"),
                ("design.pairs", "is wrong"),
                ("arms.0.mix.get", "is wrong"),
                ("arms.1.changes", "Load model is wrong"),
                ("arms.1.changes", "is wrong"),
                ("arms.1.name", "is wrong"),
            ]
        );
        let as_text = place(problems, &[]);
        assert_eq!(as_text[2], Problem::new("arms.0.changes", "Weight of get is wrong"));
    }

    #[test]
    fn fields_have_names_of_the_page() {
        for (field, name) in [
            ("design.pairs", "Pairs"),
            ("arms.1.mix.get", "Variant 2, Weight of get"),
            ("arms.0.disable_leader_stickiness", "Variant 1, Leader-sticky"),
            ("arms.0.changes", "Variant 1"),
            ("margins.p50", "Margin of p50"),
        ] {
            assert_eq!(label(field), name);
        }
    }

    #[test]
    fn a_cell_shows_the_plans_own_choice_first() {
        let sticky = plan_field("disable_leader_stickiness").unwrap();
        let words = |cell: &str| -> Vec<String> {
            options(&sticky, "true", cell).into_iter().map(|(_, words)| words).collect()
        };
        assert_eq!(words("false"), ["plan: off", "on", "off"]);
        assert_eq!(words("yes"), ["plan: off", "on", "off", "yes"]);
        assert!(options(&rows()[0], "50", "").is_empty());
    }
}
