//! Plans and experiments on simulated clusters, in virtual time: no browser, and no requests.

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail};
use fwit_engine::capacity::CapacitySearch;
use fwit_engine::environment::Clock as _;
use fwit_engine::live_run::{LiveRun, Stop};
use fwit_engine::sim::clock::VirtualClock;
use fwit_engine::sim::transport::SimTransport;
use fwit_engine::sim::variants::transports;
use fwit_model::plan::wire::{self, PlanFile};
use fwit_model::plan::{Cluster, Plan, SIM_PRESETS, sim_preset};
use fwit_model::protocol::{SIMULATED, built_in};
use fwit_quantities::units::Micros;
use fwit_report::experiment::view::ExperimentView;
use fwit_report::experiment::wire::ExperimentFile;
use fwit_report::experiment::{self, Experiment};
use fwit_run::wire::RunFile;
use fwit_runner::early_stop::Looks;
use fwit_runner::report::{About, RunReport};

use crate::interrupt::Interrupt;
use crate::live::Now;
use crate::periods::{self, Way};
use crate::progress::Progress;
use crate::{about, files};

/// Time between two updates of the progress.
const TICK: Duration = Duration::from_millis(100);

/// The same load on the simulated cluster of this name. A plan for a simulated cluster keeps its
/// own.
pub fn on(plan: Plan, name: &str) -> Result<Plan> {
    if plan.cluster.sim.is_some() {
        return Ok(plan);
    }
    let Some(sim) = sim_preset(name) else {
        let names: Vec<&str> = SIM_PRESETS.iter().map(|preset| preset.name).collect();
        bail!("there is no simulated cluster “{name}”; there are: {}", names.join(", "));
    };
    let protocol = built_in(SIMULATED).context("this fwit has no simulated cluster")?;
    let cluster = Cluster {
        protocol,
        nodes: sim.addresses(),
        trusted_origins: Vec::new(),
        traceparent: false,
        sim: Some(sim),
    };
    // Validated again, because the simulation must support the operations of the mix.
    let file: PlanFile = wire::to_file(&Plan { cluster, ..plan });
    fwit_model::plan::validate(&file)
        .map_err(|all| files::mistakes("on a simulated cluster, the plan", &all))
}

/// Runs a plan.
///
/// # Errors
/// When it has no simulated cluster, or the simulation is stuck.
pub fn run(
    plan: Plan,
    search: Option<CapacitySearch>,
    interrupt: &Interrupt,
    progress: &Progress,
) -> Result<RunFile> {
    let sim = plan.cluster.sim.as_ref().context("the plan has no simulated cluster")?;
    let (began, started_at) = (Instant::now(), about::now());
    let transport = SimTransport::new(sim, plan.seed, VirtualClock::default());
    let (clock, stop) = (transport.clock().clone(), Stop::default());
    let may_end = plan.thresholds.iter().any(|threshold| threshold.abort);
    let id = about::new_id()?;
    let run = LiveRun::new(plan, transport, clock.clone(), id, None, stop.clone());
    run.capacity.replace(search.map(Rc::new));
    let (looks, last) = (RefCell::new(Looks::default()), Cell::new(began));
    let work = run.carry_out(|run| {
        if interrupt.is_asked() {
            stop.stop();
        }
        let due = last.get().elapsed() >= TICK;
        if may_end || due {
            let report = RunReport::of(run);
            let snapshot = report.live(usize::MAX);
            if may_end {
                report.enforce(&snapshot, &mut looks.borrow_mut());
            }
            if due {
                last.set(Instant::now());
                let now = Now::from(&snapshot);
                progress.tell(now.share(), &now.words());
            }
        }
    });
    let ended = clock.run(work)??;
    let mut environment = environment();
    environment.push(("simulated time".into(), took(&clock, began)));
    let about = About { started_at, finished_at: about::now(), environment };
    Ok(RunReport::of(&run).file(ended, &about))
}

/// Runs an experiment.
pub fn experiment(
    file: &ExperimentFile,
    interrupt: &Interrupt,
    progress: &Progress,
) -> Result<(ExperimentFile, ExperimentView)> {
    let experiment =
        Experiment::from_file(file).map_err(|all| files::mistakes("the experiment", &all))?;
    let sims: Vec<_> =
        experiment.variants.iter().filter_map(|a| a.plan.cluster.sim.as_ref()).collect();
    let (began, time) = (Instant::now(), VirtualClock::default());
    let way = Way {
        clusters: transports(&sims, experiment.file.seed, &time),
        clock: time.clone(),
        api_key: None,
        watch: &|_, _| {},
        before: &|_| Ok(()),
        environment: environment(),
    };
    let work = periods::carry_out(
        file,
        &experiment,
        way,
        interrupt,
        progress,
        fwit_runner::experiment::carry_out,
    );
    let (carried, mut about) = time.run(work)??;
    about.environment.push(("simulated time".into(), took(&time, began)));
    Ok(experiment::finish(&experiment, carried, about)?)
}

fn environment() -> Vec<(String, String)> {
    let mut environment = about::environment();
    environment.push(("cluster".into(), "simulated".into()));
    environment
}

fn took(clock: &VirtualClock, began: Instant) -> String {
    format!("{} in {}", clock.now(), Micros::from_secs(began.elapsed().as_secs_f64()))
}
