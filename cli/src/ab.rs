//! `fwit ab` and `fwit bisect`: start two builds of a cluster, alternate the load between them, and
//! report which is faster.
//!
//! Invariants:
//! - Commands come only from the command line, and are never saved.
//! - Builds listen on 127.0.0.1, on ports that were free.
//! - Faults affect only the builds' own processes.
//! - `fwit ab` leaves no process, folder or worktree behind. If it is killed, a guard process
//!   terminates the processes, and the next `fwit ab` removes the worktrees. `fwit bisect` keeps
//!   its builds.
//!
//! End-to-end tests are in tests/cli/ab.rs.

mod ab_run;
mod benchmark;
mod bisect;
mod builds;
mod git;
mod output;
mod sweep;
mod tail;

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::{Context as _, Result, anyhow, bail, ensure};
use fwit_analysis::experiment::format::{ExperimentDesign, ExperimentFile, VariantSpec};
use fwit_analysis::experiment::view::ExperimentView;
use fwit_analysis::experiment::{OverallVerdict, analyze_experiment, default_experiment_file};
use fwit_engine::environment::FaultInjector as _;
use fwit_plan::json;
use fwit_plan::plan::settings::apply_settings;
use fwit_plan::plan::{Plan, preset_plan};
use fwit_plan::protocol::LoginCredentials;
use fwit_quantities::sides::Sides;
use fwit_view_model::experiment::experiment_headline;
use fwit_view_model::experiment::stored_sentences::{list_warnings, with_sentences};
use fwit_view_model::library::run_file_name;

use self::ab_run::{AbRun, BASELINE_VARIANT};
use self::builds::{BuildPair, PORTS_PER_BUILD, SignalFaultInjector, VariantBuild, prepare_builds};
use self::output::BenchmarkOutputParser;
use self::sweep::AbSweep;
use crate::browsers::{self, BrowserStopHandle};
use crate::checkpoint::CheckpointFile;
use crate::ci_reports::{CiReports, ReportedResult};
use crate::exit::ExitOutcome;
use crate::faults::has_external_faults;
use crate::flags::{AbFlags, BenchmarkFlags};
use crate::interrupt::InterruptFlag;
use crate::native::NativeClientConfig;
use crate::progress::ProgressReporter;
use crate::terminal::{self, TerminalTextBuilder, TerminalTone};
use crate::unavailable::missing_feature_error;
use crate::validation::validation_error;
use crate::{save, show};

pub use self::bisect::run_bisect;
pub use self::builds::run_guard;

/// Runs `fwit ab`: compares two builds.
///
/// # Errors
/// When a build fails to compile or start, or the result can't be saved.
pub fn run_ab(flags: &AbFlags, reports: &CiReports) -> Result<ExitOutcome> {
    // Validate the arguments before building, which may take an hour.
    let mut plan = read_ab_plan(flags.plan.as_deref(), &flags.load, flags.one_at_a_time)?;
    if let Some(plan) = &mut plan {
        *plan = apply_settings(plan, &flags.set).map_err(|problem| anyhow!("--set {problem}"))?;
    }
    check_load_can_be_sent(flags, plan.as_ref())?;
    let sweep =
        if flags.vary.is_empty() { None } else { Some(AbSweep::new(flags, plan.as_ref())?) };
    let checkpoint = match &sweep {
        Some(sweep) => sweep.checkpoint(),
        None => CheckpointFile::new(&flags.save),
    };
    let client_config = NativeClientConfig::new(&flags.network.to_native_flags(), &flags.browsers)?
        .with_checkpoint(&checkpoint)
        .with_faults(SignalFaultInjector);
    save::check_stdout_conflict(flags.json, &flags.save)?;
    if sweep.is_none() {
        save::check_outputs_writable(&flags.save, flags.verdict.report_paths())?;
    }

    let progress = ProgressReporter::with_metrics_server(&flags.metrics)?;
    let stop = BrowserStopHandle::default();
    let stop_handle = stop.clone();
    let interrupt = InterruptFlag::install_handler(
        progress.line_printer(),
        move || stop_handle.request_stop(),
        || {},
    )?;

    let BuildPair { builds, worktrees: _trees } = prepare_builds(&flags.builds, &progress)?;
    let context = AbContext {
        flags,
        client_config: &client_config,
        browser_stop: uses_browsers(flags).then_some(&stop),
        interrupt: &interrupt,
        progress: &progress,
        reports,
    };
    match sweep {
        Some(sweep) => sweep.run(&context, builds, &checkpoint),
        None => context.compare_and_report(builds, plan.as_ref(), &checkpoint),
    }
}

