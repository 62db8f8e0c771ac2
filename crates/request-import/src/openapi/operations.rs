//! Lists the operations of an OpenAPI document.

use fwit_plan::protocol::HttpMethod;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::refs::resolve_ref;
use super::risk::find_risk;
use crate::notes::Notes;

/// An operation that the user can choose.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OperationChoice {
    /// Method and path: `GET /pets/{id}`.
    pub label: String,
    /// Its `operationId`; may be empty.
    pub id: String,
    /// Why it is off by default: `deletes a collection`.
    pub risk: Option<String>,
}

pub(super) struct DocumentedOperation<'a> {
    pub choice: OperationChoice,
    pub method: HttpMethod,
    pub path: &'a str,
    /// The path's entry in the document.
    pub item: &'a Value,
    pub operation: &'a Value,
}

pub(super) fn find_operations<'a>(
    document: &'a Value,
    notes: &mut Notes,
) -> Result<Vec<DocumentedOperation<'a>>, String> {
    let paths = document
        .get("paths")
        .and_then(Value::as_object)
        .ok_or("The OpenAPI document has no paths.")?;
    let mut found = Vec::new();
    for (path, item) in paths {
        let item = resolve_ref(document, item);
        for (method_name, operation) in item.as_object().into_iter().flatten() {
            let Some(method) =
                HttpMethod::ALL.into_iter().find(|m| m.name().eq_ignore_ascii_case(method_name))
            else {
                notes.extend(
                    (method_name == "trace").then(|| format!("{method_name} {path} was left out.")),
                );
                continue;
            };
            let choice = OperationChoice {
                label: format!("{} {path}", method.name()),
                id: operation.get("operationId").and_then(Value::as_str).unwrap_or_default().into(),
                risk: find_risk(method, path, operation).map(Into::into),
            };
            found.push(DocumentedOperation { choice, method, path, item, operation });
        }
    }
    Ok(found)
}
