//! The choice between the browser and the native engine. Simulations, and all work that sends no
//! request, stay in the browser.

use fwit_plan::plan::Plan;
use fwit_worker_protocol::WorkerQuery;
use leptos::prelude::*;

use super::{ConnectionCheckState, EngineClient, TrialState};
use crate::browser::{native_token, prefs};

const PREFERS_BROWSER_KEY: &str = "prefers-browser";

pub(super) fn stored_browser_preference() -> bool {
    prefs::get_session_value(PREFERS_BROWSER_KEY)
        .is_some_and(|value| Some(value) == native_token::stored_token())
}

impl EngineClient {
    /// Tracks the choice.
    pub fn sends_natively(self) -> bool {
        self.native.read().is_some() && !self.prefers_browser.get()
    }

    pub fn runs_natively(self, plan: &Plan) -> bool {
        plan.cluster.sim.is_none() && untrack(|| self.sends_natively())
    }

    /// The choice lasts as long as the token, so a new process is preselected again.
    pub fn select_engine(self, is_native: bool) {
        let token = native_token::stored_token().filter(|_| !is_native);
        prefs::set_session_value(PREFERS_BROWSER_KEY, &token.unwrap_or_default());
        self.prefers_browser.set(!is_native);
        self.check.set(ConnectionCheckState::NotStarted);
        self.trial.set(TrialState::NotStarted);
    }

    /// Like [`EngineClient::send_request`], for a request that contacts the nodes.
    pub fn send_to_selected_engine<Q: WorkerQuery + 'static>(
        self,
        request: Q,
        on_response: impl FnOnce(Result<Q::Reply, String>) + 'static,
    ) {
        if !untrack(|| self.sends_natively()) {
            return self.send_request(request, on_response);
        }
        let response = self.native_link().send_request(request);
        leptos::task::spawn_local(async move { on_response(response.await) });
    }
}
