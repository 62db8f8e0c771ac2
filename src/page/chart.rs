//! Interactive charts: wraps any [`fwit_chart::plot::Plot`] with a legend, a cursor, a data
//! table and export buttons.
//!
//! `fwit_chart` computes the scene, `browser::canvas` paints it, and `fwit_view_model::document`
//! chooses the charts. However many signals change, only one frame is drawn. A pointer move
//! repaints only the overlay.
//!
//! The reducer, scenes and texts are tested natively in `fwit_chart`, the components in a browser.

mod input;
mod plot;
mod state;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use fwit_chart::legend_symbol;
use fwit_chart::plot::Plot;
use fwit_chart::readout::LegendEntry;
use fwit_chart::viewport::{ChartInput, Viewport};
use fwit_view_model::document::ChartPanel;
use fwit_view_model::page::request_filters::RequestFilters;
use leptos::prelude::*;

use self::input::PlotInput;
use self::plot::{CanvasPlot, PlotCanvases, render_cursor_tooltip};
use self::state::{FigureState, SharedChartState};
use super::components::{DropdownMenu, MenuItem};

pub use self::state::SelectedRange;

/// Makes the ids of the figures' elements unique in the document.
static NEXT_ID: AtomicU32 = AtomicU32::new(0);

/// A figure with any chart. `height` is the CSS height of the plot. Charts with the same
/// `cursor` signal share their cursor on the x axis.
#[component]
pub fn ChartFigure(
    #[prop(into)] chart: Signal<Arc<Plot>>,
    /// A saved picture gets its keys and its note.
    panel: Memo<Option<ChartPanel>>,
    #[prop(into)] height: Signal<String>,
    #[prop(optional_no_strip)] cursor: Option<RwSignal<Option<f64>>>,
    /// Charts with the same signal show the same part of the x axis.
    #[prop(optional_no_strip)]
    time_range: Option<RwSignal<Option<[f64; 2]>>>,
    #[prop(optional_no_strip)] range: Option<SelectedRange>,
    #[prop(optional_no_strip)] zoom: Option<SelectedRange>,
    /// Keeps the selected area.
    #[prop(optional_no_strip)]
    requests: Option<RwSignal<RequestFilters>>,
    /// Called with the index of the element that the user clicked or pressed Enter on.
    #[prop(optional_no_strip)]
    on_pick: Option<Callback<usize>>,
    /// Called after a click that picks no element. A tap only shows the tooltip.
    #[prop(optional_no_strip)]
    on_click: Option<Callback<()>>,
) -> impl IntoView {
    let id = NEXT_ID.fetch_add(1, Ordering::Relaxed);
    let shared =
        SharedChartState { cursor, time_range, range, zoom, requests, hidden: use_context() };
    let state = FigureState::new(chart, shared);
    let FigureState { signals, title, entries, .. } = state;
    let view = signals.view;
    let input = PlotInput::new(state, on_pick, on_click);
    let description = Memo::new(move |_| chart.with(|c| c.summary_text()));
    let canvases = PlotCanvases::new(signals);
    let failure = canvases.failure;
    let announcement = input.announcement;
    // A link may hide a line, which only the legend can show again.
    let needs_legend = Memo::new(move |_| {
        !chart.read().has_direct_labels() || !view.read().hidden_series.is_empty()
    });
    let shows_data = RwSignal::new(false);
    // The filter bar resets a shared zoom.
    let zoomed = Memo::new(move |_| time_range.is_none() && view.with(|v| v.x_range.is_some()));
    let shown_range = Memo::new(move |_| {
        view.with(|view| Viewport {
            x_range: view.x_range,
            range: view.range,
            ..Viewport::default()
        })
    });
    let range_figures = Memo::new(move |_| chart.read().describe_range(&shown_range.read()));
    view! {
        <figure
            class="chart"
            role="figure"
            aria-labelledby=format!("chart-{id}-title")
            aria-describedby=format!("chart-{id}-text")
        >
            <div class="chart-head">
                <figcaption class="chart-title" id=format!("chart-{id}-title")>{title}</figcaption>
                {render_tools(state, canvases, panel, zoomed, shows_data)}
            </div>
            <p class="chart-sentence" id=format!("chart-{id}-text")>{description}</p>
            {render_plot(id, height, state, input, canvases)}
            <p class="hint range-figures" aria-live="polite" hidden=move || range_figures.read().is_empty()>{range_figures}</p>
            <Show when=move || needs_legend.get()>
                <ChartLegend entries view on_input=Callback::new(move |input: ChartInput| state.apply(input)) />
            </Show>
            <p class="chart-spoken" role="status" aria-live="polite">{announcement}</p>
            <Show when=move || failure.get().is_some()>
                <p class="chart-failure" role="alert">{move || failure.get()}</p>
            </Show>
            {move || shows_data.get().then(|| view! { <div class="chart-data"><PaginatedTable chart /></div> })}
        </figure>
    }
}

