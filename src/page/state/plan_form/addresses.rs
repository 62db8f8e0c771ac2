//! Keeps the draft's extra addresses and what is known about them in step.

use fwit_engine::diagnostics::connection_check::NodeConnectionCheck;
use fwit_page_forms::extra_addresses::{
    self, AddressSearchOutcome, AddressSearchOutcomes, AddressSearchTrigger,
};
use fwit_plan::plan::{BaseUrl, Plan, PlanDraft};
use leptos::prelude::*;

use super::PlanFormState;

impl PlanFormState {
    /// Returns the plan to use in a search for extra addresses, and tracks it; `None` if no search
    /// is necessary.
    pub fn plan_for_address_search(self, trigger: AddressSearchTrigger) -> Option<Plan> {
        let plan = self.browser_plan()?;
        self.address_cache
            .with(|cache| extra_addresses::probe_plan_for_eligible_nodes(&plan, cache, trigger))
    }

    /// Adds the results of a search for extra addresses.
    pub fn add_found_addresses(
        self,
        trigger: AddressSearchTrigger,
        checks: &[NodeConnectionCheck],
    ) {
        self.update_extra_addresses(|draft, cache| {
            extra_addresses::apply_search_results(draft, cache, trigger, checks);
        });
    }

    /// Adapts the number of extra addresses that the page found to what the plan needs now.
    pub fn fit_extra_addresses_to_plan(self) {
        self.update_extra_addresses(|draft, cache| {
            extra_addresses::adjust_found_address_count(draft, cache);
        });
    }

    pub fn remove_extra_addresses(self) {
        self.update_extra_addresses(extra_addresses::remove_extra_addresses);
    }

    /// Records that the user has edited this node's extra addresses.
    pub fn mark_addresses_user_edited(self, node_url: &str) {
        if let Ok(url) = BaseUrl::parse(node_url) {
            self.address_cache.update(|cache| {
                cache.insert(url, AddressSearchOutcome::ChosenByUser);
            });
        }
    }

    /// Applies `change` to the draft and the address cache. Writes only the signals whose values
    /// changed.
    fn update_extra_addresses(
        self,
        change: impl FnOnce(&mut PlanDraft, &mut AddressSearchOutcomes),
    ) {
        let mut draft = self.draft.get_untracked();
        let mut cache = self.address_cache.get_untracked();
        change(&mut draft, &mut cache);
        if self.draft.with_untracked(|d| *d != draft) {
            self.draft.set(draft);
        }
        if self.address_cache.with_untracked(|b| *b != cache) {
            self.address_cache.set(cache);
        }
    }
}
