//! Renders a document's blocks in the page.
//!
//! When the document changes, blocks that keep their kind and position keep their DOM elements.
//! This preserves the focus, the scroll position and expanded sections.

mod chart_panel;
mod table;

use std::mem::{Discriminant, discriminant};
use std::sync::Arc;

use fwit_view_model::document::{Block, PageControl, StatusNote, html};
use leptos::prelude::*;

pub use self::chart_panel::render_chart_panel;
use self::chart_panel::render_charts;
use self::table::render_table;
use super::chart::SelectedRange;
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
