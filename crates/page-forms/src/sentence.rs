//! The sentence beside Start: what will be sent, and to which hosts.

use fwit_plan::plan::Plan;
use fwit_plan::plan::chaos::ChaosAction;
use fwit_plan::protocol::{CUSTOM_PROTOCOL, CleanupRule, HttpMethod, Operation, OperationKind};
use fwit_quantities::units::{Micros, format_planned_duration};
use fwit_view_model::number_format::{format_count_with_noun, join_with_and};
use fwit_view_model::run::messages;

use crate::hosts::describe_hosts;

pub(crate) fn describe_size(plan: &Plan, runs: usize, total: Micros) -> String {
    let count = match runs {
        1 => "One run".into(),
        2 => "Two runs".into(),
        _ => format!("{runs} runs"),
    };
    // The duration of a run with a number of requests or passes is only a limit.
    match plan.load.limit {
        Some(limit) => {
            format!(
                "{count} of {}.",
                format_count_with_noun(limit.count.into(), limit.unit.singular())
            )
        }
        None => format!("{count}, {} of load.", format_planned_duration(total)),
    }
}

/// Of one plan, or of the variants of an experiment.
pub fn describe_traffic(plans: &[&Plan]) -> String {
    let mut sentences = Vec::new();
    for sentence in plans.iter().flat_map(|plan| traffic_sentences(plan)) {
        if !sentences.contains(&sentence) {
            sentences.push(sentence);
        }
    }
    sentences.extend(messages::literal_secrets_warning(plans, &[]));
    sentences.join(" ")
}

fn traffic_sentences(plan: &Plan) -> Vec<String> {
    if plan.cluster.sim.is_some() {
        return vec!["Simulated: nothing is sent.".into()];
    }
    let operations = sent_operations(plan);
    let mut sentences = if plan.cluster.protocol.name() == CUSTOM_PROTOCOL {
        describe_own_requests(plan, &operations)
    } else {
        vec![describe_test_keys(plan, &operations)]
    };

    let trusted = Vec::from_iter(plan.cluster.trusted_origins.iter().map(ToString::to_string));
    if !trusted.is_empty() {
        sentences.push(format!("The leader may be at {}.", trusted.join(" or ")));
    }
    let faults = plan.chaos.iter().filter(|step| matches!(step.action, ChaosAction::Fault { .. }));
    sentences.extend(faults.map(|fault| format!("Injects “{}”.", fault.text)));
    sentences.extend(messages::describe_unmeasured_requests(plan));
    sentences.extend(plan.describe_operations_without_ids());
    sentences
}

/// For the user's own protocol.
fn describe_own_requests(plan: &Plan, operations: &[&Operation]) -> Vec<String> {
    let methods =
        Vec::from_iter(sent_methods(plan, operations).into_iter().map(|method| method.name()));
    let sent = format!("Sends {} to {}.", join_with_and(&methods), describe_hosts(plan));
    match CreatedRecords::find(plan, operations) {
        CreatedRecords::None => vec![sent],
        CreatedRecords::Deleted => vec![sent, "Then deletes the created records.".into()],
        CreatedRecords::Kept | CreatedRecords::PartlyDeleted => {
            vec![sent, "Created records may remain.".into()]
        }
    }
}

/// What a built-in protocol writes to a real cluster, and whether the cleanup deletes it. `None`
/// for any other plan.
pub fn describe_built_in_writes(plan: &Plan) -> Option<String> {
    let operations = sent_operations(plan);
    let has_writes = operations.iter().any(|operation| operation.kind != OperationKind::Read);
    let is_built_in = plan.cluster.sim.is_none() && plan.cluster.protocol.name() != CUSTOM_PROTOCOL;
    (has_writes && is_built_in).then(|| describe_test_keys(plan, &operations))
}

/// For a built-in protocol.
fn describe_test_keys(plan: &Plan, operations: &[&Operation]) -> String {
    let hosts = describe_hosts(plan);
    let has_kind = |kind| operations.iter().any(|operation| operation.kind == kind);
    if has_kind(OperationKind::Write) {
        let end = match CreatedRecords::find(plan, operations) {
            CreatedRecords::None => "",
            CreatedRecords::Kept => ", and leaves them there",
            CreatedRecords::PartlyDeleted => ", then deletes those that it can",
            CreatedRecords::Deleted => ", then deletes them",
        };
        format!("Writes test keys to {hosts}{end}.")
    } else if has_kind(OperationKind::Publish) {
        format!("Publishes test events to {hosts}.")
    } else {
        format!("Reads test keys from {hosts}.")
    }
}

