//! Two builds under the same load, in turn.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use fwit_engine::environment::Faults as _;
use fwit_model::plan::preset;
use fwit_model::plan::{Cluster, Plan};
use fwit_report::experiment::view::ExperimentView;
use fwit_report::experiment::wire::{DesignFile, ExperimentFile, VariantFile};
use fwit_report::experiment::{Experiment, defaults};
use serde_json::json;

use super::benchmark::{self, DecimalCommas};
use super::bisect::NotStarted;
use super::command;
use super::output::OutputReader;
use super::processes::{self, Processes};
use super::ready;
use super::side::{PORTS, Side};
use crate::flags::LoadFlags;
use crate::interrupt::Interrupt;
use crate::native::{self, Means};
use crate::progress::Progress;
use crate::{files, run};

/// The share of a period that is not measured.
const SETTLES: f64 = 0.2;

/// Added to the problems of a plan's faults.
const KNOWN: &str =
    "`fwit ab` pauses and kills nodes by itself, on Linux: “pause leader for 2s”, “kill any”";

/// Number, length and order of the periods.
#[derive(Clone, Copy, Debug)]
pub struct Design {
    /// Pairs of periods.
    pub pairs: u32,
    /// Length of a period, s.
    pub period: u32,
    /// Whether pairs may be added after a look.
    pub random_order: bool,
}

/// The builds, and what they are loaded with.
pub struct Contest<'a> {
    builds: RefCell<[Side; 2]>,
    /// The cluster of each build.
    clusters: Vec<Cluster>,
    /// Whether the plan pauses or kills nodes.
    faults: bool,
    one_at_a_time: bool,
    load: &'a LoadFlags,
    decimal_commas: RefCell<DecimalCommas>,
    means: &'a Means,
    interrupt: &'a Interrupt,
    progress: &'a Progress,
}

/// Reads a plan, and checks that builds can be loaded with it.
///
/// # Errors
/// When it can't be read, is simulated, or has more nodes than a build has ports.
pub fn plan(path: Option<&Path>, load: &LoadFlags) -> Result<Option<Plan>> {
    // Wrong flags are reported before anything is built.
    OutputReader::new(&load.number, &load.better)?;
    let Some(path) = path else { return Ok(None) };
    let plan = run::named_or_opened(path)?;
    ensure!(plan.cluster.sim.is_none(), "a simulated cluster has no builds to compare");
    ensure!(
        plan.cluster.nodes.len() <= usize::from(PORTS),
        "a build has {PORTS} ports for its nodes"
    );
    // A fault that nothing causes has the message of the engine, which names a flag of another
    // command.
    let problems = plan.impossible_faults(|name| Processes.has_undo(name));
    ensure!(problems.is_empty(), "{}\n{KNOWN}", files::mistakes("the plan", &problems));
    Ok(Some(plan))
}

/// Whether the plan pauses or kills nodes with signals.
pub fn signals_processes(plan: &Plan) -> bool {
    !plan.impossible_faults(|_| None).is_empty()
}

/// The experiment that runs the plan's load on the nodes of each build. Without a plan, it has a
/// benchmark.
pub fn experiment(
    plan: Option<&Plan>,
    builds: &[Side; 2],
    design: Design,
) -> Result<ExperimentFile> {
    let placeholder = Plan {
        name: "Benchmark".into(),
        seed: getrandom::u32()?.into(),
        ..preset("quick").context("there is no default plan")?
    };
    let base = plan.unwrap_or(&placeholder);
    let mut file = defaults(
        base,
        &format!("{}: {} or {}", base.name, builds[0].name, builds[1].name),
        Vec::new(),
    );
    file.benchmark = plan.is_none().then(Default::default);
    let nodes = file.base.cluster.nodes.clone();
    for side in builds {
        let mut changes = BTreeMap::new();
        if plan.is_some() {
            file.base.cluster.nodes = side.nodes(&nodes);
            changes.insert("cluster.nodes".into(), json!(file.base.cluster.nodes));
        }
        file.variants.push(VariantFile { name: side.name.clone(), changes });
    }
    let period_s = f64::from(design.period);
    file.design = DesignFile {
        pairs: design.pairs,
        period_s,
        settle_s: period_s * SETTLES,
        extendable: design.random_order,
        ..DesignFile::default()
    };
    Ok(file)
}

