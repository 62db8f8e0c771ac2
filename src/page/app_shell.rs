//! The root component, which surrounds the view of the current route.

use fwit_view_model::comparison::compared_runs::ComparedRuns;
use fwit_view_model::page::route::{PlanPrefill, Route, TrendQuery};
use fwit_view_model::page::simulated_example::ExampleSettings;
use leptos::prelude::*;

use super::load_times::LoadTimes;

use super::actions::PageActions;
use super::components::{FilePicker, Icon, IconName, ManualLink};
use super::drop_zone::DropZone;
use super::import_progress::ImportProgressBar;
use super::library::SEARCH_FIELD_ID;
use super::notices::NoticeList;
use super::plan_form::PlanFormView;
use super::printing::watch_printing;
use super::published::PublishedList;
use super::rerun_dialog::RerunDialog;
use super::result_code::{ResultCode, ResultCodeLoader};
use super::secrets_dialog::SecretsDialog;
use super::state::{
    CurrentRoute, EngineClient, EngineStatus, ImportQueue, LibraryListState, NoticeQueue,
    PlanFormState, RunLibrary, Theme, ThemeSetting, navigate_to,
};
use crate::browser::focus::{self, FocusKeeper};
use crate::browser::listener::EventListener;
use crate::browser::{dialog, document, location, native_socket, prefs, worker_module};

/// Replaces the static placeholder in index.html with the application. Only the form does not wait
/// for the code of results.
pub async fn mount_app(loader: ResultCodeLoader) {
    let hash = location::location_hash();
    let shows_published = hash.is_empty() && document::published_index_url().is_some();
    let shows_form = matches!(Route::parse(&hash), Route::Plan(_)) && !shows_published;
    let code = if shows_form { None } else { Some(loader.0().await) };
    document::remove_element("start");
    leptos::mount::mount_to_body(move || view! { <App loader code /> });
}

#[component]
fn App(loader: ResultCodeLoader, code: Option<Result<ResultCode, String>>) -> impl IntoView {
    provide_context(loader);
    provide_contexts();
    let route = expect_context::<CurrentRoute>();
    let engine = expect_context::<EngineClient>();
    let library = expect_context::<RunLibrary>();
    let notices = expect_context::<NoticeQueue>();
    super::automation::install_window_api();
    listen_to_window(route, engine, notices);
    library.listen_to_other_tabs();
    // The browser asks before the user leaves runs that are only in memory.
    StoredValue::new_local(EventListener::on_window("beforeunload", move |event| {
        if !library.unsaved_ids.read_untracked().is_empty() {
            event.prevent_default();
        }
    }));
    prepare_workers_when_idle(route, engine);
    leptos::task::spawn_local(async move { library.refresh_cards().await });
    expect_context::<PageActions>().start_interrupted_run_recovery();
    let view_title = current_view_title();
    sync_title_theme_and_status(view_title);
    let view = Memo::new(move |_| without_tracked_parameters(route.get()));
    let code = RwSignal::new(code);
    Effect::new(move |_| {
        view.track();
        if !matches!(code.get_untracked(), Some(Ok(_))) {
            leptos::task::spawn_local(async move {
                let loaded = loader.0().await;
                if !matches!(code.get_untracked(), Some(Ok(_))) {
                    code.set(Some(loaded));
                }
            });
        }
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
            focus::try_focus("main");
            document::scroll_to_top();
        }
    });
    view! {
        <a
            class="skip"
            href="#main"
            on:click=move |event| {
                event.prevent_default();
                focus::reveal_and_focus("main");
            }
        >
            "Skip to content"
        </a>
        <AppHeader />
        <main id="main" tabindex="-1" aria-label=view_title node_ref=main>
            {move || render_route(view.get(), code)}
        </main>
        <HelpDialog />
        <RerunDialog />
        <SecretsDialog />
        <DropZone />
        <ImportProgressBar />
        <NoticeList />
    }
}

