//! `fwit run`: runs a load and reports its result.

use std::path::PathBuf;

use anyhow::Result;
use fwit_analysis::run::view::RunEndReason;
use fwit_plan::json;
use fwit_plan::plan::Plan;
use fwit_view_model::document::summary::verdict_blocks;
use fwit_view_model::library::run_file_name;

use crate::browsers::{self, BrowserOutcomes};
use crate::checkpoint::CheckpointFile;
use crate::ci_reports::{CiReports, ReportedResult};
use crate::exit::ExitOutcome;
use crate::files::LoadedRun;
use crate::flags::RunFlags;
use crate::gate::{self, BaselineRules};
use crate::native::NativeClientConfig;
use crate::plan_runner::PlanRunner;
use crate::save::{
    check_outputs_writable, check_stdout_conflict, print_sheet, save_result, saved_path,
    write_saved_path,
};
use crate::targets::{COMPARE_URLS_HINT, Target};
use crate::terminal::{self, TerminalTextBuilder, TerminalTone};
use crate::{part, show};

/// Runs a plan.
///
/// # Errors
/// When the plan can't be read or run, or the result can't be saved.
pub fn run_plan(mut flags: RunFlags, reports: &CiReports) -> Result<ExitOutcome> {
    let Target { plan, inputs } = Target::from_flags(
        &flags.plan,
        &flags.target,
        flags.sim_and_save.sim.as_deref(),
        flags.browsers.key_env.as_deref(),
    )?;
    flags.browsers.data.from_target = inputs;
    let flags = &flags;

    if flags.trial {
        return crate::trial::run_trial(
            plan,
            &NativeClientConfig::new(&flags.native.sender, &flags.browsers)?,
        );
    }
    if flags.plan.len() > 1 && flags.target.protocol.is_none() {
        terminal::print_stderr_line(&format!(
            "The URLs share one load. To compare them, {COMPARE_URLS_HINT}."
        ));
    }

    let baselines = BaselineRules::load(&flags.gate, &operation_and_flow_names(&plan))?;
    if !flags.sweep.vary.is_empty() || flags.sweep.repeat.is_some() {
        return crate::sweep::run_sweep(&plan, flags, &baselines, reports);
    }
    run_once(plan, flags, &baselines, reports)
}

fn operation_and_flow_names(plan: &Plan) -> Vec<&str> {
    let protocol = &plan.cluster.protocol;
    let operations = protocol.operations().iter().map(|op| op.name.as_str());
    operations.chain(protocol.flows().iter().map(|flow| flow.name.as_str())).collect()
}

/// Runs the plan, then saves, evaluates and prints the result.
fn run_once(
    plan: Plan,
    flags: &RunFlags,
    baselines: &BaselineRules,
    reports: &CiReports,
) -> Result<ExitOutcome> {
    let save_flags = &flags.sim_and_save.save;
    check_stdout_conflict(flags.gate.json, save_flags)?;
    check_outputs_writable(save_flags, flags.gate.report_paths())?;
    let runner = PlanRunner::new(flags, &[&plan])?;
    let checkpoint = CheckpointFile::new(save_flags);
    let PlanRunner { progress, interrupt, .. } = &runner;
    if let Some(warning) = baselines.short_run_warning(plan.load.duration) {
        progress.print_line(&warning);
    }

    let (file, browser_outcomes) = runner.run(plan, &checkpoint)?;
    progress.finish_and_clear();

    let mut run = LoadedRun::new("the run", file);
    let name = run_file_name(&run.view.file.name, &run.view.file.id);
    let saved = save_result(save_flags, &checkpoint, &name, &json::to_compact_string(&run.file));
    let is_interrupted = interrupt.is_interrupted() && run.view.file.ended == RunEndReason::Stopped;
    let exit =
        flags.gate.apply_gate_to_run(baselines, &mut run).override_if_interrupted(is_interrupted);

    // The result is printed even if a file could not be written.
    let sheet = result_text(&run, flags, baselines, &browser_outcomes, &saved);
    reports.set_result(ReportedResult::from_run(
        &run,
        baselines,
        gate::run_json_fields(&run.view, saved_path(&saved)),
    )?);
    print_sheet(save_flags, flags.gate.json, sheet)?;
    saved?;
    progress.metrics.publish_finished_run(&run.file);
    progress.metrics.wait_for_final_scrape();
    Ok(exit)
}

/// The figures, the warnings, where the run is saved, and last the verdict.
fn result_text(
    run: &LoadedRun,
    flags: &RunFlags,
    baselines: &BaselineRules,
    browser_outcomes: &BrowserOutcomes,
    saved: &Result<Option<PathBuf>>,
) -> TerminalTextBuilder {
    let mut sheet = TerminalTextBuilder::new(terminal::prose_width());
    if flags.text.details {
        show::write_run(&mut sheet, &run.view, flags.text);
    } else {
        show::write_run_summary(&mut sheet, &run.view);
    }

    browsers::write_browser_outcomes(&mut sheet, browser_outcomes);
    baselines.warn_about_plan_mismatch(run, &mut sheet);
    if matches!(saved, Ok(Some(_)))
        && flags.text.details
        && let Some(reason) = gate::unusable_baseline_reason(run)
    {
        sheet.add_blank_line();
        sheet.add_paragraph(TerminalTone::Faint, &format!("Not usable as --baseline: {reason}"));
    }

    sheet.add_blank_line();
    write_saved_path(&mut sheet, saved);
    for line in part::describe_result(&run.file) {
        sheet.add_paragraph(TerminalTone::Plain, &line);
    }

    sheet.add_blank_line();
    show::write_blocks(&mut sheet, &verdict_blocks(&run.view));
    sheet
}
