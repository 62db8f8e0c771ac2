//! Selects clients and shows their metrics.

use std::sync::Arc;

use leptos::prelude::*;

use crate::page::blocks::render_plain_blocks;
use crate::page::state::ResultFilters;
use fwit_view_model::document::{DocumentTable, hint_block};
use fwit_view_model::run::client_selection::{
    ClientComparisonRow, ClientGroup, PER_CLIENT_DATA_NOTE, are_all_selected,
    client_comparison_rows, describe_client_failures, describe_client_selection,
    selectable_client_groups, toggle_clients,
};
use fwit_worker_protocol::OpenedRun;

#[component]
pub fn SelectedClientsPanel(run: Arc<OpenedRun>, filters: ResultFilters) -> impl IntoView {
    let (chosen, groups, summary) =
        (filters.clients, selectable_client_groups(&run.view), run.clone());
    let numbers = move || {
        let chosen = chosen.get();
        if chosen.is_empty() {
            return Vec::new();
        }
        let rows = client_comparison_rows(&run.view, &chosen, &filters.ops.read()).into_iter();
        let rows = rows.map(|line| (line.name, line.cells.into())).collect();
        let table = DocumentTable::from_named_rows(
            "Chosen clients in numbers",
            "operation",
            &ClientComparisonRow::HEADINGS,
            rows,
        );
        vec![
            table.into_block(),
            hint_block(format!(
                "{} {PER_CLIENT_DATA_NOTE}",
                describe_client_failures(&run.view, &chosen)
            )),
        ]
    };
    view! {
        <section class="selection" aria-labelledby="entities-chosen">
            <div class="panel-head">
                <h3 id="entities-chosen">"Chosen clients"</h3>
                <button
                    type="button"
                    class="button"
                    aria-disabled=move || chosen.with(Vec::is_empty).to_string()
                    on:click=move |_| chosen.set(Vec::new())
                >
                    "Clear selection"
                </button>
            </div>
            <p class="hint" role="status">{move || chosen.with(|c| describe_client_selection(&summary.view, c))}</p>
            {(!groups.is_empty()).then(|| view! { <ClientGroupChips groups chosen /> })}
            {render_plain_blocks(numbers)}
        </section>
    }
}

/// Buttons that select all clients of a latency group or a node.
#[component]
fn ClientGroupChips(groups: Vec<ClientGroup>, chosen: RwSignal<Vec<u32>>) -> impl IntoView {
    let chip = |ClientGroup { name, clients }: ClientGroup| {
        let members = clients.clone();
        let on = Memo::new(move |_| chosen.with(|chosen| are_all_selected(chosen, &members)));
        let label = format!("{name}, {}", clients.len());
        view! {
            <button
                type="button"
                class="chip"
                aria-pressed=move || on.get().to_string()
                on:click=move |_| chosen.update(|list| *list = toggle_clients(list, &clients))
            >
                {label}
            </button>
        }
    };
    view! {
        <div class="chips" role="group" aria-label="Clients together">
            {groups.into_iter().map(chip).collect_view()}
        </div>
    }
}
