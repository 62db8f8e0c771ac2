//! Small multiples: the same small chart for each operation or each node, the slowest first.

use std::sync::Arc;

use leptos::prelude::*;

use crate::page::chart::{ChartFigure, DataTable};
use crate::page::state::ResultFilters;
use fwit_chart::figure::Chart;
use fwit_chart::sign;
use fwit_messages::Opened;
use fwit_present::charts::By;
use fwit_present::multiples::{Multiples, Over, SHOWN, has, multiples};

/// Nothing if there is only one operation and one node.
#[component]
pub fn MultiplesPanel(run: Arc<Opened>, looked: ResultFilters) -> impl IntoView {
    let ways = [(By::Operation, "by operation"), (By::Node, "by node")];
    let ways: Vec<_> = ways.into_iter().filter(|(by, _)| has(&run.view, *by)).collect();
    let Some(first) = ways.first().map(|(by, _)| *by) else { return ().into_any() };
    let (by, over) = (RwSignal::new(first), RwSignal::new(Over::Latency));
    let drawn = Memo::new_with_compare(
        move |_| {
            multiples(&run.view, by.get(), over.get(), looked.measure.get())
                .map_err(|e| e.to_string())
        },
        |_, _| true,
    );
    view! {
        <div>
            <div class="chart-options">
                {(ways.len() > 1).then(|| view! { <Switch name="multiples-by" legend="Charts" ways chosen=by /> })}
                <Switch
                    name="multiples-over"
                    legend="What they show"
                    ways=vec![(Over::Latency, "latency"), (Over::Rate, "rate")]
                    chosen=over
                />
                <span class="hint">"One scale, the slowest first."</span>
            </div>
            {move || match drawn.get() {
                Ok(drawn) => view! { <Charts drawn looked /> }.into_any(),
                Err(error) => view! { <p class="wrong">{error}</p> }.into_any(),
            }}
        </div>
    }
    .into_any()
}

#[component]
fn Switch<T: Copy + PartialEq + Send + Sync + 'static>(
    /// The name of the group of buttons in the page.
    name: &'static str,
    legend: &'static str,
    ways: Vec<(T, &'static str)>,
    chosen: RwSignal<T>,
) -> impl IntoView {
    let radio = |(value, label): (T, &'static str)| {
        view! {
            <label>
                <input
                    type="radio"
                    name=name
                    prop:checked=move || chosen.get() == value
                    on:change=move |_| chosen.set(value)
                />
                <span>{label}</span>
            </label>
        }
    };
    view! {
        <fieldset class="switch">
            <legend class="visually-hidden">{legend}</legend>
            {ways.into_iter().map(radio).collect_view()}
        </fieldset>
    }
}

#[component]
fn Charts(drawn: Multiples, looked: ResultFilters) -> impl IntoView {
    let Some(all) = drawn.all else {
        return view! { <p class="hint">"Nothing was recorded."</p> }.into_any();
    };
    let keys = drawn.charts.first().map(|chart| chart.legend()).unwrap_or_default();
    let key = |entry: fwit_chart::figure::Entry| {
        view! {
            <li class="chart-key chart-key-plain">
                <span inner_html=sign::svg(entry.sign, entry.colour)></span>
                {entry.label}
            </li>
        }
    };
    let mut shown = drawn.charts;
    let rest = StoredValue::new(shown.split_off(shown.len().min(SHOWN)));
    let more = rest.with_value(Vec::len);
    let open = RwSignal::new(false);
    view! {
        <ul class="chart-legend">{keys.into_iter().map(key).collect_view()}</ul>
        <Grid charts=shown looked />
        {(more > 0)
            .then(|| {
                view! {
                    <details class="multiples-rest" on:toggle:target=move |e| open.set(e.target().open())>
                        <summary>{format!("{more} faster ones")}</summary>
                        <Show when=move || open.get()>
                            <Grid charts=rest.get_value() looked />
                        </Show>
                    </details>
                }
            })}
        <div class="chart">
            <DataTable chart=Signal::stored(all) />
        </div>
    }
    .into_any()
}

#[component]
fn Grid(charts: Vec<Arc<dyn Chart>>, looked: ResultFilters) -> impl IntoView {
    let figure = |chart: Arc<dyn Chart>| {
        let (cursor, stretch) = (Some(looked.cursor), Some(looked.stretch));
        view! { <ChartFigure chart=Signal::stored(chart) height=130.0 cursor stretch small=true /> }
    };
    view! { <div class="multiples">{charts.into_iter().map(figure).collect_view()}</div> }
}
