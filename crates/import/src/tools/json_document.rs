//! Parses JSON documents, with line and column in errors.

use serde::de::DeserializeOwned;

use super::MAX_LIST_ENTRIES;
use crate::error::ImportError;

/// Whether `head` starts a JSON object and contains all of these strings.
pub(super) fn is_json_object_containing(head: &[u8], texts: &[&str]) -> bool {
    let object = head.trim_ascii_start().first() == Some(&b'{');
    object && texts.iter().all(|text| head.windows(text.len()).any(|w| w == text.as_bytes()))
}

/// Reads a JSON document.
///
/// # Errors
/// The document is invalid. The error has its line and column.
pub(super) fn parse_json_document<T: DeserializeOwned>(
    format: &str,
    text: &str,
) -> Result<T, ImportError> {
    serde_json::from_str(text).map_err(|e| json_parse_error(format, &e))
}

/// Parses concatenated JSON documents. If one after the first is malformed, returns the documents
/// before it and a warning.
pub(super) fn parse_json_documents<T: DeserializeOwned>(
    format: &str,
    text: &str,
) -> Result<(Vec<T>, Option<String>), ImportError> {
    let mut all = Vec::new();
    for document in serde_json::Deserializer::from_str(text).into_iter::<T>() {
        match document {
            Ok(document) => all.push(document),
            Err(error) if all.is_empty() => return Err(json_parse_error(format, &error)),
            Err(error) => {
                let text =
                    format!("What comes after this run is damaged at {}.", error_location(&error));
                return Ok((all, Some(text)));
            }
        }
        if all.len() >= MAX_LIST_ENTRIES {
            break;
        }
    }
    Ok((all, None))
}

/// Reads a JSON document. An error has the parser's own message, even if the file is cut off.
pub(super) fn parse_json_with_raw_errors<T: DeserializeOwned>(
    format: &str,
    text: &str,
) -> Result<T, ImportError> {
    serde_json::from_str(text)
        .map_err(|error| ImportError::malformed(format, error_location(&error), error.to_string()))
}

fn json_parse_error(format: &str, error: &serde_json::Error) -> ImportError {
    let reason = match error.classify() {
        serde_json::error::Category::Eof => "it is cut off there".to_string(),
        _ => error.to_string(),
    };
    ImportError::malformed(format, error_location(error), reason)
}

fn error_location(error: &serde_json::Error) -> String {
    format!("line {}, column {}", error.line(), error.column())
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::*;

    #[test]
    fn json_errors_have_line_and_column() {
        let cut = parse_json_document::<Value>("x", "{\"a\":\n1,").unwrap_err().to_string();
        assert!(cut.contains("line 2, column 2") && cut.contains("cut off"), "{cut}");
        let (all, warning) = parse_json_documents::<Value>("x", "{}\n{}\n{\"a\"").unwrap();
        assert_eq!(all.len(), 2);
        assert!(warning.unwrap().contains("line 3"));
    }
}
