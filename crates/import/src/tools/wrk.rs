//! Imports the output of wrk and wrk2. A file may contain several tests. Format:
//! <https://github.com/wg/wrk>, <https://github.com/giltene/wrk2>, `src/wrk.c`. Fixtures: `wrk -t2
//! -c8 -d4s --latency URL`, version 4.1.0 (Debian); those for wrk2 are synthetic.
//!
//! - Imported: URL, connections, mean and maximum latency, its percentiles or wrk2's detailed
//!   spectrum, requests, errors, duration.
//! - Ignored: per-thread values, standard deviations and byte counts, which a run does not store;
//!   Requests/sec, which follows from requests and duration.
//! - Latency: wrk measures from sending, and since 4.0 adds latencies that it assumes were omitted.
//!   wrk2 measures from the scheduled time, and with `-U` also from sending; such a file yields two
//!   runs.
//! - Not in the file: the start time, per-second values, the statuses of failed requests, and
//!   whether requests read or wrote.

use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::import_source::{LatencyDetail, OmissionCorrection, ReportedSummary};

use super::percentile_table::{PercentileTable, is_percentile_header};
use super::{Importer, MAX_RUNS_TO_PARSE, RecordLayout};
use crate::draft::{OpNodeIndex, RunDraft, SourceInfo};
use crate::error::ImportError;
use crate::input::ImportInput;
use crate::units::{MAX_LATENCY_US, parse_go_duration_us, to_micros};

pub const OUTPUT_IMPORTER: Importer = Importer {
    tool: "wrk",
    format: "output",
    layout: RecordLayout::Whole,
    recognizes: is_wrk_output,
    read: parse_wrk_output,
};

const FORMAT_NAME: &str = "wrk output";
/// After ten seconds, wrk2 calibrates and discards what it has measured. Runs shorter than this are
/// not calibrated.
const MIN_CALIBRATED_DURATION_S: f64 = 10.5;
const MAX_COUNT: u64 = 1 << 50;

/// Latencies, measured either from the scheduled time or from sending.
#[derive(Debug, Default)]
struct LatencyDistribution {
    percentiles: Vec<(f64, u64)>,
    spectrum: PercentileTable,
}

impl LatencyDistribution {
    /// The spectrum, with the percentiles that are printed above it.
    fn spectrum_with_percentiles(&self) -> PercentileTable {
        let mut spectrum = self.spectrum.clone();
        self.percentiles
            .iter()
            .for_each(|(p, us)| spectrum.insert_percentile(*p, *us as f64 / 1e3));
        spectrum
    }
}

#[derive(Debug, Default)]
struct WrkTestOutput {
    url: String,
    connections: Option<(u32, u32)>,
    is_wrk2: bool,
    /// Whether the current block has uncorrected latencies.
    in_uncorrected_block: bool,
    in_spectrum: bool,
    mean_us: Option<f64>,
    max_us: Option<u64>,
    main: LatencyDistribution,
    uncorrected: LatencyDistribution,
    requests: Option<u64>,
    duration_s: Option<f64>,
    /// Numbers of errors: connect, read, write, timeout.
    socket_errors: [u64; 4],
    status_errors: u64,
    is_complete: bool,
}

impl WrkTestOutput {
    fn current_distribution_mut(&mut self) -> &mut LatencyDistribution {
        if self.in_uncorrected_block { &mut self.uncorrected } else { &mut self.main }
    }

