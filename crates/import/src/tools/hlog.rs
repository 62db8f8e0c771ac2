//! Imports HdrHistogram's interval logs (`.hlog`): V0, V1 and V2 histograms, with or without tags.
//! Format: <https://hdrhistogram.github.io/HdrHistogram/>, `HistogramLogWriter` and
//! `HistogramLogReader`. Fixtures: hdrhistogram 0.10.8 from PyPI (`HistogramLogWriter`) and
//! hdr-histogram-js 3.0.1 from npm (`HistogramLogWriter`, tags).
//!
//! - Imported: start time, base time, and each interval's tag (an operation), start, length and
//!   histogram. The maximum is used to infer the unit.
//! - Ignored: other comments, which have no fixed format.
//! - Timestamps: seconds since 1970, since the base time, or since the start time if they are more
//!   than a year before it. Format 1.01 calls the second column an end, but it is a length.
//! - Not in the file: the unit (see [`infer_unit`]), what the latencies measure, failures, URLs,
//!   and the second of each request in intervals longer than a second.

use std::collections::{BTreeMap, BTreeSet};

use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::import_source::{LatencyDetail, OmissionCorrection};

use super::hdr_encoding::{self, HdrBucket};
use super::hgrm::find_unit_in_text;
use super::skipped_rows::SkippedRows;
use super::{Importer, RecordLayout};
use crate::draft::{LatencyDefinition, OpNodeIndex, RunDraft, SourceInfo};
use crate::error::ImportError;
use crate::input::ImportInput;
use crate::overrides::{ValueInterpretation, chosen_time_unit_warning};
use crate::request_classification::UNNAMED_OPERATION;
use crate::time_span::TimeSpan;
use crate::units::{
    MAX_LATENCY_US, MICROSECONDS, MILLISECONDS, NANOSECONDS, TimeUnit, epoch_secs_to_micros,
    to_micros,
};

pub const LOG_IMPORTER: Importer = Importer {
    tool: "HdrHistogram",
    format: "log",
    layout: RecordLayout::Whole,
    recognizes: is_histogram_log,
    read: parse_histogram_log,
};

const FORMAT_NAME: &str = "HdrHistogram log";
const YEAR_S: f64 = 365.0 * 86_400.0;
/// Reading stops here, because each run may have many large histograms.
const MAX_RUNS_PER_LOG: usize = 200;

fn is_histogram_log(head: &[u8]) -> bool {
    let text = String::from_utf8_lossy(head);
    let log = |line: &str| {
        line.starts_with("#[Histogram log format version")
            || line.starts_with("\"StartTimestamp\",\"")
            || parse_interval_line(line).is_some_and(|i| i.histogram.starts_with("HIST"))
    };
    text.lines().take(60).any(log)
}

/// Follows a log line by line. A file may have several logs, each of which is a run.
struct LogParser {
    unit: UnitChoice,
    /// See [`ops_with_several_latency_kinds`].
    repeated_ops: BTreeSet<String>,
    finished: Vec<RunDraft>,
    run: HistogramLogRun,
    /// The times in the comments `StartTime` and `BaseTime`, s since 1970.
    start_s: Option<f64>,
    base_s: Option<f64>,
    /// The operation of intervals without a tag.
    default_op: String,
    /// The first line that can't be read, and why.
    first_error: Option<(u64, String)>,
    last_line_failed: bool,
}

impl LogParser {
    fn new(unit: UnitChoice, repeated_ops: BTreeSet<String>) -> LogParser {
        let mut run = HistogramLogRun::new(&unit);
        if !repeated_ops.is_empty() {
            run.draft.warn(
                "It has each request several times. The latencies are response times; service times \
                 and waits were left out.",
            );
        }
        LogParser {
            unit,
            repeated_ops,
            finished: Vec::new(),
            run,
            start_s: None,
            base_s: None,
            default_op: String::new(),
            first_error: None,
            last_line_failed: false,
        }
    }

    /// Another start time after intervals begins the next run. Returns `false` if there are too many.
    fn read_start_time(&mut self, start_s: f64, line_number: u64) -> bool {
        if self.run.has_intervals() && self.start_s != Some(start_s) {
            let run = std::mem::replace(&mut self.run, HistogramLogRun::new(&self.unit));
            self.finished.extend(run.into_draft());
            self.base_s = None;
            if self.finished.len() >= MAX_RUNS_PER_LOG {
                for draft in &mut self.finished {
                    draft.warn(format!(
                        "Only the first {MAX_RUNS_PER_LOG} runs of its file were opened. To open the \
                         others, split the file before line {line_number}."
                    ));
                }
                return false;
            }
        }
        self.start_s = Some(start_s);
        true
    }

