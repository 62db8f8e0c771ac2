//! Decides whether a step of a flow may change records that existed before the run.

use super::existing_records::{ExistingRecords, existing_records_addressed_by};
use super::file::{OperationSpec, ProtocolFile};
use super::pass_values::{KnownValues, Origin};
use super::request_verbs::{is_changing_call, is_delete_request};
use super::step_target::Target;
use crate::json::{parse_json, to_compact_string};
use crate::secret::is_csrf_name;

/// Any placeholder that may be the ID of an existing record.
const FOREIGN_ID: &str = "${int(1,9)}";

/// Whether an operation outside a flow changes a record whose ID a read of the setup has captured.
pub(crate) fn changes_record_from_setup(file: &ProtocolFile, spec: &OperationSpec) -> bool {
    // Beside a key, such an ID is only that of a parent.
    let has_own_key = spec.has_named_pool() || spec.request.mentions_key();
    !has_own_key
        && existing_records_of(spec, &KnownValues::read_in_setup(file))
            == Some(ExistingRecords::Listed)
}

pub(super) fn existing_records_of(
    spec: &OperationSpec,
    known: &KnownValues,
) -> Option<ExistingRecords> {
    let removes = is_delete_request(spec) || is_changing_call(&spec.request);
    if removes && Target::of(&spec.request, known).has_listed_id(known) {
        return Some(ExistingRecords::Listed);
    }
    let with_listed_ids = || {
        existing_records_with(spec, known, |origin| match origin {
            Origin::Read => Some(FOREIGN_ID),
            other => fixed_template(other),
        })
    };
    existing_records_with(spec, known, fixed_template)
        .or_else(|| with_listed_ids().map(|_| ExistingRecords::Listed))
}

/// What the request addresses if the placeholders that `replace` returns a text for are replaced.
fn existing_records_with(
    spec: &OperationSpec,
    known: &KnownValues,
    replace: fn(&Origin) -> Option<&str>,
) -> Option<ExistingRecords> {
    let text = to_compact_string(&spec.request);
    let mut parts = text.split("${");
    let mut replaced = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let (placeholder, rest) = part.split_once('}').unwrap_or((part, ""));
        let name = placeholder.split('|').next().unwrap_or_default().trim();
        match known.origin_of(name).filter(|_| !is_csrf_name(name)).and_then(replace) {
            Some(text) => replaced.extend([to_compact_string(&text).trim_matches('"'), rest]),
            None => replaced.extend(["${", part]),
        }
    }
    let request = parse_json(replaced.as_bytes()).unwrap_or_else(|_| spec.request.clone());
    existing_records_addressed_by(&OperationSpec { request, ..spec.clone() })
}

fn fixed_template(origin: &Origin) -> Option<&str> {
    if let Origin::Fixed { template, .. } = origin { Some(template) } else { None }
}
