//! The controls above the dots of the Requests view.

use fwit_analysis::run::view::RunView;
use fwit_view_model::document::run::requests::color_choices;
use fwit_view_model::page::request_filters::RequestFilters;
use leptos::prelude::*;

use super::select_menu::select_menu;

pub(super) fn render_request_controls(run: &RunView, filters: RwSignal<RequestFilters>) -> AnyView {
    // The default has no value, so that the URL need not name it.
    let option = |(index, name): (usize, String)| match index {
        0 if name.is_empty() => (String::new(), "nothing".into()),
        0 => (String::new(), name),
        _ => (name.clone(), name),
    };
    let options =
        Signal::stored(Vec::from_iter(color_choices(run).into_iter().enumerate().map(option)));
    let chosen = Signal::derive(move || filters.read().color_by.clone().unwrap_or_default());
    let choose = Callback::new(move |name: String| {
        filters.write().color_by = Some(name).filter(|it| !it.is_empty());
    });
    let group = move || filters.read().group.as_ref().map(|(name, _)| format!("Only {name}"));
    let has_selection =
        move || filters.with(|it| it.group.is_some() || it.area.is_some() || it.opened.is_some());
    let clear = move |_| {
        filters.update(|it| {
            *it = RequestFilters { color_by: it.color_by.take(), ..RequestFilters::default() };
        });
    };
    view! {
        <div class="request-controls">
            {select_menu("color-by".into(), "Colour by", options, chosen, choose)}
            <span class="hint">{group}</span>
            <button type="button" class="button-link" hidden=move || !has_selection() on:click=clear>"Clear the selection"</button>
        </div>
    }
    .into_any()
}