    fn read_comment(&mut self, line: &str) {
        self.base_s = parse_time_comment(line, "BaseTime").or(self.base_s);
        if let Some(name) = ycsb_operation_name(line) {
            let (op, _) = split_op_and_latency_kind(name);
            self.default_op = op.to_string();
        }
    }

    fn read_interval(&mut self, line: &str, line_number: u64) {
        let added = match parse_interval_line(line) {
            Some(mut interval) => {
                let (op, kind) = split_op_and_latency_kind(interval.tag);
                if self.repeated_ops.contains(op) {
                    if kind != LatencyKind::Response {
                        return;
                    }
                    interval.tag = op;
                }
                self.add_interval(&interval)
            }
            None => Err("it is not an interval".to_string()),
        };
        self.last_line_failed = added.is_err();
        if let Err(reason) = added {
            self.run.skipped.record_skipped_line(line_number);
            self.first_error.get_or_insert((line_number, reason));
        }
    }

    fn add_interval(&mut self, interval: &IntervalLine<'_>) -> Result<(), String> {
        let buckets = hdr_encoding::decode_histogram(interval.histogram)?;
        let start_s = *self.start_s.get_or_insert(interval.start_s);
        let is_relative = interval.start_s < start_s - YEAR_S;
        let base_s = *self.base_s.get_or_insert(if is_relative { start_s } else { 0.0 });
        let began_us =
            epoch_secs_to_micros(interval.start_s + base_s).ok_or("its time is invalid")?;
        if !(0.0..=YEAR_S).contains(&interval.length_s) {
            return Err("its length is invalid".into());
        }
        if !self.run.try_count(&buckets) {
            return Err("its counts are invalid".into());
        }

        let tag = if interval.tag.is_empty() { self.default_op.as_str() } else { interval.tag };
        self.run.add_interval(tag, began_us, interval.length_s, &buckets);
        Ok(())
    }

    fn into_drafts(mut self) -> Result<Vec<RunDraft>, ImportError> {
        if self.last_line_failed && self.run.has_intervals() {
            self.run.draft.warn_of_loss("It ends within an interval: it may be cut off.");
        }
        self.finished.extend(self.run.into_draft());
        if !self.finished.is_empty() {
            return Ok(self.finished);
        }
        Err(match self.first_error {
            Some((line, reason)) => ImportError::malformed_at_line(FORMAT_NAME, line, reason),
            None => ImportError::no_requests(FORMAT_NAME, "it has no interval"),
        })
    }
}

fn parse_histogram_log(input: &mut ImportInput<'_>) -> Result<Vec<RunDraft>, ImportError> {
    let unit = match input.overrides().time_unit() {
        Some(unit) => UnitChoice { unit, warning: chosen_time_unit_warning(unit) },
        None => infer_unit(input.head()),
    };
    let mut parser = LogParser::new(unit, ops_with_several_latency_kinds(input.head()));
    loop {
        let line_number = input.line_number() + 1;
        let Some(line) = input.next_line()? else { break };
        let is_column_header = line.starts_with('"');
        if let Some(start_s) = parse_time_comment(&line, "StartTime") {
            if !parser.read_start_time(start_s, line_number) {
                break;
            }
        } else if line.starts_with('#') {
            parser.read_comment(&line);
        } else if !line.trim().is_empty() && !is_column_header {
            parser.read_interval(&line, line_number);
        }
    }
    parser.into_drafts()
}

struct IntervalLine<'l> {
    tag: &'l str,
    start_s: f64,
    length_s: f64,
    max: f64,
    histogram: &'l str,
}

fn parse_interval_line(line: &str) -> Option<IntervalLine<'_>> {
    let (tag, rest) = match line.strip_prefix("Tag=") {
        Some(tagged) => tagged.split_once(',')?,
        None => ("", line),
    };
    let mut cells = rest.splitn(4, ',').map(str::trim);
    let mut next_number = || cells.next()?.parse().ok().filter(|n: &f64| n.is_finite());
    let start_s = next_number()?;
    let length_s = next_number()?;
    let max = next_number()?;
    Some(IntervalLine { tag, start_s, length_s, max, histogram: cells.next()? })
}

