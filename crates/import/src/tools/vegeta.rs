//! Turns vegeta's results into a run, however they were encoded. Format:
//! <https://github.com/tsenart/vegeta>, `lib/results.go`. The fixtures are synthetic, modeled on
//! vegeta 12.
//!
//! - Imported: timestamp, code, latency, error, attack, method, url.
//! - Ignored: bodies and headers, which may contain secrets; byte counts, which a run does not
//!   store.
//! - Timestamps: wall clock at the start of a request. Timestamps and latencies are in nanoseconds.
//! - Not in the file: clients, which vegeta does not have.

use std::borrow::Cow;
use std::collections::BTreeMap;

use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::import_source::{LatencyDetail, OmissionCorrection};
use serde::Deserialize;
use serde_json::Value;

use super::json_document::{
    is_json_object_containing, parse_count, parse_duration_s, parse_json_document,
    parse_latency_us, parse_rate, parse_rounded_latency_us,
};
use super::reported_latency::ReportedLatency;
use super::status_counts::{add_status_count, add_transport_failures};
use super::{Importer, MAX_LIST_ENTRIES, RecordLayout};
use crate::draft::{LatencyDefinition, OpNodeIndex, RequestSample, RunDraft, SourceInfo};
use crate::error::ImportError;
use crate::input::ImportInput;
use crate::quotation::quote_line;
use crate::request_classification::{
    UNNAMED_OPERATION, classify_failure, kind_from_method, outcome_from_status,
};
use crate::units::{nanos_to_micros, parse_rfc3339_to_epoch_us};
use crate::url::op_name_from_url;

fn vegeta_source_info(format: &'static str, latency_detail: LatencyDetail) -> SourceInfo {
    SourceInfo {
        tool: "vegeta",
        format,
        unit: "ns",
        carries: latency_detail,
        corrected: OmissionCorrection::Uncorrected,
        latency: LatencyDefinition::new(
            "from sending a request, connecting included, to the last byte of its \
                  response",
            "all requests, failed ones too",
        ),
    }
}

/// One result. Bodies and headers are not read.
#[derive(Deserialize)]
struct VegetaRequestRecord<'a> {
    #[serde(borrow, default)]
    attack: Cow<'a, str>,
    code: u16,
    #[serde(borrow, default)]
    timestamp: Cow<'a, str>,
    latency: f64,
    #[serde(borrow, default)]
    error: Cow<'a, str>,
    #[serde(borrow, default)]
    method: Cow<'a, str>,
    #[serde(borrow, default)]
    url: Cow<'a, str>,
}

/// Removes the URL that Go puts before an error message (`Get "http://…": `). It may contain
/// secrets, and would make every message different.
fn strip_url_from_error(error: &str) -> &str {
    let quoted = error.split_once(" \"").filter(|(method, _)| !method.contains(' '));
    quoted.and_then(|(_, rest)| rest.split_once("\": ")).map_or(error, |(_, reason)| reason)
}

struct VegetaResultCollector {
    draft: RunDraft,
    attack: Option<String>,
    has_several_attacks: bool,
    first_invalid_line: Option<u64>,
    /// A buffer for the operation's name, which is built for each request.
    op: String,
}

impl VegetaResultCollector {
    fn new(format: &'static str) -> VegetaResultCollector {
        VegetaResultCollector {
            draft: RunDraft::new(vegeta_source_info(format, LatencyDetail::Samples)),
            attack: None,
            has_several_attacks: false,
            first_invalid_line: None,
            op: String::new(),
        }
    }

    fn record_invalid_line(&mut self, line: u64) {
        let first = *self.first_invalid_line.get_or_insert(line);
        self.draft.warn_of_loss(format!(
            "Lines that can't be read were left out, the first is line {first}."
        ));
    }

