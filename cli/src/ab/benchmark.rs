//! The periods of `--load`.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use fwit_report::experiment::benchmark::{Benchmark, MAX_FAILED_PERIODS, Measurement, NUMBERS_MAX};
use fwit_report::experiment::view::ExperimentView;
use fwit_report::experiment::wire::ExperimentFile;
use fwit_report::experiment::{Experiment, analyze};
use fwit_run::wire::Ended;

use super::output::{CommaUse, PeriodOutput};
use crate::interrupt::Interrupt;
use crate::progress::Progress;
use crate::{about, files};

/// Lets a build finish its work before the other one is measured.
const PAUSE: Duration = Duration::from_millis(100);

/// Decides whether `1,900` is 1900 or 1.9. It is 1900, until any period has the same number with a
/// comma that can only be a decimal separator.
#[derive(Debug, Default)]
pub struct DecimalCommas {
    /// Indexes of the numbers that have a decimal comma.
    numbers: BTreeSet<usize>,
    /// Period and number of the values in which a comma was read as a thousands separator.
    ambiguous: Vec<(usize, usize)>,
}

impl DecimalCommas {
    fn correct(&mut self, benchmark: &mut Benchmark) {
        let numbers = &self.numbers;
        for (period, number) in self.ambiguous.extract_if(.., |(_, n)| numbers.contains(n)) {
            let value = benchmark.periods.get_mut(period).and_then(|p| p.values.get_mut(number));
            if let Some(Some(value)) = value {
                *value /= 1_000.0;
            }
        }
    }
}

/// Runs the periods that the file does not have yet. `start` and `measure` get the variant.
/// Decisions are made only after a whole pair, so that it does not matter which build ran first.
///
/// # Errors
/// When both periods of the first pair fail, which is usually a mistake in the command.
pub fn carry_out(
    mut file: ExperimentFile,
    start: &dyn Fn(usize) -> Result<()>,
    measure: &dyn Fn(usize) -> Result<PeriodOutput>,
    commas: &mut DecimalCommas,
    interrupt: &Interrupt,
    progress: &Progress,
) -> Result<(ExperimentFile, ExperimentView)> {
    let experiment =
        Experiment::from_file(&file).map_err(|all| files::mistakes("the experiment", &all))?;
    let names: Vec<String> = file.variants.iter().map(|variant| variant.name.clone()).collect();
    let mut benchmark = file.benchmark.take().unwrap_or_default();
    let (began, before_s) =
        (Instant::now(), benchmark.periods.last().map_or(0.0, |last| last.started_s));
    (file.id, file.started_at) = (about::new_id()?, about::now());
    let pairs = file.design.pairs;
    let order = (0..pairs).flat_map(|pair| {
        experiment.order_of(pair as usize, 1).into_iter().map(move |variant| (pair, variant))
    });
    let mut first_output = None;
    for (pair, variant) in order.skip(benchmark.periods.len()) {
        let period = format!("pair {} of {pairs}, {}", pair + 1, names[variant]);
        progress.tell(f64::from(pair) / f64::from(pairs), &period);
        if let Err(error) = start(variant) {
            file.trouble = Some(format!("{error:#}"));
            break;
        }
        std::thread::sleep(PAUSE);
        let started_s = before_s + began.elapsed().as_secs_f64();
        let (values, failure) = match measure(variant) {
            _ if interrupt.is_asked() => break,
            Ok(output) => {
                let values = register_numbers(&mut benchmark, &output, commas)?;
                first_output.get_or_insert(output);
                (values, None)
            }
            Err(error) if matches!(&benchmark.periods[..], [first] if first.failure.is_some()) => {
                return Err(error.context("--load failed for both builds"));
            }
            Err(error) => {
                progress.voice()(&format!("--load failed in {period}: {error:#}"));
                // The output is not saved, because it may contain secrets.
                (Vec::new(), error.to_string().lines().next().map(String::from))
            }
        };
        let variant = variant as u32;
        benchmark.periods.push(Measurement { pair, variant, started_s, values, failure });
        commas.correct(&mut benchmark);
        progress.metrics.publish(|| fwit_export::metrics::of_benchmark(&names, &benchmark));
        if let (2, Some(output)) = (benchmark.periods.len(), &first_output) {
            progress.voice()(&output.explanation(&benchmark.numbers));
        }
        let failures = benchmark.periods.iter().filter(|period| period.failure.is_some()).count();
        if benchmark.periods.len().is_multiple_of(2) && failures >= MAX_FAILED_PERIODS as usize {
            file.trouble = Some(format!("--load failed {failures} times"));
            break;
        }
    }
    let count = benchmark.numbers.len();
    benchmark.periods.iter_mut().for_each(|period| period.values.resize(count, None));
    let is_whole = benchmark.periods.len() == 2 * pairs as usize;
    file.ended = Some(if is_whole { Ended::Completed } else { Ended::Stopped });
    (file.benchmark, file.finished_at) = (Some(benchmark), about::now());
    file.environment = about::environment().into_iter().collect();
    file.set_required_version();
    let view = analyze(&file)?;
    file.comparisons.clone_from(&view.comparisons);
    Ok((file, view))
}

/// Adds the numbers that no earlier period had. Returns the values in the order of all numbers.
fn register_numbers(
    benchmark: &mut Benchmark,
    output: &PeriodOutput,
    commas: &mut DecimalCommas,
) -> Result<Vec<Option<f64>>> {
    ensure!(
        output.values.len() <= NUMBERS_MAX,
        "--load prints {} numbers, and {NUMBERS_MAX} can be compared: choose some with --number",
        output.values.len()
    );
    let mut values = vec![None; benchmark.numbers.len()];
    for found in &output.values {
        let index = match benchmark.numbers.iter().position(|known| *known == found.number) {
            Some(index) => index,
            // Names that change from period to period, as in a log, must not end the comparison.
            None if values.len() >= NUMBERS_MAX => continue,
            None => {
                benchmark.numbers.push(found.number.clone());
                values.push(None);
                values.len() - 1
            }
        };
        values[index] = Some(found.value);
        match found.comma {
            CommaUse::Decimal => drop(commas.numbers.insert(index)),
            CommaUse::Ambiguous => commas.ambiguous.push((benchmark.periods.len(), index)),
            CommaUse::None => {}
        }
    }
    Ok(values)
}
