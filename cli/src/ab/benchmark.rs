//! Runs the periods of an external benchmark (`--load`).

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use fwit_analysis::experiment::benchmark::MAX_BENCHMARK_METRICS;
use fwit_analysis::experiment::format::ExperimentFile;
use fwit_analysis::experiment::format::{BenchmarkPeriod, BenchmarkResults};
use fwit_analysis::experiment::view::ExperimentView;
use fwit_analysis::experiment::{Experiment, analyze_experiment};
use fwit_analysis::judgement::failures::MAX_FAILED_PERIODS;
use fwit_run_file::timeline::RunEndReason;

use super::output::{CommaUse, ParsedBenchmarkOutput};
use crate::interrupt::InterruptFlag;
use crate::progress::ProgressReporter;
use crate::{files, run_metadata};

/// Lets a build finish its work before the other one is measured.
const PAUSE_BETWEEN_PERIODS: Duration = Duration::from_millis(100);

/// Decides whether `1,900` means 1900 or 1.9. It means 1900 unless, in some period, the same metric
/// has a comma that can only be a decimal separator.
#[derive(Debug, Default)]
pub struct DecimalCommaResolver {
    /// Indexes of the metrics that use a decimal comma.
    decimal_comma_metrics: BTreeSet<usize>,
    /// Period index and metric index of each value whose comma was read as a thousands separator.
    ambiguous: Vec<(usize, usize)>,
}

impl DecimalCommaResolver {
    fn rescale_ambiguous_values(&mut self, benchmark: &mut BenchmarkResults) {
        let numbers = &self.decimal_comma_metrics;
        for (period, number) in self.ambiguous.extract_if(.., |(_, n)| numbers.contains(n)) {
            let value = benchmark.periods.get_mut(period).and_then(|p| p.values.get_mut(number));
            if let Some(Some(value)) = value {
                *value /= 1_000.0;
            }
        }
    }
}

/// Runs the periods that are not yet in the file. `start_variant` and `measure_variant` receive the
/// variant's index. Decisions are made only after a complete pair, so that it does not matter which
/// build ran first.
///
/// # Errors
/// When both periods of the first pair fail, which is usually a mistake in the command.
pub fn run_benchmark_periods(
    mut file: ExperimentFile,
    start_variant: &dyn Fn(usize) -> Result<()>,
    measure_variant: &dyn Fn(usize) -> Result<ParsedBenchmarkOutput>,
    commas: &mut DecimalCommaResolver,
    interrupt: &InterruptFlag,
    progress: &ProgressReporter,
) -> Result<(ExperimentFile, ExperimentView)> {
    let experiment = Experiment::from_file(&file)
        .map_err(|problems| files::validation_error("the experiment", &problems))?;
    let names: Vec<String> = file.variants.iter().map(|variant| variant.name.clone()).collect();
    let mut benchmark = file.benchmark.take().unwrap_or_default();
    let started = Instant::now();
    let before_s = benchmark.periods.last().map_or(0.0, |last| last.started_s);
    file.id = run_metadata::new_run_id()?;
    file.started_at = run_metadata::now_rfc3339();
    let pairs = file.design.pairs;
    let order = (0..pairs).flat_map(|pair| {
        experiment.variant_order(pair as usize, 1).into_iter().map(move |variant| (pair, variant))
    });
    let mut first_output = None;
    for (pair, variant) in order.skip(benchmark.periods.len()) {
        let period = format!("pair {} of {pairs}, {}", pair + 1, names[variant]);
        progress.update(f64::from(pair) / f64::from(pairs), &period);
        if let Err(error) = start_variant(variant) {
            file.problem = Some(format!("{error:#}"));
            break;
        }
        std::thread::sleep(PAUSE_BETWEEN_PERIODS);
        let started_s = before_s + started.elapsed().as_secs_f64();
        let (values, failure) = match measure_variant(variant) {
            _ if interrupt.is_interrupted() => break,
            Ok(output) => {
                let values = register_metrics_and_get_values(&mut benchmark, &output, commas)?;
                first_output.get_or_insert(output);
                (values, None)
            }
            Err(error) if matches!(&benchmark.periods[..], [first] if first.failure.is_some()) => {
                return Err(error.context("--load failed for both builds"));
            }
            Err(error) => {
                progress.line_printer()(&format!("--load failed in {period}: {error:#}"));
                // The output is not saved, because it may contain secrets.
                (Vec::new(), error.to_string().lines().next().map(String::from))
            }
        };
        let variant = variant as u32;
        benchmark.periods.push(BenchmarkPeriod { pair, variant, started_s, values, failure });
        commas.rescale_ambiguous_values(&mut benchmark);
        progress
            .metrics
            .publish(|| fwit_export::openmetrics::format_benchmark_for_scrape(&names, &benchmark));
        if let (2, Some(output)) = (benchmark.periods.len(), &first_output) {
            progress.line_printer()(&output.describe_compared_metrics(&benchmark.metrics));
        }
        let failures = benchmark.periods.iter().filter(|period| period.failure.is_some()).count();
        if benchmark.periods.len().is_multiple_of(2) && failures >= MAX_FAILED_PERIODS as usize {
            file.problem = Some(format!("--load failed {failures} times"));
            break;
        }
    }
    let count = benchmark.metrics.len();
    benchmark.periods.iter_mut().for_each(|period| period.values.resize(count, None));
    let is_complete = benchmark.periods.len() == 2 * pairs as usize;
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
/// `benchmark.numbers`.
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
        match found.comma {
            CommaUse::Decimal => drop(commas.decimal_comma_metrics.insert(index)),
            CommaUse::Ambiguous => commas.ambiguous.push((benchmark.periods.len(), index)),
            CommaUse::None => {}
        }
    }
    Ok(values)
}
