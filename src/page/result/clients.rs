//! Selects clients, and shows their numbers.

use std::sync::Arc;

use leptos::prelude::*;

use crate::page::blocks::plain;
use crate::page::state::ResultFilters;
use fwit_messages::Opened;
use fwit_present::clients::{
    ClientsLine, LIMITS, Together, about, are_chosen, failed, lines, together, turned,
};
use fwit_present::document::{Table, hint};

#[component]
pub fn ChosenClients(run: Arc<Opened>, looked: ResultFilters) -> impl IntoView {
    let (chosen, groups, summary) = (looked.clients, together(&run.view), run.clone());
    let numbers = move || {
        let chosen = chosen.get();
        if chosen.is_empty() {
            return Vec::new();
        }
        let rows = lines(&run.view, &chosen, &looked.ops.read()).into_iter();
        let rows = rows.map(|line| (line.name, line.cells.into())).collect();
        let table = Table::of_figures(
            "Chosen clients in numbers",
            "operation",
            &ClientsLine::HEADINGS,
            rows,
        );
        vec![table.block(), hint(format!("{} {LIMITS}", failed(&run.view, &chosen)))]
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
            <p class="hint" role="status">{move || chosen.with(|c| about(&summary.view, c))}</p>
            {(!groups.is_empty()).then(|| view! { <Groups groups chosen /> })}
            {plain(numbers)}
        </section>
    }
}

/// Buttons that select all clients of a latency group or a node.
#[component]
fn Groups(groups: Vec<Together>, chosen: RwSignal<Vec<u32>>) -> impl IntoView {
    let chip = |Together { name, clients }: Together| {
        let members = clients.clone();
        let on = Memo::new(move |_| chosen.with(|chosen| are_chosen(chosen, &members)));
        let label = format!("{name}, {}", clients.len());
        view! {
            <button
                type="button"
                class="chip"
                aria-pressed=move || on.get().to_string()
                on:click=move |_| chosen.update(|list| *list = turned(list, &clients))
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
