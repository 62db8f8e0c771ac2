//! `fwit ab` and `fwit bisect`: start two builds of a cluster, alternate the load between them, and
//! report which is faster.
//!
//! Invariants:
//! - Commands come only from the command line, and are never saved.
//! - Builds listen on 127.0.0.1, on ports that were free.
//! - Faults affect only the builds' own processes.
//! - `fwit ab` leaves no process, folder or worktree behind. If it is killed, a [`guard`]
//!   terminates the processes, and the next `fwit ab` removes the worktrees. `fwit bisect` keeps
//!   its builds.
//!
//! End-to-end tests are in tests/cli/ab.rs.

mod ab_run;
mod benchmark;
mod bisect;
mod command;
mod guard;
mod output;
mod process_faults;
mod readiness;
mod sweep;
mod variant_build;
mod worktree;

use std::env;
use std::path::Path;

use self::sweep::AbSweep;
use anyhow::anyhow;
use anyhow::{Result, bail, ensure};
use fwit_analysis::experiment::OverallVerdict;
use fwit_analysis::experiment::analyze_experiment;
use fwit_analysis::experiment::format::ExperimentFile;
use fwit_analysis::experiment::view::ExperimentView;
use fwit_analysis::judgement::sentence::Headline;
use fwit_plan::json;
use fwit_plan::plan::Plan;
use fwit_plan::plan::settings::apply_settings;
use fwit_plan::protocol::LoginCredentials;
use fwit_quantities::sides::Sides;
use fwit_view_model::experiment::experiment_headline;
use fwit_view_model::library::run_file_name;

use self::ab_run::{AbRun, PeriodDesign};
use self::process_faults::SignalFaultInjector;
use self::variant_build::VariantBuild;
use self::worktree::Worktree;
use crate::browsers::BrowserStopHandle;
use crate::checkpoint::CheckpointFile;
use crate::exit::ExitOutcome;
use crate::flags::{AbFlags, ComparedBuildsFlags};
use crate::interrupt::InterruptFlag;
use crate::native::NativeClientConfig;
use crate::progress::ProgressReporter;
use crate::terminal::{self, TerminalTextBuilder, TerminalTone};
use crate::unavailable::missing_feature_error;
use crate::{browsers, gate, save, show};

pub use self::bisect::run_bisect;
pub use self::guard::run_guard;

/// The two builds, with the Git worktrees that they run in.
struct BuildPair {
    builds: Sides<VariantBuild>,
    /// Removed after the builds have stopped.
    _worktrees: Vec<Worktree>,
}

struct AbContext<'a> {
    flags: &'a AbFlags,
    client_config: &'a NativeClientConfig,
    /// `None` unless browsers send the load.
    browser_stop: Option<&'a BrowserStopHandle>,
    interrupt: &'a InterruptFlag,
    progress: &'a ProgressReporter,
}

impl<'a> AbContext<'a> {
    /// Runs one experiment, and leaves the builds running.
    fn compare(
        &self,
        builds: Sides<VariantBuild>,
        plan: Option<&Plan>,
        variables: Vec<(String, String)>,
    ) -> Result<(AbRun<'a>, ExperimentFile, ExperimentView)> {
        let AbContext { flags, client_config, interrupt, progress, .. } = *self;
        let file = ab_run::create_ab_experiment(
            plan,
            &builds,
            PeriodDesign { pairs: flags.pairs, period_s: flags.period, random_order: false },
        )?;
        let mut ab_run = AbRun::new(
            builds,
            &file,
            flags.one_at_a_time,
            &flags.load,
            client_config,
            interrupt,
            progress,
        )?;
        ab_run.variables = variables;
        ab_run.ensure_builds_running(0)?;
        let (file, view) = if let Some(stop) = self.browser_stop {
            let (file, _) =
                browsers::run_experiment_in_browsers(&file, &flags.browsers, stop, progress)?;
            let view = analyze_experiment(&file)?;
            (file, view)
        } else {
            ab_run.run_remaining_periods(&file)?
        };
        Ok((ab_run, file, view))
    }
}

