//! `fwit check`: evaluates the checks of a saved run.

use std::path::PathBuf;

use anyhow::{Result, bail};
use fwit_view_model::document::run::checks_summary_note;
use fwit_view_model::document::summary::{health_warning, verdict_blocks};
use fwit_view_model::document::{Block, TextStyle, part_blocks};

use crate::ci_reports::{CiReports, ReportedResult};
use crate::exit::ExitOutcome;
use crate::flags::CheckFlags;
use crate::gate::{self, BaselineRules};
use crate::terminal::{self, TerminalTextBuilder};
use crate::{opened_runs, show};

/// Evaluates the checks of a saved run.
pub fn evaluate_saved_run_checks(flags: &CheckFlags, reports: &CiReports) -> Result<ExitOutcome> {
    let mut run = opened_runs::open_single_run(&flags.run)?;
    let ops: Vec<&str> =
        run.view.by_op.iter().chain(&run.view.flows).filter_map(|row| row.op.as_deref()).collect();
    let baselines = BaselineRules::load(&flags.gate, &ops)?;
    let exit = flags.gate.apply_gate_to_run(&baselines, &mut run);
    let fields = gate::run_json_fields(&run.view, flags.run.first().map(PathBuf::as_path));
    reports.set_result(ReportedResult::from_run(&run, &baselines, fields)?);
    let mut blocks = part_blocks(&run.view);
    // The table of the parts marks them without a reason.
    let reason = health_warning(&run.view).filter(|_| run.file.joined.is_some());
    blocks.extend(reason.map(|line| Block::Text(TextStyle::Warning, line)));
    match checks_summary_note(&run.view.file.checks) {
        Some(list) => blocks.push(list),
        // That all parts are there is a result in itself.
        None if run.file.joined.is_some() => blocks.extend(verdict_blocks(&run.view)),
        None => bail!(
            "there is nothing to check: the run's plan has no thresholds, faults or correctness \
             check, and no --fail-on is given"
        ),
    }
    let mut sheet = TerminalTextBuilder::new(terminal::prose_width());
    show::write_blocks(&mut sheet, &blocks);
    baselines.warn_about_plan_mismatch(&run, &mut sheet);
    if flags.gate.json {
        terminal::print_stderr_line(sheet.into_text().trim_end());
    } else {
        terminal::print_stdout(&sheet.into_text())?;
    }
    Ok(exit)
}
