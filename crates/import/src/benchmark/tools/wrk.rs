//! The output of wrk and wrk2. Format:
//! <https://github.com/wg/wrk>, <https://github.com/giltene/wrk2>, `src/wrk.c`. Fixtures: `wrk -t2
//! -c8 -d4s --latency URL`, version 4.1.0 (Debian); those for wrk2 are synthetic.
//!
//! - Imported: URL, connections, mean and maximum latency, its percentiles or wrk2's detailed
//!   spectrum, requests, errors, duration.
//! - Ignored: per-thread values, standard deviations and byte counts, which a run does not store;
//!   Requests/sec only checks and refines the duration.
//! - Latency: wrk measures from sending, and since 4.0 adds latencies that it assumes were omitted.
//!   wrk2 measures from the scheduled time, and with `-U` also from sending; such a file yields two
//!   runs.
//! - Not in the file: the start time, per-second values, the statuses of failed requests, and
//!   whether requests read or wrote.

use fwit_plan::url_parts::has_scheme;
use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::import_source::{
    LatencyDetail, OmissionCorrection, PLANNED_DURATION, ReportedSummary,
};

use super::drafts::check_duration;
use super::{Tool, ToolRun};
use crate::benchmark::pattern::Pattern;
use crate::benchmark::text::Lines;
use crate::benchmark::units::{first_number, parse_decimal};
use crate::draft::{LatencyDefinition, OpNodeIndex, RunDraft, SourceInfo};
use crate::quotation::quote_line;
use crate::tools::percentile_table::{PercentileTable, is_percentile_header};
use crate::units::{MAX_LATENCY_US, parse_go_duration_us, to_micros};
use crate::url::{url_origin, url_path};

pub(in crate::benchmark) const WRK: Tool = Tool {
    name: "wrk",
    markers: &[&[" test @ "], &["Thread Stats"]],
    signature: r"\d+ threads and \d+ connections|Thread Stats|\d+ requests in \S+, \S+ read",
    starts: TITLE,
    sections: "",
    header: r".*Running \S+ test @ |\d+ threads and |Thread calibration",
    settings: r"Running \S+ test @ |\d+ threads and |Thread calibration|Latency |[\d.]+% |\d+ requests in |Requests/sec:|Socket errors:|Non-2xx or 3xx|[\d. ]+(inf)?$|#\[",
    details: "Req/Sec |Transfer/sec:",
    has_several_tests: true,
    may_be_list_items: false,
    read: |lines| Ok(ToolRun { drafts: read_test(lines).to_drafts(), ..ToolRun::default() }),
};

const TITLE: &str = r".*Running \S+ test @ ";

fn read_distribution(lines: &Lines<'_>) -> LatencyDistribution {
    let rows = lines.rows(r"[\d.]+% ", |percent, time| {
        let percent = first_number(percent).filter(|percent| *percent <= 100.0)?;
        Some((percent / 100.0, to_micros(parse_go_duration_us(time)?, 1.0)?))
    });
    let mut distribution = LatencyDistribution::default();
    for (p, us) in rows {
        if distribution.percentiles.last().is_none_or(|last| last.0 < p && last.1 <= us) {
            distribution.percentiles.push((p, us));
        }
    }
    let table = lines.all.iter().skip_while(|line| !is_percentile_header(&line.text)).skip(1);
    for line in table.take_while(|line| !line.text.starts_with("---")) {
        distribution.spectrum.try_parse_row_or_footer(&line.text, line.number);
    }
    distribution
}

/// `connect 0, read 3, write 0, timeout 12`
fn parse_socket_errors(list: &str) -> Option<SocketErrors> {
    let count =
        |name: &str| parse_decimal(list.split(", ").find_map(|part| part.strip_prefix(name))?);
    Some(SocketErrors {
        connect: count("connect")? as u64,
        read: count("read")? as u64,
        write: count("write")? as u64,
        timeout: count("timeout")? as u64,
    })
}

