//! Finds operations of the user's own protocol whose responses are valid, but show that the load
//! did not do what it should.

use fwit_plan::protocol::OperationKind;
use fwit_plan::protocol::file::{KeySelectionSpec, NO_POOL, OperationSpec, VALUES_POOL};
use fwit_run_file::count_format::format_integer;
use fwit_run_file::format::RunFile;

const MAX_USELESS_SHARE: f64 = 0.95;
const MIN_RESPONSES: u64 = 20;

/// One sentence, without its full stop, about the first such operation.
pub(crate) fn describe_useless_operation(file: &RunFile) -> Option<String> {
    let operations = &file.plan.cluster.custom.as_ref()?.operations;
    let has_succeeded = |spec: &&OperationSpec| {
        [&file.totals, &file.warmup_totals]
            .iter()
            .any(|totals| totals.get(&spec.name).is_some_and(|counts| counts.ok > 0))
    };
    operations.iter().find_map(|spec| {
        let counts = file.totals.get(&spec.name)?;
        let mut providers = operations
            .iter()
            .filter(|other| other.pool == spec.pool && is_create(other))
            .filter(has_succeeded);
        let uses_new_ids = matches!(spec.key, KeySelectionSpec::Known | KeySelectionSpec::Forget)
            && ![VALUES_POOL, NO_POOL].contains(&spec.pool.as_str())
            && providers.next().is_some();
        let (count, meaning) = if is_create(spec) {
            (counts.conflict, "conflicts, so it has created almost nothing")
        } else if uses_new_ids {
            (counts.not_found, "“not found”, for IDs that the run had just created")
        } else {
            return None;
        };
        let all = counts.successes();
        (all >= MIN_RESPONSES && count as f64 > MAX_USELESS_SHARE * all as f64).then(|| {
            format!(
                "{} of {} responses to “{}” were {meaning}",
                format_integer(count),
                format_integer(all),
                spec.name
            )
        })
    })
}

/// A write to a key of the key space is not a create: it may well find that key.
fn is_create(spec: &OperationSpec) -> bool {
    spec.kind == OperationKind::Write
        && (spec.key == KeySelectionSpec::Fresh
            || spec.fills_named_pool()
            || spec.key == KeySelectionSpec::Any && !spec.request.contains("${key"))
}

/// Explains conflicts and 415s that version 3 of the protocol format would avoid.
pub(super) fn protocol_version_hints(file: &RunFile) -> Vec<String> {
    let Some(protocol) = file.plan.cluster.custom.as_ref().filter(|protocol| protocol.version < 3)
    else {
        return Vec::new();
    };
    let conflicting = protocol.operations.iter().find(|spec| {
        is_create(spec)
            && spec.request.contains("${uuid")
            && file.totals.get(&spec.name).is_some_and(|counts| counts.conflict > 0)
    });
    let refused = protocol.operations.iter().find(|spec| {
        spec.request.has_untyped_json(&protocol.headers)
            && file
                .errors
                .iter()
                .filter(|group| group.op == spec.name)
                .flat_map(|group| &group.samples)
                .any(|sample| sample.status == 415)
    });
    [
        (conflicting, "had conflicts, and its ${uuid} repeats in every run"),
        (refused, "got status 415, and its JSON was sent as text/plain"),
    ]
    .into_iter()
    .filter_map(|(spec, problem)| {
        Some(format!(
            r#"“{}” {problem}. Write "version": 3 in the protocol to change that."#,
            spec?.name
        ))
    })
    .collect()
}
