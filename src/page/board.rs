//! The board of a result: its tiles, each with its chart.

use fwit_view_model::document::html::render_tiles;
use fwit_view_model::document::{BoardColumn, Document};
use leptos::prelude::*;

use super::blocks::{DocumentInteraction, render_chart_panel};
use super::components::{Icon, IconName};
use super::memo::memo_without_eq;

pub(super) fn enlarge_button_id(column: usize) -> String {
    format!("enlarge-{column}")
}

/// Of the button that shows this column's chart while one is enlarged.
pub(super) fn pick_button_id(column: usize) -> String {
    format!("pick-{column}")
}

pub(super) fn column_of(document: Memo<Document>, index: usize) -> Memo<BoardColumn> {
    memo_without_eq(move || document.read().column(index).cloned().unwrap_or_default())
}

/// The name of a column's first tile.
pub(super) fn column_name(column: &BoardColumn) -> String {
    column.tiles.first().map(|tile| tile.label_and_value().0).unwrap_or_default()
}

/// `enlarge` is called with the index of a column whose tiles or plot were clicked.
pub(super) fn render_board(
    document: Memo<Document>,
    interaction: DocumentInteraction,
    enlarge: Callback<usize>,
) -> AnyView {
    let column = move |index: usize| {
        let column = column_of(document, index);
        let panel = memo_without_eq(move || column.read().chart.clone());
        let enlarge_column = Callback::new(move |()| enlarge.run(index));
        let interaction = DocumentInteraction { enlarge: Some(enlarge_column), ..interaction };
        let button = view! {
                <button
                    type="button"
                    class="tile-button"
                    id=enlarge_button_id(index)
                    aria-label=move || format!("Enlarge {}", column.with(column_name))
                    hidden=move || !column.read().has_chart()
                    on:click=move |_| enlarge.run(index)
                >
                    <Icon name=IconName::Enlarge />
                </button>
        };
        view! {
            <div class:is-wide=move || column.read().is_wide class:has-chart=move || panel.read().is_some()>
                <div class="column-head">
                    <div inner_html=move || render_tiles(&column.read().tiles).into_string()></div>
                    {button}
                </div>
                {render_chart_panel(panel, interaction)}
            </div>
        }
    };
    view! { <div class="board"><For each=move || 0..document.read().board.len() key=|index| *index children=column /></div> }.into_any()
}
