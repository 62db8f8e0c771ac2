//! Notes the references to other files, which an import cannot follow.

use serde_json::Value;

/// Maximum number of external files that notes mention.
const MAX_REPORTED_FILES: usize = 5;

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
