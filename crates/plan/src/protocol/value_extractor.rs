//! Reads one value from the body of a response.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::Value;

use super::file::{ValueEncoding, ValueExtractorSpec};
use super::json_pointer::JsonPointer;
use super::response_body::ResponseBody;

/// Where a value is in a body, and how it is encoded there.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ValueExtractor {
    pointer: JsonPointer,
    decode: ValueEncoding,
}

impl ValueExtractor {
    /// Compiles an extractor from its definition in the file.
    pub fn compile(spec: &ValueExtractorSpec) -> Result<ValueExtractor, String> {
        Ok(ValueExtractor { pointer: JsonPointer::parse(&spec.pointer)?, decode: spec.decode })
    }

    /// An extractor for the unencoded value at a pointer.
    pub fn from_pointer(pointer: &str) -> Result<ValueExtractor, String> {
        Ok(ValueExtractor { pointer: JsonPointer::parse(pointer)?, decode: ValueEncoding::Plain })
    }

    /// Finds a value in a body, and returns the extractor for it. The value may be the whole text
    /// or a string in its JSON, plain or in Base64.
    pub fn infer_from_example(value: &str, body_text: &str) -> Option<ValueExtractor> {
        let extractor = |pointer: String, decode| {
            Some(ValueExtractor { pointer: JsonPointer::new(pointer), decode })
        };
        let encoded = STANDARD.encode(value);
        if body_text == value {
            return extractor(String::new(), ValueEncoding::Plain);
        }
        if body_text == encoded {
            return extractor(String::new(), ValueEncoding::Base64);
        }
        let json: Value = crate::json::parse_json(body_text.as_bytes()).ok()?;
        let mut pending = vec![(String::new(), &json)];
        while let Some((path, json)) = pending.pop() {
            match json {
                Value::String(found) if found == value => {
                    return extractor(path, ValueEncoding::Plain);
                }
                Value::String(found) if *found == encoded => {
                    return extractor(path, ValueEncoding::Base64);
                }
                Value::Array(list) => {
                    pending
                        .extend(list.iter().enumerate().map(|(i, v)| (format!("{path}/{i}"), v)));
                }
                Value::Object(map) => pending.extend(map.iter().map(|(key, v)| {
                    (format!("{path}/{}", key.replace('~', "~0").replace('/', "~1")), v)
                })),
                _ => {}
            }
        }
        None
    }

    /// The value in a body's text.
    pub fn extract_from_text(&self, text: &str) -> Option<String> {
        self.extract(&mut ResponseBody::new(text.len() as u64, Some(text)))
    }

    /// Whether the value is the unchanged body, in which case every response has one.
    pub fn is_whole_body(&self) -> bool {
        self.pointer.is_whole_document() && self.decode == ValueEncoding::Plain
    }

    /// The decoded text of the value. With an empty pointer, that of the whole body.
    pub fn extract(&self, body: &mut ResponseBody) -> Option<String> {
        if self.pointer.is_whole_document() {
            return self.decode_text(body.text()?);
        }
        if body.is_parsed() {
            return self.decode_json_value(self.pointer.find(body.json()?)?);
        }
        match self.pointer.find_in_text(body.text()?)? {
            Value::Null => None,
            Value::String(text) if self.decode == ValueEncoding::Plain => Some(text),
            found => self.decode_json_value(&found),
        }
    }

    /// The decoded texts of all values at the pointer.
    pub fn extract_all(&self, body: &mut ResponseBody) -> Vec<String> {
        if self.pointer.is_whole_document() {
            return self.extract(body).into_iter().collect();
        }
        let Some(json) = body.json() else { return Vec::new() };
        self.pointer
            .find_all(json)
            .into_iter()
            .filter_map(|found| self.decode_json_value(found))
            .collect()
    }

    fn decode_json_value(&self, found: &Value) -> Option<String> {
        match found {
            Value::String(text) => self.decode_text(text),
            // JSON that is not a string is never encoded.
            other => Some(crate::json::to_compact_string(other)),
        }
    }

    fn decode_text(&self, text: &str) -> Option<String> {
        match self.decode {
            ValueEncoding::Plain => Some(text.to_string()),
            ValueEncoding::Base64 => String::from_utf8(STANDARD.decode(text).ok()?).ok(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn decodes_extracted_values() {
        let extract = |pointer: &str, decode| ValueExtractor {
            pointer: JsonPointer::parse(pointer).unwrap(),
            decode,
        };
        let text = r#"{"kvs":[{"value":"YmFy","n":3},{"value":"!"}],"v":{"a":1}}"#;
        let mut body = ResponseBody::new(0, Some(text));
        assert_eq!(
            extract("/kvs/0/value", ValueEncoding::Base64).extract(&mut body).unwrap(),
            "bar"
        );
        assert_eq!(extract("/kvs/1/value", ValueEncoding::Base64).extract(&mut body), None);
        assert_eq!(extract("/kvs/0/n", ValueEncoding::Plain).extract(&mut body).unwrap(), "3");
        assert_eq!(extract("/v", ValueEncoding::Plain).extract(&mut body).unwrap(), r#"{"a":1}"#);
        assert_eq!(
            extract("/kvs/*/value", ValueEncoding::Plain).extract_all(&mut body),
            ["YmFy", "!"]
        );
        assert_eq!(extract("/kvs/*/value", ValueEncoding::Base64).extract_all(&mut body), ["bar"]);
        assert_eq!(extract("/v/*", ValueEncoding::Plain).extract_all(&mut body), [""; 0]);
        let mut raw = ResponseBody::new(3, Some("abc"));
        assert_eq!(extract("", ValueEncoding::Plain).extract(&mut raw).unwrap(), "abc");
    }
}