    fn add_result(
        &mut self,
        began_us: Option<i64>,
        line: &VegetaRequestRecord<'_>,
        line_number: u64,
    ) {
        let Some(latency_us) = nanos_to_micros(line.latency) else {
            return self.record_invalid_line(line_number);
        };
        match &self.attack {
            None => self.attack = Some(line.attack.clone().into_owned()),
            Some(attack) => self.has_several_attacks |= *attack != line.attack,
        }
        self.op.clear();
        if line.method.is_empty() {
            self.op.push_str(UNNAMED_OPERATION);
        } else {
            self.op.push_str(&line.method);
            self.op.push(' ');
            self.op.push_str(op_name_from_url(&line.url));
        }
        let good = (200..400).contains(&line.code);
        let outcome = if good {
            outcome_from_status(line.code)
        } else {
            classify_failure(line.code, &line.error)
        };
        self.draft.add_sample(&RequestSample {
            op: &self.op,
            kind: Some(kind_from_method(if line.method.is_empty() { "GET" } else { &line.method })),
            url: &line.url,
            began_us: began_us.filter(|us| *us > 0),
            latency_us: Some(latency_us),
            outcome,
            redirected: (300..400).contains(&line.code),
            client: None,
            status: line.code,
            error: if outcome == RequestOutcome::Ok {
                ""
            } else {
                strip_url_from_error(&line.error)
            },
        });
    }

    fn into_drafts(mut self, is_truncated: bool) -> Vec<RunDraft> {
        if is_truncated {
            self.draft.warn_of_loss("The file is cut off in its last line.");
        }
        if self.has_several_attacks {
            self.draft
                .warn("It contains several attacks: they are one run, as in vegeta's report.");
        } else {
            self.draft.name = self.attack.unwrap_or_default().into();
        }
        vec![self.draft]
    }
}

/// Imports vegeta's results as CSV (`vegeta encode --to csv`): 12 columns, or nine in old versions.
pub const CSV_IMPORTER: Importer = Importer {
    tool: "vegeta",
    format: "CSV",
    layout: RecordLayout::Table,
    recognizes: is_vegeta_csv,
    read: parse_vegeta_csv,
};

/// A CSV row may span several lines, because its error message may contain line breaks.
const MAX_LINES_PER_ROW: usize = 64;
/// Positions of the CSV columns that are read.
const TIMESTAMP_COLUMN: usize = 0;
const CODE_COLUMN: usize = 1;
const LATENCY_COLUMN: usize = 2;
const ERROR_COLUMN: usize = 5;
const ATTACK_COLUMN: usize = 7;
const SEQUENCE_COLUMN: usize = 8;
const METHOD_COLUMN: usize = 9;
const URL_COLUMN: usize = 10;
const HEADERS_COLUMN: usize = 11;

/// The columns are: Unix time in ns, code, latency in ns, bytes out and in, error, body in Base64,
/// attack, number, and in newer versions method, address and headers.
fn is_vegeta_csv(head: &[u8]) -> bool {
    let head = head.get(..head.len().min(4096)).unwrap_or_default();
    let fields: Vec<&[u8]> = head.split(|b| *b == b',').take(6).collect();
    let digits = |at: usize, min_len: usize, max_len: usize| {
        let field = fields.get(at).copied().unwrap_or_default();
        (min_len..=max_len).contains(&field.len()) && field.iter().all(u8::is_ascii_digit)
    };
    let is_complete = fields.len() == 6;
    is_complete && digits(0, 16, 20) && digits(1, 1, 3) && (2..5).all(|at| digits(at, 1, 20))
}

fn parse_vegeta_csv(input: &mut ImportInput<'_>) -> Result<Vec<RunDraft>, ImportError> {
    let mut collector = VegetaResultCollector::new("CSV");
    let mut is_truncated = false;
    let mut row = String::new();
    loop {
        let line_number = input.line_number() + 1;
        let Some(text) = input.next_line()? else { break };
        row.clear();
        row.push_str(&text);
        // A quoted field with a line break continues in the next line.
        let mut lines = 1;
        while has_unclosed_quote(&row)
            && lines < MAX_LINES_PER_ROW
            && row.len() < crate::input::MAX_LINE_BYTES
        {
            let Some(more) = input.next_line()? else { break };
            row.push(' ');
            row.push_str(&more);
            lines += 1;
        }
        if row.trim().is_empty() {
            continue;
        }
        let is_complete = add_csv_text(&mut collector, &row, line_number);
        if !is_complete {
            collector.record_invalid_line(line_number);
        }
        is_truncated = !is_complete;
    }
    Ok(collector.into_drafts(is_truncated))
}

