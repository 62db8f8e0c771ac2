//! Renders a document's blocks in the page, and adds sorting, menus and interactive charts.
//!
//! When the document changes, blocks that keep their kind and position keep their DOM elements.
//! This preserves the focus, the scroll position and expanded sections.

use std::mem::discriminant;
use std::sync::Arc;

use fwit_view_model::document::{
    Block, ChartPanel, ChartSync, ColumnHeader, DocumentTable, PageControl, RowKind, StatusNote,
    html,
};
use leptos::prelude::*;

use super::chart::{ChartFigure, SelectedRange};

/// The controls and shared chart state that a view adds to its document.
#[derive(Clone, Copy, Default)]
pub struct DocumentInteraction {
    pub control: Option<Callback<PageControl, AnyView>>,
    /// Shared by the charts over time.
    pub cursor: Option<RwSignal<Option<f64>>>,
    pub time_range: Option<RwSignal<Option<[f64; 2]>>>,
    /// Of an enlarged chart.
    pub range: Option<SelectedRange>,
    /// Called with the index of a run whose point was clicked.
    pub open_run: Option<Callback<usize>>,
}

/// Creates a memo for a value without `PartialEq`. It notifies on every recomputation.
pub fn memo_without_eq<T: Send + Sync + 'static>(
    make: impl Fn() -> T + Send + Sync + 'static,
) -> Memo<T> {
    Memo::new_with_compare(move |_| make(), |_, _| true)
}

pub fn render_blocks(
    make: Arc<dyn Fn() -> Vec<Block> + Send + Sync>,
    interaction: DocumentInteraction,
) -> AnyView {
    // A block's key is its kind, and the number of earlier blocks of that kind.
    let keyed = memo_without_eq(move || {
        let mut list: Vec<((_, usize), Block)> = Vec::new();
        for block in make().into_iter().filter(|block| !block.is_empty()) {
            let control = if let Block::Control(control) = block { Some(control) } else { None };
            let is_collapsible =
                matches!(&block, Block::Note(note) if !note.reasons.iter().all(Block::is_empty));
            let kind = (discriminant(&block), control, is_collapsible);
            let earlier = list.iter().filter(|((other, _), _)| *other == kind).count();
            list.push(((kind, earlier), block));
        }
        list
    });
    let keys = move || keyed.with(|list| list.iter().map(|(key, _)| *key).collect::<Vec<_>>());
    let children = move |key| {
        let find =
            move || keyed.with(|list| Some(list.iter().find(|item| item.0 == key)?.1.clone()));
        render_block(memo_without_eq(find), interaction)
    };
    view! { <div class="blocks"><For each=keys key=|key| *key children /></div> }.into_any()
}

/// A memo of the content of a block whose kind is known.
macro_rules! block_content {
    ($block:ident, $kind:pat => $content:expr) => {
        memo_without_eq(move || match $block.get() {
            Some($kind) => $content,
            _ => Default::default(),
        })
    };
}

fn render_block(block: Memo<Option<Block>>, interaction: DocumentInteraction) -> AnyView {
    match block.get_untracked() {
        Some(Block::Control(control)) => {
            interaction.control.map(|make| make.run(control)).into_any()
        }
        Some(Block::Table(_)) => render_table(block_content!(block, Block::Table(table) => table)),
        Some(Block::Charts(_)) => {
            render_charts(block_content!(block, Block::Charts(list) => list), interaction)
        }
        Some(Block::Alternatives(label, _)) => render_selectable_blocks(
            label,
            block_content!(block, Block::Alternatives(_, list) => list),
            interaction,
        ),
        Some(Block::Note(first)) if !first.reasons.iter().all(Block::is_empty) => {
            render_status_note(block_content!(block, Block::Note(note) => note), interaction)
        }
        Some(Block::Collapsible(..)) => {
            let fold = block_content!(block, Block::Collapsible(summary, list) => (summary, list));
            let body = render_blocks(Arc::new(move || fold.get().1), interaction);
            view! { <details><summary>{move || fold.read().0.clone()}</summary>{body}</details> }
                .into_any()
        }
        _ => {
            let html = move || {
                block
                    .with(|block| block.as_ref().map(html::render_leaf_block).unwrap_or_default())
                    .into_string()
            };
            view! { <div inner_html=html></div> }.into_any()
        }
    }
}

fn render_status_note(note: Memo<StatusNote>, interaction: DocumentInteraction) -> AnyView {
    view! {
        <details
            class=move || note.with(html::note_css_class)
            data-verdict=move || note.read().health
            open=move || note.read().is_expanded
        >
            <summary inner_html=move || note.with(html::render_note_line).into_string()></summary>
            {render_blocks(Arc::new(move || note.get().reasons), interaction)}
        </details>
    }
    .into_any()
}

fn render_selectable_blocks(
    label: &'static str,
    options: Memo<Vec<(String, Vec<Block>)>>,
    interaction: DocumentInteraction,
) -> AnyView {
    let chosen = RwSignal::new(String::new());
    let names = Memo::new(move |_| options.read().iter().map(|o| o.0.clone()).collect::<Vec<_>>());
    let selected_blocks = move || {
        let options = options.read();
        let option = options.iter().find(|option| option.0 == *chosen.read()).or(options.first());
        option.map(|option| option.1.clone()).unwrap_or_default()
    };
    let option = move |name: String| {
        let is_chosen = name == chosen.get_untracked();
        view! { <option value=name selected=is_chosen>{name.clone()}</option> }
    };
    view! {
        <select
            class="button"
            aria-label=label
            hidden=move || names.read().len() < 2
            on:change:target=move |event| chosen.set(event.target().value())
        >
            {move || names.get().into_iter().map(option).collect_view()}
        </select>
        {render_blocks(Arc::new(selected_blocks), interaction)}
    }
    .into_any()
}

