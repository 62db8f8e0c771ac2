//! Runs the periods of an external benchmark (`--load`).

use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use fwit_analysis::experiment::benchmark::MAX_BENCHMARK_METRICS;
use fwit_analysis::experiment::format::{BenchmarkPeriod, BenchmarkResults, ExperimentFile};
use fwit_analysis::experiment::view::ExperimentView;
use fwit_analysis::experiment::{Experiment, analyze_experiment};
use fwit_analysis::judgement::failures::MAX_FAILED_PERIODS;
use fwit_export::openmetrics::format_benchmark_for_scrape;
use fwit_run_file::timeline::RunEndReason;

use super::decimal_comma::{DecimalCommaResolver, ValuePosition};
use super::output::ParsedBenchmarkOutput;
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
    file.set_required_version();

    let view = analyze_experiment(&file)?;
    file.comparisons.clone_from(&view.comparisons);
    Ok((file, view))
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