/// Splits a row into its fields, and adds it. Returns `false` if it is not valid.
fn add_csv_text(collector: &mut VegetaResultCollector, row: &str, line_number: u64) -> bool {
    // Most rows have no quotes, and need no CSV parser.
    if !row.contains('"') {
        return add_csv_row(collector, &|at| row.split(',').nth(at), line_number);
    }
    let mut csv = csv::ReaderBuilder::new().has_headers(false).from_reader(row.as_bytes());
    let mut record = csv::StringRecord::new();
    let is_read = csv.read_record(&mut record).unwrap_or_default();
    is_read && !has_unclosed_quote(row) && add_csv_row(collector, &|at| record.get(at), line_number)
}

fn has_unclosed_quote(row: &str) -> bool {
    row.bytes().filter(|b| *b == b'"').count() % 2 == 1
}

/// Adds a row. Returns `false` if it is not valid.
fn add_csv_row<'r>(
    collector: &mut VegetaResultCollector,
    field: &dyn Fn(usize) -> Option<&'r str>,
    line_number: u64,
) -> bool {
    let text = |at: usize| Cow::Borrowed(field(at).unwrap_or_default().trim());
    let began_ns = text(TIMESTAMP_COLUMN).parse::<i64>().ok();
    let (Some(code), Some(latency)) =
        (text(CODE_COLUMN).parse().ok(), text(LATENCY_COLUMN).parse().ok())
    else {
        return false;
    };
    // The columns after the sequence number are either all there, or all missing.
    let has_valid_width = field(METHOD_COLUMN).is_none() || field(HEADERS_COLUMN).is_some();
    if text(SEQUENCE_COLUMN).parse::<u64>().is_err() || !has_valid_width {
        return false;
    }
    let line = VegetaRequestRecord {
        attack: text(ATTACK_COLUMN),
        code,
        timestamp: Cow::Borrowed(""),
        latency,
        error: text(ERROR_COLUMN),
        method: text(METHOD_COLUMN),
        url: text(URL_COLUMN),
    };
    collector.add_result(began_ns.map(|ns| ns / 1_000), &line, line_number);
    true
}

/// Imports vegeta's JSON report (`vegeta report --type json`). Format:
/// <https://github.com/tsenart/vegeta>, `lib/metrics.go`. The fixtures are synthetic, modeled on
/// vegeta 12.
///
/// - Imported: latencies, buckets, duration, wait, requests, rate, status codes, errors, earliest.
/// - Ignored: byte counts, which a run does not store.
/// - Timestamps: wall clock of the first request, and durations in nanoseconds. A run lasts from
///   the first request to the last response, so its rate is what vegeta calls throughput.
/// - Not in the file: URLs, per-second values, and how often each error occurred.
pub const REPORT_IMPORTER: Importer = Importer {
    tool: "vegeta",
    format: "report",
    layout: RecordLayout::Whole,
    recognizes: is_vegeta_report,
    read: parse_vegeta_report,
};

