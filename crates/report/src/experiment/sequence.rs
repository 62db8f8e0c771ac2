//! Runs an experiment's periods in order. Every completed period counts. The function that runs a
//! single period is an argument.

use std::fmt::Display;

use super::assemble::Which;
use super::compare;
use super::model::Experiment;
use super::view::{ComparisonFile, Progress, SafeClaim, VerdictName};
use super::wire::{ExperimentFile, PeriodFile};
use crate::run::view::Live;
use fwit_quantities::units::Micros;
use fwit_run::wire::Ended;

/// An event during an experiment.
#[allow(missing_debug_implementations, reason = "holds a closure")]
pub enum Event<'a> {
    /// A period begins.
    Period(Progress),
    /// A pair has ended. Contains all periods so far.
    Kept(&'a [PeriodFile]),
    /// Sent about once a second. The state of the period's run is computed when the function is
    /// called.
    Snapshot(&'a dyn Fn() -> Live),
}

/// The result of running an experiment.
#[derive(Clone, Debug, PartialEq)]
pub struct Carried {
    /// Every period that ran to its end.
    pub periods: Vec<PeriodFile>,
    /// Completed, or stopped early.
    pub ended: Ended,
    /// Why it ended early, if nobody stopped it.
    pub trouble: Option<String>,
}

/// The state from which an experiment begins or continues.
#[allow(missing_debug_implementations, reason = "holds closures")]
pub struct Begin<'a> {
    /// Periods that have already been run.
    pub before: Vec<PeriodFile>,
    /// Time since its start.
    pub since_start: Micros,
    /// Returns the time since this call.
    pub passed: &'a dyn Fn() -> Micros,
    /// Returns whether a stop was requested. Finished pairs are kept.
    pub is_stopped: &'a dyn Fn() -> bool,
}

/// Runs all remaining periods with `period`. Its arguments are the period and the time since the
/// experiment's start; it returns `None` if it was stopped. The experiment ends early when the
/// metric in `stop_when_decided` is decided.
///
/// # Errors
/// Errors of the first period. Later errors end the experiment, and its finished periods are
/// returned.
pub async fn in_order<E: Display>(
    experiment: &Experiment,
    begin: Begin<'_>,
    period: impl AsyncFn(Which, Micros) -> Result<Option<PeriodFile>, E>,
    on: &dyn Fn(Event<'_>),
) -> Result<Carried, E> {
    let last = begin.before.iter().map(|p| p.started_s).fold(0.0, f64::max);
    // A new period never starts before the finished ones.
    let offset = begin.since_start.max(Micros::from_secs(last + 1.0));
    let fresh = begin.before.is_empty();
    let elapsed = || {
        let passed = (begin.passed)();
        if fresh { passed } else { Micros(passed.0.saturating_add(offset.0)) }
    };
    let mut file = experiment.file.clone();
    // Older files may have excluded periods, and pairs of which only a part was run.
    let tries = |pair: usize| {
        let periods = begin.before.iter().filter(|p| p.pair as usize == pair);
        periods.map(|p| p.attempt).max().unwrap_or(0)
    };
    let is_whole = |pair: usize, attempt: u32| {
        let periods =
            begin.before.iter().filter(|p| (p.pair as usize, p.attempt) == (pair, attempt));
        periods.filter(|p| p.invalid.is_none()).count() == experiment.variants.len()
    };
    let queue: Vec<(usize, u32)> = (0..experiment.pairs())
        .map(|pair| (pair, tries(pair)))
        .filter(|(pair, tried)| !(1..=*tried).any(|attempt| is_whole(*pair, attempt)))
        .map(|(pair, tried)| (pair, tried + 1))
        .collect();
    let mut carried =
        Carried { periods: begin.before.clone(), ended: Ended::Completed, trouble: None };
    let mut claims = Vec::new();
    let done_before = carried.periods.len();
    for (next, &(pair, attempt)) in queue.iter().enumerate() {
        let order = experiment.order_of(pair, attempt);
        for (place, variant) in order.iter().copied().enumerate() {
            on(Event::Period(Progress {
                pair: pair as u32,
                pairs: experiment.pairs() as u32,
                variant: variant as u32,
                done: (done_before + next * order.len() + place) as u32,
                planned: (done_before + queue.len() * order.len()) as u32,
                good: (experiment.pairs() - queue.len() + next) as u32,
                claims: claims.clone(),
                elapsed_us: elapsed().0,
                left_us: left(experiment, queue.len() - next - 1, order.len() - place).0,
            }));
            match period(Which { pair, attempt, variant }, elapsed()).await {
                Ok(Some(done)) => carried.periods.push(done),
                Ok(None) => return Ok(Carried { ended: Ended::Stopped, ..carried }),
                Err(error) if carried.periods.is_empty() => return Err(error),
                Err(error) => {
                    let why = error.to_string().trim_end_matches('.').replace('\n', " ");
                    return Ok(Carried { ended: Ended::Stopped, trouble: Some(why), ..carried });
                }
            }
        }
        on(Event::Kept(&carried.periods));
        if experiment.file.design.extendable {
            file.periods = std::mem::take(&mut carried.periods);
            claims = safe_claims(&file);
            carried.periods = std::mem::take(&mut file.periods);
            if is_decided(experiment, &claims) {
                return Ok(carried);
            }
        }
        if (begin.is_stopped)() && next + 1 < queue.len() {
            return Ok(Carried { ended: Ended::Stopped, ..carried });
        }
    }
    Ok(carried)
}

/// Verdicts on the pairs so far. They rest on e-values alone, so they are valid at any time.
fn safe_claims(file: &ExperimentFile) -> Vec<SafeClaim> {
    let Ok(compared) = compare::at_any_time(file) else { return Vec::new() };
    let claims_of = |c: &ComparisonFile| -> Vec<SafeClaim> {
        c.primaries
            .iter()
            .map(|m| SafeClaim {
                metric: m.name.clone(),
                variant: c.variant,
                verdict: m.verdict,
                words: m.text.clone(),
            })
            .collect()
    };
    compared.iter().flat_map(claims_of).collect()
}

/// Whether the metric in `stop_when_decided` is decided in every comparison.
fn is_decided(experiment: &Experiment, claims: &[SafeClaim]) -> bool {
    let Some(metric) = &experiment.file.design.stop_when_decided else { return false };
    let mut matching = claims.iter().filter(|c| c.metric == *metric).peekable();
    matching.peek().is_some() && matching.all(|c| c.verdict != VerdictName::Inconclusive)
}

/// Estimated remaining time for the remaining pairs, and the remaining periods of the current pair.
fn left(experiment: &Experiment, pairs: usize, periods: usize) -> Micros {
    let periods = (pairs * experiment.variants.len() + periods) as u64;
    Micros((experiment.period().0 + 1_000_000).saturating_mul(periods))
}
