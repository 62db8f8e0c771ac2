//! `fwit capacity`: finds the highest request rate that stays within a limit.

use anyhow::{Result, anyhow, ensure};
use fwit_engine::load::capacity::CapacityOptions;
use fwit_plan::json;
use fwit_quantities::units::Micros;
use fwit_view_model::library::run_file_name;
use fwit_view_model::run::capacity;

use crate::checkpoint::CheckpointFile;
use crate::exit::ExitOutcome;
use crate::files::LoadedRun;
use crate::flags::CapacityFlags;
use crate::interrupt::InterruptFlag;
use crate::native::NativeClientConfig;
use crate::native_load;
use crate::progress::ProgressReporter;
use crate::targets::Target;
use crate::terminal::{self, TerminalTextBuilder};
use crate::{gate, save, show, simulate};

/// Searches for the capacity, shows the result and saves it.
///
/// # Errors
/// When the limit can't be parsed, no node responds, or the run can't be saved.
pub fn run_capacity_search(mut flags: CapacityFlags) -> Result<ExitOutcome> {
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
    flags.sim_and_save.save.secret_templates = inputs.secret_templates.clone();
    flags.sent.data.from_target = inputs;
    let length = Micros::from_secs(f64::from(flags.time));
    let request = CapacityOptions { limit: flags.limit, at_most: flags.at_most, length };
    let (plan, search) =
        request.prepare_search(plan).map_err(|error| anyhow!("--limit: {error}"))?;
    save::check_outputs_writable(&flags.sim_and_save.save, [&None, &None])?;
    save::check_stdout_conflict(flags.json, &flags.sim_and_save.save)?;
    let checkpoint = CheckpointFile::new(&flags.sim_and_save.save);
    let progress = ProgressReporter::new();
    let interrupt = InterruptFlag::install_handler(progress.line_printer(), || (), || ())?;
    let file = if plan.cluster.sim.is_some() {
        simulate::run_simulated_plan(plan, Some(search), &interrupt, &progress)?
    } else {
        let nodes: Vec<&str> = plan.cluster.nodes.iter().map(|node| node.name.as_str()).collect();
        progress.line_printer()(&capacity::capacity_search_load_warning(
            search.max_rate(),
            &nodes,
            length,
        ));
        let (native, browsers) = flags.sent.into_native_flags();
        native_load::run_plan_natively(
            plan,
            Some(search),
            &NativeClientConfig::new(&native, &browsers)?
                .with_checkpoint(&checkpoint)
                .with_request_log(&flags.log)?,
            &interrupt,
            &progress,
        )?
    };
    progress.finish_and_clear();
    let mut run = LoadedRun::new("the run", file)?;
    flags.policy.apply_waivers(&mut run.view.file.checks);
    let exit = flags
        .policy
        .exit_outcome(&run.view.file.checks)
        .override_if_interrupted(interrupt.is_interrupted());
    let mut sheet = TerminalTextBuilder::new(terminal::prose_width());
    show::write_run(&mut sheet, &run.view, flags.text);
    let name = run_file_name(&run.view.file.name, &run.view.file.id);
    let saved = save::save_result(
        &flags.sim_and_save.save,
        &checkpoint,
        &name,
        &json::to_compact_string(&run.file),
    );
    let result = run.view.file.capacity.as_ref();
    let saved = save::print_result(&flags.sim_and_save.save, flags.json, sheet, saved)?;
    if flags.json {
        let mut fields = gate::run_json_fields(&run.view, saved.as_deref());
        fields["capacity"] = serde_json::json!(result);
        gate::print_json_result(fields, &run.view.file.checks, exit)?;
    }
    Ok(exit)
}
