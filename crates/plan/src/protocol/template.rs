//! Text templates with placeholders: `/get?key=${key}`. `${$}` is a literal `$`.
//!
//! A template is parsed once, when its protocol is compiled. Rendering parses nothing.

use std::borrow::Cow;
use std::sync::Arc;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::Value;

use super::encoding::{PlaceholderEncoding, append_encoded, parse_encoding};
use super::placeholder::{
    DynamicValues, Placeholder, PlaceholderScope, RUN_PLACEHOLDER, TemplateVariable,
};
use crate::data::decimal_comma::convert_decimal_comma;

/// The length that is assumed for values from data files and responses, bytes.
const ASSUMED_VALUE_BYTES: u64 = 32;

/// The member that turns a JSON object into an array: `{"$repeat": 3, "item": …}`.
const REPEAT_MEMBER: &str = "$repeat";

const MAX_REPETITIONS: u64 = 1_000_000;

/// The values to insert.
#[derive(Clone, Copy, Debug, Default)]
pub struct TemplateValues<'a> {
    pub key: &'a str,
    pub value: &'a str,
    pub version: &'a str,
    pub position: &'a str,
    pub api_key: &'a str,
    pub target: &'a str,
    /// Without it, generated values, cells and captured values are empty.
    pub dynamic: Option<&'a dyn DynamicValues>,
}

impl TemplateValues<'_> {
    fn value_of(&self, variable: TemplateVariable) -> &str {
        match variable {
            TemplateVariable::Key => self.key,
            TemplateVariable::Value => self.value,
            TemplateVariable::Version => self.version,
            TemplateVariable::Position => self.position,
            TemplateVariable::ApiKey => self.api_key,
            TemplateVariable::Target => self.target,
        }
    }
}

#[derive(Clone, Debug, PartialEq)]
enum TemplateSegment {
    Text(String),
    Placeholder(Placeholder, PlaceholderEncoding),
    /// A placeholder within a JSON string that has another encoder, such as `sql`. It is escaped
    /// for JSON afterwards.
    InJsonString(Placeholder, PlaceholderEncoding),
    /// A cell or a captured value that is a whole JSON value, with the type of its source.
    JsonValue(Placeholder),
    /// The items of a JSON array, separated by commas.
    Repeat(u64, TextTemplate),
}

/// A text with placeholders.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct TextTemplate {
    segments: Vec<TemplateSegment>,
    /// Total length of its literal segments, bytes.
    literal_length: usize,
}

impl TextTemplate {
    /// Parses a template that has only [`TemplateVariable`]s.
    pub fn parse(text: &str, default: PlaceholderEncoding) -> Result<TextTemplate, String> {
        TextTemplate::parse_in_scope(text, default, &PlaceholderScope::default())
    }

    /// Parses a template. `default` is the encoder for placeholders that have none (`${key}`).
    ///
    /// # Errors
    /// A placeholder is not closed, or has an unknown name. The error is a full sentence.
    pub fn parse_in_scope(
        text: &str,
        default: PlaceholderEncoding,
        scope: &PlaceholderScope,
    ) -> Result<TextTemplate, String> {
        let mut template = TextTemplate::default();
        let mut rest = text;
        while let Some((before, after)) = rest.split_once("${") {
            let Some((placeholder, after)) = after.split_once('}') else {
                let start: String = after.chars().take(20).collect();
                return Err(format!("“${{{start}” is not closed: write ${{key}}"));
            };
            template.push_text(before);
            let (name, encoder) = match placeholder.split_once('|') {
                Some((name, encoder)) => (name.trim(), parse_encoding(encoder.trim())?),
                None => (placeholder.trim(), default),
            };
            rest = after;
            if name == "$" {
                template.push_text("$");
                continue;
            }
            template
                .segments
                .push(TemplateSegment::Placeholder(Placeholder::parse(name, scope)?, encoder));
        }
        template.push_text(rest);
        Ok(template)
    }

    fn push_text(&mut self, text: &str) {
        self.literal_length += text.len();
        match self.segments.last_mut() {
            _ if text.is_empty() => {}
            Some(TemplateSegment::Text(before)) => before.push_str(text),
            _ => self.segments.push(TemplateSegment::Text(text.to_string())),
        }
    }

    /// The text between its placeholders.
    pub fn literal_segments(&self) -> impl Iterator<Item = &str> {
        self.segments.iter().filter_map(|segment| match segment {
            TemplateSegment::Text(text) => Some(text.as_str()),
            _ => None,
        })
    }

