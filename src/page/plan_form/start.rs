//! Starts a run from the plan form: network permission, extra addresses, node status, and a
//! confirmation if nodes are unavailable.

use leptos::prelude::*;

use super::action_bar::check_connections;
use super::start_prompt::{StartPromptChoice, StartPromptState, UnavailableNodes};
use super::{extra_addresses, network_access, node_status, plan_or_show_problems};
use crate::browser::document;
use crate::page::actions::PageActions;
use crate::page::state::{EngineClient, NoticeQueue, PastedText, PlanFormState};
use fwit_page_forms::node_list::{NodeProbeState, format_node_list};

/// Handles the form's Start button and the answers to its confirmation prompt.
#[derive(Clone, Copy)]
pub(super) struct RunStarter {
    form: PlanFormState,
    engine: EngineClient,
    notices: NoticeQueue,
    actions: PageActions,
    pub(super) prompt: StartPromptState,
    /// Ignores further clicks during the preparation. It is disposed with the form's view.
    is_preparing: StoredValue<bool>,
    waits_for_import: StoredValue<bool>,
}

impl RunStarter {
    /// Must be called in the form's component.
    pub(super) fn new() -> RunStarter {
        let starter = RunStarter {
            form: expect_context(),
            engine: expect_context(),
            notices: expect_context(),
            actions: expect_context(),
            prompt: StartPromptState::new(),
            is_preparing: StoredValue::new(false),
            waits_for_import: StoredValue::new(false),
        };
        starter.dismiss_prompt_on_change();
        starter.submit_after_import();
        starter
    }

    /// Closes the prompt when the nodes, the protocol or the key change.
    fn dismiss_prompt_on_change(self) {
        let inputs = Memo::new(move |_| {
            let draft = self.form.draft.read();
            (format_node_list(&draft.nodes), draft.protocol.clone(), self.form.api_key.get())
        });
        Effect::new(move |_| {
            // A memo tracks its sources only after it has been read.
            inputs.with(|_| ());
            self.prompt.dismiss();
        });
    }

    /// Starts when the text that was pasted just before Start is imported.
    fn submit_after_import(self) {
        Effect::new(move |_| {
            let is_importing = self.form.pasted_text.get() == PastedText::Importing;
            if !is_importing && self.waits_for_import.get_value() {
                self.waits_for_import.set_value(false);
                untrack(|| self.submit());
            }
        });
    }

    pub(super) fn submit(self) {
        if self.form.pasted_text.get_untracked() == PastedText::Importing {
            return self.waits_for_import.set_value(true);
        }
        if plan_or_show_problems(self.form).is_none() || self.is_preparing.get_value() {
            return;
        }
        self.is_preparing.set_value(true);
        leptos::task::spawn_local(async move {
            let may_start = self.check_access_and_probe_nodes().await;
            // The value can't be set if the user has left the form in the meantime.
            let is_form_shown = self.is_preparing.try_set_value(false).is_none();
            if may_start && is_form_shown {
                self.start_or_ask_confirmation();
            }
        });
    }

    /// Finds extra addresses and the nodes' status. Returns `false` if the browser blocks the
    /// nodes.
    async fn check_access_and_probe_nodes(self) -> bool {
        let RunStarter { form, engine, notices, .. } = self;
        if !network_access::ensure_network_access(form, notices).await {
            return false;
        }
        extra_addresses::find_addresses_before_start(form, engine, notices).await;
        let is_not_ready = |state| state != Some(NodeProbeState::Ready);
        node_status::probe_nodes(form, engine, form.entered_api_key(), is_not_ready).await;
        form.may_probe.set(true);
        true
    }

    /// Asks for confirmation if a node is unavailable, because its errors would affect all metrics.
    fn start_or_ask_confirmation(self) {
        let draft = self.form.draft.get_untracked();
        let names =
            |state| self.form.node_statuses.read_untracked().node_names_in_state(&draft, state);
        let (needing_key, unresponsive) =
            (names(NodeProbeState::NeedsKey), names(NodeProbeState::Unusable));
        if !needing_key.is_empty() {
            self.prompt.show_prompt(UnavailableNodes::NeedKey(needing_key));
        } else if unresponsive.is_empty() {
            self.start_run();
        } else if unresponsive.len() == draft.nodes.len() {
            self.prompt.show_prompt(UnavailableNodes::All);
        } else {
            self.prompt.show_prompt(UnavailableNodes::Some(unresponsive));
        }
    }

    pub(super) fn handle_prompt_choice(self, choice: StartPromptChoice) {
        match choice {
            StartPromptChoice::StartWithout(nodes) => {
                if !nodes.is_empty() {
                    self.form.remove_nodes_by_name(&nodes);
                }
                self.start_run();
            }
            StartPromptChoice::CheckConnections => check_connections(self.form, self.engine),
            StartPromptChoice::EnterKey => document::reveal_and_focus("f-api-key"),
        }
    }

    fn start_run(self) {
        let Some(plan) = plan_or_show_problems(self.form) else { return };
        self.form.save_as_last_plan(&plan);
        let sweep = self.form.sweep.read_untracked().plan_runs(
            &self.form.draft.read_untracked(),
            &plan,
            js_sys::Math::random().to_bits(),
        );
        let started = match sweep {
            Some(runs) => {
                runs.and_then(|runs| self.actions.start_sweep(runs, self.form.entered_api_key()))
            }
            None => self.actions.start_run(plan, self.form.entered_api_key(), None, false),
        };
        self.notices.ok_or_show_error(started);
    }
}
