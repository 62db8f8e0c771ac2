//! Converts one request of a flow to an operation.

use fwit_plan::protocol::OperationKind;
use fwit_plan::protocol::file::{KeySelectionSpec, NO_POOL, OperationSpec};

use crate::auth::AuthHeaderCounts;
use crate::imported_request::ImportedRequest;
use crate::notes::Notes;
use crate::path_encoding::encode_and_redact_path;
use crate::search_endpoints::{is_read, method_to_send};
use crate::{graphql, request};

/// The operation has no name yet.
pub(super) fn to_operation(
    raw: &ImportedRequest,
    keys: &mut AuthHeaderCounts,
    notes: &mut Notes,
) -> OperationSpec {
    let method = method_to_send(raw, notes);
    let path = encode_and_redact_path(&raw.path, notes);
    let step = ImportedRequest { path, is_step: true, ..raw.clone() };
    let request = request::to_redacted_request_spec(method, &step, keys, notes);
    let kind = if is_read(method, &raw.path) { OperationKind::Read } else { OperationKind::Write };
    let mut operation =
        OperationSpec::new(String::new(), kind, KeySelectionSpec::Any, NO_POOL, request);
    graphql::adapt_operation(&mut operation, notes);
    operation
}

/// The operation that a request would become, without counting its secrets or noting anything.
pub(super) fn preview_operation(raw: &ImportedRequest) -> OperationSpec {
    to_operation(raw, &mut AuthHeaderCounts::default(), &mut Notes::default())
}
