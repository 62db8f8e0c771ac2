//! The Share button of a result, with its dialog.

mod link;
mod save_items;

use fwit_plan::plan::BaseUrl;
use fwit_view_model::document::{BuiltTabs, Document};
use fwit_view_model::page::share_link_messages::{
    describe_link_contents, describe_link_length, inexact_link_warning,
};
use fwit_view_model::page::view_state::ResultViewState;
use leptos::prelude::*;

use self::link::LinkRequest;
pub use self::link::{LinkedComparison, RunLink, with_file_paths};
pub use self::save_items::SaveDocumentItems;
use super::actions::PageActions;
use super::components::{Icon, IconName};
use super::frame::DocumentSource;
use super::state::{CurrentRoute, RunLibrary};
use crate::browser::{clipboard, location, picture};

fn whole_document(source: DocumentSource) -> Document {
    untrack(|| source.run(BuiltTabs::All))
}

/// The dialog's state, and the actions of its buttons.
#[derive(Clone, Copy)]
struct ShareDialog {
    actions: PageActions,
    library: RunLibrary,
    route: CurrentRoute,
    element: NodeRef<leptos::html::Dialog>,
    source: DocumentSource,
    link: StoredValue<Option<RunLink>>,
    /// `None` while it is being built.
    url: RwSignal<Option<Result<String, String>>>,
    /// Whether the URL leaves out the details per second.
    is_summary: RwSignal<bool>,
    /// Identifies the current URL, because that of an earlier filter may take longer to build.
    open_count: StoredValue<u32>,
}

impl ShareDialog {
    fn new(link: Option<RunLink>, source: DocumentSource) -> ShareDialog {
        ShareDialog {
            actions: expect_context(),
            library: expect_context(),
            route: expect_context(),
            element: NodeRef::new(),
            source,
            link: StoredValue::new(link),
            url: RwSignal::new(None),
            is_summary: RwSignal::new(false),
            open_count: StoredValue::new(0),
        }
    }

    fn open(self) {
        self.url.set(None);
        let count = self.open_count.get_value() + 1;
        self.open_count.set_value(count);
        if let Some(element) = self.element.get_untracked().filter(|element| !element.open()) {
            // Fails only if the dialog is not in the page.
            let _ = element.show_modal();
        }
        let Some(link) = self.link.get_value() else { return };
        let request = untrack(|| LinkRequest::new(link, self.route));
        leptos::task::spawn_local(async move {
            let url = request.build_url(self.library, self.is_summary).await;
            if self.open_count.try_get_value() == Some(count) {
                self.url.try_set(Some(url));
            }
        });
    }

    fn close(self) {
        if let Some(element) = self.element.try_get_untracked().flatten() {
            element.close();
        }
    }

    fn copy_url(self) {
        if let Some(Ok(url)) = self.url.get_untracked() {
            self.copy_text("link", url);
        }
    }

    fn copy_markdown(self) {
        let markdown = fwit_export::render_markdown_summary(&whole_document(self.source));
        self.copy_text("Markdown", markdown);
    }

    fn copy_text(self, what: &'static str, text: String) {
        leptos::task::spawn_local(async move {
            self.report_copy(what, clipboard::copy_text(&text).await);
        });
    }

    fn copy_picture(self) {
        let enlarged = match self.link.get_value() {
            Some(link) => link.filters.enlarged.get_untracked(),
            None => ResultViewState::from_fragment(&location::location_hash()).enlarged,
        };
        let canvas = picture::draw_first_screen(&whole_document(self.source), enlarged);
        let copied = clipboard::copy_canvas(canvas);
        leptos::task::spawn_local(async move { self.report_copy("picture", copied.await) });
    }

    fn report_copy(self, what: &str, result: Result<(), String>) {
        let notices = self.actions.notices;
        if notices.ok_or_show_error(result).is_some() {
            notices.show_success(format!("The {what} is on the clipboard."));
            self.close();
        }
    }

    fn save_report(self, name: &'static str, files: Option<Callback<(), Vec<String>>>) {
        let document = whole_document(self.source);
        let files = files.map(|files| files.run(())).unwrap_or_default();
        self.actions.save_html_report(name, &document, files);
        self.close();
    }
}

#[component]
pub fn ShareButton(
    /// Experiments and trends are too large for a link.
    #[prop(optional)]
    link: Option<RunLink>,
    source: DocumentSource,
    /// The report's file name, without its extension.
    name: &'static str,
    /// Returns the JSON files that the report contains.
    #[prop(optional)]
    files: Option<Callback<(), Vec<String>>>,
    is_primary: bool,
) -> impl IntoView {
    let contents = link
        .as_ref()
        .map(|link| describe_link_contents(&Vec::from_iter(link.runs.iter().map(|run| &run.view))));
    let has_link = link.is_some();
    let dialog = ShareDialog::new(link, source);
    let ShareDialog { element, url, is_summary, .. } = dialog;
    let has_failed = move || !has_link || matches!(*url.read(), Some(Err(_)));
    let is_loopback =
        BaseUrl::parse(&location::page_origin()).is_ok_and(|origin| origin.is_loopback());
    view! {
        <button type="button" class="button" class:button-main=is_primary on:click=move |_| dialog.open()>
            "Share"
        </button>
        <dialog class="dialog share" aria-labelledby="share-title" node_ref=element>
            <h2 id="share-title">"Share this view"</h2>
            {move || match url.get() {
                None if !has_link => ().into_any(),
                None => view! { <p class="busy">"Creating the link…"</p> }.into_any(),
                Some(Err(error)) => view! { <p class="note note-warn" role="alert">{error}</p> }.into_any(),
                Some(Ok(url)) => render_url(url, is_summary, is_loopback),
            }}
            <p class="hint">
                {contents} " The file is an HTML report that opens without fwit."
                {files.map(|_| " Drop it on this page to explore it.")}
            </p>
            <div class="row">
                <button
                    type="button"
                    class="button"
                    class:button-main=!is_loopback
                    hidden=has_failed
                    disabled=move || url.read().is_none()
                    on:click=move |_| dialog.copy_url()
                >
                    "Copy link"
                </button>
                <button type="button" class="button" class:button-main=move || is_loopback || has_failed() on:click=move |_| dialog.save_report(name, files)>
                    <Icon name=IconName::Down />
                    "Save as one file"
                </button>
                <button type="button" class="button" on:click=move |_| dialog.copy_markdown()>"Copy Markdown"</button>
                <button type="button" class="button" on:click=move |_| dialog.copy_picture()>"Copy picture"</button>
                <span class="spacer"></span>
                <button type="button" class="button-quiet" on:click=move |_| dialog.close()>"Close"</button>
            </div>
        </dialog>
    }
}

fn render_url(url: String, is_summary: RwSignal<bool>, is_loopback: bool) -> AnyView {
    // A summary has its own hint, and may have hundreds of runs.
    let warning = if is_summary.get_untracked() { None } else { inexact_link_warning(&url) };
    view! {
        <div class="field">
            <textarea
                class="share-link"
                rows="3"
                readonly
                aria-label="The link"
                prop:value=url.clone()
                on:focus:target=|event| event.target().select()
            ></textarea>
            {(!is_loopback).then(|| view! { <p class="hint">{describe_link_length(url.len())}</p> })}
            <p class="hint" hidden=move || !is_summary.get()>"The link leaves out the details per second."</p>
        </div>
        {warning.map(|text| view! { <p class="note note-warn">{text}</p> })}
        {is_loopback.then(|| view! {
            <p class="note note-warn">
                "This page runs on your computer, so the link works only here. Send others the file."
            </p>
        })}
    }.into_any()
}
