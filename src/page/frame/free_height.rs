//! Measures the height that a result needs, so that its plots can take the rest of the window.
//!
//! A flexible layout could do that alone, but it would resize the plots for each tab, filter and
//! opened row, and so move the control that the user has just clicked.

use fwit_view_model::document::Document;
use fwit_view_model::page::view_state::ResultTab;
use leptos::html;
use leptos::prelude::*;
use wasm_bindgen::JsCast;
use web_sys::HtmlElement;

use crate::browser::frame_scheduler::FrameScheduler;
use crate::browser::listener::EventListener;
use crate::page::state::ResultFilters;

/// The height of the page with its smallest plots. `explore.css` derives the free height from it.
const NEEDED_HEIGHT_PROPERTY: &str = "--needed-height";
/// A longer result scrolls, so that its plots still grow in a high window. CSS pixels.
const MAX_NEEDED_HEIGHT: f64 = 800.0;

/// Measures the unfiltered summary as its parts arrive, until the first click.
/// `sibling_of_board` is any element with the same parent.
pub(super) fn measure_needed_height(
    sibling_of_board: NodeRef<html::Div>,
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