fn listen_to_window(route: CurrentRoute, engine: EngineClient, notices: NoticeQueue) {
    let hash_listener = EventListener::on_window("hashchange", move |_| {
        // A new token belongs to another process, which may have another build of the page.
        if native_socket::take_token_from_url() {
            location::reload();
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

/// A context may need those that come before it.
fn provide_contexts() {
    let has_token = native_socket::take_token_from_url();
    let published = PublishedList::load();
    provide_context(published);
    if location::location_hash().is_empty()
        && untrack(|| published.has_results()).is_none()
        && !has_token
    {
        location::replace_hash(&Route::Published.to_string());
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
        Route::Simulation(_) => "Simulated example".to_string(),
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
    let is_printing = watch_printing();
    Effect::new(move |_| {
        let theme = theme.get().data_theme_value();
        // Paper is white, and a style for printing can't change the colours of a canvas.
        document::set_root_data_attribute(
            "theme",
            if is_printing.get() { Some("light") } else { theme },
        );
        prefs::set_preference("theme", theme);
    });
    let actions = expect_context::<PageActions>();
    let title = Memo::new(move |_| {
        let view_title = view_title.get();
        if !engine.status.with(EngineStatus::is_busy) {
            return format!("{view_title} · fwit");
        }
        format!("▶ {} % · {view_title} · fwit", LoadTimes::current(actions).permille_done() / 10)
    });
    Effect::new(move |_| document::set_title(&title.get()));
}

/// These views track their URL parameters themselves, so they are not recreated when those change.
fn without_tracked_parameters(route: Route) -> Route {
    match route {
        Route::Library(_) => Route::LIBRARY,
        Route::Compare(_) => Route::Compare(ComparedRuns::default()),
        Route::Trend(_) => Route::Trend(TrendQuery::default()),
        Route::Simulation(_) => Route::Simulation(ExampleSettings::default()),
        other => other,
    }
}

fn render_route(route: Route, code: RwSignal<Option<Result<ResultCode, String>>>) -> AnyView {
    if let Route::Plan(prefill) = route {
        return view! { <PlanFormView prefill /> }.into_any();
    }
    match code.get() {
        Some(Ok(code)) => (code.render_route)(route),
        Some(Err(message)) => view! { <p class="panic" role="alert">{message}</p> }.into_any(),
        None => view! { <p class="busy" role="status">"Loading…"</p> }.into_any(),
    }
}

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

/// The header of every view: navigation, opening files, help and the colour scheme.
#[component]
fn AppHeader() -> impl IntoView {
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

/// The keyboard shortcuts that work in every view. The help dialog lists them.
fn handle_shortcut(
    route: CurrentRoute,
    engine: EngineClient,
    notices: NoticeQueue,
    event: &web_sys::Event,
) {
    use wasm_bindgen::JsCast as _;
    let Some(event) = event.dyn_ref::<web_sys::KeyboardEvent>() else { return };
    if event.default_prevented() || focus::is_typing() || dialog::has_open_dialog() {
        return;
    }
    if event.ctrl_key() || event.alt_key() || event.meta_key() {
        let undo = event.key() == "z" && !event.alt_key();
        if undo && notices.run_latest_undo() {
            event.prevent_default();
        }
        return;
    }
    match event.key().as_str() {
        "n" => navigate_to(&Route::Plan(PlanPrefill::default())),
        "l" => navigate_to(&Route::Live),
        "r" => navigate_to(&Route::LIBRARY),
        "/" => {
            event.prevent_default();
            focus_library_search(route);
        }
        "s" if route.get_untracked() == Route::Live => engine.stop(),
        "?" => show_help_dialog(),
        _ => {}
    }
}

/// Opens the library and focuses its search field.
fn focus_library_search(route: CurrentRoute) {
    if !route.matches_untracked(|r| matches!(r, Route::Library(_))) {
        navigate_to(&Route::LIBRARY);
    }
    // The view appears within the next frames.
    focus::focus_when_rendered(SEARCH_FIELD_ID);
}

const MANUAL_LINKS: [(&str, &str); 6] = [
    ("tutorial.html", "Tutorial: from the first run to a decision"),
    ("your-cluster.html", "Test your own cluster"),
    ("your-api.html", "Test your own API"),
    ("troubleshooting.html", "Messages, and what to do"),
    ("concepts.html", "Concepts"),
    ("index.html", "All pages of the manual"),
];

const KEYBOARD_SHORTCUTS: [(&str, &str); 9] = [
    ("n", "New run"),
    ("l", "Live view"),
    ("r", "Runs"),
    ("/", "Search in Runs"),
    ("F2, Delete", "Rename or delete the run whose row has the focus, in Runs"),
    ("Ctrl + Z", "Undo the last deletion, or what replaced the plan in New run"),
    ("Ctrl + Enter", "Start, in New run"),
    ("s", "Stop the run, in the live view"),
    ("?", "This help"),
];

fn show_help_dialog() {
    dialog::show_modal_dialog("keys");
}

#[component]
fn HelpDialog() -> impl IntoView {
    view! {
        <dialog id="keys" class="dialog" aria-labelledby="keys-title">
            <h2 id="keys-title">"Help"</h2>
            <ul class="help">
                {MANUAL_LINKS.map(|(page, text)| view! { <li><ManualLink page text /></li> })}
            </ul>
            <h3>"Keys"</h3>
            <table class="table">
                <tbody>
                    {KEYBOARD_SHORTCUTS
                        .map(|(key, description)| {
                            view! {
                                <tr>
                                    <th scope="row">
                                        <kbd>{key}</kbd>
                                    </th>
                                    <td>{description}</td>
                                </tr>
                            }
                        })}
                </tbody>
            </table>
            <p class="hint">
                "Charts: arrow keys move the cursor, Shift with them selects, + and − zoom, Esc \
                 shows all again. Files can be dropped anywhere on the page."
            </p>
            <form method="dialog">
                <button class="button">"Close"</button>
            </form>
        </dialog>
    }
}
