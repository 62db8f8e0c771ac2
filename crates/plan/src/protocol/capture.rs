//! Takes keys, tokens and other values from responses.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::Value;

use super::encoding::{is_unsafe_path_segment, percent_decode};
use super::file::{CaptureSpec, ValueEncoding, ValueExtractorSpec};
use super::headers::find_header;
use super::id_source::find_ids_of_items_with;
use super::json_lookup::JsonPointer;
use super::placeholder::ValueText;
use super::response_rules::ResponseBody;
use crate::id_forms::is_literal_id;
use crate::json::{parse_keeping_digits, text_of_value};
use crate::url_parts::without_query;

pub const SET_COOKIE: &str = "Set-Cookie";
pub(super) const LOCATION: &str = "Location";

/// Maximum length of a key from a response, bytes.
const MAX_KEY_BYTES: usize = 1_024;
/// Maximum number of objects in a response whose keys are listed. Parsing needs 500 bytes for each.
const MAX_LISTED_OBJECTS: usize = 500_000;
/// Maximum length of another captured value, bytes.
const MAX_VALUE_BYTES: usize = 65_536;

/// What was captured from one response.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CapturedValues {
    /// One key, or any number if the pointer has a step `*`.
    pub keys: Vec<String>,
    /// Names and values.
    pub values: Vec<(String, ValueText)>,
}

/// Replaces character references, such as `&amp;` and `&#43;`.
pub fn decode_html(text: &str) -> String {
    html_escape::decode_html_entities(text).into()
}

/// The parts of a response that values are captured from.
pub(super) struct CaptureSource<'a> {
    body: ResponseBody<'a>,
    headers: &'a [(String, String)],
    /// Of several values at a place, the one with this index is taken, modulo their number.
    pub choice: u64,
}

