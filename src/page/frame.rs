//! The frame around every view: head, routes, keyboard shortcuts, drop zone, notices.

use leptos::prelude::*;

use super::actions::Actions;
use super::compare::CompareView;
use super::drop_zone::DropZone;
use super::experiment::{ExperimentResult, ExperimentView};
use super::import::{ImportProgress, OpenLinks};
use super::library::LibraryView;
use super::live::LiveView;
use super::notices::NoticeList;
use super::parts::{Icon, ManualLink};
use super::plan_form::PlanView;
use super::result::{LinkedView, ResultView};
use super::state::{
    ColorScheme, CurrentRoute, Engine, ExperimentForm, Imports, Library, LibraryList, Notices,
    PlanForm, Status, Theme, go,
};
use super::trend::TrendView;
use super::watch::WatchView;
use crate::browser::kept_focus::KeptFocus;
use crate::browser::listener::Listener;
use crate::browser::{document, prefs};
use fwit_present::compared_runs::ComparedRuns;
use fwit_present::route::{Prefill, Route, TrendOf};

/// Replaces the frame of index.html with the page.
pub fn mount() {
    document::remove("start");
    leptos::mount::mount_to_body(Page);
}

#[component]
fn Page() -> impl IntoView {
    let (route, engine, library) = (CurrentRoute::new(), Engine::new(), Library::new());
    provide_context(route);
    provide_context(engine);
    provide_context(library);
    provide_context(LibraryList::new());
    let plan_form = PlanForm::new();
    provide_context(plan_form);
    provide_context(ExperimentForm::new(plan_form));
    let notices = Notices::new();
    provide_context(notices);
    provide_context(Imports::new());
    provide_context(ColorScheme::new());
    provide_context(Actions::from_context());
    super::automation::install();
    let hashes = Listener::on_window("hashchange", move |_| route.follow_address());
    let keys = Listener::on_window("keydown", move |event| keys(route, engine, notices, &event));
    // Kept as long as the page exists.
    StoredValue::new_local((hashes, keys));
    library.follow_other_tabs();
    leptos::task::spawn_local(crate::browser::worker_program::load_when_idle());
    leptos::task::spawn_local(async move { library.refresh().await });
    expect_context::<Actions>().recover_all();
    let place = place();
    follow_state(place);
    // These views follow changes of their parameters in the address themselves.
    let view = Memo::new(move |_| match route.get() {
        Route::Library(_) => Route::LIBRARY,
        Route::Compare(_) => Route::Compare(ComparedRuns::default()),
        Route::Trend(_) => Route::Trend(TrendOf::default()),
        other => other,
    });
    let main = NodeRef::<leptos::html::Main>::new();
    main.on_load(|main| {
        // Kept as long as the page exists.
        StoredValue::new_local(KeptFocus::within(&main));
    });
    // Moves the focus to the new view, for keyboard users and screen readers.
    Effect::new(move |before: Option<()>| {
        view.track();
        if before.is_some() {
            notices.view_changed();
            document::focus_here("main");
            document::scroll_to_top();
        }
    });
    view! {
        <a
            class="skip"
            href="#main"
            on:click=move |event| {
                event.prevent_default();
                document::focus("main");
            }
        >
            "Skip to content"
        </a>
        <Head />
        <main id="main" tabindex="-1" aria-label=place node_ref=main>
            {move || match view.get() {
                Route::Plan(prefill) => view! { <PlanView prefill /> }.into_any(),
                Route::Live => view! { <LiveView /> }.into_any(),
                Route::Watch => view! { <WatchView /> }.into_any(),
                Route::Library(_) => view! { <LibraryView /> }.into_any(),
                Route::Result(id) => view! { <ResultView id /> }.into_any(),
                Route::Linked(run) => view! { <LinkedView run /> }.into_any(),
                Route::Experiment(None) => view! { <ExperimentView /> }.into_any(),
                Route::Experiment(Some(id)) => view! { <ExperimentResult id /> }.into_any(),
                Route::Compare(_) => view! { <CompareView /> }.into_any(),
                Route::Trend(_) => view! { <TrendView /> }.into_any(),
                Route::Open { runs, titles } => view! { <OpenLinks runs titles /> }.into_any(),
                Route::Unknown(hash) => view! { <Unknown hash /> }.into_any(),
            }}
        </main>
        <Keys />
        <DropZone />
        <ImportProgress />
        <NoticeList />
    }
}

