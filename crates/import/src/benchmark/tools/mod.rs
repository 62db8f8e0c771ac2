//! The programs whose output is known. Each reads one of its runs, and describes its other lines.
//!
//! The compared numbers are the throughput, the typical and the tail latency, and the failures.
//! They keep the names that the program prints.

mod apache_bench;
mod go_test;
mod hey;
mod k6;
mod locust;
mod pgbench;
mod redis;
mod sysbench;

use fwit_run_file::import_source::{LatencyDetail, OmissionCorrection};

use super::metric::MetricValue;
use super::text::{Line, Lines, Pattern, split_lines};
use crate::draft::{RunDraft, SourceInfo};

const US_PER_MS: f64 = 1e3;

pub(super) struct Tool {
    pub name: &'static str,
    /// Texts of which its output has one. Searching for them is quick.
    pub markers: &'static [&'static str],
    /// The patterns of a line that only its results have, and of the lines that can begin a run.
    signature: &'static str,
    starts: &'static str,
    /// The patterns of its settings and progress, and of its results that are not compared.
    settings: &'static str,
    details: &'static str,
    /// Whether its runs are different tests, which are all compared.
    has_several_tests: bool,
    read: fn(Lines<'_>) -> Result<ToolRun, String>,
}

/// wrk has an importer of its own, so only its lines are described here.
const WRK: Tool = Tool {
    name: "wrk",
    markers: &[" test @ "],
    signature: r"\d+ threads and \d+ connections",
    starts: "",
    settings: r"Running \S+ test @ |\d+ threads and |Thread calibration|Latency |[\d.]+% |\d+ requests in |Requests/sec:|Socket errors:|Non-2xx or 3xx|[\d. ]+(inf)?$|#\[",
    details: "Req/Sec |Transfer/sec:",
    has_several_tests: true,
    read: |_| Ok(ToolRun::default()),
};

pub(super) use {
    apache_bench::APACHE_BENCH, hey::HEY, hey::OHA, k6::K6, pgbench::PGBENCH,
    redis::REDIS_BENCHMARK, sysbench::SYSBENCH,
};

const TOOLS: [&Tool; 10] = [
    &PGBENCH,
    &SYSBENCH,
    &REDIS_BENCHMARK,
    &HEY,
    &OHA,
    &APACHE_BENCH,
    &K6,
    &locust::LOCUST,
    &go_test::GO_TEST,
    &WRK,
];

/// What one run of a program has printed.
#[derive(Default)]
pub(super) struct ToolRun {
    values: Vec<Option<MetricValue>>,
    /// Numbers whose direction is unknown.
    undirected: Vec<MetricValue>,
    failed_share: Option<f64>,
    /// `None` if its results are not those of requests.
    pub draft: Option<RunDraft>,
}

impl Tool {
    /// Splits an output into the runs of this program. The lines before a run belong to the
    /// previous one.
    pub fn split_runs<'a>(&self, lines: &'a [Line]) -> Vec<Lines<'a>> {
        let [signature, starts] = [self.signature, self.starts].map(Pattern::new);
        // The start of the current run, and that of the next one until its results appear.
        let (mut runs, mut current, mut next) = (Vec::new(), None, None);
        for (index, line) in lines.iter().enumerate() {
            if next.is_none() && starts.matches(line) && !k6::is_after_results(line) {
                next = Some(index);
            }
            if signature.matches(line) && (next.is_some() || current.is_none()) {
                let start = next.take().filter(|_| current.is_some()).unwrap_or(0);
                runs.extend(current.replace(start).map(|previous| Lines(&lines[previous..start])));
            }
        }
        runs.extend(current.map(|start| Lines(&lines[start..])));
        runs
    }

    pub fn read_run(&self, lines: Lines<'_>) -> Result<ToolRun, String> {
        (self.read)(lines)
    }

    /// The index of the line with which a run begins.
    pub fn find_start(&self, run: Lines<'_>) -> usize {
        let starts = Pattern::new(self.starts);
        run.0.iter().position(|line| starts.matches(line)).unwrap_or_default()
    }

    fn read_numbers(&self, runs: &[Lines<'_>]) -> Result<ToolNumbers, String> {
        let read = runs.iter().map(|run| self.read_run(*run)).collect::<Result<Vec<_>, _>>()?;
        let mut numbers = ToolNumbers { tool: self.name.into(), ..ToolNumbers::default() };
        // If the program ran several times, the last run counts.
        let skipped = if self.has_several_tests { 0 } else { read.len().saturating_sub(1) };
        numbers.is_repeated = skipped > 0;
        for run in read.into_iter().skip(skipped) {
            for value in run.values.into_iter().flatten() {
                let count = numbers.values.len();
                numbers.values.retain(|known| known.number.name != value.number.name);
                numbers.is_repeated |= numbers.values.len() < count;
                numbers.values.push(value);
            }
            numbers.undirected.extend(run.undirected);
            numbers.failed_share = run.failed_share;
        }
        Ok(numbers)
    }
}

