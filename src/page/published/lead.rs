//! Shows the first screen of the leading published result.

use fwit_view_model::document::{Document, caveats_line, html as frame_html};
use fwit_view_model::library::published::PublishedRunEntry;
use fwit_view_model::page::view_state::{EnlargedView, ResultViewState};
use leptos::prelude::*;

use super::lead_document::load_document;
use super::list::open_runs_href;
use crate::browser::location::navigate_to_hash;
use crate::page::blocks::DocumentInteraction;
use crate::page::board::render_board;
use crate::page::memo::memo_without_eq;
use crate::page::resource::run_to_completion_resource;
use crate::page::state::RunLibrary;

#[component]
pub(super) fn LeadingResult(entries: Vec<PublishedRunEntry>, folder: String) -> impl IntoView {
    let library = expect_context::<RunLibrary>();
    let href = StoredValue::new(open_runs_href(&folder, &entries));
    let loaded =
        run_to_completion_resource(move || load_document(library, entries.clone(), folder.clone()));
    let enlarge = Callback::new(move |column| {
        let enlarged = Some(EnlargedView { column, ..EnlargedView::default() });
        let state = ResultViewState { enlarged, ..ResultViewState::default() };
        navigate_to_hash(&state.apply_to_fragment(&href.read_value()));
    });
    let content = move || match loaded.get() {
        None => view! { <p class="busy">"Opening the published result…"</p> }.into_any(),
        Some(Err(error)) => view! { <p class="note note-warn" role="alert">{error}</p> }.into_any(),
        Some(Ok(document)) => render_first_screen(document, href.get_value(), enlarge),
    };
    view! { <article class="frame lead-result">{content}</article> }
}

fn render_first_screen(document: Document, href: String, enlarge: Callback<usize>) -> AnyView {
    let Document { keys, title, facts, mut headline, caveats, .. } = document.clone();
    let interaction =
        DocumentInteraction { cursor: Some(RwSignal::new(None)), ..DocumentInteraction::default() };
    headline.add_reason(caveats_line(&caveats));
    view! {
        <p class="keys" inner_html=frame_html::render_keys_or_title(&keys, &title).into_string()></p>
        <p class="context">{facts.join(" · ")}</p>
        <div class="acts"><a class="button button-main" href=href>"Explore this result"</a></div>
        <h2 class=frame_html::headline_css_class(&headline) inner_html=frame_html::render_headline_text(&headline).into_string()></h2>
        <p class=frame_html::reason_css_class(&headline) inner_html=frame_html::render_reason(&headline).into_string()></p>
        {render_board(memo_without_eq(move || document.clone()), interaction, enlarge)}
    }
    .into_any()
}
