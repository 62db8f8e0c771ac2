//! Finds operations of the user's own protocol whose responses are valid, but show that the load
//! did not do what it should.

use fwit_plan::protocol::OperationKind;
use fwit_plan::protocol::file::{KeySelectionSpec, NO_POOL, OperationSpec, VALUES_POOL};
use fwit_run_file::count_format::format_integer;
use fwit_run_file::format::RunFile;

/// An operation is useless if more than this share of at least this many responses are.
const MAX_USELESS_SHARE: f64 = 0.95;
const MIN_RESPONSES: u64 = 20;
const UNSUPPORTED_MEDIA_TYPE: u16 = 415;

/// One sentence, without its full stop, about the first such operation.
pub(crate) fn describe_useless_operation(file: &RunFile) -> Option<String> {
    let operations = &file.plan.cluster.custom.as_ref()?.operations;
    for spec in operations {
        let Some(counts) = file.totals.get(&spec.name) else { continue };
        let (useless, meaning) = if is_create(spec) {
            (counts.conflict, "conflicts, so it has created almost nothing")
        } else if uses_created_ids(file, operations, spec) {
            (counts.not_found, "“not found”, for IDs that the run had just created")
        } else {
            continue;
        };
        let all = counts.successes();
        if all >= MIN_RESPONSES && useless as f64 > MAX_USELESS_SHARE * all as f64 {
            let share = format!("{} of {}", format_integer(useless), format_integer(all));
            return Some(format!("{share} responses to “{}” were {meaning}", spec.name));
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
        let errors = file.errors.iter().filter(|group| group.op == spec.name);
        let mut samples = errors.flat_map(|group| &group.samples);
        spec.request.has_untyped_json(&protocol.headers)
            && samples.any(|sample| sample.status == UNSUPPORTED_MEDIA_TYPE)
    });
    let hint = |spec: &OperationSpec, problem: &str| {
        format!(r#"“{}” {problem}. Write "version": 3 in the protocol to change that."#, spec.name)
    };
    let mut hints = Vec::new();
    if let Some(spec) = conflicting {
        hints.push(hint(spec, "had conflicts, and its ${uuid} repeats in every run"));
    }
    if let Some(spec) = refused {
        hints.push(hint(spec, "got status 415, and its JSON was sent as text/plain"));
    }
    hints
}
