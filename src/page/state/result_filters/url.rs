//! Mirrors a result's filters in the URL without adding history entries, so that a reload, the back
//! button and a link show the same view.

use fwit_view_model::page::view_state::ResultViewState;
use gloo_timers::callback::Timeout;
use leptos::prelude::*;

use super::ResultFilters;
use crate::browser::listener::EventListener;
use crate::browser::location;

/// Debounce delay for URL updates. Browsers reject hundreds of updates in a row, which a drag would
/// cause.
const URL_DEBOUNCE_MS: u32 = 250;

/// The part of a URL fragment that identifies a view. A comparison stays while its runs change.
fn view_path_of(hash: &str) -> &str {
    const COMPARISON: &str = "#/compare/";
    if hash.starts_with(COMPARISON) {
        COMPARISON
    } else {
        hash.split('?').next().unwrap_or_default()
    }
}

impl ResultFilters {
    /// Reads the filters from the URL, and keeps the two in sync as long as the calling view
    /// exists.
    pub fn synced_with_url() -> ResultFilters {
        let filters = ResultFilters::unset();
        filters.apply_view_state(ResultViewState::from_fragment(&location::location_hash()));
        let view_path = view_path_of(&location::location_hash()).to_string();
        let listener_path = view_path.clone();
        let hash_listener = EventListener::on_window("hashchange", move |_| {
            let hash = location::location_hash();
            let state = ResultViewState::from_fragment(&hash);
            if view_path_of(&hash) == listener_path
                && filters.view_state_untracked().is_some_and(|current| current != state)
            {
                filters.apply_view_state(state);
            }
        });
        let _listener = StoredValue::new_local(hash_listener);
        let timer = StoredValue::new_local(None::<Timeout>);
        let state = Memo::new(move |_| filters.view_state());
        Effect::new(move |_| {
            let state = state.get();
            let view_path = view_path.clone();
            let later = Timeout::new(URL_DEBOUNCE_MS, move || {
                let hash = location::location_hash();
                let state = state;
                // The user may have left the page in the meantime.
                if view_path_of(&hash) == view_path && state.apply_to_fragment(&hash) != hash {
                    location::replace_hash(&state.apply_to_fragment(&hash));
                }
            });
            timer.set_value(Some(later));
        });
        filters
    }

    /// Returns the current state without tracking it; `None` if the view no longer exists.
    fn view_state_untracked(self) -> Option<ResultViewState> {
        self.measure.try_get_untracked().map(|_| untrack(|| self.view_state()))
    }
}
