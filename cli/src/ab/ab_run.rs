//! Applies the same load to two builds, alternating between them.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::fmt;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use fwit_analysis::experiment::format::{ExperimentDesign, ExperimentFile, VariantSpec};
use fwit_analysis::experiment::view::ExperimentView;
use fwit_analysis::experiment::{Experiment, default_experiment_file};
use fwit_engine::environment::FaultInjector as _;
use fwit_plan::plan::preset_plan;
use fwit_plan::plan::{ClusterConfig, Plan};
use fwit_quantities::sides::Sides;
use serde_json::json;

use super::benchmark::{BenchmarkRunner, DecimalCommaResolver};
use super::command;
use super::output::BenchmarkOutputParser;
use super::process_faults::{self, SignalFaultInjector};
use super::readiness;
use super::variant_build::{PORTS_PER_BUILD, VariantBuild};
use crate::files;
use crate::flags::BenchmarkFlags;
use crate::interrupt::InterruptFlag;
use crate::native::NativeClientConfig;
use crate::native_load;
use crate::progress::ProgressReporter;

/// The fraction at the start of a period that is not measured.
const SETTLE_FRACTION: f64 = 0.2;

/// Appended to errors about a plan's faults.
const SUPPORTED_FAULTS_HINT: &str =
    "`fwit ab` pauses and kills nodes by itself, on Linux: “pause leader for 2s”, “kill any”";

/// Number, length and order of the periods.
#[derive(Clone, Copy, Debug)]
pub struct PeriodDesign {
    /// Pairs of periods.
    pub pairs: u32,
    /// Length of a period in seconds.
    pub period_s: u32,
    /// Whether each pair's order is random, which allows adding pairs after an interim analysis.
    pub random_order: bool,
}

/// Two builds and the load that is applied to them.
pub struct AbRun<'a> {
    builds: RefCell<Sides<VariantBuild>>,
    /// The cluster of each build.
    clusters: Vec<ClusterConfig>,
    /// Whether the plan pauses or kills nodes.
    has_process_faults: bool,
    one_at_a_time: bool,
    load: &'a BenchmarkFlags,
    decimal_commas: RefCell<DecimalCommaResolver>,
    client_config: &'a NativeClientConfig,
    interrupt: &'a InterruptFlag,
    progress: &'a ProgressReporter,
    /// Further environment variables of the benchmark.
    pub variables: Vec<(String, String)>,
}

/// Reads a plan, and checks that it can be run against builds.
pub fn read_ab_plan(path: Option<&Path>, load: &BenchmarkFlags) -> Result<Option<Plan>> {
    // Wrong flags are reported before anything is built.
    BenchmarkOutputParser::new(&load.number, &load.better)?;
    let Some(path) = path else { return Ok(None) };
    let plan = crate::targets::load_plan_or_preset(path)?;
    ensure!(plan.cluster.sim.is_none(), "a simulated cluster has no builds to compare");
    ensure!(
        plan.cluster.nodes.len() <= usize::from(PORTS_PER_BUILD),
        "a build has {PORTS_PER_BUILD} ports for its nodes"
    );
    // Check the faults here: the engine's own message for an unsupported fault names a flag of
    // another subcommand.
    let problems = plan.unsupported_fault_problems(|name| SignalFaultInjector.can_undo(name));
    ensure!(
        problems.is_empty(),
        "{}\n{SUPPORTED_FAULTS_HINT}",
        files::validation_error("the plan", &problems)
    );
    Ok(Some(plan))
}

/// Whether the plan pauses or kills nodes with signals.
pub fn has_process_faults(plan: &Plan) -> bool {
    !plan.unsupported_fault_problems(|_| None).is_empty()
}

/// Whether the plan relies on data that must stay on the nodes from one period to the next.
fn keeps_state_on_nodes(plan: &Plan) -> bool {
    plan.has_cleanup_or_teardown()
        || plan.keys.preload
        || !plan.cluster.protocol.setup_requests().is_empty()
}