    /// Its text, if it has no placeholders.
    fn as_literal(&self) -> Option<&str> {
        match self.segments.as_slice() {
            [] => Some(""),
            [TemplateSegment::Text(text)] => Some(text),
            _ => None,
        }
    }

    /// All its placeholders, with their encoders.
    pub fn placeholders(&self) -> Vec<(&Placeholder, PlaceholderEncoding)> {
        let each = self.segments.iter().flat_map(|segment| match segment {
            TemplateSegment::Text(_) => Vec::new(),
            TemplateSegment::Placeholder(found, encoder)
            | TemplateSegment::InJsonString(found, encoder) => vec![(found, *encoder)],
            TemplateSegment::JsonValue(found) => vec![(found, PlaceholderEncoding::Json)],
            TemplateSegment::Repeat(_, item) => item.placeholders(),
        });
        each.collect()
    }

    /// The placeholders of a path that are not in its query.
    pub fn placeholders_before_query(&self) -> impl Iterator<Item = &Placeholder> {
        let is_in_path = |segment: &&TemplateSegment| match segment {
            TemplateSegment::Text(text) => !text.contains('?'),
            _ => true,
        };
        self.segments.iter().take_while(is_in_path).filter_map(|segment| match segment {
            TemplateSegment::Placeholder(found, _) => Some(found),
            _ => None,
        })
    }

