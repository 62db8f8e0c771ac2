//! Runs an experiment's periods in order. Every completed period is included in the result. The
//! caller provides the function that runs a single period.

mod interim;
mod pending;

use std::fmt::Display;

use fwit_quantities::units::Micros;
use fwit_run_file::timeline::RunEndReason;

use self::interim::{interim_verdicts, is_stop_metric_decided};
use self::pending::{PendingPair, list_pending_pairs};
use super::format::PeriodRecord;
use super::model::Experiment;
use super::outcome::ExperimentOutcome;
use super::period::PeriodId;
use super::view::ExperimentProgress;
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
