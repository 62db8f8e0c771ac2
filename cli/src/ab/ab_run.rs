//! Applies the same load to two builds, alternating between them.

use std::cell::RefCell;
use std::fmt;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use fwit_analysis::experiment::Experiment;
use fwit_analysis::experiment::format::ExperimentFile;
use fwit_analysis::experiment::view::ExperimentView;
use fwit_plan::plan::ClusterConfig;
use fwit_quantities::sides::Sides;

use super::benchmark::{self, BenchmarkRunner, DecimalCommaResolver};
use super::builds::{self, VariantBuild};
use super::keeps_state_on_nodes;
use super::output::BenchmarkOutputParser;
use crate::faults::has_external_faults;
use crate::flags::BenchmarkFlags;
use crate::interrupt::InterruptFlag;
use crate::native::NativeClientConfig;
use crate::native_load;
use crate::progress::ProgressReporter;
use crate::validation::validation_error;

/// The indexes of the builds among an experiment's variants.
pub const BASELINE_VARIANT: usize = 0;
pub const CANDIDATE_VARIANT: usize = 1;

/// Two builds and the load that is applied to them.
pub struct AbRun<'a> {
    builds: RefCell<Sides<VariantBuild>>,
    /// The cluster of each build, by variant. It never changes.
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
    variables: Vec<(String, String)>,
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
            experiment.map_err(|problems| validation_error("the plan", &problems))?.variants;
        ensure!(
            !one_at_a_time || !variants.iter().any(|variant| keeps_state_on_nodes(&variant.plan)),
            "--one-at-a-time restarts the builds, so the plan can't have setup, teardown, preloading or cleanup: use --prepare instead"
        );
        let has_faults = variants.iter().any(|variant| has_external_faults(&variant.plan));
        ensure!(
            !has_faults || builds.iter().all(VariantBuild::is_started_by_fwit),
            "`fwit ab` pauses and kills only the builds that it starts: use `fwit experiment --fault` for running clusters"
        );

        let clusters: Vec<ClusterConfig> =
            variants.into_iter().map(|variant| variant.plan.cluster).collect();
        // With `--load`, the plan is only a placeholder.
        if load.load.is_none() {
            for (build, cluster) in builds.iter_mut().zip(&clusters) {
                build.use_addresses_of(cluster);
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

    /// Adds environment variables for the benchmark.
    pub fn with_variables(self, variables: Vec<(String, String)>) -> Self {
        AbRun { variables, ..self }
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
            if self.has_process_faults && !builds::all_nodes_listening(cluster) {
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
        let host = build.host().to_owned();
        let port = build.port();
        let is_ready = || match (&self.load.ready, &self.load.load) {
            (Some(ready), _) => benchmark::run_shell_command(
                ready,
                &variables,
                builds::PROBE_TIMEOUT,
                self.interrupt,
            )
            .map(drop)
            .context("--ready"),
            (None, Some(_)) => builds::check_port_accepts_connections(&host, port),
            (None, None) => builds::check_cluster_ready(cluster, self.client_config),
        };
        if build.is_started_by_fwit() || self.load.ready.is_some() {
            self.progress.announce_step(&format!("{} starts", build.name));
            let is_alive = || {
                ensure!(!self.interrupt.is_interrupted(), "stopped while {} started", build.name);
                build.check_still_running()
            };
            builds::wait_until_ready(is_alive, is_ready)?;
        } else {
            is_ready()?;
        }
        if let Some(prepare) = &self.load.prepare {
            self.progress.announce_step(&format!("Preparing {}", build.name));
            benchmark::run_shell_command(
                prepare,
                &variables,
                self.command_timeout(),
                self.interrupt,
            )
            .context("--prepare")?;
        }
        Ok(())
    }

    fn env_vars_of_variant(&self, variant: usize) -> Vec<(&'static str, String)> {
        let builds = self.builds.borrow();
        let build = if variant == BASELINE_VARIANT { &builds.baseline } else { &builds.candidate };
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
            benchmark::run_shell_command(load, &variables, self.command_timeout(), self.interrupt)?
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
