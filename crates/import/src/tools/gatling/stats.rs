//! Imports `js/stats.json` and `js/global_stats.json` from Gatling's HTML report (up to version
//! 3.13.4). Format: <https://github.com/gatling/gatling>, `StatsJsonTemplate`. The fixtures are
//! synthetic, modeled on `gatling.sh -s Simulation`, version 3.9.
//!
//! - Imported: counts, mean, maximum and percentiles, per request and overall.
//! - Ignored: groups, whose times are sums of requests and pauses; minimum and standard deviation.
//! - Not in the files: methods, URLs, failure reasons, and all values over time.

use std::collections::BTreeMap;

use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::format::UNEXPLAINED_GATLING_FAILURE;
use fwit_run_file::import_source::{LatencyDetail, ReportedSummary};
use serde::Deserialize;
use serde_json::Value;

use super::gatling_source_info;
use crate::draft::RunDraft;
use crate::error::ImportError;
use crate::input::ImportInput;
use crate::request_classification::{UNNAMED_OPERATION, classify_failure, kind_from_op_name};
use crate::tools::json_document::{is_json_object_containing, parse_json_with_raw_errors};
use crate::tools::{Importer, RecordLayout};
use crate::units::millis_to_micros;

/// Imports the statistics of the HTML report.
pub const STATS_IMPORTER: Importer = Importer {
    tool: "Gatling",
    format: "statistics",
    layout: RecordLayout::Whole,
    recognizes: is_stats_json,
    read: parse_stats_json,
};

/// Recognizes Gatling files that can't be imported, to say what to open instead.
pub const UNSUPPORTED_IMPORTER: Importer = Importer {
    tool: "Gatling",
    format: "other file",
    layout: RecordLayout::Whole,
    recognizes: is_stats_script,
    read: reject_stats_script,
};

/// Gatling's default percentiles.
const DEFAULT_PERCENTILES: [f64; 4] = [0.5, 0.75, 0.95, 0.99];
const MAX_GROUP_DEPTH: usize = 50;
/// Largest accepted number of requests.
const MAX_COUNT: f64 = 1e12;

fn is_stats_json(head: &[u8]) -> bool {
    is_json_object_containing(head, &["\"numberOfRequests\"", "\"percentiles1\""])
}

fn is_stats_script(head: &[u8]) -> bool {
    head.starts_with(b"var stats = {") && String::from_utf8_lossy(head).contains("numberOfRequests")
}

fn reject_stats_script(_: &mut ImportInput<'_>) -> Result<Vec<RunDraft>, ImportError> {
    let message = "This is js/stats.js of Gatling’s HTML report, a script. Open the report’s \
                simulation.log instead.";
    Err(ImportError::Unrelated(message.into()))
}

/// A statistic for all, successful and failed requests. Each is a number, a string with spaces and
/// commas, or `-`.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct TotalOkKo {
    total: Value,
    ok: Value,
    ko: Value,
}

fn parse_non_negative_number(value: &Value) -> Option<f64> {
    let found = match value {
        Value::Number(n) => n.as_f64(),
        Value::String(text) => text.trim().replace(',', "").parse().ok(),
        _ => None,
    };
    found.filter(|n| n.is_finite() && *n >= 0.0)
}

fn parse_count(value: &Value) -> Option<u64> {
    parse_non_negative_number(value)
        .filter(|n| *n <= MAX_COUNT && n.fract() == 0.0)
        .map(|n| n as u64)
}

#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct RequestStats {
    name: String,
    number_of_requests: TotalOkKo,
    max_response_time: TotalOkKo,
    mean_response_time: TotalOkKo,
    percentiles1: TotalOkKo,
    percentiles2: TotalOkKo,
    percentiles3: TotalOkKo,
    percentiles4: TotalOkKo,
    mean_number_of_requests_per_second: TotalOkKo,
}

#[derive(Clone, Copy)]
struct RequestCounts {
    total: u64,
    ok: u64,
    /// Gatling's term for failed.
    ko: u64,
}

impl RequestStats {
    /// `None` if they are missing or do not add up.
    fn request_counts(&self) -> Option<RequestCounts> {
        let TotalOkKo { total, ok, ko } = &self.number_of_requests;
        let total = parse_count(total)?;
        let ok = parse_count(ok)?;
        // Some versions write `-` if no request failed.
        let ko = parse_count(ko).unwrap_or(total.saturating_sub(ok));
        (ok + ko == total).then_some(RequestCounts { total, ok, ko })
    }

    /// The latencies of the successful requests, or of all if the file has no others.
    fn to_summary(
        &self,
        op: Option<&str>,
        RequestCounts { total, ok, ko }: RequestCounts,
    ) -> ReportedSummary {
        let is_split =
            ok > 0 && ko > 0 && parse_non_negative_number(&self.percentiles1.ok).is_some();
        let count = if is_split { ok } else { total };
        let us = |values: &TotalOkKo| {
            let value = if is_split { &values.ok } else { &values.total };
            parse_non_negative_number(value).and_then(millis_to_micros)
        };
        let all = [&self.percentiles1, &self.percentiles2, &self.percentiles3, &self.percentiles4];
        let mut percentiles: Vec<(f64, u64)> = Vec::new();
        for (p, us) in DEFAULT_PERCENTILES.into_iter().zip(all.map(us)) {
            let last = percentiles.last().map_or(0, |(_, us)| *us);
            percentiles.extend(us.filter(|us| *us >= last).map(|us| (p, us)));
        }
        ReportedSummary {
            op: op.map(Into::into),
            node: None,
            count,
            mean_us: us(&self.mean_response_time).map(|us| us as f64),
            max_us: us(&self.max_response_time),
            percentiles,
        }
    }
}

