//! Helpers for importing JSON summaries: parsing documents, with line and column in errors, and
//! reading counts, times and percentiles, which may have any JSON type in a malformed file.
//!
//! Invariant: the returned values are finite, non-negative and within the limits of a run file.

use std::collections::BTreeMap;

use fwit_run_file::import_source::ReportedSummary;
use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::draft::{OpNodeIndex, RunDraft};
use crate::error::ImportError;
use crate::request_classification::url_path;
use crate::units::MAX_LATENCY_US;

const MAX_COUNT: f64 = 1e12;
/// Longest accepted run, s: a year.
const MAX_DURATION_S: f64 = 366.0 * 86_400.0;
/// Further entries of a list or map are ignored.
pub(super) const MAX_LIST_ENTRIES: usize = 1_000;

/// Whether `head` starts a JSON object and contains all of these strings.
pub(super) fn is_json_object_containing(head: &[u8], texts: &[&str]) -> bool {
    let object = head.trim_ascii_start().first() == Some(&b'{');
    object && texts.iter().all(|text| head.windows(text.len()).any(|w| w == text.as_bytes()))
}

/// Reads a JSON document.
///
/// # Errors
/// The document is invalid. The error has its line and column.
pub(super) fn parse_json_document<T: DeserializeOwned>(
    format: &str,
    text: &str,
) -> Result<T, ImportError> {
    serde_json::from_str(text).map_err(|e| json_parse_error(format, &e))
}

/// Parses concatenated JSON documents. If one after the first is malformed, returns the documents
/// before it and a warning.
pub(super) fn parse_json_documents<T: DeserializeOwned>(
    format: &str,
    text: &str,
) -> Result<(Vec<T>, Option<String>), ImportError> {
    let mut all = Vec::new();
    for document in serde_json::Deserializer::from_str(text).into_iter::<T>() {
        match document {
            Ok(document) => all.push(document),
            Err(error) if all.is_empty() => return Err(json_parse_error(format, &error)),
            Err(error) => {
                let text = format!(
                    "What comes after this run is damaged at line {}, column {}.",
                    error.line(),
                    error.column()
                );
                return Ok((all, Some(text)));
            }
        }
        if all.len() >= MAX_LIST_ENTRIES {
            break;
        }
    }
    Ok((all, None))
}

/// Converts an error of the JSON parser, keeping its line and column.
pub(super) fn json_parse_error(format: &str, error: &serde_json::Error) -> ImportError {
    let location = format!("line {}, column {}", error.line(), error.column());
    let reason = match error.classify() {
        serde_json::error::Category::Eof => "it is cut off there".to_string(),
        _ => error.to_string(),
    };
    ImportError::malformed(format, location, reason)
}

pub(crate) fn op_name_from_url(url: &str) -> &str {
    if url.is_empty() { "request" } else { url_path(url) }
}

/// A finite number, which may also be written as a string.
pub(super) fn parse_finite_number(value: &Value) -> Option<f64> {
    let number = match value {
        Value::Number(number) => number.as_f64(),
        Value::String(text) => text.trim().parse().ok(),
        _ => None,
    };
    number.filter(|n: &f64| n.is_finite())
}

pub(super) fn parse_count(value: &Value) -> Option<u64> {
    parse_finite_number(value).filter(|n| (0.0..=MAX_COUNT).contains(n)).map(|n| n.round() as u64)
}

/// A run's duration in seconds. `unit_s` is the value's unit in seconds.
pub(super) fn parse_duration_s(value: &Value, unit_s: f64) -> Option<f64> {
    parse_finite_number(value).map(|n| n * unit_s).filter(|s| (1e-6..=MAX_DURATION_S).contains(s))
}

/// A latency in µs, not rounded. `unit_us` is the value's unit in µs.
pub(super) fn parse_latency_us(value: &Value, unit_us: f64) -> Option<f64> {
    parse_finite_number(value).map(|n| n * unit_us).filter(|us| (0.0..=MAX_LATENCY_US).contains(us))
}

