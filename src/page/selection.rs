//! The selected part of a run: the time range of the charts, and selected operations and nodes. Its
//! numbers are shown with those of the whole run.

use std::sync::Arc;

use leptos::prelude::*;

use super::blocks::plain;
use super::state::{Library, ResultFilters};
use fwit_messages::Opened;
use fwit_present::document::{Block, Link, Table, pictures};
use fwit_present::selection::{SelectionLine, about, lines};
use fwit_present::slowest;
use fwit_present::{charts, parts};
use fwit_report::run::select::{Selected, Selection};
use fwit_report::run::view::Measure;
use fwit_report::run::view::RunView;

#[component]
pub fn SelectionPanel(run: Arc<Opened>, looked: ResultFilters) -> impl IntoView {
    let library = expect_context::<Library>();
    let ResultFilters { measure, ops, nodes, .. } = looked;
    let wanted = Memo::new(move |_| looked.selection());
    let found = RwSignal::new(None::<Result<Arc<Selected>, String>>);
    let whole_run = run.clone();
    let busy = StoredValue::new(false);
    Effect::new(move |_| {
        if wanted.with(Selection::is_all) {
            found.set(None);
            return;
        }
        // Only one part at a time is computed. The next one is the part that is selected then.
        if busy.get_value() {
            return;
        }
        busy.set_value(true);
        let run = whole_run.clone();
        leptos::task::spawn_local(async move {
            let mut last = None;
            while let Some(selection) = wanted.try_get_untracked().filter(|s| !s.is_all())
                && last.as_ref() != Some(&selection)
            {
                let result = library.analysis().select(&run, selection.clone()).await;
                found.try_set(Some(result.map(Arc::new)));
                last = Some(selection);
            }
            busy.try_set_value(false);
        });
    });
    // The numbers of an earlier selection are not shown for this one.
    let shown = Memo::new(move |_| {
        let is_current = |result: &Result<Arc<Selected>, String>| match result {
            Ok(selected) => wanted.with(|wanted| selected.selection == *wanted),
            Err(_) => true,
        };
        found.get().filter(is_current)
    });
    // The page's tiles and tables use them too.
    Effect::new(move |_| looked.part.set(shown.get().and_then(Result::ok)));
    let clear = move |_| looked.select_all();
    let names = |list: Vec<String>| if list.len() > 1 { list } else { Vec::new() };
    let all_ops = names(run.view.by_op.iter().filter_map(|r| r.op.clone()).collect());
    let all_nodes = names(run.view.nodes.iter().map(|n| n.name.clone()).collect());
    let pointed = run.clone();
    let slowest = move || slowest::of_second(&pointed.view, looked.cursor.get()?.max(0.0) as u32);
    view! {
        <Show when=move || !wanted.with(Selection::is_all)>
            <p class="part-chip">
                <button type="button" class="chip" aria-pressed="true" title="Show the whole run" on:click=clear>
                    {move || wanted.with(fwit_present::selection::name)}
                    " ✕"
                </button>
            </p>
        </Show>
        <section class="selection" aria-label="Selection">
            <p class="row">
                <span class="hint" role="status">{move || wanted.with(about)}</span>
                <Show when=move || !wanted.with(Selection::is_all)>
                    <button type="button" class="button" on:click=clear>
                        "Show all"
                    </button>
                </Show>
                <span class="hint pointed">{slowest}</span>
            </p>
            {(all_ops.len() + all_nodes.len() > 0)
                .then(|| {
                    view! {
                        <details>
                            <summary>"Only some operations or nodes"</summary>
                            <Choices label="Operations" names=all_ops chosen=ops />
                            <Choices label="Nodes" names=all_nodes chosen=nodes />
                        </details>
                    }
                })}
            {move || match shown.get() {
                None if wanted.with(Selection::is_all) => ().into_any(),
                None => view! { <p class="busy">"Counting…"</p> }.into_any(),
                Some(Err(error)) => view! { <p class="wrong" role="alert">{error}</p> }.into_any(),
                Some(Ok(selected)) => {
                    let run = run.clone();
                    plain(move || numbers(&run.view, &selected, measure.get()))
                }
            }}
        </section>
    }
}

/// Names to select; none selected means all.
#[component]
fn Choices(
    label: &'static str,
    names: Vec<String>,
    chosen: RwSignal<Vec<String>>,
) -> impl IntoView {
    (!names.is_empty()).then(|| {
        let chip = |name: String| {
            let (this_name, shown) = (name.clone(), name.clone());
            let on = Memo::new(move |_| chosen.with(|list| list.contains(&this_name)));
            let turn = move |_| {
                chosen.update(|list| match list.iter().position(|n| *n == name) {
                    Some(place) => drop(list.remove(place)),
                    None => list.push(name.clone()),
                });
            };
            view! {
                <button
                    type="button"
                    class="chip"
                    aria-pressed=move || on.get().to_string()
                    on:click=turn
                >
                    {shown}
                </button>
            }
        };
        view! {
            <div class="chips" role="group" aria-label=label>
                <span class="hint">{label}</span>
                {names.into_iter().map(chip).collect_view()}
            </div>
        }
    })
}

/// The numbers of the part with those of the whole run, its distribution, and where its time went.
fn numbers(run: &RunView, part: &Selected, measure: Measure) -> Vec<Block> {
    let measure = charts::series_measure(measure);
    let rows = lines(part, run, measure).into_iter().map(|line| (line.name, line.cells.into()));
    let table = Table::of_figures(
        "The selection in numbers",
        measure.label(),
        &SelectionLine::HEADINGS,
        rows.collect(),
    );
    let curves =
        vec![charts::selected_percentiles(part, run, measure), charts::selected_spread(part)];
    let bars = parts::run_bars([("selection".into(), &part.run), ("whole run".into(), run)]);
    let bars = (bars.len() == 2).then_some(Block::Parts(bars));
    [table.block(), pictures(260.0, Link::None, curves)].into_iter().chain(bars).collect()
}