/// The title of the current view.
fn place() -> Memo<String> {
    let (route, library) = (expect_context::<CurrentRoute>(), expect_context::<Library>());
    Memo::new(move |_| match route.get() {
        Route::Plan(_) => "New run".to_string(),
        Route::Live | Route::Watch => "Run under way".to_string(),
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
fn follow_state(place: Memo<String>) {
    let (engine, ColorScheme(theme)) = (expect_context::<Engine>(), expect_context());
    Effect::new(move |_| document::set_root_data("fwit", Some(engine.status.with(Status::name))));
    Effect::new(move |_| {
        let theme = theme.get().name();
        document::set_root_data("theme", theme);
        prefs::set("theme", theme);
    });
    let title = Memo::new(move |_| {
        let place = place.get();
        let running = engine.status.with(Status::is_busy);
        if running { format!("▶ {place} · fwit") } else { format!("{place} · fwit") }
    });
    Effect::new(move |_| document::set_title(&title.get()));
}

/// Returns whether a route shows the library or an item of it.
fn is_of_library(route: &Route) -> bool {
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
fn Head() -> impl IntoView {
    let (route, engine) = (expect_context::<CurrentRoute>(), expect_context::<Engine>());
    let (library, ColorScheme(theme)) = (expect_context::<Library>(), expect_context());
    let current = move |is: fn(&Route) -> bool| route.is(is).then_some("page");
    let count = move || library.cards.with(|c| c.as_ref().map(Vec::len)).filter(|n| *n > 0);
    let busy = Memo::new(move |_| engine.status.with(Status::is_busy));
    let theme_icon = move || match theme.get() {
        Theme::System => view! { <Icon name="auto" /> },
        Theme::Light => view! { <Icon name="sun" /> },
        Theme::Dark => view! { <Icon name="moon" /> },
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
                <a href="#/" aria-current=move || current(|r| matches!(r, Route::Plan(_)))>
                    "New run"
                </a>
                <a
                    href="#/experiment"
                    aria-current=move || current(|r| matches!(r, Route::Experiment(None)))
                >
                    "Experiment"
                </a>
                <Show when=move || busy.get()>
                    <a
                        href="#/run"
                        class="head-live"
                        aria-current=move || current(|r| matches!(r, Route::Live))
                    >
                        "Live"
                    </a>
                </Show>
                <a
                    href="#/runs"
                    aria-current=move || current(is_of_library)
                >
                    "Runs"
                    <span class="head-count">
                        {count}
                    </span>
                </a>
            </nav>
            <button
                type="button"
                class="button-icon"
                aria-label="Help"
                title="Help and keys (?)"
                on:click=move |_| toggle_keys()
            >
                "?"
            </button>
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

const MANUAL: [(&str, &str); 5] = [
    ("tutorial.html", "Tutorial: from the first run to a decision"),
    ("your-cluster.html", "Test your own cluster"),
    ("troubleshooting.html", "Messages, and what to do"),
    ("glossary.html", "Glossary"),
    ("index.html", "All pages of the manual"),
];

const KEYS: [(&str, &str); 10] = [
    ("n", "New run"),
    ("e", "Experiment"),
    ("l", "Live view"),
    ("r", "Runs"),
    ("/", "Search in Runs"),
    ("F2, Delete", "Rename or delete the run whose row has the focus, in Runs"),
    ("Ctrl + Z", "Undo the last deletion"),
    ("Ctrl + Enter", "Start, in the plan form"),
    ("s", "Stop the run, in the live view"),
    ("?", "This help"),
];

fn keys(route: CurrentRoute, engine: Engine, notices: Notices, event: &web_sys::Event) {
    use wasm_bindgen::JsCast as _;
    let Some(event) = event.dyn_ref::<web_sys::KeyboardEvent>() else { return };
    if event.default_prevented() || document::is_typing() || document::has_dialog() {
        return;
    }
    if event.ctrl_key() || event.alt_key() || event.meta_key() {
        let undo = event.key() == "z" && !event.alt_key();
        if undo && notices.undo() {
            event.prevent_default();
        }
        return;
    }
    match event.key().as_str() {
        "n" => go(&Route::Plan(Prefill::default())),
        "e" => go(&Route::Experiment(None)),
        "l" => go(&Route::Live),
        "r" => go(&Route::LIBRARY),
        "/" => {
            event.prevent_default();
            search_runs(route);
        }
        "s" if route.get_untracked() == Route::Live => engine.stop(),
        "?" => toggle_keys(),
        _ => {}
    }
}

/// Goes to the library's search field.
fn search_runs(route: CurrentRoute) {
    if !route.is_untracked(|r| matches!(r, Route::Library(_))) {
        go(&Route::LIBRARY);
    }
    // The view appears within the next frames.
    document::focus_soon(super::library::SEARCH);
}

fn toggle_keys() {
    crate::browser::document::show_dialog("keys");
}

#[component]
fn Keys() -> impl IntoView {
    view! {
        <dialog id="keys" class="dialog" aria-labelledby="keys-title">
            <h2 id="keys-title">"Help"</h2>
            <ul class="help">
                {MANUAL.map(|(page, text)| view! { <li><ManualLink page text /></li> })}
            </ul>
            <h3>"Keys"</h3>
            <table class="table">
                <tbody>
                    {KEYS
                        .map(|(key, what)| {
                            view! {
                                <tr>
                                    <th scope="row">
                                        <kbd>{key}</kbd>
                                    </th>
                                    <td>{what}</td>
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

#[component]
fn Unknown(hash: String) -> impl IntoView {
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