/// A time in a comment: `#[StartTime: 1441812279.474 (seconds since epoch), …]`.
fn parse_time_comment(line: &str, name: &str) -> Option<f64> {
    let rest = line.strip_prefix("#[")?.strip_prefix(name)?.trim_start_matches([':', ' ']);
    let end = rest.find(|c: char| !c.is_ascii_digit() && c != '.').unwrap_or(rest.len());
    rest.get(..end)?.parse().ok().filter(|s| epoch_secs_to_micros(*s).is_some())
}

/// The operation of a whole log, which YCSB writes above it: `#[Logging for: READ]`.
fn ycsb_operation_name(line: &str) -> Option<&str> {
    line.strip_prefix("#[Logging for: ")?.strip_suffix(']')
}

/// If the longest latency is below this, the unit must be larger than ns.
const MIN_PLAUSIBLE_LATENCY_NS: u64 = 100_000;
/// The intervals at the start of a log from which its unit is inferred.
const UNIT_DETECTION_LINES: usize = 200;

/// The unit of a log's values, and the warning that tells the user why it was chosen.
struct UnitChoice {
    unit: TimeUnit,
    warning: String,
}

impl UnitChoice {
    fn assumed(unit: TimeUnit, explanation: &str) -> UnitChoice {
        UnitChoice { unit, warning: format!("The file does not say its unit: {explanation}.") }
    }
}

/// If no comment names the unit, it follows from the ratio of the histogram's largest value to the
/// maximum column, which is in ms by default. Tools that record µs may leave that ratio at its
/// default.
fn infer_unit(head: &[u8]) -> UnitChoice {
    let text = String::from_utf8_lossy(head);
    let comments =
        || text.lines().filter(|line| line.starts_with('#') && !line.contains("since epoch"));
    if comments().any(|line| ycsb_operation_name(line).is_some()) {
        return UnitChoice::assumed(MICROSECONDS, "µs was assumed, as YCSB writes");
    }
    // `#[TimeUnit: MICROSECONDS]`
    let mut unit_comments = comments().filter(|line| line.to_lowercase().contains("unit"));
    if let Some(unit) = unit_comments.find_map(find_unit_in_text) {
        let warning = format!("Values were taken as {}, as a comment in the file says.", unit.name);
        return UnitChoice { unit, warning };
    }

    let LargestInterval { max_column, largest_value } = find_largest_interval(&text);
    if largest_value == 0 {
        return UnitChoice::assumed(NANOSECONDS, "ns was assumed");
    }
    // Some writers truncate the column to an integer, so the ratio is only near a power of 1,000.
    let (unit, explanation) = match (largest_value as f64 / max_column).log10() {
        4.5..7.5 if largest_value < MIN_PLAUSIBLE_LATENCY_NS => (
            MICROSECONDS,
            "µs was assumed, otherwise all requests would have taken less than 0.1 ms",
        ),
        ..1.5 => (MILLISECONDS, "ms, as its column of largest values, was assumed"),
        1.5..4.5 => (MICROSECONDS, "µs, with its column of largest values in ms, was assumed"),
        4.5..7.5 => (NANOSECONDS, "ns, with its column of largest values in ms, was assumed"),
        _ => (NANOSECONDS, "ns, with its column of largest values in s, was assumed"),
    };
    UnitChoice::assumed(unit, explanation)
}

struct LargestInterval {
    /// The largest number in the maximum column.
    max_column: f64,
    /// The largest value in that interval's histogram.
    largest_value: u64,
}

/// Both numbers are 0 if no interval can be read.
fn find_largest_interval(text: &str) -> LargestInterval {
    let mut max_column = 0.0;
    let mut largest_value = 0;
    let lines = text.lines().filter(|line| !line.starts_with('#')).take(UNIT_DETECTION_LINES);
    for interval in lines.filter_map(parse_interval_line) {
        if interval.max > max_column
            && let Ok(buckets) = hdr_encoding::decode_histogram(interval.histogram)
            && let Some(bucket) = buckets.last()
        {
            max_column = interval.max;
            largest_value = bucket.high;
        }
    }
    LargestInterval { max_column, largest_value }
}

