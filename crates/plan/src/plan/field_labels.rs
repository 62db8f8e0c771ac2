//! Names the fields of a plan and their values as the form does.

use super::fields::find_plan_field;

/// Formats the JSON value of a plan field to match [`field_label`]. Booleans become yes and no.
/// `disable_leader_stickiness` is inverted, because its label is "Leader-sticky".
pub fn format_field_value(field: &str, value: &str) -> String {
    match (field, value) {
        ("disable_leader_stickiness", "true") => "no".into(),
        ("disable_leader_stickiness", "false") | (_, "true") => "yes".into(),
        (_, "false") => "no".into(),
        (_, "null") => "none".into(),
        _ => value.into(),
    }
}

/// The label of a field in the page.
pub fn field_label(field: &str) -> String {
    let parts: Vec<&str> = field.split('.').collect();
    let number =
        |i: &str| i.parse::<usize>().map_or_else(|_| i.to_string(), |i| (i + 1).to_string());
    match parts.as_slice() {
        ["cluster", "nodes", i, "url"] => format!("Node {}, address", number(i)),
        ["cluster", "nodes", i, "raft"] => format!("Node {}, Raft address", number(i)),
        ["cluster", "nodes", i, "admin"] => format!("Node {}, admin address", number(i)),
        ["cluster", "nodes", i, "name"] => format!("Node {}, name", number(i)),
        ["cluster", "nodes", i, "lanes", j] => {
            format!("Node {}, extra address {}", number(i), number(j))
        }
        ["cluster", "nodes", i, ..] => format!("Node {}, extra addresses", number(i)),
        ["cluster", "custom"] => "Protocol".into(),
        ["cluster", "custom", rest @ ..] => format!("Protocol, {}", rest.join(".")),
        ["cluster", "sim"] => "Simulated cluster".into(),
        ["cluster", "sim", rest @ ..] => format!("Simulated cluster, {}", rest.join(".")),
        ["cluster", "trusted_origins"] => "Trusted origins".into(),
        ["cluster", "trusted_origins", i, ..] => format!("Trusted origin {}", number(i)),
        ["mix", op] => format!("Weight of {op}"),
        ["mix"] => "Operation weights".into(),
        ["thresholds", i] => format!("Threshold {}", number(i)),
        ["chaos", i] => format!("What happens, line {}", number(i)),
        _ => match field {
            "" => "Plan".into(),
            "cluster.dialect" => "Protocol".into(),
            "cluster.nodes" => "Nodes".into(),
            "thresholds" => "Thresholds".into(),
            "chaos" => "What happens meanwhile".into(),
            "load.stages" => "Stages".into(),
            other => find_plan_field(other).map_or_else(|| other.into(), |f| f.label.into_owned()),
        },
    }
}
