//! `fwit run`, `fwit experiment`, `fwit check` and `fwit plan`: run a load, then show, save and
//! evaluate the result.

use fwit_analysis::sweep::apply_settings;
use fwit_plan::plan::{NODES_FIELD, preset_mix_for_protocol};
use fwit_plan::protocol::{BUILT_IN_PROTOCOLS, built_in_protocol};
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, anyhow, bail};
use fwit_analysis::experiment::format::ExperimentFile;
use fwit_analysis::experiment::{Experiment, stickiness_experiment};
use fwit_analysis::run::view::RunEndReason;
use fwit_plan::json;
use fwit_plan::plan::{PLAN_PRESETS, Plan, SIM_PRESETS, preset_plan, serialization, validate_plan};
use fwit_view_model::library::run_file_name;

use crate::browsers::{BrowserOutcomes, BrowserStopHandle};
use crate::checkpoint::CheckpointFile;
use crate::exit::ExitOutcome;
use crate::faults::ShellFaultInjector;
use crate::files::{self, LoadedRun, OpenedItem};
use crate::flags::{CheckFlags, ExperimentFlags, PlanFlags, RunFlags, SaveFlags};
use crate::gate::{self, BaselineRules};
use crate::interrupt::InterruptFlag;
use crate::native::{self, NativeClientConfig};
use crate::plan_runner::PlanRunner;
use crate::progress::ProgressReporter;
use crate::terminal::{self, TerminalTextBuilder, TerminalTone};
use crate::{browsers, show, simulate};

pub fn print_preset_plan(flags: &PlanFlags) -> Result<()> {
    let mut plan = preset_plan(&flags.name).ok_or_else(|| unknown_preset_error(&flags.name))?;
    if let Some(name) = &flags.protocol {
        let protocol = built_in_protocol(name).with_context(|| {
            format!(
                "--protocol: there is no protocol “{name}”; there are: {}",
                BUILT_IN_PROTOCOLS.join(", ")
            )
        })?;
        plan.mix = preset_mix_for_protocol(&flags.name, &protocol).with_context(|| {
            format!("{name} can't write and read by key, which {} needs", flags.name)
        })?;
        plan.subscribers *= u32::from(protocol.supports_event_subscriptions());
        plan.cluster.protocol = protocol;
    }
    let mut file = serialization::to_plan_file(&plan);
    if let Some(nodes) = &flags.nodes {
        let nodes =
            NODES_FIELD.parse_value(nodes).map_err(|message| anyhow!("--nodes: {message}"))?;
        file.cluster.nodes = json::from_value(&nodes).context("--nodes")?;
    }
    let plan =
        validate_plan(&file).map_err(|problems| files::validation_error("the plan", &problems))?;
    terminal::print_stdout(&(serialization::plan_to_json(&plan) + "\n"))?;
    Ok(())
}

fn unknown_preset_error(name: &str) -> anyhow::Error {
    let names = PLAN_PRESETS.iter().map(|p| p.name).chain(SIM_PRESETS.iter().map(|p| p.name));
    let names: Vec<&str> = names.collect();
    anyhow!("there is no plan “{name}”; there are: {}", names.join(", "))
}