    /// The generated values in a `path` that this template has rendered. Each has its place: `?size`
    /// for a query parameter, and `/2` for the second segment.
    pub fn generated_values<'a>(&self, path: &'a str) -> Vec<(String, &'a str)> {
        let mut values = Vec::new();
        let mut at = 0;
        for (index, segment) in self.segments.iter().enumerate() {
            let Some((before, rest)) = path.split_at_checked(at) else { break };
            let length = match (segment, self.segments.get(index + 1)) {
                (TemplateSegment::Text(text), _) => rest.starts_with(text).then_some(text.len()),
                (_, Some(TemplateSegment::Text(next))) => rest.find(next),
                (_, None) => Some(rest.len()),
                // Nothing shows where the next placeholder begins.
                _ => None,
            };
            let Some(length) = length else { break };
            if let TemplateSegment::Placeholder(Placeholder::Generated(_), _) = segment {
                let place = match before.split_once('?') {
                    Some((_, query)) => {
                        let parameter =
                            query.rsplit('&').next().and_then(|it| it.split('=').next());
                        format!("?{}", parameter.unwrap_or_default())
                    }
                    None => format!("/{}", before.matches('/').count()),
                };
                values.push((place, &rest[..length]));
            }
            at += length;
        }
        values
    }

    pub fn uses_variable(&self, variable: TemplateVariable) -> bool {
        self.placeholders().iter().any(|(found, _)| **found == Placeholder::Variable(variable))
    }

    pub fn has_placeholders(&self) -> bool {
        self.as_literal().is_none()
    }

    pub fn has_repetition(&self) -> bool {
        self.segments.iter().any(|segment| matches!(segment, TemplateSegment::Repeat(..)))
    }

    /// The approximate length of the rendered text, bytes. `length_of` returns that of a
    /// placeholder, if it is known.
    pub fn estimated_length(&self, length_of: &dyn Fn(&Placeholder) -> Option<u64>) -> u64 {
        let lengths = self.segments.iter().map(|segment| match segment {
            TemplateSegment::Text(text) => text.len() as u64,
            TemplateSegment::Placeholder(Placeholder::Generated(value), _)
            | TemplateSegment::InJsonString(Placeholder::Generated(value), _) => value.max_length(),
            TemplateSegment::Repeat(count, item) => {
                count.saturating_mul(item.estimated_length(length_of).saturating_add(1))
            }
            TemplateSegment::Placeholder(found, _)
            | TemplateSegment::InJsonString(found, _)
            | TemplateSegment::JsonValue(found) => length_of(found).unwrap_or(ASSUMED_VALUE_BYTES),
        });
        lengths.fold(0, u64::saturating_add)
    }

    /// The template that renders this JSON, without white space. Its strings may have placeholders.
    pub fn from_json(json: &Value, scope: &PlaceholderScope) -> Result<TextTemplate, String> {
        let mut template = TextTemplate::default();
        template.push_json(json, scope)?;
        Ok(template)
    }

    fn push_json(&mut self, json: &Value, scope: &PlaceholderScope) -> Result<(), String> {
        match json {
            Value::String(text) => match crate::json::digits_of_placeholder(text) {
                Some(digits) => self.push_text(digits),
                None => self.push_json_string(text, scope, true)?,
            },
            Value::Array(items) => {
                self.push_text("[");
                for (i, item) in items.iter().enumerate() {
                    self.push_text(if i > 0 { "," } else { "" });
                    self.push_json(item, scope)?;
                }
                self.push_text("]");
            }
            Value::Object(members)
                if scope.has_repetitions && members.contains_key(REPEAT_MEMBER) =>
            {
                self.push_repetition(members, scope)?;
            }
            Value::Object(members) => {
                self.push_text("{");
                for (i, (name, value)) in members.iter().enumerate() {
                    self.push_text(if i > 0 { "," } else { "" });
                    self.push_json_string(name, scope, false)?;
                    self.push_text(":");
                    self.push_json(value, scope)?;
                }
                self.push_text("}");
            }
            scalar => self.push_text(&crate::json::to_compact_string(scalar)),
        }
        Ok(())
    }

    fn push_repetition(
        &mut self,
        members: &serde_json::Map<String, Value>,
        scope: &PlaceholderScope,
    ) -> Result<(), String> {
        let Some((count, item)) = parse_repetition(members) else {
            return Err(format!(
                "“{REPEAT_MEMBER}” needs a count of up to {MAX_REPETITIONS} and an item: write \
                 {{\"{REPEAT_MEMBER}\": 3, \"item\": \"${{uuid}}\"}}"
            ));
        };
        let item = TextTemplate::from_json(item, scope)?;
        if item.placeholders().iter().any(|(found, _)| matches!(found, Placeholder::File(_))) {
            return Err("a whole file can't be repeated: use its columns".into());
        }
        self.push_text("[");
        self.segments.push(TemplateSegment::Repeat(count, item));
        self.push_text("]");
        Ok(())
    }

    /// If the string `is_value` and consists of one placeholder, it may become another JSON type.
    fn push_json_string(
        &mut self,
        text: &str,
        scope: &PlaceholderScope,
        is_value: bool,
    ) -> Result<(), String> {
        use PlaceholderEncoding::{Json, Typed};
        let parsed = TextTemplate::parse_in_scope(text, Json, scope)?.segments;
        if is_value
            && let [TemplateSegment::Placeholder(only, encoder)] = parsed.as_slice()
            && let Some(segment) = TemplateSegment::unquoted(only, *encoder, text.contains('|'))
        {
            self.segments.push(segment);
            return Ok(());
        }

        self.push_text("\"");
        for segment in parsed {
            match segment {
                TemplateSegment::Text(text) => {
                    let mut escaped = String::new();
                    append_encoded(&text, Json, &mut escaped);
                    self.push_text(&escaped);
                }
                TemplateSegment::Placeholder(_, Typed) => {
                    return Err(format!(
                        "“{text}”: a placeholder with “typed” must be the whole value"
                    ));
                }
                TemplateSegment::Placeholder(placeholder, encoder)
                    if encoder != Json && !matches!(placeholder, Placeholder::Variable(_)) =>
                {
                    self.segments.push(TemplateSegment::InJsonString(placeholder, encoder));
                }
                segment => self.segments.push(segment),
            }
        }
        self.push_text("\"");
        Ok(())
    }

    /// Substitutes the placeholders. Without any, nothing is copied.
    pub fn render(&self, values: &TemplateValues) -> Cow<'_, str> {
        if let Some(text) = self.as_literal() {
            return Cow::Borrowed(text);
        }
        let placeholder_lengths = self.segments.iter().map(|segment| match segment {
            TemplateSegment::Placeholder(
                Placeholder::Variable(variable),
                PlaceholderEncoding::Base64,
            ) => values.value_of(*variable).len() * 4 / 3 + 4,
            TemplateSegment::Placeholder(Placeholder::Variable(variable), _) => {
                values.value_of(*variable).len()
            }
            _ => 0,
        });
        let mut out =
            String::with_capacity(self.literal_length + placeholder_lengths.sum::<usize>());
        for segment in &self.segments {
            match segment {
                TemplateSegment::Text(text) => out.push_str(text),
                TemplateSegment::Placeholder(Placeholder::Variable(variable), encoder) => {
                    append_encoded(values.value_of(*variable), *encoder, &mut out);
                }
                segment => segment.append_to(values, &mut out),
            }
        }
        Cow::Owned(out)
    }

    /// Whether it has a file that is inserted unchanged, so the result may not be text.
    pub fn is_binary(&self) -> bool {
        self.segments.iter().any(|segment| segment.raw_file_name().is_some())
    }

    /// Like [`TextTemplate::render`], for a template that [is binary](TextTemplate::is_binary).
    pub fn render_bytes(&self, values: &TemplateValues) -> Arc<[u8]> {
        let content =
            |segment: &TemplateSegment| values.dynamic?.file_content(segment.raw_file_name()?);
        if let [only] = self.segments.as_slice()
            && let Some(content) = content(only)
        {
            return content.clone();
        }
        let mut bytes = Vec::new();
        for segment in &self.segments {
            let mut text = String::new();
            match content(segment) {
                Some(content) => bytes.extend_from_slice(content),
                None => segment.append_to(values, &mut text),
            }
            bytes.extend_from_slice(text.as_bytes());
        }
        bytes.into()
    }
}

