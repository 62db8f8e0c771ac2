//! One enlarged chart in place of the board. The tiles above it switch to the other charts.

use fwit_chart::legend_symbol::render_symbol_svg;
use fwit_chart::readout::LegendEntry;
use fwit_view_model::charts::explorer::ExploredChart;
use fwit_view_model::document::html::render_tiles;
use fwit_view_model::document::{BoardColumn, Document};
use fwit_view_model::page::view_state::EnlargedView;
use fwit_view_model::run::selection::round_out_to_seconds;
use leptos::prelude::*;

use super::blocks::{DocumentInteraction, render_chart_panel};
use super::board::{column_name, column_of, enlarge_button_id, pick_button_id};
use super::chart::SelectedRange;
use super::components::{Icon, IconName, RadioSwitch};
use super::memo::memo_without_eq;
use crate::browser::focus::{focus_when_rendered, try_focus};

type EnlargedSignal = RwSignal<Option<EnlargedView>>;

fn change_view(enlarged: EnlargedSignal, change: impl FnOnce(&mut EnlargedView)) {
    enlarged.update(|view| view.as_mut().map_or((), change));
}

pub(super) fn render_stage(
    document: Memo<Document>,
    enlarged: EnlargedSignal,
    interaction: DocumentInteraction,
) -> AnyView {
    // Without the range and the zoom, so that dragging does not build the chart again.
    let view = Memo::new(move |_| EnlargedView {
        range: None,
        zoom: None,
        ..enlarged.get().unwrap_or_default()
    });
    let shown =
        Memo::new(move |_| document.read().enlarged_column(&view.get()).unwrap_or_default());
    let column =
        memo_without_eq(move || document.read().column(shown.get()).cloned().unwrap_or_default());
    let explored = memo_without_eq(move || column.read().explored(&view.get()));
    let panel = memo_without_eq(move || column.read().enlarged_panel(explored.read().as_ref()));
    let range = SelectedRange {
        value: Signal::derive(move || {
            enlarged.get()?.range.map(|(from, to)| [from, to].map(f64::from))
        }),
        set: Callback::new(move |range: Option<[f64; 2]>| {
            change_view(enlarged, |view| view.range = range.map(round_out_to_seconds));
        }),
    };
    let zoom = SelectedRange {
        value: Signal::derive(move || enlarged.get()?.zoom),
        set: Callback::new(move |zoom| change_view(enlarged, |view| view.zoom = zoom)),
    };
    let zoom_to_range = move |_| {
        interaction.time_range.inspect(|time_range| time_range.set(range.value.get_untracked()));
        range.set.run(None);
        // This button is disabled now.
        try_focus(&pick_button_id(shown.get_untracked()));
    };
    let close = move |_| {
        focus_when_rendered(&enlarge_button_id(view.get_untracked().column));
        enlarged.set(None);
    };
    let can_explore = Memo::new(move |_| explored.read().is_some());
    let picks = move || {
        let count = document.read().board.len();
        (0..count).chain(Some(shown.get()).filter(|index| *index >= count))
    };
    let children = move |index| render_pick(column_of(document, index), index, shown, enlarged);
    view! {
        <div class="stage">
            <div class="picks"><For each=picks key=|index| *index children /></div>
            <div class="stage-tools">
                {move || can_explore.get().then(|| render_switches(explored, enlarged))}
                <span class="spacer"></span>
                <button
                    type="button"
                    class="button"
                    title="Drag over the chart to select a range"
                    hidden=move || !can_explore.get()
                    disabled=move || range.value.read().is_none()
                    on:click=zoom_to_range
                >
                    "Zoom to range"
                </button>
                <button type="button" class="button-quiet" on:click=close><Icon name=IconName::Shrink />"All charts"</button>
            </div>
            {render_chart_panel(panel, DocumentInteraction { range: Some(range), zoom: Some(zoom), ..interaction })}
        </div>
    }
    .into_any()
}

fn render_pick(
    column: Memo<BoardColumn>,
    index: usize,
    shown: Memo<usize>,
    enlarged: EnlargedSignal,
) -> impl IntoView {
    let is_shown = move || shown.get() == index;
    let show = move |_| {
        let subject = column.read_untracked().subject();
        change_view(enlarged, |view| {
            *view = EnlargedView { column: index, subject, is_log: None, zoom: None, ..*view };
        });
    };
    view! {
        <div class="pick" class:is-shown=is_shown>
            <div inner_html=move || render_tiles(&column.read().tiles).into_string()></div>
            <button
                type="button"
                class="tile-button"
                id=pick_button_id(index)
                aria-label=move || format!("Show {}", column.with(column_name))
                aria-pressed=move || is_shown().to_string()
                hidden=move || column.read().chart.is_none()
                on:click=show
            ></button>
        </div>
    }
}

fn render_switches(
    explored: Memo<Option<ExploredChart>>,
    enlarged: EnlargedSignal,
) -> impl IntoView {
    let flag = move |read: fn(&ExploredChart) -> bool| {
        Memo::new(move |_| explored.read().as_ref().is_some_and(read))
    };
    let offers_difference = flag(|chart| chart.offers_difference);
    let shows_difference = flag(|chart| chart.shows_difference);
    let is_log = flag(|chart| chart.is_log);
    let view_switch = move || {
        let chosen = Signal::derive(move || Some(usize::from(shows_difference.get())));
        let on_choice = Callback::new(move |index| {
            change_view(enlarged, |view| view.shows_difference = index == 1);
        });
        view! { <RadioSwitch name="chart-view" legend="View" labels=vec!["Both".into(), "Difference".into()] chosen on_choice /> }
    };
    let keys = Memo::new(move |_| {
        explored.read().as_ref().map(|chart| chart.keys.clone()).unwrap_or_default()
    });
    let key = |LegendEntry { label, color, symbol, .. }| {
        view! { <li><span inner_html=render_symbol_svg(symbol, color)></span>{label}</li> }
    };
    view! {
        {move || offers_difference.get().then(view_switch)}
        <label class="toggle">
            <input
                type="checkbox"
                role="switch"
                id="chart-log"
                prop:checked=is_log
                disabled=shows_difference
                on:change:target=move |event| change_view(enlarged, |view| view.is_log = Some(event.target().checked()))
            />
            "Log"
        </label>
        <ul class="stage-keys">{move || keys.get().into_iter().map(key).collect_view()}</ul>
    }
}
