//! Compiles the path of a request, which a browser must send unchanged.

use super::compiler::ProtocolCompiler;
use super::encoding::{PlaceholderEncoding, encode_query_value, is_url_safe_char};
use super::placeholder::TemplateVariable;
use super::template::TextTemplate;

impl ProtocolCompiler {
    pub(super) fn compile_path(&mut self, field_path: &str, text: &str) -> Option<TextTemplate> {
        if !text.starts_with('/') {
            self.add_problem(
                field_path,
                format!("“{text}” does not begin with /: write the path on the node"),
            );
        }
        let template = self.compile_text(field_path, text, PlaceholderEncoding::Url)?;
        // A browser encodes these characters, so the request's timings would have another URL.
        if let Some(c) =
            template.literal_segments().flat_map(str::chars).find(|c| !is_url_safe_char(*c))
        {
            let encoded = encode_query_value(c.encode_utf8(&mut [0; 4]));
            self.add_problem(
                field_path,
                format!("contains “{}”: write {encoded}", c.escape_default()),
            );
        }
        if text.split(['/', '?']).any(|part| part == "." || part == "..") {
            self.add_problem(
                field_path,
                "contains a . or .. segment, which browsers remove: leave it out",
            );
        }
        if template.uses_variable(TemplateVariable::ApiKey) {
            self.add_problem(
                field_path,
                "the API key is not allowed in a URL: name its header in “auth”",
            );
        }
        self.reject_whole_file(field_path, &template);
        Some(template)
    }
}