/// Whether the text between `${` and `}` is valid in the request of an operation.
pub fn is_request_placeholder(text: &str) -> bool {
    let names = vec![RUN_PLACEHOLDER.into()];
    let scope = PlaceholderScope { is_dynamic: true, has_repetitions: true, names };
    // These are only valid in events, faults and logins.
    let is_misplaced = ["position", "api_key", "target"]
        .iter()
        .any(|other| text.trim().split('|').next() == Some(other));
    !is_misplaced
        && TextTemplate::parse_in_scope(&format!("${{{text}}}"), PlaceholderEncoding::Raw, &scope)
            .is_ok()
}

impl TemplateSegment {
    /// The segment for a placeholder that is a whole JSON value, unless it is rendered as a string.
    /// `is_explicit`: whether the template names the encoder.
    fn unquoted(
        placeholder: &Placeholder,
        encoder: PlaceholderEncoding,
        is_explicit: bool,
    ) -> Option<TemplateSegment> {
        match placeholder {
            _ if encoder == PlaceholderEncoding::Typed => {
                Some(TemplateSegment::Placeholder(placeholder.clone(), encoder))
            }
            _ if is_explicit => None,
            Placeholder::Generated(value) if value.is_number() => {
                Some(TemplateSegment::Placeholder(placeholder.clone(), PlaceholderEncoding::Raw))
            }
            Placeholder::Column { .. } | Placeholder::Named(_) => {
                Some(TemplateSegment::JsonValue(placeholder.clone()))
            }
            _ => None,
        }
    }

    fn raw_file_name(&self) -> Option<&str> {
        match self {
            TemplateSegment::Placeholder(Placeholder::File(name), PlaceholderEncoding::Raw) => {
                Some(name)
            }
            _ => None,
        }
    }

    fn append_to(&self, values: &TemplateValues, out: &mut String) {
        match self {
            TemplateSegment::Text(text) => out.push_str(text),
            TemplateSegment::Placeholder(placeholder, encoder) => {
                append_placeholder(placeholder, *encoder, values, out);
            }
            TemplateSegment::InJsonString(placeholder, encoder) => {
                let mut text = String::new();
                append_placeholder(placeholder, *encoder, values, &mut text);
                append_encoded(&text, PlaceholderEncoding::Json, out);
            }
            TemplateSegment::JsonValue(Placeholder::Named(name)) => {
                let value = values
                    .dynamic
                    .and_then(|dynamic| dynamic.named_value(name))
                    .unwrap_or_default();
                out.push_str(&if value.is_json {
                    value.text
                } else {
                    crate::json::to_compact_string(&value.text)
                });
            }
            TemplateSegment::JsonValue(placeholder) => {
                let cell = match (placeholder, values.dynamic) {
                    (Placeholder::Column { file, column }, Some(dynamic)) => {
                        dynamic.cell(file, column)
                    }
                    _ => None,
                };
                match cell {
                    Some(cell) if cell.is_json => out.push_str(cell.text),
                    cell => out.push_str(&crate::json::to_compact_string(
                        cell.map_or("", |cell| cell.text),
                    )),
                }
            }
            TemplateSegment::Repeat(count, item) => {
                let Some(dynamic) = values.dynamic else { return };
                for i in 0..*count {
                    out.push_str(if i > 0 { "," } else { "" });
                    dynamic.with_new_rows(&mut || {
                        item.segments.iter().for_each(|segment| segment.append_to(values, out));
                    });
                }
            }
        }
    }
}