fn render_tools(
    state: FigureState,
    canvases: PlotCanvases,
    panel: Memo<Option<ChartPanel>>,
    zoomed: Memo<bool>,
    shows_data: RwSignal<bool>,
) -> impl IntoView {
    let export = move |save| {
        if let Some(panel) = panel.get_untracked() {
            canvases.export(save, &panel);
        }
    };
    let reset_zoom = move || {
        state.apply(ChartInput::Zoom(None));
        // This button disappears, so the focus moves to the chart.
        if let Some(host) = canvases.host.get_untracked() {
            let _ = host.focus();
        }
    };
    view! {
        <div class="chart-tools">
            <Show when=move || zoomed.get()>
                <button
                    type="button"
                    on:click=move |_| reset_zoom()
                >
                    "Reset zoom"
                </button>
            </Show>
            <DropdownMenu label="Chart options" is_compact=true>
                <MenuItem label="Save as SVG" on_click=move |_| export(CanvasPlot::save_svg) />
                <MenuItem label="Save as PNG" on_click=move |_| export(CanvasPlot::save_png) />
                <MenuItem label="Show or hide data" on_click=move |_| shows_data.update(|shows| *shows = !*shows) />
            </DropdownMenu>
        </div>
    }
}

fn render_plot(
    id: u32,
    height: Signal<String>,
    state: FigureState,
    input: PlotInput,
    canvases: PlotCanvases,
) -> impl IntoView {
    let PlotCanvases { host, data, overlay, .. } = canvases;
    view! {
        <div
            class="chart-plot"
            style:height=height
            node_ref=host
            tabindex="0"
            role="application"
            aria-roledescription="chart"
            aria-labelledby=format!("chart-{id}-title")
            aria-description="Arrows move the cursor, Shift and arrows select, plus and minus \
                              zoom, Escape shows all."
            on:keydown=move |event| input.on_key_down(&event)
            on:pointermove=move |event| input.on_pointer_move(&event)
            on:pointerdown=move |event| input.on_pointer_down(&event)
            on:pointerup=move |event| input.on_pointer_up(&event)
            on:pointerleave=move |event| input.on_pointer_leave(&event)
            on:blur=move |_| state.apply(ChartInput::PointerLeave)
            on:pointercancel=move |_| state.apply(ChartInput::PointerLeave)
            on:dblclick=move |_| input.on_double_click()
        >
            <canvas class="chart-data-canvas" node_ref=data aria-hidden="true"></canvas>
            <canvas class="chart-overlay" node_ref=overlay aria-hidden="true"></canvas>
            {move || render_cursor_tooltip(state.signals, state.own_view)}
        </div>
    }
}

/// Clicking a series shows or hides it; double-clicking shows only that series. Entries without a
/// series only explain a symbol.
#[component]
fn ChartLegend(
    entries: Memo<Vec<LegendEntry>>,
    #[prop(into)] view: Signal<Viewport>,
    on_input: Callback<ChartInput>,
) -> impl IntoView {
    let count = move || entries.with(|e| e.iter().filter(|e| e.series.is_some()).count());
    let item = move |entry: LegendEntry| {
        let symbol = legend_symbol::render_symbol_svg(entry.symbol, entry.color);
        let Some(n) = entry.series else {
            return view! {
                <li class="chart-key chart-key-plain">
                    <span inner_html=symbol></span>{entry.label}
                </li>
            }
            .into_any();
        };
        let title = format!("{}\nClick: show or hide. Double click: show alone.", entry.label);
        let is_visible = Memo::new(move |_| view.with(|v| v.is_series_visible(n)));
        view! {
            <li>
                <button
                    type="button"
                    class="chart-key"
                    aria-pressed=move || if is_visible.get() { "true" } else { "false" }
                    title=title
                    // The two clicks of a double click cancel each other out.
                    on:click=move |_| on_input.run(ChartInput::ToggleSeries(n))
                    on:dblclick=move |_| {
                        on_input.run(ChartInput::SoloSeries { series: n, series_count: count() });
                    }
                >
                    <span inner_html=symbol></span>
                    <span class="chart-key-name">{entry.label}</span>
                    </button>
            </li>
        }
        .into_any()
    };
    view! {
        <Show when=move || entries.with(|e| !e.is_empty())>
            <ul class="chart-legend">
                {move || entries.get().into_iter().map(item).collect_view()}
            </ul>
        </Show>
    }
}

