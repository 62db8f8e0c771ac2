//! The filter bar of results and comparisons: operations, percentile, node, time range and kind of
//! latency.

use fwit_analysis::run::view::{Measure, Percentile};
use fwit_view_model::page::filter_options::FilterOptions;
use fwit_view_model::page::view_state::percentile_label;
use fwit_view_model::run::selection::{
    MAX_LENGTH_IN_SECONDS, format_second, parse_seconds, round_out_to_seconds,
};
use leptos::prelude::*;

use super::components::RadioSwitch;
use super::state::ResultFilters;

/// The children are shown at its end.
#[component]
pub fn FilterBar(
    filters: ResultFilters,
    options: FilterOptions,
    children: Children,
) -> impl IntoView {
    let FilterOptions { kinds, operations, nodes, measures, length_s } = options;
    let kind_switch = (!kinds.is_empty()).then(|| {
        let labels = ["all"].into_iter().chain(kinds.iter().map(|(_, name)| *name));
        let labels = labels.map(fwit_quantities::units::capitalize).collect();
        let kinds = StoredValue::new(
            [None].into_iter().chain(kinds.iter().map(|(kind, _)| Some(*kind))).collect::<Vec<_>>(),
        );
        let chosen = Signal::derive(move || {
            let index = kinds.read_value().iter().position(|kind| *kind == filters.kind.get());
            index.filter(|_| filters.ops.read().is_empty())
        });
        let on_choice = Callback::new(move |index: usize| {
            filters.kind.set(kinds.read_value().get(index).copied().flatten());
            filters.ops.set(Vec::new());
        });
        view! { <RadioSwitch name="kind" legend="Operations" labels chosen on_choice /> }
    });
    let choose_operation = Callback::new(move |ops| {
        filters.kind.set(None);
        filters.ops.set(ops);
    });
    let choose_node = Callback::new(move |nodes| filters.nodes.set(nodes));
    let is_filtered = Memo::new(move |_| !filters.selection().is_whole_run());
    view! {
        <div class="filter-bar" role="group" aria-label="Filter">
            {kind_switch}
            {name_menu("filter-op", "Operation", "Any operation", operations, filters.ops, choose_operation)}
            <RadioSwitch
                name="percentile"
                legend="Percentile"
                labels=Percentile::ALL.map(percentile_label).into()
                chosen=Signal::derive(move || Some(filters.percentile.get() as usize))
                on_choice=Callback::new(move |index: usize| filters.percentile.set(Percentile::ALL[index]))
            />
            {name_menu("filter-node", "Node", "All nodes", nodes, filters.nodes, choose_node)}
            {(length_s > 0).then(|| time_range_fields(filters.time_range, length_s))}
            {(!measures.is_empty()).then(|| measure_menu(filters.measure, measures))}
            <button
                type="button"
                class="button-link"
                aria-disabled=move || (!is_filtered.get()).to_string()
                on:click=move |_| filters.clear_selection()
            >
                "Reset"
            </button>
            {children()}
        </div>
    }
}

/// Selects one name, or none. A URL may select several, or an unknown one, which the menu then
/// shows as an extra entry.
fn name_menu(
    id: &'static str,
    label: &'static str,
    none: &'static str,
    names: Vec<String>,
    chosen: RwSignal<Vec<String>>,
    on_choice: Callback<Vec<String>>,
) -> impl IntoView {
    let names = StoredValue::new(names);
    let text = Memo::new(move |_| chosen.read().join(", "));
    let option = move |value: String, label: String| {
        let own = value.clone();
        view! { <option value=value prop:selected=move || *text.read() == own>{label}</option> }
    };
    let extra = move || {
        let text = text.get();
        (!text.is_empty() && !names.read_value().contains(&text))
            .then(|| option(text.clone(), text))
    };
    let choose =
        move |name: String| on_choice.run(Vec::from_iter((!name.is_empty()).then_some(name)));
    view! {
        <select
            id=id
            aria-label=label
            class:is-set=move || !text.read().is_empty()
            hidden=move || names.read_value().is_empty() && text.read().is_empty()
            on:change:target=move |event| choose(event.target().value())
        >
            {option(String::new(), none.into())}
            {names.get_value().into_iter().map(|name| option(name.clone(), name)).collect_view()}
            {extra}
        </select>
    }
}

/// The first and the last second. Dragging over a chart sets them too.
fn time_range_fields(range: RwSignal<Option<[f64; 2]>>, length_s: u32) -> impl IntoView {
    let ends =
        Memo::new(move |_| range.get().map(round_out_to_seconds).map_or([0, length_s], Into::into));
    let field = move |end: usize, id: &'static str, label: &'static str| {
        let set = move |text: String| {
            let [mut from, mut to] = ends.get_untracked();
            let typed = parse_seconds(&text);
            if end == 0 {
                from = typed.map_or(0, |s| s as u32).min(length_s - 1);
                to = if to > from { to } else { length_s };
            } else {
                to = typed.map_or(length_s, |s| s.ceil() as u32).clamp(1, length_s);
                from = if from < to { from } else { 0 };
            }
            range.set(([from, to] != [0, length_s]).then(|| [from, to].map(f64::from)));
        };
        // Tracks the range itself, so that a rejected entry is replaced.
        let value = move || range.with(|_| format_second(ends.get()[end], length_s));
        view! {
            <input type="text" id=id aria-label=label prop:value=value on:change:target=move |event| set(event.target().value()) />
        }
    };
    view! {
        <span class="filter-time" class:is-set=move || range.read().is_some() title="Time range. You can also drag over a chart.">
            {field(0, "filter-from", "From second")} "–" {field(1, "filter-to", "To second")} {(length_s <= MAX_LENGTH_IN_SECONDS).then_some("s")}
        </span>
    }
}

fn measure_menu(measure: RwSignal<Measure>, measures: Vec<Measure>) -> impl IntoView {
    let choose = move |name: String| {
        measure
            .set(Measure::ALL.into_iter().find(|m| m.name() == name).unwrap_or(Measure::Cluster));
    };
    let option = |m: Measure| {
        let label = match m {
            Measure::Cluster => "Cluster latency",
            Measure::Service => "Final request only",
            Measure::Wait => "Time queued",
            Measure::Response => "Response time (end to end)",
            Measure::FirstByte => "Time to first byte",
        };
        view! { <option value=m.name() prop:selected=move || measure.get() == m>{label}</option> }
    };
    view! {
        <select
            id="filter-measure"
            aria-label="Kind of latency"
            title=move || measure.get().description()
            on:change:target=move |event| choose(event.target().value())
        >
            {measures.into_iter().map(option).collect_view()}
        </select>
    }
}
