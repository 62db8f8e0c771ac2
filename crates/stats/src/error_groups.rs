//! Failed requests, grouped by outcome, operation, node and text. The number of groups is limited.

use std::collections::BTreeMap;

use fwit_quantities::sample::RequestOutcome;
use serde::{Deserialize, Serialize};

/// Maximum number of groups. Beyond it, requests with new messages are counted in one overflow
/// group per outcome, operation and node.
pub const MAX_ERROR_GROUPS: usize = 400;
/// Number of samples retained per group: the first ones.
pub const MAX_SAMPLES_PER_GROUP: usize = 5;
/// The message of the overflow groups.
pub const OVERFLOW_GROUP_MESSAGE: &str = "(more kinds of errors)";
const MAX_MESSAGE_CHARS: usize = 1_000;

/// The key of a group.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ErrorGroupKey {
    /// How the requests ended.
    pub outcome: RequestOutcome,
    pub op: u8,
    /// The node that the request was sent to.
    pub node: u16,
    /// The node of the last hop, if that is another one.
    pub last_node: Option<u16>,
    /// The error text of the node or the browser.
    pub text: String,
}

/// A group's counts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ErrorGroupTally {
    /// Number of failed requests.
    pub count: u64,
    /// Time of the first failure, µs since the start of the run.
    pub first_us: u64,
    /// Time of the last failure, µs since the start of the run.
    pub last_us: u64,
    /// The first few failures.
    pub samples: Vec<ErrorSample>,
}

/// One failed request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ErrorSample {
    /// When, µs since the start of the run.
    pub at_us: u64,
    #[serde(rename = "entity")]
    pub client: u32,
    /// HTTP status, 0 without one.
    pub status: u16,
    /// Time from sending to the failure, µs.
    pub took_us: u64,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub data_lines: Vec<DataLine>,
}

/// Where a request's row is in a data file. Unlike the row's cells, this is no secret.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DataLine {
    /// Its name in the plan.
    pub file: String,
    /// From 1.
    pub line: u32,
}

/// Collects failed requests into groups.
#[derive(Clone, Debug, Default)]
pub struct ErrorAggregator {
    groups: BTreeMap<ErrorGroupKey, ErrorGroupTally>,
}

impl ErrorAggregator {
    /// Counts a failed request.
    pub fn record(&mut self, mut key: ErrorGroupKey, sample: ErrorSample) {
        key.text = truncated_first_line(&key.text);
        if self.groups.len() >= MAX_ERROR_GROUPS && !self.groups.contains_key(&key) {
            key.text = OVERFLOW_GROUP_MESSAGE.into();
        }
        let at_us = sample.at_us;
        let group = self.groups.entry(key).or_insert_with(|| ErrorGroupTally {
            count: 0,
            first_us: at_us,
            last_us: at_us,
            samples: Vec::new(),
        });
        group.count += 1;
        group.first_us = group.first_us.min(at_us);
        group.last_us = group.last_us.max(at_us);
        if group.samples.len() < MAX_SAMPLES_PER_GROUP {
            group.samples.push(sample);
        }
    }

    /// The groups, most frequent first.
    pub fn groups_by_frequency(&self) -> Vec<(&ErrorGroupKey, &ErrorGroupTally)> {
        let mut list: Vec<_> = self.groups.iter().collect();
        list.sort_by(|(key_a, a), (key_b, b)| b.count.cmp(&a.count).then(key_a.cmp(key_b)));
        list
    }
}

/// The first line, without control characters, truncated to [`MAX_MESSAGE_CHARS`].
fn truncated_first_line(text: &str) -> String {
    let line = text.trim().lines().next().unwrap_or_default();
    let clean: String =
        line.chars().filter(|c| !c.is_control()).take(MAX_MESSAGE_CHARS + 1).collect();
    if clean.chars().count() > MAX_MESSAGE_CHARS {
        clean.chars().take(MAX_MESSAGE_CHARS - 1).chain(['…']).collect()
    } else {
        clean
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn record_network_error(errors: &mut ErrorAggregator, text: &str, at_us: u64) {
        let key = ErrorGroupKey {
            last_node: None,
            outcome: RequestOutcome::Network,
            op: 0,
            node: 0,
            text: text.into(),
        };
        errors.record(
            key,
            ErrorSample { at_us, client: 1, status: 0, took_us: 5, data_lines: Vec::new() },
        );
    }

    #[test]
    fn groups_count_errors_and_retain_first_samples() {
        let mut errors = ErrorAggregator::default();
        (0..20).for_each(|i| record_network_error(&mut errors, "refused", 100 - i));
        record_network_error(&mut errors, "reset\nsecond line", 7);
        let sorted = errors.groups_by_frequency();
        assert_eq!((sorted[0].1.count, sorted[0].1.first_us, sorted[0].1.last_us), (20, 81, 100));
        assert_eq!(sorted[0].1.samples.len(), MAX_SAMPLES_PER_GROUP);
        assert_eq!(sorted[1].0.text, "reset");
    }

    #[test]
    fn memory_is_bounded() {
        let mut errors = ErrorAggregator::default();
        (0..5_000).for_each(|i| {
            record_network_error(&mut errors, &format!("{i} {}", "é".repeat(1_000)), i);
        });
        assert!(errors.groups.len() <= MAX_ERROR_GROUPS + 1);
        assert_eq!(errors.groups.values().map(|g| g.count).sum::<u64>(), 5_000);
        assert!(errors.groups.keys().all(|k| k.text.chars().count() <= MAX_MESSAGE_CHARS));
    }
}