/// The numbers of one program.
#[derive(Debug, Default)]
pub struct ToolNumbers {
    pub tool: String,
    pub values: Vec<MetricValue>,
    /// Numbers that are only compared if the user says which direction is better.
    pub undirected: Vec<MetricValue>,
    /// The fraction of failed requests, 0 to 1.
    pub failed_share: Option<f64>,
    /// Whether earlier results were replaced by later ones.
    pub is_repeated: bool,
}

/// An output, without the lines that are compared or are known to be settings.
#[derive(Debug, Default)]
pub struct ClassifiedOutput {
    pub tools: Vec<ToolNumbers>,
    /// The programs' other results.
    pub details: Vec<String>,
    /// The lines of no known program, such as a script's own.
    pub other_lines: Vec<String>,
}

/// # Errors
/// A program reports that it has failed.
pub fn classify_output(text: &str) -> Result<ClassifiedOutput, String> {
    let (lines, mut output) = (split_lines(text), ClassifiedOutput::default());
    let (mut settings, mut details) = (Vec::new(), Vec::new());
    for tool in TOOLS.iter().filter(|tool| tool.markers.iter().any(|marker| text.contains(marker)))
    {
        let runs = tool.split_runs(&lines);
        if !runs.is_empty() {
            output.tools.push(tool.read_numbers(&runs)?);
            settings.push(Pattern::new(tool.settings));
            details.push(Pattern::new(tool.details));
        }
    }
    output.tools.retain(|numbers| numbers.tool != WRK.name);
    let is_any = |patterns: &[Pattern], line| patterns.iter().any(|pattern| pattern.matches(line));
    for line in lines.iter().filter(|line| !line.is_used.get() && !is_any(&settings, line)) {
        if is_any(&details, line) { &mut output.details } else { &mut output.other_lines }
            .push(line.text.clone());
    }
    Ok(output)
}

fn failed_fraction(failed: f64, total: f64) -> Option<f64> {
    (total > 0.0).then(|| (failed / total).clamp(0.0, 1.0).abs())
}

/// A run of `count` requests at this rate. `None` if either is zero.
fn new_draft(
    tool: &'static str,
    unit: &'static str,
    latency: &'static str,
    [count, rate]: [f64; 2],
) -> Option<RunDraft> {
    let mut draft = RunDraft::new(SourceInfo {
        tool,
        format: "output",
        unit,
        carries: LatencyDetail::Percentiles,
        corrected: OmissionCorrection::Uncorrected,
        latency,
    });
    draft.duration_s = Some(count / rate);
    (1e-6..1e8).contains(&(count / rate)).then_some(draft)
}

/// A latency in whole µs. One that was rounded to zero is unknown.
fn whole_us(us: f64) -> Option<u64> {
    crate::units::to_micros(us, 1.0).filter(|us| *us > 0)
}

fn mean_us(us: Option<f64>) -> Option<f64> {
    us.filter(|us| *us > 0.0 && *us <= crate::units::MAX_LATENCY_US)
}
