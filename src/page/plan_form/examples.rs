//! Ready-made examples on simulated clusters, for visitors who have no cluster. They do not change
//! the form.

use fwit_analysis::sweep::plan_sweep;
use fwit_page_forms::load::plan_capacity_search;
use fwit_plan::plan::settings::Setting;
use fwit_plan::plan::{Plan, preset_plan};
use fwit_quantities::units::Micros;
use leptos::prelude::*;

use crate::page::actions::PageActions;
use crate::page::components::{DropdownMenu, FilePicker, MenuItem};

struct Example {
    question: &'static str,
    cluster: &'static str,
    start: fn(PageActions, Plan) -> Result<(), String>,
    /// A sketch of its chart: the CSS class and the points of each line, within 100 × 40.
    lines: [(&'static str, &'static str); 2],
}

impl Example {
    fn run(&self, actions: PageActions) {
        if let Some(plan) = preset_plan(self.cluster) {
            actions.notices.ok_or_show_error((self.start)(actions, plan));
        }
    }
}

static EXAMPLES: [Example; 3] = [
    Example {
        question: "What does a distant leader cost?",
        cluster: "three regions",
        start: start_near_and_far_leader,
        lines: [
            ("series-2", "0,10 12,8 25,11 37,9 50,10 62,7 75,10 88,9 100,10"),
            ("series-1", "0,34 12,31 25,35 37,33 50,30 62,35 75,33 88,34 100,32"),
        ],
    },
    Example {
        question: "At what load does stickiness stop paying?",
        cluster: "busy leader",
        start: start_example_sweep,
        lines: [
            ("series-1", "0,36 25,36 50,33 75,24 100,2"),
            ("series-2", "0,38 25,38 50,38 75,37 100,38"),
        ],
    },
    Example {
        question: "How much load does a cluster sustain?",
        cluster: "busy leader",
        start: |actions, plan| {
            actions.start_load(plan_capacity_search(plan, "cluster.p99 < 100ms", "")?, None)
        },
        lines: [("limit", "0,16 100,16"), ("series-1", "0,38 30,37 55,35 72,31 83,23 90,12 94,1")],
    },
];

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
    plan.name = "Busy leader".into();
    plan.load.warmup = Micros::from_secs(1.0);
    plan.load.duration = Micros::from_secs(10.0);
    actions.start_sweep(
        plan_sweep(
            &plan,
            None,
            &[Setting::new("clients", "3,6,12,24,48"), Setting::new("sticky", "true,false")],
            3,
            1,
        )?,
        None,
    )
}

#[component]
pub fn ExampleMenu() -> impl IntoView {
    let actions = expect_context::<PageActions>();
    let item = move |example: &'static Example| {
        view! { <MenuItem label=example.question about="Simulated, nothing is sent" on_click=move |_| example.run(actions) /> }
    };
    view! { <DropdownMenu label="Examples">{EXAMPLES.each_ref().map(item)}</DropdownMenu> }
}

#[component]
pub fn Examples() -> impl IntoView {
    let actions = expect_context::<PageActions>();
    let card = move |example: &'static Example| {
        let start = move |_| example.run(actions);
        view! {
            <button type="button" class="example" on:click=start>
                <svg viewBox="0 0 100 40" preserveAspectRatio="none" aria-hidden="true">
                    {example.lines.map(|(class, points)| view! { <polyline class=class points=points /> })}
                </svg>
                {example.question}
            </button>
        }
    };
    view! {
        <div class="examples">
            <h2>"Try an example "<span>"simulated, nothing is sent"</span></h2>
            {EXAMPLES.each_ref().map(card)}
            <h2>"Compare saved results"</h2>
            <FilePicker label="Drop files or a folder" about="fwit, k6, wrk, JMeter…" multiple=true class="example drop-card" on_files=move |files| actions.import_and_show(files) />
        </div>
    }
}
