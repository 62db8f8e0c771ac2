//! The tabs below the board of a result.

use std::sync::Arc;

use fwit_view_model::document::{Document, Legend, Section, SectionLayout};
use fwit_view_model::page::view_state::ResultTab;
use leptos::prelude::*;

use crate::page::blocks::{DocumentInteraction, render_blocks};
use crate::page::components::StatisticalMethodLink;
use crate::page::state::ResultFilters;

pub(super) fn render_tabs(
    document: Memo<Document>,
    filters: ResultFilters,
    is_printing: RwSignal<bool>,
    interaction: DocumentInteraction,
) -> AnyView {
    let tab = filters.tab;
    let tabs = Memo::new(move |_| document.read().tabs.clone());
    let open = Memo::new(move |_| tab.get().nearest_of(&tabs.read()));
    let button = move |value: ResultTab| {
        let pressed = move || (open.get() == value).to_string();
        view! { <button type="button" class="tab" aria-pressed=pressed on:click=move |_| tab.set(value)>{value.label()}</button> }
    };
    let has_intervals = Memo::new(move |_| document.read().has_intervals());
    let legend = Memo::new(move |_| document.read().legend);
    let shows_intervals = RwSignal::new(legend.get_untracked() == Legend::Margins);
    let part = move |part_tab: ResultTab| {
        let outline = move || {
            let document = document.read();
            let sections = document.sections.iter().filter(|section| section.tab == part_tab);
            Vec::from_iter(sections.map(|section| Section { blocks: Vec::new(), ..*section }))
        };
        let children = move |section| render_section(section, document, is_printing, interaction);
        view! {
            <div class="tab-part" class:tab-off=move || open.get() != part_tab>
                <h2>{part_tab.label()}</h2>
                <For each=outline key=|section| (section.id, section.layout.css_class()) children />
            </div>
        }
    };
    let built = move || if is_printing.get() { tabs.get() } else { vec![open.get()] };
    view! {
        <nav class="tabs" aria-label="Parts of the result" hidden=move || tabs.read().is_empty()>
            {move || tabs.get().into_iter().map(button).collect_view()}
            <span hidden=move || open.get() != ResultTab::Summary>{move || legend.get().text()}</span>
            <label hidden=move || !has_intervals.get()>
                <input type="checkbox" prop:checked=shows_intervals on:change:target=move |event| shows_intervals.set(event.target().checked()) />
                "Show intervals"
            </label>
        </nav>
        <div class="tab-parts" class:hides-intervals=move || !shows_intervals.get() on:click=move |event| { select_clicked_operation(&event, filters); }>
            <For each=built key=|tab| tab.label() children=part />
        </div>
    }
    .into_any()
}

/// The content of a folded section is built when it is opened.
fn render_section(
    section: Section,
    document: Memo<Document>,
    is_printing: RwSignal<bool>,
    interaction: DocumentInteraction,
) -> AnyView {
    let Section { id, heading, layout, method, ignores_selection, .. } = section;
    let content = move || {
        let document = document.read();
        let section = document.sections.iter().find(|section| section.id == id);
        section.map(|section| section.blocks.clone()).unwrap_or_default()
    };
    let heading = view! { <h3 class:of-run=ignores_selection>{heading}</h3> };
    let method = method.map(|method| view! { <StatisticalMethodLink method /> });
    let body = move || render_blocks(Arc::new(content), interaction);
    if layout != SectionLayout::Folded {
        return view! { <section class=layout.css_class() id=id>{heading} {method} {body()}</section> }.into_any();
    }
    let was_opened = RwSignal::new(false);
    let is_built = Memo::new(move |_| was_opened.get() || is_printing.get());
    view! {
        <details class=layout.css_class() id=id open=is_printing on:toggle=move |_| was_opened.set(true)>
            <summary>{heading}</summary>
            {method}
            {move || is_built.get().then(body)}
        </details>
    }
    .into_any()
}

/// A click on an endpoint's row shows only that endpoint, and the next click shows all again.
fn select_clicked_operation(event: &leptos::ev::MouseEvent, filters: ResultFilters) -> Option<()> {
    let row = event_target::<web_sys::Element>(event).closest("tr").ok()??;
    let operation =
        row.query_selector(".selects-operation").ok()??.get_attribute("data-operation")?;
    let was_selected = *filters.ops.read_untracked() == [operation.as_str()];
    filters.kind.set(None);
    filters.ops.set(Vec::from_iter((!was_selected).then_some(operation)));
    Some(())
}
