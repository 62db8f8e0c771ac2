//! Parses the parts of a plan that are lines of text: thresholds and chaos rules.

use fwit_quantities::sample::Measure;

use super::file::PlanFile;
use super::problem::ProblemCollector;
use super::threshold::ThresholdMetric;
use super::{ChaosRule, NodeConfig, Threshold, chaos, threshold};
use crate::protocol::Protocol;

/// Maximum number of lines of each kind.
const MAX_LINES: usize = 50;

pub(super) fn parse_thresholds(
    texts: &[String],
    protocol: Option<&Protocol>,
    problems: &mut ProblemCollector,
) -> Vec<Threshold> {
    // Without the protocol's operations, the lines can't be checked.
    let Some(protocol) = protocol else { return Vec::new() };
    let flows = Vec::from_iter(protocol.flows().iter().map(|flow| flow.name.as_str()));
    let mut ops: Vec<&str> = protocol.operations().iter().map(|op| op.name.as_str()).collect();
    ops.extend(&flows);
    if texts.len() > MAX_LINES {
        problems.add(
            "thresholds",
            format!("{} thresholds are too many: up to {MAX_LINES}", texts.len()),
        );
    }
    let mut list = Vec::new();
    for (i, text) in texts.iter().enumerate().filter(|(_, text)| !text.trim().is_empty()) {
        match threshold::parse_threshold(text, &ops) {
            Ok(Threshold {
                op: Some(name), metric: ThresholdMetric::Latency(measure, _), ..
            }) if flows.contains(&name.as_str())
                && !matches!(measure, Measure::Cluster | Measure::Response) =>
            {
                problems.add(
                    &format!("thresholds.{i}"),
                    format!("a flow has only its duration: write {name}.p95"),
                );
            }
            Ok(threshold) => list.push(threshold),
            Err(error) => problems.add(&format!("thresholds.{i}"), error.to_string()),
        }
    }
    list
}

pub(super) fn parse_chaos_rules(
    file: &PlanFile,
    protocol: Option<&Protocol>,
    nodes: &[NodeConfig],
    problems: &mut ProblemCollector,
) -> Vec<ChaosRule> {
    let texts = file.chaos.as_deref().unwrap_or_default();
    let Some(protocol) = protocol else { return Vec::new() };
    if texts.len() > MAX_LINES {
        problems.add("chaos", format!("{} lines are too many: up to {MAX_LINES}", texts.len()));
    }
    let names: Vec<String> = nodes.iter().map(|node| node.name.clone()).collect();
    let mut list = Vec::new();
    for (i, text) in texts.iter().enumerate().filter(|(_, text)| !text.trim().is_empty()) {
        match chaos::parse_chaos_rule(text, protocol, &names) {
            Ok(line) => {
                let removes = matches!(line.action, chaos::ChaosAction::RemoveClient(_));
                if removes && file.load.is_open() {
                    let text = "a fixed-rate load has no client to remove";
                    problems.add(&format!("chaos.{i}"), text);
                }
                list.push(line);
            }
            Err(error) => problems.add(&format!("chaos.{i}"), error),
        }
    }
    list
}
