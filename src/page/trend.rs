//! The trend view: how metrics change from run to run. It uses only the library's cards, so no run
//! is opened.

use fwit_analysis::run::view::Percentile;
use fwit_view_model::document::trend::trend_document;
use fwit_view_model::library::LibraryCard;
use fwit_view_model::library::search::LibraryQuery;
use fwit_view_model::library::trend::{LocalTime, RunTrend};
use fwit_view_model::page::filter_options::MAIN_PERCENTILES;
use fwit_view_model::page::route::{Route, TrendQuery};
use leptos::prelude::*;

use super::blocks::DocumentInteraction;
use super::components::RadioSwitch;
use super::filter_bar::percentile_switch;
use super::frame::{FrameParts, render_frame};
use super::share::ShareButton;
use super::state::{
    CurrentRoute, LibraryListState, ResultFilters, RunLibrary, matches_search, navigate_to,
};
use crate::browser::clock::{format_local_date_time, local_epoch_seconds};

/// The trend of the runs that the URL lists, or that its search query finds.
#[component]
pub fn TrendView() -> impl IntoView {
    let route = expect_context::<CurrentRoute>();
    let library = expect_context::<RunLibrary>();
    let groups = expect_context::<LibraryListState>().groups;
    let query = Memo::new(move |_| route.trend_query());
    let trend = Memo::new(move |_| {
        let query = query.get();
        let search = LibraryQuery::parse(&query.search);
        let is_included = |card: &&LibraryCard| match query.ids.as_slice() {
            [] => matches_search(&search, &groups.read(), card),
            ids => ids.contains(&card.id),
        };
        let moment = |text: &str| LocalTime {
            text: format_local_date_time(text),
            seconds: local_epoch_seconds(text),
        };
        library.cards.with(|cards| {
            let cards: Vec<&LibraryCard> = cards.iter().flatten().filter(is_included).collect();
            RunTrend::from_cards(&cards, query.by_time, moment)
        })
    });
    let has_runs =
        Memo::new(move |_| library.cards.read().as_ref().map(|_| !trend.read().runs.is_empty()));
    move || {
        match has_runs.get() {
        None => view! { <p class="busy">"Reading the library…"</p> }.into_any(),
        Some(false) => view! {
            <section class="empty">
                <h1>"No runs to show"</h1>
                <p>"This browser has none of these runs. Choose some in the list, or give them a tag."</p>
                <p><a class="button button-main" href="#/runs">"See your runs"</a></p>
            </section>
        }
        .into_any(),
        Some(true) => view! { <TrendFrame trend query /> }.into_any(),
    }
    }
}

#[component]
fn TrendFrame(trend: Memo<RunTrend>, query: Memo<TrendQuery>) -> impl IntoView {
    let route = expect_context::<CurrentRoute>();
    let filters = ResultFilters::synced_with_url();
    let source = Callback::new(move |tabs| {
        let percentile =
            Some(filters.percentile.get()).filter(|chosen| MAIN_PERCENTILES.contains(chosen));
        let mut document =
            trend_document(&trend.read(), percentile.unwrap_or(Percentile::P50), tabs);
        let TrendQuery { ids, search, .. } = query.get();
        document.facts.extend(
            (ids.is_empty() && !search.is_empty()).then(|| format!("all that “{search}” finds")),
        );
        document
    });
    let open_run = Callback::new(move |run: usize| {
        let id = trend.read_untracked().runs.get(run).map(|run| run.card.id.clone());
        if let Some(id) = id {
            navigate_to(&Route::Result(id));
        }
    });
    let chosen = Signal::derive(move || Some(usize::from(query.read().by_time)));
    let on_choice = Callback::new(move |index: usize| {
        route.replace_route_keeping_filters(Route::Trend(TrendQuery {
            by_time: index == 1,
            ..query.get_untracked()
        }));
    });
    let labels = vec!["by run".into(), "by date".into()];
    let switches = view! {
        {percentile_switch(filters.percentile, MAIN_PERCENTILES.into())}
        <RadioSwitch name="spread" legend="Spacing of runs" labels chosen on_choice />
    };
    let actions = view! { <ShareButton source name="trend" is_primary=true /> }.into_any();
    let parts = FrameParts { lead: None, keys: None, actions, filters: switches.into_any() };
    let interaction =
        DocumentInteraction { open_run: Some(open_run), ..DocumentInteraction::default() };
    view! { <article class="frame trend">{render_frame(source, filters, interaction, parts)}</article> }
}
