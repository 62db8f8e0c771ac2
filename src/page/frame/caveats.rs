//! The popover that lists a result's caveats, each with its remedy.

use fwit_view_model::document::{Document, PageControl, html as frame_html};
use leptos::prelude::*;

use crate::page::blocks::DocumentInteraction;
use crate::page::components::Popover;

pub(super) fn render_caveats(
    document: Memo<Document>,
    interaction: DocumentInteraction,
) -> AnyView {
    let caveats = Memo::new(move |_| document.read().caveats.clone());
    let item = move |cause| {
        let html = move || {
            caveats
                .read()
                .line(cause)
                .map(|line| frame_html::render_caveat(cause, line).into_string())
        };
        let remedy = interaction.control.map(|control| control.run(PageControl::Remedy(cause)));
        view! { <li><div inner_html=html></div> {remedy}</li> }
    };
    let label = move || caveats.with(frame_html::caveats_label);
    let has_caveats = Memo::new(move |_| label().is_some());
    let popover = move || {
        view! {
            <Popover class="caveats" summary=view! { <span>{label}</span> }.into_any()>
                <ul><For each=move || Vec::from_iter(caveats.read().causes()) key=|cause| *cause children=item /></ul>
            </Popover>
        }
    };
    (move || has_caveats.get().then(popover)).into_any()
}
