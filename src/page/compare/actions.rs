//! The buttons beside the headline of a comparison.

use fwit_analysis::experiment::{MAX_VARIANTS, experiment_from_plans};
use fwit_view_model::comparison::compared_runs::RunSource;
use fwit_view_model::page::route::{Route, TrendQuery};
use fwit_view_model::run::browser::plans_of;
use leptos::prelude::*;

use super::model::{ComparisonModel, run_views};
use crate::browser::{download, location};
use crate::page::actions::PageActions;
use crate::page::browser_remedy::browser_remedy_button;
use crate::page::components::{DropdownMenu, MenuItem};
use crate::page::experiment::RepeatToConfirmButton;
use crate::page::frame::DocumentSource;
use crate::page::intervals::OpenedComparisonRuns;
use crate::page::share::{RunLink, SaveDocumentItems, ShareButton, with_file_paths};
use crate::page::state::{CurrentRoute, NoticeQueue, navigate_to};

pub(super) fn render_actions(
    model: ComparisonModel,
    link: RunLink,
    source: DocumentSource,
    is_limited_by_browser: RwSignal<bool>,
) -> AnyView {
    let ComparisonModel { whole, names, choice, grouping, .. } = model;
    let csv = Callback::new(move |()| untrack(|| model.groups_csv()));
    let is_row_of_sweep = move || !choice.read().row.is_empty();
    view! {
        <ComparisonActions link source csv>
            {move || (is_row_of_sweep() && location::can_go_back()).then(all_rows_button)}
            {move || is_limited_by_browser.get().then(|| render_remedy(model, "button"))}
            {move || repeat_as_experiment_button(&whole.read_value(), names).filter(|_| grouping.read().is_by_single_run)}
        </ComparisonActions>
    }
    .into_any()
}

#[component]
fn ComparisonActions(
    link: RunLink,
    source: DocumentSource,
    csv: Callback<(), Result<String, String>>,
    children: Children,
) -> impl IntoView {
    let notices = expect_context::<NoticeQueue>();
    let save_csv = move |_| {
        notices
            .ok_or_show_error(csv.run(()).and_then(|text| {
                download::download_text_file("comparison.csv", "text/csv", &text)
            }));
    };
    let route = expect_context::<CurrentRoute>();
    let actions = expect_context::<PageActions>();
    let sources = untrack(|| route.compared_runs()).locations();
    let has_embedded_run =
        sources.iter().any(|(_, source)| matches!(source, RunSource::Embedded(_)));
    let stored = StoredValue::new(link.runs.clone());
    let files = Callback::new(move |()| with_file_paths(&stored.read_value()));
    let show_trend = move |_| {
        let ids = stored.read_value().iter().map(|run| run.view.file.id.clone()).collect();
        navigate_to(&Route::Trend(TrendQuery { ids, ..TrendQuery::default() }));
    };
    view! {
        <DropdownMenu label="More">
            <SaveDocumentItems source name="comparison" files />
            <MenuItem label="Save table (CSV)" about="With the dimensions of each group" on_click=save_csv />
            {if has_embedded_run {
                let keep = move |_| actions.save_compared_runs(stored.get_value());
                view! { <MenuItem label="Keep these runs" about="Adds them to Runs" on_click=keep /> }.into_any()
            } else {
                view! { <MenuItem label="Show trend" on_click=show_trend /> }.into_any()
            }}
        </DropdownMenu>
        {children()}
        <ShareButton link source name="comparison" files is_primary=true />
    }
}

/// Nothing if there are more runs than one experiment can repeat.
pub(super) fn render_remedy(model: ComparisonModel, class: &'static str) -> AnyView {
    let runs = model.whole.get_value();
    (runs.len() <= MAX_VARIANTS).then(|| browser_remedy_button(&run_views(&runs), class)).into_any()
}

/// Returns to the sweep whose row this is.
fn all_rows_button() -> impl IntoView {
    view! { <button type="button" class="button" on:click=|_| location::go_back()>"All rows"</button> }
}

/// `None` if the plan of a run is unknown.
fn repeat_as_experiment_button(
    runs: &OpenedComparisonRuns,
    names: Memo<Vec<String>>,
) -> Option<impl IntoView + use<>> {
    let plans = plans_of(&run_views(runs)).filter(|_| runs.len() <= MAX_VARIANTS)?;
    let experiment = Callback::new(move |()| {
        experiment_from_plans(&Vec::from_iter(names.get_untracked().into_iter().zip(plans.clone())))
    });
    Some(view! { <RepeatToConfirmButton experiment /> })
}
