//! Writes the blocks of a document in the page, and adds sorting, menus and live charts.
//!
//! Invariant: when a document changes, blocks that keep their kind and place keep their elements.
//! So focus, scroll position and open folds stay.

use std::mem::discriminant;
use std::sync::Arc;

use leptos::prelude::*;

use super::chart::Slot;
use fwit_present::document::{Block, Control, Head, Link, Note, Picture, Table, html};

/// What a view adds to its document.
#[derive(Clone, Copy, Default)]
pub struct Interaction {
    pub control: Option<Callback<Control, AnyView>>,
    /// Shared by the charts over time.
    pub cursor: Option<RwSignal<Option<f64>>>,
    pub stretch: Option<RwSignal<Option<[f64; 2]>>>,
    /// Called with the client that the user selected in a chart.
    pub on_client: Option<Callback<usize>>,
}

/// A memo of a value that can't be compared.
pub fn computed<T: Send + Sync + 'static>(make: impl Fn() -> T + Send + Sync + 'static) -> Memo<T> {
    Memo::new_with_compare(move |_| make(), |_, _| true)
}

/// Blocks without controls.
pub fn plain(make: impl Fn() -> Vec<Block> + Send + Sync + 'static) -> AnyView {
    blocks(Arc::new(make), Interaction::default())
}

pub fn blocks(make: Arc<dyn Fn() -> Vec<Block> + Send + Sync>, with: Interaction) -> AnyView {
    // A block's key is its kind, and the number of earlier blocks of that kind.
    let keyed = computed(move || {
        let mut list: Vec<((_, usize), Block)> = Vec::new();
        for block in make().into_iter().filter(|block| !block.is_empty()) {
            let control = if let Block::Control(control) = block { Some(control) } else { None };
            let folds =
                matches!(&block, Block::Note(note) if !note.reasons.iter().all(Block::is_empty));
            let kind = (discriminant(&block), control, folds);
            let earlier = list.iter().filter(|((other, _), _)| *other == kind).count();
            list.push(((kind, earlier), block));
        }
        list
    });
    let keys = move || keyed.with(|list| list.iter().map(|(key, _)| *key).collect::<Vec<_>>());
    let children = move |key| {
        let find =
            move || keyed.with(|list| Some(list.iter().find(|item| item.0 == key)?.1.clone()));
        block(computed(find), with)
    };
    view! { <div class="blocks"><For each=keys key=|key| *key children /></div> }.into_any()
}

/// The content of a block of a known kind.
macro_rules! part {
    ($block:ident, $kind:pat => $content:expr) => {
        computed(move || match $block.get() {
            Some($kind) => $content,
            _ => Default::default(),
        })
    };
}

fn block(block: Memo<Option<Block>>, with: Interaction) -> AnyView {
    match block.get_untracked() {
        Some(Block::Control(control)) => with.control.map(|make| make.run(control)).into_any(),
        Some(Block::Table(_)) => table(part!(block, Block::Table(table) => table)),
        Some(Block::Charts(_)) => charts(part!(block, Block::Charts(list) => list), with),
        Some(Block::Choice(label, _)) => {
            choice(label, part!(block, Block::Choice(_, list) => list), with)
        }
        Some(Block::Note(first)) if !first.reasons.iter().all(Block::is_empty) => {
            note(part!(block, Block::Note(note) => note), with)
        }
        Some(Block::Fold(..)) => {
            let fold = part!(block, Block::Fold(summary, list) => (summary, list));
            let body = blocks(Arc::new(move || fold.get().1), with);
            view! { <details><summary>{move || fold.read().0.clone()}</summary>{body}</details> }
                .into_any()
        }
        _ => {
            let html =
                move || block.with(|block| block.as_ref().map(html::leaf).unwrap_or_default());
            view! { <div inner_html=html></div> }.into_any()
        }
    }
}

fn note(note: Memo<Note>, with: Interaction) -> AnyView {
    view! {
        <details
            class=move || note.with(html::note_class)
            data-verdict=move || note.read().health
            open=move || note.read().shows_reasons()
        >
            <summary inner_html=move || note.with(html::note_line)></summary>
            {blocks(Arc::new(move || note.get().reasons), with)}
        </details>
    }
    .into_any()
}

fn choice(
    label: &'static str,
    options: Memo<Vec<(String, Vec<Block>)>>,
    with: Interaction,
) -> AnyView {
    let chosen = RwSignal::new(String::new());
    let names = Memo::new(move |_| options.read().iter().map(|o| o.0.clone()).collect::<Vec<_>>());
    let shown = move || {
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
        {blocks(Arc::new(shown), with)}
    }
    .into_any()
}

fn charts(pictures: Memo<Vec<Picture>>, with: Interaction) -> AnyView {
    let shapes =
        Memo::new(move |_| pictures.read().iter().map(|p| (p.height, p.link)).collect::<Vec<_>>());
    let slot = move |(i, (height, link)): (usize, (f64, Link))| {
        let make = move || pictures.with(|list| list.get(i).map_or(Ok(None), |p| p.chart.clone()));
        let Interaction { cursor, stretch, .. } =
            if link == Link::Time { with } else { Interaction::default() };
        let on_pick = with.on_client.filter(|_| link == Link::Clients);
        view! { <Slot make height cursor stretch on_pick /> }
    };
    let slots = move || shapes.get().into_iter().enumerate().map(slot).collect_view();
    view! { <div class="charts">{slots}</div> }.into_any()
}

/// A click on a heading sorts the rows by it, and a third click restores their order.
fn table(table: Memo<Table>) -> AnyView {
    let order = RwSignal::new(None::<(usize, bool)>);
    let heads = Memo::new(move |_| table.read().heads.clone());
    let heading = move |(column, head): (usize, Head)| {
        let (class, text) = (html::column_class(&head), html::head(&head));
        if !head.is_sortable {
            return view! { <th scope="col" class=class inner_html=text></th> }.into_any();
        }
        let falling = move || order.get().filter(|order| order.0 == column).map(|order| order.1);
        let sorted =
            move || falling().map(|falling| if falling { "descending" } else { "ascending" });
        let next =
            move |_| order.set((falling() != Some(false)).then(|| (column, falling().is_none())));
        view! {
            <th scope="col" class=class aria-sort=sorted>
                <button type="button" class="sort" title="Sort" on:click=next inner_html=text></button>
            </th>
        }
        .into_any()
    };
    let rows = move || {
        let mut table = table.get();
        if let Some((column, falling)) = order.get() {
            table.sort(column, falling);
        }
        html::rows(&table, &table.rows)
    };
    let label = move || table.read().label.clone();
    view! {
        <div class="table-scroll" tabindex="0" role="region" aria-label=label>
            <table class="table">
                <thead>
                    <tr>{move || heads.get().into_iter().enumerate().map(heading).collect_view()}</tr>
                </thead>
                <tbody inner_html=rows></tbody>
                <tfoot inner_html=move || table.with(|t| html::rows(t, t.total.as_slice()))></tfoot>
            </table>
        </div>
    }
    .into_any()
}