/// Creates the experiment that runs the plan against the nodes of each build. Without a plan, the
/// experiment uses an external benchmark.
pub fn create_ab_experiment(
    plan: Option<&Plan>,
    builds: &Sides<VariantBuild>,
    design: PeriodDesign,
) -> Result<ExperimentFile> {
    let placeholder = Plan {
        name: "Benchmark".into(),
        seed: getrandom::u32()?.into(),
        ..preset_plan("quick").context("there is no default plan")?
    };
    let base = plan.unwrap_or(&placeholder);
    let mut file = default_experiment_file(
        base,
        &format!("{}: {} or {}", base.name, builds.baseline.name, builds.candidate.name),
        Vec::new(),
    );
    file.benchmark = plan.is_none().then(Default::default);
    let nodes = file.base.cluster.nodes.clone();
    for build in builds {
        let mut changes = BTreeMap::new();
        if plan.is_some() {
            file.base.cluster.nodes = build.remap_plan_nodes(&nodes);
            changes.insert("cluster.nodes".into(), json!(file.base.cluster.nodes));
        }
        file.variants.push(VariantSpec { name: build.name.clone(), changes });
    }
    let period_s = f64::from(design.period_s);
    file.design = ExperimentDesign {
        pairs: design.pairs,
        period_s,
        settle_s: period_s * SETTLE_FRACTION,
        extendable: design.random_order,
        ..ExperimentDesign::default()
    };
    Ok(file)
}

impl<'a> AbRun<'a> {
    pub fn new(
        mut builds: Sides<VariantBuild>,
        file: &ExperimentFile,
        one_at_a_time: bool,
        load: &'a BenchmarkFlags,
        client_config: &'a NativeClientConfig,
        interrupt: &'a InterruptFlag,
        progress: &'a ProgressReporter,
    ) -> Result<AbRun<'a>> {
        let experiment = Experiment::from_file(file);
        let variants =
            experiment.map_err(|problems| files::validation_error("the plan", &problems))?.variants;
        ensure!(
            !one_at_a_time || !variants.iter().any(|variant| keeps_state_on_nodes(&variant.plan)),
            "--one-at-a-time restarts the builds, so the plan can't have setup, teardown, preloading or cleanup: use --prepare instead"
        );
        let has_faults = variants.iter().any(|variant| has_process_faults(&variant.plan));
        ensure!(
            !has_faults || builds.iter().all(VariantBuild::is_started_by_fwit),
            "`fwit ab` pauses and kills only the builds that it starts: use `fwit experiment --fault` for running clusters"
        );