const ROWS_PER_PAGE: usize = 50;

/// A chart's data as a paginated table, which is rendered only while it is open.
#[component]
fn PaginatedTable(chart: Signal<Arc<Plot>>) -> impl IntoView {
    let requested_start = RwSignal::new(0usize);
    let len = Memo::new(move |_| chart.with(|c| c.data_table().len));
    // If the chart has become shorter, its last page is shown.
    let start = Memo::new(move |_| {
        requested_start.get().min(len.get().saturating_sub(1) / ROWS_PER_PAGE * ROWS_PER_PAGE)
    });
    let head = move || {
        chart.with(|c| {
            c.data_table()
                .headers
                .into_iter()
                .map(|h| view! { <th scope="col">{h}</th> })
                .collect_view()
        })
    };
    let row = |cells: Vec<String>| {
        let cell = |(i, text): (usize, String)| {
            if i == 0 {
                view! { <th scope="row">{text}</th> }.into_any()
            } else {
                view! { <td>{text}</td> }.into_any()
            }
        };
        view! { <tr>{cells.into_iter().enumerate().map(cell).collect_view()}</tr> }
    };
    let body = move || {
        chart.with(|c| c.data_table().rows(start.get(), ROWS_PER_PAGE).map(row).collect_view())
    };
    let range = move || match len.get() {
        0 => "No rows".to_owned(),
        n => format!("Rows {} to {} of {n}", start.get() + 1, (start.get() + ROWS_PER_PAGE).min(n)),
    };
    let at_start = move || start.get() == 0;
    let at_end = move || start.get() + ROWS_PER_PAGE >= len.get();
    let label = move || chart.with(|c| format!("Data of {}", c.title()));
    view! {
        <div class="chart-table" tabindex="0" role="region" aria-label=label>
            <table>
                <thead>
                    <tr>{head}</tr>
                </thead>
                <tbody>{body}</tbody>
            </table>
        </div>
        <div class="chart-pages">
            <button
                type="button"
                disabled=at_start
                on:click=move |_| requested_start.set(start.get_untracked().saturating_sub(ROWS_PER_PAGE))
            >
                "Earlier rows"
            </button>
            <span aria-live="polite">{range}</span>
            <button
                type="button"
                disabled=at_end
                on:click=move |_| requested_start.set(start.get_untracked() + ROWS_PER_PAGE)
            >
                "Later rows"
            </button>
        </div>
    }
}

/// The names of hidden series, by the title of their chart. A view that provides this context keeps
/// the hidden series of its charts there.
#[derive(Clone, Copy, Debug)]
pub struct HiddenSeries(pub RwSignal<BTreeMap<String, Vec<String>>>);

impl HiddenSeries {
    /// Returns the indices of the chart's hidden series, in ascending order.
    fn hidden_indices(self, title: &str, entries: &[LegendEntry]) -> Vec<usize> {
        self.0.with(|all| {
            let Some(names) = all.get(title) else { return Vec::new() };
            let off = entries.iter().filter(|e| names.contains(&e.label));
            off.filter_map(|e| e.series).collect()
        })
    }

    /// Saves the hidden series of a chart.
    fn set_hidden(self, title: &str, entries: &[LegendEntry], hidden: &[usize]) {
        let off = entries.iter().filter(|e| e.series.is_some_and(|n| hidden.contains(&n)));
        let names: Vec<String> = off.map(|e| e.label.clone()).collect();
        self.0.update(|all| {
            if names.is_empty() {
                all.remove(title);
            } else {
                all.insert(title.to_string(), names);
            }
        });
    }
}
