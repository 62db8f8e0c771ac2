//! Previews the first screen of a linked result while the rest of the WebAssembly module is still
//! loading.
//!
//! It must use no context, worker or store, because everything it calls becomes part of the first
//! download. Its layout matches `result`, so that nothing moves when the full page replaces it.

use std::sync::Arc;

use leptos::prelude::*;

use super::blocks::{DocumentInteraction, memo_without_eq, render_blocks};
use super::sections::render_document_metadata_line;
use crate::browser::document;
use fwit_analysis::run::link::decode_run_link;
use fwit_analysis::run::summary;
use fwit_view_model::document::PageControl;
use fwit_view_model::document::run::lead_only_document;
use fwit_view_model::page::route::Route;
use fwit_view_model::page::share_link_messages::omitted_data_message;
use fwit_view_model::page::view_state::ResultViewState;
use fwit_view_model::run::verdict::NEAR_READS_BUTTON_LABEL;

/// Shows the run that is encoded in the URL until the returned value is dropped. Errors and
/// selections are left to the full page.
pub fn mount_linked_run_preview() -> Option<impl Sized> {
    let hash = document::location_hash();
    let (Route::Linked(link), state) = (Route::parse(&hash), ResultViewState::from_fragment(&hash))
    else {
        return None;
    };
    let run = summary::build_run_view(
        &decode_run_link(&link).ok().filter(|_| state.selection.is_whole_run())?,
    );
    let main = document::clear_element("#start main")?;
    Some(leptos::mount::mount_to(main, move || {
        let omissions = omitted_data_message(&run.file.left_out);
        let document = memo_without_eq(move || lead_only_document(&run, None, state.measure));
        // The only control above the chart.
        let near_reads = |control| {
            let button = || view! { <button type="button" class="button-link" disabled>{NEAR_READS_BUTTON_LABEL}</button> };
            (control == PageControl::NearReads).then(button).into_any()
        };
        let interaction = DocumentInteraction {
            control: Some(Callback::new(near_reads)),
            ..DocumentInteraction::default()
        };
        view! {
            <article class="result">
                <div class="note from-link">
                    <p><strong>"From a link. "</strong>{omissions}</p>
                    <p class="row">
                        <button type="button" class="button button-main" disabled>"Keep it in your library"</button>
                    </p>
                </div>
                <header class="view-head">
                    <div class="view-head-row">
                        <div class="name-line"><h1>{move || document.read().title.clone()}</h1></div>
                        <div class="row acts"><button type="button" class="button" disabled>"Loading…"</button></div>
                    </div>
                    <div class="row byline">{render_document_metadata_line(document)}</div>
                </header>
                <div class="first-screen">{render_blocks(Arc::new(move || document.read().lead.clone()), interaction)}</div>
            </article>
        }
    }))
}
