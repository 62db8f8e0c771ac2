//! The filters of a result view, as signals.

use std::collections::BTreeMap;
use std::sync::Arc;

use fwit_analysis::run::select::{RunSelection, SelectionView};
use fwit_analysis::run::view::{Measure, OperationKind, Percentile};
use fwit_view_model::page::request_filters::RequestFilters;
use fwit_view_model::page::view_state::{EnlargedView, ResultTab, ResultViewState};
use fwit_view_model::run::selection::round_out_to_seconds;
use leptos::prelude::*;

use super::navigation::CurrentRoute;
use super::view_address::{ReturnedBy, ViewAddress, overwrite_entry};
use crate::browser::listener::EventListener;
use crate::browser::location;

#[derive(Clone, Copy)]
pub struct ResultFilters {
    /// The selected tab.
    pub tab: RwSignal<ResultTab>,
    /// The latency measure in tables and charts.
    pub measure: RwSignal<Measure>,
    pub percentile: RwSignal<Percentile>,
    /// Only reads, or only writes.
    pub kind: RwSignal<Option<OperationKind>>,
    /// The time range of the time charts, in seconds since the start. `None` for the whole run.
    pub time_range: RwSignal<Option<[f64; 2]>>,
    /// The selection's metrics. `None` without a selection, and until they are computed. Not in the
    /// URL.
    pub selection_metrics: RwSignal<Option<Arc<SelectionView>>>,
    /// The cursor's position in the time charts, in seconds since the start. Not in the URL.
    pub cursor: RwSignal<Option<f64>>,
    /// Selected operations; empty for all.
    pub ops: RwSignal<Vec<String>>,
    /// Selected nodes; empty for all.
    pub nodes: RwSignal<Vec<String>>,
    /// Hidden series: their names, by the title of their chart.
    pub hidden: RwSignal<BTreeMap<String, Vec<String>>>,
    pub enlarged: RwSignal<Option<EnlargedView>>,
    /// The index of the chosen fault.
    pub fault: RwSignal<Option<usize>>,
    /// `None` until the user has used the switch.
    pub shows_intervals: RwSignal<Option<bool>>,
    pub requests: RwSignal<RequestFilters>,
}

impl ResultFilters {
    pub fn unset() -> ResultFilters {
        ResultFilters {
            tab: RwSignal::new(ResultTab::default()),
            measure: RwSignal::new(Measure::Cluster),
            percentile: RwSignal::new(Percentile::P50),
            kind: RwSignal::new(None),
            selection_metrics: RwSignal::new(None),
            time_range: RwSignal::new(None),
            cursor: RwSignal::new(None),
            ops: RwSignal::new(Vec::new()),
            nodes: RwSignal::new(Vec::new()),

            hidden: RwSignal::new(BTreeMap::new()),
            enlarged: RwSignal::new(None),
            fault: RwSignal::new(None),
            shows_intervals: RwSignal::new(None),
            requests: RwSignal::default(),
        }
    }

    fn apply_view_state(self, state: ResultViewState) {
        let ResultViewState {
            tab,
            measure,
            percentile,
            selection: RunSelection { seconds, kind, ops, nodes },
            hidden,
            enlarged,
            fault,
            shows_intervals,
            requests,
        } = state;
        self.nodes.set(requests.node.clone().map_or(nodes, |node| vec![node]));
        self.requests.set(requests);
        self.tab.set(tab);
        self.measure.set(measure);
        self.time_range.set(seconds.map(|(from, to)| [f64::from(from), f64::from(to)]));
        self.percentile.set(percentile);
        self.kind.set(kind);
        self.ops.set(ops);
        self.hidden.set(hidden);
        self.enlarged.set(enlarged);
        self.fault.set(fault);
        self.shows_intervals.set(shows_intervals);
    }

    /// Returns the state to store in the URL, and tracks it.
    pub fn view_state(self) -> ResultViewState {
        ResultViewState {
            tab: self.tab.get(),
            measure: self.measure.get(),
            percentile: self.percentile.get(),
            selection: self.selection(),
            hidden: self.hidden.get(),
            enlarged: self.enlarged.get(),
            fault: self.fault.get(),
            shows_intervals: self.shows_intervals.get(),
            requests: self.request_filters(),
        }
    }

    /// Tracks them.
    pub fn request_filters(self) -> RequestFilters {
        let node = self.time_range.get().and_then(|_| self.nodes.get().pop());
        RequestFilters { node, ..self.requests.get() }
    }

    pub fn clear_selection(self) {
        self.time_range.set(None);
        self.kind.set(None);
        self.ops.set(Vec::new());
        self.nodes.set(Vec::new());
    }

    /// Returns the selected part of the run, and tracks it.
    pub fn selection(self) -> RunSelection {
        let seconds = self.time_range.get().map(round_out_to_seconds);
        RunSelection {
            seconds,
            kind: self.kind.get(),
            ops: self.ops.get(),
            // Files have no latencies by node and second.
            nodes: if seconds.is_some() { Vec::new() } else { self.nodes.get() },
        }
    }

    /// Reads the filters from the URL, and keeps the two in sync as long as the calling view
    /// exists. They become a context of that view.
    pub fn synced_with_url() -> ResultFilters {
        let filters = ResultFilters::unset();
        filters.apply_view_state(ResultViewState::from_fragment(&location::location_hash()));
        let address = ViewAddress::new();
        provide_context(address);
        provide_context(filters);
        let hash_listener = EventListener::on_window("hashchange", move |_| {
            let Some(current) = filters.view_state_untracked() else { return };
            if let Some(state) = address.read_change(&current) {
                filters.apply_view_state(state);
            }
        });
        let route = expect_context::<CurrentRoute>();
        // It precedes `hashchange`, so no other listener sees the outdated URL.
        let return_listener = EventListener::on_window("popstate", move |_| {
            let Some(returned_by) = address.take_return() else { return };
            if returned_by == ReturnedBy::User {
                filters.close_details_missing_in_url();
            }
            overwrite_entry(&route.get_untracked(), &untrack(|| filters.view_state()));
        });
        let _listeners = StoredValue::new_local((hash_listener, return_listener));
        let state = Memo::new(move |_| filters.view_state());
        Effect::new(move |_| address.write(state.get()));
        filters
    }

    fn close_details_missing_in_url(self) {
        let state = ResultViewState::from_fragment(&location::location_hash());
        if state.enlarged.is_none() {
            self.enlarged.set(None);
        }
        if state.selection.seconds.is_none() {
            self.time_range.set(None);
        }
    }

    /// Returns the current state without tracking it; `None` if the view no longer exists.
    fn view_state_untracked(self) -> Option<ResultViewState> {
        self.measure.try_get_untracked().map(|_| untrack(|| self.view_state()))
    }
}