fn read_test(lines: &Lines<'_>) -> WrkTestOutput {
    let title = Pattern::new(TITLE);
    let mut before = lines.above.iter().rev().take_while(|line| !title.matches(line));
    let command = before.find(|line| line.text.contains("wrk"));
    let latency = lines.except("Latency [A-Za-z]").value("Latency ", |columns| {
        let columns = Vec::from_iter(columns.split(' ').map(parse_go_duration_us));
        let [Some(mean), _, Some(max), ..] = columns[..] else { return None };
        Some((mean, max))
    });
    let totals = lines.rows(r"\S+ requests in ", |count, rest| {
        first_number(count).zip(parse_go_duration_us(rest.split(',').next()?))
    });
    let connections =
        lines.rows(r"\S+ threads and .*", |row, _| parse_threads_and_connections(row));
    let (distributions, _) = lines.sections(r"\S+ requests in ");
    let (corrected, uncorrected) = distributions.sections("Latency Distribution.*Uncorrected");
    WrkTestOutput {
        url: lines.text(TITLE).unwrap_or_default().into(),
        planned_duration: lines
            .all
            .iter()
            .find_map(|line| Some(parse_title_line(&line.text)?.0.into())),
        concurrency: connections.first().copied(),
        // Without a calibration, wrk2 has no rates to average.
        is_wrk2: lines
            .has(r"Latency Distribution.*HdrHistogram|Thread calibration|Req/Sec .*\bnan\b")
            || command.is_some_and(|line| is_wrk2_command(&line.text)),
        mean_us: latency.map(|(mean, _)| mean).filter(|us| *us <= MAX_LATENCY_US),
        max_us: latency.and_then(|(_, max)| to_micros(max, 1.0)),
        main: read_distribution(&corrected),
        uncorrected: uncorrected.first().map(read_distribution).unwrap_or_default(),
        requests: totals.first().map(|(count, _)| *count as u64),
        duration_s: totals.first().map(|(_, us)| us / 1e6),
        socket_errors: lines.value("Socket errors:", parse_socket_errors).unwrap_or_default(),
        status_errors: lines.number("Non-2xx or 3xx responses:").unwrap_or_default() as u64,
        rate: lines.number("Requests/sec:"),
    }
}

/// Whether a file that begins like this is output of wrk.
pub(crate) fn is_wrk_output(head: &[u8]) -> bool {
    let text = String::from_utf8_lossy(head);
    let mut lines = text.lines();
    let has_title = lines.any(|line| parse_title_line(line).is_some());
    let next = lines.find(|line| !line.trim().is_empty());
    let has_banner =
        has_title && next.is_some_and(|next| parse_threads_and_connections(next).is_some());
    let has_results = text.contains("Thread Stats") && text.contains(" requests in ");
    has_banner || has_results
}

/// Whether a line is a command of wrk2: `wrk2 …`, or `wrk` with a rate (`-R1000`, `--rate 1000`),
/// which wrk does not have.
fn is_wrk2_command(line: &str) -> bool {
    let mut args = line.split_whitespace();
    let program = args.find_map(|word| {
        let name = word.rsplit('/').next().filter(|name| matches!(*name, "wrk" | "wrk2"));
        name.filter(|_| !has_scheme(word))
    });
    let is_rate = |word: &str| word.starts_with("-R") || word.starts_with("--rate");
    program.is_some_and(|name| {
        args.clone().any(is_rate) || (name == "wrk2" && args.any(is_command_line_option))
    })
}

fn is_command_line_option(arg: &str) -> bool {
    arg.starts_with('-')
}

/// The duration and the address in `Running 30s test @ http://…`.
fn parse_title_line(line: &str) -> Option<(&str, &str)> {
    let (time, url) = line.split_once("Running ")?.1.split_once(" test @ ")?;
    (!time.contains(' ')).then(|| (time, url.trim()))
}

/// Threads and connections in `12 threads and 400 connections`.
fn parse_threads_and_connections(line: &str) -> Option<Concurrency> {
    let (threads, rest) = line.trim().split_once(" threads and ")?;
    Some(Concurrency {
        threads: threads.parse().ok()?,
        connections: rest.strip_suffix(" connections")?.parse().ok()?,
    })
}

/// After ten seconds, wrk2 calibrates and discards what it has measured. Runs shorter than this are
/// not calibrated.
const MIN_CALIBRATED_DURATION_S: f64 = 10.5;
/// Half a hundredth of a minute or an hour, relative to one.
const MAX_DURATION_ROUNDING: f64 = 0.005;

/// Latencies, measured either from the scheduled time or from sending.
#[derive(Debug, Default)]
struct LatencyDistribution {
    percentiles: Vec<(f64, u64)>,
    spectrum: PercentileTable,
}

impl LatencyDistribution {
    fn detail(&self) -> LatencyDetail {
        if !self.spectrum.is_empty() {
            LatencyDetail::Histogram
        } else if !self.percentiles.is_empty() {
            LatencyDetail::Percentiles
        } else {
            LatencyDetail::Means
        }
    }

    /// The spectrum, with the percentiles that are printed above it.
    fn spectrum_with_percentiles(&self) -> PercentileTable {
        let mut spectrum = self.spectrum.clone();
        self.percentiles
            .iter()
            .for_each(|(p, us)| spectrum.insert_percentile(*p, *us as f64 / 1e3));
        spectrum
    }
}

#[derive(Clone, Copy, Debug, Default)]
struct SocketErrors {
    connect: u64,
    read: u64,
    write: u64,
    timeout: u64,
}