fn is_vegeta_report(head: &[u8]) -> bool {
    let keys = ["\"latencies\"", "\"bytes_in\"", "\"bytes_out\"", "\"status_codes\""];
    is_json_object_containing(head, &keys)
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct VegetaReport {
    latencies: BTreeMap<String, Value>,
    buckets: Option<BTreeMap<String, Value>>,
    earliest: Value,
    duration: Value,
    wait: Value,
    requests: Value,
    rate: Value,
    status_codes: BTreeMap<String, Value>,
    errors: Option<Vec<Value>>,
}

fn parse_vegeta_report(input: &mut ImportInput<'_>) -> Result<Vec<RunDraft>, ImportError> {
    let file: VegetaReport = parse_json_document("vegeta report", &input.read_remaining_text()?)?;
    let attack_s = parse_duration_s(&file.duration, 1e-9);
    let wait_s = parse_duration_s(&file.wait, 1e-9).unwrap_or_default();
    let statuses = file.status_codes.iter().take(MAX_LIST_ENTRIES);
    let statuses =
        Vec::from_iter(statuses.filter_map(|(status, count)| {
            Some((status.trim().parse().ok()?, parse_count(count)?))
        }));
    let requests = parse_count(&file.requests)
        .unwrap_or_else(|| statuses.iter().map(|(_, count)| count).sum());
    let value_of = |key: &str| file.latencies.get(key);
    let named = |(key, value): (&String, &Value)| {
        let p = key.strip_suffix("th")?.parse().ok()?;
        Some((p, parse_rounded_latency_us(value, 1e-3)?))
    };
    let lowest =
        value_of("min").and_then(|v| parse_rounded_latency_us(v, 1e-3)).map(|us| (0.0, us));
    let reported = ReportedLatency {
        count: requests,
        mean_us: value_of("mean").and_then(|v| parse_latency_us(v, 1e-3)),
        max_us: value_of("max").and_then(|v| parse_rounded_latency_us(v, 1e-3)),
        percentiles: lowest.into_iter().chain(file.latencies.iter().filter_map(named)).collect(),
        histogram_points: bucket_edges_to_percentiles(file.buckets.as_ref()),
    };
    let figures = ReportFigures {
        duration_s: attack_s.map(|s| s + wait_s).or((wait_s > 0.0).then_some(wait_s)),
        rate_per_s: parse_rate(&file.rate),
        statuses,
        successes: None,
        errors: file.errors.iter().flatten().filter_map(Value::as_str).collect(),
        latency: reported,
    };
    let mut draft = figures.into_draft("report");
    draft.started_us =
        file.earliest.as_str().and_then(parse_rfc3339_to_epoch_us).filter(|us| *us > 0);
    Ok(vec![draft])
}

/// What a report has, as JSON or as text.
pub(crate) struct ReportFigures<'a> {
    /// From the first request to the last response.
    pub duration_s: Option<f64>,
    /// The requests, divided by the time from the first to the last.
    pub rate_per_s: Option<f64>,
    pub statuses: Vec<(u16, u64)>,
    /// Used if there are no statuses.
    pub successes: Option<u64>,
    pub errors: Vec<&'a str>,
    /// Of all requests.
    pub latency: ReportedLatency,
}

impl ReportFigures<'_> {
    pub fn into_draft(self, format: &'static str) -> RunDraft {
        const MAX_QUOTED_ERRORS: usize = 3;
        let mut draft = RunDraft::new(vegeta_source_info(format, LatencyDetail::Percentiles));
        draft.duration_s = self.duration_s;
        draft.offered_per_s = self.arrivals_per_s();
        let op_node = draft.op_node_index(UNNAMED_OPERATION, None, "");
        self.add_counts(&mut draft, op_node);
        if !self.errors.is_empty() {
            let first = self
                .errors
                .iter()
                .take(MAX_QUOTED_ERRORS)
                .map(|error| quote_line(strip_url_from_error(error)));
            draft.warn(format!(
                "The report says what went wrong, not how often: “{}”{}.",
                Vec::from_iter(first).join("”, “"),
                if self.errors.len() > MAX_QUOTED_ERRORS { " and more" } else { "" }
            ));
        }
        self.latency.add_for_sole_operation(&mut draft, op_node);
        draft.warn("vegeta's report does not say which addresses were requested.");
        draft
    }

    /// To three digits. vegeta's own rate is too high, because there is one interval fewer than requests.
    fn arrivals_per_s(&self) -> Option<f64> {
        let requests = self.latency.count as f64;
        let rate = self.rate_per_s? * (requests - 1.0) / requests;
        format!("{rate:.2e}").parse().ok().filter(|rate| *rate > 0.0)
    }

    fn add_counts(&self, draft: &mut RunDraft, op_node: OpNodeIndex) {
        let requests = self.latency.count;
        if self.statuses.is_empty() {
            let successes = self.successes.unwrap_or(requests).min(requests);
            draft.add_requests(op_node, RequestOutcome::Ok, successes);
            add_transport_failures(
                draft,
                op_node,
                "the report has no status codes",
                requests - successes,
            );
            if self.successes.is_none() {
                draft.mark_failures_unknown();
            }
        }
        for &(status, count) in self.statuses.iter().take(MAX_LIST_ENTRIES) {
            add_status_count(draft, op_node, status, count);
        }
        if draft.request_count() != requests {
            draft.warn_of_loss("The statuses do not add up to the requests.");
            draft.mark_failures_unknown();
        }
    }
}

