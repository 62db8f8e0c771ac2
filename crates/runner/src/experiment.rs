//! Runs a whole experiment with the engine of this program.

use std::cell::{Cell, RefCell};

use crate::period::{self, PeriodEnvironment};
use fwit_engine::environment::{Clock, Transport};
use fwit_engine::instrument::Instrument;
use fwit_engine::live_run::{CannotStart, Stop};
use fwit_engine::shared::Shared;
use fwit_quantities::units::Micros;
use fwit_report::experiment::wire::PeriodFile;
use fwit_report::experiment::{Begin, Carried, Event, Experiment, Which, in_order};
use fwit_report::run::view::Live;

use fwit_run::verdict::Calibration;

/// How many times the leader is searched for, and the pause between the searches: an election may
/// be in progress.
const LEADER_TRIES: u32 = 10;
const LEADER_PAUSE: Micros = Micros(500_000);

/// What an experiment needs besides its periods.
#[allow(missing_debug_implementations, reason = "holds closures")]
pub struct ExperimentEnvironment<'a, T, C> {
    /// The transport for a variant. In a browser, all are clones of one, so that connections stay
    /// warm.
    pub transport: &'a dyn Fn(usize) -> T,
    pub clock: C,
    /// API key for subscribers.
    pub api_key: Option<String>,
    /// Stops the experiment. Finished pairs are kept.
    pub stop: Stop,
    pub id: String,
    /// How fast this browser is, if that was measured. It is used to judge every period.
    pub calibration: Option<Calibration>,
    /// Called at each tick, to pass data that only the browser has to the current period's
    /// instrument.
    pub watch: &'a dyn Fn(&mut Instrument, Micros),
    /// Finished periods of an experiment that is extended or continued.
    pub before: Vec<PeriodFile>,
    /// Time since its start.
    pub since_start: Micros,
}

/// Runs all remaining periods, as described at [`in_order`].
///
/// # Errors
/// If, before the first period, no node answers, or the reported leader of a variant's cluster is
/// at an address to which the API key may not be sent.
pub async fn carry_out<T: Transport, C: Clock + Clone>(
    experiment: &Experiment,
    world: ExperimentEnvironment<'_, T, C>,
    on: &dyn Fn(Event<'_>),
) -> Result<Carried, CannotStart> {
    look(experiment, &world).await?;
    find_leader(experiment, &world).await?;
    let start = world.clock.now();
    let begin = Begin {
        before: world.before.clone(),
        since_start: world.since_start,
        passed: &|| world.clock.now().since(start),
        is_stopped: &|| world.stop.is_asked(),
    };
    let pending_writes = vec![RefCell::default(); experiment.variants.len()];
    let period = async |which: Which, since_start: Micros| {
        // Variants with the same nodes write the same keys.
        let nodes = |i: usize| experiment.variants.get(i).map(|v| &v.plan.cluster.nodes);
        let cluster = (0..which.variant).find(|i| nodes(*i) == nodes(which.variant));
        let environment = PeriodEnvironment {
            transport: (world.transport)(which.variant),
            clock: &world.clock,
            api_key: world.api_key.clone(),
            stop: &world.stop,
            id: &world.id,
            since_start,
            calibration: world.calibration.clone(),
            watch: world.watch,
            pending_writes: &pending_writes[cluster.unwrap_or(which.variant)],
        };
        let sent = Cell::new(0);
        let snapshot = |live: &dyn Fn(usize) -> Live| {
            on(Event::Snapshot(&|| {
                let live = live(sent.get());
                sent.set(sent.get() + live.seconds.len());
                live
            }));
        };
        period::carry_out(experiment, which, environment, &snapshot).await
    };
    in_order(experiment, begin, period, on).await
}

/// Checks that clients have a leader to stick to, if that is the question.
async fn find_leader<T: Transport, C: Clock + Clone>(
    experiment: &Experiment,
    world: &ExperimentEnvironment<'_, T, C>,
) -> Result<(), CannotStart> {
    let Some(variant) = experiment.variants.first().filter(|_| experiment.asks_for_stickiness())
    else {
        return Ok(());
    };
    let cluster = &variant.plan.cluster;
    let same = |why: &str| Err(CannotStart::SameVariants(why.into()));
    if !cluster.protocol.finds_leader() {
        return same("nodes of this protocol do not name a leader");
    }
    if cluster.sim.is_some() {
        return Ok(());
    }
    let (transport, clock) = ((world.transport)(0), world.clock.clone());
    let has_key = world.api_key.is_some();
    let shared = Shared::new(variant.plan.clone(), transport, clock, world.id.clone(), has_key);
    for _ in 0..LEADER_TRIES {
        let leader = shared.first_look().await?;
        // Without any answer, the first period reports why.
        if !shared.answered.get() || world.stop.is_asked() {
            return Ok(());
        }
        match leader {
            Some(_) if shared.topology.borrow().nodes.len() == 1 => {
                return same("the plan has one node, and that is the leader");
            }
            Some(_) => return Ok(()),
            None => world.clock.sleep_until(world.clock.now() + LEADER_PAUSE).await,
        }
    }
    same("no node names the leader")
}

/// Checks, once for each cluster of the variants, that the API key may be sent to its leader.
async fn look<T: Transport, C: Clock + Clone>(
    experiment: &Experiment,
    world: &ExperimentEnvironment<'_, T, C>,
) -> Result<(), CannotStart> {
    if world.api_key.is_none() {
        return Ok(());
    }
    let mut seen = Vec::new();
    for (i, variant) in experiment.variants.iter().enumerate() {
        if seen.contains(&&variant.plan.cluster) || world.stop.is_asked() {
            continue;
        }
        seen.push(&variant.plan.cluster);
        let (transport, clock) = ((world.transport)(i), world.clock.clone());
        Shared::new(variant.plan.clone(), transport, clock, world.id.clone(), true)
            .first_look()
            .await?;
    }
    Ok(())
}
