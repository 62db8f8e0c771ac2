//! Finds the requests that a run's values would make too long.

use super::Protocol;
use super::placeholder::{Placeholder, TemplateVariable};
use super::request::{MAX_RENDERED_BYTES, RequestTemplate};

impl Protocol {
    /// The name of a request that would be longer than the limit, with values of this
    /// size and the mean size of each file's column.
    pub fn find_oversized_request(
        &self,
        value_bytes: u32,
        cell_bytes: &dyn Fn(&str, &str) -> Option<u64>,
    ) -> Option<&str> {
        let length_of = |placeholder: &Placeholder| match placeholder {
            Placeholder::Variable(TemplateVariable::Value) => Some(value_bytes.into()),
            Placeholder::Column { file, column } => cell_bytes(file, column),
            _ => None,
        };
        let is_oversized = |request: &RequestTemplate| {
            request
                .head_templates()
                .chain([&request.body])
                .any(|template| template.estimated_length(&length_of) > MAX_RENDERED_BYTES)
        };
        self.dynamic_requests().find(|(_, request)| is_oversized(request)).map(|(name, _)| name)
    }
}