fn render_charts(panels: Memo<Vec<ChartPanel>>, interaction: DocumentInteraction) -> AnyView {
    let slot = move |index: usize| {
        render_chart_panel(memo_without_eq(move || panels.read().get(index).cloned()), interaction)
    };
    view! { <div class="charts"><For each=move || 0..panels.read().len() key=|index| *index children=slot /></div> }.into_any()
}

/// Without a chart, its note takes its place.
pub fn render_chart_panel(
    panel: Memo<Option<ChartPanel>>,
    interaction: DocumentInteraction,
) -> AnyView {
    let chart = memo_without_eq(move || panel.read().as_ref()?.chart.clone().ok().flatten());
    let shape =
        Memo::new(move |_| panel.read().as_ref().map(|panel| (panel.link, chart.read().is_some())));
    let height =
        Memo::new(move |_| panel.read().as_ref().map(ChartPanel::css_height).unwrap_or_default());
    let note = move || {
        panel.read().as_ref().map(|panel| panel.chart.clone().err().unwrap_or(panel.note.clone()))
    };
    let figure = move |(link, _): (ChartSync, bool)| {
        let Some(first) = chart.get_untracked() else {
            return view! { <p class="no-chart" style:height=height>{note}</p> }.into_any();
        };
        let chart = Signal::derive(move || chart.get().unwrap_or_else(|| first.clone()));
        let DocumentInteraction { cursor, time_range, range, .. } =
            if link == ChartSync::Time { interaction } else { DocumentInteraction::default() };
        let on_pick = interaction.open_run.filter(|_| link == ChartSync::Runs);
        view! { <div><ChartFigure chart height cursor time_range range on_pick /> <p class="hint chart-note">{note}</p></div> }.into_any()
    };
    (move || shape.get().map(figure)).into_any()
}

/// Renders a sortable table. Clicking a column header sorts by it; the third click restores the
/// original order.
fn render_table(table: Memo<DocumentTable>) -> AnyView {
    let order = RwSignal::new(None::<(usize, bool)>);
    let heads = Memo::new(move |_| table.read().headers.clone());
    let heading = move |(column, head): (usize, ColumnHeader)| {
        let class = html::column_css_class(&head);
        let text = html::render_column_header(&head).into_string();
        if !head.is_sortable {
            return view! { <th scope="col" class=class inner_html=text></th> }.into_any();
        }
        let descending = move || order.get().filter(|order| order.0 == column).map(|order| order.1);
        let sorted = move || {
            descending().map(|descending| if descending { "descending" } else { "ascending" })
        };
        let next = move |_| {
            order.set((descending() != Some(false)).then(|| (column, descending().is_none())));
        };
        view! {
            <th scope="col" class=class aria-sort=sorted>
                <button type="button" class="sort" title="Sort" on:click=next inner_html=text></button>
            </th>
        }
        .into_any()
    };
    // The rows that the reader has opened or closed stay so when their figures change.
    let toggled = StoredValue::new(Vec::<(String, bool)>::new());
    let remember = move |event: leptos::ev::MouseEvent| {
        let summary =
            event_target::<web_sys::Element>(&event).closest(".fold > summary").ok().flatten();
        if let Some(summary) = summary {
            let was_open = summary.parent_element().is_some_and(|fold| fold.has_attribute("open"));
            toggled.write_value().push((summary.text_content().unwrap_or_default(), !was_open));
        }
    };
    let bodies = move || {
        let mut table = table.get();
        if let Some((column, descending)) = order.get() {
            table.sort_by_column(column, descending);
        }
        for cell in table.rows.iter_mut().filter_map(|row| row.first_mut()) {
            if let (RowKind::Parent { is_open }, Some(choice)) =
                (&mut cell.row, toggled.read_value().iter().rfind(|(name, _)| *name == cell.text))
            {
                *is_open = choice.1;
            }
        }
        let bodies = Vec::from_iter(
            table.row_groups().map(|rows| html::render_table_rows(&table, rows).into_string()),
        );
        bodies.into_iter().map(|rows| view! { <tbody inner_html=rows></tbody> }).collect_view()
    };
    let groups = Memo::new(move |_| table.with(html::render_column_groups).into_string());
    let label = move || table.read().label.clone();
    view! {
        <div class="table-scroll" tabindex="0" role="region" aria-label=label>
            <table class="table" on:click=remember>
                <thead>
                    <tr class="groups" hidden=move || groups.read().is_empty() inner_html=groups></tr>
                    <tr>{move || heads.get().into_iter().enumerate().map(heading).collect_view()}</tr>
                </thead>
                {bodies}
                <tfoot inner_html=move || table.with(|t| html::render_table_rows(t, t.total.as_slice())).into_string()></tfoot>
            </table>
        </div>
    }
    .into_any()
}
