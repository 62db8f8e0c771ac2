//! Runs the periods of an external benchmark (`--load`).

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::path::PathBuf;
use std::process::Child;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, anyhow, ensure};
use fwit_analysis::experiment::benchmark::MAX_BENCHMARK_METRICS;
use fwit_analysis::experiment::format::{BenchmarkPeriod, BenchmarkResults, ExperimentFile};
use fwit_analysis::experiment::view::ExperimentView;
use fwit_analysis::experiment::{Experiment, analyze_experiment};
use fwit_analysis::judgement::failures::MAX_FAILED_PERIODS;
use fwit_export::openmetrics::format_benchmark_for_scrape;
use fwit_run_file::timeline::RunEndReason;
use fwit_view_model::experiment::stored_sentences::with_sentences;
use tempfile::TempDir;

use super::builds;
use super::output::{BenchmarkOutputParser, CommaUse, ParsedBenchmarkOutput};
use super::tail::read_file_tail;
use crate::interrupt::InterruptFlag;
use crate::progress::ProgressReporter;
use crate::run_metadata;
use crate::validation::validation_error;

/// Lets a build finish its work before the other one is measured.
const PAUSE_BETWEEN_PERIODS: Duration = Duration::from_millis(100);
const PERIODS_PER_PAIR: usize = 2;

/// Runs a benchmark against each variant in turn. The functions receive the variant's index.
pub struct BenchmarkRunner<'a> {
    pub start_variant: &'a dyn Fn(usize) -> Result<()>,
    pub measure_variant: &'a dyn Fn(usize) -> Result<ParsedBenchmarkOutput>,
    pub commas: &'a mut DecimalCommaResolver,
    pub interrupt: &'a InterruptFlag,
    pub progress: &'a ProgressReporter,
}

impl BenchmarkRunner<'_> {
    /// Runs the periods that are not yet in the file. Decisions are made only after a complete
    /// pair, so that it does not matter which build ran first.
    ///
    /// # Errors
    /// When both periods of the first pair fail, which is usually a mistake in the command.
    pub fn run_remaining_periods(
        self,
        mut file: ExperimentFile,
    ) -> Result<(ExperimentFile, ExperimentView)> {
        let BenchmarkRunner { start_variant, measure_variant, commas, interrupt, progress } = self;
        let experiment = Experiment::from_file(&file)
            .map_err(|problems| validation_error("the experiment", &problems))?;
        let names: Vec<String> = file.variants.iter().map(|variant| variant.name.clone()).collect();
        let mut benchmark = file.benchmark.take().unwrap_or_default();
        let started = Instant::now();
        let before_s = benchmark.periods.last().map_or(0.0, |last| last.started_s);
        file.id = run_metadata::new_run_id()?;
        file.started_at = run_metadata::now_rfc3339();

        let pairs = file.design.pairs;
        let mut first_output = None;
        for PlannedPeriod { pair, variant } in
            period_order(&experiment, pairs).into_iter().skip(benchmark.periods.len())
        {
            let label = format!("pair {} of {pairs}, {}", pair + 1, names[variant]);
            progress.update(f64::from(pair) / f64::from(pairs), &label);
            if let Err(error) = start_variant(variant) {
                file.problem = Some(format!("{error:#}"));
                break;
            }
            std::thread::sleep(PAUSE_BETWEEN_PERIODS);

            let started_s = before_s + started.elapsed().as_secs_f64();
            let measured = measure_variant(variant);
            if interrupt.is_interrupted() {
                break;
            }
            let (values, failure) = match measured {
                Ok(output) => {
                    let values = register_metrics_and_get_values(&mut benchmark, &output, commas)?;
                    first_output.get_or_insert(output);
                    (values, None)
                }
                Err(error) if has_only_a_failed_period(&benchmark) => {
                    return Err(error.context("--load failed for both builds"));
                }
                Err(error) => {
                    progress.print_line(&format!("--load failed in {label}: {error:#}"));
                    // The output is not saved, because it may contain secrets.
                    (Vec::new(), error.to_string().lines().next().map(String::from))
                }
            };
            let variant = variant as u32;
            benchmark.periods.push(BenchmarkPeriod { pair, variant, started_s, values, failure });
            commas.rescale_ambiguous_values(&mut benchmark);

            progress.metrics.publish(|| format_benchmark_for_scrape(&names, &benchmark));
            if benchmark.periods.len() == PERIODS_PER_PAIR
                && let Some(output) = &first_output
            {
                progress.print_line(&output.describe_compared_metrics(&benchmark.metrics));
            }
            if let Some(failures) = excessive_failure_count(&benchmark) {
                file.problem = Some(format!("--load failed {failures} times"));
                break;
            }
        }
        finish_experiment(file, benchmark)
    }
}

