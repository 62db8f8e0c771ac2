//! `fwit protocol`: creates a protocol, or a complete plan, from curl commands, a HAR file or an
//! OpenAPI document.

use std::path::PathBuf;

use anyhow::{Context as _, Result, anyhow};
use fwit_page_forms::protocol::import_protocol_into_draft;
use fwit_plan::plan::{PlanDraft, preset_plan, serialization};
use fwit_plan::protocol::import::import_protocol;

use crate::files;
use crate::flags::ProtocolImportFlags;
use crate::terminal::{self, TerminalTextBuilder, TerminalTone};

/// Writes the protocol or the plan, and lists the parts of the input that were not imported.
pub fn run_protocol_import(flags: &ProtocolImportFlags) -> Result<()> {
    let text = files::read_text(&flags.file)?;
    let imported =
        import_protocol(&text).map_err(|error| anyhow!("{}: {error}", flags.file.display()))?;
    let json = if flags.plan {
        let mut draft = PlanDraft::from_plan(&preset_plan("quick").context("quick")?);
        import_protocol_into_draft(&mut draft, &text).map_err(|error| anyhow!(error))?;
        let mut plan =
            draft.to_plan().map_err(|problems| files::validation_error("the plan", &problems))?;
        // Without a name, each run is named after the load that the plan has at that time.
        plan.name.clear();
        serialization::plan_to_json(&plan)
    } else {
        fwit_plan::json::to_pretty_string(&imported.file)
    };
    files::write_output(
        &flags.output.clone().unwrap_or_else(|| PathBuf::from("-")),
        &(json + "\n"),
    )?;
    let mut sheet = TerminalTextBuilder::new(terminal::prose_width());
    for note in &imported.notes {
        sheet.add_list_item("-", TerminalTone::Plain, note);
    }
    if flags.plan && imported.file.operations.len() > 1 {
        let note = "All operations have the same weight. Edit “mix” before you run the plan, and \
                    remove operations that change the cluster's configuration or delete real data.";
        sheet.add_list_item("-", TerminalTone::Plain, note);
    }
    terminal::print_stderr_line(sheet.into_text().trim_end());
    Ok(())
}