/// The count and the item of `{"$repeat": 3, "item": …}`.
pub fn parse_repetition(members: &serde_json::Map<String, Value>) -> Option<(u64, &Value)> {
    let count = members
        .get(REPEAT_MEMBER)?
        .as_u64()
        .filter(|count| *count <= MAX_REPETITIONS && members.len() == 2);
    count.zip(members.get("item"))
}

fn append_placeholder(
    placeholder: &Placeholder,
    encoder: PlaceholderEncoding,
    values: &TemplateValues,
    out: &mut String,
) {
    let text: Option<Cow<str>> = match (placeholder, values.dynamic) {
        (Placeholder::Variable(variable), _) => Some(values.value_of(*variable).into()),
        (_, None) => None,
        (Placeholder::Generated(value), Some(dynamic)) => Some(dynamic.generate(value).into()),
        (Placeholder::Column { file, column }, Some(dynamic)) => {
            dynamic.cell(file, column).map(|cell| {
                let is_converted = cell.has_decimal_comma && encoder == PlaceholderEncoding::Typed;
                let number = is_converted.then(|| convert_decimal_comma(cell.text)).flatten();
                number.map_or(cell.text.into(), Cow::Owned)
            })
        }
        (Placeholder::Named(name), Some(dynamic)) => {
            dynamic.named_value(name).map(|value| value.text.into())
        }
        (Placeholder::File(name), Some(dynamic)) => match dynamic.file_content(name) {
            Some(bytes) if encoder == PlaceholderEncoding::Base64 => {
                return STANDARD.encode_string(bytes, out);
            }
            bytes => bytes.map(|bytes| String::from_utf8_lossy(bytes)),
        },
    };
    append_encoded(&text.unwrap_or_default(), encoder, out);
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::protocol::encode_query_value;

    fn render_with_key(template: &str, key: &str) -> String {
        let values = TemplateValues { key, ..TemplateValues::default() };
        TextTemplate::parse(template, PlaceholderEncoding::Raw)
            .unwrap()
            .render(&values)
            .into_owned()
    }

    #[test]
    fn placeholders_are_encoded() {
        let key = "a b.c'd\"é/";
        for (encoder, text) in [
            ("raw", key),
            ("url", "a%20b.c%27d%22%C3%A9%2F"),
            ("url_strict", "a%20b%2Ec%27d%22%C3%A9%2F"),
            ("form", "a+b.c%27d%22%C3%A9%2F"),
            ("json", "a b.c'd\\\"é/"),
            ("base64", "YSBiLmMnZCLDqS8="),
            ("sql", "a b.c''d\"é/"),
            ("number", "0"),
            ("xml", "a b.c&#39;d&#34;é/"),
            ("typed", "\"a b.c'd\\\"é/\""),
        ] {
            assert_eq!(render_with_key(&format!("<${{key|{encoder}}}>"), key), format!("<{text}>"));
        }
        assert_eq!(render_with_key("/items/${key|number}", "stress-key-0480"), "/items/480");
        assert_eq!(render_with_key("{\"a\": 1} $ {key} ${ key }", "k"), "{\"a\": 1} $ {key} k");
        assert_eq!(encode_query_value("a-b_c.d~é &"), "a-b_c.d~%C3%A9%20%26");
    }

    #[test]
    fn invalid_templates_have_specific_errors() {
        let error = |text| TextTemplate::parse(text, PlaceholderEncoding::Raw).unwrap_err();
        assert!(error("a ${key").contains("not closed"));
        assert!(error("${kee}").contains("“kee” is not known"));
        assert!(error("${key|b64}").contains("“b64” is not an encoder"));
    }

    #[test]
    fn template_without_placeholders_is_literal() {
        let read = |text| TextTemplate::parse(text, PlaceholderEncoding::Raw).unwrap();
        assert_eq!((read("").as_literal(), read("/a").as_literal()), (Some(""), Some("/a")));
        assert_eq!(read("Dear ${$}{name}").as_literal(), Some("Dear ${name}"));
        assert!(
            read("${value}").as_literal().is_none()
                && read("${value}").uses_variable(TemplateVariable::Value)
        );
    }
}