    fn parse_line(&mut self, line: &str, line_number: u64) {
        let text = line.trim();
        if is_percentile_header(text) {
            self.in_spectrum = true;
        } else if text.starts_with("---") {
            self.in_spectrum = false;
        } else if self.in_spectrum
            && self.current_distribution_mut().spectrum.try_parse_row_or_footer(text, line_number)
        {
        } else if let Some(found) = parse_threads_and_connections(text) {
            self.connections = Some(found);
        } else if text.starts_with("Latency Distribution") {
            self.is_wrk2 |= text.contains("HdrHistogram");
            self.in_uncorrected_block = text.contains("Uncorrected");
            self.in_spectrum = false;
        } else if text.starts_with("Thread calibration") {
            self.is_wrk2 = true;
        } else if let Some(rate) = text.strip_prefix("Req/Sec ") {
            // Without a calibration, wrk2 has no rates to average.
            self.is_wrk2 |= rate.split_whitespace().any(|word| word.trim_matches('-') == "nan");
        } else if let Some(figures) = text.strip_prefix("Latency ") {
            let mut figures = figures.split_whitespace().map(parse_go_duration_us);
            self.mean_us = figures.next().flatten().filter(|us| *us <= MAX_LATENCY_US);
            self.max_us = figures.nth(1).flatten().and_then(|us| to_micros(us, 1.0));
        } else if let Some((p, value)) = parse_percentile_row(text) {
            let list = &mut self.current_distribution_mut().percentiles;
            if list.len() < 100 && list.last().is_none_or(|last| last.0 < p && last.1 <= value) {
                list.push((p, value));
            }
        } else if let Some((requests, rest)) = text.split_once(" requests in ") {
            let time = rest.split(',').next().and_then(parse_go_duration_us);
            self.duration_s = time.map(|us| us / 1e6);
            self.requests = parse_count(requests);
        } else if let Some(list) = text.strip_prefix("Socket errors: ") {
            let names = ["connect", "read", "write", "timeout"];
            for (counter, name) in self.socket_errors.iter_mut().zip(names) {
                let line_number = list.split(", ").find_map(|part| part.strip_prefix(name));
                *counter = line_number.and_then(|n| parse_count(n.trim())).unwrap_or_default();
            }
        } else if let Some(n) = text.strip_prefix("Non-2xx or 3xx responses: ") {
            self.status_errors = parse_count(n.trim()).unwrap_or_default();
        } else if text.starts_with("Requests/sec:") {
            self.is_complete = true;
        }
    }

    fn to_drafts(&self) -> Vec<RunDraft> {
        if self.is_wrk2 && !self.uncorrected.spectrum.is_empty() {
            let mut sent = self.build_draft(&self.uncorrected, OmissionCorrection::Uncorrected);
            sent.name = format!("wrk2, uncorrected: {}", redacted_url(&self.url));
            return vec![self.build_draft(&self.main, OmissionCorrection::Corrected), sent];
        }
        let corrected =
            if self.is_wrk2 { OmissionCorrection::Corrected } else { OmissionCorrection::Unknown };
        vec![self.build_draft(&self.main, corrected)]
    }

    fn build_draft(&self, block: &LatencyDistribution, corrected: OmissionCorrection) -> RunDraft {
        let carries = match block {
            LatencyDistribution { spectrum, .. } if !spectrum.is_empty() => {
                LatencyDetail::Histogram
            }
            LatencyDistribution { percentiles, .. } if !percentiles.is_empty() => {
                LatencyDetail::Percentiles
            }
            LatencyDistribution { .. } => LatencyDetail::Means,
        };
        let latency = match corrected {
            OmissionCorrection::Corrected
                if self.duration_s.is_some_and(|s| s < MIN_CALIBRATED_DURATION_S) =>
            {
                "from when a request was due to the end of its response; requests with a response"
            }
            OmissionCorrection::Corrected => {
                "from when a request was due to the end of its response; requests with a response after the \
                 first ten seconds, in which wrk2 calibrates"
            }
            OmissionCorrection::Uncorrected => {
                "from when a request was sent to the end of its response; requests with a response after the \
                 first ten seconds, in which wrk2 calibrates"
            }
            OmissionCorrection::Unknown => {
                "from when a request was sent to the end of its response, if that came in time; wrk adds \
                 an estimate for coordinated omission"
            }
        };
        let format = if self.is_wrk2 { "wrk2 output" } else { "output" };
        let unit =
            if carries == LatencyDetail::Histogram { "ms" } else { "two decimals of µs, ms or s" };
        let mut draft =
            RunDraft::new(SourceInfo { tool: "wrk", format, unit, carries, corrected, latency });
        draft.duration_s = self.duration_s;
        if let Some((threads, connections)) = self.connections {
            draft.clients_planned = Some(connections);
            draft.environment.push(("threads".into(), threads.to_string()));
        }
        let op = crate::error::truncate_to_line(url_path(&self.url));
        let op_node = draft.op_node_index(&op, OperationKind::Read, &self.url);
        let latency_count = self.add_outcome_counts(&mut draft, op_node, &block.spectrum);
        if carries == LatencyDetail::Histogram {
            block.spectrum_with_percentiles().add_to_draft(&mut draft, op_node, 1e3);
        } else {
            let summary = ReportedSummary {
                op: None,
                node: None,
                count: latency_count,
                mean_us: self.mean_us,
                max_us: self.max_us,
                percentiles: block.percentiles.clone(),
            };
            draft.reported_summaries.push(ReportedSummary { op: Some(op), ..summary.clone() });
            draft.reported_summaries.push(summary);
        }
        if corrected == OmissionCorrection::Unknown {
            draft.warn(
                "wrk 4 adds latencies to its figures that it believes were omitted while \
                 responses were slow; the file does not say which version it was.",
            );
        }
        if carries == LatencyDetail::Means {
            draft.warn("wrk ran without --latency: there are no percentiles.");
        }
        if !self.is_complete {
            draft.warn("It is cut off before “Requests/sec”: figures are missing.");
        }
        draft
    }

