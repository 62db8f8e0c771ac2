//! Checks that the nodes can be used before a load starts.

use fwit_page_forms::node_list::NodeProbeState;
use fwit_plan::plan::PlanDraft;
use leptos::prelude::*;

use super::{extra_addresses, network_access, node_status};
use crate::page::actions::PageActions;

/// Gets the browser's permission and probes the nodes of `drafts`, or else of the form. If one can't
/// be used, asks first, because its errors would affect all metrics. `start` gets the names of the
/// nodes to leave out.
pub async fn check_nodes_then(
    actions: PageActions,
    drafts: Option<Vec<PlanDraft>>,
    start: impl Fn(Vec<String>) + Clone + Send + Sync + 'static,
) {
    let PageActions { plan_form: form, engine, notices, .. } = actions;
    let is_form = drafts.is_none();
    let drafts = drafts.unwrap_or_else(|| vec![form.draft.get_untracked()]);
    for draft in &drafts {
        if !network_access::ensure_network_access(draft, notices).await {
            return;
        }
        if is_form {
            extra_addresses::find_addresses_before_start(form, engine, notices).await;
        }
        node_status::probe_nodes(form, engine, draft, |state| state != Some(NodeProbeState::Ready))
            .await;
    }
    let statuses = form.node_statuses.get_untracked();
    let Some((draft, problem)) =
        drafts.iter().find_map(|draft| Some((draft, statuses.describe_problems(draft)?)))
    else {
        return start(Vec::new());
    };
    let choice = |label: &str, without: Vec<String>| {
        let start = start.clone();
        (label.to_string(), Callback::new(move |()| start(without.clone())))
    };
    let unusable = statuses.node_names_in_state(draft, NodeProbeState::Unusable);
    let can_leave_out = is_form && (1..draft.nodes.len()).contains(&unusable.len());
    let mut choices = Vec::from_iter(
        can_leave_out.then(|| choice(&format!("Start without {}", unusable.join(", ")), unusable)),
    );
    choices.extend([choice("Start anyway", Vec::new()), ("Cancel".into(), Callback::new(|()| {}))]);
    notices.show_question(format!("{problem} Starting anyway sends the whole load."), choices);
}
