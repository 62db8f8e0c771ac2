//! The terminal text at the end of `fwit run`.

use std::path::PathBuf;

use anyhow::Result;
use fwit_view_model::document::summary::verdict_blocks;

use crate::browsers::{self, BrowserOutcomes};
use crate::files::LoadedRun;
use crate::flags::RunFlags;
use crate::gate::{self, BaselineRules};
use crate::save::write_saved_path;
use crate::terminal::{self, TerminalTextBuilder, TerminalTone};
use crate::{part, show};

/// The figures, the warnings, where the run is saved, and last the verdict.
pub fn result_text(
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
    show::document::write_blocks(&mut sheet, &verdict_blocks(&run.view));
    sheet
}
