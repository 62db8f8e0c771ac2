//! The chart component: plot, legend, pointer and keyboard cursor, value readout, data table and
//! export.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use fwit_chart::figure::Chart;
use fwit_chart::readout::CursorReadout;
use fwit_chart::scene::PixelPoint;
use fwit_chart::viewport::{ChartCursor, ChartInput, ChartKeyboardKey, Viewport, apply_input};
use fwit_view_model::run::selection::round_out_to_seconds;
use gloo_timers::callback::Timeout;
use leptos::html;
use leptos::prelude::*;
use wasm_bindgen::{JsCast, JsValue};
use web_sys::{Element, KeyboardEvent, PointerEvent};

use super::hidden_series::HiddenSeries;
use super::legend::ChartLegend;
use super::plot::{CanvasPlot, FigureSignals, MountedPlotHolder};
use super::table::PaginatedTable;
use super::tooltip::render_cursor_tooltip;
use crate::browser::describe_js_error;
use crate::page::components::{DropdownMenu, MenuItem};

/// How long the cursor must rest before its values are announced to screen readers.
const ANNOUNCE_DELAY_MS: u32 = 600;

static NEXT_ID: AtomicU32 = AtomicU32::new(0);

/// Returns the position of a pointer event, in CSS pixels from the plot's corner.
fn pointer_position(ev: &PointerEvent) -> PixelPoint {
    PixelPoint::new(f64::from(ev.offset_x()), f64::from(ev.offset_y()))
}

/// Whether the pointer moved less than 4 pixels between press and release.
fn is_click(down: PixelPoint, up: PixelPoint) -> bool {
    (down.x - up.x).hypot(down.y - up.y) < 4.0
}

