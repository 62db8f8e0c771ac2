//! `fwit protocol`: a protocol, or a whole plan, made from curl commands, a HAR file or an OpenAPI
//! document.

use std::path::PathBuf;

use anyhow::{Context as _, Result, anyhow};
use fwit_form::protocol::import_into;
use fwit_model::plan::{PlanDraft, preset, wire};
use fwit_model::protocol::import::import;

use crate::files;
use crate::flags::ProtocolFlags;
use crate::terminal::{self, Sheet, Tone};

/// Writes the protocol or the plan, and lists what was left out of the text.
pub fn carry_out(flags: &ProtocolFlags) -> Result<()> {
    let text = files::text(&flags.file)?;
    let imported = import(&text).map_err(|why| anyhow!("{}: {why}", flags.file.display()))?;
    let json = if flags.plan {
        let mut draft = PlanDraft::from_plan(&preset("quick").context("quick")?);
        import_into(&mut draft, &text).map_err(|why| anyhow!(why))?;
        let mut plan = draft.plan().map_err(|all| files::mistakes("the plan", &all))?;
        // Each run then gets a name that describes the load as it is by then.
        plan.name.clear();
        wire::to_json(&plan)
    } else {
        fwit_model::json::pretty(&imported.file)
    };
    files::write(&flags.output.clone().unwrap_or_else(|| PathBuf::from("-")), &(json + "\n"))?;
    let mut sheet = Sheet::new(terminal::width());
    for note in &imported.notes {
        sheet.item("-", Tone::Plain, note);
    }
    if flags.plan && imported.file.operations.len() > 1 {
        let note = "All operations have the same weight. Edit “mix” before you run the plan, and \
                    remove operations that change the cluster's configuration or delete real data.";
        sheet.item("-", Tone::Plain, note);
    }
    terminal::tell(sheet.text().trim_end());
    Ok(())
}
