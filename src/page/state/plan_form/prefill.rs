//! Fills the form with the plan, the preset, the nodes and the protocol that a link names.

use fwit_page_forms::load::LoadDraft;
use fwit_page_forms::target::{DEFAULT_PROTOCOL, is_local_cluster};
use fwit_plan::plan::{PlanDraft, decode_plan_link, preset_plan};
use fwit_plan::protocol::{SIMULATED_PROTOCOL, built_in_protocol};
use fwit_view_model::page::plan_form::{draft_with_nodes, select_protocol};
use fwit_view_model::page::route::{PlanPrefill, Route};
use leptos::prelude::*;

use super::PlanFormState;
use crate::browser::{location, native_token};
use crate::page::state::NoticeQueue;

impl PlanFormState {
    /// Fills the form with the settings in the URL, and removes them from the URL.
    pub fn apply_url_prefill(self, prefill: &PlanPrefill, notices: NoticeQueue) {
        if prefill.is_empty() {
            return;
        }
        self.load.set(LoadDraft::default());
        match prefill.plan.as_deref().map(decode_plan_link) {
            Some(Ok(plan)) => self.fill_from_plan(&plan),
            Some(Err(problems)) => {
                problems
                    .iter()
                    .for_each(|p| notices.show_error(format!("The plan in the link: {p}")));
            }
            None => {}
        }
        if let Some(name) = &prefill.preset {
            if preset_plan(name).is_some() {
                self.apply_preset(name);
            } else {
                notices.show_error(format!("The link names an unknown preset: “{name}”."));
            }
        }
        prefill.node_problems().into_iter().for_each(|problem| notices.show_error(problem));
        if !prefill.nodes.is_empty() && !prefill.has_too_many_nodes() {
            self.use_linked_nodes(prefill);
        }
        if let Some(name) = &prefill.protocol {
            if built_in_protocol(name).is_some_and(|d| d.name() != SIMULATED_PROTOCOL) {
                self.use_linked_protocol(name);
            } else {
                notices.show_error(format!(
                    "The link names an unknown protocol: “{name}”. Choose one under “Protocol”."
                ));
            }
        }
        if let Ok(plan) = self.draft.with_untracked(PlanDraft::to_plan) {
            self.save_as_last_plan(&plan);
        }
        // CORS does not restrict the native engine, so a stranger's link must not make it send anything.
        if native_token::stored_token().is_some() {
            self.may_probe.set(self.own_link.get_value() == Some(Route::Plan(prefill.clone())));
        } else if prefill.plan.is_some() || !prefill.nodes.is_empty() {
            self.may_probe.set(true);
        }
        location::replace_hash("#/");
    }

    fn use_linked_nodes(self, prefill: &PlanPrefill) {
        self.restore_own_cluster();
        let mut draft = draft_with_nodes(self.draft.get_untracked(), &prefill.nodes);
        for (index, node) in draft.nodes.iter_mut().enumerate() {
            let entry_of =
                |list: &Option<String>| Some(list.as_ref()?.split(',').nth(index)?.into());
            node.raft = entry_of(&prefill.raft);
            node.admin = entry_of(&prefill.admin);
            if let Some(addresses) = prefill.addresses_with_extra_ports(index) {
                let lines: Vec<String> = addresses.iter().map(ToString::to_string).collect();
                node.extra_addresses = lines.join("\n");
            }
        }
        let is_demo = prefill.demo_rtt_ms.is_some() || is_local_cluster(&draft);
        self.load.write().compares_stickiness = is_demo && prefill.plan.is_none();
        let slow_node = draft.nodes.first().filter(|_| prefill.demo_rtt_ms > Some(0));
        self.slow_demo_node.set(slow_node.map(|node| node.url.clone()));
        let protocol =
            if prefill.plan.is_some() { draft.protocol.clone() } else { DEFAULT_PROTOCOL.into() };
        self.replace_draft(draft);
        self.use_linked_protocol(&protocol);
    }

    fn use_linked_protocol(self, name: &str) {
        self.restore_own_cluster();
        self.address_cache.write().clear();
        if self.draft.read_untracked().protocol != name {
            self.edit_draft(|draft| select_protocol(draft, name));
        }
        self.show_nodes_in_box();
    }
}
