//! Finds operations of the user's own protocol whose responses are valid, but show that the load
//! did not do what it should.

use fwit_plan::protocol::OperationKind;
use fwit_plan::protocol::file::{KeySelectionSpec, NO_POOL, OperationSpec, VALUES_POOL};
use fwit_run_file::format::RunFile;
use fwit_run_file::text_format::format_integer;

/// An operation is useless if more than this share of at least this many responses are.
const MAX_USELESS_SHARE: f64 = 0.95;
const MIN_RESPONSES: u64 = 20;

enum UselessResponse {
    Conflict,
    NotFound,
}

struct UselessOperation<'a> {
    name: &'a str,
    response: UselessResponse,
    useless: u64,
    all: u64,
}

/// One sentence, without its full stop, about the first such operation.
pub(crate) fn describe_useless_operation(file: &RunFile) -> Option<String> {
    let UselessOperation { name, response, useless, all } = find_useless_operation(file)?;
    let meaning = match response {
        UselessResponse::Conflict => "conflicts, so it has created almost nothing",
        UselessResponse::NotFound => "“not found”, for IDs that the run had just created",
    };
    let share = format!("{} of {}", format_integer(useless), format_integer(all));
    Some(format!("{share} responses to “{name}” were {meaning}"))
}

fn find_useless_operation(file: &RunFile) -> Option<UselessOperation<'_>> {
    let operations = &file.plan.cluster.custom.as_ref()?.operations;
    for spec in operations {
        let Some(counts) = file.totals.get(&spec.name) else { continue };
        let (useless, response) = if is_create(spec) {
            (counts.conflict, UselessResponse::Conflict)
        } else if uses_created_ids(file, operations, spec) {
            (counts.not_found, UselessResponse::NotFound)
        } else {
            continue;
        };
        let all = counts.successes();
        if all >= MIN_RESPONSES && useless as f64 > MAX_USELESS_SHARE * all as f64 {
            return Some(UselessOperation { name: &spec.name, response, useless, all });
        }
    }
    None
}

/// Whether `spec` takes its keys from a pool that another of the `operations` has filled.
fn uses_created_ids(file: &RunFile, operations: &[OperationSpec], spec: &OperationSpec) -> bool {
    let has_succeeded = |op: &str| {
        let mut phases = [&file.totals, &file.warmup_totals].into_iter();
        phases.any(|totals| totals.get(op).is_some_and(|counts| counts.ok > 0))
    };
    let has_filled_pool = |other: &OperationSpec| {
        other.pool == spec.pool && is_create(other) && has_succeeded(&other.name)
    };
    matches!(spec.key, KeySelectionSpec::Known | KeySelectionSpec::Forget)
        && ![VALUES_POOL, NO_POOL].contains(&spec.pool.as_str())
        && operations.iter().any(has_filled_pool)
}

/// A write to a key of the key space is not a create: it may well find that key.
pub(super) fn is_create(spec: &OperationSpec) -> bool {
    let ignores_key = || spec.key == KeySelectionSpec::Any && !spec.request.mentions_key();
    spec.kind == OperationKind::Write
        && (spec.key == KeySelectionSpec::Fresh || spec.fills_named_pool() || ignores_key())
}
