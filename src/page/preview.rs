//! The first screen of a result in a link, while the rest of the page's program is still loading.
//!
//! Invariant: it uses no context, worker or store. Whatever it calls is part of the first download.
//! Its layout is that of `result`, so that nothing moves when the whole page replaces it.

use std::sync::Arc;

use leptos::prelude::*;

use super::blocks::{Interaction, blocks, computed};
use super::sections::byline;
use crate::browser::document;
use fwit_present::answer::NEAR_READS;
use fwit_present::document::Control;
use fwit_present::document::run::without_sections;
use fwit_present::linked::left_out;
use fwit_present::route::Route;
use fwit_present::view_state::ViewState;
use fwit_report::run::link::from_link;
use fwit_report::run::summary;

/// Shows the run in the address until the returned value is dropped. Errors, and the numbers of a
/// selection, are left to the whole page.
pub fn show() -> Option<impl Sized> {
    let hash = document::hash();
    let (Route::Linked(link), state) = (Route::parse(&hash), ViewState::read(&hash)) else {
        return None;
    };
    let run = summary::view(&from_link(&link).ok().filter(|_| state.selection.is_all())?);
    let main = document::emptied("#start main")?;
    Some(leptos::mount::mount_to(main, move || {
        let lacks = left_out(&run.left_out);
        let document = computed(move || without_sections(&run, None, state.measure));
        // The only control above the chart.
        let near_reads = |control| {
            let button = || view! { <button type="button" class="button-link" disabled>{NEAR_READS}</button> };
            (control == Control::NearReads).then(button).into_any()
        };
        let with =
            Interaction { control: Some(Callback::new(near_reads)), ..Interaction::default() };
        view! {
            <article class="result">
                <div class="note from-link">
                    <p><strong>"From a link. "</strong>{lacks}</p>
                    <p class="row">
                        <button type="button" class="button button-main" disabled>"Keep it in your library"</button>
                    </p>
                </div>
                <header class="view-head">
                    <div class="view-head-row">
                        <div class="name-line"><h1>{move || document.read().title.clone()}</h1></div>
                        <div class="row acts"><button type="button" class="button" disabled>"Loading…"</button></div>
                    </div>
                    <div class="row byline">{byline(document)}</div>
                </header>
                <div class="first-screen">{blocks(Arc::new(move || document.read().lead.clone()), with)}</div>
            </article>
        }
    }))
}
