//! References within a document.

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

/// Decodes `%7B`: a `$ref` is a part of a URL.
fn percent_decode(text: &str) -> String {
    let (mut bytes, mut rest) = (Vec::new(), text.as_bytes());
    while let [first, after @ ..] = rest {
        let digit = |b: &u8| char::from(*b).to_digit(16);
        let code = match after {
            [high, low, ..] if *first == b'%' => digit(high).zip(digit(low)),
            _ => None,
        };
        let byte = code.and_then(|(high, low)| u8::try_from(high * 16 + low).ok());
        bytes.push(byte.unwrap_or(*first));
        rest = if byte.is_some() { &after[2..] } else { after };
    }
    String::from_utf8_lossy(&bytes).into_owned()
}

/// Notes on the other files to which a document refers.
pub(super) fn external_ref_notes(document: &Value) -> Vec<String> {
    let (mut files, mut pending) = (Vec::new(), vec![document]);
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