/// Runs `fwit ab`: compares two builds.
///
/// # Errors
/// When a build fails to compile or start, or the result can't be saved.
pub fn run_ab(flags: &AbFlags) -> Result<ExitOutcome> {
    let plan = ab_run::read_ab_plan(flags.plan.as_deref(), &flags.load)?;
    let plan = plan
        .map(|plan| apply_settings(&plan, &flags.set))
        .transpose()
        .map_err(|problem| anyhow!("--set {problem}"))?;
    // Validate the arguments before building, which may take an hour.
    let in_browsers = flags.browsers.browsers.is_some() || flags.browsers.webdriver.is_some();
    if in_browsers && !cfg!(feature = "webdriver") {
        let alternative = "Or leave out --browsers and --webdriver.";
        return Err(missing_feature_error(
            "support for runs in a browser",
            "webdriver",
            alternative,
        ));
    }
    ensure!(!in_browsers || plan.is_some(), "--load sends the load itself: leave --browsers out");
    ensure!(
        !(in_browsers && plan.as_ref().is_some_and(ab_run::has_process_faults)),
        "a page can't pause or kill a build: leave --browsers out"
    );
    if let (Some(flag), true) = (flags.network.first_set_flag(), in_browsers || plan.is_none()) {
        bail!("{flag} applies only to a load that fwit sends itself, not to --load or --browsers");
    }
    let needs_key = plan
        .as_ref()
        .and_then(|plan| plan.cluster.protocol.login_for_key(None))
        .is_some_and(|login| login.credentials() != LoginCredentials::None);
    ensure!(
        !needs_key || flags.browsers.key_env.is_some(),
        "the plan logs in: put its credentials in an environment variable, and add --key-env NAME"
    );
    let sweep = (!flags.vary.is_empty()).then(|| AbSweep::new(flags, plan.as_ref())).transpose()?;
    let checkpoint = sweep
        .as_ref()
        .map_or_else(|| CheckpointFile::new(&flags.save), |sweep| sweep.folder.checkpoint());
    let client_config = NativeClientConfig::new(&flags.network.to_native_flags(), &flags.browsers)?
        .with_checkpoint(&checkpoint)
        .with_faults(SignalFaultInjector);
    save::check_stdout_conflict(flags.json, &flags.save)?;
    if sweep.is_none() {
        save::check_outputs_writable(&flags.save, [&flags.verdict.junit, &flags.verdict.markdown])?;
    }
    let progress = ProgressReporter::with_metrics_server(&flags.metrics)?;
    let stop = BrowserStopHandle::default();
    let stop_handle = stop.clone();
    let interrupt = InterruptFlag::install_handler(
        progress.line_printer(),
        move || stop_handle.request_stop(),
        || {},
    )?;
    let BuildPair { builds, _worktrees: _trees } = prepare_builds(&flags.builds, &progress)?;
    let context = AbContext {
        flags,
        client_config: &client_config,
        browser_stop: in_browsers.then_some(&stop),
        interrupt: &interrupt,
        progress: &progress,
    };
    if let Some(sweep) = sweep {
        return sweep.run(&context, builds, &checkpoint);
    }
    let (ab_run, file, mut view) = context.compare(builds, plan.as_ref(), Vec::new())?;
    ab_run.stop_builds(view.problem.is_none());
    progress.finish_and_clear();
    let saved = save::save_result(
        &flags.save,
        &checkpoint,
        &run_file_name(&view.name, &view.id),
        &json::to_compact_string(&file),
    );
    let exit = flags
        .verdict
        .apply_gate_to_experiment(&mut view)
        .override_if_interrupted(interrupt.is_interrupted());
    let mut sheet = TerminalTextBuilder::new(terminal::prose_width());
    show::write_experiment(&mut sheet, &view, flags.text);
    let written = flags.verdict.write_reports(&view);
    let saved = save::print_result(&flags.save, flags.json, sheet, saved);
    let Headline { text, reason } = experiment_headline(&view);
    print_summary_line(
        format!("{text} {reason}").trim_end(),
        flags.json || flags.save.output.as_deref() == Some(Path::new("-")),
    )?;
    written?;
    let saved = saved?;
    if flags.json {
        gate::print_json_result(result_json(&view, saved.as_deref()), &view.checks, exit)?;
    }
    if !view.is_benchmark {
        progress.metrics.publish_variant_totals(&file.variants, &file.periods);
    }
    progress.metrics.wait_for_final_scrape();
    Ok(exit)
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
    let warnings = view.comparisons.iter().flat_map(|c| &c.warnings).chain(&view.notes);
    serde_json::json!({
        "verdict": OverallVerdict::of_experiment(view),
        "answer": experiment_headline(view).text,
        "warnings": Vec::from_iter(warnings),
        "pairs": view.pairs_used,
        "metrics": Vec::from_iter(view.comparisons.iter().flat_map(|c| &c.primaries)),
        "file": file.map(|path| path.display().to_string()),
    })
}

/// The builds that the command line names, ready to start.
fn prepare_builds(flags: &ComparedBuildsFlags, progress: &ProgressReporter) -> Result<BuildPair> {
    if !flags.a_nodes.is_empty() {
        let builds = Sides {
            baseline: VariantBuild::from_running_cluster('a', &flags.a_nodes)?,
            candidate: VariantBuild::from_running_cluster('b', &flags.b_nodes)?,
        };
        return Ok(BuildPair { builds, _worktrees: Vec::new() });
    }
    if let (Some(a), Some(b)) = (&flags.a, &flags.b) {
        let current_dir = env::current_dir()?;
        let a = VariantBuild::new(('a', "A".into()), a.clone(), current_dir.clone(), None)?;
        let b = VariantBuild::new(('b', "B".into()), b.clone(), current_dir, Some(&a))?;
        return Ok(BuildPair { builds: Sides::new(a, b), _worktrees: Vec::new() });
    }
    let (Some(revisions), Some(run)) = (&flags.git, &flags.run) else {
        bail!("say which builds: --a and --b, or --git and --run");
    };
    worktree::remove_stale_worktrees();
    let trees = match revisions.split_once("..") {
        Some((a, b)) => Sides::new(
            Worktree::check_out_temporary(a, 'a')?,
            Worktree::check_out_temporary(b, 'b')?,
        ),
        None => {
            Sides::new(Worktree::check_out_temporary(revisions, 'a')?, Worktree::working_copy()?)
        }
    };
    let build_label = |letter: char, tree: &Worktree| {
        let commit = tree.commit.as_deref().unwrap_or("working tree");
        (letter, format!("{} ({commit})", letter.to_ascii_uppercase()))
    };
    let Sides { baseline: first, candidate: second } = &trees;
    let a = VariantBuild::new(build_label('a', first), run.clone(), first.folder.clone(), None)?;
    let b =
        VariantBuild::new(build_label('b', second), run.clone(), second.folder.clone(), Some(&a))?;
    let builds = Sides::new(a, b);
    if let Some(command) = &flags.build {
        builds.iter().try_for_each(|build| build.run_build_command(command, progress))?;
    }
    Ok(BuildPair { builds, _worktrees: trees.into_iter().collect() })
}