/// A latency in whole µs. `unit_us` is the value's unit in µs.
pub(super) fn parse_rounded_latency_us(value: &Value, unit_us: f64) -> Option<u64> {
    parse_latency_us(value, unit_us).map(|us| us.round() as u64)
}

pub(super) fn parse_rate(value: &Value) -> Option<f64> {
    parse_finite_number(value).filter(|n| *n > 0.0 && *n <= MAX_COUNT)
}

/// Latencies for which the tool reports only mean, maximum and percentiles.
#[derive(Clone, Debug, Default)]
pub(crate) struct ReportedLatency {
    /// Number of requests that they were measured for.
    pub count: u64,
    pub mean_us: Option<f64>,
    pub max_us: Option<u64>,
    /// Percentile (0 to 100) and value, µs, in any order.
    pub percentiles: Vec<(f64, u64)>,
    /// Further points, taken from a histogram. Points that contradict the percentiles are ignored.
    pub histogram_points: Vec<(f64, u64)>,
}

impl ReportedLatency {
    /// Sorts the percentiles as the run file requires. Values that are below those of a lower
    /// percentile are dropped, with a warning.
    fn into_summary(mut self, draft: &mut RunDraft) -> ReportedSummary {
        self.percentiles.retain(|(p, _)| (0.0..=100.0).contains(p));
        self.percentiles.truncate(MAX_LIST_ENTRIES);
        let histogram_points = std::mem::take(&mut self.histogram_points);
        let agrees = |(p, us): &(f64, u64)| {
            let fits = |(q, v): &(f64, u64)| (q <= p || v >= us) && (q >= p || v <= us);
            self.percentiles.iter().all(|summary| summary.0 != *p && fits(summary))
        };
        let histogram_points: Vec<(f64, u64)> =
            histogram_points.into_iter().filter(agrees).collect();
        self.percentiles
            .extend(histogram_points.into_iter().filter(|(p, _)| (0.0..=100.0).contains(p)));
        self.percentiles.sort_by(|a, b| a.0.total_cmp(&b.0).then(a.1.cmp(&b.1)));
        let mut percentiles: Vec<(f64, u64)> = Vec::new();
        for (p, us) in self.percentiles {
            let p = (p * 1e7).round() / 1e9;
            match percentiles.last() {
                Some((last, _)) if *last >= p => {}
                Some((_, below)) if *below > us => {
                    draft.warn_of_loss("Percentiles that are below a lower one were left out.");
                }
                _ => percentiles.push((p, us)),
            }
        }
        ReportedSummary {
            op: None,
            node: None,
            count: self.count,
            mean_us: self.mean_us.map(fwit_run_file::histogram_codec::round_to_three_decimals),
            max_us: self.max_us,
            percentiles,
        }
    }

    /// Adds the summary for the whole run, and for its node if there is only one.
    pub fn add_for_whole_run(self, draft: &mut RunDraft) {
        let summary = self.into_summary(draft);
        if draft.measurements.nodes.len() == 1 {
            push_summary(draft, None, Some(draft.node_name(0)), summary.clone());
        }
        push_summary(draft, None, None, summary);
    }

    pub fn add_for_operation(self, draft: &mut RunDraft, op_node: OpNodeIndex) {
        let summary = self.into_summary(draft);
        let op = draft.op_name(op_node);
        push_summary(draft, Some(op), None, summary);
    }

    /// Adds the summary for the whole run, and for its only operation and only node, which
    /// `op_node` identifies.
    pub fn add_for_sole_operation(self, draft: &mut RunDraft, op_node: OpNodeIndex) {
        let summary = self.into_summary(draft);
        let op = draft.op_name(op_node);
        let node = draft.node_name(op_node.node);
        for (op, node) in [(None, None), (Some(&op), None), (None, Some(&node))] {
            push_summary(draft, op.cloned(), node.cloned(), summary.clone());
        }
        push_summary(draft, Some(op), Some(node), summary);
    }
}

