//! The offer to repeat runs with a load that the browser can send.

use fwit_analysis::experiment::experiment_from_plans;
use fwit_analysis::grouping::run_names::distinguishing_names;
use fwit_analysis::run::view::RunView;
use fwit_view_model::page::route::Route;
use fwit_view_model::run::browser_limit::lighter_plans;
use leptos::prelude::*;

use super::actions::PageActions;
use super::state::{NoticeQueue, PlanFormState, navigate_to};

/// Opens two different plans as an experiment, and otherwise the first in the plan form. It
/// starts nothing, because the runs may be somebody else's.
pub fn lighter_load_button(runs: &[&RunView]) -> AnyView {
    let (actions, form) = (expect_context::<PageActions>(), expect_context::<PlanFormState>());
    let notices = expect_context::<NoticeQueue>();
    let Some(plans) = lighter_plans(runs) else { return ().into_any() };
    let named = Vec::from_iter(distinguishing_names(runs).into_iter().zip(plans));
    let open = move |_| {
        let is_pair = matches!(&named[..], [(_, a), (_, b)] if a != b);
        if let Some(file) = is_pair.then(|| experiment_from_plans(&named)).flatten() {
            actions.set_up_experiment(&file);
            navigate_to(&Route::Experiment(None));
        } else if let Some((_, plan)) = named.first() {
            form.open_with_plan(plan);
        }
        notices.show_success("The plan now sends fewer requests per second. Press Start.");
    };
    view! {
        <button type="button" class="button-link lighter-load" on:click=open>
            "Repeat with a load that this browser can send"
        </button>
    }
    .into_any()
}
