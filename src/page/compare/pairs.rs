//! Menus that pair operations with different names. The pairs are saved in the address.

use leptos::prelude::*;

use crate::page::intervals::Runs;
use crate::page::state::CurrentRoute;
use fwit_present::route::Route;
use fwit_report::run::pairs::unpaired;

/// One menu per operation that the baseline lacks. `runs` have their own names.
pub(super) fn menus(runs: &Runs) -> AnyView {
    let route = expect_context::<CurrentRoute>();
    let ops: Vec<_> = runs.iter().map(|run| run.view.op_names()).collect();
    let pairs = untrack(|| route.compared_runs()).pairs;
    let menu = |(place, (op, partners)): (usize, (&str, Vec<&str>))| {
        let (id, name) = (format!("pair-{place}"), op.to_string());
        let option = |partner: &str| {
            let is_chosen = pairs.get(op).is_some_and(|chosen| chosen == partner);
            let partner = partner.to_string();
            view! { <option value=partner selected=is_chosen>{partner.clone()}</option> }
        };
        let menu_id = id.clone();
        let pair = move |partner: String| {
            let mut compared = untrack(|| route.compared_runs());
            compared.pairs.remove(&name);
            compared.pairs.extend((!partner.is_empty()).then(|| (name.clone(), partner)));
            route.replace(Route::Compare(compared));
        };
        view! {
            <label for=id>{format!("Compare “{op}” with")}</label>
            <select class="button" id=menu_id on:change:target=move |event| pair(event.target().value())>
                <option value="">"no operation"</option>
                {partners.into_iter().map(option).collect_view()}
            </select>
        }
    };
    view! { <div class="pairs">{unpaired(&ops).into_iter().enumerate().map(menu).collect_view()}</div> }.into_any()
}
