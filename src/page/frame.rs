//! The frame that arranges the document of every result in the same way.

mod caveats;
mod free_height;
mod tabs;

use fwit_view_model::document::{BuiltTabs, Document, html as frame_html};
use fwit_view_model::page::view_state::EnlargedView;
use leptos::prelude::*;

use self::caveats::render_caveats;
use self::free_height::measure_needed_height;
use self::tabs::render_tabs;
use super::blocks::DocumentInteraction;
use super::board::{pick_button_id, render_board};
use super::memo::memo_without_eq;
use super::printing::watch_printing;
use super::select_menu::select_menu;
use super::stage::render_stage;
use super::state::ResultFilters;
use crate::browser::focus::focus_when_rendered;

/// Builds a view's document, and tracks what it depends on.
pub type DocumentSource = Callback<BuiltTabs, Document>;

/// What a view adds to the frame.
pub struct FrameParts {
    /// In place of the runs' names.
    pub keys: Option<AnyView>,
    pub actions: AnyView,
    pub filters: AnyView,
}

/// The children of an element with the class `frame`. Only the open tab is built, except for
/// printing.
pub fn render_frame(
    source: DocumentSource,
    filters: ResultFilters,
    interaction: DocumentInteraction,
    parts: FrameParts,
) -> AnyView {
    let tab = filters.tab;
    let is_printing = watch_printing();
    let document = memo_without_eq(move || {
        source.run(if is_printing.get() { BuiltTabs::All } else { BuiltTabs::Only(tab.get()) })
    });
    let is_enlarged = Memo::new(move |_| {
        filters.enlarged.get().is_some_and(|view| view.column < document.read().board.len())
    });
    let enlarge = Callback::new(move |column| {
        filters.enlarged.set(Some(EnlargedView { column, ..EnlargedView::default() }));
        focus_when_rendered(&pick_button_id(column));
    });
    let actions = NodeRef::new();
    measure_needed_height(actions, document, filters);
    view! {
        {parts.keys.unwrap_or_else(|| render_keys(document))}
        {render_headline(document)}
        <div class="acts" node_ref=actions>{parts.actions}</div>
        <div class="filter-row">{parts.filters} {render_fault_menu(document, filters.fault)} {render_caveats(document, interaction)}</div>
        {move || match is_enlarged.get() {
            true => render_stage(document, filters.enlarged, interaction),
            false => render_board(document, interaction, enlarge),
        }}
        {render_tabs(document, filters, is_printing, interaction)}
    }
    .into_any()
}

/// With the context before it, and the reason after it.
fn render_headline(document: Memo<Document>) -> AnyView {
    let headline = Memo::new(move |_| document.read().headline.clone());
    view! {
        <p class="context">{move || document.read().facts.join(" · ")}</p>
        <h1
            class=move || headline.with(frame_html::headline_css_class)
            inner_html=move || headline.with(frame_html::render_headline_text).into_string()
        ></h1>
        <p
            class=move || headline.with(frame_html::reason_css_class)
            inner_html=move || headline.with(frame_html::render_reason).into_string()
        ></p>
    }
    .into_any()
}

fn render_keys(document: Memo<Document>) -> AnyView {
    let html = move || {
        let Document { keys, title, .. } = &*document.read();
        frame_html::render_keys_or_title(keys, title).into_string()
    };
    view! { <p class="keys" inner_html=html></p> }.into_any()
}

/// Nothing unless the run has several faults.
fn render_fault_menu(document: Memo<Document>, fault: RwSignal<Option<usize>>) -> AnyView {
    let faults = Memo::new(move |_| document.read().faults.clone());
    let has_choice = Memo::new(move |_| !faults.read().names.is_empty());
    let menu = move || {
        let options = Signal::derive(move || {
            faults
                .get()
                .names
                .into_iter()
                .enumerate()
                .map(|(index, name)| (index.to_string(), name))
                .collect()
        });
        let chosen = Signal::derive(move || faults.read().shown.to_string());
        let choose = Callback::new(move |index: String| fault.set(index.parse().ok()));
        view! { <div class="filter-bar fault-menu">{select_menu("filter-fault".into(), "Fault", options, chosen, choose)}</div> }
    };
    (move || has_choice.get().then(menu)).into_any()
}
