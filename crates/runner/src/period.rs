//! Runs one period with a variant's plan.

use std::cell::RefCell;

use crate::report::{About, RunReport};
use fwit_engine::environment::{Clock, Transport};
use fwit_engine::history::PendingWrites;
use fwit_engine::instrument::Instrument;
use fwit_engine::live_run::{CannotStart, LiveRun, Stop};
use fwit_quantities::units::Micros;
use fwit_report::experiment::wire::PeriodFile;
use fwit_report::experiment::{Experiment, Which, of_run};
use fwit_report::run::view::Live;
use fwit_run::verdict::Calibration;
use fwit_run::wire::Ended;

/// What a period needs besides its plan: transport, clock, and data of the experiment.
#[allow(missing_debug_implementations, reason = "holds a closure")]
pub struct PeriodEnvironment<'a, T, C> {
    /// Sends the requests. In a browser, the variants share one transport, so that its connections
    /// stay warm.
    pub transport: T,
    pub clock: &'a C,
    /// API key for subscribers.
    pub api_key: Option<String>,
    /// Stops the period.
    pub stop: &'a Stop,
    /// The experiment's id. The run's id is derived from it.
    pub id: &'a str,
    /// Time since the experiment's start.
    pub since_start: Micros,
    /// How fast this browser is, if that was measured.
    pub calibration: Option<Calibration>,
    /// Called at each tick, to pass data that only the browser has to the run's instrument.
    pub watch: &'a dyn Fn(&mut Instrument, Micros),
    /// The writes without a clear result in the previous period on the same cluster. They are
    /// replaced by those of this period.
    pub pending_writes: &'a RefCell<PendingWrites>,
}

/// Called at each snapshot. Its argument creates the snapshot, with seconds from the given index
/// on.
pub type OnSnapshot<'a> = dyn Fn(&dyn Fn(usize) -> Live) + 'a;

/// Runs one period. Returns `None` if it was stopped before its end: such a period is not saved.
///
/// # Errors
/// If no node answers, or the reported leader is at an address to which the API key may not be
/// sent.
pub async fn carry_out<T: Transport, C: Clock + Clone>(
    experiment: &Experiment,
    which: Which,
    environment: PeriodEnvironment<'_, T, C>,
    on_snapshot: &OnSnapshot<'_>,
) -> Result<Option<PeriodFile>, CannotStart> {
    let Some(plan) = experiment.period_plan(which.variant, which.pair) else { return Ok(None) };
    let started_s = environment.since_start.as_secs();
    let Which { pair, attempt, variant } = which;
    let run_id = format!("{}-p{}-{attempt}-{}", environment.id, pair + 1, variant + 1);
    let run = LiveRun::new(
        plan,
        environment.transport,
        environment.clock.clone(),
        run_id,
        environment.api_key,
        environment.stop.clone(),
    );
    run.calibration.replace(environment.calibration);
    run.shared.history.borrow_mut().inherit(environment.pending_writes.take());
    let first = RefCell::new(None);
    let ended = run
        .carry_out(|run| {
            let mut first = first.borrow_mut();
            if first.is_none() && run.phase.get() != fwit_engine::live_run::Phase::Starting {
                *first = Some(leader(run));
            }
            (environment.watch)(&mut run.shared.instrument.borrow_mut(), run.shared.clock.now());
            on_snapshot(&|from| RunReport::of(run).live(from));
        })
        .await?;
    if ended != Ended::Completed {
        return Ok(None);
    }
    environment.pending_writes.replace(run.shared.history.borrow().pending_writes());
    let last = leader(&run);
    let leader = [first.into_inner().unwrap_or_else(|| last.clone()), last];
    let run = RunReport::of(&run).file(ended, &About::default());
    Ok(Some(of_run(which, started_s, leader, run)))
}

/// The node that reported that it leads when last asked; `None` if there was not exactly one.
fn leader<T: Transport, C: Clock>(run: &LiveRun<T, C>) -> Option<String> {
    let (leads, topology) = (run.shared.leads.borrow(), run.shared.topology.borrow());
    let mut leaders = leads.iter().zip(&topology.nodes).filter(|(l, _)| **l == Some(true));
    let first = leaders.next()?.1.name.clone();
    leaders.next().is_none().then_some(first)
}
