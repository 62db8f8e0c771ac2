//! Creates the state that outlives the views.

use fwit_view_model::page::route::Route;
use leptos::prelude::*;

use crate::browser::{location, native_token};
use crate::page::actions::PageActions;
use crate::page::published::PublishedList;
use crate::page::state::{
    CurrentRoute, EngineClient, ImportQueue, LibraryListState, NoticeQueue, PlanFormState,
    RunLibrary, ThemeSetting,
};

/// A context may need those that come before it.
pub(super) fn provide_contexts() {
    let has_token = native_token::take_token_from_url();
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