        let clusters: Vec<ClusterConfig> =
            variants.into_iter().map(|variant| variant.plan.cluster).collect();
        // With `--load`, the plan is only a placeholder.
        if load.load.is_none() {
            for (build, cluster) in builds.iter_mut().zip(&clusters) {
                build.addresses = cluster.nodes.iter().map(|node| node.url.to_string()).collect();
            }
        }
        let builds = RefCell::new(builds);
        Ok(AbRun {
            builds,
            clusters,
            has_process_faults: has_faults,
            one_at_a_time,
            load,
            decimal_commas: RefCell::default(),
            variables: Vec::new(),
            client_config,
            interrupt,
            progress,
        })
    }

    /// Ensures that both builds are running, or with `one_at_a_time` only `active_variant`. Called
    /// before each period.
    pub fn ensure_builds_running(&self, active_variant: usize) -> Result<()> {
        let mut builds = self.builds.borrow_mut();
        for (i, (build, cluster)) in builds.iter_mut().zip(&self.clusters).enumerate() {
            if self.one_at_a_time && i != active_variant {
                build.stop();
                continue;
            }
            if self.has_process_faults && !process_faults::all_nodes_listening(cluster) {
                // The plan has killed a node.
                build.stop();
            }
            build.check_still_running()?;
            if build.start_and_report_needs_setup()? {
                self.await_ready_and_prepare(build, cluster)
                    .with_context(|| BuildStartError(build.name.clone()))?;
            }
        }
        Ok(())
    }

    /// Waits until a build responds, then runs `--prepare`. A cluster that was already running must
    /// respond immediately.
    fn await_ready_and_prepare(
        &self,
        build: &mut VariantBuild,
        cluster: &ClusterConfig,
    ) -> Result<()> {
        let variables = build.env_vars_for_commands();
        let host = build.host.clone();
        let port = build.port;
        let is_ready = || match (&self.load.ready, &self.load.load) {
            (Some(ready), _) => command::run_shell_command(
                ready,
                &variables,
                readiness::PROBE_TIMEOUT,
                self.interrupt,
            )
            .map(drop)
            .context("--ready"),
            (None, Some(_)) => readiness::check_port_accepts_connections(&host, port),
            (None, None) => readiness::check_cluster_ready(cluster, self.client_config),
        };
        if build.is_started_by_fwit() || self.load.ready.is_some() {
            self.progress.announce_step(&format!("{} starts", build.name));
            let is_alive = || {
                ensure!(!self.interrupt.is_interrupted(), "stopped while {} started", build.name);
                build.check_still_running()
            };
            readiness::wait_until_ready(is_alive, is_ready)?;
        } else {
            is_ready()?;
        }
        if let Some(prepare) = &self.load.prepare {
            self.progress.announce_step(&format!("Preparing {}", build.name));
            command::run_shell_command(prepare, &variables, self.command_timeout(), self.interrupt)
                .context("--prepare")?;
        }
        Ok(())
    }

    /// Variant 0 is the baseline.
    fn env_vars_of_variant(&self, variant: usize) -> Vec<(&'static str, String)> {
        let builds = self.builds.borrow();
        let build = if variant == 0 { &builds.baseline } else { &builds.candidate };
        build.env_vars_for_commands()
    }

    fn command_timeout(&self) -> Duration {
        Duration::from_secs(self.load.timeout.into())
    }

    /// Runs the periods that are not yet in the file.
    ///
    /// # Errors
    /// When a build exits before its first period is over.
    pub fn run_remaining_periods(
        &self,
        file: &ExperimentFile,
    ) -> Result<(ExperimentFile, ExperimentView)> {
        let start = |active: usize| self.ensure_builds_running(active);
        let Some(load) = &self.load.load else {
            return native_load::run_experiment_natively(
                file,
                self.client_config,
                &start,
                self.interrupt,
                self.progress,
            );
        };
        let reader = BenchmarkOutputParser::new(&self.load.number, &self.load.better)?;
        let measure = |variant: usize| {
            let mut variables = self.env_vars_of_variant(variant);
            variables.push(("FWIT_PERIOD", file.design.period_s.to_string()));
            variables
                .extend(self.variables.iter().map(|(name, value)| (name.as_str(), value.clone())));
            command::run_shell_command(load, &variables, self.command_timeout(), self.interrupt)?
                .parse_metrics(&reader)
        };
        let mut commas = self.decimal_commas.borrow_mut();
        let runner = BenchmarkRunner {
            start_variant: &start,
            measure_variant: &measure,
            commas: &mut commas,
            interrupt: self.interrupt,
            progress: self.progress,
        };
        runner.run_remaining_periods(file.clone())
    }

    pub fn into_builds(self) -> Sides<VariantBuild> {
        self.builds.into_inner()
    }

    /// Stops both builds. Their logs are deleted if the run `succeeded`.
    pub fn stop_builds(&self, succeeded: bool) {
        for build in &mut *self.builds.borrow_mut() {
            build.stop();
            if succeeded {
                build.delete_temp_folder();
            }
        }
    }
}

/// A build failed to start. Contains the build's name.
#[derive(Debug)]
pub struct BuildStartError(pub String);

impl fmt::Display for BuildStartError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} did not start", self.0)
    }
}
