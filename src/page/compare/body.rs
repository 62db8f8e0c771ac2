//! Shows the comparison of opened runs in the frame of a result.

use fwit_analysis::grouping::Grouping;
use fwit_view_model::comparison::compared_runs::RunStyle;
use fwit_view_model::document::{Cause, PageControl};
use fwit_view_model::page::filter_options::FilterOptions;
use leptos::prelude::*;

use super::actions::{render_actions, render_remedy};
use super::grouping_menu::grouping_menu;
use super::model::{ComparisonModel, run_views};
use super::open_row::open_row;
use super::operation_pairing::operation_pairing_menus;
use super::status::computation_status;
use crate::page::blocks::DocumentInteraction;
use crate::page::filter_bar::FilterBar;
use crate::page::frame::{FrameParts, render_frame};
use crate::page::intervals::OpenedComparisonRuns;
use crate::page::share::{LinkedComparison, RunLink};
use crate::page::state::{CurrentRoute, ResultFilters};

/// The comparison of these runs. The first one is the baseline, and `grouping` is their first one.
#[component]
pub(super) fn ComparisonBody(
    runs: OpenedComparisonRuns,
    styles: Memo<Vec<RunStyle>>,
    grouping: Grouping,
    filters: ResultFilters,
) -> impl IntoView {
    let route = expect_context::<CurrentRoute>();
    let model = ComparisonModel::new(runs.clone(), styles, grouping, filters);
    let ComparisonModel { filtered, is_partial, measure, styles, grouping, intervals, .. } = model;
    // Set whenever the document is built.
    let is_limited_by_browser = RwSignal::new(false);
    let source = Callback::new(move |tabs| {
        let document = model.build_document(tabs);
        if is_limited_by_browser.get_untracked() != document.is_limited_by_browser {
            is_limited_by_browser.set(document.is_limited_by_browser);
        }
        document
    });
    let control = move |control| render_control(model, control, is_limited_by_browser);
    let interaction = DocumentInteraction {
        control: Some(Callback::new(control)),
        cursor: Some(filters.cursor),
        time_range: Some(filters.time_range),
        ..DocumentInteraction::default()
    };
    let open_row = move |event: &web_sys::Event| {
        untrack(|| open_row(event, &route.compared_runs(), &grouping.read()));
    };

    let options = FilterOptions::for_comparison(&run_views(&runs), model.default_measure);
    let grouping_menu = (runs.len() > 2).then(|| grouping_menu(grouping));
    let comparison = Some(LinkedComparison { styles, grouping });
    let link = RunLink { runs, filters, measure: measure.into(), comparison };
    let actions = render_actions(model, link, source, is_limited_by_browser);
    let filter_bar = view! { <FilterBar filters options>{grouping_menu}</FilterBar> {computation_status(filtered, intervals)} };
    let parts = FrameParts { keys: Some(().into_any()), actions, filters: filter_bar.into_any() };
    view! {
        <div
            class="dashboard"
            class:is-part=is_partial
            aria-busy=move || filtered.is_outdated.get().to_string()
            on:click=move |event| open_row(&event)
            on:keydown=move |event| if event.key() == "Enter" { open_row(&event) }
        >
            {render_frame(source, filters, interaction, parts)}
        </div>
    }
}

fn render_control(
    model: ComparisonModel,
    control: PageControl,
    is_limited_by_browser: RwSignal<bool>,
) -> AnyView {
    match control {
        // If the browser has limited the runs, the remedy is among the actions instead.
        PageControl::Remedy(Cause::Browser) if !is_limited_by_browser.get_untracked() => {
            render_remedy(model, "button-link lighter-load")
        }
        PageControl::PairOperations => operation_pairing_menus(&model.whole.get_value()),
        _ => ().into_any(),
    }
}
