//! The remedy for runs that the browser has limited: a lighter load, or the native engine.

use fwit_analysis::experiment::experiment_from_plans;
use fwit_analysis::grouping::labels::distinguishing_names;
use fwit_analysis::run::view::RunView;
use fwit_page_forms::load::PlannedLoad;
use fwit_plan::plan::Plan;
use fwit_view_model::page::route::Route;
use fwit_view_model::run::browser::{lighter_plans, plans_of};
use leptos::prelude::*;

use super::actions::{PageActions, Rerun};
use super::state::RunLibrary;
use super::state::{navigate_to, own_runs};

/// Repeats the runs with the native engine if there is one, and otherwise with a lighter load.
///
/// A pair that this tab has run starts at once, and a single plan after a question. Other runs may be
/// somebody else's, so they only open: different plans as an experiment, or else the last in the form.
pub fn browser_remedy_button(runs: &[&RunView], class: &'static str) -> AnyView {
    let actions = expect_context::<PageActions>();
    let engine = actions.engine;
    let is_native = engine.native.read_untracked().is_some();
    let Some(plans) = (if is_native { plans_of(runs) } else { lighter_plans(runs) }) else {
        return ().into_any();
    };
    let named = Vec::from_iter(distinguishing_names(runs).into_iter().zip(plans));
    let was_run_here = runs.iter().all(|run| own_runs::contains(&run.file));
    let Some(latest) = runs.last() else { return ().into_any() };
    let test_id = expect_context::<RunLibrary>().test_id_of(&latest.file);
    let repeat = move |_| {
        if is_native {
            engine.select_engine(true);
        }
        match &named[..] {
            [(_, baseline), (_, other)]
                if was_run_here && experiment_from_plans(&named).is_some() =>
            {
                let started = actions.run_both_and_compare(
                    baseline.clone(),
                    other.clone(),
                    Some(test_id.clone()),
                );
                actions.notices.ok_or_show_error(started);
            }
            [.., (_, latest)] if was_run_here && experiment_from_plans(&named).is_none() => {
                let load = PlannedLoad::Run(latest.clone());
                actions.offer_own_rerun(Rerun {
                    load,
                    test_id: test_id.clone(),
                    earlier: Vec::new(),
                });
            }
            _ => {
                open_without_starting(actions, &named, test_id.clone());
                let change = if is_native {
                    "fwit on this machine now sends the load"
                } else {
                    "The plan now sends fewer requests per second"
                };
                actions.notices.show_success(format!("{change}. Press Start."));
            }
        }
    };
    let label = if is_native { "Run with the native engine" } else { "Run with a lighter load" };
    let is_busy = move || engine.status.read().is_busy();
    view! { <button type="button" class=class disabled=is_busy on:click=repeat>{label}</button> }
        .into_any()
}

fn open_without_starting(actions: PageActions, named: &[(String, Plan)], test_id: String) {
    let Some((_, latest)) = named.last() else { return };

    match experiment_from_plans(named) {
        Some(file) => {
            actions.set_up_experiment(&file.in_test(test_id));
            navigate_to(&Route::Experiment(None));
        }
        None => actions.plan_form.open_with_plan(latest, test_id),
    }
}
