//! Tells which operations are known to be reads or writes.
//!
//! A file has no kind for “unknown”, so an import stores such an operation as a read.

use fwit_plan::protocol::OperationKind;

use crate::format::{OperationRecord, RunFile};

/// Their files have the names that users gave their requests, but no methods.
const TOOLS_WITHOUT_METHODS: [&str; 2] = ["JMeter", "Gatling"];
const READ_METHODS: [&str; 3] = ["GET", "HEAD", "OPTIONS"];

impl RunFile {
    /// `None` for an imported request such as `Checkout`, of which only the name is known.
    pub fn known_kind_of(&self, operation: &OperationRecord) -> Option<OperationKind> {
        let lacks_methods = self
            .source
            .as_ref()
            .is_some_and(|source| TOOLS_WITHOUT_METHODS.contains(&source.tool.as_str()));
        let is_assumed = lacks_methods
            && operation.kind == OperationKind::Read
            && !begins_with_read_method(&operation.name);
        (!is_assumed).then_some(operation.kind)
    }

    /// If not, figures for “reads” and “writes” would be guesses.
    pub fn are_all_kinds_known(&self) -> bool {
        self.operations.iter().all(|operation| self.known_kind_of(operation).is_some())
    }
}

/// Gatling's groups come before the request's own name, as in `Shop / GET items`.
fn begins_with_read_method(name: &str) -> bool {
    name.split(" / ").any(|part| {
        let first_word = part.split(|c: char| !c.is_ascii_alphabetic()).next().unwrap_or_default();
        READ_METHODS.iter().any(|method| first_word.eq_ignore_ascii_case(method))
    })
}
