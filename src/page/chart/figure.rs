//! The chart component, which puts the parts of a figure together.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use fwit_chart::figure::Chart;
use fwit_chart::viewport::{ChartInput, Viewport};
use leptos::prelude::*;

use super::canvases::PlotCanvases;
use super::input::PlotInput;
use super::legend::ChartLegend;
use super::plot::CanvasPlot;
use super::state::{FigureState, SelectedRange, SharedChartState};
use super::table::PaginatedTable;
use super::tooltip::render_cursor_tooltip;
use crate::page::components::{DropdownMenu, MenuItem};

/// Makes the ids of the figures' elements unique in the document.
static NEXT_ID: AtomicU32 = AtomicU32::new(0);

/// A figure with any chart. `height` is the CSS height of the plot. Charts with the same
/// `cursor` signal share their cursor on the x axis.
#[component]
pub fn ChartFigure(
    #[prop(into)] chart: Signal<Arc<dyn Chart>>,
    #[prop(into)] height: Signal<String>,
    #[prop(optional_no_strip)] cursor: Option<RwSignal<Option<f64>>>,
    /// Charts with the same signal show the same part of the x axis.
    #[prop(optional_no_strip)]
    time_range: Option<RwSignal<Option<[f64; 2]>>>,
    #[prop(optional_no_strip)] range: Option<SelectedRange>,
    #[prop(optional_no_strip)] zoom: Option<SelectedRange>,
    /// Called with the index of the element that the user clicked or pressed Enter on.
    #[prop(optional_no_strip)]
    on_pick: Option<Callback<usize>>,
    /// Called after a click that picks no element. A tap only shows the tooltip.
    #[prop(optional_no_strip)]
    on_click: Option<Callback<()>>,
) -> impl IntoView {
    let id = NEXT_ID.fetch_add(1, Ordering::Relaxed);
    let shared = SharedChartState { cursor, time_range, range, zoom, hidden: use_context() };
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
                {render_tools(state, canvases, zoomed, shows_data)}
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
    zoomed: Memo<bool>,
    shows_data: RwSignal<bool>,
) -> impl IntoView {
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
                <MenuItem label="Save as SVG" on_click=move |_| canvases.export(CanvasPlot::save_svg) />
                <MenuItem label="Save as PNG" on_click=move |_| canvases.export(CanvasPlot::save_png) />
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
