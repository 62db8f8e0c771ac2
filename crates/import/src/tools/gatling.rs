//! Imports `js/stats.json` and `js/global_stats.json` from Gatling's HTML report (up to version
//! 3.13.4), and the text form of `simulation.log` (up to 3.12). Format:
//! <https://github.com/gatling/gatling>, `StatsJsonTemplate` and `LogFileDataWriter`. The fixtures
//! are synthetic, modeled on `gatling.sh -s Simulation`, version 3.9.
//!
//! - Imported: counts, mean, maximum and percentiles, per request and overall; from the log, every
//!   request, and when users started and ended.
//! - Ignored: groups and their times, which are sums of requests and pauses; minimum and standard
//!   deviation.
//! - Timestamps: the log has the start and end of each request in ms since 1970; the reports have
//!   none.
//! - Not in the files: methods and URLs. The reports also lack failure reasons and all values over
//!   time.

use std::collections::BTreeMap;

use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::import_source::{LatencyDetail, OmissionCorrection, ReportedSummary};
use serde::Deserialize;
use serde_json::Value;

use super::{Importer, RecordLayout};
use crate::draft::{RequestSample, RunDraft, SourceInfo, classify_failure, kind_from_method};
use crate::error::ImportError;
use crate::input::ImportInput;
use crate::units::millis_to_micros;

