//! The periods of `--load`.

use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use fwit_report::experiment::benchmark::{Measurement, NUMBERS_MAX, Number};
use fwit_report::experiment::view::ExperimentView;
use fwit_report::experiment::wire::ExperimentFile;
use fwit_report::experiment::{Experiment, analyze};
use fwit_run::wire::Ended;

use crate::interrupt::Interrupt;
use crate::progress::Progress;
use crate::{about, files};

/// This many failed periods end the experiment.
const FAILURES_MAX: usize = 3;

/// Lets a build finish its work before the other one is measured.
const PAUSE: Duration = Duration::from_millis(100);

/// Runs the periods that the file does not have yet. `start` and `measure` get the variant.
///
/// # Errors
/// When the first period fails, which is usually a mistake in the command.
pub fn carry_out(
    mut file: ExperimentFile,
    start: &dyn Fn(usize) -> Result<()>,
    measure: &dyn Fn(usize) -> Result<Vec<(Number, f64)>>,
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
    for (pair, variant) in order.skip(benchmark.periods.len()) {
        let period = format!("pair {} of {pairs}, {}", pair + 1, names[variant]);
        progress.tell(f64::from(pair) / f64::from(pairs), &period);
        if let Err(error) = start(variant) {
            file.trouble = Some(format!("{error:#}"));
            break;
        }
        std::thread::sleep(PAUSE);
        let started_s = before_s + began.elapsed().as_secs_f64();
        let (numbers, failure) = match measure(variant) {
            _ if interrupt.is_asked() => break,
            Ok(numbers) => (numbers, None),
            Err(error) if benchmark.periods.is_empty() => {
                return Err(error.context(super::bisect::LoadFailed(names[variant].clone())));
            }
            Err(error) => {
                progress.voice()(&format!("--load failed in {period}: {error:#}"));
                // The output is not saved, because it may contain secrets.
                (Vec::new(), error.to_string().lines().next().map(String::from))
            }
        };
        if benchmark.periods.is_empty() {
            ensure!(
                numbers.len() <= NUMBERS_MAX,
                "--load prints {} numbers, and {NUMBERS_MAX} can be compared: choose some with --number",
                numbers.len()
            );
            benchmark.numbers = numbers.iter().map(|(number, _)| number.clone()).collect();
        }
        let value = |wanted| Some(numbers.iter().find(|(number, _)| number == wanted)?.1);
        let values = benchmark.numbers.iter().map(value).collect();
        benchmark.periods.push(Measurement {
            pair,
            variant: variant as u32,
            started_s,
            values,
            failure,
        });
        progress.metrics.publish(|| fwit_export::metrics::of_benchmark(&names, &benchmark));
        if benchmark.periods.iter().filter(|period| period.failure.is_some()).count()
            >= FAILURES_MAX
        {
            file.trouble = Some(format!("--load failed {FAILURES_MAX} times"));
            break;
        }
    }
    let is_whole = benchmark.periods.len() == 2 * pairs as usize;
    file.ended = Some(if is_whole { Ended::Completed } else { Ended::Stopped });
    (file.benchmark, file.finished_at) = (Some(benchmark), about::now());
    file.environment = about::environment().into_iter().collect();
    let view = analyze(&file)?;
    file.comparisons.clone_from(&view.comparisons);
    Ok((file, view))
}
