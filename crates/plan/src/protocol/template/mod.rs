//! Text templates with placeholders: `/get?key=${key}`. `${$}` is a literal `$`.
//!
//! A template is parsed once, when its protocol is compiled. Rendering parses nothing.

mod json_body;
mod render;

use super::encoding::{PlaceholderEncoding, parse_encoding};
use super::placeholder::{
    DynamicValues, Placeholder, PlaceholderScope, RUN_PLACEHOLDER, TemplateVariable,
};

pub(super) use self::json_body::parse_repetition;

/// The length that is assumed for values from data files and responses, bytes.
const ASSUMED_VALUE_BYTES: u64 = 32;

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
    /// A cell that is a whole JSON value, with the type that it has in its file.
    JsonCell(Placeholder),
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
    pub fn as_literal(&self) -> Option<&str> {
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
            TemplateSegment::JsonCell(found) => vec![(found, PlaceholderEncoding::Json)],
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
            | TemplateSegment::JsonCell(found) => length_of(found).unwrap_or(ASSUMED_VALUE_BYTES),
        });
        lengths.fold(0, u64::saturating_add)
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
