//! Maps the fields of a plan to the controls of the form.

use fwit_plan::plan::PlanFieldKind;

/// The control that shows a problem of this field. Problems of a single extra address are shown at
/// the node's list of extra addresses. Problems of fields without a control are shown at the form.
pub fn control_path_for_field(field: &str) -> String {
    let parts: Vec<&str> = field.split('.').collect();
    match parts.as_slice() {
        ["cluster", "nodes", i, "lanes", _] => format!("cluster.nodes.{i}.lanes"),
        ["cluster", "nodes", _, "url"] => "cluster.nodes".into(),
        ["format" | "version"] => String::new(),
        ["thresholds", ..] => "thresholds".into(),
        ["chaos", ..] => "chaos".into(),
        ["cluster", "sim", ..] => "cluster.sim".into(),
        ["cluster", "custom", ..] => "cluster.custom".into(),
        ["cluster", "trusted_origins", ..] => "cluster.trusted_origins".into(),
        _ => field.to_string(),
    }
}

/// The ID of a control in the page.
pub fn control_id(field: &str) -> String {
    let mut id = String::from("f");
    for part in control_path_for_field(field).split('.').filter(|p| !p.is_empty()) {
        id.push('-');
        id.extend(
            part.chars().map(|c| if c.is_ascii_alphanumeric() || c == '_' { c } else { '-' }),
        );
    }
    id
}

/// The HTML `inputmode`, which selects the on-screen keyboard.
pub fn input_mode(kind: PlanFieldKind) -> &'static str {
    match kind {
        PlanFieldKind::Integer => "numeric",
        PlanFieldKind::Number | PlanFieldKind::Seconds => "decimal",
        _ => "text",
    }
}

#[cfg(test)]
mod tests {
    use fwit_plan::plan::fields::field_label;

    use super::*;

    #[test]
    fn maps_fields_to_controls_and_labels() {
        assert_eq!(control_path_for_field("cluster.nodes.0.lanes.3"), "cluster.nodes.0.lanes");
        assert_eq!(control_id("cluster.nodes.0.lanes.3"), "f-cluster-nodes-0-lanes");
        assert_eq!(control_id("mix.fly \"<"), "f-mix-fly---");
        assert_eq!(control_id(""), "f");
        assert_eq!(field_label("cluster.nodes.1.url"), "Node 2, address");
        assert_eq!(field_label("cluster.nodes.0.lanes.3"), "Node 1, extra address 4");
    }
}
