//! Shows the state of a node in a few words.

use fwit_plan::plan::PlanDraft;
use fwit_quantities::units::Micros;
use fwit_view_model::tone::ColorTone;

use super::probe::NodeProbe;

/// A node below the box.
#[derive(Clone, Debug, PartialEq)]
pub struct NodeLabel {
    pub name: String,
    /// Its role and round-trip time; empty before it is probed.
    pub status: String,
    pub tone: ColorTone,
}

impl NodeLabel {
    pub(super) fn new(name: String, probe: Option<&NodeProbe>, draft: &PlanDraft) -> NodeLabel {
        let label = |status: &str, tone| NodeLabel { name, status: status.into(), tone };
        let Some(probe) = probe else { return label("", ColorTone::Faint) };
        let Some(facts) = probe.facts() else { return label("connecting…", ColorTone::Faint) };
        if probe.find_problem(draft).is_some() {
            return label("failed", ColorTone::Bad);
        }
        if probe.asks_for_key() {
            return label("GET / asks for a key", ColorTone::Warn);
        }
        let role = if facts.role.as_deref() == Some("leader") { "leader, " } else { "" };
        let round_trip = Micros(facts.round_trip_us.unwrap_or_default());
        label(&format!("{role}{round_trip}"), ColorTone::Good)
    }
}
