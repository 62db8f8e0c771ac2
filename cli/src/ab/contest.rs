//! Two builds under the same load, in turn.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::path::Path;

use anyhow::{Context as _, Result, ensure};
use fwit_engine::environment::Faults as _;
use fwit_model::plan::{Cluster, Plan};
use fwit_report::experiment::view::ExperimentView;
use fwit_report::experiment::wire::{DesignFile, ExperimentFile, VariantFile};
use fwit_report::experiment::{Experiment, Variant, defaults};
use serde_json::json;

use super::bisect::NotStarted;
use super::processes::{self, Processes};
use super::ready;
use super::side::{PORTS, Side};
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
    means: &'a Means,
    interrupt: &'a Interrupt,
    progress: &'a Progress,
}

/// Reads a plan, and checks that builds can be loaded with it.
///
/// # Errors
/// When it can't be read, is simulated, or has more nodes than a build has ports.
pub fn plan(path: &Path) -> Result<Plan> {
    let plan = run::named_or_opened(path)?;
    ensure!(plan.cluster.sim.is_none(), "a simulated cluster has no builds to compare");
    ensure!(
        plan.cluster.nodes.len() <= usize::from(PORTS),
        "a build has {PORTS} ports for its nodes"
    );
    Ok(plan)
}

/// The experiment that runs the plan's load on the nodes of each build.
pub fn experiment(plan: &Plan, builds: &[Side; 2], design: Design) -> ExperimentFile {
    let name = format!("{}: {} or {}", plan.name, builds[0].name, builds[1].name);
    let mut file = defaults(plan, &name, Vec::new());
    let nodes = std::mem::take(&mut file.base.cluster.nodes);
    for side in builds {
        let build_nodes = side.nodes(&nodes);
        let changes = BTreeMap::from([("cluster.nodes".into(), json!(build_nodes))]);
        file.variants.push(VariantFile { name: side.name.clone(), changes });
        file.base.cluster.nodes = build_nodes;
    }
    let period_s = f64::from(design.period);
    file.design = DesignFile {
        pairs: design.pairs,
        period_s,
        settle_s: period_s * SETTLES,
        extendable: design.random_order,
        ..DesignFile::default()
    };
    file
}

impl<'a> Contest<'a> {
    pub fn new(
        builds: [Side; 2],
        file: &ExperimentFile,
        one_at_a_time: bool,
        means: &'a Means,
        interrupt: &'a Interrupt,
        progress: &'a Progress,
    ) -> Result<Contest<'a>> {
        let experiment = Experiment::from_file(file);
        let variants = experiment.map_err(|all| files::mistakes("the plan", &all))?.variants;
        let mut faults = false;
        for Variant { plan, .. } in &variants {
            // A fault that nothing causes has the message of the engine, which names a flag of
            // another command.
            let problems = plan.impossible_faults(|name| Processes.has_undo(name));
            ensure!(problems.is_empty(), "{}\n{KNOWN}", files::mistakes("the plan", &problems));
            faults |= !plan.impossible_faults(|_| None).is_empty();
        }
        let clusters = variants.into_iter().map(|variant| variant.plan.cluster).collect();
        let builds = RefCell::new(builds);
        Ok(Contest { builds, clusters, faults, one_at_a_time, means, interrupt, progress })
    }

    /// Whether the plan pauses or kills nodes.
    pub fn has_faults(&self) -> bool {
        self.faults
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
                self.progress.begin(&format!("{} starts", side.name));
                ready::wait(cluster, self.means, || {
                    ensure!(!self.interrupt.is_asked(), "stopped while {} started", side.name);
                    side.is_alive()
                })
                .with_context(|| NotStarted(side.name.clone()))?;
            }
        }
        Ok(())
    }

    /// Runs the periods that the file does not have yet.
    ///
    /// # Errors
    /// When a build ends before its first period is over.
    pub fn carry_out(&self, file: &ExperimentFile) -> Result<(ExperimentFile, ExperimentView)> {
        let start = |wanted: usize| self.start(wanted);
        native::experiment(file, self.means, &start, self.interrupt, self.progress)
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
