//! Ready-made examples on simulated clusters, for visitors who have no cluster. They do not change
//! the form.

use fwit_analysis::sweep::{Setting, plan_sweep};
use leptos::prelude::*;

use crate::page::actions::PageActions;
use crate::page::state::{NoticeQueue, RunStartOptions};
use fwit_analysis::experiment::{Experiment, stickiness_experiment};
use fwit_engine::load::capacity::{CapacityOptions, DEFAULT_SEARCH_DURATION};
use fwit_plan::plan::{Plan, preset_plan};
use fwit_quantities::units::Micros;

type StartExampleFn = fn(PageActions, Plan) -> Result<(), String>;

/// Each example's question, its simulation preset, and the function that starts it.
const EXAMPLES: [(&str, &str, StartExampleFn); 5] = [
    ("What does a distant leader cost?", "three regions", start_near_and_far_leader),
    ("Should clients stick to the leader?", "three regions", start_example_experiment),
    ("At what load does stickiness stop paying?", "busy leader", start_example_sweep),
    ("How much load does a cluster sustain?", "busy leader", start_example_capacity_search),
    ("Does this database lose values?", "loses values", start_example_run),
];

fn start_example_run(actions: PageActions, mut plan: Plan) -> Result<(), String> {
    plan.load.duration = Micros::from_secs(60.0);
    actions.start_run(plan, None, None, false)
}

/// Compares the preset, whose first node leads, with the same cluster led by its last node.
fn start_near_and_far_leader(actions: PageActions, mut plan: Plan) -> Result<(), String> {
    plan.load.duration = Micros::from_secs(60.0);
    let mut near = Plan { name: "Near leader".into(), ..plan.clone() };
    if let Some(sim) = &mut near.cluster.sim {
        sim.leader = sim.nodes.last().map(|node| node.name.clone()).unwrap_or_default();
    }
    actions.run_both_and_compare(near, Plan { name: "Distant leader".into(), ..plan })
}

fn start_example_sweep(actions: PageActions, mut plan: Plan) -> Result<(), String> {
    (plan.name, plan.load.warmup, plan.load.duration) =
        ("Busy leader".into(), Micros::from_secs(1.0), Micros::from_secs(10.0));
    actions.start_sweep(
        plan_sweep(
            &plan,
            &[Setting::new("clients", "3,6,12,24,48"), Setting::new("sticky", "true,false")],
            3,
            1,
        )?,
        None,
    )
}

fn start_example_experiment(actions: PageActions, plan: Plan) -> Result<(), String> {
    let mut file = stickiness_experiment(&plan);
    // Sticky comes first, so that it has the colour that it has in comparisons of runs.
    file.variants.reverse();
    let experiment = Experiment::from_file(&file);
    let experiment =
        experiment.map_err(|all| all.iter().map(ToString::to_string).collect::<String>())?;
    actions.start_experiment(&experiment, None, None, false)
}

fn start_example_capacity_search(actions: PageActions, plan: Plan) -> Result<(), String> {
    let question = CapacityOptions {
        limit: "cluster.p99 < 100ms".into(),
        at_most: None,
        length: DEFAULT_SEARCH_DURATION,
    };
    let (plan, search) = question.prepare_search(plan)?;
    let capacity = Some(CapacityOptions { at_most: Some(search.max_rate()), ..question });
    actions.start_run_with_options(
        RunStartOptions { capacity, ..RunStartOptions::default() },
        plan,
        None,
        None,
        false,
    )
}

#[component]
pub fn ExamplesPanel() -> impl IntoView {
    let (actions, notices) = (expect_context::<PageActions>(), expect_context::<NoticeQueue>());
    let button = move |(question, cluster, start): (&'static str, &'static str, StartExampleFn)| {
        let on_click = move |_| {
            if let Some(plan) = preset_plan(cluster) {
                notices.ok_or_show_error(start(actions, Plan { name: question.into(), ..plan }));
            }
        };
        view! { <button type="button" class="button" on:click=on_click>{question}</button> }
    };
    view! {
        <aside class="panel examples" aria-labelledby="examples-title">
            <h2 id="examples-title">"Try a simulated cluster"</h2>
            <p class="hint">"Each example takes seconds and sends nothing."</p>
            {EXAMPLES.map(button)}
        </aside>
    }
}
