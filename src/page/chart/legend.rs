//! The legend: a button for each series.

use fwit_chart::legend_symbol;
use fwit_chart::readout::LegendEntry;
use fwit_chart::viewport::{ChartInput, Viewport};
use leptos::prelude::*;

/// Clicking a series shows or hides it; double-clicking shows only that series. Entries without a
/// series only explain a symbol.
#[component]
pub fn ChartLegend(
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
