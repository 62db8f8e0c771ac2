//! Renders a document's blocks in the page.
//!
//! When the document changes, blocks that keep their kind and position keep their DOM elements.
//! This preserves the focus, the scroll position and expanded sections.

use std::mem::{Discriminant, discriminant};
use std::sync::Arc;

use fwit_view_model::document::{
    Block, ChartPanel, ChartSync, ColumnHeader, DocumentTable, PageControl, RowKind, StatusNote,
    html,
};
use fwit_view_model::page::request_filters::RequestFilters;
use leptos::prelude::*;

use super::chart::{ChartFigure, SelectedRange};
use super::memo::memo_without_eq;

/// The controls and shared chart state that a view adds to its document.
#[derive(Clone, Copy, Default)]
pub struct DocumentInteraction {
    pub control: Option<Callback<PageControl, AnyView>>,
    /// Shared by the charts over time.
    pub cursor: Option<RwSignal<Option<f64>>>,
    pub time_range: Option<RwSignal<Option<[f64; 2]>>>,
    /// Of an enlarged chart.
    pub range: Option<SelectedRange>,
    /// Of an enlarged chart whose x axis is not the run's time.
    pub zoom: Option<SelectedRange>,
    pub requests: Option<RwSignal<RequestFilters>>,
    /// Called with the index of a run whose point was clicked.
    pub open_run: Option<Callback<usize>>,
    /// Called after a click anywhere else in a plot.
    pub enlarge: Option<Callback<()>>,
}

/// Blocks with the same key are rendered by the same elements.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct BlockKey {
    kind: BlockKind,
    /// The number of earlier blocks of this kind.
    position: usize,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct BlockKind {
    variant: Discriminant<Block>,
    control: Option<PageControl>,
    is_collapsible_note: bool,
}

/// Leaves out empty blocks.
fn with_keys(blocks: Vec<Block>) -> Vec<(BlockKey, Block)> {
    let mut keyed: Vec<(BlockKey, Block)> = Vec::new();
    for block in blocks.into_iter().filter(|block| !block.is_empty()) {
        let kind = BlockKind {
            variant: discriminant(&block),
            control: if let Block::Control(control) = block { Some(control) } else { None },
            is_collapsible_note: matches!(&block, Block::Note(note) if has_reasons(note)),
        };
        let position = keyed.iter().filter(|(key, _)| key.kind == kind).count();
        keyed.push((BlockKey { kind, position }, block));
    }
    keyed
}

fn has_reasons(note: &StatusNote) -> bool {
    !note.reasons.iter().all(Block::is_empty)
}

pub fn render_blocks(
    make: Arc<dyn Fn() -> Vec<Block> + Send + Sync>,
    interaction: DocumentInteraction,
) -> AnyView {
    let keyed = memo_without_eq(move || with_keys(make()));
    let keys = move || keyed.with(|list| list.iter().map(|(key, _)| *key).collect::<Vec<_>>());
    let children = move |key: BlockKey| {
        let find = move || {
            keyed.with(|list| {
                list.iter().find(|(other, _)| *other == key).map(|(_, block)| block.clone())
            })
        };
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
        Some(Block::Note(first)) if has_reasons(&first) => {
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
    let names =
        Memo::new(move |_| options.read().iter().map(|(name, _)| name.clone()).collect::<Vec<_>>());
    let selected_blocks = move || {
        let options = options.read();
        let option = options.iter().find(|(name, _)| *name == *chosen.read()).or(options.first());
        option.map(|(_, blocks)| blocks.clone()).unwrap_or_default()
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

#[derive(Clone, Copy)]
struct SortOrder {
    column: usize,
    is_descending: bool,
}

impl SortOrder {
    /// Clicks on a column's header cycle through descending, ascending and the original order.
    fn after_click(current: Option<SortOrder>, column: usize) -> Option<SortOrder> {
        match current.filter(|order| order.column == column) {
            None => Some(SortOrder { column, is_descending: true }),
            Some(order) if order.is_descending => Some(SortOrder { column, is_descending: false }),
            Some(_) => None,
        }
    }

    fn aria_sort(self) -> &'static str {
        if self.is_descending { "descending" } else { "ascending" }
    }
}

/// The reader has opened or closed a row. It stays so when its figures change.
struct RowToggle {
    /// The text of its first cell.
    name: String,
    is_open: bool,
}

impl RowToggle {
    /// `None` if the click was not on the summary of a row.
    fn from_click(event: &leptos::ev::MouseEvent) -> Option<RowToggle> {
        let summary = event_target::<web_sys::Element>(event).closest(".fold > summary").ok()??;
        let was_open = summary.parent_element().is_some_and(|fold| fold.has_attribute("open"));
        Some(RowToggle { name: summary.text_content().unwrap_or_default(), is_open: !was_open })
    }
}

/// The last toggle of each row counts.
fn apply_toggles(table: &mut DocumentTable, toggles: &[RowToggle]) {
    for cell in table.rows.iter_mut().filter_map(|row| row.first_mut()) {
        let toggle = toggles.iter().rfind(|toggle| toggle.name == cell.text);
        if let (RowKind::Parent { is_open }, Some(toggle)) = (&mut cell.row, toggle) {
            *is_open = toggle.is_open;
        }
    }
}

fn render_header(
    column: usize,
    head: &ColumnHeader,
    order: RwSignal<Option<SortOrder>>,
) -> AnyView {
    let class = html::column_css_class(head);
    let text = html::render_column_header(head).into_string();
    if !head.is_sortable {
        return view! { <th scope="col" class=class inner_html=text></th> }.into_any();
    }
    let sorted =
        move || order.get().filter(|order| order.column == column).map(SortOrder::aria_sort);
    let sort = move |_| order.set(SortOrder::after_click(order.get(), column));
    view! {
        <th scope="col" class=class aria-sort=sorted>
            <button type="button" class="sort" title="Sort" on:click=sort inner_html=text></button>
        </th>
    }
    .into_any()
}

/// A document's table, whose rows can be sorted, expanded and collapsed.
fn render_table(table: Memo<DocumentTable>) -> AnyView {
    let order = RwSignal::new(None::<SortOrder>);
    let heads = Memo::new(move |_| table.read().headers.clone());
    let heading = move |(column, head): (usize, ColumnHeader)| render_header(column, &head, order);
    let toggles = StoredValue::new(Vec::<RowToggle>::new());
    let remember = move |event: leptos::ev::MouseEvent| {
        if let Some(toggle) = RowToggle::from_click(&event) {
            toggles.write_value().push(toggle);
        }
    };
    let bodies = move || {
        let mut table = table.get();
        if let Some(SortOrder { column, is_descending }) = order.get() {
            table.sort_by_column(column, is_descending);
        }
        apply_toggles(&mut table, &toggles.read_value());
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
        let requests = interaction.requests.filter(|_| link == ChartSync::Requests);
        let open_request =
            requests.map(|it| Callback::new(move |index| it.write().opened = Some(index)));
        let on_pick = interaction.open_run.filter(|_| link == ChartSync::Runs).or(open_request);
        let zoom = interaction.zoom.filter(|_| link != ChartSync::Time);
        let on_click = interaction.enlarge;
        view! { <div><ChartFigure chart panel height cursor time_range range zoom requests on_pick on_click /> <p class="hint chart-note">{note}</p></div> }.into_any()
    };
    (move || shape.get().map(figure)).into_any()
}
