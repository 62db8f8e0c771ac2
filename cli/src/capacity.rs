//! `fwit capacity`: finds the highest request rate that stays within a limit.

use anyhow::{Result, anyhow, ensure};
use fwit_engine::load::capacity::{CapacityOptions, CapacitySearch};
use fwit_plan::json;
use fwit_plan::plan::Plan;
use fwit_quantities::units::Micros;
use fwit_run_file::format::RunFile;
use fwit_view_model::library::run_file_name;
use fwit_view_model::run::capacity;

use crate::checkpoint::CheckpointFile;
use crate::ci_reports::{CiReports, ReportedResult};
use crate::exit::ExitOutcome;
use crate::files::LoadedRun;
use crate::flags::{CapacityFlags, ReportPaths};
use crate::interrupt::InterruptFlag;
use crate::native::NativeClientConfig;
use crate::progress::ProgressReporter;
use crate::targets::Target;
use crate::terminal::{self, TerminalTextBuilder};
use crate::{gate, native_load, save, show, simulate};

/// Searches for the capacity, shows the result and saves it.
///
/// # Errors
/// When the limit can't be parsed, no node responds, or the run can't be saved.
pub fn run_capacity_search(mut flags: CapacityFlags, reports: &CiReports) -> Result<ExitOutcome> {
    ensure!(
        flags.target.duration.is_none() && flags.target.requests.is_none(),
        "a capacity search ends when it has found the rate: limit its length with --time"
    );
    if !flags.target.threshold.is_empty() {
        terminal::print_stderr_line(
            "A capacity search skips --threshold. Its limit is set with --limit.",
        );
    }

    let Target { plan, inputs } = Target::from_flags(
        &flags.plan,
        &flags.target,
        flags.sim_and_save.sim.as_deref(),
        flags.sent.key_env.as_deref(),
    )?;
    flags.sent.data.from_target = inputs;
    let options = CapacityOptions {
        limit: flags.limit.clone(),
        at_most: flags.at_most,
        length: search_length(&flags),
    };
    let (plan, search) =
        options.prepare_search(plan).map_err(|error| anyhow!("--limit: {error}"))?;
    save::check_outputs_writable(&flags.sim_and_save.save, ReportPaths::default())?;
    save::check_stdout_conflict(flags.json, &flags.sim_and_save.save)?;

    let checkpoint = CheckpointFile::new(&flags.sim_and_save.save);
    let progress = ProgressReporter::new();
    let interrupt = InterruptFlag::install_handler(progress.line_printer(), || (), || ())?;
    let file = if plan.cluster.sim.is_some() {
        simulate::run_simulated_plan(plan, Some(search), &interrupt, &progress)?
    } else {
        search_natively(plan, search, &mut flags, &checkpoint, &interrupt, &progress)?
    };
    progress.finish_and_clear();
    report_result(file, &flags, &checkpoint, &interrupt, reports)
}

fn search_length(flags: &CapacityFlags) -> Micros {
    Micros::from_secs(f64::from(flags.time))
}

fn search_natively(
    plan: Plan,
    search: CapacitySearch,
    flags: &mut CapacityFlags,
    checkpoint: &CheckpointFile,
    interrupt: &InterruptFlag,
    progress: &ProgressReporter,
) -> Result<RunFile> {
    let nodes: Vec<&str> = plan.cluster.nodes.iter().map(|node| node.name.as_str()).collect();
    let warning = capacity::capacity_search_load_warning(
        search.max_rate(),
        search.unit(),
        &nodes,
        search_length(flags),
    );
    progress.print_line(&warning);

    // Taken, because the data files in them can be large.
    let (native, browsers) = std::mem::take(&mut flags.sent).into_native_flags();
    let config = NativeClientConfig::new(&native, &browsers)?
        .with_checkpoint(checkpoint)
        .with_request_log(&flags.log)?;
    native_load::run_plan_natively(plan, Some(search), &config, interrupt, progress)
}

/// Evaluates, saves and prints the search's run.
fn report_result(
    file: RunFile,
    flags: &CapacityFlags,
    checkpoint: &CheckpointFile,
    interrupt: &InterruptFlag,
    reports: &CiReports,
) -> Result<ExitOutcome> {
    let mut run = LoadedRun::new("the run", file);
    flags.policy.apply_waivers(&mut run.view.file.checks);
    let checks = &run.view.file.checks;
    let exit =
        flags.policy.exit_outcome(checks).override_if_interrupted(interrupt.is_interrupted());

    let mut sheet = TerminalTextBuilder::new(terminal::prose_width());
    show::write_run(&mut sheet, &run.view, flags.text);
    let save_flags = &flags.sim_and_save.save;
    let name = run_file_name(&run.view.file.name, &run.view.file.id);
    let saved =
        save::save_result(save_flags, checkpoint, &name, &json::to_compact_string(&run.file));
    let mut fields = gate::run_json_fields(&run.view, save::saved_path(&saved));
    fields["capacity"] = serde_json::json!(run.view.file.capacity);
    reports.set_result(ReportedResult::from_json(checks, fields));
    save::print_result(save_flags, flags.json, sheet, saved)?;
    Ok(exit)
}