struct PlannedPeriod {
    pair: u32,
    variant: usize,
}

fn period_order(experiment: &Experiment, pairs: u32) -> Vec<PlannedPeriod> {
    // A benchmark's pair is never repeated.
    const ATTEMPT: u32 = 1;
    let mut order = Vec::new();
    for pair in 0..pairs {
        for variant in experiment.variant_order(pair as usize, ATTEMPT) {
            order.push(PlannedPeriod { pair, variant });
        }
    }
    order
}

fn has_only_a_failed_period(benchmark: &BenchmarkResults) -> bool {
    matches!(&benchmark.periods[..], [first] if first.failure.is_some())
}

/// The number of failed periods, if a pair has just ended and they are too many to continue.
fn excessive_failure_count(benchmark: &BenchmarkResults) -> Option<usize> {
    let failures = benchmark.periods.iter().filter(|period| period.failure.is_some()).count();
    let is_pair_complete = benchmark.periods.len().is_multiple_of(PERIODS_PER_PAIR);
    (is_pair_complete && failures >= MAX_FAILED_PERIODS as usize).then_some(failures)
}

/// Puts the periods into the file, and analyzes it.
fn finish_experiment(
    mut file: ExperimentFile,
    mut benchmark: BenchmarkResults,
) -> Result<(ExperimentFile, ExperimentView)> {
    // Early periods lack the metrics that appeared later.
    for period in &mut benchmark.periods {
        period.values.resize(benchmark.metrics.len(), None);
    }
    let is_complete = benchmark.periods.len() == PERIODS_PER_PAIR * file.design.pairs as usize;
    file.ended = Some(if is_complete { RunEndReason::Completed } else { RunEndReason::Stopped });
    file.benchmark = Some(benchmark);
    file.finished_at = run_metadata::now_rfc3339();
    file.environment = run_metadata::environment_facts().into_iter().collect();

    let view = analyze_experiment(&file)?;
    Ok(with_sentences((file, view)))
}

/// Adds the metrics that no earlier period reported. Returns the period's values in the order of
/// `benchmark.metrics`.
fn register_metrics_and_get_values(
    benchmark: &mut BenchmarkResults,
    output: &ParsedBenchmarkOutput,
    commas: &mut DecimalCommaResolver,
) -> Result<Vec<Option<f64>>> {
    ensure!(
        output.values.len() <= MAX_BENCHMARK_METRICS,
        "--load prints {} numbers, and {MAX_BENCHMARK_METRICS} can be compared: choose some with --number",
        output.values.len()
    );
    let mut values = vec![None; benchmark.metrics.len()];
    for found in &output.values {
        let index =
            match benchmark.metrics.iter().position(|known| known.is_same_metric(&found.number)) {
                Some(index) => index,
                // Names that change from period to period, as in a log, must not end the
                // comparison.
                None if values.len() >= MAX_BENCHMARK_METRICS => continue,
                None => {
                    benchmark.metrics.push(found.number.clone());
                    values.push(None);
                    values.len() - 1
                }
            };
        values[index] = Some(found.value);
        commas
            .record(&found.comma, ValuePosition { period: benchmark.periods.len(), metric: index });
    }
    Ok(values)
}

/// Decides whether `1,900` means 1900 or 1.9. It means 1900 unless, in some period, the same metric
/// has a comma that can only be a decimal separator.
#[derive(Debug, Default)]
pub struct DecimalCommaResolver {
    /// Indexes of the metrics that use a decimal comma.
    decimal_comma_metrics: BTreeSet<usize>,
    /// The values whose comma was read as a thousands separator.
    ambiguous: Vec<ValuePosition>,
}

/// Where a value is in [`BenchmarkResults`].
#[derive(Debug)]
struct ValuePosition {
    period: usize,
    metric: usize,
}

impl DecimalCommaResolver {
    fn record(&mut self, comma: &CommaUse, position: ValuePosition) {
        match comma {
            CommaUse::Decimal => {
                self.decimal_comma_metrics.insert(position.metric);
            }
            CommaUse::Ambiguous => self.ambiguous.push(position),
            CommaUse::None => {}
        }
    }

