//! Makes one operation of each distinct request.

use std::collections::{BTreeMap, BTreeSet};

use fwit_plan::protocol::edit::{known_key_selection, unique_operation_name};
use fwit_plan::protocol::file::{
    CaptureSpec, KeySelectionSpec, NO_POOL, OperationSpec, RequestSpec, VALUES_POOL,
};
use fwit_plan::protocol::{HttpMethod, MAX_OPERATIONS, OperationKind};

use super::identity::RequestIdentity;
use crate::auth::AuthHeaderCounts;
use crate::imported_request::ImportedRequest;
use crate::notes::Notes;
use crate::path_encoding::encode_and_redact_path;
use crate::placeholders::{KEY_PLACEHOLDER_START, VERSION_PLACEHOLDER_START};
use crate::references::CreatedReference;
use crate::response_variables::ResponseVariable;
use crate::search_endpoints::{is_read, method_to_send};
use crate::{graphql, request};

/// The operations as the source has them, before they are connected.
#[derive(Default)]
pub(super) struct Mix {
    pub operations: Vec<OperationSpec>,
    /// The variables that get values of a response, by the operation's name.
    pub outputs: BTreeMap<String, Vec<ResponseVariable>>,
    names: BTreeSet<String>,
    pub auth_headers: AuthHeaderCounts,
    /// Where a create's response has the new ID, by the operation's name.
    pub id_places: BTreeMap<String, CaptureSpec>,
    /// The creates that other requests refer to, by the operation's name.
    pub creates: BTreeMap<String, CreatedReference>,
    /// The labels of the requests that equal an earlier one.
    pub repeated: Vec<String>,
}

impl Mix {
    pub fn from_requests(requests: &[ImportedRequest], notes: &mut Notes) -> Mix {
        let mut mix = Mix::default();
        let mut seen = BTreeSet::new();
        for raw in requests {
            let method = method_to_send(raw, notes);
            let is_new = seen.insert(RequestIdentity::new(method, raw));
            if !is_new && raw.outputs.is_empty() {
                mix.repeated.push(raw.label());
                continue;
            }
            if mix.operations.len() == MAX_OPERATIONS {
                notes.push(format!("Only the first {MAX_OPERATIONS} operations were taken."));
                break;
            }
            mix.add_operation(method, raw, notes);
        }
        mix
    }

    fn add_operation(&mut self, method: HttpMethod, raw: &ImportedRequest, notes: &mut Notes) {
        let raw = ImportedRequest { path: encode_and_redact_path(&raw.path, notes), ..raw.clone() };
        let request =
            request::to_redacted_request_spec(method, &raw, &mut self.auth_headers, notes);
        let name = unique_operation_name(&raw.name, &request, &mut self.names);
        let reads = is_read(method, &raw.path);
        if !reads && raw.body.as_deref().is_some_and(is_sql_select) {
            notes.push(format!(
                "“{name}” sends a SELECT, but counts as a write. If it only reads, set its “kind” to “read”."
            ));
        }
        if let Some(place) = raw.id_place {
            if let Some(reference_name) = raw.reference_name {
                self.creates.insert(
                    name.clone(),
                    CreatedReference { name: reference_name, place: place.clone() },
                );
            }
            self.id_places.insert(name.clone(), place);
        }

        let has_key = path_or_body_contains(&request, KEY_PLACEHOLDER_START);
        let needs_known_key = reads
            || method == HttpMethod::Delete
            || path_or_body_contains(&request, VERSION_PLACEHOLDER_START);
        let kind = if reads { OperationKind::Read } else { OperationKind::Write };
        let pool = if has_key { VALUES_POOL } else { NO_POOL };
        let mut operation = OperationSpec::new(name, kind, KeySelectionSpec::Any, pool, request);
        if has_key && needs_known_key {
            operation.key = known_key_selection(&operation);
        }
        operation.off_by_default = raw.risk.map(Into::into);
        graphql::adapt_operation(&mut operation, notes);
        self.outputs.insert(operation.name.clone(), raw.outputs);
        self.operations.push(operation);
    }
}

fn is_sql_select(body: &str) -> bool {
    body.split_whitespace().next().is_some_and(|word| word.eq_ignore_ascii_case("select"))
}

fn path_or_body_contains(request: &RequestSpec, placeholder: &str) -> bool {
    let body = request.body.as_ref().map(fwit_plan::json::to_compact_string).unwrap_or_default();
    request.path.contains(placeholder) || body.contains(placeholder)
}
