//! References within a document.

use fwit_plan::protocol::percent_decode;
use serde_json::Value;

/// Maximum length of a chain of references.
const MAX_REF_HOPS: u32 = 50;
/// Maximum number of external files that notes mention.
const MAX_REPORTED_FILES: usize = 5;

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

/// Notes on the other files to which a document refers.
pub(super) fn external_ref_notes(document: &Value) -> Vec<String> {
    let mut files = Vec::new();
    let mut pending = vec![document];
    while let Some(value) = pending.pop() {
        match value {
            Value::Array(list) => pending.extend(list),
            Value::Object(fields) => {
                let target = fields.get("$ref").and_then(Value::as_str).unwrap_or("#");
                let file = target.split('#').next().unwrap_or_default();
                if !file.is_empty() && !files.contains(&file) && files.len() < MAX_REPORTED_FILES {
                    files.push(file);
                }
                pending.extend(fields.values());
            }
            _ => {}
        }
    }
    files.sort_unstable();
    let note = |file: &&str| {
        format!("What is in {file} was left out: join the files of the description into one first.")
    };
    files.iter().map(note).collect()
}
