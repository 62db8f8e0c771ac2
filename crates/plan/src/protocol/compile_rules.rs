//! Compiles what a protocol says about the contents of responses.

use super::body_condition::BodyCondition;
use super::compiler::ProtocolCompiler;
use super::file::{BodyConditionSpec, ResponseRuleSpec};
use super::headers::header_problems;
use super::response_rules::ResponseRule;
use super::value_extractor::ValueExtractor;

/// Maximum number of rules in one list.
const MAX_RULES: usize = 64;

impl ProtocolCompiler {
    pub(super) fn compile_response_rules(
        &mut self,
        field_path: &str,
        specs: &[ResponseRuleSpec],
    ) -> Vec<ResponseRule> {
        if specs.len() > MAX_RULES {
            self.add_problem(
                field_path,
                format!("{} rules are too many: up to {MAX_RULES}", specs.len()),
            );
        }
        let mut rules = Vec::new();
        for (i, spec) in specs.iter().enumerate().take(MAX_RULES) {
            if let Some(header) = spec.when.as_ref().and_then(|when| when.header.as_ref()) {
                for problem in header_problems(header, "") {
                    self.add_problem(&format!("{field_path}.{i}.when.header"), problem);
                }
            }
            match ResponseRule::compile(spec) {
                Ok(rule) => rules.push(rule),
                Err((field, message)) => {
                    self.add_problem(&format!("{field_path}.{i}.{field}"), message);
                }
            }
        }
        rules
    }

    pub(super) fn compile_pointer_extractor(
        &mut self,
        field_path: &str,
        pointer: Option<&String>,
    ) -> Option<ValueExtractor> {
        pointer.and_then(|pointer| {
            self.ok_or_report(field_path, ValueExtractor::from_pointer(pointer))
        })
    }

    pub(super) fn compile_body_condition(
        &mut self,
        field_path: &str,
        spec: Option<&BodyConditionSpec>,
    ) -> Option<BodyCondition> {
        spec.and_then(|spec| self.ok_or_report(field_path, BodyCondition::compile(spec)))
    }
}
