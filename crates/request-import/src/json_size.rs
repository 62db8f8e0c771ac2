//! Bounds the memory that parsing a pasted JSON document takes.

/// Limits of a JSON document. A parsed object needs about 650 bytes, another value up to 100.
pub(crate) const MAX_JSON_OBJECTS: usize = 1_000_000;
pub(crate) const MAX_JSON_VALUES: usize = 4_000_000;

/// Rejects a document before parsing if its values would need more than about 1 GB.
pub(crate) fn check_json_size(text: &str) -> Result<(), String> {
    let mut objects = 0;
    let mut values = 0;
    let mut in_string = false;
    let mut bytes = text.bytes();
    while let Some(byte) = bytes.next() {
        match byte {
            b'\\' => drop(bytes.next()),
            b'"' => in_string = !in_string,
            b'{' if !in_string => objects += 1,
            b'[' | b',' if !in_string => values += 1,
            _ => {}
        }
        if objects > MAX_JSON_OBJECTS || values > MAX_JSON_VALUES {
            return Err(format!(
                "This JSON document is too large: it has more than {MAX_JSON_OBJECTS} objects or \
                 {MAX_JSON_VALUES} values. Remove the paths or entries that the test does not need."
            ));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {

    use super::*;
    use crate::import_protocol;

    #[test]
    fn rejects_oversized_json_before_parsing() {
        let document = |item: &str, count| format!("{{\"openapi\":[{}", item.repeat(count));
        for text in [document("{},", MAX_JSON_OBJECTS), document("0,", MAX_JSON_VALUES)] {
            assert!(import_protocol(&text).unwrap_err().contains("too large"));
        }
        let in_string = format!("{{\"a\":\"\\\"{}\"}}", "{".repeat(MAX_JSON_OBJECTS + 1));
        assert_eq!(check_json_size(&in_string), Ok(()));
    }
}
