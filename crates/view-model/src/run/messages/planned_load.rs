//! Tells the user what a plan will send, before it starts.

use fwit_analysis::sweep::{SweepRun, total_duration};
use fwit_plan::plan::Plan;
use fwit_plan::protocol::Operation;
use fwit_quantities::units::format_planned_duration;

use crate::number_format::{format_bytes, format_count_with_noun};

/// The requests that are sent before and after the load, one line for each of the two. Users see
/// them before the start.
pub fn describe_unmeasured_requests(plan: &Plan) -> Vec<String> {
    let protocol = &plan.cluster.protocol;
    let login = protocol.login().map(|login| match login.origin() {
        Some(origin) => format!("log in with {} at {origin}", login.label()),
        None => format!("log in with {}", login.label()),
    });
    let preload = plan.keys.preload.then(|| {
        let size = format_bytes(u64::from(plan.keys.space) * u64::from(plan.keys.value_bytes));
        format!("preload {} ({size})", format_count_with_noun(plan.keys.space.into(), "key"))
    });
    let setup = protocol.setup_requests().iter().map(|step| step.name.clone());
    let teardown = protocol.teardown_requests().iter().map(|step| step.name.clone());
    let of_each_client = |step: &Operation| format!("{} for each client", step.name);
    let client_setup = protocol.client_steps().setup.iter().map(of_each_client);
    let client_teardown =
        protocol.client_steps().teardown.iter().map(|step| of_each_client(&step.operation));
    let login_position = match plan.steps_before_login() {
        0 => 0,
        client_steps => setup.len() + client_steps,
    };
    let mut before = Vec::from_iter(setup.chain(client_setup).chain(preload));
    if let Some(login) = login {
        before.insert(login_position, login);
    }
    let lists: [(&str, Vec<String>); 2] =
        [("Before", before), ("After", client_teardown.chain(teardown).collect())];
    lists
        .into_iter()
        .filter(|(_, list)| !list.is_empty())
        .map(|(when, list)| format!("{when} the load: {}.", list.join("; ")))
        .collect()
}

pub fn describe_sweep(runs: &[SweepRun]) -> String {
    let kind = if runs.iter().all(|run| run.plan.cluster.sim.is_some()) {
        "simulated load"
    } else {
        "load"
    };
    // The duration of a run with a number of requests is only a limit.
    let requests: Option<u64> = runs.iter().map(|run| run.plan.load.requests.map(u64::from)).sum();
    let total = match requests {
        Some(count) => {
            format!("at most {}", format_count_with_noun(count, "request"))
        }
        None => format!("{} of {kind}", format_planned_duration(total_duration(runs))),
    };
    format!(
        "A sweep of {}, with {total} in total.",
        format_count_with_noun(runs.len() as u64, "run")
    )
}