/// Runs a plan.
///
/// # Errors
/// When the plan can't be read or run, or the result can't be saved.
pub fn run_plan(flags: &RunFlags) -> Result<ExitOutcome> {
    let mut plan = load_plan_or_preset(&flags.plan)?;
    if let Some(name) = &flags.sim_and_save.sim {
        plan = simulate::ensure_simulated_cluster(plan, name)?;
    }
    let plan =
        apply_settings(&plan, &flags.sweep.set).map_err(|problem| anyhow!("--set {problem}"))?;
    let protocol = plan.cluster.protocol.clone();
    let ops: Vec<&str> = protocol.operations().iter().map(|op| op.name.as_str()).collect();
    let baselines = BaselineRules::load(&flags.gate, &ops)?;
    if !flags.sweep.vary.is_empty() || flags.sweep.repeat.is_some() {
        return crate::sweep::run_sweep(&plan, flags, &baselines);
    }
    check_stdout_conflict(flags.gate.json, &flags.sim_and_save.save)?;
    check_outputs_writable(&flags.sim_and_save.save, [&flags.gate.junit, &flags.gate.markdown])?;
    let (runner, checkpoint) =
        (PlanRunner::new(flags, &[&plan])?, CheckpointFile::new(&flags.sim_and_save.save));
    let PlanRunner { progress, interrupt, .. } = &runner;
    if let Some(warning) = baselines.short_run_warning(plan.load.duration) {
        progress.line_printer()(&warning);
    }
    let (file, browser_outcomes) = runner.run(plan, &checkpoint)?;
    progress.finish_and_clear();
    let mut run = LoadedRun::new("the run", file)?;
    let name = run_file_name(&run.view.file.name, &run.view.file.id);
    let saved = save_result(
        &flags.sim_and_save.save,
        &checkpoint,
        &name,
        &json::to_compact_string(&run.file),
    );
    let is_interrupted = interrupt.is_interrupted() && run.view.file.ended == RunEndReason::Stopped;
    let exit =
        flags.gate.apply_gate_to_run(&baselines, &mut run).override_if_interrupted(is_interrupted);
    let mut sheet = TerminalTextBuilder::new(terminal::prose_width());
    show::write_run(&mut sheet, &run.view);
    browsers::write_browser_outcomes(&mut sheet, &browser_outcomes);
    baselines.warn_about_plan_mismatch(&run, &mut sheet);
    if matches!(saved, Ok(Some(_)))
        && let Some(reason) = gate::unusable_baseline_reason(&run)
    {
        sheet.add_blank_line();
        sheet.add_paragraph(TerminalTone::Faint, &format!("Not usable as --baseline: {reason}"));
    }
    let written = flags.gate.write_reports(&run);
    let saved = print_result(&flags.sim_and_save.save, flags.gate.json, sheet, saved)?;
    if flags.gate.json {
        gate::print_json_result(
            gate::run_json_fields(&run.view, saved.as_deref()),
            &run.view.file.checks,
            exit,
        )?;
    }
    progress.metrics.publish_run(|| Some(run.file.clone()));
    progress.metrics.wait_for_final_scrape();
    written.map(|()| exit)
}

/// Reads the plan in a file. If no such file exists, `path` may be the name of a preset.
pub fn load_plan_or_preset(path: &Path) -> Result<Plan> {
    let name = path.to_string_lossy();
    if !path.exists()
        && let Some(plan) = preset_plan(&name)
    {
        return Ok(plan);
    }
    let Some(opened) = files::open_items(path)?.pop() else { bail!("{name} is empty") };
    match opened {
        OpenedItem::Plan(plan) => Ok(plan.with_generated_name_if_unnamed()),
        // A run can be repeated: its file has the plan.
        OpenedItem::Run(run) if run.view.file.source.is_none() => {
            let plan = validate_plan(&run.view.file.plan);
            plan.map_err(|_| anyhow!("{name} is a run whose plan this version of fwit can't run"))
        }
        OpenedItem::Run(_) => bail!("{name} is another tool's run: there is no plan in it"),
        OpenedItem::Experiment(_) => {
            bail!("{name} is an experiment: `fwit experiment {name}` runs it")
        }
    }
}