/// Appended to errors about a plan's faults.
const SUPPORTED_FAULTS_HINT: &str =
    "`fwit ab` pauses and kills nodes by itself, on Linux: “pause leader for 2s”, “kill any”";

/// Reads a plan, and checks that it can be run against builds.
fn read_ab_plan(
    path: Option<&Path>,
    load: &BenchmarkFlags,
    restarts_builds: bool,
) -> Result<Option<Plan>> {
    // Wrong flags are reported before anything is built.
    BenchmarkOutputParser::new(&load.number, &load.better)?;
    let Some(path) = path else { return Ok(None) };
    let mut plan = crate::targets::load_plan_or_preset(path)?;
    if restarts_builds && !plan.asks_for_cleanup() {
        // The builds are not running after the last period.
        plan.switches.cleanup = Some(false);
    }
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
        validation_error("the plan", &problems)
    );
    Ok(Some(plan))
}

/// Whether the plan relies on data that must stay on the nodes from one period to the next.
fn keeps_state_on_nodes(plan: &Plan) -> bool {
    plan.asks_for_cleanup()
        || plan.cluster.protocol.source_file().has_teardown()
        || plan.keys.preload
        || !plan.cluster.protocol.setup_requests().is_empty()
}

fn uses_browsers(flags: &AbFlags) -> bool {
    flags.browsers.browsers.is_some() || flags.browsers.webdriver.is_some()
}

/// Checks that the flags fit the sender of the load: browsers, this process, or the command of
/// `--load` if there is no plan.
fn check_load_can_be_sent(flags: &AbFlags, plan: Option<&Plan>) -> Result<()> {
    if uses_browsers(flags) {
        if !cfg!(feature = "webdriver") {
            let alternative = "Or leave out --browsers and --webdriver.";
            return Err(missing_feature_error(
                "support for runs in a browser",
                "webdriver",
                alternative,
            ));
        }
        let Some(plan) = plan else { bail!("--load sends the load itself: leave --browsers out") };
        ensure!(
            !has_external_faults(plan),
            "a page can't pause or kill a build: leave --browsers out"
        );
    }

    let is_native = plan.is_some() && !uses_browsers(flags);
    if is_native && flags.browsers.names_browser() {
        crate::terminal::print_stderr_line(
            "fwit sends the load itself. To send it from a browser, add --browsers 1.",
        );
    }
    if !is_native && let Some(flag) = flags.network.first_set_flag() {
        bail!("{flag} applies only to a load that fwit sends itself, not to --load or --browsers");
    }

    let needs_key = plan
        .and_then(|plan| plan.cluster.protocol.login_for_key(None))
        .is_some_and(|login| login.credentials() != LoginCredentials::None);
    ensure!(
        !needs_key || flags.browsers.key_env.is_some(),
        "the plan logs in: put its credentials in an environment variable, and add --key-env NAME"
    );
    Ok(())
}

/// A finished experiment.
struct Comparison<'a> {
    /// Has the builds, which are still running.
    ab_run: AbRun<'a>,
    file: ExperimentFile,
    view: ExperimentView,
}

/// What all comparisons of one `fwit ab` share.
pub struct AbContext<'a> {
    flags: &'a AbFlags,
    client_config: &'a NativeClientConfig,
    /// `None` unless browsers send the load.
    browser_stop: Option<&'a BrowserStopHandle>,
    interrupt: &'a InterruptFlag,
    progress: &'a ProgressReporter,
    reports: &'a CiReports,
}

