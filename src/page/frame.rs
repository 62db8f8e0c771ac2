//! The frame that arranges the document of every result in the same way.

use std::sync::Arc;

use fwit_view_model::document::{
    BuiltTabs, Document, Legend, PageControl, Section, SectionLayout, html,
};
use fwit_view_model::page::view_state::ResultTab;
use leptos::html::Div;
use leptos::prelude::*;
use wasm_bindgen::JsCast;
use web_sys::HtmlElement;

use super::blocks::{DocumentInteraction, render_blocks};
use super::board::{enlarge_button_id, pick_button_id, render_board};
use super::components::{Popover, StatisticalMethodLink};
use super::memo::memo_without_eq;
use super::printing::watch_printing;
use super::select_menu::select_menu;
use super::stage::render_stage;
use super::state::ResultFilters;
use crate::browser::dialog;
use crate::browser::focus::{focus_when_rendered, is_typing};
use crate::browser::frame_scheduler::FrameScheduler;
use crate::browser::listener::EventListener;

/// Builds a view's document, and tracks what it depends on.
pub type DocumentSource = Callback<BuiltTabs, Document>;

/// What a view adds to the frame.
pub struct FrameParts {
    /// In place of the runs' names.
    pub keys: Option<AnyView>,
    pub actions: AnyView,
    pub filters: AnyView,
    /// Above the board.
    pub lead: Option<AnyView>,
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
        if is_printing.get() {
            source.run(BuiltTabs::All)
        } else {
            source.run(BuiltTabs::Only(tab.get())).shortened_for_page()
        }
    });
    let is_enlarged = Memo::new(move |_| {
        filters.enlarged.get().is_some_and(|view| document.read().enlarged_column(&view).is_some())
    });
    let enlarge = Callback::new(move |column| {
        filters.enlarged.set(Some(document.read_untracked().enlarge(column)));
        focus_when_rendered(&pick_button_id(column));
    });
    leave_details_on_escape(filters);
    let actions = NodeRef::new();
    measure_needed_height(actions, document, filters);
    view! {
        {parts.keys.unwrap_or_else(|| render_keys(document))}
        {render_headline(document)}
        <div class="acts" node_ref=actions>{parts.actions}</div>
        <div class="filter-row">{parts.filters} {render_fault_menu(document, filters.fault)} {render_caveats(document, interaction)}</div>
        {parts.lead}
        {move || match is_enlarged.get() {
            true => render_stage(document, filters.enlarged, interaction),
            false => render_board(document, interaction, enlarge),
        }}
        {render_tabs(document, filters, is_printing, interaction)}
    }
    .into_any()
}

/// Escape closes the enlarged chart, or else ends the zoom, unless a control has used the key.
fn leave_details_on_escape(filters: ResultFilters) {
    let listener = window_event_listener(leptos::ev::keydown, move |event| {
        let is_used = event.default_prevented() || is_typing() || dialog::has_open_dialog();
        if event.key() != "Escape" || is_used {
            return;
        }
        match filters.enlarged.get_untracked() {
            Some(view) => {
                focus_when_rendered(&enlarge_button_id(view.column));
                filters.enlarged.set(None);
            }
            None => filters.time_range.maybe_update(|range| range.take().is_some()),
        }
    });
    on_cleanup(move || listener.remove());
}

/// With the context before it, and the reason after it.
fn render_headline(document: Memo<Document>) -> AnyView {
    let headline = Memo::new(move |_| document.read().headline.clone());
    view! {
        <p class="context">{move || document.read().facts.join(" · ")}</p>
        <h1
            class=move || headline.with(html::headline_css_class)
            inner_html=move || headline.with(html::render_headline_text).into_string()
        ></h1>
        <p
            class=move || headline.with(html::reason_css_class)
            inner_html=move || headline.with(html::render_reason).into_string()
        ></p>
    }
    .into_any()
}