/// Imports the statistics of the HTML report.
pub const STATS_IMPORTER: Importer = Importer {
    tool: "Gatling",
    format: "statistics",
    layout: RecordLayout::Whole,
    recognizes: is_stats_json,
    read: parse_stats_json,
};
pub const TEXT_LOG_IMPORTER: Importer = Importer {
    tool: "Gatling",
    format: "simulation.log",
    layout: RecordLayout::Whole,
    recognizes: is_text_log,
    read: parse_text_log,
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
/// The operation of requests without a name.
const UNNAMED_OPERATION: &str = "request";
const MAX_GROUP_DEPTH: usize = 50;
/// Largest accepted number of requests.
const MAX_COUNT: f64 = 1e12;
/// Where a request's status may be among the fields of its line, depending on the version.
const MIN_STATUS_POSITION: usize = 4;
const MAX_STATUS_POSITION: usize = 9;

fn contains_bytes(head: &[u8], needle: &[u8]) -> bool {
    head.windows(needle.len()).any(|w| w == needle)
}

fn is_stats_json(head: &[u8]) -> bool {
    let object = head.trim_ascii_start().first() == Some(&b'{');
    object
        && contains_bytes(head, b"\"numberOfRequests\"")
        && contains_bytes(head, b"\"percentiles1\"")
}

fn is_text_log(head: &[u8]) -> bool {
    let line = |l: &[u8]| {
        let mut fields = l.split(|b| *b == b'\t');
        // Up to version 2.0, the simulation's class and name come before it.
        let is_run = fields.next() == Some(&b"RUN"[..]) || fields.nth(1) == Some(&b"RUN"[..]);
        is_run && l.iter().filter(|b| **b == b'\t').count() >= 4
    };
    head.split(|b| *b == b'\n').take(100).any(line)
}

fn is_stats_script(head: &[u8]) -> bool {
    head.starts_with(b"var stats = {") && contains_bytes(head, b"numberOfRequests")
}

fn reject_stats_script(_: &mut ImportInput<'_>) -> Result<Vec<RunDraft>, ImportError> {
    let message = "This is js/stats.js of Gatling’s HTML report, a script. Open the report’s \
                simulation.log instead.";
    Err(ImportError::Unrelated(message.into()))
}

pub(super) fn gatling_source_info(format: &'static str, carries: LatencyDetail) -> SourceInfo {
    SourceInfo {
        tool: "Gatling",
        format,
        unit: "ms",
        carries,
        corrected: OmissionCorrection::Uncorrected,
        latency: "from the sending of a request to the last byte of its response, connecting \
                  included; failed requests too",
    }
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
    let broken = |e: serde_json::Error| {
        let location = format!("line {}, column {}", e.line(), e.column());
        ImportError::malformed(format, location, e.to_string())
    };
    let mut draft = RunDraft::new(gatling_source_info("statistics", LatencyDetail::Percentiles));
    let whole: Value = serde_json::from_str(&text).map_err(broken)?;
    let stats = if whole.get("contents").is_some() || whole.get("stats").is_some() {
        let root: StatsTreeNode = serde_json::from_str(&text).map_err(broken)?;
        add_requests_recursively(&mut draft, &root, 0);
        root.stats
    } else {
        let stats: RequestStats = serde_json::from_str(&text).map_err(broken)?;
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
    let op_node = draft.op_node_index(name, kind_from_request_name(name), "");
    draft.add_requests(op_node, RequestOutcome::Ok, ok);
    if ko > 0 {
        let outcome = classify_failure(0, "");
        draft.add_requests(op_node, outcome, ko);
        draft.add_error_details(op_node, outcome, "KO; the file does not say why", ko, None);
    }
    if total > 0 && draft.reported_summaries.iter().all(|g| g.op.as_deref() != Some(name)) {
        draft.reported_summaries.push(stats.to_summary(Some(name), counts));
    }
}

/// The kind of an operation, from the method at the beginning of its name. Without a method, it
/// counts as a read.
fn kind_from_request_name(request_name: &str) -> OperationKind {
    let word = request_name.rsplit(" / ").next().unwrap_or(request_name).split_whitespace().next();
    let known = ["GET", "HEAD", "OPTIONS", "POST", "PUT", "PATCH", "DELETE"];
    word.filter(|w| known.contains(w)).map_or(OperationKind::Read, kind_from_method)
}

fn parse_text_log(input: &mut ImportInput<'_>) -> Result<Vec<RunDraft>, ImportError> {
    let mut draft = RunDraft::new(gatling_source_info("simulation.log", LatencyDetail::Samples));
    let (mut users, mut peak_users) = (0_u32, 0_u32);
    let mut malformed_lines = 0_u64;
    let mut first_malformed_line = None;
    let mut line_number = 0;
    while let Some(line) = input.next_line()? {
        line_number += 1;
        let mut fields: Vec<&str> = line.split('\t').collect();
        if matches!(fields.get(2), Some(&("RUN" | "REQUEST" | "USER" | "GROUP"))) {
            // Up to version 2.0, a line has the scenario, the user, and then its kind.
            if let Some(first) = fields.get_mut(..3) {
                first.rotate_right(1);
            }
        }
        let read = match fields.first() {
            Some(&"RUN") => parse_run_record(&mut draft, &fields),
            Some(&"REQUEST") => parse_request_record(&mut draft, &fields),
            Some(&"USER") => {
                if fields.contains(&"START") {
                    users = users.saturating_add(1);
                } else if fields.contains(&"END") {
                    users = users.saturating_sub(1);
                }
                peak_users = peak_users.max(users);
                Some(())
            }
            // Other lines are groups, assertions, and errors of the script.
            _ => Some(()),
        };
        if read.is_none() {
            malformed_lines += 1;
            first_malformed_line.get_or_insert(line_number);
        }
    }
    if let Some(first) = first_malformed_line {
        draft.warn_of_loss(format!(
            "Lines that can't be read were left out: {malformed_lines}, the first is line {first}. The file \
             may be cut off."
        ));
    }
    draft.clients_planned = (peak_users > 0).then_some(peak_users);
    Ok(vec![draft])
}

/// A time, ms since 1970, as µs.
fn parse_epoch_ms_to_us(text: &str) -> Option<i64> {
    plausible_epoch_ms_to_us(text.parse().ok()?)
}

/// Converts ms since 1970 to µs. `None` before 2001 and after 2201.
pub(super) fn plausible_epoch_ms_to_us(ms: i64) -> Option<i64> {
    (1_000_000_000_000..7_300_000_000_000).contains(&ms).then(|| ms * 1_000)
}

fn parse_run_record(draft: &mut RunDraft, fields: &[&str]) -> Option<()> {
    let at = fields.iter().position(|f| parse_epoch_ms_to_us(f).is_some())?;
    draft.started_us = fields.get(at).and_then(|f| parse_epoch_ms_to_us(f));
    let text = |field: Option<&&str>| field.map(|f| f.trim().to_string()).filter(|f| !f.is_empty());
    draft.version = text(fields.get(at + 2));
    let title = text(fields.get(at + 1)).or_else(|| text(fields.get(1)));
    draft.name = title.map(|title| format!("Gatling: {title}")).unwrap_or_default();
    Some(())
}

/// Reads the fields of a request: `REQUEST`, in old versions the scenario and the user, then
/// groups, name, start, end, status, message.
fn parse_request_record(draft: &mut RunDraft, fields: &[&str]) -> Option<()> {
    let is_time = |field: &&str| parse_epoch_ms_to_us(field).is_some();
    let status_at = (MIN_STATUS_POSITION..=MAX_STATUS_POSITION).find(|at| {
        matches!(fields.get(*at), Some(&("OK" | "KO"))) && fields[at - 2..*at].iter().all(is_time)
    })?;
    // Old versions write four timestamps: start and end of the request, and of the response.
    let has_four_times = fields[status_at - 4..status_at].iter().all(is_time);
    let start_at = if has_four_times { status_at - 4 } else { status_at - 2 };
    let began_us = parse_epoch_ms_to_us(fields[start_at])?;
    let ended_us = parse_epoch_ms_to_us(fields[status_at - 1])?;
    let took_ms = u32::try_from(ended_us.checked_sub(began_us)? / 1_000).ok()?;

    let (groups, name) = match fields[..start_at] {
        [_, .., groups, name] => (groups, name),
        [.., name] => ("", name),
        [] => return None,
    };
    let op = &operation_name(groups.split(','), name);
    let ok = fields[status_at] == "OK";
    let message = fields.get(status_at + 1).map_or("", |m| m.trim());
    LoggedRequest { op, began_us, took_ms, ok }.add_to_draft(draft, message);
    Some(())
}

/// The operation of a request: its groups and its name. A request may have no name.
pub(super) fn operation_name<'a>(groups: impl Iterator<Item = &'a str>, name: &'a str) -> String {
    let name = if name.trim().is_empty() { UNNAMED_OPERATION } else { name };
    groups.filter(|group| !group.is_empty()).chain([name]).collect::<Vec<_>>().join(" / ")
}

/// One request in a log.
pub(super) struct LoggedRequest<'a> {
    /// Its groups and its name.
    pub(super) op: &'a str,
    /// Start, µs since 1970.
    pub(super) began_us: i64,
    pub(super) took_ms: u32,
    pub(super) ok: bool,
}

