//! Finds the oldest version of the format that can hold a plan, so that older releases read it.

use super::file::{IDENTITIES_PLAN_VERSION, KeyDistribution, PlanFile, RowOrder};
use super::threshold::{ThresholdMetric, parse_threshold};
use crate::protocol::file::BASE_PROTOCOL_VERSION;

impl PlanFile {
    /// The lowest version of the format that has everything in this plan. Version 2 adds the
    /// threshold `events.lost`; version 3 cleanup, data files, skewed keys, preloading, rolling
    /// faults, the threshold `outage`, and protocols of version 2; version 4 a number of requests;
    /// version 5 keys and rows per client, admin addresses, and protocols of version 4.
    pub fn min_format_version(&self) -> u32 {
        if self.needs_identities_version() {
            IDENTITIES_PLAN_VERSION
        } else if self.load.requests > 0 {
            4
        } else if self.needs_version_3() {
            3
        } else if self.threshold_metrics().any(ThresholdMetric::is_event_metric) {
            2
        } else {
            1
        }
    }

    fn needs_identities_version(&self) -> bool {
        self.key_per_client
            || self.data.values().any(|entry| entry.order == RowOrder::PerClient)
            || self.cluster.nodes.iter().any(|node| node.admin.is_some())
            || self.has_protocol_newer_than(BASE_PROTOCOL_VERSION)
    }

    fn needs_version_3(&self) -> bool {
        self.cleanup
            || self.keys.preload
            || self.keys.distribution != KeyDistribution::Uniform
            || self.threshold_metrics().any(|metric| metric == ThresholdMetric::Outage)
            || self.chaos.iter().flatten().any(|line| is_rolling_rule(line))
            || self.has_protocol_newer_than(1)
    }

    fn has_protocol_newer_than(&self, version: u32) -> bool {
        self.cluster.custom.as_ref().is_some_and(|protocol| protocol.version > version)
    }

    /// The metrics of the valid thresholds that name no operation.
    fn threshold_metrics(&self) -> impl Iterator<Item = ThresholdMetric> {
        self.thresholds.iter().filter_map(|text| Some(parse_threshold(text, &[]).ok()?.metric))
    }
}

/// A plan file has its rules as text, and parsing them would need its compiled protocol.
fn is_rolling_rule(line: &str) -> bool {
    line.split_once(':').is_some_and(|(_, action)| action.trim().starts_with("rolling "))
}
