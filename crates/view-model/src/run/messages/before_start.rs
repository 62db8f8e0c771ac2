//! What users are told and asked before a load starts.

use fwit_analysis::sweep::{SweepRun, total_duration};
use fwit_plan::plan::Plan;
use fwit_plan::protocol::Operation;
use fwit_quantities::units::format_planned_duration;

use crate::number_format::{format_bytes, format_count_with_noun};

/// Asks whether to send the API key to these origins, where the nodes report a leader. Returns the
/// question, and the label of the button that allows it.
pub fn trust_origins_prompt(origins: &[String], is_login: bool) -> [String; 2] {
    if is_login {
        let text = format!(
            "The login is at {}, which is not one of the plan's nodes. Send your credentials there?",
            origins.join(" ")
        );
        return [text, "Trust it and start".into()];
    }
    let them = if origins.len() == 1 { "it" } else { "them" };
    let text = format!(
        "The nodes report a leader at {}. The plan does not name {them}, so nothing was sent \
         there. Send this run's API key there?",
        origins.join(" and at ")
    );
    [text, format!("Trust {them} and start")]
}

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
    let lists: [(&str, Vec<String>); 2] = [
        ("Before", login.into_iter().chain(setup).chain(client_setup).chain(preload).collect()),
        ("After", client_teardown.chain(teardown).collect()),
    ];
    lists
        .into_iter()
        .filter(|(_, list)| !list.is_empty())
        .map(|(when, list)| format!("{when} the load: {}.", list.join("; ")))
        .collect()
}

/// Names the operations of these plans that may update or delete existing records.
pub fn existing_records_warning(plans: &[&Plan]) -> Option<String> {
    let operations = plans.iter().flat_map(|plan| plan.operations_changing_existing_records());
    let mut names: Vec<String> =
        operations.map(|(name, records)| format!("“{name}” ({})", records.label())).collect();
    names.sort_unstable();
    names.dedup();
    (!names.is_empty()).then(|| {
        format!(
            "The load may update or delete records that it did not create: {}.",
            names.join(", ")
        )
    })
}

/// Names the headers and fields of these plans that seem to have a credential, except the headers
/// that are not saved.
pub fn literal_secrets_warning(plans: &[&Plan], unsaved_headers: &[&str]) -> Option<String> {
    let secrets = plans.iter().flat_map(|plan| plan.cluster.protocol.literal_secrets());
    let secrets = secrets.filter(|secret| !unsaved_headers.contains(&secret.name.as_str()));
    let mut names: Vec<String> =
        secrets.map(|secret| format!("“{}”", secret.name.escape_debug())).collect();
    names.sort_unstable();
    names.dedup();
    if names.is_empty() {
        return None;
    }
    Some(format!(
        "The value of {} looks like a credential. Saved plans and runs contain it; reports and \
         links don't. Supply it as the API key or in a data file instead.",
        names.join(", ")
    ))
}

/// The result of sending one request of each operation.
pub fn describe_trial(count: usize, failed: usize, not_found: usize) -> String {
    let all = if count == 1 { "The operation".into() } else { format!("All {count} operations") };
    match (failed, not_found) {
        (0, 0) => format!("{all} received the response that the protocol expects."),
        (0, _) => format!("{all} received a response, {not_found} of them with “not found”."),
        _ => format!("{failed} of {count} operations failed."),
    }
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

/// The warning that another tab of this browser runs a load, with the consequences.
pub fn other_tab_running_warning(name: &str) -> String {
    format!(
        "Another tab of this browser runs “{name}”. Two loads would share this browser's \
         connections and CPU, and both results would be wrong."
    )
}