fn push_summary(
    draft: &mut RunDraft,
    op: Option<String>,
    node: Option<String>,
    summary: ReportedSummary,
) {
    if summary.count > 0 {
        draft.reported_summaries.push(ReportedSummary { op, node, ..summary });
    }
}

/// Adds request counts from a map of status to count, and records the failures as errors.
pub(super) fn add_status_counts(
    draft: &mut RunDraft,
    op_node: OpNodeIndex,
    statuses: &BTreeMap<String, Value>,
) {
    for (status, n) in statuses.iter().take(MAX_LIST_ENTRIES) {
        let code: Option<u16> = status.trim().parse().ok();
        let (Some(code), Some(n)) = (code.filter(|c| *c < 1_000), parse_count(n)) else {
            draft.warn_of_loss("Counts with an invalid status were left out.");
            continue;
        };
        add_status_count(draft, op_node, code, n);
    }
}

/// Counts `n` requests with this status.
pub(crate) fn add_status_count(
    draft: &mut RunDraft,
    op_node: OpNodeIndex,
    status: u16,
    count: u64,
) {
    if count == 0 {
        return;
    }
    let outcome = crate::draft::outcome_from_status(status);
    draft.add_requests(op_node, outcome, count);
    if (300..400).contains(&status) {
        draft.add_redirects(op_node, count);
    }
    if outcome.is_error() {
        let text = if status == 0 { "no response".to_string() } else { format!("HTTP {status}") };
        draft.add_error_details(op_node, outcome, &text, count, None);
    }
}

/// Counts `n` requests that failed without a valid response.
pub(crate) fn add_transport_failures(
    draft: &mut RunDraft,
    op_node: OpNodeIndex,
    error_message: &str,
    count: u64,
) {
    if count > 0 {
        let outcome = crate::draft::classify_failure(0, error_message);
        draft.add_requests(op_node, outcome, count);
        draft.add_error_details(op_node, outcome, error_message, count, None);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_numbers_and_rejects_invalid_values() {
        use serde_json::json;
        assert_eq!(parse_finite_number(&json!("12.5")), Some(12.5));
        for bad in [json!("NaN"), json!("inf"), json!(null), json!([1]), json!(true)] {
            assert_eq!(parse_finite_number(&bad), None, "{bad}");
        }
        assert_eq!(parse_count(&json!("4")), Some(4));
        assert_eq!((parse_count(&json!(-1)), parse_count(&json!(1e13))), (None, None));
        assert_eq!(parse_duration_s(&json!(5_000_000_000_u64), 1e-9), Some(5.0));
        assert_eq!(
            (parse_duration_s(&json!(0), 1.0), parse_duration_s(&json!(1e12), 1.0)),
            (None, None)
        );
        assert_eq!(parse_rounded_latency_us(&json!(0.0015), 1e6), Some(1_500));
    }

    #[test]
    fn op_name_omits_query_and_password() {
        for (url, expected) in [
            ("http://a:1/kv/a?token=x#y", "/kv/a"),
            ("http://u:p@a:1", "/"),
            ("http://u:p@a?x=/y", "/"),
            ("http://a/", "/"),
            ("/kv/a?b", "/kv/a"),
            ("", "request"),
        ] {
            assert_eq!(op_name_from_url(url), expected, "{url}");
        }
    }

    #[test]
    fn json_errors_have_line_and_column() {
        let cut = parse_json_document::<Value>("x", "{\"a\":\n1,").unwrap_err().to_string();
        assert!(cut.contains("line 2, column 2") && cut.contains("cut off"), "{cut}");
        let (all, warning) = parse_json_documents::<Value>("x", "{}\n{}\n{\"a\"").unwrap();
        assert_eq!(all.len(), 2);
        assert!(warning.unwrap().contains("line 3"));
    }
}
