//! Names the operation of a GraphQL request.

use fwit_plan::protocol::file::RequestSpec;
use serde_json::Value;

/// The name that a request gives its query or mutation.
pub(crate) fn operation_name(request: &RequestSpec) -> Option<String> {
    let body = request.body.as_ref()?;
    let mut words = body.get("query")?.as_str()?.split(|c: char| c.is_whitespace() || c == '(');
    let declared =
        words.next().filter(|word| ["query", "mutation"].contains(word)).and(words.next());
    let name = body.get("operationName").and_then(Value::as_str).or(declared)?;
    let name = name.split(|c: char| !c.is_alphanumeric() && c != '_').next()?;
    (!name.is_empty()).then(|| name.into())
}
