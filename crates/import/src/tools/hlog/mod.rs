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

mod lines;
mod run;
mod tags;
mod unit;

use std::collections::BTreeSet;

use self::lines::{IntervalLine, parse_interval_line, parse_time_comment, ycsb_operation_name};
use self::run::HistogramLogRun;
use self::tags::{LatencyKind, ops_with_several_latency_kinds, split_op_and_latency_kind};
use self::unit::{UnitChoice, infer_unit};
use super::{Importer, RecordLayout, hdr_encoding};
use crate::draft::RunDraft;
use crate::error::ImportError;
use crate::input::ImportInput;
use crate::overrides::chosen_time_unit_warning;
use crate::units::epoch_secs_to_micros;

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
            self.run.draft.warn("It ends within an interval: it may be cut off.");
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
}