#[derive(Clone, Copy, Debug)]
struct Concurrency {
    threads: u32,
    connections: u32,
}

#[derive(Debug, Default)]
struct WrkTestOutput {
    url: String,
    planned_duration: Option<String>,
    concurrency: Option<Concurrency>,
    is_wrk2: bool,
    mean_us: Option<f64>,
    max_us: Option<u64>,
    main: LatencyDistribution,
    uncorrected: LatencyDistribution,
    requests: Option<u64>,
    duration_s: Option<f64>,
    socket_errors: SocketErrors,
    status_errors: u64,
    rate: Option<f64>,
}

impl WrkTestOutput {
    fn to_drafts(&self) -> Vec<RunDraft> {
        if self.is_wrk2 && !self.uncorrected.spectrum.is_empty() {
            let mut sent = self.build_draft(&self.uncorrected, OmissionCorrection::Uncorrected);
            sent.name = format!("wrk2, uncorrected: {}", redacted_url(&self.url)).into();
            return vec![self.build_draft(&self.main, OmissionCorrection::Corrected), sent];
        }
        let corrected =
            if self.is_wrk2 { OmissionCorrection::Corrected } else { OmissionCorrection::Unknown };
        vec![self.build_draft(&self.main, corrected)]
    }

    fn build_draft(&self, block: &LatencyDistribution, corrected: OmissionCorrection) -> RunDraft {
        let carries = block.detail();
        let latency = self.describe_latency(corrected);
        let format = if self.is_wrk2 { "wrk2 output" } else { "output" };
        let unit =
            if carries == LatencyDetail::Histogram { "ms" } else { "two decimals of µs, ms or s" };
        let mut draft =
            RunDraft::new(SourceInfo { tool: "wrk", format, unit, carries, corrected, latency });
        draft.duration_s = self.duration_s;
        let planned = self.planned_duration.as_deref();
        draft
            .environment
            .extend(planned.map(|time| (PLANNED_DURATION.into(), quote_line(time).into())));
        if let Some(Concurrency { threads, connections }) = self.concurrency {
            draft.clients_planned = Some(connections);
            draft.environment.push(("threads".into(), threads.to_string().into()));
        }
        let op = quote_line(url_path(&self.url));
        let op_node = draft.op_node_index(&op, None, &self.url);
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
        self.check_and_refine_duration(&mut draft);
        if self.rate.is_none() {
            draft.warn_of_loss("It is cut off before “Requests/sec”: figures are missing.");
        }
        draft
    }

    fn describe_latency(&self, corrected: OmissionCorrection) -> LatencyDefinition {
        match corrected {
            OmissionCorrection::Corrected
                if self.duration_s.is_some_and(|s| s < MIN_CALIBRATED_DURATION_S) =>
            {
                LatencyDefinition::new(
                    "from when a request was due to the end of its response",
                    "requests with a response",
                )
            }
            OmissionCorrection::Corrected => LatencyDefinition::new(
                "from when a request was due to the end of its response",
                "requests with a response after the first ten seconds, in which wrk2 \
                  calibrates",
            ),
            OmissionCorrection::Uncorrected => LatencyDefinition::new(
                "from when a request was sent to the end of its response",
                "requests with a response after the first ten seconds, in which wrk2 \
                  calibrates",
            ),
            OmissionCorrection::Unknown => LatencyDefinition::new(
                "from when a request was sent to the end of its response, if that came in \
                  time",
                "wrk adds an estimate for coordinated omission",
            ),
        }
    }

    fn check_and_refine_duration(&self, draft: &mut RunDraft) {
        let by_rate = self.requests.zip(self.rate.filter(|rate| *rate > 0.0));
        let by_rate_s = by_rate.map(|(count, rate)| count as f64 / rate);
        check_duration(draft, by_rate_s);
        // From a minute on, wrk prints the duration in hundredths of a minute or an hour.
        if let Some((printed_s, by_rate_s)) = self.duration_s.zip(by_rate_s)
            && printed_s >= 60.0
            && (printed_s - by_rate_s).abs() <= MAX_DURATION_ROUNDING * printed_s
        {
            draft.duration_s = Some(by_rate_s);
        }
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
            draft.mark_failures_unknown();
        }
        let SocketErrors { connect, read, write, timeout } = self.socket_errors;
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

/// An address without user name, password and query.
fn redacted_url(url: &str) -> String {
    format!("{}{}", url_origin(url), url_path(url))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::draft::RunDraft;

    fn parse_drafts(text: &str) -> Vec<RunDraft> {
        assert!(is_wrk_output(text.as_bytes()), "{text}");
        let mut input = crate::input::ImportInput::new("x", text.as_bytes()).unwrap();
        (crate::benchmark::WRK_IMPORTER.read)(&mut input).unwrap()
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