    /// Counts the requests. Returns the number of requests that the latencies cover.
    fn add_outcome_counts(
        &self,
        draft: &mut RunDraft,
        op_node: OpNodeIndex,
        spectrum: &PercentileTable,
    ) -> u64 {
        let all = self.requests.unwrap_or(spectrum.total_count());
        if self.requests.is_none() && all > 0 {
            draft.warn("It does not say how many requests there were: those with a latency count.");
        }
        let [connect, read, write, timeout] = self.socket_errors;
        // wrk's request count includes responses that timed out. wrk2 instead checks every two
        // seconds, and counts how often a connection had waited too long.
        let failed = self.status_errors.min(all);
        let late = if self.is_wrk2 { 0 } else { timeout.min(all - failed) };
        draft.add_requests(op_node, RequestOutcome::Ok, all - failed - late);
        for (outcome, n, text) in [
            (RequestOutcome::Rejected, failed, "responses other than 2xx and 3xx"),
            (RequestOutcome::Network, connect, "connecting failed"),
            (RequestOutcome::Network, read, "reading failed"),
            (RequestOutcome::Network, write, "writing failed"),
            (RequestOutcome::Timeout, timeout, "timeout"),
        ] {
            if n > 0 {
                draft.add_requests(op_node, outcome, n);
                draft.add_error_details(op_node, outcome, text, n, None);
            }
        }
        if failed > 0 {
            draft
                .warn("wrk does not say which status failed requests had: they count as rejected.");
        }
        if self.is_wrk2 && timeout > 0 {
            draft.warn(
                "wrk2 counts a timeout every two seconds that a connection waits too long: one \
                 request may be several.",
            );
        }
        all - late
    }
}

/// Whether a file that begins like this is output of wrk.
pub(super) fn is_wrk_output(head: &[u8]) -> bool {
    let text = String::from_utf8_lossy(head);
    let mut lines = text.lines();
    let has_title = lines.any(|line| url_from_title_line(line).is_some());
    let next = lines.find(|line| !line.trim().is_empty());
    has_title && next.is_some_and(|next| parse_threads_and_connections(next).is_some())
}

/// Whether a line is a command of wrk2: `wrk2 …`, or `wrk` with a rate (`-R1000`, `--rate 1000`),
/// which wrk does not have.
fn is_wrk2_command(line: &str) -> bool {
    let mut args = line.split_whitespace();
    let program = args.find_map(|word| {
        let name = word.rsplit('/').next().filter(|name| matches!(*name, "wrk" | "wrk2"));
        name.filter(|_| !word.contains("://"))
    });
    let is_rate = |word: &str| word.starts_with("-R") || word.starts_with("--rate");
    program.is_some_and(|name| {
        args.clone().any(is_rate) || (name == "wrk2" && args.any(is_command_line_option))
    })
}

