//! Menus for pairing operations that have different names in different runs. The pairs are stored
//! in the URL.

use fwit_analysis::run::operation_aliases::{
    OperationAliases, suggest_aliases, unmatched_operations,
};
use leptos::prelude::*;

use crate::page::intervals::OpenedComparisonRuns;
use crate::page::state::CurrentRoute;

/// More menus than this are folded at first.
const MAX_UNFOLDED_MENUS: usize = 4;

/// Renders one menu per operation that the baseline lacks. `runs` must have their original
/// operation names.
pub(super) fn operation_pairing_menus(runs: &OpenedComparisonRuns) -> AnyView {
    let route = expect_context::<CurrentRoute>();
    let ops: Vec<_> = runs.iter().map(|run| run.view.op_names()).collect();
    let unpaired = unmatched_operations(&ops);
    if unpaired.is_empty() {
        return ().into_any();
    }
    let change = move |change: &dyn Fn(&mut OperationAliases)| {
        let mut compared = untrack(|| route.compared_runs());
        change(&mut compared.pairs);
        route.replace_compared_runs(compared);
    };
    let suggested = suggest_aliases(&unpaired);
    let suggestion = (!suggested.is_empty()).then(|| {
        let pair_all = move |_| change(&|pairs| pairs.extend(suggested.clone()));
        view! { <button type="button" class="button" on:click=pair_all>"Pair similar names"</button> }
    });
    let menu = |(index, (op, partners)): (usize, (&str, Vec<&str>))| {
        let run = runs.iter().find(|run| run.view.op_names().contains(&op));
        let label = format!("“{op}” of {}", run.map_or("", |run| &run.view.file.name));
        let id = format!("pair-{index}");
        let op = StoredValue::new(op.to_string());
        let chosen =
            move || route.compared_runs().pairs.remove(&op.get_value()).unwrap_or_default();
        let option = |partner: &str| {
            let value = partner.to_string();
            let name = partner.to_string();
            let is_chosen = move || chosen() == name;
            let text = if partner.is_empty() { "not paired" } else { partner }.to_string();
            view! { <option value=value prop:selected=is_chosen>{text}</option> }
        };
        let pair = move |partner: String| {
            change(&|pairs| {
                pairs.insert(op.get_value(), partner.clone());
                pairs.retain(|_, partner| !partner.is_empty());
            });
        };
        let menu_id = id.clone();
        view! {
            <label for=id>{label}</label>
            <select class="button" id=menu_id on:change:target=move |event| pair(event.target().value())>
                {[""].into_iter().chain(partners).map(option).collect_view()}
            </select>
        }
    };
    let is_short = unpaired.len() <= MAX_UNFOLDED_MENUS;
    view! {
        {suggestion}
        <details open=is_short>
            <summary>"Pair operations with those of the baseline"</summary>
            <div class="pairs">{unpaired.into_iter().enumerate().map(menu).collect_view()}</div>
        </details>
    }
    .into_any()
}
