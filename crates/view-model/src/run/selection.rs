//! Describes the selected part of a run.

mod seconds;

use fwit_analysis::run::select::RunSelection;
use fwit_chart::number::format_time_range;

pub use self::seconds::{
    MAX_LENGTH_IN_SECONDS, format_second, parse_seconds, round_out_to_seconds,
};
use crate::filter_names::OPERATION_KINDS;

pub const NODES_IGNORED_NOTE: &str = "All nodes are included: for a time range, files have no \
    latency distribution by node.";

/// What is selected, in a few words: `writes · node n1 · 10–20 s`. Empty for the whole run.
/// Times count from `origin_s`.
pub fn selection_label(selection: &RunSelection, origin_s: u32) -> String {
    let kind = OPERATION_KINDS.iter().find(|(kind, _)| Some(*kind) == selection.kind);
    let parts = [
        kind.map(|(_, name)| name.to_string()),
        (!selection.ops.is_empty()).then(|| selection.ops.join(", ")),
        (!selection.nodes.is_empty()).then(|| format!("node {}", selection.nodes.join(", "))),
        selection.seconds.map(|(from, to)| {
            format_time_range([from, to].map(|second| f64::from(second) - f64::from(origin_s)))
        }),
    ];
    parts.into_iter().flatten().collect::<Vec<_>>().join(" · ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn label_names_each_filter() {
        let seconds = Some((10, 20));
        let kind = Some(OPERATION_KINDS[1].0);
        let selection = RunSelection { seconds, kind, ops: Vec::new(), nodes: vec!["n1".into()] };
        assert_eq!(selection_label(&selection, 0), "writes · node n1 · 10–20 s");
    }
}