impl<'a> AbContext<'a> {
    /// Runs one experiment, and leaves the builds running.
    fn compare(
        &self,
        builds: Sides<VariantBuild>,
        plan: Option<&Plan>,
        variables: Vec<(String, String)>,
    ) -> Result<Comparison<'a>> {
        let AbContext { flags, client_config, interrupt, progress, .. } = *self;
        let file = create_ab_experiment(
            plan,
            &builds,
            PeriodDesign { pairs: flags.pairs, period_s: flags.period, random_order: false },
        )?;
        let ab_run = AbRun::new(
            builds,
            &file,
            flags.one_at_a_time,
            &flags.load,
            client_config,
            interrupt,
            progress,
        )?
        .with_variables(variables);
        ab_run.ensure_builds_running(BASELINE_VARIANT)?;
        let (file, view) = if let Some(stop) = self.browser_stop {
            let (file, _) =
                browsers::run_experiment_in_browsers(&file, &flags.browsers, stop, progress)?;
            let view = analyze_experiment(&file)?;
            with_sentences((file, view))
        } else {
            ab_run.run_remaining_periods(&file)?
        };
        Ok(Comparison { ab_run, file, view })
    }

    /// Runs one experiment, then saves, prints and evaluates it.
    fn compare_and_report(
        &self,
        builds: Sides<VariantBuild>,
        plan: Option<&Plan>,
        checkpoint: &CheckpointFile,
    ) -> Result<ExitOutcome> {
        let AbContext { flags, interrupt, progress, .. } = *self;
        let Comparison { ab_run, file, mut view } = self.compare(builds, plan, Vec::new())?;
        ab_run.stop_builds(view.problem.is_none());
        progress.finish_and_clear();

        let name = run_file_name(&view.name, &view.id);
        let saved =
            save::save_result(&flags.save, checkpoint, &name, &json::to_compact_string(&file));
        let exit = flags
            .verdict
            .apply_gate_to_experiment(&mut view)
            .override_if_interrupted(interrupt.is_interrupted());

        // The result is printed even if a file could not be written.
        let mut sheet = TerminalTextBuilder::new(terminal::prose_width());
        show::write_experiment(&mut sheet, &view, flags.text);
        let fields = result_json(&view, save::saved_path(&saved));
        self.reports.set_result(ReportedResult::from_experiment(&view, fields));
        let saved = save::print_result(&flags.save, flags.json, sheet, saved);
        let is_stdout_taken = flags.json || flags.save.writes_to_stdout();
        print_summary_line(&experiment_headline(&view).to_line(), is_stdout_taken)?;
        saved?;

        if !view.is_benchmark {
            progress.metrics.publish_variant_totals(&file.variants, &file.periods);
        }
        progress.metrics.wait_for_final_scrape();
        Ok(exit)
    }
}

/// The fraction at the start of a period that is not measured.
const SETTLE_FRACTION: f64 = 0.2;

/// Number, length and order of the periods.
#[derive(Clone, Copy, Debug)]
struct PeriodDesign {
    /// Pairs of periods.
    pairs: u32,
    /// Length of a period in seconds.
    period_s: u32,
    /// Whether each pair's order is random, which allows adding pairs after an interim analysis.
    random_order: bool,
}

/// Creates the experiment that runs the plan against the nodes of each build. Without a plan, the
/// experiment uses an external benchmark.
fn create_ab_experiment(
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
            changes.insert("cluster.nodes".into(), serde_json::json!(file.base.cluster.nodes));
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

/// Prints the text as one line, however long: scripts read the last line.
fn print_summary_line(text: &str, use_stderr: bool) -> Result<()> {
    let text = TerminalTone::Strong.paint(&terminal::replace_control_chars_with_spaces(text));
    if use_stderr {
        terminal::print_stderr_line(&text);
    } else {
        terminal::print_stdout(&(text + "\n"))?;
    }
    Ok(())
}

/// The machine-readable result. docs/reference/ab.md describes it.
fn result_json(view: &ExperimentView, file: Option<&Path>) -> serde_json::Value {
    serde_json::json!({
        "verdict": OverallVerdict::of_experiment(view),
        "answer": experiment_headline(view).text,
        "warnings": list_warnings(view),
        "pairs": view.pairs_used,
        "metrics": view.comparisons.primary_metrics(),
        "file": file.map(|path| path.display().to_string()),
    })
}