    /// Corrects the ambiguous values of the metrics that have turned out to use a decimal comma.
    fn rescale_ambiguous_values(&mut self, benchmark: &mut BenchmarkResults) {
        let metrics = &self.decimal_comma_metrics;
        let misread = self.ambiguous.extract_if(.., |position| metrics.contains(&position.metric));
        for ValuePosition { period, metric } in misread {
            let value = benchmark.periods.get_mut(period).and_then(|p| p.values.get_mut(metric));
            if let Some(Some(value)) = value {
                // An ambiguous comma has three digits after it.
                *value /= 1_000.0;
            }
        }
    }
}

/// Output limit of one command.
const MAX_OUTPUT_BYTES: u64 = 1 << 30;

const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// The command may write its metrics to this file, whose path is in `FWIT_RESULT`.
const RESULT_FILE: &str = "result";
const STDOUT_FILE: &str = "out";
const STDERR_FILE: &str = "err";

/// A temporary folder with a command's result file, standard output and standard error.
pub struct CommandOutputFolder(TempDir);

/// Runs the command in the current directory. Its child processes are terminated when it or `fwit`
/// exits.
pub fn run_shell_command(
    command: &str,
    variables: &[(&str, String)],
    timeout: Duration,
    interrupt: &InterruptFlag,
) -> Result<CommandOutputFolder> {
    let output = CommandOutputFolder(
        TempDir::with_prefix("fwit-load-").context("cannot make a temporary folder")?,
    );
    let mut guard = builds::wrap_in_guard_process(command, &output.path_of("data"))?;
    guard.envs(variables.iter().cloned()).env("FWIT_RESULT", output.path_of(RESULT_FILE));
    guard.stdout(File::create(output.path_of(STDOUT_FILE))?);
    guard.stderr(File::create(output.path_of(STDERR_FILE))?);
    let mut guard = guard.spawn()?;

    let outcome = wait_for_success(&mut guard, &output, timeout, interrupt);
    // Waiting closes the guard's standard input, which terminates the command.
    guard.wait()?;
    outcome.map_err(|error| output.append_tail_to_error(&error))?;
    Ok(output)
}

/// Polls until the command exits, exceeds a limit, or is interrupted.
fn wait_for_success(
    guard: &mut Child,
    output: &CommandOutputFolder,
    timeout: Duration,
    interrupt: &InterruptFlag,
) -> Result<()> {
    let started = Instant::now();
    loop {
        let status = guard.try_wait()?;
        ensure!(
            output.total_bytes() <= MAX_OUTPUT_BYTES,
            "it wrote more than 1 GB. Make it print a summary"
        );
        if let Some(status) = status {
            ensure!(status.success(), "it ended with {status}");
            return Ok(());
        }
        ensure!(!interrupt.is_interrupted(), "it was stopped");
        ensure!(
            started.elapsed() < timeout,
            "it took more than {} s (--timeout)",
            timeout.as_secs()
        );
        thread::sleep(POLL_INTERVAL);
    }
}

impl CommandOutputFolder {
    fn path_of(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn total_bytes(&self) -> u64 {
        let paths = [RESULT_FILE, STDOUT_FILE, STDERR_FILE].map(|name| self.path_of(name));
        paths.iter().flat_map(fs::metadata).map(|file| file.len()).sum()
    }

    /// Reads the result file if the command wrote one. Otherwise it reads standard output, and then
    /// standard error.
    pub fn parse_metrics(&self, reader: &BenchmarkOutputParser) -> Result<ParsedBenchmarkOutput> {
        let [result, out, err] = [RESULT_FILE, STDOUT_FILE, STDERR_FILE]
            .map(|name| fs::read(self.path_of(name)).unwrap_or_default());
        let outputs: &[&[u8]] = if result.is_empty() { &[&out, &err] } else { &[&result] };
        reader.parse_command_output(outputs).map_err(|error| self.append_tail_to_error(&error))
    }

    /// Returns an error with the reason in the first line and the tail of the output below it.
    fn append_tail_to_error(&self, error: &anyhow::Error) -> anyhow::Error {
        let tails: Vec<String> = [STDOUT_FILE, STDERR_FILE]
            .iter()
            .filter_map(|name| read_file_tail(&self.path_of(name)))
            .collect();
        match tails.as_slice() {
            [] => anyhow!("{error:#}\nIt printed nothing."),
            tails => anyhow!("{error:#}\nIts output ends with:\n{}", tails.join("\n")),
        }
    }
}