/// `vegeta report -every` clears the screen with this before each interim report.
const CLEAR_SCREEN: &str = "\u{1b}[2J\u{1b}[0;0H";
/// How a report begins, as text and as JSON.
const REPORT_STARTS: [&str; 2] = ["Requests ", "{\"latencies\""];

pub(crate) fn has_interim_reports(head: &[u8]) -> bool {
    let text = String::from_utf8_lossy(head);
    REPORT_STARTS.iter().any(|start| text.contains(&format!("{CLEAR_SCREEN}{start}")))
}

/// Each interim report includes the requests of those before it, so they are no repeats. The last one
/// stays if the final report is missing.
pub(crate) fn without_interim_reports(text: &str) -> String {
    let mut screens = text.split(CLEAR_SCREEN).peekable();
    let mut kept = String::from(screens.next().unwrap_or_default());
    while let Some(screen) = screens.next() {
        match REPORT_STARTS.iter().find_map(|start| screen.find(&format!("\n{start}"))) {
            Some(end) => kept += &screen[end + 1..],
            None if screens.peek().is_none() => kept += screen,
            None => {}
        }
    }
    kept
}

/// Converts the bucket boundaries to `(percentage of faster requests, latency in µs)`.
fn bucket_edges_to_percentiles(buckets: Option<&BTreeMap<String, Value>>) -> Vec<(f64, u64)> {
    let bucket = |(key, n): (&String, &Value)| {
        let edge = parse_rounded_latency_us(&Value::String(key.clone()), 1e-3)?;
        Some((edge, parse_count(n)?))
    };
    let some = buckets.into_iter().flatten().take(MAX_LIST_ENTRIES);
    let mut list: Vec<(u64, u64)> = some.filter_map(bucket).collect();
    list.sort_unstable();
    let all: u64 = list.iter().map(|(_, n)| n).sum();
    let mut below = 0;
    let mut points = Vec::new();
    for (edge, n) in list {
        if below > 0 && below < all {
            points.push((below as f64 / all as f64 * 100.0, edge));
        }
        below += n;
    }
    points
}

/// Imports vegeta's results as JSON lines (`vegeta encode --to json`).
pub const JSON_LINES_IMPORTER: Importer = Importer {
    tool: "vegeta",
    format: "JSON lines",
    layout: RecordLayout::JsonLines,
    recognizes: is_vegeta_json_lines,
    read: parse_vegeta_json_lines,
};

fn is_vegeta_json_lines(head: &[u8]) -> bool {
    let first = head.split(|b| *b == b'\n').next().unwrap_or_default();
    let keys = ["\"attack\":", "\"seq\":", "\"code\":", "\"timestamp\":", "\"latency\":"];
    is_json_object_containing(first, &keys) && is_json_object_containing(first, &["\"bytes_out\":"])
}

fn parse_vegeta_json_lines(input: &mut ImportInput<'_>) -> Result<Vec<RunDraft>, ImportError> {
    let mut collector = VegetaResultCollector::new("JSON lines");
    let mut is_truncated = false;
    loop {
        let line_number = input.line_number() + 1;
        let Some(text) = input.next_line()? else { break };
        if text.trim().is_empty() {
            continue;
        }
        is_truncated = false;
        match serde_json::from_str::<VegetaRequestRecord<'_>>(&text) {
            Ok(line) => {
                collector.add_result(
                    parse_rfc3339_to_epoch_us(&line.timestamp),
                    &line,
                    line_number,
                );
            }
            Err(error) => {
                is_truncated = error.is_eof();
                collector.record_invalid_line(line_number);
            }
        }
    }
    Ok(collector.into_drafts(is_truncated))
}

