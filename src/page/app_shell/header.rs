//! The header of every view: navigation, opening files, help and the colour scheme.

use fwit_view_model::page::route::Route;
use leptos::prelude::*;

use super::help::show_help_dialog;
use crate::page::actions::PageActions;
use crate::page::components::{FilePicker, Icon, IconName};
use crate::page::published::PublishedList;
use crate::page::state::{
    CurrentRoute, EngineClient, EngineStatus, RunLibrary, Theme, ThemeSetting,
};

/// Returns whether a route shows the library or an item of it.
fn is_library_route(route: &Route) -> bool {
    matches!(
        route,
        Route::Library(_)
            | Route::Result(_)
            | Route::Experiment(Some(_))
            | Route::Compare(_)
            | Route::Trend(_)
    )
}

#[component]
pub(super) fn AppHeader() -> impl IntoView {
    let route = expect_context::<CurrentRoute>();
    let engine = expect_context::<EngineClient>();
    let library = expect_context::<RunLibrary>();
    let ThemeSetting(theme) = expect_context();
    let actions = expect_context::<PageActions>();
    let published = expect_context::<PublishedList>();
    let current = move |is: fn(&Route) -> bool| route.matches(is).then_some("page");
    let count = move || library.cards.with(|c| c.as_ref().map(Vec::len)).filter(|n| *n > 0);
    let busy = Memo::new(move |_| engine.status.with(EngineStatus::is_busy));
    let theme_icon = move || match theme.get() {
        Theme::System => view! { <Icon name=IconName::Auto /> },
        Theme::Light => view! { <Icon name=IconName::Sun /> },
        Theme::Dark => view! { <Icon name=IconName::Moon /> },
    };
    let theme_label = move || match theme.get() {
        Theme::System => "Colours: as the system. Switch to light",
        Theme::Light => "Colours: light. Switch to dark",
        Theme::Dark => "Colours: dark. Switch to the system's",
    };
    view! {
        <header class="head">
            <a class="head-name" href="#/">"fwit"</a>
            <nav aria-label="Main">
                {move || (published.has_results() == Some(true)).then(|| view! {
                    <a href="#/published" aria-current=move || current(|r| *r == Route::Published)>"Published"</a>
                })}
                <a href="#/" aria-current=move || current(|r| matches!(r, Route::Plan(_)))>
                    "New run"
                </a>
                <Show when=move || busy.get()>
                    <a
                        href=move || if engine.experiment.read().is_some() { "#/experiment" } else { "#/run" }
                        class="head-live"
                        aria-current=move || current(|r| matches!(r, Route::Live | Route::Experiment(None)))
                    >
                        "Live"
                    </a>
                </Show>
                <a
                    href="#/runs"
                    aria-current=move || current(is_library_route)
                >
                    "Runs"
                    <span class="head-count">
                        {count}
                    </span>
                </a>
            </nav>
            <FilePicker label="Open files" multiple=true on_files=move |files| actions.import_and_show(files) />
            <button type="button" class="button-quiet" title="Help and keys (?)" on:click=move |_| show_help_dialog()>"Help"</button>
            <button
                type="button"
                class="button-icon"
                aria-label=theme_label
                title=theme_label
                on:click=move |_| theme.update(|t| *t = t.next())
            >
                {theme_icon}
            </button>
        </header>
    }
}