/// A group or a request of `stats.json`.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct StatsTreeNode {
    #[serde(rename = "type")]
    kind: String,
    name: String,
    path: String,
    stats: RequestStats,
    contents: BTreeMap<String, StatsTreeNode>,
}

fn parse_stats_json(input: &mut ImportInput<'_>) -> Result<Vec<RunDraft>, ImportError> {
    let text = input.read_remaining_text()?;
    let format = "Gatling statistics";

    let mut draft = RunDraft::new(gatling_source_info("statistics", LatencyDetail::Percentiles));
    let whole: Value = parse_json_with_raw_errors(format, &text)?;
    let stats = if whole.get("contents").is_some() || whole.get("stats").is_some() {
        let root: StatsTreeNode = parse_json_with_raw_errors(format, &text)?;
        add_requests_recursively(&mut draft, &root, 0);
        root.stats
    } else {
        let stats: RequestStats = parse_json_with_raw_errors(format, &text)?;
        draft.warn("It has the figures of all requests together only.");
        add_request_stats(&mut draft, "all requests", &stats);
        stats
    };
    let Some(counts) = stats.request_counts() else {
        return Err(ImportError::malformed(format, "numberOfRequests", "its counts do not add up"));
    };
    draft.reported_summaries.insert(0, stats.to_summary(None, counts));
    let rate = parse_non_negative_number(&stats.mean_number_of_requests_per_second.total)
        .filter(|r| *r > 0.0);
    draft.duration_s = rate.map(|rate| counts.total as f64 / rate);
    draft.warn(
        "The percentiles are taken as 50, 75, 95 and 99, which are Gatling's \
         defaults: the file does not say which they are.",
    );
    draft.warn("Its duration is its requests over their rate: the file does not say it.");
    Ok(vec![draft])
}

fn add_requests_recursively(draft: &mut RunDraft, node: &StatsTreeNode, depth: usize) {
    if node.kind == "REQUEST" {
        let name = [&node.path, &node.name, &node.stats.name].into_iter().find(|n| !n.is_empty());
        add_request_stats(draft, name.map_or(UNNAMED_OPERATION, String::as_str), &node.stats);
    }
    if depth < MAX_GROUP_DEPTH {
        node.contents.values().for_each(|child| add_requests_recursively(draft, child, depth + 1));
    }
}

fn add_request_stats(draft: &mut RunDraft, name: &str, stats: &RequestStats) {
    let Some(counts @ RequestCounts { total, ok, ko }) = stats.request_counts() else {
        draft.warn_of_loss("Requests whose counts are missing or do not add up were left out.");
        return;
    };
    let op_node = draft.op_node_index(name, kind_from_op_name(name), "");
    draft.add_requests(op_node, RequestOutcome::Ok, ok);
    if ko > 0 {
        let outcome = classify_failure(0, "");
        draft.add_requests(op_node, outcome, ko);
        draft.add_error_details(op_node, outcome, UNEXPLAINED_GATLING_FAILURE, ko, None);
    }
    if total > 0 && draft.reported_summaries.iter().all(|g| g.op.as_deref() != Some(name)) {
        draft.reported_summaries.push(stats.to_summary(Some(name), counts));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rejects_stats_script_with_advice() {
        let script = b"var stats = {\n type: \"GROUP\", \"numberOfRequests\": {";
        let mut message = String::new();
        crate::import_file("x", std::io::Cursor::new(script), &mut |_| true, &mut |found| {
            message = found.item.unwrap_err().to_string();
        });
        assert!(message.contains("a script") && message.contains("simulation.log"), "{message}");
    }

    #[test]
    fn unnamed_statistics_get_default_name() {
        let values = r#"{"total": 3, "ok": 3, "ko": 0}"#;
        let stats = format!(r#""numberOfRequests": {values}, "percentiles1": {values}"#);
        let text = format!(
            r#"{{"type": "GROUP", "stats": {{{stats}}}, "contents":
            {{"a": {{"type": "REQUEST", "stats": {{{stats}}}}}}}}}"#
        );
        let draft = parse_stats_json(&mut ImportInput::new("x", text.as_bytes()).unwrap())
            .unwrap()
            .remove(0);
        let run = draft.into_run_file("x").unwrap();
        assert_eq!(
            (run.totals["request"].issued, run.reported[1].op.as_deref()),
            (3, Some("request"))
        );
    }

    #[test]
    fn statistics_leave_out_the_latencies_of_failed_requests() {
        let text = r#"{"numberOfRequests": {"total": 100, "ok": 90, "ko": 10},
            "percentiles1": {"total": 114, "ok": 86, "ko": 9000}}"#;
        let mut drafts =
            parse_stats_json(&mut ImportInput::new("x", text.as_bytes()).unwrap()).unwrap();
        let summary = &drafts.remove(0).into_run_file("x").unwrap().reported[0];
        assert_eq!((summary.count, summary.percentiles[0].1), (90, 86_000));
    }

    #[test]
    fn parses_counts_from_numbers_and_strings() {
        let count_of = |text: &str| parse_count(&serde_json::from_str(text).unwrap());
        assert_eq!(
            (count_of("388"), count_of("\"   32,682\""), count_of("\"-\"")),
            (Some(388), Some(32_682), None)
        );
        assert_eq!((count_of("-1"), count_of("1e300"), count_of("1.5")), (None, None, None));
    }
}
