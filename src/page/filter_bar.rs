//! The bar with the filters of a result. The less common ones are behind a button.

mod menus;
mod time_range;

use fwit_analysis::run::view::{Measure, Percentile};
use fwit_view_model::page::filter_options::FilterOptions;
use leptos::prelude::*;

pub use self::menus::percentile_switch;
use self::menus::{measure_menu, node_menu, operation_menu, percentile_menu};
use self::time_range::{RunSeconds, time_range_fields};
use super::components::Popover;
use super::state::ResultFilters;
use crate::browser::focus;

/// The children come first.
#[component]
pub fn FilterBar(
    filters: ResultFilters,
    options: FilterOptions,
    #[prop(optional)] is_disabled: bool,
    children: Children,
) -> impl IntoView {
    let FilterOptions {
        kinds,
        operations,
        endpoints,
        nodes,
        measures,
        length_s,
        warmup_s,
        origin_s,
        percentiles,
    } = options;
    let buttons = percentiles.clone();
    let folded_count = Memo::new(move |_| {
        let is_set = [
            filters.percentile.get() != Percentile::P50
                && !buttons.contains(&filters.percentile.get()),
            !filters.nodes.read().is_empty(),
            filters.time_range.read().is_some(),
            filters.measure.get() != Measure::Cluster,
        ];
        is_set.into_iter().filter(|is_set| *is_set).count()
    });
    let count = move || (folded_count.get() > 0).then(|| format!(" ({})", folded_count.get()));
    let summary = view! { <span><span class="wide-only">"More filters"</span><span class="narrow-only">"Filters"</span>{count}</span> };
    let reset_zoom = move |_| {
        filters.time_range.set(None);
        // This button disappears.
        focus::try_focus("main");
    };
    let reset = move |_| {
        filters.clear_selection();
        filters.percentile.set(Percentile::P50);
        filters.measure.set(Measure::Cluster);
    };
    view! {
        <div class="filter-bar" role="group" aria-label="Filter" inert=is_disabled>
            {children()}
            {operation_menu(filters, kinds, operations, endpoints)}
            {percentile_switch(filters.percentile, percentiles)}
            <Popover class="more-filters" summary=summary.into_any()>
                {percentile_menu(filters.percentile)}
                {node_menu(nodes, filters.nodes)}
                {(length_s > 0).then(|| time_range_fields(filters.time_range, RunSeconds::new(warmup_s, length_s, origin_s)))}
                {(!measures.is_empty()).then(|| measure_menu(filters.measure, measures))}
                <button type="button" class="button" on:click=reset>"Reset"</button>
            </Popover>
            <button type="button" class="button reset-zoom" hidden=move || filters.time_range.read().is_none() on:click=reset_zoom>"Reset zoom"</button>
        </div>
    }
}
