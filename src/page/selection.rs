//! The selected part of a run: the charts' time range, and the selected operations and nodes. Its
//! metrics are shown beside those of the whole run.

use std::sync::Arc;

use leptos::prelude::*;

use super::blocks::render_plain_blocks;
use super::state::{ResultFilters, RunLibrary};
use fwit_analysis::run::select::{RunSelection, SelectionView};
use fwit_analysis::run::view::Measure;
use fwit_analysis::run::view::RunView;
use fwit_view_model::charts;
use fwit_view_model::document::{Block, ChartSync, DocumentTable, charts_block};
use fwit_view_model::run::latency_breakdown;
use fwit_view_model::run::selection::{
    SelectionTableRow, describe_selection, selection_table_rows,
};
use fwit_view_model::run::slowest_requests;
use fwit_worker_protocol::OpenedRun;

#[component]
pub fn SelectionPanel(run: Arc<OpenedRun>, filters: ResultFilters) -> impl IntoView {
    let library = expect_context::<RunLibrary>();
    let ResultFilters { measure, ops, nodes, .. } = filters;
    let requested = Memo::new(move |_| filters.selection());
    let computed = RwSignal::new(None::<Result<Arc<SelectionView>, String>>);
    let whole_run = run.clone();
    let busy = StoredValue::new(false);
    Effect::new(move |_| {
        if requested.with(RunSelection::is_whole_run) {
            computed.set(None);
            return;
        }
        // Compute one selection at a time. When it is done, continue with whatever is selected by
        // then.
        if busy.get_value() {
            return;
        }
        busy.set_value(true);
        let run = whole_run.clone();
        leptos::task::spawn_local(async move {
            let mut last = None;
            while let Some(selection) = requested.try_get_untracked().filter(|s| !s.is_whole_run())
                && last.as_ref() != Some(&selection)
            {
                let result =
                    library.analysis_client().compute_selection(&run, selection.clone()).await;
                computed.try_set(Some(result.map(Arc::new)));
                last = Some(selection);
            }
            busy.try_set_value(false);
        });
    });
    // Never show the metrics of an earlier selection for the current one.
    let current = Memo::new(move |_| {
        let is_current = |result: &Result<Arc<SelectionView>, String>| match result {
            Ok(selected) => requested.with(|requested| selected.selection == *requested),
            Err(_) => true,
        };
        computed.get().filter(is_current)
    });
    // The page's tiles and tables use them too.
    Effect::new(move |_| filters.selection_metrics.set(current.get().and_then(Result::ok)));
    let clear = move |_| filters.clear_selection();
    let names = |list: Vec<String>| if list.len() > 1 { list } else { Vec::new() };
    let all_ops = names(run.view.by_op.iter().filter_map(|r| r.op.clone()).collect());
    let all_nodes = names(run.view.file.nodes.iter().map(|n| n.name.clone()).collect());
    let cursor_run = run.clone();
    let slowest = move || {
        slowest_requests::describe_slowest_in_second(
            &cursor_run.view,
            filters.cursor.get()?.max(0.0) as u32,
        )
    };
    view! {
        <Show when=move || !requested.with(RunSelection::is_whole_run)>
            <p class="part-chip">
                <button type="button" class="chip" aria-pressed="true" title="Show the whole run" on:click=clear>
                    {move || requested.with(fwit_view_model::run::selection::selection_label)}
                    " ✕"
                </button>
            </p>
        </Show>
        <section class="selection" aria-label="Selection">
            <p class="row">
                <span class="hint" role="status">{move || requested.with(describe_selection)}</span>
                <Show when=move || !requested.with(RunSelection::is_whole_run)>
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
                            <FilterChips label="Operations" names=all_ops chosen=ops />
                            <FilterChips label="Nodes" names=all_nodes chosen=nodes />
                        </details>
                    }
                })}
            {move || match current.get() {
                None if requested.with(RunSelection::is_whole_run) => ().into_any(),
                None => view! { <p class="busy">"Counting…"</p> }.into_any(),
                Some(Err(error)) => view! { <p class="wrong" role="alert">{error}</p> }.into_any(),
                Some(Ok(selected)) => {
                    let run = run.clone();
                    render_plain_blocks(move || selection_blocks(&run.view, &selected, measure.get()))
                }
            }}
        </section>
    }
}

/// Toggle chips for a list of names. Selecting none means all.
#[component]
fn FilterChips(
    label: &'static str,
    names: Vec<String>,
    chosen: RwSignal<Vec<String>>,
) -> impl IntoView {
    (!names.is_empty()).then(|| {
        let chip = |name: String| {
            let (this_name, chip_label) = (name.clone(), name.clone());
            let on = Memo::new(move |_| chosen.with(|list| list.contains(&this_name)));
            let toggle = move |_| {
                chosen.update(|list| match list.iter().position(|n| *n == name) {
                    Some(index) => drop(list.remove(index)),
                    None => list.push(name.clone()),
                });
            };
            view! {
                <button
                    type="button"
                    class="chip"
                    aria-pressed=move || on.get().to_string()
                    on:click=toggle
                >
                    {chip_label}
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

/// Returns blocks with the selection's metrics beside the whole run's, its latency distribution,
/// and its latency breakdown.
fn selection_blocks(run: &RunView, part: &SelectionView, measure: Measure) -> Vec<Block> {
    let measure = charts::time_series_measure(measure);
    let rows = selection_table_rows(part, run, measure)
        .into_iter()
        .map(|line| (line.name, line.cells.into()));
    let table = DocumentTable::from_named_rows(
        "The selection in numbers",
        measure.label(),
        &SelectionTableRow::HEADINGS,
        rows.collect(),
    );
    let curves = vec![
        charts::selection_percentile_chart(part, run, measure),
        charts::selection_histogram(part),
    ];
    let bars = latency_breakdown::run_breakdown_bars([
        ("selection".into(), &part.run),
        ("whole run".into(), run),
    ]);
    let bars = (bars.len() == 2).then_some(Block::LatencyBreakdown(bars));
    [table.into_block(), charts_block(260.0, ChartSync::None, curves)]
        .into_iter()
        .chain(bars)
        .collect()
}
