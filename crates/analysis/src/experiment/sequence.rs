//! Runs an experiment's periods in order. Every completed period is included in the result. The
//! caller provides the function that runs a single period.

use std::fmt::Display;

use fwit_plan::plan::ValidationProblem;
use fwit_quantities::units::Micros;
use fwit_run_file::timeline::RunEndReason;

use super::analyze::ExperimentOutcome;
use super::compare;
use super::format::{ExperimentFile, PeriodRecord};
use super::model::{Experiment, MAX_PAIRS};
use super::period::PeriodId;
use super::view::{ExperimentProgress, InterimVerdict, ReportedVerdict};
use crate::run::view::LiveSnapshot;

/// An event during an experiment.
#[allow(missing_debug_implementations, reason = "holds a closure")]
pub enum ExperimentEvent<'a> {
    /// A period begins.
    PeriodStarted(ExperimentProgress),
    /// A pair has ended. Contains all periods so far.
    PairFinished(&'a [PeriodRecord]),
    /// Sent about once a second. The state of the period's run is computed when the function is
    /// called.
    Snapshot(&'a dyn Fn() -> LiveSnapshot),
}

/// The state from which an experiment begins or continues.
#[allow(missing_debug_implementations, reason = "holds closures")]
pub struct ExperimentStartingPoint<'a> {
    /// Periods that have already been run.
    pub finished_periods: Vec<PeriodRecord>,
    /// Time since its start.
    pub since_start: Micros,
    /// Returns the time since this call.
    pub elapsed: &'a dyn Fn() -> Micros,
    /// Returns whether a stop was requested. Finished pairs are kept.
    pub is_stopped: &'a dyn Fn() -> bool,
}