impl LoggedRequest<'_> {
    /// `message` is Gatling's failure message.
    pub(super) fn add_to_draft(&self, draft: &mut RunDraft, message: &str) {
        // `status.find.in(200,201), found 404`
        let found = message.rsplit_once("found ").and_then(|(_, n)| n.get(..3)?.parse().ok());
        let status = found.filter(|n| (100..600).contains(n)).unwrap_or_default();
        draft.add_sample(&RequestSample {
            op: self.op,
            kind: kind_from_request_name(self.op),
            url: "",
            began_us: Some(self.began_us),
            latency_us: millis_to_micros(f64::from(self.took_ms)),
            outcome: match status {
                _ if self.ok => RequestOutcome::Ok,
                // A check on the response failed, so there was a response.
                0 if message.contains(".find") => RequestOutcome::Rejected,
                _ => classify_failure(status, message),
            },
            redirected: false,
            client: None,
            status,
            error: message,
        });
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
    fn unnamed_requests_get_default_name() {
        let log = "RUN\tshop.Basket\tbasket\t1793613600120\t \t3.9.5\n\
            REQUEST\t\t\t1793613600320\t1793613600327\tOK\t \n\
            REQUEST\tPay\t\t1793613600330\t1793613600350\tOK\t \n\
            REQUEST\t\tGET a\t1793613600355\t1793613600361\tOK\t \n";
        let draft =
            parse_text_log(&mut ImportInput::new("x", log.as_bytes()).unwrap()).unwrap().remove(0);
        assert_eq!(draft.warnings(), Vec::<String>::new());
        let run = draft.into_run_file("x").unwrap();
        let issued: Vec<_> = run.totals.iter().map(|(op, c)| (op.as_str(), c.issued)).collect();
        assert_eq!(issued, [("GET a", 1), ("Pay / request", 1), ("request", 1)]);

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
    fn parses_version_2_0_log_with_record_type_in_third_field() {
        let log = "shop.Basket\tbasket\tRUN\t1448309155252\t \t2.0\n\
            B\t1-0\tUSER\tSTART\t1448309155266\t0\n\
            B\t1-0\tREQUEST\t\tGET a\t1448309155292\t1448309155293\t1448309155604\t1448309155604\tOK\t \n\
            B\t1-0\tREQUEST\tPay\tPOST b\t1448309155633\t1448309155634\t1448309155963\t1448309155964\tKO\t\
            status.find.is(201), but actually found 500\n\
            B\t1-0\tREQUEST\t\tGET a\t1448309155692\t1448309155693\t1448309155704\t1448309155704\tKO\t\
            jsonPath($.x).find.exists, found nothing\n";
        assert!(is_text_log(log.as_bytes()));
        let draft =
            parse_text_log(&mut ImportInput::new("x", log.as_bytes()).unwrap()).unwrap().remove(0);
        let run = draft.into_run_file("x").unwrap();
        assert_eq!(run.totals["GET a"].rejected, 1);
        assert_eq!(run.totals["Pay / POST b"].unavailable, 1);
        assert_eq!(
            run.latency.iter().map(|l| l.max_us).max(),
            Some(312_000),
            "failures have no latency"
        );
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