fn is_command_line_option(arg: &str) -> bool {
    arg.starts_with('-')
}

/// The address in `Running 30s test @ http://…`.
fn url_from_title_line(line: &str) -> Option<&str> {
    let (time, url) = line.split_once("Running ")?.1.split_once(" test @ ")?;
    (!time.contains(' ')).then(|| url.trim())
}

/// Threads and connections in `12 threads and 400 connections`.
fn parse_threads_and_connections(line: &str) -> Option<(u32, u32)> {
    let (threads, rest) = line.trim().split_once(" threads and ")?;
    Some((threads.parse().ok()?, rest.strip_suffix(" connections")?.parse().ok()?))
}

/// Reads a row such as `99% 5.80ms` or `99.900% 5.80ms`.
fn parse_percentile_row(text: &str) -> Option<(f64, u64)> {
    let mut cells = text.split_whitespace();
    let percent: f64 = cells.next()?.strip_suffix('%')?.parse().ok()?;
    let us = parse_go_duration_us(cells.next()?).and_then(|us| to_micros(us, 1.0))?;
    let fits = (0.0..=100.0).contains(&percent) && cells.next().is_none();
    fits.then_some((percent / 100.0, us))
}

fn parse_count(text: &str) -> Option<u64> {
    text.parse().ok().filter(|n| *n <= MAX_COUNT)
}

/// The path of an address, without its query, which may contain secrets.
fn url_path(url: &str) -> &str {
    let after = url.split_once("://").map_or(url, |(_, rest)| rest);
    let path = after.find('/').and_then(|at| after.get(at..)).unwrap_or("/");
    path.split(['?', '#']).next().unwrap_or(path)
}

/// An address without user name, password and query.
fn redacted_url(url: &str) -> String {
    format!("{}{}", crate::draft::url_origin(url), url_path(url))
}