/// Runs all remaining periods with `run_period`. Its arguments are the period and the time since
/// the experiment's start; it returns `None` if it was stopped. The experiment ends early when the
/// metric in `stop_when_decided` is decided.
///
/// # Errors
/// Errors of the first period. Later errors end the experiment, and its finished periods are
/// returned.
pub async fn run_periods_in_order<E: Display>(
    experiment: &Experiment,
    start: ExperimentStartingPoint<'_>,
    run_period: impl AsyncFn(PeriodId, Micros) -> Result<Option<PeriodRecord>, E>,
    on_event: &dyn Fn(ExperimentEvent<'_>),
) -> Result<ExperimentOutcome, E> {
    let last = start.finished_periods.iter().map(|p| p.started_s).fold(0.0, f64::max);
    // A new period never starts before the finished ones.
    let offset = start.since_start.max(Micros::from_secs(last + 1.0));
    let fresh = start.finished_periods.is_empty();
    let elapsed = || {
        let since_call = (start.elapsed)();
        if fresh { since_call } else { Micros(since_call.0.saturating_add(offset.0)) }
    };
    let mut file = experiment.file.clone();
    let queue = list_pending_pairs(experiment, &start.finished_periods);
    let mut outcome = ExperimentOutcome {
        cleanup: None,
        periods: start.finished_periods.clone(),
        ended: RunEndReason::Completed,
        error: None,
    };
    let mut verdicts = Vec::new();
    let done_before = outcome.periods.len();
    for (next, &PendingPair { pair, attempt }) in queue.iter().enumerate() {
        let order = experiment.variant_order(pair, attempt);
        for (position, variant) in order.iter().copied().enumerate() {
            let later_pairs = queue.len() - next - 1;
            let periods_left = later_pairs * experiment.variants.len() + order.len() - position;
            on_event(ExperimentEvent::PeriodStarted(ExperimentProgress {
                pair: pair as u32,
                pairs: experiment.pair_count() as u32,
                variant: variant as u32,
                done: (done_before + next * order.len() + position) as u32,
                planned: (done_before + queue.len() * order.len()) as u32,
                finished_pairs: (experiment.pair_count() - queue.len() + next) as u32,
                claims: verdicts.clone(),
                elapsed_us: elapsed().0,
                left_us: experiment.estimated_duration_of(periods_left).0,
            }));
            match run_period(PeriodId { pair, attempt, variant }, elapsed()).await {
                Ok(Some(done)) => outcome.periods.push(done),
                Ok(None) => {
                    return Ok(ExperimentOutcome { ended: RunEndReason::Stopped, ..outcome });
                }
                Err(error) if outcome.periods.is_empty() => return Err(error),
                Err(error) => {
                    let reason = error.to_string().trim_end_matches('.').replace('\n', " ");
                    return Ok(ExperimentOutcome {
                        ended: RunEndReason::Stopped,
                        error: Some(reason),
                        ..outcome
                    });
                }
            }
        }
        on_event(ExperimentEvent::PairFinished(&outcome.periods));
        if experiment.file.design.extendable {
            file.periods = std::mem::take(&mut outcome.periods);
            verdicts = interim_verdicts(&file);
            outcome.periods = std::mem::take(&mut file.periods);
            if is_stop_metric_decided(experiment, &verdicts) {
                return Ok(outcome);
            }
        }
        if (start.is_stopped)() && next + 1 < queue.len() {
            return Ok(ExperimentOutcome { ended: RunEndReason::Stopped, ..outcome });
        }
    }
    Ok(outcome)
}

#[derive(Clone, Copy)]
struct PendingPair {
    pair: usize,
    /// From 1.
    attempt: u32,
}

/// The pairs without a complete attempt. Older files may have excluded periods, and pairs of which
/// only a part was run.
fn list_pending_pairs(experiment: &Experiment, finished: &[PeriodRecord]) -> Vec<PendingPair> {
    let mut pending = Vec::new();
    for pair in 0..experiment.pair_count() {
        let periods = || finished.iter().filter(|period| period.pair as usize == pair);
        let is_complete = |attempt: u32| {
            let valid =
                periods().filter(|period| period.attempt == attempt && period.invalid.is_none());
            valid.count() == experiment.variants.len()
        };
        let last_attempt = periods().map(|period| period.attempt).max().unwrap_or(0);
        if !(1..=last_attempt).any(is_complete) {
            pending.push(PendingPair { pair, attempt: last_attempt + 1 });
        }
    }
    pending
}

/// Judges an experiment between its pairs, so that it can end early.
///
/// Verdicts on the pairs so far. They are based only on e-values, so they are valid at any time.
fn interim_verdicts(file: &ExperimentFile) -> Vec<InterimVerdict> {
    let Ok(compared) = compare::interim_primary_comparisons(file) else { return Vec::new() };
    let mut verdicts = Vec::new();
    for (variant, judged) in (1..).zip(&compared) {
        verdicts.extend(judged.primaries.iter().map(|reported| InterimVerdict {
            metric: reported.metric().name.clone(),
            variant,
            verdict: reported.tests.verdict,
            description: reported.tests.text.clone(),
        }));
    }
    verdicts
}

/// Whether the metric in `stop_when_decided` is decided in every comparison.
fn is_stop_metric_decided(experiment: &Experiment, verdicts: &[InterimVerdict]) -> bool {
    let Some(metric) = &experiment.file.design.stop_when_decided else { return false };
    let mut matching = verdicts.iter().filter(|c| c.metric == *metric).peekable();
    matching.peek().is_some() && matching.all(|c| c.verdict != ReportedVerdict::Inconclusive)
}

/// Returns the experiment with `extra_pairs` more pairs to run. Existing pairs are kept. From then
/// on its verdicts are based on e-values, which are valid at any time.
///
/// # Errors
/// If its order is not random, `extra_pairs` is 0, or there are too many pairs in total.
pub fn extend_experiment(
    file: &ExperimentFile,
    extra_pairs: u32,
) -> Result<ExperimentFile, ValidationProblem> {
    let problem = |message: String| Err(ValidationProblem::new("design.pairs", message));
    if !file.design.extendable {
        return problem(
            "can't be increased: this experiment uses a balanced order, so pairs added after \
             seeing the results can't be evaluated. Start a new experiment with a random order"
                .into(),
        );
    }
    let existing_pairs = file.design.pairs;
    if extra_pairs == 0 || existing_pairs.saturating_add(extra_pairs) > MAX_PAIRS {
        return problem(format!(
            "{existing_pairs} and {extra_pairs} more: add at least 1, up to {MAX_PAIRS} in total"
        ));
    }
    let mut file = file.clone();
    // The random order of the new pairs is drawn when the file is validated.
    file.design.order = Vec::new();
    file.design.pairs = existing_pairs + extra_pairs;
    file.extended.push(existing_pairs);
    file.ended = None;
    file.problem = None;
    Ok(file)
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;
    use crate::experiment::compare::tests::experiment_with_slowdown;
    use crate::experiment::{Experiment, compare_variants_with_first};

    pub(in crate::experiment) fn random_order_experiment(factor: f64) -> ExperimentFile {
        let mut file = experiment_with_slowdown(factor);
        file.design.extendable = true;
        file.design.order = Vec::new();
        let order = Experiment::from_file(&file).unwrap().file.design.order;
        file.design.order = order;
        file
    }

    #[test]
    fn extending_keeps_existing_pairs_and_draws_new_orders() {
        let file = random_order_experiment(1.3);
        let extended = extend_experiment(&file, 4).unwrap();
        assert_eq!((extended.design.pairs, &extended.extended[..]), (14, &[10][..]));
        let order = Experiment::from_file(&extended).unwrap().file.design.order;
        assert_eq!(order[..10], file.design.order[..]);
        assert_eq!(order.len(), 14);
        assert_eq!(extended.periods, file.periods);
        // Now p-values are not valid any more, and e-values are used.
        let m = &compare_variants_with_first(&extended).unwrap().judged[0].primaries[1].tests;
        assert!(!m.are_p_values_valid && m.e.unwrap() > 100.0, "{m:?}");
        assert!(extend_experiment(&file, 0).is_err() && extend_experiment(&file, 191).is_err());
        let mut balanced = file;
        balanced.design.extendable = false;
        assert!(extend_experiment(&balanced, 4).unwrap_err().message.contains("balanced"));
        let m = &compare_variants_with_first(&balanced).unwrap().judged[0].primaries[1].tests;
        assert!(m.are_p_values_valid && m.e.is_none());
    }
}
