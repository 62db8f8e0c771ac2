//! Decides whether a baseline had another load than a run, which changes every figure.

use fwit_plan::plan::serialization::PlanFile;
use fwit_plan::protocol::file::FlowStepSpec;
use fwit_run_file::format::RunFile;
use serde_json::Value;

/// Names the first setting of the load that differs; `None` if the loads are equal.
pub(super) fn describe_other_load(baseline: &RunFile, run: &RunFile) -> Option<String> {
    let counts_each_try = |file: &RunFile| {
        file.flows.iter().flat_map(|flow| &flow.steps).any(|step| step.counts_each_try)
    };
    if counts_each_try(baseline) && !counts_each_try(run) {
        return Some("The baseline counts each try of a polled step. Record it again.".into());
    }
    let clients = known_clients(baseline).zip(known_clients(run));
    let difference = match clients.filter(|(before, now)| before != now) {
        Some((before, now)) => format!("another number of clients ({before}, not {now})"),
        // The rest of another tool's plan is not known.
        None if baseline.source.is_some() || run.source.is_some() => return None,
        None => other_pacing(&baseline.plan.with_defaults(), &run.plan.with_defaults())?.into(),
    };
    Some(format!("The baseline had {difference}. Run both with the same load."))
}

fn known_clients(file: &RunFile) -> Option<u32> {
    let clients = if file.source.is_some() {
        file.concurrency.clients
    } else {
        file.plan.load.total_clients()
    };
    (clients > 0).then_some(clients)
}

fn other_pacing(baseline: &PlanFile, run: &PlanFile) -> Option<&'static str> {
    let (a, b) = (&baseline.load, &run.load);
    if (&a.model, a.rate_per_s, &a.arrivals) != (&b.model, b.rate_per_s, &b.arrivals) {
        Some("another rate")
    } else if a.stages != b.stages {
        Some("other stages")
    } else if a.flows != b.flows {
        Some("another load of a flow")
    } else if (a.think_ms, a.think_jitter_ms) != (b.think_ms, b.think_jitter_ms)
        || !pauses_of_steps(baseline).eq(pauses_of_steps(run))
    {
        Some("other pauses")
    } else {
        None
    }
}

fn pauses_of_steps(plan: &PlanFile) -> impl Iterator<Item = &Value> {
    let flows = plan.cluster.custom.iter().flat_map(|custom| &custom.flows);
    flows.flat_map(|(_, steps)| steps).filter_map(|step| match step {
        FlowStepSpec::WithOptions(options) if options.enabled => options.think.as_ref(),
        _ => None,
    })
}