/// Counts up to this are exact as floating-point numbers.
const MAX_COUNT: u64 = 1 << 53;

/// Longer intervals are not spread over the per-second series.
const MAX_SPREAD_INTERVAL_S: f64 = 60.0;

/// Sums over the intervals of one operation.
#[derive(Default)]
struct LatencyTotals {
    sum_us: f64,
    count: u64,
    max_us: u64,
}

/// One run of a log, as far as it was read.
struct HistogramLogRun {
    draft: RunDraft,
    unit_us: f64,
    sums: BTreeMap<OpNodeIndex, LatencyTotals>,
    count: u64,
    span: Option<TimeSpan>,
    skipped: SkippedRows,
}

impl HistogramLogRun {
    fn new(choice: &UnitChoice) -> HistogramLogRun {
        let mut draft = RunDraft::new(SourceInfo {
            tool: "HdrHistogram",
            format: "log",
            unit: choice.unit.name,
            carries: LatencyDetail::Histogram,
            corrected: OmissionCorrection::Unknown,
            latency: LatencyDefinition::without_scope(
                "whatever was recorded: the file does not say what",
            ),
        });
        draft.warn(&choice.warning);
        draft.alternatives = ValueInterpretation::TimeUnit(choice.unit).alternatives();
        draft.mark_failures_unknown();
        HistogramLogRun {
            draft,
            unit_us: choice.unit.length_us,
            sums: BTreeMap::new(),
            count: 0,
            span: None,
            skipped: SkippedRows::default(),
        }
    }

    fn has_intervals(&self) -> bool {
        self.span.is_some()
    }

    /// Counts the requests of an interval. Returns `false`, and counts none, if the run would have
    /// too many.
    fn try_count(&mut self, buckets: &[HdrBucket]) -> bool {
        let count = buckets.iter().fold(self.count, |sum, bucket| sum.saturating_add(bucket.count));
        let is_valid = count <= MAX_COUNT;
        if is_valid {
            self.count = count;
        }
        is_valid
    }

    /// Adds an interval. `began_us`: µs since 1970.
    fn add_interval(&mut self, tag: &str, began_us: i64, length_s: f64, buckets: &[HdrBucket]) {
        let ended_us = began_us.saturating_add((length_s * 1e6) as i64);
        self.span = Some(TimeSpan { first_us: began_us, last_us: ended_us }.union(self.span));
        self.draft.extend_time_range(began_us, ended_us);
        let name = if tag.is_empty() { UNNAMED_OPERATION } else { tag };
        let kind = Some(operation_kind_from_tag(tag));
        let op = (name, kind);
        let op_node = self.draft.op_node_index(name, kind, "");

        let seconds = length_s.round().max(1.0);
        if seconds > MAX_SPREAD_INTERVAL_S {
            self.draft.warn(
                "Intervals longer than a minute are not in the charts over time, only in the sums.",
            );
        }
        let parts = if seconds > MAX_SPREAD_INTERVAL_S { 0 } else { seconds as u64 };
        // Uses the middle of each part, so that intervals that start slightly off a full second
        // stay in their second.
        let part_us = |i: u64| {
            let at = length_s * 1e6 * (i as f64 + 0.5) / parts as f64;
            began_us.saturating_add(at as i64)
        };
        let mut first = 0;
        let mut successes = vec![0; parts as usize];
        for bucket in buckets {
            let Some(high) = to_micros(bucket.high as f64, self.unit_us) else {
                self.draft.warn_of_loss("Values longer than a week were left out.");
                continue;
            };
            let n = bucket.count;
            self.draft.add_requests(op_node, RequestOutcome::Ok, n);
            self.draft.add_latencies(op_node, high, n);
            let sums = self.sums.entry(op_node).or_default();
            sums.sum_us += (bucket.low as f64 + bucket.high as f64) / 2.0 * self.unit_us * n as f64;
            sums.count += n;
            sums.max_us = sums.max_us.max(high);
            // Spreads the requests evenly. The remainder starts where that of the last bucket
            // ended.
            for i in 0..parts.min(n) {
                let at = (first + i) % parts;
                let share = n / parts + u64::from(i < n % parts);
                if let Some(sum) = successes.get_mut(at as usize) {
                    *sum += share;
                }
                let saturated = u32::try_from(share).unwrap_or(u32::MAX);
                self.draft.add_latencies_to_second(part_us(at), op, high, saturated);
            }
            first = if parts == 0 { 0 } else { (first + n % parts) % parts };
        }
        for (i, n) in (0..).zip(successes) {
            self.draft.add_counts_to_second(part_us(i), op, n, 0, None);
        }
    }

