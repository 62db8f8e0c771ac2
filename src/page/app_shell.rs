//! The application shell around every view: header, routing, keyboard shortcuts, drop zone and
//! notices.

mod header;
mod help;

use fwit_view_model::comparison::compared_runs::ComparedRuns;
use fwit_view_model::page::route::{Route, TrendQuery};
use leptos::prelude::*;

use self::header::AppHeader;
use self::help::{HelpDialog, handle_shortcut};
use super::actions::PageActions;
use super::compare::CompareView;
use super::drop_zone::DropZone;
use super::experiment::{ExperimentResultView, ExperimentSetupOrProgress};
use super::import::{ImportFromUrlsView, ImportProgressBar};
use super::library::LibraryView;
use super::live::LiveView;
use super::notices::NoticeList;
use super::plan_form::PlanFormView;
use super::published::{PublishedList, PublishedView};
use super::result::{LinkEncodedRunView, RunResultView};
use super::state::{
    CurrentRoute, EngineClient, EngineStatus, ImportQueue, LibraryListState, NoticeQueue,
    PlanFormState, RunLibrary, ThemeSetting,
};
use super::trend::TrendView;
use super::watch::WatchView;
use crate::browser::focus_keeper::FocusKeeper;
use crate::browser::listener::EventListener;
use crate::browser::{document, native_engine, prefs, worker_module};

/// Replaces the static placeholder in index.html with the application.
pub fn mount_app() {
    document::remove_element("start");
    leptos::mount::mount_to_body(App);
}

#[component]
fn App() -> impl IntoView {
    provide_contexts();
    let route = expect_context::<CurrentRoute>();
    let engine = expect_context::<EngineClient>();
    let library = expect_context::<RunLibrary>();
    let notices = expect_context::<NoticeQueue>();
    super::automation::install_window_api();
    listen_to_window(route, engine, notices);
    library.listen_to_other_tabs();
    prepare_workers_when_idle(route, engine);
    leptos::task::spawn_local(async move { library.refresh_cards().await });
    expect_context::<PageActions>().start_interrupted_run_recovery();
    let view_title = current_view_title();
    sync_title_theme_and_status(view_title);
    // These views track their URL parameters themselves, so they are not recreated when those
    // change.
    let view = Memo::new(move |_| match route.get() {
        Route::Library(_) => Route::LIBRARY,
        Route::Compare(_) => Route::Compare(ComparedRuns::default()),
        Route::Trend(_) => Route::Trend(TrendQuery::default()),
        other => other,
    });
    let main = NodeRef::<leptos::html::Main>::new();
    main.on_load(|main| {
        // Kept as long as the page exists.
        StoredValue::new_local(FocusKeeper::install(&main));
    });
    // Moves the focus to the new view, for keyboard users and screen readers.
    Effect::new(move |before: Option<()>| {
        view.track();
        if before.is_some() {
            notices.dismiss_stale_errors();
            document::try_focus("main");
            document::scroll_to_top();
        }
    });
    view! {
        <a
            class="skip"
            href="#main"
            on:click=move |event| {
                event.prevent_default();
                document::reveal_and_focus("main");
            }
        >
            "Skip to content"
        </a>
        <AppHeader />
        <main id="main" tabindex="-1" aria-label=view_title node_ref=main>
            {move || render_route(view.get())}
        </main>
        <HelpDialog />
        <DropZone />
        <ImportProgressBar />
        <NoticeList />
    }
}

fn render_route(route: Route) -> AnyView {
    match route {
        Route::Plan(prefill) => view! { <PlanFormView prefill /> }.into_any(),
        Route::Published => view! { <PublishedView /> }.into_any(),
        Route::Live => view! { <LiveView /> }.into_any(),
        Route::Watch => view! { <WatchView /> }.into_any(),
        Route::Library(_) => view! { <LibraryView /> }.into_any(),
        Route::Result(id) => view! { <RunResultView id /> }.into_any(),
        Route::Linked(run) => view! { <LinkEncodedRunView run /> }.into_any(),
        Route::Experiment(None) => view! { <ExperimentSetupOrProgress /> }.into_any(),
        Route::Experiment(Some(id)) => view! { <ExperimentResultView id /> }.into_any(),
        Route::Compare(_) => view! { <CompareView /> }.into_any(),
        Route::Trend(_) => view! { <TrendView /> }.into_any(),
        Route::Open { runs, titles } => view! { <ImportFromUrlsView runs titles /> }.into_any(),
        Route::Unknown(hash) => view! { <NotFoundView hash /> }.into_any(),
    }
}

