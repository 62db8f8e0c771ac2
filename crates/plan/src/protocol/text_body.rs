//! How the placeholders of a body that is written as text are escaped for its content type.

use std::borrow::Cow;

use super::encoding::PlaceholderEncoding;
use super::file::FORM_CONTENT_TYPE;
use super::json_lookup::with_json_encoders;

#[derive(Clone, Copy, Debug)]
pub(super) struct TextBodyEncoding {
    /// For placeholders that have no encoder.
    pub default: PlaceholderEncoding,
}

impl TextBodyEncoding {
    pub fn for_content_type(content_type: &str) -> TextBodyEncoding {
        let default = match content_type {
            kind if kind.starts_with(FORM_CONTENT_TYPE) => PlaceholderEncoding::Form,
            kind if kind.contains("json") => PlaceholderEncoding::Json,
            kind if kind.contains("xml") => PlaceholderEncoding::Xml,
            _ => PlaceholderEncoding::Raw,
        };
        TextBodyEncoding { default }
    }

    /// If the text is JSON, gives each placeholder the encoder for its place. curl sends JSON as a
    /// form, unless it is told otherwise.
    pub fn apply_json_encoders(self, text: &str) -> Cow<'_, str> {
        let may_be_json =
            matches!(self.default, PlaceholderEncoding::Json | PlaceholderEncoding::Form);
        if may_be_json && text.trim_start().starts_with(['{', '[']) {
            with_json_encoders(text).into()
        } else {
            text.into()
        }
    }
}