    fn into_draft(mut self) -> Option<RunDraft> {
        self.draft.duration_s = Some(self.span?.length_us() as f64 / 1e6);
        for (op_node, sums) in self.sums {
            // Computes means like the library: from the middle of each bucket.
            let mean = sums.sum_us / sums.count as f64;
            let mean = (sums.count > 0 && mean <= MAX_LATENCY_US).then_some(mean);
            self.draft.set_exact_mean_and_max(op_node, mean, Some(sums.max_us));
        }
        self.skipped.warn_with_reason(
            &mut self.draft,
            "it is not an interval, or its histogram is damaged",
        );
        Some(self.draft)
    }
}

/// Which latency of a request a tag stands for.
#[derive(Clone, Copy, PartialEq, Eq)]
enum LatencyKind {
    /// From sending the request to the response.
    Service,
    Wait,
    /// From the scheduled start to the response.
    Response,
}

/// Splits `GET-st`, `get.servicetime` or `Intended-GET` into the operation and the kind of latency.
fn split_op_and_latency_kind(tag: &str) -> (&str, LatencyKind) {
    // YCSB's name for the response time; the service time has no name.
    if let Some(op) = tag.strip_prefix("Intended-") {
        return (op, LatencyKind::Response);
    }
    let (op, name) = tag.rsplit_once(['-', '.', '_', ' ', ':', '/']).unwrap_or(("", tag));
    let part = match name.to_ascii_lowercase().as_str() {
        "st" | "svc" | "service" | "servicetime" => LatencyKind::Service,
        "wt" | "wait" | "waittime" => LatencyKind::Wait,
        "rt" | "resp" | "response" | "responsetime" => LatencyKind::Response,
        // `get_service_time`
        "time" if !op.is_empty() => return split_op_and_latency_kind(op),
        _ => return (tag, LatencyKind::Service),
    };
    (op, part)
}

/// The operations whose requests the log records more than once: as service time, as wait, and as
/// response time, which is the sum of both.
fn ops_with_several_latency_kinds(head: &[u8]) -> BTreeSet<String> {
    let text = String::from_utf8_lossy(head);
    let tags = text.lines().filter_map(|line| line.strip_prefix("Tag=")?.split(',').next());
    let parts: Vec<(&str, LatencyKind)> = tags.map(split_op_and_latency_kind).collect();
    let other =
        |op: &str| parts.iter().any(|(name, part)| *name == op && *part != LatencyKind::Response);
    let responses = parts.iter().filter(|(op, part)| *part == LatencyKind::Response && other(op));
    responses.map(|(op, _)| (*op).to_string()).collect()
}

