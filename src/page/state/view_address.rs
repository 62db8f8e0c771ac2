//! Mirrors the view of a result in the URL, so that a reload and a link show the same.
//!
//! Only an enlarged chart and a zoom get entries in the history, so that Back leaves them and stays
//! in the result.

use fwit_view_model::page::view_state::ResultViewState;
use gloo_timers::callback::Timeout;
use leptos::prelude::*;

use crate::browser::location;

/// Browsers reject hundreds of updates in a row, which a drag would cause.
const URL_DEBOUNCE_MS: u32 = 250;

#[derive(Clone, Copy)]
pub struct ViewAddress(StoredValue<Inner, LocalStorage>);

struct Inner {
    view_path: String,
    /// The history entries below the current one that belong to this view.
    own_entries: usize,
    /// Whether the page has gone back by itself, and the browser has not reported it yet.
    is_going_back: bool,
    pending_write: Option<Timeout>,
}

/// How many of the enlarged chart and the zoom are open.
fn depth_of(state: &ResultViewState) -> usize {
    usize::from(state.enlarged.is_some()) + usize::from(state.selection.seconds.is_some())
}

impl ViewAddress {
    pub fn new() -> ViewAddress {
        let view_path = view_path_of(&location::location_hash()).into();
        let inner = Inner { view_path, own_entries: 0, is_going_back: false, pending_write: None };
        ViewAddress(StoredValue::new_local(inner))
    }

    pub fn write(self, state: ResultViewState) {
        let mut inner = self.0.write_value();
        inner.pending_write = None;
        let hash = location::location_hash();
        if view_path_of(&hash) != inner.view_path || inner.is_going_back {
            return;
        }
        let depth_in_url = depth_of(&ResultViewState::from_fragment(&hash));
        if depth_of(&state) > depth_in_url {
            inner.own_entries += 1;
            location::push_hash(&state.apply_to_fragment(&hash));
        } else if depth_of(&state) < depth_in_url && inner.own_entries > 0 {
            // Otherwise Back would lead to the same view again.
            inner.is_going_back = true;
            location::go_back(1);
        } else {
            let view_path = inner.view_path.clone();
            inner.pending_write =
                Some(Timeout::new(URL_DEBOUNCE_MS, move || replace_state(&view_path, &state)));
        }
    }

    /// Goes back to the view before this one, past its enlarged chart and its zoom.
    pub fn leave_view(self) {
        location::go_back(self.0.read_value().own_entries + 1);
    }

    /// After the URL has changed, returns its state if that must replace the `current` one.
    pub fn read_change(self, current: &ResultViewState) -> Option<ResultViewState> {
        let mut inner = self.0.try_write_value()?;
        let hash = location::location_hash();
        let state = ResultViewState::from_fragment(&hash);
        let was_own_step = std::mem::take(&mut inner.is_going_back);
        if view_path_of(&hash) != inner.view_path {
            return None;
        }
        let has_gone_back = was_own_step || depth_of(&state) < depth_of(current);
        // After any other step, it is unknown what the entries below are.
        inner.own_entries = if has_gone_back { inner.own_entries.saturating_sub(1) } else { 0 };
        if was_own_step {
            replace_state(&inner.view_path, current);
        }
        (!was_own_step && state != *current).then_some(state)
    }
}

fn replace_state(view_path: &str, state: &ResultViewState) {
    let hash = location::location_hash();
    // The user may have left the page in the meantime.
    if view_path_of(&hash) == view_path && state.apply_to_fragment(&hash) != hash {
        location::replace_hash(&state.apply_to_fragment(&hash));
    }
}

/// The part of a URL fragment that identifies a view. A comparison stays while its runs change.
fn view_path_of(hash: &str) -> &str {
    const COMPARISON: &str = "#/compare/";
    if hash.starts_with(COMPARISON) {
        COMPARISON
    } else {
        hash.split('?').next().unwrap_or_default()
    }
}
