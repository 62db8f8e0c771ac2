//! Mirrors the view of a result in the URL, so that a reload and a link show the same.
//!
//! Only an enlarged chart and a zoom get entries in the history, so that Back leaves them and stays
//! in the result. The entry below lacks what the user has changed since, so it is overwritten.

use fwit_view_model::page::route::Route;
use fwit_view_model::page::view_state::ResultViewState;
use gloo_timers::callback::Timeout;
use leptos::prelude::*;

use crate::browser::location::{self, EntryMark};

/// Browsers reject hundreds of updates in a row, which a drag would cause.
const URL_DEBOUNCE_MS: u32 = 250;

#[derive(Clone, Copy)]
pub struct ViewAddress(StoredValue<Inner, LocalStorage>);

struct Inner {
    view_path: String,
    /// The history entries below the current one that belong to this view, oldest first.
    own_entries: Vec<EntryMark>,
    /// Whether the page has gone back by itself, and the browser has not reported it yet.
    is_going_back: bool,
    pending_write: Option<Timeout>,
}

/// How many of the enlarged chart and the zoom are open.
fn depth_of(state: &ResultViewState) -> usize {
    usize::from(state.enlarged.is_some()) + usize::from(state.selection.seconds.is_some())
}

/// Who has gone back to the entry below an enlarged chart or a zoom.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum ReturnedBy {
    /// It had already closed the chart or the zoom.
    Page,
    User,
}

impl ViewAddress {
    pub fn new() -> ViewAddress {
        let view_path = view_path_of(&location::location_hash()).into();
        let inner =
            Inner { view_path, own_entries: Vec::new(), is_going_back: false, pending_write: None };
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
            inner.own_entries.push(location::push_hash(&state.apply_to_fragment(&hash)));
        } else if depth_of(&state) < depth_in_url && !inner.own_entries.is_empty() {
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
        location::go_back(self.0.read_value().own_entries.len() + 1);
    }

    /// Call it on each `popstate`. `None` for any step but that to the own entry below.
    pub fn take_return(self) -> Option<ReturnedBy> {
        let mut inner = self.0.try_write_value()?;
        let was_own_step = std::mem::take(&mut inner.is_going_back);
        let below = inner.own_entries.pop();
        if below.is_none() || below != location::mark_of_current_entry() {
            // It is unknown what the entries below are.
            inner.own_entries.clear();
            return None;
        }
        inner.pending_write = None;
        Some(if was_own_step { ReturnedBy::Page } else { ReturnedBy::User })
    }

    /// After the URL has changed, returns its state if that must replace the `current` one.
    pub fn read_change(self, current: &ResultViewState) -> Option<ResultViewState> {
        let hash = location::location_hash();
        let state = ResultViewState::from_fragment(&hash);
        let is_same_view = view_path_of(&hash) == self.0.try_read_value()?.view_path;
        (is_same_view && state != *current).then_some(state)
    }
}

/// Writes what the page shows into the current entry of the history.
pub fn overwrite_entry(route: &Route, state: &ResultViewState) {
    let hash = location::location_hash();
    // The URL may have parameters that its route lacks.
    let base = if Route::parse(&hash) == *route { hash } else { route.to_string() };
    location::replace_hash(&state.apply_to_fragment(&base));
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