pub fn run_experiment(flags: &ExperimentFlags) -> Result<ExitOutcome> {
    let file = load_experiment(&flags.file, flags.sim_and_save.sim.as_deref())?;
    check_stdout_conflict(flags.json, &flags.sim_and_save.save)?;
    let faults = ShellFaultInjector::from_flags(&flags.native.fault, &flags.native.undo)?
        .with_timeout(flags.native.fault_timeout);
    let variants = Experiment::from_file(&file)
        .map_err(|problems| files::validation_error("the experiment", &problems))?;
    faults.validate_for_plans(variants.variants.iter().map(|variant| &variant.plan))?;
    check_outputs_writable(
        &flags.sim_and_save.save,
        [&flags.verdict.junit, &flags.verdict.markdown],
    )?;
    let checkpoint = CheckpointFile::new(&flags.sim_and_save.save);
    let (progress, stop) =
        (ProgressReporter::with_metrics_server(&flags.metrics)?, BrowserStopHandle::default());
    let (stop_handle, pending_faults) = (stop.clone(), faults.clone());
    let before_exit = move || pending_faults.undo_all_detached();
    let interrupt = InterruptFlag::install_handler(
        progress.line_printer(),
        move || stop_handle.request_stop(),
        before_exit,
    )?;
    let (file, mut view, browser_outcomes) = if file.base.cluster.sim.is_some() {
        let (file, view) = simulate::run_simulated_experiment(&file, &interrupt, &progress)?;
        (file, view, BrowserOutcomes::default())
    } else if flags.native.native {
        let client_config = NativeClientConfig::new(&flags.native, &flags.browsers)?
            .with_checkpoint(&checkpoint)
            .with_faults(faults);
        let (file, view) = native::run_experiment_natively(
            &file,
            &client_config,
            &|_| Ok(()),
            &interrupt,
            &progress,
        )?;
        (file, view, BrowserOutcomes::default())
    } else {
        let (file, outcomes) =
            browsers::run_experiment_in_browsers(&file, &flags.browsers, &stop, &progress)?;
        let view = fwit_analysis::experiment::analyze_experiment(&file)?;
        (file, view, outcomes)
    };
    progress.finish_and_clear();
    let saved = save_result(
        &flags.sim_and_save.save,
        &checkpoint,
        &run_file_name(&view.name, &view.id),
        &json::to_compact_string(&file),
    );
    let exit = flags
        .verdict
        .apply_gate_to_experiment(&mut view)
        .override_if_interrupted(interrupt.is_interrupted());
    let mut sheet = TerminalTextBuilder::new(terminal::prose_width());
    show::write_experiment(&mut sheet, &view);
    browsers::write_browser_outcomes(&mut sheet, &browser_outcomes);
    let written = flags.verdict.write_reports(&view);
    let saved = print_result(&flags.sim_and_save.save, flags.json, sheet, saved)?;
    written?;
    if flags.json {
        let file = saved.map(|path| path.display().to_string());
        let fields = serde_json::json!({
            "answer": crate::experiment_summary::summary_line(&view),
            "comparisons": view.comparisons,
            "file": file,
        });
        gate::print_json_result(fields, &view.checks, exit)?;
    }
    progress.metrics.publish_variant_totals(&file.variants, &file.periods);
    progress.metrics.wait_for_final_scrape();
    Ok(exit)
}

/// Reads the experiment in a file. A plan becomes the “Sticky or not?” experiment.
fn load_experiment(path: &Path, sim_cluster_name: Option<&str>) -> Result<ExperimentFile> {
    let opened = if path.exists() { files::open_items(path)?.pop() } else { None };
    let mut file = match opened {
        Some(OpenedItem::Experiment(experiment)) if experiment.1.is_benchmark => {
            bail!("{} has no plan: only `fwit ab --load` can repeat it", path.display())
        }
        Some(OpenedItem::Experiment(experiment)) => experiment.0,
        Some(OpenedItem::Run(_)) => bail!("{} is a run, not an experiment", path.display()),
        Some(OpenedItem::Plan(plan)) => stickiness_experiment(&plan),
        None => stickiness_experiment(&load_plan_or_preset(path)?),
    };
    if let Some(name) = sim_cluster_name {
        let base = validate_plan(&file.base)
            .map_err(|_| anyhow!("{} has no valid base plan", path.display()))?;
        file.base = serialization::to_plan_file(&simulate::ensure_simulated_cluster(base, name)?);
    }
    Ok(file)
}

