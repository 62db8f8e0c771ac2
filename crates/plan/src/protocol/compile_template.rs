//! Compiles one template, with only the placeholders that its place allows.

use super::compiler::ProtocolCompiler;
use super::encoding::PlaceholderEncoding;
use super::placeholder::{Placeholder, TemplateVariable};
use super::request::{MAX_RENDERED_BYTES, MAX_RENDERED_MIB, RequestTemplate};
use super::template::TextTemplate;

/// Maximum length of a path or a body in the file.
const MAX_TEMPLATE_BYTES: usize = 65_536;

impl ProtocolCompiler {
    pub(super) fn compile_text(
        &mut self,
        field_path: &str,
        text: &str,
        default: PlaceholderEncoding,
    ) -> Option<TextTemplate> {
        let template = TextTemplate::parse_in_scope(text, default, &self.context().placeholders);
        self.check_template(field_path, text.len(), template)
    }

    pub(super) fn check_template(
        &mut self,
        field_path: &str,
        source_bytes: usize,
        template: Result<TextTemplate, String>,
    ) -> Option<TextTemplate> {
        if source_bytes > MAX_TEMPLATE_BYTES {
            self.add_problem(field_path, format!("is longer than {MAX_TEMPLATE_BYTES} bytes: send a long body with ${{file(NAME)}}"));
        }
        let template = self.ok_or_report(field_path, template)?;
        if template.estimated_length(&|_| None) > MAX_RENDERED_BYTES {
            let text = format!(
                "would be longer than {MAX_RENDERED_MIB} MiB: repeat fewer or shorter items"
            );
            self.add_problem(field_path, text);
        }
        if self.is_misplaced(TemplateVariable::Target, &template) {
            self.add_problem(field_path, "${target} is for a fault's request only");
        }
        if self.is_misplaced(TemplateVariable::Position, &template) {
            self.add_problem(field_path, "${position} is for “resume” of events only");
        }
        Some(template)
    }

    pub(super) fn reject_whole_file(&mut self, field_path: &str, template: &TextTemplate) {
        if template.placeholders().iter().any(|(found, _)| matches!(found, Placeholder::File(_))) {
            self.add_problem(
                field_path,
                "a whole file can only be in a body: write ${FILE.COLUMN} for a cell",
            );
        }
    }

    pub(super) fn reject_misplaced_api_key(
        &mut self,
        field_path: &str,
        template: &TextTemplate,
        part: &str,
    ) {
        if self.is_misplaced(TemplateVariable::ApiKey, template) {
            self.add_problem(
                field_path,
                format!("the API key is not allowed in {part}: name its header in “auth”"),
            );
        }
    }

    pub(super) fn reject_key_placeholders(&mut self, field_path: &str, request: &RequestTemplate) {
        if [TemplateVariable::Key, TemplateVariable::Value, TemplateVariable::Version]
            .into_iter()
            .any(|v| request.uses_variable(v))
        {
            self.add_problem(field_path, "only operations have a key, a value and a version. For a name that is new in each run, write ${run}");
        }
    }

    fn is_misplaced(&self, variable: TemplateVariable, template: &TextTemplate) -> bool {
        template.uses_variable(variable) && self.context().special_variable != Some(variable)
    }
}