impl<'a> CaptureSource<'a> {
    pub fn new(text: Option<&'a str>, headers: &'a [(String, String)]) -> CaptureSource<'a> {
        CaptureSource { body: ResponseBody::new(0, text), headers, choice: 0 }
    }

    /// The text at a place, which must not be empty. `purpose` names it in the error: `token`.
    pub fn capture_value(&mut self, place: &CaptureSpec, purpose: &str) -> Result<String, String> {
        let text = self.capture_any_value(place, purpose)?.text;
        if text.is_empty() { Err(missing_value_message(place, purpose)) } else { Ok(text) }
    }

    pub fn capture_any_value(
        &mut self,
        place: &CaptureSpec,
        purpose: &str,
    ) -> Result<ValueText, String> {
        let all = self.find_all(place).unwrap_or_default();
        let index = self.choice.checked_rem(all.len() as u64).unwrap_or_default();
        let found = all.into_iter().nth(index as usize);
        check_length(found.ok_or_else(|| missing_value_message(place, purpose))?, purpose)
    }

    /// The value in the one item of a list that shows `uuid`, which is that of the value `name`.
    pub fn capture_from_item(
        &mut self,
        place: &CaptureSpec,
        purpose: &str,
        name: &str,
        uuid: Option<&str>,
    ) -> Result<ValueText, String> {
        let body = self.body.text().unwrap_or_default();
        let mut values = find_ids_of_items_with(uuid.map(String::from).as_slice(), place, body)
            .into_iter()
            .flatten();
        match (values.next(), values.next()) {
            (Some(text), None) => {
                let with_type =
                    self.find_all(place).into_iter().flatten().find(|value| value.text == text);
                check_length(
                    with_type.unwrap_or_else(|| self.decode_if_html(&text).into()),
                    purpose,
                )
            }
            (_, Some(_)) => {
                Err(format!("several items show ${{{name}}}, so {purpose} is ambiguous"))
            }
            _ => Err(format!(
                "the response has no item with ${{{name}}} and {purpose}: the record was not saved, or is on another page of the list"
            )),
        }
    }

    /// The keys at a place. An empty list is no error. `collections` are the path segments that
    /// precede a key.
    pub fn capture_keys(
        &mut self,
        place: &CaptureSpec,
        collections: &[String],
    ) -> Result<Vec<String>, String> {
        let text = self.body.text().unwrap_or_default().as_bytes();
        if matches!(place, CaptureSpec::Pointer(pointer) if pointer.contains("/*"))
            && memchr::memchr_iter(b'{', text).count() > MAX_LISTED_OBJECTS
        {
            return Err(format!(
                "the list at {place} has more than 500,000 objects: request one page of it"
            ));
        }
        let found = self.find_all(place).ok_or_else(|| missing_value_message(place, "ID"))?;
        let mut keys = Vec::from_iter(found.into_iter().map(|value| value.text));
        if matches!(place, CaptureSpec::Header(name) if name.to_ascii_lowercase().ends_with("location"))
        {
            keys = keys.iter().map(|url| id_in_url(url, collections)).collect();
        }
        // Such a key could change the meaning of the path or the body that it is inserted into.
        let is_unusable = |key: &String| {
            is_unsafe_path_segment(key)
                || key.len() > MAX_KEY_BYTES
                || key.starts_with(['{', '[', '<'])
                || key.contains(|c: char| c.is_control() || c == '"' || c == '\\')
        };
        match keys.iter().any(is_unusable) {
            true => Err(format!("the value at {place} is not an ID, such as a number or a name")),
            false => Ok(keys),
        }
    }

    /// `None` if the place does not exist.
    fn find_all(&mut self, place: &CaptureSpec) -> Option<Vec<ValueText>> {
        let text: String = match place {
            CaptureSpec::Header(name) => self.header(name)?.into(),
            CaptureSpec::Regex(pattern) => self.decode_if_html(pattern.find(self.body.text()?)?),
            CaptureSpec::Location(pattern) => percent_decode(pattern.find(self.header(LOCATION)?)?),
            // As scripts read it, for example for the header `X-XSRF-TOKEN`.
            CaptureSpec::Cookie(name) => percent_decode(find_cookie(self.headers, name)?),
            CaptureSpec::Pointer(pointer) if pointer.is_empty() => {
                let is_json = self.body.json().is_some_and(|json| !json.is_string());
                return Some(vec![ValueText {
                    text: self.body.text()?.trim().trim_matches('"').into(),
                    is_json,
                    base_url: None,
                }]);
            }
            CaptureSpec::Pointer(pointer) => return self.find_in_json(pointer),
        };
        Some(vec![text.into()])
    }

    fn header(&self, name: &str) -> Option<&str> {
        find_header(self.headers, name)
    }

    fn decode_if_html(&self, text: &str) -> String {
        let is_html = self.header("Content-Type").is_some_and(|kind| kind.contains("html"))
            || self.body.text().is_some_and(|body| body.trim_start().starts_with('<'));
        if is_html { decode_html(text) } else { text.into() }
    }

    fn find_in_json(&mut self, pointer: &str) -> Option<Vec<ValueText>> {
        let text = self.body.text()?;
        let steps = JsonPointer::parse(pointer).ok()?;
        let json = self.body.json()?;
        let mut values = steps.find_all(json);
        // A number beyond 64 bits has lost digits. This is rare, so it is worth a second pass.
        let exact =
            values.iter().any(|value| value.is_f64() || value.is_array() || value.is_object());
        let exact = exact.then(|| parse_keeping_digits(text)).flatten();
        if let Some(exact) = &exact {
            values = steps.find_all(exact);
        }
        let found = Vec::from_iter(
            values.into_iter().map(text_of_value).map(|(text, is_json)| ValueText {
                text: text.into(),
                is_json,
                base_url: None,
            }),
        );
        let list = pointer.split_once("/*").and_then(|(list, _)| json.pointer(list)?.as_array());
        (!found.is_empty() || list.is_some_and(Vec::is_empty)).then_some(found)
    }
}

fn check_length(value: ValueText, purpose: &str) -> Result<ValueText, String> {
    if value.text.len() > MAX_VALUE_BYTES {
        return Err(format!(
            "{purpose} is longer than {} KiB, the limit of a captured value",
            MAX_VALUE_BYTES / 1024
        ));
    }
    Ok(value)
}

/// The value of the last cookie of this name that the headers set.
fn find_cookie<'a>(headers: &'a [(String, String)], name: &str) -> Option<&'a str> {
    let mut cookies =
        headers.iter().rev().filter(|(header, _)| header.eq_ignore_ascii_case(SET_COOKIE));
    cookies.find_map(|(_, cookie)| {
        let (found, value) = cookie.split(';').next()?.split_once('=')?;
        let value = value.trim().trim_matches('"');
        (found.trim() == name && !value.is_empty()).then_some(value)
    })
}

