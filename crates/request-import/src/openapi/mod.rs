//! Imports OpenAPI documents (2.0 and 3.x): makes one request per operation, with examples for its
//! parameters. The last parameter of a path becomes the key. A body is the document's example, or
//! is made from its schema.

mod body;
mod collections;
mod external_refs;
mod operations;
mod parameter;
mod parameter_example;
mod path;
mod query;
mod refs;
mod relations;
mod request;
mod response_fields;
mod risk;
mod sample;
mod scalar_sample;
mod schema;
mod security;
mod selection;
mod server;
#[cfg(test)]
mod tests;

use serde_json::Value;

use self::external_refs::external_ref_notes;
pub use self::operations::OperationChoice;
use self::operations::find_operations;
use self::request::build_request;
use self::selection::select_operations;
use crate::imported_request::{ImportedRequest, RequestsAndNotes};
use crate::notes::Notes;
use crate::service_filter;

/// The operations of a document, in its order.
pub(crate) fn list_operations(document: &Value) -> Result<Vec<OperationChoice>, String> {
    Ok(find_operations(document, &mut Notes::default())?
        .into_iter()
        .map(|found| found.choice)
        .collect())
}

/// Reads the selected operations of a document.
pub(crate) fn collect_openapi_requests(
    document: &Value,
    only: &[String],
) -> Result<RequestsAndNotes, String> {
    let mut notes = Notes::default();
    notes.extend(external_ref_notes(document));
    let all = find_operations(document, &mut notes)?;
    let selected = select_operations(all, only, &mut notes)?;
    let collections = collections::find_collections(document, &selected);

    let mut requests = Vec::new();
    let mut examples = Vec::new();
    for operation in &selected {
        requests.push(build_request(document, operation, &collections, &mut examples, &mut notes));
    }
    keep_one_login(&mut requests);

    examples.sort_unstable();
    examples.dedup();
    if !examples.is_empty() {
        notes.push(format!(
            "Replace these example values in the paths by your own: {}.",
            examples.join(", ")
        ));
    }
    Ok((service_filter::keep_main_service_requests(requests, &mut notes), notes))
}

/// Only the first login stays one. Without requests that need its token, it too is an operation
/// like any other.
fn keep_one_login(requests: &mut [ImportedRequest]) {
    let is_token_needed = requests.iter().any(|request| {
        request.token.is_none() && request.auth.as_ref().is_some_and(|auth| !auth.basic)
    });
    let mut logins = requests.iter_mut().filter(|request| request.token.is_some());
    if is_token_needed {
        logins.next();
    }
    for request in logins {
        request.token = None;
    }
}