fn render_keys(document: Memo<Document>) -> AnyView {
    let html = move || {
        let Document { keys, title, .. } = &*document.read();
        html::render_keys_or_title(keys, title).into_string()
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

/// The height of the page with its smallest plots. `explore.css` derives the free height from it.
const NEEDED_HEIGHT_PROPERTY: &str = "--needed-height";
/// A longer result scrolls, so that its plots still grow in a high window. CSS pixels.
const MAX_NEEDED_HEIGHT: f64 = 800.0;

/// Measures the unfiltered summary as its parts arrive, until the first click.
/// `sibling_of_board` is any element with the same parent.
///
/// A flexible layout could do that alone, but it would resize the plots for each tab, filter and
/// opened row, and so move the control that the user has just clicked.
fn measure_needed_height(
    sibling_of_board: NodeRef<Div>,
    document: Memo<Document>,
    filters: ResultFilters,
) {
    let is_final = StoredValue::new(false);
    StoredValue::new_local(EventListener::on_window("click", move |_| is_final.set_value(true)));

    let frame =
        move || sibling_of_board.get_untracked()?.parent_element()?.dyn_into::<HtmlElement>().ok();
    // A comparison of other runs may have used the same element.
    Effect::new(move |_| frame().map(|frame| set_needed_height(&frame, "")));

    let mut needed_height = 0.0;
    let scheduler = FrameScheduler::new(move || {
        if is_final.try_get_value() != Some(false) {
            return;
        }
        let Some(frame) = frame().filter(|_| untrack(|| is_first_view(filters))) else { return };
        needed_height = update_needed_height(&frame, needed_height);
        is_final.set_value(needed_height >= MAX_NEEDED_HEIGHT);
    });
    Effect::new(move |_| {
        document.track();
        if is_first_view(filters) {
            scheduler.request_frame();
        }
    });
}

fn is_first_view(filters: ResultFilters) -> bool {
    filters.tab.get() == ResultTab::Summary
        && filters.selection().is_whole_run()
        && filters.enlarged.read().is_none()
}

/// The height never falls below `previous`, so that a live view does not jump back and forth.
fn update_needed_height(frame: &HtmlElement, previous: f64) -> f64 {
    // No height is free while the page is measured.
    set_needed_height(frame, "100vh");
    let page_height = document()
        .body()
        .map_or(MAX_NEEDED_HEIGHT, |body| body.get_bounding_client_rect().height());
    let needed = page_height.ceil().clamp(previous, MAX_NEEDED_HEIGHT);
    set_needed_height(frame, &format!("{needed}px"));
    needed
}

/// An empty value or a failure leaves the style sheet's default.
fn set_needed_height(frame: &HtmlElement, value: &str) {
    drop(HtmlElement::style(frame).set_property(NEEDED_HEIGHT_PROPERTY, value));
}

/// The popover that lists a result's caveats, each with its remedy.
fn render_caveats(document: Memo<Document>, interaction: DocumentInteraction) -> AnyView {
    let caveats = Memo::new(move |_| document.read().caveats.clone());
    let item = move |cause| {
        let html = move || {
            caveats.read().line(cause).map(|line| html::render_caveat(cause, line).into_string())
        };
        let remedy = interaction.control.map(|control| control.run(PageControl::Remedy(cause)));
        view! { <li><div inner_html=html></div> {remedy}</li> }
    };
    let label = move || caveats.with(html::caveats_label);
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

/// The tabs below the board of a result.
fn render_tabs(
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
    let shows_intervals = Memo::new(move |_| {
        filters.shows_intervals.get().unwrap_or(legend.get() == Legend::Margins)
    });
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
                <input type="checkbox" prop:checked=shows_intervals on:change:target=move |event| filters.shows_intervals.set(Some(event.target().checked())) />
                "Show intervals"
            </label>
        </nav>
        <div class="tab-parts" class:hides-intervals=move || !shows_intervals.get() on:click=move |event| { select_clicked_operation(&event, filters); select_group(&event, filters); } on:keydown=move |event| { if event.key() == "Enter" { select_group(&event, filters); } }>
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

/// The row of a group of requests shows the dots of that group alone, or all again.
fn select_group(event: &web_sys::Event, filters: ResultFilters) -> Option<()> {
    let row = event_target::<web_sys::Element>(event).closest("tr").ok()??;
    let name = row.query_selector(".selects-group").ok()??.get_attribute("data-group")?;
    let is_in_summary = filters.tab.get_untracked() != ResultTab::Requests;
    filters.requests.update(|requests| {
        // The summary has the default colours.
        if is_in_summary {
            *requests = Default::default();
        }
        requests.toggle_group(name);
    });
    filters.tab.set(ResultTab::Requests);
    Some(())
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
