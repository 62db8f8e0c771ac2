//! A result that was opened from a link, and the dialog that creates such a link.

use std::sync::Arc;

use leptos::prelude::*;

use crate::browser::{clipboard, document};
use crate::page::actions::PageActions;
use crate::page::components::Icon;
use crate::page::state::{CurrentRoute, NoticeQueue, ResultFilters, RunLibrary};
use fwit_analysis::run::link::decode_run_link;
use fwit_plan::plan::BaseUrl;
use fwit_view_model::page::route::Route;
use fwit_view_model::page::share_link_messages::{
    describe_link_contents, describe_link_length, omitted_data_message,
};
use fwit_worker_protocol::{LINK_FORMAT, OpenedRun};

/// A context that marks the run as not in the library. It cannot be renamed, tagged, compared or
/// deleted.
#[derive(Clone, Copy)]
pub(super) struct UnsavedRunMarker;

/// Shows that the run came from a link, which data the link omits, and a button to save the run.
#[component]
pub(super) fn LinkedRunNotice(run: Arc<OpenedRun>) -> impl IntoView {
    if run.view.file.left_out.is_empty() {
        return ().into_any();
    }
    let (library, route) = (expect_context::<RunLibrary>(), expect_context::<CurrentRoute>());
    let (actions, notices) = (expect_context::<PageActions>(), expect_context::<NoticeQueue>());
    let is_unsaved = use_context::<UnsavedRunMarker>().is_some();
    let omissions = omitted_data_message(&run.view.file.left_out);
    let id = run.view.file.id.clone();
    let is_in_library = Memo::new(move |_| {
        library.cards.with(|cards| cards.iter().flatten().any(|card| card.id == id))
    });
    let (library_address, saved) = (Route::Result(run.view.file.id.clone()), run.clone());
    let filters = expect_context::<ResultFilters>();
    let save = move |_| {
        let json = saved.json.clone().into_bytes();
        leptos::task::spawn_local(async move {
            let Some(saved) = notices.ok_or_show_error(actions.open_fwit_file("link", json).await)
            else {
                return;
            };
            notices.show_success("The run is in your library now.");
            // The saved run is shown with the same filters.
            if route.matches_untracked(|route| matches!(route, Route::Linked(_))) {
                let address =
                    untrack(|| filters.view_state()).apply_to_fragment(&saved.to_string());
                document::navigate_to_hash(&address);
            }
        });
    };
    let library_address = StoredValue::new(library_address.to_string());
    view! {
        <div class="note from-link">
            <p>
                <strong>"From a link. "</strong>
                {omissions}
            </p>
            {is_unsaved
                .then(|| {
                    view! {
                        <p class="row">
                            <button type="button" class="button button-main" on:click=save>
                                "Keep it in your library"
                            </button>
                            <Show when=move || is_in_library.get()>
                                <a class="button" href=library_address.get_value()>
                                    "Your library has this run: open that"
                                </a>
                            </Show>
                        </p>
                    }
                })}
        </div>
    }
    .into_any()
}

/// A button that opens a dialog with a link to the result and its current filters.
#[component]
pub(super) fn ShareLinkButton(run: Arc<OpenedRun>) -> impl IntoView {
    let (library, notices) = (expect_context::<RunLibrary>(), expect_context::<NoticeQueue>());
    let filters = expect_context::<ResultFilters>();
    let dialog = NodeRef::<leptos::html::Dialog>::new();
    // The link, and a list of the data that it omits.
    let created = RwSignal::new(None::<Result<(String, Vec<String>), String>>);
    let linked = run.clone();
    let open = move |_| {
        created.set(None);
        if let Some(dialog) = dialog.get_untracked().filter(|dialog| !dialog.open()) {
            let _ = dialog.show_modal();
        }
        let run = linked.clone();
        leptos::task::spawn_local(async move {
            let link =
                library.analysis_client().export_run(&run, LINK_FORMAT).await.and_then(|file| {
                    let link = file.text;
                    let omissions =
                        decode_run_link(&link).map_err(|error| error.to_string())?.left_out;
                    let state = filters
                        .measure
                        .try_get_untracked()
                        .map(|_| untrack(|| filters.view_state()));
                    let hash = state
                        .unwrap_or_default()
                        .apply_to_fragment(&Route::Linked(link).to_string());
                    Ok((format!("{}{hash}", document::url_without_hash()), omissions))
                });
            created.try_set(Some(link));
        });
    };
    let copy = move |link: String| {
        leptos::task::spawn_local(async move {
            if notices.ok_or_show_error(clipboard::copy_text(&link).await).is_some() {
                notices.show_success("The link is on the clipboard.");
                if let Some(dialog) = dialog.try_get_untracked().flatten() {
                    dialog.close();
                }
            }
        });
    };
    let lines = describe_link_contents(&run.view);
    let is_loopback =
        BaseUrl::parse(&document::page_origin()).is_ok_and(|origin| origin.is_loopback());
    view! {
        <button type="button" class="button" on:click=open>
            <Icon name="link" />
            "Link to this result"
        </button>
        <dialog class="dialog share" aria-labelledby="share-title" node_ref=dialog>
            <h2 id="share-title">"A link to this result"</h2>
            {lines.into_iter().map(|line| view! { <p>{line}</p> }).collect_view()}
            {is_loopback
                .then(|| {
                    view! {
                        <p class="note note-warn">
                            "This page is on your own machine, so the link opens here alone. Host \
                             the page to send links to others, or export the result as a report."
                        </p>
                    }
                })}
            {move || match created.get() {
                None => view! { <p class="busy">"Packing the result…"</p> }.into_any(),
                Some(Err(error)) => view! { <p class="wrong" role="alert">{error}</p> }.into_any(),
                Some(Ok((link, omissions))) => {
                    let copied = link.clone();
                    view! {
                        <p class="hint">{omitted_data_message(&omissions)}</p>
                        <div class="field">
                            <textarea
                                class="share-link"
                                rows="3"
                                readonly
                                aria-label="The link"
                                prop:value=link.clone()
                                on:focus:target=|event| event.target().select()
                            ></textarea>
                            <p class="hint">{describe_link_length(link.len())}</p>
                        </div>
                        <button
                            type="button"
                            class="button button-main"
                            on:click=move |_| copy(copied.clone())
                        >
                            "Copy the link"
                        </button>
                    }
                        .into_any()
                }
            }}
            <form method="dialog">
                <button class="button">"Close"</button>
            </form>
        </dialog>
    }
}