fn missing_value_message(place: &CaptureSpec, purpose: &str) -> String {
    match place {
        CaptureSpec::Pointer(_) => format!("the response has no {purpose} at {place}"),
        CaptureSpec::Regex(_) | CaptureSpec::Cookie(_) | CaptureSpec::Location(_) => {
            format!("the response has no {purpose} in {place}")
        }
        CaptureSpec::Header(name) => format!(
            "the response has no {purpose} in the header {name} (a page can only read headers that \
             Access-Control-Expose-Headers lists)"
        ),
    }
}

/// `17` for `https://api.test/items/17/?a=b`, and for `/items/17/_history/1`.
fn id_in_url(url: &str, collections: &[String]) -> String {
    let path = without_query(url);
    let path = path.split("/_history/").next().unwrap_or_default().trim_end_matches('/');
    let segments: Vec<&str> = path.rsplit('/').collect();
    let in_collection =
        segments.windows(2).find(|pair| collections.iter().any(|name| name == pair[1]));
    let id = in_collection.map(|pair| pair[0]).filter(|id| is_literal_id(id));
    percent_decode(id.or(segments.first().copied()).unwrap_or_default())
}

/// Where a value is in a body, and how it is encoded there.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ValueExtractor {
    pointer: JsonPointer,
    decode: ValueEncoding,
}

impl ValueExtractor {
    /// Compiles an extractor from its definition in the file.
    pub(super) fn compile(spec: &ValueExtractorSpec) -> Result<ValueExtractor, String> {
        Ok(ValueExtractor { pointer: JsonPointer::parse(&spec.pointer)?, decode: spec.decode })
    }

    /// An extractor for the unencoded value at a pointer.
    pub(super) fn from_pointer(pointer: &str) -> Result<ValueExtractor, String> {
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
    pub(super) fn is_whole_body(&self) -> bool {
        self.pointer.is_whole_document() && self.decode == ValueEncoding::Plain
    }

    /// The decoded text of the value. With an empty pointer, that of the whole body.
    pub(super) fn extract(&self, body: &mut ResponseBody) -> Option<String> {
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
    pub(super) fn extract_all(&self, body: &mut ResponseBody) -> Vec<String> {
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

    fn keys_at(pointer: &str, body: &str) -> Result<Vec<String>, String> {
        CaptureSource::new(Some(body), &[]).capture_keys(&CaptureSpec::Pointer(pointer.into()), &[])
    }

    #[test]
    fn keys_come_from_pointers_lists_and_locations() {
        assert_eq!(keys_at("/id", r#"{"id": 9007199254740993}"#).unwrap(), ["9007199254740993"]);
        assert_eq!(
            keys_at("/all/*/id", r#"{"all": [{"id": "a"}, {"id": 2}]}"#).unwrap(),
            ["a", "2"]
        );
        assert!(keys_at("/all/*/id", r#"{"all": []}"#).unwrap().is_empty());
        assert_eq!(keys_at("", "\"a-1\"\n").unwrap(), ["a-1"]);
        let headers = [("location".into(), "http://a/items/x%20y/?new=1".into())];
        let location = CaptureSpec::Header("Location".into());
        assert_eq!(
            CaptureSource::new(None, &headers).capture_keys(&location, &[]).unwrap(),
            ["x y"]
        );
    }

    #[test]
    fn values_come_from_patterns_and_cookies() {
        let headers = ["a=; Max-Age=0", "session_id=1", "id=\"7=\"; Path=/", "a=%32"]
            .map(|cookie| ("set-cookie".to_owned(), cookie.to_owned()));
        let mut response = CaptureSource::new(Some("<a id=12> <a id=13>"), &headers);
        let mut value = |place| response.capture_value(&place, "value");
        assert_eq!(value(CaptureSpec::Regex("id=([0-9]+)".to_owned().into())).unwrap(), "12");
        assert_eq!(value(CaptureSpec::Cookie("id".into())).unwrap(), "7=");
        assert_eq!(value(CaptureSpec::Cookie("a".into())).unwrap(), "2");
        assert!(value(CaptureSpec::Cookie("Path".into())).unwrap_err().contains("the cookie Path"));
    }

    #[test]
    fn missing_and_dangerous_keys_are_errors_that_name_the_place() {
        for body in [
            "",
            "{}",
            r#"{"id":null}"#,
            r#"{"id":""}"#,
            r#"{"id":".."}"#,
            r#"{"id":{"a":1}}"#,
            r#"{"id":"a\"b"}"#,
        ] {
            assert!(keys_at("/id", body).unwrap_err().contains("at /id"), "{body}");
        }
        assert!(keys_at("/all/*/id", r#"{"all": [{"name": 1}]}"#).is_err());
    }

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
