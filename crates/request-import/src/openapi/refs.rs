//! References within a document.

use fwit_plan::protocol::percent_decode;
use serde_json::Value;

/// Maximum length of a chain of references.
const MAX_REF_HOPS: u32 = 50;

/// Follows a `$ref` within the document, also through other references.
pub(super) fn resolve_ref<'a>(document: &'a Value, value: &'a Value) -> &'a Value {
    let mut value = value;
    for _ in 0..MAX_REF_HOPS {
        let target = value.get("$ref").and_then(Value::as_str).and_then(|r| r.strip_prefix('#'));
        match target.and_then(|pointer| document.pointer(&percent_decode(pointer))) {
            Some(next) => value = next,
            None => break,
        }
    }
    value
}
