//! Fills the placeholders of a template. This runs for every request.

use std::borrow::Cow;
use std::sync::Arc;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;

use super::{TemplateSegment, TemplateValues, TextTemplate};
use crate::data::decimal_comma::convert_decimal_comma;
use crate::protocol::encoding::{PlaceholderEncoding, append_encoded};
use crate::protocol::placeholder::Placeholder;

impl TextTemplate {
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

impl TemplateSegment {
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
            TemplateSegment::JsonCell(placeholder) => {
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
        (Placeholder::Named(name), Some(dynamic)) => dynamic.named_value(name).map(Cow::Owned),
        (Placeholder::File(name), Some(dynamic)) => match dynamic.file_content(name) {
            Some(bytes) if encoder == PlaceholderEncoding::Base64 => {
                return STANDARD.encode_string(bytes, out);
            }
            bytes => bytes.map(|bytes| String::from_utf8_lossy(bytes)),
        },
    };
    append_encoded(&text.unwrap_or_default(), encoder, out);
}
