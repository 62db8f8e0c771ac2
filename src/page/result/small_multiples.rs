//! Small multiples: the same small chart for each operation or each node, the slowest first.

use std::sync::Arc;

use leptos::prelude::*;

use crate::page::chart::{ChartDataTable, ChartFigure};
use crate::page::components::RadioSwitch;
use crate::page::state::ResultFilters;
use fwit_chart::figure::Chart;
use fwit_chart::legend_symbol;
use fwit_view_model::charts::CurveGrouping;
use fwit_view_model::charts::small_multiples::{
    MAX_EXPANDED_CHARTS, SmallMultiples, SmallMultiplesMetric, build_small_multiples,
    has_small_multiples,
};
use fwit_worker_protocol::OpenedRun;

/// Renders nothing if there is only one operation and one node.
#[component]
pub fn SmallMultiplesPanel(run: Arc<OpenedRun>, filters: ResultFilters) -> impl IntoView {
    let choices = [(CurveGrouping::Operation, "by operation"), (CurveGrouping::Node, "by node")];
    let choices: Vec<_> =
        choices.into_iter().filter(|(by, _)| has_small_multiples(&run.view, *by)).collect();
    let Some(first) = choices.first().map(|(by, _)| *by) else { return ().into_any() };
    let (by, over) = (RwSignal::new(first), RwSignal::new(SmallMultiplesMetric::Latency));
    let drawn = Memo::new_with_compare(
        move |_| {
            build_small_multiples(&run.view, by.get(), over.get(), filters.measure.get())
                .map_err(|e| e.to_string())
        },
        |_, _| true,
    );
    view! {
        <div>
            <div class="chart-options">
                {(choices.len() > 1).then(|| choice_switch("multiples-by", "Charts", choices, by))}
                {choice_switch(
                    "multiples-over",
                    "Metric",
                    vec![(SmallMultiplesMetric::Latency, "latency"), (SmallMultiplesMetric::Rate, "rate")],
                    over,
                )}
                <span class="hint">"One scale, the slowest first."</span>
            </div>
            {move || match drawn.get() {
                Ok(drawn) => view! { <SmallMultiplesCharts drawn filters /> }.into_any(),
                Err(error) => view! { <p class="wrong">{error}</p> }.into_any(),
            }}
        </div>
    }
    .into_any()
}

fn choice_switch<T: Copy + PartialEq + Send + Sync + 'static>(
    name: &'static str,
    legend: &'static str,
    choices: Vec<(T, &'static str)>,
    value: RwSignal<T>,
) -> impl IntoView {
    let labels = choices.iter().map(|(_, label)| label.to_string()).collect();
    let choices = StoredValue::new(choices);
    let chosen = Signal::derive(move || {
        choices.read_value().iter().position(|(choice, _)| *choice == value.get())
    });
    let on_choice = Callback::new(move |index: usize| value.set(choices.read_value()[index].0));
    view! { <RadioSwitch name legend labels chosen on_choice /> }
}

#[component]
fn SmallMultiplesCharts(drawn: SmallMultiples, filters: ResultFilters) -> impl IntoView {
    let Some(all) = drawn.combined else {
        return view! { <p class="hint">"Nothing was recorded."</p> }.into_any();
    };
    let legend_entries = drawn.charts.first().map(|chart| chart.legend()).unwrap_or_default();
    let key = |entry: fwit_chart::figure::LegendEntry| {
        view! {
            <li class="chart-key chart-key-plain">
                <span inner_html=legend_symbol::render_symbol_svg(entry.symbol, entry.color)></span>
                {entry.label}
            </li>
        }
    };
    let mut expanded_charts = drawn.charts;
    let rest =
        StoredValue::new(expanded_charts.split_off(expanded_charts.len().min(MAX_EXPANDED_CHARTS)));
    let more = rest.with_value(Vec::len);
    let open = RwSignal::new(false);
    view! {
        <ul class="chart-legend">{legend_entries.into_iter().map(key).collect_view()}</ul>
        <ChartGrid charts=expanded_charts filters />
        {(more > 0)
            .then(|| {
                view! {
                    <details class="multiples-rest" on:toggle:target=move |e| open.set(e.target().open())>
                        <summary>{format!("{more} faster ones")}</summary>
                        <Show when=move || open.get()>
                            <ChartGrid charts=rest.get_value() filters />
                        </Show>
                    </details>
                }
            })}
        <div class="chart">
            <ChartDataTable chart=Signal::stored(all) />
        </div>
    }
    .into_any()
}

#[component]
fn ChartGrid(charts: Vec<Arc<dyn Chart>>, filters: ResultFilters) -> impl IntoView {
    let figure = |chart: Arc<dyn Chart>| {
        let (cursor, time_range) = (Some(filters.cursor), Some(filters.time_range));
        view! { <ChartFigure chart=Signal::stored(chart) height=130.0 cursor time_range small=true /> }
    };
    view! { <div class="multiples">{charts.into_iter().map(figure).collect_view()}</div> }
}
