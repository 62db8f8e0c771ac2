//! Ready-made questions for visitors without a cluster. They leave the form as it is.

use leptos::prelude::*;

use crate::page::actions::Actions;
use crate::page::state::{Notices, Way};
use fwit_engine::capacity::{LENGTH, Question};
use fwit_model::plan::{Plan, preset};
use fwit_quantities::units::Micros;
use fwit_report::experiment::{Experiment, sticky_or_not};

type Start = fn(Actions, Plan) -> Result<(), String>;

/// The question, its simulated cluster, and how it is answered.
const EXAMPLES: [(&str, &str, Start); 4] = [
    ("What does a far leader cost?", "three regions", run),
    ("Should clients stick to the leader?", "three regions", experiment),
    ("How much load does a cluster sustain?", "busy leader", capacity),
    ("Does this database lose values?", "loses values", run),
];

fn run(actions: Actions, mut plan: Plan) -> Result<(), String> {
    plan.load.duration = Micros::from_secs(60.0);
    actions.start(plan, None, None, false)
}

fn experiment(actions: Actions, plan: Plan) -> Result<(), String> {
    let experiment = Experiment::from_file(&sticky_or_not(&plan));
    let experiment =
        experiment.map_err(|all| all.iter().map(ToString::to_string).collect::<String>())?;
    actions.start_experiment(&experiment, None, None, false)
}

fn capacity(actions: Actions, plan: Plan) -> Result<(), String> {
    let question = Question { limit: "cluster.p99 < 100ms".into(), at_most: None, length: LENGTH };
    let (plan, search) = question.set_up(plan)?;
    let capacity = Some(Question { at_most: Some(search.at_most()), ..question });
    actions.start_in(Way { capacity, ..Way::default() }, plan, None, None, false)
}

#[component]
pub fn Examples() -> impl IntoView {
    let (actions, notices) = (expect_context::<Actions>(), expect_context::<Notices>());
    let button = move |(question, cluster, start): (&'static str, &'static str, Start)| {
        let answer = move |_| {
            if let Some(plan) = preset(cluster) {
                notices.check(start(actions, Plan { name: question.into(), ..plan }));
            }
        };
        view! { <button type="button" class="button" on:click=answer>{question}</button> }
    };
    view! {
        <aside class="panel examples" aria-labelledby="examples-title">
            <h2 id="examples-title">"No cluster yet?"</h2>
            <p class="hint">"A simulated cluster answers these in seconds. Nothing is sent."</p>
            {EXAMPLES.map(button)}
            <p class="hint">"Results of fwit, k6, JMeter and others: drop them here, or "<a href="#/runs">"open files"</a>"."</p>
        </aside>
    }
}
