//! The problems of a plan.

use std::fmt;

/// One problem of a plan: a field (its path in the file, such as `load.entities` or
/// `cluster.nodes.0.url`; empty for the whole plan), and a sentence.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ValidationProblem {
    /// Path of the field.
    pub field: String,
    /// What is wrong and what to write instead.
    pub message: String,
}

impl ValidationProblem {
    /// A problem of a field.
    pub fn new(field: impl Into<String>, message: impl Into<String>) -> ValidationProblem {
        ValidationProblem { field: field.into(), message: message.into() }
    }
}

impl fmt::Display for ValidationProblem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.field.is_empty() {
            write!(f, "{}", self.message)
        } else {
            write!(f, "{}: {}", self.field, self.message)
        }
    }
}

/// Longest name of a plan or a node, characters.
pub const MAX_NAME_CHARS: usize = 200;

/// Collects problems.
#[derive(Default)]
pub(super) struct ProblemCollector {
    pub(super) list: Vec<ValidationProblem>,
}

impl ProblemCollector {
    pub(super) fn add(&mut self, field: &str, message: impl Into<String>) {
        self.list.push(ValidationProblem::new(field, message));
    }

    /// Checks the number of a field of the form ([`super::fields`]).
    pub(super) fn check_field_range(&mut self, field: &str, value: f64) {
        let [min, max] = super::fields::field_range(field);
        self.check_range(field, value, min, max);
    }

    pub(super) fn check_range(&mut self, field: &str, value: f64, min: f64, max: f64) {
        if !(min..=max).contains(&value) {
            self.add(field, format!("{value} is out of range: from {min} to {max}"));
        }
    }
}
