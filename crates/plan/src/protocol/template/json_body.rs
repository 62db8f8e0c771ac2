//! Builds the template of a body that is given as JSON.

use serde_json::Value;

use super::{TemplateSegment, TextTemplate};
use crate::protocol::encoding::{PlaceholderEncoding, append_encoded};
use crate::protocol::placeholder::{Placeholder, PlaceholderScope};

/// The member that turns a JSON object into an array: `{"$repeat": 3, "item": …}`.
const REPEAT_MEMBER: &str = "$repeat";

const MAX_REPETITIONS: u64 = 1_000_000;

impl TextTemplate {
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
            Placeholder::Column { .. } => Some(TemplateSegment::JsonCell(placeholder.clone())),
            _ => None,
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
