//! The form for an experiment: where problems are shown, and the labels of its fields.

use fwit_plan::plan::field_labels::field_label;
use fwit_plan::plan::{PlanField, PlanFieldKind, ValidationProblem};

pub fn experiment_field_label(field: &str) -> String {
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
        ["arms", i, path] => format!("{}, {}", variant(i), plan_field_label(path)),
        _ => field.into(),
    }
}

/// The label of a variant, shown next to its name.
pub fn variant_label(variant_index: usize) -> String {
    format!("Variant {}", variant_index + 1)
}

/// The label of a plan's field in the table of variants.
pub fn plan_field_label(path: &str) -> String {
    field_label(path)
}

/// Assigns problems to the controls that show them, in the form's order. Problems of the plan are
/// shown at the plan. A problem of a variant's change is shown at the variant, if the change has no
/// cell in `rows`.
pub fn assign_problems_to_controls(
    problems: Vec<ValidationProblem>,
    rows: &[PlanField],
) -> Vec<ValidationProblem> {
    let moved = |to: String, path: &str, message: &str| {
        ValidationProblem::new(to, format!("{} {message}", field_label(path)))
    };
    let assign = |p: ValidationProblem| match p.field.split_once('.') {
        Some(("base", path)) => moved("base".into(), path, &p.message),
        Some(("arms", rest)) => match rest.split_once('.') {
            Some((_, "name" | "changes")) | None => p,
            Some((_, path)) if rows.iter().any(|row| row.path == path) => p,
            Some((variant, path)) => moved(format!("arms.{variant}.changes"), path, &p.message),
        },
        _ => p,
    };
    let mut placed: Vec<ValidationProblem> = problems.into_iter().map(assign).collect();
    let part = |p: &ValidationProblem| p.field.split('.').next().map(ToString::to_string);
    placed.sort_by_key(|p| {
        ["base", "name", "design", "margins", "arms"]
            .iter()
            .position(|at| part(p).as_deref() == Some(*at))
    });
    placed
}

/// The options of a cell: values with their labels. The first is the plan's own value. Empty if the
/// cell is a text field.
pub fn variant_cell_options(
    field: &PlanField,
    plan_value: &str,
    cell_value: &str,
) -> Vec<(String, String)> {
    let PlanFieldKind::Choice(all) = field.kind else { return Vec::new() };
    let label_of = |value: &str| {
        let known = all.iter().find(|(v, _)| *v == value);
        known.map_or(value, |(_, label_of)| label_of).to_string()
    };
    let mut list = vec![(String::new(), format!("plan: {}", label_of(plan_value)))];
    list.extend(all.iter().map(|(value, _)| ((*value).to_string(), label_of(value))));
    // An invalid value that was entered as text is shown too.
    if !list.iter().any(|(value, _)| value == cell_value) {
        list.push((cell_value.into(), cell_value.into()));
    }
    list
}

#[cfg(test)]
mod tests {
    use super::*;
    use fwit_plan::plan::find_plan_field;

    fn sample_variant_rows() -> Vec<PlanField> {
        ["load.entities", "mix.get"].iter().filter_map(|path| find_plan_field(path)).collect()
    }

    #[test]
    fn problems_are_assigned_to_cell_or_variant() {
        let problems = [
            "arms.0.mix.get",
            "arms.1.load.model",
            "arms.1.changes",
            "design.pairs",
            "base.load.entities",
            "arms.1.name",
        ];
        let problems = problems.map(|field| ValidationProblem::new(field, "is wrong")).to_vec();
        let placed = assign_problems_to_controls(problems.clone(), &sample_variant_rows());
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
        let as_text = assign_problems_to_controls(problems, &[]);
        assert_eq!(as_text[2], ValidationProblem::new("arms.0.changes", "Weight of get is wrong"));
    }

    #[test]
    fn field_paths_map_to_display_labels() {
        for (field, name) in [
            ("design.pairs", "Pairs"),
            ("arms.1.mix.get", "Variant 2, Weight of get"),
            ("arms.0.disable_leader_stickiness", "Variant 1, Leader-sticky"),
            ("arms.0.changes", "Variant 1"),
            ("margins.p50", "Margin of p50"),
        ] {
            assert_eq!(experiment_field_label(field), name);
        }
    }

    #[test]
    fn cell_options_start_with_the_plan_value() {
        let sticky = find_plan_field("disable_leader_stickiness").unwrap();
        let label_of = |cell: &str| -> Vec<String> {
            variant_cell_options(&sticky, "true", cell)
                .into_iter()
                .map(|(_, label_of)| label_of)
                .collect()
        };
        assert_eq!(label_of("false"), ["plan: off", "on", "off"]);
        assert_eq!(label_of("yes"), ["plan: off", "on", "off", "yes"]);
        assert!(variant_cell_options(&sample_variant_rows()[0], "50", "").is_empty());
    }
}
