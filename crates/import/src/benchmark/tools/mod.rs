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

use fwit_run_file::import_source::{LATENCY_STEP_US, LatencyDetail, OmissionCorrection};

use super::metric::MetricValue;
use super::text::{Line, Lines, Pattern, split_lines};
use crate::draft::{RunDraft, SourceInfo};

const US_PER_MS: f64 = 1e3;

pub(super) struct Tool {
    pub name: &'static str,
    /// Texts of which its output has one. Searching for them is quick.
    markers: &'static [&'static str],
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

/// Splits an output into the runs of the known programs. The lines before a run belong to the
/// previous one.
pub(super) fn split_runs<'a>(text: &str, lines: &'a [Line]) -> Vec<(&'static Tool, Lines<'a>)> {
    let tools = Vec::from_iter(TOOLS.into_iter().filter(|tool| tool.has_marker_in(text)));
    let patterns =
        Vec::from_iter(tools.iter().map(|tool| [tool.signature, tool.starts].map(Pattern::new)));
    // For each program, where its next run begins if its results follow.
    let (mut pending, mut starts) = (vec![None; tools.len()], Vec::<(usize, usize)>::new());
    let mut is_in_checkpoint = false;
    for (index, line) in lines.iter().enumerate() {
        // sysbench prints complete results at each checkpoint, and then continues the run.
        if is_in_checkpoint || line.text.ends_with("] Checkpoint report:") {
            is_in_checkpoint = !line.text.starts_with(SYSBENCH.signature);
            continue;
        }
        for (tool, [signature, start]) in patterns.iter().enumerate() {
            if pending[tool].is_none() && start.matches(line) && !k6::is_after_results(line) {
                pending[tool] = Some(index);
            }
            let is_current = starts.last().is_some_and(|(current, _)| *current == tool);
            if (pending[tool].is_some() || !is_current) && signature.matches(line) {
                starts.push((
                    tool,
                    if starts.is_empty() { 0 } else { pending[tool].unwrap_or(index) },
                ));
                pending.fill(None);
                break;
            }
        }
    }
    let ends = starts.iter().skip(1).map(|(_, start)| *start).chain([lines.len()]);
    starts
        .iter()
        .zip(ends)
        .map(|((tool, start), end)| (tools[*tool], Lines(&lines[*start..end])))
        .collect()
}

impl Tool {
    pub fn has_marker_in(&self, text: &str) -> bool {
        self.markers.iter().any(|marker| text.contains(marker))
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
    let all = split_runs(text, &lines);
    for tool in TOOLS {
        let runs = Vec::from_iter(
            all.iter().filter(|(other, _)| other.name == tool.name).map(|(_, run)| *run),
        );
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

fn note_coarse_latencies(draft: &mut RunDraft, step_us: f64) {
    draft.environment.push((LATENCY_STEP_US.into(), step_us.to_string()));
    draft.warn(format!(
        "Its latencies are rounded to {} ms, which is coarse for such short ones.",
        step_us / US_PER_MS
    ));
}

/// A latency in whole µs. One that was rounded to zero is unknown.
fn whole_us(us: f64) -> Option<u64> {
    crate::units::to_micros(us, 1.0).filter(|us| *us > 0)
}

fn mean_us(us: Option<f64>) -> Option<f64> {
    us.filter(|us| *us > 0.0 && *us <= crate::units::MAX_LATENCY_US)
}
