//! Builds a whole plan around an imported protocol.

use anyhow::{Context as _, Result};
use fwit_page_forms::target::{ProtocolChoice, Target};
use fwit_plan::plan::{Plan, PlanDraft, preset_plan};
use fwit_request_import::ImportedProtocol;

use crate::validation::validation_error;

/// The default plan with the imported protocol. Adds a note if it has to choose the nodes.
pub fn plan_for_import(imported: &mut ImportedProtocol) -> Result<Plan> {
    let mut draft = PlanDraft::from_plan(&preset_plan("quick").context("quick")?);
    let local_nodes = std::mem::take(&mut draft.nodes);
    let mut target = Target { draft, choice: ProtocolChoice::default() };
    target.use_import(imported);
    let mut draft = target.draft;

    // The notes say which requests need --native.
    draft.native = Some(Default::default());
    // A plan needs nodes. The user can replace these with --nodes.
    if draft.nodes.is_empty() {
        let urls = Vec::from_iter(local_nodes.iter().map(|node| node.url.as_str())).join(", ");
        imported.notes.push(format!("The file names no server, so the plan has the nodes of fwit's local cluster: {urls}. Replace them with --nodes."));
        draft.nodes = local_nodes;
    }
    // If all weights are 0, the plan is written for the user to correct.
    if draft.mix.iter().all(|(_, weight)| weight == "0") {
        draft.mix.iter_mut().for_each(|(_, weight)| *weight = "1".into());
    }

    let mut plan = draft.to_plan().map_err(|problems| validation_error("the plan", &problems))?;
    // Without a name, each run is named after the load that the plan has at that time.
    plan.name.clear();
    plan.mix = imported.file.default_mix().into_iter().collect();
    Ok(plan)
}