impl<'a> Contest<'a> {
    pub fn new(
        mut builds: [Side; 2],
        file: &ExperimentFile,
        one_at_a_time: bool,
        load: &'a LoadFlags,
        means: &'a Means,
        interrupt: &'a Interrupt,
        progress: &'a Progress,
    ) -> Result<Contest<'a>> {
        let experiment = Experiment::from_file(file);
        let variants = experiment.map_err(|all| files::mistakes("the plan", &all))?.variants;
        let faults = variants.iter().any(|variant| signals_processes(&variant.plan));
        ensure!(
            !faults || builds.iter().all(Side::is_build),
            "`fwit ab` pauses and kills only the builds that it starts: use `fwit experiment --fault` for running clusters"
        );
        let clusters: Vec<Cluster> =
            variants.into_iter().map(|variant| variant.plan.cluster).collect();
        for (side, cluster) in builds.iter_mut().zip(&clusters).filter(|_| load.load.is_none()) {
            side.addresses = cluster.nodes.iter().map(|node| node.url.to_string()).collect();
        }
        let builds = RefCell::new(builds);
        Ok(Contest {
            builds,
            clusters,
            faults,
            one_at_a_time,
            load,
            decimal_commas: RefCell::default(),
            means,
            interrupt,
            progress,
        })
    }

    /// Makes sure that the builds run, or with `one_at_a_time` only the `wanted` one. Called before
    /// each period.
    pub fn start(&self, wanted: usize) -> Result<()> {
        let mut builds = self.builds.borrow_mut();
        for (i, (side, cluster)) in builds.iter_mut().zip(&self.clusters).enumerate() {
            if self.one_at_a_time && i != wanted {
                side.end();
                continue;
            }
            if self.faults && !processes::listen(cluster) {
                // The plan has killed a node.
                side.end();
            }
            side.is_alive()?;
            if side.start()? {
                self.make_ready(side, cluster).with_context(|| NotStarted(side.name.clone()))?;
            }
        }
        Ok(())
    }

    /// Waits until a build answers, and prepares it. A running cluster must answer at once.
    fn make_ready(&self, side: &mut Side, cluster: &Cluster) -> Result<()> {
        let (variables, host, port) = (side.variables(), side.host.clone(), side.port);
        let is_ready = || match (&self.load.ready, &self.load.load) {
            (Some(ready), _) => command::run(ready, &variables, ready::TRY, self.interrupt)
                .map(drop)
                .context("--ready"),
            (None, Some(_)) => ready::accepts(&host, port),
            (None, None) => ready::answers(cluster, self.means),
        };
        if side.is_build() || self.load.ready.is_some() {
            self.progress.begin(&format!("{} starts", side.name));
            let is_alive = || {
                ensure!(!self.interrupt.is_asked(), "stopped while {} started", side.name);
                side.is_alive()
            };
            ready::wait(is_alive, is_ready)?;
        } else {
            is_ready()?;
        }
        if let Some(prepare) = &self.load.prepare {
            self.progress.begin(&format!("Preparing {}", side.name));
            command::run(prepare, &variables, self.timeout(), self.interrupt)
                .context("--prepare")?;
        }
        Ok(())
    }

    fn timeout(&self) -> Duration {
        Duration::from_secs(self.load.timeout.into())
    }

    /// Runs the periods that the file does not have yet.
    ///
    /// # Errors
    /// When a build ends before its first period is over.
    pub fn carry_out(&self, file: &ExperimentFile) -> Result<(ExperimentFile, ExperimentView)> {
        let start = |wanted: usize| self.start(wanted);
        let Some(load) = &self.load.load else {
            return native::experiment(file, self.means, &start, self.interrupt, self.progress);
        };
        let reader = OutputReader::new(&self.load.number, &self.load.better)?;
        let measure = |variant: usize| {
            let mut variables = self.builds.borrow()[variant].variables();
            variables.push(("FWIT_PERIOD", file.design.period_s.to_string()));
            command::run(load, &variables, self.timeout(), self.interrupt)?.read(&reader)
        };
        let commas = &mut self.decimal_commas.borrow_mut();
        benchmark::carry_out(file.clone(), &start, &measure, commas, self.interrupt, self.progress)
    }

    /// Ends both builds. Their output is deleted if all went `well`.
    pub fn end(&self, well: bool) {
        for side in &mut *self.builds.borrow_mut() {
            side.end();
            if well {
                side.forget_output();
            }
        }
    }
}