/// Whether an operation reads or writes, from words in its tag.
fn operation_kind_from_tag(tag: &str) -> OperationKind {
    let tag = tag.to_ascii_lowercase();
    let writes = ["set", "put", "post", "patch", "write", "insert", "update", "delete"];
    if writes.iter().any(|w| tag.contains(w)) { OperationKind::Write } else { OperationKind::Read }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_request_counts_once() {
        let head = |tags: &[&str]| {
            let lines = tags.iter().map(|tag| format!("Tag={tag},0.5,1.0,2.7,HISTx\n"));
            ops_with_several_latency_kinds(lines.collect::<String>().as_bytes())
                .into_iter()
                .collect::<Vec<_>>()
        };
        for tags in [
            ["get-st", "get-wt", "get-rt"],
            ["get.servicetime", "get.waittime", "get.responsetime"],
            ["get_service_time", "get_wait_time", "get_response_time"],
            ["get", "put", "Intended-get"],
        ] {
            assert_eq!(head(&tags), ["get"], "{tags:?}");
        }
        assert_eq!(head(&["service", "response"]), [""]);
        assert_eq!(head(&["get", "response", "set"]), Vec::<String>::new());
    }

    /// A log that starts again in the same file, with times since its start, an interval of three
    /// seconds, and a damaged line.
    #[test]
    fn restarted_log_becomes_another_run() {
        let interval = format!("0.0,3.0,0.0,{}\n", encoded_sample_histogram(1_000_000));
        let text = format!(
            "#[StartTime: 1441812279.5 (seconds since epoch), x]\n{interval}3.0,3.0,0.0,HIST\n\
             #[StartTime: 1441812400.5 (seconds since epoch), x]\n{interval}"
        );
        let drafts =
            parse_histogram_log(&mut ImportInput::new("x", text.as_bytes()).unwrap()).unwrap();
        assert_eq!(drafts.len(), 2);
        let warnings = drafts[0].warnings().join("\n");
        assert!(warnings.contains("Line 3 was left out"), "{warnings}");
        let run = drafts.into_iter().next().unwrap().into_run_file("x").unwrap();
        assert_eq!(run.started_at, "2015-09-09T15:24:39.500Z");
        assert_eq!(run.totals["request"].issued, 10);
        let successes: Vec<u32> =
            run.series.seconds.iter().map(|s| s.ops["request"].successes).collect();
        assert_eq!(successes, [4, 3, 3]);
    }

    #[test]
    fn detects_microsecond_logs() {
        let log = |above: &str, unit: u64| {
            // Such tools leave the column at a millionth of the value.
            let max = 5.0 * unit as f64 / 1e6;
            let text = format!(
                "{above}#[Histogram log format version 1.3]\n\
                 #[StartTime: 1441812279.500 (seconds since epoch), x]\n\
                 0.000,1.000,{max:.3},{}\n",
                encoded_sample_histogram(unit)
            );
            let draft = parse_histogram_log(&mut ImportInput::new("x", text.as_bytes()).unwrap())
                .unwrap()
                .remove(0);
            let run = draft.into_run_file("x").unwrap();
            let op = run.totals.keys().next().unwrap().clone();
            (op, run.latency[0].max_us)
        };
        let (ms, s) = (1_000, 1_000_000);
        for (above, unit, op, max_us) in [
            ("#[Logging for: READ]\n", ms, "READ", 5_000),
            ("#[Logging for: Intended-UPDATE]\n", s, "UPDATE", 5_000_000),
            ("#[TimeUnit: MICROSECONDS]\n", s, "request", 5_000_000),
            // In ns, no request would have taken more than 5 µs.
            ("", ms, "request", 5_000),
            ("", s, "request", 5_000),
        ] {
            let found = log(above, unit);
            // A histogram has three digits.
            let is_near = found.1.abs_diff(max_us) <= max_us / 1_000;
            assert!(found.0 == op && is_near, "{above}: {found:?}");
        }
    }

    /// An encoded histogram of ten values: 1 to 5 times `unit`, twice each.
    fn encoded_sample_histogram(unit: u64) -> String {
        use base64::Engine as _;
        use hdrhistogram::serialization::{Serializer, V2DeflateSerializer};
        let mut h = hdrhistogram::Histogram::<u64>::new(3).unwrap();
        (1..=5).for_each(|n| h.record_n(n * unit, 2).unwrap());
        let mut bytes = Vec::new();
        V2DeflateSerializer::new().serialize(&h, &mut bytes).unwrap();
        base64::engine::general_purpose::STANDARD.encode(bytes)
    }

    #[test]
    fn parses_time_comments() {
        let line = "#[StartTime: 1441812279.474 (seconds since epoch), Wed Sep 09]";
        assert_eq!(parse_time_comment(line, "StartTime"), Some(1_441_812_279.474));
        assert_eq!(parse_time_comment(line, "BaseTime"), None);
        assert_eq!(
            parse_time_comment("#[BaseTime: 0.000 (seconds since epoch)]", "BaseTime"),
            Some(0.0)
        );
        assert_eq!(parse_time_comment("#[StartTime: soon]", "StartTime"), None);
    }

    #[test]
    fn parses_tagged_and_rejects_malformed_lines() {
        let line = parse_interval_line("Tag=A b,0.5,1.0,2.769,HISTx").unwrap();
        assert_eq!(
            (line.tag, line.start_s, line.length_s, line.histogram),
            ("A b", 0.5, 1.0, "HISTx")
        );
        assert!(parse_interval_line("0.5,1.0,NaN,HISTx").is_none());
        assert!(parse_interval_line("Tag=A").is_none());
    }
}
