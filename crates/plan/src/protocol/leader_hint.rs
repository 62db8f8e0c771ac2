//! The address of the leader that a `not_leader` response names.

use super::Protocol;
use super::compiler::ProtocolCompiler;
use super::file::LeaderHintSpec;
use super::response_body::ResponseBody;
use super::value_extractor::ValueExtractor;

impl ProtocolCompiler {
    /// `None` for a hint in a header, which needs no extractor.
    pub(super) fn compile_leader_hint(&mut self, hint: &LeaderHintSpec) -> Option<ValueExtractor> {
        match (&hint.pointer, &hint.header) {
            (Some(pointer), None) => {
                return self.compile_pointer_extractor("hint.pointer", Some(pointer));
            }
            (None, Some(header)) => self.check_header("hint.header", header, ""),
            _ => self.add_problem("hint", "needs a pointer or a header"),
        }
        None
    }
}

impl Protocol {
    /// The leader named in the body of a `not_leader` response: a URL, or host and port.
    pub fn extract_leader_hint(&self, text: Option<&str>) -> Option<String> {
        self.leader_hint.as_ref()?.extract(&mut ResponseBody::new(0, Some(text?)))
    }

    /// The header that names the leader in a `not_leader` response.
    pub fn leader_hint_header(&self) -> Option<&str> {
        self.file.hint.as_ref()?.header.as_deref()
    }
}
