//! The root component, which surrounds the view of the current route.

mod contexts;
mod document_state;
mod header;
mod help;
mod routes;
mod shortcuts;
mod workers;

use leptos::prelude::*;

use self::contexts::provide_contexts;
use self::document_state::{current_view_title, sync_title_theme_and_status};
use self::header::AppHeader;
use self::help::HelpDialog;
use self::routes::{render_route, without_tracked_parameters};
use self::shortcuts::handle_shortcut;
use self::workers::prepare_workers_when_idle;
use super::actions::PageActions;
use super::drop_zone::DropZone;
use super::import_progress::ImportProgressBar;
use super::notices::NoticeList;
use super::state::{CurrentRoute, EngineClient, NoticeQueue, RunLibrary};
use crate::browser::focus_keeper::FocusKeeper;
use crate::browser::listener::EventListener;
use crate::browser::{document, focus, location, native_token};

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
    let view = Memo::new(move |_| without_tracked_parameters(route.get()));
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
            {move || render_route(view.get())}
        </main>
        <HelpDialog />
        <DropZone />
        <ImportProgressBar />
        <NoticeList />
    }
}

fn listen_to_window(route: CurrentRoute, engine: EngineClient, notices: NoticeQueue) {
    let hash_listener = EventListener::on_window("hashchange", move |_| {
        // A new token belongs to another process, which may have another build of the page.
        if native_token::take_token_from_url() {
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
