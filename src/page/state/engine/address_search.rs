//! Queues the searches for extra addresses, which the worker runs one at a time.

use fwit_engine::diagnostics::connection_check::NodeConnectionCheck;
use fwit_plan::plan::{Plan, serialization};
use fwit_worker_protocol::FindAddresses;
use leptos::prelude::*;

use super::{EngineClient, EngineClientInner};

/// Called with the probe results of a search for extra addresses.
pub(super) type AddressSearchCallback = Box<dyn FnOnce(&[NodeConnectionCheck])>;

/// A running or queued search for extra addresses.
pub(super) struct AddressSearch {
    /// `None` after it was sent.
    request: Option<FindAddresses>,
    on_done: AddressSearchCallback,
}

impl EngineClient {
    /// Probes for about a second which of a plan's extra addresses reach its nodes. Searches run
    /// one at a time. `on_done` is called once with the results.
    pub fn search_extra_addresses(
        self,
        probe_plan: &Plan,
        api_key: Option<String>,
        on_done: AddressSearchCallback,
    ) {
        let request = FindAddresses { plan_json: serialization::plan_to_json(probe_plan), api_key };
        let was_idle = self.inner.try_update_value(|inner| {
            inner.address_searches.push_back(AddressSearch { request: Some(request), on_done });
            inner.address_searches.len() == 1
        });
        self.update_searching_signal();
        if was_idle == Some(true) {
            self.start_next_address_search();
        }
    }

    fn update_searching_signal(self) {
        let is_searching = self.inner.with_value(|inner| !inner.address_searches.is_empty());
        if self.is_searching_addresses.get_untracked() != is_searching {
            self.is_searching_addresses.set(is_searching);
        }
    }

    /// Starts the oldest queued search.
    fn start_next_address_search(self) {
        let next = |inner: &mut EngineClientInner| {
            inner.address_searches.front_mut().and_then(|search| search.request.take())
        };
        let Some(request) = self.inner.try_update_value(next).flatten() else { return };
        self.send_request(request, move |result| {
            let finished =
                self.inner.try_update_value(|inner| inner.address_searches.pop_front()).flatten();
            self.update_searching_signal();
            self.start_next_address_search();
            if let Some(AddressSearch { on_done, .. }) = finished {
                on_done(&result.unwrap_or_default());
            }
        });
    }
}
