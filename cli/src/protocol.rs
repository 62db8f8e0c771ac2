//! `fwit protocol`: creates a protocol, or a complete plan, from curl commands, a HAR file or an
//! OpenAPI document.

use std::collections::BTreeMap;

use anyhow::{Context as _, Result, anyhow};
use fwit_page_forms::target::Target;
use fwit_plan::plan::{NodeEntry, Plan, default_nodes, serialization};
use fwit_plan::protocol::file::ProtocolFile;
use fwit_plan::protocol::{CUSTOM_PROTOCOL, CleanupRule, compile_protocol};
use fwit_request_import::{
    ImportOptions, ImportedProtocol, OperationChoice, RequestOrder, import_requests,
    list_openapi_operations,
};

use crate::flags::ProtocolImportFlags;
use crate::terminal::{self, TerminalTextBuilder, TerminalTone};
use crate::validation::validation_error;
use crate::{files, progress};

const ALLOW_STEP_ADVICE: &str = "To send a step that is off, check its request, and import again with --allow-step NAME, or --allow-step all.";

/// Writes the protocol or the plan, and lists the parts of the input that were not imported.
pub fn run_protocol_import(flags: &ProtocolImportFlags) -> Result<()> {
    let text = files::read_text(&flags.file)?;
    let in_file = |error: String| anyhow!("{}: {error}", flags.file.display());
    if flags.list {
        let choices = list_openapi_operations(&text)
            .map_err(in_file)?
            .context("--list needs an OpenAPI document")?;
        return files::write_to_file_or_stdout(flags.output.as_deref(), &list_operations(choices));
    }

    let order = if flags.flow { RequestOrder::Kept } else { RequestOrder::Ignored };
    let options = ImportOptions { only: flags.only.clone(), order, ..ImportOptions::default() };
    let mut imported = import_requests(&text, &options).map_err(in_file)?;
    for name in &flags.allow_step {
        imported.allow_step(name).map_err(|problem| anyhow!("--allow-step: {problem}"))?;
    }
    let mut about_steps = imported.describe_switched_steps();
    about_steps.extend(imported.has_step_that_is_off().then(|| ALLOW_STEP_ADVICE.into()));
    if flags.flow && !imported.has_step_that_is_on() {
        return Err(in_file(format!("All steps are off. {}", about_steps.join(" "))));
    }

    let is_plan = flags.plan || flags.yaml;
    let text = if is_plan {
        let plan = plan_for_import(&mut imported)?;
        progress::warn_of_literal_secrets(&plan, &[]);
        if flags.yaml {
            plan.to_document().to_yaml()
        } else {
            serialization::plan_to_json(&plan) + "\n"
        }
    } else {
        fwit_plan::json::to_pretty_string(&imported.file) + "\n"
    };
    files::write_to_file_or_stdout(flags.output.as_deref(), &text)?;

    let mut sheet = TerminalTextBuilder::new(terminal::prose_width());
    for note in imported.notes.iter().chain(&about_steps) {
        sheet.add_list_item("-", TerminalTone::Plain, note);
    }
    sheet.add_list_item("-", TerminalTone::Plain, &imported.describe_writes());
    if let Some(advice) = advise_flags(&imported.file).filter(|_| is_plan) {
        sheet.add_list_item("-", TerminalTone::Plain, advice);
    }
    terminal::print_stderr_line(sheet.into_text().trim_end());
    Ok(())
}

/// One line for each operation.
fn list_operations(choices: Vec<OperationChoice>) -> String {
    let mut list = String::new();
    for OperationChoice { label, id, risk } in choices {
        let risk = risk.map(|risk| format!("  (off by default: {risk})")).unwrap_or_default();
        list += &format!("{label}  {id}{risk}").trim_end().replace(char::is_control, " ");
        list.push('\n');
    }
    list
}

/// The flags that check and delete the items that the protocol creates.
fn advise_flags(file: &ProtocolFile) -> Option<&'static str> {
    let protocol = compile_protocol(CUSTOM_PROTOCOL, file.clone()).ok()?;
    let has_ids = file.operations.iter().any(|operation| operation.key_from.is_some());
    let mut creates = protocol.operations().iter().filter(|operation| operation.fills_pool);
    let can_delete = creates.any(|create| matches!(create.cleanup, CleanupRule::DeleteWith(_)));
    match (has_ids, can_delete) {
        (true, true) => Some(
            "Run it with --verify to check the created items, and with --cleanup to delete them.",
        ),
        (true, false) => {
            Some("Run it with --verify to check the created items. No operation deletes them.")
        }
        (false, true) => {
            Some("Run it with --cleanup to delete what unfinished passes have created.")
        }
        (false, false) => None,
    }
}

/// The plan that the page makes of the same import. Adds a note if it has to choose the nodes.
fn plan_for_import(imported: &mut ImportedProtocol) -> Result<Plan> {
    let mut target = Target::for_new_test();
    target.use_import(imported).map_err(anyhow::Error::msg)?;
    let mut draft = target.draft;

    // The notes say which requests need --native.
    draft.native = Some(Default::default());
    // A plan needs nodes. The user can replace these with --nodes.
    if draft.nodes().is_empty() {
        let urls = Vec::from_iter(default_nodes().iter().map(|node| node.url.to_string()));
        imported.notes.push(format!("The file names no server, so the plan has the nodes of fwit's local cluster: {}. Replace them with --nodes.", urls.join(", ")));
        draft.edit_nodes(|nodes| nodes.extend(urls.iter().map(|url| NodeEntry::new("", url))));
    }
    // If all weights are 0, the plan is written for the user to correct.
    let weights = draft.file().weights();
    let is_off = weights.iter().all(|(_, weight)| *weight == 0);
    if is_off {
        draft.set("mix", BTreeMap::from_iter(weights.iter().map(|(name, _)| (name, 1))));
    }

    let mut plan = draft.to_plan().map_err(|problems| validation_error("the plan", &problems))?;
    // Without a name, each run is named after the load that the plan has at that time.
    plan.name.clear();
    if is_off {
        plan.mix = weights;
    }
    Ok(plan)
}
