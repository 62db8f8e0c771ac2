//! `fwit protocol`: creates a protocol, or a complete plan, from curl commands, a HAR file or an
//! OpenAPI document.

use std::path::PathBuf;

use anyhow::{Context as _, Result, anyhow};
use fwit_page_forms::target::{ProtocolChoice, Target};
use fwit_plan::plan::{PlanDraft, preset_plan, serialization};
use fwit_request_import::{OperationChoice, import_selected_operations, list_openapi_operations};

use crate::files;
use crate::flags::ProtocolImportFlags;
use crate::terminal::{self, TerminalTextBuilder, TerminalTone};

/// Writes the protocol or the plan, and lists the parts of the input that were not imported.
pub fn run_protocol_import(flags: &ProtocolImportFlags) -> Result<()> {
    let text = files::read_text(&flags.file)?;
    let in_file = |error: String| anyhow!("{}: {error}", flags.file.display());
    if flags.list {
        let choices = list_openapi_operations(&text)
            .map_err(in_file)?
            .context("--list needs an OpenAPI document")?;
        let lines = choices.into_iter().map(|OperationChoice { label, id, risk }| {
            let risk = risk.map(|risk| format!("  (off by default: {risk})")).unwrap_or_default();
            format!("{label}  {id}{risk}").trim_end().replace(char::is_control, " ") + "\n"
        });
        return files::write_output(
            &flags.output.clone().unwrap_or_else(|| PathBuf::from("-")),
            &lines.collect::<String>(),
        );
    }
    let imported = import_selected_operations(&text, &flags.only).map_err(in_file)?;
    let json = if flags.plan {
        let mut draft = PlanDraft::from_plan(&preset_plan("quick").context("quick")?);
        let local_nodes = std::mem::take(&mut draft.nodes);
        let mut target = Target { draft, choice: ProtocolChoice::default() };
        target.use_import(&imported);
        let mut draft = target.draft;
        // The notes say which requests need --native.
        draft.native = Some(Default::default());
        // A plan needs nodes. The user can replace these with --nodes.
        if draft.nodes.is_empty() {
            draft.nodes = local_nodes;
        }
        // If all weights are 0, the plan is written for the user to correct.
        draft.mix.iter_mut().for_each(|(_, weight)| *weight = "1".into());
        let mut plan =
            draft.to_plan().map_err(|problems| files::validation_error("the plan", &problems))?;
        // Without a name, each run is named after the load that the plan has at that time.
        plan.name.clear();
        plan.mix = imported
            .file
            .operations
            .iter()
            .map(|spec| (spec.name.clone(), spec.default_weight()))
            .collect();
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
    sheet.add_list_item("-", TerminalTone::Plain, &imported.describe_writes());
    if flags.plan && imported.file.operations.iter().any(|operation| operation.key_from.is_some()) {
        let note =
            "Run it with --verify to check the created items, and with --cleanup to delete them.";
        sheet.add_list_item("-", TerminalTone::Plain, note);
    }
    terminal::print_stderr_line(sheet.into_text().trim_end());
    Ok(())
}