/// Creates the state that outlives the views. A context may need those that come before it.
fn provide_contexts() {
    let has_token = native_engine::take_token_from_url();
    let published = PublishedList::load();
    provide_context(published);
    if document::location_hash().is_empty()
        && untrack(|| published.has_results()).is_none()
        && !has_token
    {
        document::replace_hash(&Route::Published.to_string());
    }
    let route = CurrentRoute::new();
    let engine = EngineClient::new();
    let library = RunLibrary::new();
    provide_context(route);
    provide_context(engine);
    provide_context(library);
    provide_context(LibraryListState::new());
    provide_context(PlanFormState::new(engine, has_token));
    // The native engine also serves the worker's files. After it has exited, a worker that is already
    // running can still recover, filter and share its results.
    Effect::new(move |_| {
        if engine.sends_natively() {
            // The next request reports a failure.
            let _ = library.analysis_client().ensure_worker_started();
        }
    });
    let notices = NoticeQueue::new();
    Effect::new(move || {
        if let Some(error) = engine.save_error.get() {
            untrack(|| notices.show_error(format!("Saving the file failed: {error}.")));
        }
    });
    provide_context(notices);
    provide_context(ImportQueue::new());
    provide_context(ThemeSetting::new());
    provide_context(PageActions::from_context());
}

fn listen_to_window(route: CurrentRoute, engine: EngineClient, notices: NoticeQueue) {
    let hash_listener = EventListener::on_window("hashchange", move |_| {
        // A new token belongs to another process, which may have another build of the page.
        if native_engine::take_token_from_url() {
            document::reload();
        } else {
            route.sync_from_url();
        }
    });
    let key_listener = EventListener::on_window("keydown", move |event| {
        handle_shortcut(route, engine, notices, &event);
    });
    // Kept as long as the page exists.
    StoredValue::new_local((
        hash_listener,
        key_listener,
        crate::browser::click_guard::watch_clicks(),
    ));
}

/// Loads the workers' module when the page is idle. From then on, the engine's worker is ready
/// while a form is shown from which a load can be started.
fn prepare_workers_when_idle(route: CurrentRoute, engine: EngineClient) {
    let is_loaded = RwSignal::new(false);
    leptos::task::spawn_local(async move {
        worker_module::load_when_idle().await;
        is_loaded.set(worker_module::is_loaded());
    });
    Effect::new(move |_| {
        let shows_form =
            matches!(route.get(), Route::Plan(_) | Route::Published | Route::Experiment(None));
        if is_loaded.get()
            && shows_form
            && !engine.sends_natively()
            && !engine.status.with(EngineStatus::is_busy)
        {
            engine.prestart_worker();
        }
    });
}

/// The title of the current view.
fn current_view_title() -> Memo<String> {
    let route = expect_context::<CurrentRoute>();
    let library = expect_context::<RunLibrary>();
    Memo::new(move |_| match route.get() {
        Route::Plan(_) => "New run".to_string(),
        Route::Live | Route::Watch => "Run in progress".to_string(),
        Route::Published => "Published results".to_string(),
        Route::Library(_) => "Runs".to_string(),
        Route::Result(id) | Route::Experiment(Some(id)) => library
            .cards
            .with(|cards| cards.iter().flatten().find(|c| c.id == id).map(|c| c.name.clone()))
            .unwrap_or(id),
        Route::Experiment(None) => "Experiment".to_string(),
        Route::Compare(_) => "Comparison".to_string(),
        Route::Trend(_) => "Trend".to_string(),
        Route::Open { .. } => "Opening".to_string(),
        Route::Linked(_) => "From a link".to_string(),
        Route::Unknown(_) => "Not found".to_string(),
    })
}

/// Updates the document's title, theme and `data-fwit` when the state changes.
fn sync_title_theme_and_status(view_title: Memo<String>) {
    let engine = expect_context::<EngineClient>();
    let ThemeSetting(theme) = expect_context();
    Effect::new(move |_| {
        document::set_root_data_attribute(
            "fwit",
            Some(engine.status.with(EngineStatus::data_attribute_value)),
        );
    });
    Effect::new(move |_| {
        let theme = theme.get().data_theme_value();
        document::set_root_data_attribute("theme", theme);
        prefs::set_preference("theme", theme);
    });
    let title = Memo::new(move |_| {
        let view_title = view_title.get();
        let running = engine.status.with(EngineStatus::is_busy);
        if running { format!("▶ {view_title} · fwit") } else { format!("{view_title} · fwit") }
    });
    Effect::new(move |_| document::set_title(&title.get()));
}

#[component]
fn NotFoundView(hash: String) -> impl IntoView {
    view! {
        <section class="empty">
            <h1>"There is nothing here"</h1>
            <p>
                "The address “"<code>{format!("#{hash}")}</code>
                "” leads nowhere in fwit. It may be cut off, or of a newer version."
            </p>
            <p>
                <a class="button button-main" href="#/">"Plan a run"</a>
                " "
                <a class="button" href="#/runs">"See your runs"</a>
            </p>
        </section>
    }
}
