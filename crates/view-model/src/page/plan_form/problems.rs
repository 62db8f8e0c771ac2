//! Places a plan's validation problems in the form.

use fwit_plan::plan::ValidationProblem;
use fwit_plan::plan::fields::field_label;
use fwit_quantities::units::capitalize;

use super::controls::control_path_for_field;

/// Sorts problems in the order of the form's fields.
pub fn sort_problems_in_form_order(problems: &mut [ValidationProblem]) {
    const FIELD_ORDER: [&str; 16] = [
        "",
        "cluster.dialect",
        "cluster.custom",
        "cluster.nodes",
        "cluster.trusted_origins",
        "cluster.sim",
        "name",
        "load.entities",
        "load.duration_s",
        "load.",
        "thresholds",
        "chaos",
        "mix",
        "keys.",
        "subscribers",
        "seed",
    ];
    let rank = |problem: &ValidationProblem| {
        let field = control_path_for_field(&problem.field);
        let exact = FIELD_ORDER.iter().position(|prefix| *prefix == field);
        let begins = || {
            FIELD_ORDER.iter().skip(1).position(|prefix| field.starts_with(prefix)).map(|i| i + 1)
        };
        exact.or_else(begins).unwrap_or(FIELD_ORDER.len())
    };
    problems.sort_by_key(|a| rank(a));
}

/// The messages to show at a control.
pub fn problem_messages_for_field(problems: &[ValidationProblem], field: &str) -> Vec<String> {
    let target = control_path_for_field(field);
    let mut list = Vec::new();
    for problem in problems.iter().filter(|p| control_path_for_field(&p.field) == target) {
        let text = if problem.field == target {
            problem.message.clone()
        } else {
            format!("{} {}", field_label(&problem.field), problem.message)
        };
        list.push(capitalize(&text));
    }
    list
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sorts_problems_in_form_order() {
        let fields = [
            "seed",
            "load.timeout_ms",
            "mix.get",
            "load.entities",
            "cluster.nodes.1.url",
            "format",
        ];
        let mut problems = fields.map(|f| ValidationProblem::new(f, "is wrong")).to_vec();
        sort_problems_in_form_order(&mut problems);
        let sorted: Vec<String> = problems.into_iter().map(|p| p.field).collect();
        assert_eq!(
            sorted,
            [
                "format",
                "cluster.nodes.1.url",
                "load.entities",
                "load.timeout_ms",
                "mix.get",
                "seed"
            ]
        );
    }

    #[test]
    fn field_shows_only_its_own_problems() {
        let problems = [
            ValidationProblem::new("cluster.nodes.0.lanes.1", "is empty"),
            ValidationProblem::new("cluster.nodes.0.name", "is empty"),
        ];
        assert_eq!(problem_messages_for_field(&problems, "cluster.nodes.0.name"), ["Is empty"]);
        assert_eq!(
            problem_messages_for_field(&problems, "cluster.nodes.0.lanes"),
            ["Node 1, extra address 2 is empty"]
        );
        assert!(problem_messages_for_field(&problems, "name").is_empty());
    }
}
