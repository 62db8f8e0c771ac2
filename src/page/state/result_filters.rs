//! The filters and settings of a result's view. The address has them too, without a history entry
//! for each change. So a reload, the back button and a link show the same.

use std::collections::BTreeMap;
use std::sync::Arc;

use gloo_timers::callback::Timeout;
use leptos::prelude::*;

use crate::browser::document;
use crate::browser::listener::Listener;
use fwit_present::selection::seconds_of;
use fwit_present::view_state::{Tab, ViewState};
use fwit_report::run::select::{Selected, Selection};
use fwit_report::run::view::Measure;

/// Time without changes before the address is updated, ms. Browsers refuse hundreds of updates in a
/// row, as a drag would cause.
const REST_MS: u32 = 250;

#[derive(Clone, Copy)]
pub struct ResultFilters {
    /// The selected tab.
    pub tab: RwSignal<Tab>,
    /// The kind of latency in tables and charts.
    pub measure: RwSignal<Measure>,
    /// The time range of the charts over time, s since the start; `None` for all.
    pub stretch: RwSignal<Option<[f64; 2]>>,
    /// The numbers of the selection; `None` without a selection, and until they are computed. Not
    /// in the address.
    pub part: RwSignal<Option<Arc<Selected>>>,
    /// The cursor's position in the charts over time, s since the start. Not in the address.
    pub cursor: RwSignal<Option<f64>>,
    /// Selected operations; empty for all.
    pub ops: RwSignal<Vec<String>>,
    /// Selected nodes; empty for all.
    pub nodes: RwSignal<Vec<String>>,
    /// Selected clients, by their positions in the run's list; empty for all. Not in the address.
    pub clients: RwSignal<Vec<u32>>,
    /// Hidden series: their names, by the title of their chart.
    pub hidden: RwSignal<BTreeMap<String, Vec<String>>>,
}

fn path(hash: &str) -> &str {
    hash.split('?').next().unwrap_or_default()
}

impl ResultFilters {
    /// Reads the filters from the address. The two follow each other as long as the calling view
    /// exists.
    pub fn in_address() -> ResultFilters {
        let looked = ResultFilters {
            tab: RwSignal::new(Tab::default()),
            measure: RwSignal::new(Measure::Cluster),
            part: RwSignal::new(None),
            stretch: RwSignal::new(None),
            cursor: RwSignal::new(None),
            ops: RwSignal::new(Vec::new()),
            nodes: RwSignal::new(Vec::new()),
            clients: RwSignal::new(Vec::new()),

            hidden: RwSignal::new(BTreeMap::new()),
        };
        let view_path = path(&document::hash()).to_string();
        looked.show(ViewState::read(&document::hash()));
        let place = view_path.clone();
        let followed = Listener::on_window("hashchange", move |_| {
            let hash = document::hash();
            let state = ViewState::read(&hash);
            if path(&hash) == place
                && looked.state_untracked().is_some_and(|current| current != state)
            {
                looked.show(state);
            }
        });
        let (_kept, timer) =
            (StoredValue::new_local(followed), StoredValue::new_local(None::<Timeout>));
        let state = Memo::new(move |_| looked.state());
        Effect::new(move |_| {
            let (state, view_path) = (state.get(), view_path.clone());
            let later = Timeout::new(REST_MS, move || {
                let (hash, state) = (document::hash(), state);
                // The user may have left the page in the meantime.
                if path(&hash) == view_path && state.write(&hash) != hash {
                    document::replace(&state.write(&hash));
                }
            });
            timer.set_value(Some(later));
        });
        looked
    }

    fn show(self, state: ViewState) {
        let ViewState { tab, measure, selection: Selection { seconds, ops, nodes }, hidden } =
            state;
        self.tab.set(tab);
        self.measure.set(measure);
        self.stretch.set(seconds.map(|(from, to)| [f64::from(from), f64::from(to)]));
        self.ops.set(ops);
        self.nodes.set(nodes);
        self.hidden.set(hidden);
    }

    /// Returns the state for the address, and tracks it.
    pub fn state(self) -> ViewState {
        ViewState {
            tab: self.tab.get(),
            measure: self.measure.get(),
            selection: self.selection(),
            hidden: self.hidden.get(),
        }
    }

    /// Returns the current state without tracking it; `None` if the view no longer exists.
    fn state_untracked(self) -> Option<ViewState> {
        self.measure.try_get_untracked().map(|_| untrack(|| self.state()))
    }

    /// Clears the selection.
    pub fn select_all(self) {
        self.stretch.set(None);
        self.ops.set(Vec::new());
        self.nodes.set(Vec::new());
    }

    /// Returns the part of the run whose numbers are needed, and tracks it.
    pub fn selection(self) -> Selection {
        Selection {
            seconds: self.stretch.get().map(seconds_of),
            ops: self.ops.get(),
            nodes: self.nodes.get(),
        }
    }
}
