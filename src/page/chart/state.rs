//! A figure's zoom, cursor and hidden series, parts of which it shares with other charts.

use std::sync::Arc;

use fwit_chart::plot::Plot;
use fwit_chart::readout::LegendEntry;
use fwit_chart::viewport::{ChartCursor, ChartInput, ChartKeyboardKey, Viewport, apply_input};
use fwit_view_model::page::request_filters::RequestFilters;
use fwit_view_model::run::selection::round_out_to_seconds;
use leptos::prelude::*;

use super::HiddenSeries;
use super::plot::FigureSignals;

/// The range that a chart keeps selected, and how to change it.
#[derive(Clone, Copy)]
pub struct SelectedRange {
    pub value: Signal<Option<[f64; 2]>>,
    pub set: Callback<Option<[f64; 2]>>,
}

/// The parts of a viewport that are kept outside the figure. They override its own.
#[derive(Clone, Copy)]
pub(super) struct SharedChartState {
    /// The cursor on the x axis. It is shown while the figure has none of its own.
    pub cursor: Option<RwSignal<Option<f64>>>,
    pub time_range: Option<RwSignal<Option<[f64; 2]>>>,
    pub range: Option<SelectedRange>,
    /// In place of `time_range`, for a chart with another x axis.
    pub zoom: Option<SelectedRange>,
    /// They have the selected area, except during a drag.
    pub requests: Option<RwSignal<RequestFilters>>,
    pub hidden: Option<HiddenSeries>,
}

#[derive(Clone, Copy)]
pub(super) struct FigureState {
    pub signals: FigureSignals,
    /// The result of the last input to this figure.
    pub own_view: RwSignal<Viewport>,
    pub title: Memo<String>,
    pub entries: Memo<Vec<LegendEntry>>,
    shared: SharedChartState,
}

impl FigureState {
    pub fn new(chart: Signal<Arc<Plot>>, shared: SharedChartState) -> FigureState {
        let own_view = RwSignal::new(Viewport::default());
        let entries = Memo::new(move |_| chart.with(|chart| chart.legend()));
        let title = Memo::new(move |_| chart.with(|chart| chart.title().to_owned()));
        let view = Memo::new(move |_| {
            let mut view = own_view.get();
            if let Some(hidden) = shared.hidden {
                view.hidden_series = hidden.hidden_indices(&title.read(), &entries.read());
            }
            if let (None, Some(cursor)) = (view.cursor, shared.cursor) {
                view.cursor = cursor.get().map(|x| ChartCursor { x, y: None });
            }
            if let Some(time_range) = shared.time_range {
                view.x_range = time_range.get();
            }
            if let Some(zoom) = shared.zoom {
                view.x_range = zoom.value.get();
            }
            if let Some(requests) = shared.requests.filter(|_| !view.dragging) {
                view.area = requests.read().area;
            }
            view.range = shared.range.and_then(|range| range.value.get());
            view
        });
        let signals = FigureSignals {
            chart,
            view: view.into(),
            size: RwSignal::new(None),
            theme_version: RwSignal::new(0),
            frame: RwSignal::new(None),
        };
        FigureState { signals, own_view, title, entries, shared }
    }

    /// Does nothing before the first drawing, and after the figure was removed.
    pub fn apply(self, input: ChartInput) {
        let FigureSignals { chart, view, frame, .. } = self.signals;
        let (Some(frame), Some(before)) =
            (frame.try_get_untracked().flatten(), view.try_get_untracked())
        else {
            return;
        };
        let next =
            chart.with_untracked(|chart| apply_input(&before, input, &frame, chart.as_ref()));
        if next != before || self.own_view.with_untracked(|own| *own != next) {
            self.update_shared_state(&before, &next, input);
            self.own_view.set(next);
        }
    }

    fn update_shared_state(self, before: &Viewport, next: &Viewport, input: ChartInput) {
        let SharedChartState { cursor, time_range, range, zoom, requests, hidden } = self.shared;
        if let Some(requests) = requests
            && !next.dragging
            && requests.read_untracked().area != next.area
        {
            requests.write().select_area(next.area);
        }
        let cursor_x = next.cursor.map(|cursor| cursor.x);
        if let Some(cursor) = cursor
            && cursor.get_untracked() != cursor_x
        {
            cursor.set(cursor_x);
        }
        if let Some(time_range) = time_range
            && time_range.get_untracked() != next.x_range
        {
            let is_selection = matches!(
                input,
                ChartInput::PointerUp(_) | ChartInput::Key { key: ChartKeyboardKey::Enter, .. }
            );
            time_range.set(if is_selection {
                next.x_range.map(to_whole_seconds)
            } else {
                next.x_range
            });
        }
        if let Some(zoom) = zoom
            && next.x_range != before.x_range
        {
            zoom.set.run(next.x_range);
        }
        if let Some(hidden) = hidden
            && next.hidden_series != before.hidden_series
        {
            hidden.set_hidden(
                &self.title.read_untracked(),
                &self.entries.read_untracked(),
                &next.hidden_series,
            );
        }
        if let Some(range) = range
            && next.range != before.range
        {
            range.set.run(next.range);
        }
    }
}

/// The metrics of a selection are computed per second.
fn to_whole_seconds(range: [f64; 2]) -> [f64; 2] {
    let (from, to) = round_out_to_seconds(range);
    [f64::from(from), f64::from(to)]
}