/// Recognizes gob files, to explain how to convert them.
pub const GOB_IMPORTER: Importer = Importer {
    tool: "vegeta",
    format: "gob",
    layout: RecordLayout::Whole,
    recognizes: is_vegeta_gob,
    read: reject_gob,
};

/// Go's own binary format begins with the description of a type, in which names are plain text.
fn is_vegeta_gob(head: &[u8]) -> bool {
    let head = head.get(..head.len().min(1_024)).unwrap_or_default();
    let binary = head.iter().take(4).any(|b| *b < 9 || *b > 0x7e);
    let named = |needle: &[u8]| head.windows(needle.len()).any(|w| w == needle);
    let names: [&[u8]; 5] = [b"Result", b"Attack", b"Seq", b"Code", b"Latency"];
    binary && names.iter().all(|name| named(name))
}

fn reject_gob(input: &mut ImportInput<'_>) -> Result<Vec<RunDraft>, ImportError> {
    let name = input.name().rsplit(['/', '\\']).next().unwrap_or_default();
    Err(ImportError::Unsupported(format!(
        "This is vegeta's binary format (gob), which only vegeta reads. Convert it with “vegeta \
         encode --to json {} > results.json” and open that.",
        quote_line(name)
    )))
}

#[cfg(test)]
mod tests {
    use super::*;

    const ROW: &str =
        "1793613600000000001,200,9800000,3,7,,,run1,0,PUT,http://a:1/kv/a?x=1,aGVhZA==";

    fn parse_csv_draft(text: &str) -> RunDraft {
        let mut input = ImportInput::new("x", text.as_bytes()).unwrap();
        assert!(is_vegeta_csv(input.head()));
        parse_vegeta_csv(&mut input).unwrap().remove(0)
    }

    #[test]
    fn parses_nine_and_twelve_columns_and_quoted_line_breaks() {
        let quoted = ROW.replace(",,,run1", ",\"Put \"\"http://a?token\"\": one,\ntwo\",,run1");
        let quoted = quoted.replace(",200,", ",0,");
        let old = "1793613600000000001,200,9800000,3,7,,,run1,0";
        let draft = parse_csv_draft(&format!("{ROW}\n{quoted}\n{old}\n"));
        let run = draft.clone().into_run_file("x").unwrap();
        assert_eq!(draft.warnings(), Vec::<String>::new());
        assert_eq!(run.totals["PUT /kv/a"].issued, 2);
        assert_eq!(run.totals["request"].issued, 1);
        assert_eq!(run.errors[0].text, "one, two");
        assert!(!format!("{run:?}").contains("aGVhZA"));
    }

    #[test]
    fn warns_about_truncated_row_and_unclosed_quote() {
        for end in [&ROW[..40], &ROW[..ROW.len() - 15], "1793613600000000001,200,9,3,7,\"open"] {
            let draft = parse_csv_draft(&format!("{ROW}\n{end}"));
            let warnings = draft.warnings().join(" ");
            assert!(warnings.contains("cut off") && warnings.contains("line 2"), "{warnings}");
            assert_eq!(draft.into_run_file("x").unwrap().totals["PUT /kv/a"].issued, 1);
        }
    }

    #[test]
    fn gob_error_suggests_conversion_command() {
        let mut gob = vec![0x7f, 0xff, 0x81, 0x03, 0x01, 0x01, 0x06];
        gob.extend(b"Result\x01\xff\x82\x00\x01\x0b\x01\x06Attack\x01\x0c\x00\x01\x03Seq\x01");
        gob.extend(
            b"\x06\x00\x01\x04Code\x01\x06\x00\x01\x09Timestamp\x01\xff\x84\x00\x01\x07Latency",
        );
        let mut found = Vec::new();
        crate::import_file("results.bin", std::io::Cursor::new(gob), &mut |_| true, &mut |f| {
            found.push(f);
        });
        let error = found.remove(0).item.unwrap_err().to_string();
        assert!(error.contains("vegeta encode --to json results.bin"), "{error}");
    }
}
