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

use anyhow::{Result, anyhow, bail, ensure};
use fwit_analysis::experiment::format::ExperimentFile;
use fwit_analysis::experiment::view::ExperimentView;
use fwit_analysis::experiment::{OverallVerdict, analyze_experiment};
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
use self::sweep::AbSweep;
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

/// A finished experiment.
struct Comparison<'a> {
    /// Has the builds, which are still running.
    ab_run: AbRun<'a>,
    file: ExperimentFile,
    view: ExperimentView,
}

/// What all comparisons of one `fwit ab` share.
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
    ) -> Result<Comparison<'a>> {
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
        let written = flags.verdict.write_reports(&view);
        let saved = save::print_result(&flags.save, flags.json, sheet, saved);
        let Headline { text, reason } = experiment_headline(&view);
        let is_stdout_taken = flags.json || flags.save.writes_to_stdout();
        print_summary_line(format!("{text} {reason}").trim_end(), is_stdout_taken)?;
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
}

/// Runs `fwit ab`: compares two builds.
///
/// # Errors
/// When a build fails to compile or start, or the result can't be saved.
pub fn run_ab(flags: &AbFlags) -> Result<ExitOutcome> {
    // Validate the arguments before building, which may take an hour.
    let mut plan = ab_run::read_ab_plan(flags.plan.as_deref(), &flags.load)?;
    if let Some(plan) = &mut plan {
        *plan = apply_settings(plan, &flags.set).map_err(|problem| anyhow!("--set {problem}"))?;
    }
    check_load_can_be_sent(flags, plan.as_ref())?;
    let sweep =
        if flags.vary.is_empty() { None } else { Some(AbSweep::new(flags, plan.as_ref())?) };
    let checkpoint = match &sweep {
        Some(sweep) => sweep.folder.checkpoint(),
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

    let BuildPair { builds, _worktrees: _trees } = prepare_builds(&flags.builds, &progress)?;
    let context = AbContext {
        flags,
        client_config: &client_config,
        browser_stop: uses_browsers(flags).then_some(&stop),
        interrupt: &interrupt,
        progress: &progress,
    };
    match sweep {
        Some(sweep) => sweep.run(&context, builds, &checkpoint),
        None => context.compare_and_report(builds, plan.as_ref(), &checkpoint),
    }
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
            !ab_run::has_process_faults(plan),
            "a page can't pause or kill a build: leave --browsers out"
        );
    }

    let is_native = plan.is_some() && !uses_browsers(flags);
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
        let a = VariantBuild::new('a', "A".into(), a.clone(), current_dir.clone(), None)?;
        let b = VariantBuild::new('b', "B".into(), b.clone(), current_dir, Some(&a))?;
        return Ok(BuildPair { builds: Sides::new(a, b), _worktrees: Vec::new() });
    }
    let (Some(revisions), Some(run)) = (&flags.git, &flags.run) else {
        bail!("say which builds: --a and --b, or --git and --run");
    };
    build_revisions(revisions, flags.build.as_deref(), run, progress)
}

/// Checks out and builds `A..B`, or `A` and the working copy.
fn build_revisions(
    revisions: &str,
    build_command: Option<&str>,
    run_command: &str,
    progress: &ProgressReporter,
) -> Result<BuildPair> {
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

    let new_build = |letter: char, tree: &Worktree, other: Option<&VariantBuild>| {
        let commit = tree.commit.as_deref().unwrap_or("working tree");
        let name = format!("{} ({commit})", letter.to_ascii_uppercase());
        VariantBuild::new(letter, name, run_command.to_owned(), tree.folder.clone(), other)
    };
    let baseline = new_build('a', &trees.baseline, None)?;
    let candidate = new_build('b', &trees.candidate, Some(&baseline))?;
    let builds = Sides { baseline, candidate };

    if let Some(command) = build_command {
        for build in &builds {
            build.run_build_command(command, progress)?;
        }
    }
    Ok(BuildPair { builds, _worktrees: trees.into_iter().collect() })
}