fn parse_wrk_output(input: &mut ImportInput<'_>) -> Result<Vec<RunDraft>, ImportError> {
    let mut drafts = Vec::new();
    let has_other_output = crate::benchmark::has_program_output(input.head());
    let mut test = None::<WrkTestOutput>;
    // Whether the command above the next test is wrk2's.
    let mut is_wrk2 = false;
    while drafts.len() < MAX_RUNS_TO_PARSE {
        let line_number = input.line_number() + 1;
        let Some(line) = input.next_line()? else { break };
        // Copied text may have other spaces.
        let line = line.replace('\u{a0}', " ");
        if let Some(url) = url_from_title_line(&line) {
            let is_wrk2 = std::mem::take(&mut is_wrk2);
            let next = WrkTestOutput { url: url.to_string(), is_wrk2, ..WrkTestOutput::default() };
            drafts.extend(test.replace(next).iter().flat_map(WrkTestOutput::to_drafts));
        } else if line.contains("wrk") {
            is_wrk2 = is_wrk2_command(&line);
        } else if let Some(test) = &mut test {
            test.parse_line(&line, line_number);
        }
    }
    drafts.extend(test.iter().flat_map(WrkTestOutput::to_drafts));
    if drafts.is_empty() {
        return Err(ImportError::no_requests(FORMAT_NAME, "it has no test"));
    }
    for draft in drafts.iter_mut().filter(|_| has_other_output) {
        draft.warn("The output of another program in this text was left out. Open it separately.");
    }
    Ok(drafts)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse_drafts(text: &str) -> Vec<RunDraft> {
        assert!(is_wrk_output(text.as_bytes()), "{text}");
        parse_wrk_output(&mut ImportInput::new("x", text.as_bytes()).unwrap()).unwrap()
    }

    #[test]
    fn detects_short_wrk2_runs_by_rate() {
        let output = |command: &str, rates: &str| {
            format!(
                "{command}\nRunning 10s test @ http://h:1\n  4 threads and 50 connections\n  \
                 Thread Stats   Avg      Stdev     Max   +/- Stdev\n    Latency     1.75ms    1.11ms  \
                 13.44ms   89.33%\n    Req/Sec {rates}\n  10000 requests in 10.00s, 2.33MB read\n\
                 Requests/sec:    999.84\n"
            )
        };
        let rates = "1.00k   231.13     1.71k    89.47%";
        for (command, rates, format) in [
            ("$ ./wrk -t4 -c50 -d10s -R1000 http://h:1", rates, "wrk2 output"),
            ("wrk2 -t4 -c50 http://h:1", rates, "wrk2 output"),
            ("wrk --rate 1000 http://h:1", rates, "wrk2 output"),
            ("", "-nan      -nan   0.00      0.00%", "wrk2 output"),
            ("", "nan       nan   0.00      0.00%", "wrk2 output"),
            ("wrk -t4 -c50 -d10s http://h:1", rates, "output"),
            ("Unlike wrk2, this has no rate:", rates, "output"),
        ] {
            let drafts = parse_drafts(
                &(output(command, rates) + &output("wrk http://h:1", "1.00k 2.00 3.00 4%")),
            );
            let formats: Vec<_> = drafts.iter().map(|draft| draft.source_info.format).collect();
            assert_eq!(formats, [format, "output"], "{command}");
        }
    }

    /// wrk2 prints the percentile 99 %, which lies between two rows of its spectrum.
    #[test]
    fn preserves_printed_percentiles() {
        let text = "Running 30s test @ http://h:1\n  2 threads and 100 connections\n  \
            Latency Distribution (HdrHistogram - Recorded Latency)\n 50.000%    8.61ms\n \
            99.000%    1.27s\n100.000%    1.42s\n  Detailed Percentile spectrum:\n       \
            Value   Percentile   TotalCount 1/(1-Percentile)\n       \
            1.317     0.000000            1         1.00\n       \
            8.615     0.500000        20000         2.00\n     \
            1231.871     0.989062        39563        91.43\n    \
            1276.927     0.990625        39625       106.67\n    \
            1415.167     1.000000        40000          inf\n\
            #[Mean    =       63.665, StdDeviation   =      223.374]\n\
            #[Max     =     1415.168, Total count    =        40000]\n\
            ----------------------------------------------------------\n  \
            60055 requests in 30.00s, 19.88MB read\nRequests/sec:   2001.70\n";
        let run = parse_drafts(text).remove(0).into_run_file("x").unwrap();
        let times = run.latency[0].hist.to_histogram();
        let at = [0.5, 0.99].map(|p| (times.value_at_quantile(p) as f64 / 1e4).round() * 10.0);
        assert_eq!((at, run.latency[0].count), ([10.0, 1270.0], 40_000));
    }

    #[test]
    fn removes_credentials_and_query_from_url() {
        let text = "Running 1s test @ http://me:pw@h:1/a?token=x\n  1 threads and 1 connections\n  \
                    2 requests in 1.00s, 1KB read\nRequests/sec:  2.00\n";
        let run = parse_drafts(text).remove(0).into_run_file("x").unwrap();
        let json = fwit_plan::json::to_compact_string(&run);
        assert!(!json.contains("pw") && !json.contains("token"), "{json}");
        assert_eq!(run.totals["/a"].issued, 2);
        assert!(run.nodes[0].url.ends_with("h:1"));
    }

    #[test]
    fn splits_tests_into_runs_and_warns_about_truncated_one() {
        let output = |n: u32| {
            format!(
                "$ wrk …\nRunning 2s test @ http://h:1\n  1 threads and 1 connections\n  Thread Stats\n    \
                 Latency   635.91us    0.89ms  12.92ms   93.69%\n  {n} requests in 2.00s, 1KB read\n\
                 Requests/sec:  2.00\n"
            )
        };
        let text = output(4) + &output(5);
        let drafts = parse_drafts(&text[..text.len() - 30]);
        assert_eq!(drafts.len(), 2);
        assert!(!drafts[0].warnings().join(" ").contains("cut off"));
        assert!(drafts[1].warnings().join(" ").contains("cut off"));
        assert_eq!(drafts[0].reported_summaries[0].max_us, Some(12_920));
        // autocannon's output begins in the same way.
        assert!(!is_wrk_output(b"Running 10s test @ http://h:1\n10 connections\n"));
    }
}