/// The range that a chart keeps selected, and how to change it.
#[derive(Clone, Copy)]
pub struct SelectedRange {
    pub value: Signal<Option<[f64; 2]>>,
    pub set: Callback<Option<[f64; 2]>>,
}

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
    /// Called with the index of the element that the user clicked or pressed Enter on.
    #[prop(optional_no_strip)]
    on_pick: Option<Callback<usize>>,
) -> impl IntoView {
    let id = NEXT_ID.fetch_add(1, Ordering::Relaxed);
    let viewport = RwSignal::new(Viewport::default());
    let entries = Memo::new(move |_| chart.with(|c| c.legend()));
    let title = Memo::new(move |_| chart.with(|c| c.title().to_owned()));
    let hidden = use_context::<HiddenSeries>();
    let view = Memo::new(move |_| {
        let mut v = viewport.get();
        if let Some(shared) = hidden {
            v.hidden_series = shared.hidden_indices(&title.read(), &entries.read());
        }
        if let (None, Some(shared)) = (v.cursor, cursor) {
            v.cursor = shared.get().map(|x| ChartCursor { x, y: None });
        }
        if let Some(shared) = time_range {
            v.x_range = shared.get();
        }
        v.range = range.and_then(|range| range.value.get());
        v
    });
    let signals = FigureSignals {
        chart,
        view: view.into(),
        size: RwSignal::new(None),
        theme_version: RwSignal::new(0),
        frame: RwSignal::new(None),
    };
    let failure = RwSignal::new(None::<String>);
    let announcement = RwSignal::new(String::new());
    let timer = StoredValue::new_local(None::<Timeout>);
    let cell: MountedPlotHolder = StoredValue::new_local(None);
    let host = NodeRef::<html::Div>::new();
    let data = NodeRef::<html::Canvas>::new();
    let overlay = NodeRef::<html::Canvas>::new();

    let readout = Signal::derive(move || match signals.frame.get() {
        Some(frame) => chart.with(|c| view.with(|v| c.readout(v, &frame))),
        None => CursorReadout::default(),
    });
    let description = Memo::new(move |_| chart.with(|c| c.summary_text()));

    Effect::new(move |_| {
        let (Some(host), Some(data), Some(overlay)) = (host.get(), data.get(), overlay.get())
        else {
            return;
        };
        match untrack(|| CanvasPlot::mount(&host, &data, &overlay, signals, cell)) {
            Ok(plot) => cell.set_value(Some(plot)),
            Err(error) => {
                failure
                    .set(Some(format!("The chart cannot be drawn: {}", describe_js_error(&error))));
            }
        }
    });
    // Tracks everything that the picture depends on, and requests a frame, which draws it.
    Effect::new(move |_| {
        chart.track();
        view.track();
        signals.size.track();
        signals.theme_version.track();
        cell.with_value(|p| p.as_ref().inspect(|p| p.request_redraw()).is_some());
    });

    let apply = move |input: ChartInput| {
        let (Some(frame), Some(before)) =
            (signals.frame.try_get_untracked().flatten(), view.try_get_untracked())
        else {
            return;
        };
        let next =
            chart.with_untracked(|c| apply_input(&before, input, &frame, c.as_ref() as &dyn Chart));
        if next != before || viewport.with_untracked(|o| *o != next) {
            if let Some(shared) = cursor {
                let x = next.cursor.map(|c| c.x);
                if shared.get_untracked() != x {
                    shared.set(x);
                }
            }
            if let Some(shared) = time_range
                && shared.get_untracked() != next.x_range
            {
                // Round a selection to whole seconds, because its metrics are computed per second.
                let is_selected = matches!(
                    input,
                    ChartInput::PointerUp(_) | ChartInput::Key(ChartKeyboardKey::Enter, _)
                );
                let to_whole_seconds = |x| {
                    let (from, to) = round_out_to_seconds(x);
                    [f64::from(from), f64::from(to)]
                };
                shared.set(if is_selected {
                    next.x_range.map(to_whole_seconds)
                } else {
                    next.x_range
                });
            }
            if let Some(shared) = hidden
                && next.hidden_series != before.hidden_series
            {
                shared.set_hidden(
                    &title.read_untracked(),
                    &entries.read_untracked(),
                    &next.hidden_series,
                );
            }
            if let Some(range) = range.filter(|_| next.range != before.range) {
                range.set.run(next.range);
            }
            viewport.set(next);
        }
    };
    let pick = move || {
        let (Some(on_pick), Some(frame)) = (on_pick, signals.frame.get_untracked()) else { return };
        let picked =
            chart.with_untracked(|c| view.with_untracked(|v| c.item_index_at_cursor(v, &frame)));
        if let Some(picked) = picked {
            on_pick.run(picked);
        }
    };
    let pressed = StoredValue::new(None::<PixelPoint>);
    let on_up = move |ev: PointerEvent| {
        let up = pointer_position(&ev);
        let down = pressed.get_value();
        apply(ChartInput::PointerUp(up));
        if down.is_some_and(|down| is_click(down, up)) {
            pick();
        }
    };
    let announce = move || {
        let later = Timeout::new(ANNOUNCE_DELAY_MS, move || {
            if let Some(text) = readout.try_get_untracked().map(|r| r.screen_reader_text()) {
                announcement.try_set(text);
            }
        });
        timer.set_value(Some(later));
    };
    let on_key = move |ev: KeyboardEvent| {
        if ev.ctrl_key() || ev.meta_key() || ev.alt_key() {
            return;
        }
        if let Some(key) = ChartKeyboardKey::parse(&ev.key()) {
            ev.prevent_default();
            if key == ChartKeyboardKey::Enter && view.with_untracked(|v| v.selection.is_none()) {
                pick();
            }
            apply(ChartInput::Key(key, ev.shift_key()));
            announce();
        }
    };
    let on_down = move |ev: PointerEvent| {
        if ev.button() == 0 {
            if let Some(target) = ev.current_target().and_then(|t| t.dyn_into::<Element>().ok()) {
                // Without capture, a drag ends when the pointer leaves the plot, which is not an
                // error.
                let _ = target.set_pointer_capture(ev.pointer_id());
            }
            pressed.set_value(Some(pointer_position(&ev)));
            apply(ChartInput::PointerDown(pointer_position(&ev)));
        }
    };
    let export = move |save: fn(&CanvasPlot, FigureSignals) -> Result<(), JsValue>| {
        let result = cell.with_value(|p| p.as_ref().map(|p| save(p, signals)));
        if let Some(Err(error)) = result {
            failure.set(Some(format!(
                "The picture could not be saved: {}",
                describe_js_error(&error)
            )));
        }
    };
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
    // A finger leaves the chart when it is lifted, but its tooltip is still to be read.
    let on_leave = move |ev: PointerEvent| {
        if ev.pointer_type() != "touch" {
            apply(ChartInput::PointerLeave);
        }
    };
    view! {
        <figure
            class="chart"
            role="figure"
            aria-labelledby=format!("chart-{id}-title")
            aria-describedby=format!("chart-{id}-text")
        >
            <div class="chart-head">
                <figcaption class="chart-title" id=format!("chart-{id}-title")>{title}</figcaption>
                <div class="chart-tools">
                    <Show when=move || zoomed.get()>
                        <button
                            type="button"
                            on:click=move |_| {
                                apply(ChartInput::Zoom(None));
                                // This button disappears, so the focus moves to the chart.
                                if let Some(host) = host.get_untracked() {
                                    let _ = host.focus();
                                }
                            }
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
            </div>
            <p class="chart-sentence" id=format!("chart-{id}-text")>{description}</p>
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
                on:keydown=on_key
                on:pointermove=move |ev| apply(ChartInput::PointerMove(pointer_position(&ev)))
                on:pointerdown=on_down
                on:pointerup=on_up
                on:pointerleave=on_leave
                on:blur=move |_| apply(ChartInput::PointerLeave)
                on:pointercancel=move |_| apply(ChartInput::PointerLeave)
                on:dblclick=move |_| apply(ChartInput::DoubleClick)
            >
                <canvas class="chart-data-canvas" node_ref=data aria-hidden="true"></canvas>
                <canvas class="chart-overlay" node_ref=overlay aria-hidden="true"></canvas>
                {move || render_cursor_tooltip(signals, viewport)}
            </div>
            <p class="hint range-figures" aria-live="polite" hidden=move || range_figures.read().is_empty()>{range_figures}</p>
            <Show when=move || needs_legend.get()>
                <ChartLegend entries view on_input=Callback::new(apply) />
            </Show>
            <p class="chart-spoken" role="status" aria-live="polite">{announcement}</p>
            <Show when=move || failure.get().is_some()>
                <p class="chart-failure" role="alert">{move || failure.get()}</p>
            </Show>
            {move || shows_data.get().then(|| view! { <div class="chart-data"><PaginatedTable chart /></div> })}
        </figure>
    }
}