/// Makes sure that all files can be written, before hours of measuring.
pub fn check_outputs_writable(save_flags: &SaveFlags, others: [&Option<PathBuf>; 2]) -> Result<()> {
    let output = save_flags.output.clone().unwrap_or_else(|| PathBuf::from("run.fwit.json"));
    let output = (!save_flags.no_save).then_some(&output);
    output
        .into_iter()
        .chain(others.into_iter().flatten())
        .try_for_each(|path| files::check_writable(path).context("the result cannot be saved"))
}

/// Saves the result where the flags specify. If that fails, saves it in the system's temporary
/// folder and returns an error that says so.
pub fn save_result(
    save_flags: &SaveFlags,
    checkpoint: &CheckpointFile,
    name: &str,
    text: &str,
) -> Result<Option<PathBuf>> {
    if save_flags.no_save {
        return Ok(None);
    }
    let path = save_flags.output.clone().unwrap_or_else(|| PathBuf::from(name));
    if let Err(error) = files::write_result(&path, text) {
        let fallback_path = std::env::temp_dir().join(name);
        files::write_output(&fallback_path, text).context("the result is not saved")?;
        checkpoint.remove();
        bail!("{error:#}. The result is in {} instead", fallback_path.display());
    }
    checkpoint.remove();
    Ok(Some(path).filter(|path| path.as_os_str() != "-"))
}

/// Prints the result and where it is saved, and returns that path. The text goes to standard error
/// if the file or the JSON of `--json` goes to standard output.
///
/// # Errors
/// When the result is not `saved`. It is printed all the same.
pub fn print_result(
    save_flags: &SaveFlags,
    json: bool,
    mut sheet: TerminalTextBuilder,
    saved: Result<Option<PathBuf>>,
) -> Result<Option<PathBuf>> {
    if let Ok(Some(path)) = &saved {
        sheet.add_blank_line();
        let text = match cfg!(feature = "page") {
            true => format!("Saved as {0}. In the page: fwit open {0}", path.display()),
            false => format!("Saved as {}. For charts, drop it on fwit's page.", path.display()),
        };
        sheet.add_paragraph(TerminalTone::Faint, &text);
    }
    if json || save_flags.output.as_deref() == Some(Path::new("-")) {
        terminal::print_stderr_line(sheet.into_text().trim_end());
    } else {
        terminal::print_stdout(&sheet.into_text())?;
    }
    saved
}

/// Evaluates the checks of a saved run.
pub fn evaluate_saved_run_checks(flags: &CheckFlags) -> Result<ExitOutcome> {
    let mut run = files::open_single_run(&flags.run)?;
    let ops: Vec<&str> = run.view.by_op.iter().filter_map(|row| row.op.as_deref()).collect();
    let baselines = BaselineRules::load(&flags.gate, &ops)?;
    let exit = flags.gate.apply_gate_to_run(&baselines, &mut run);
    flags.gate.write_reports(&run)?;
    let list = fwit_view_model::document::lead::checks_summary_note(&run.view.file.checks)
        .context(
            "there is nothing to check: the run's plan has no thresholds, faults or correctness \
             check, and no --fail-on is given",
        )?;
    let mut sheet = TerminalTextBuilder::new(terminal::prose_width());
    show::document::write_blocks(&mut sheet, &[list]);
    baselines.warn_about_plan_mismatch(&run, &mut sheet);
    if flags.gate.json {
        terminal::print_stderr_line(sheet.into_text().trim_end());
        gate::print_json_result(
            gate::run_json_fields(&run.view, Some(&flags.run)),
            &run.view.file.checks,
            exit,
        )?;
    } else {
        terminal::print_stdout(&sheet.into_text())?;
    }
    Ok(exit)
}

/// Rejects `--json` together with `-o -`: standard output must contain only the JSON.
pub fn check_stdout_conflict(json: bool, save_flags: &SaveFlags) -> Result<()> {
    anyhow::ensure!(
        !json || save_flags.output.as_deref() != Some(Path::new("-")),
        "--json and `-o -` both need standard output: name a file for -o"
    );
    Ok(())
}