/// Those of the load, and the one that preloads keys.
fn sent_operations(plan: &Plan) -> Vec<&Operation> {
    let protocol = &plan.cluster.protocol;
    let mut operations = Vec::from_iter(plan.operations_in_mix());
    if let Some((index, _)) = protocol.preload_operation().filter(|_| plan.keys.preload) {
        operations.push(&protocol.operations()[index]);
    }
    operations
}

/// What becomes of the records that a load creates.
enum CreatedRecords {
    None,
    Kept,
    PartlyDeleted,
    Deleted,
}

impl CreatedRecords {
    fn find(plan: &Plan, operations: &[&Operation]) -> CreatedRecords {
        let writers = Vec::from_iter(
            operations.iter().filter(|op| op.cleanup != CleanupRule::CreatesNothing),
        );
        let deleted =
            writers.iter().filter(|writer| deleting_operation(plan, writer).is_some()).count();
        if writers.is_empty() {
            CreatedRecords::None
        } else if deleted == 0 {
            CreatedRecords::Kept
        } else if deleted < writers.len() {
            CreatedRecords::PartlyDeleted
        } else {
            CreatedRecords::Deleted
        }
    }
}

/// The index of the operation with which the plan's cleanup deletes what `writer` creates.
fn deleting_operation(plan: &Plan, writer: &Operation) -> Option<usize> {
    match writer.cleanup {
        CleanupRule::DeleteWith(index) if plan.cleans_up_after(writer) => Some(index),
        _ => None,
    }
}

/// Those of the load, of the cleanup, and of reading keys back.
fn sent_methods(plan: &Plan, operations: &[&Operation]) -> Vec<HttpMethod> {
    let protocol = &plan.cluster.protocol;
    let mut indexes = Vec::new();
    for operation in operations {
        indexes.extend(protocol.operations().iter().position(|known| known.name == operation.name));
        indexes.extend(deleting_operation(plan, operation));
        let pool = operation.written_key_pool().filter(|_| plan.switches.verify);
        indexes.extend(pool.and_then(|pool| protocol.read_back_operation_index(pool)));
    }
    let is_sent = |method: &HttpMethod| {
        indexes.iter().any(|index| protocol.delete_operation(*index).method() == *method)
    };
    HttpMethod::ALL.into_iter().filter(is_sent).collect()
}

#[cfg(test)]
mod tests {
    use crate::load::{LoadDraft, LoadKind};
    use crate::target::tests::target_with;

    #[test]
    fn names_the_method_of_a_cleanup_request() {
        let plan = r#"{"cluster": {"protocol": "custom", "nodes": ["http://a:1"], "custom": {
            "title": "API", "operations": [{"name": "put", "kind": "write", "pool": "none",
                "request": {"method": "PUT", "path": "/a/${key}"},
                "cleanup": {"method": "DELETE", "path": "/a/${key}"}}]}}}"#;
        let plan = fwit_plan::plan::serialization::parse_plan(plan).unwrap();
        let operations = Vec::from_iter(plan.cluster.protocol.operations());
        let methods = super::sent_methods(&plan, &operations);
        assert_eq!(Vec::from_iter(methods.iter().map(|it| it.name())), ["PUT", "DELETE"]);
    }

    #[test]
    fn names_the_runs_the_methods_and_the_hosts() {
        let describe = |text: &str, kind, settings: &[(&str, &str)]| {
            let mut draft = target_with(text).draft;
            settings.iter().for_each(|(path, value)| draft.set_field_text(path, *value));
            let mut load = LoadDraft::default();
            load.routings = crate::routings::ComparedRoutings::for_stickiness(true);
            load.select_kind(kind, &draft);
            load.plan_load(&draft, draft.to_plan().unwrap(), 0).unwrap().describe()
        };
        assert_eq!(
            describe("127.0.0.1:7101, 127.0.0.1:7102", LoadKind::Steady, &[("cleanup", "true")]),
            "Two runs, 44 s of load. Writes test keys to 127.0.0.1, then deletes them."
        );
        assert_eq!(
            describe("https://a/x b:1/x", LoadKind::Sweep, &[]),
            "9 runs, 1 min 30 s of load. Up to 50 clients. Sends GET to a and b:1."
        );
        let api = "curl a:1/items --json '{}'\ncurl a:1/items/17\ncurl -X DELETE a:1/items/17";
        let no_delete = ("mix.delete_items", "0");
        assert_eq!(
            describe(api, LoadKind::Steady, &[no_delete]),
            "One run, 10 s of load. Sends GET and POST to a:1. Created records may remain."
        );
        let text = describe(api, LoadKind::Capacity, &[no_delete, ("cleanup", "true")]);
        assert!(
            text.ends_with("GET, POST and DELETE to a:1. Then deletes the created records."),
            "{text}"
        );
    }
}
