//! Validation errors of a plan.

use std::collections::BTreeSet;
use std::fmt;

use serde::Serialize;

use super::fields::{FieldRange, field_range};
use crate::secret::{Redactor, redact_plan_secrets};

/// One validation error: a field (its path in the file, such as `load.clients` or
/// `cluster.nodes.0.url`; empty for the whole plan), and a message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ValidationProblem {
    /// Path of the field.
    pub field: String,
    /// What is wrong and what to write instead.
    pub message: String,
    /// The field's line, if the plan was read from a text with several.
    pub line: Option<usize>,
}

impl ValidationProblem {
    pub fn new(field: impl Into<String>, message: impl Into<String>) -> ValidationProblem {
        ValidationProblem { field: field.into(), message: message.into(), line: None }
    }
}

impl fmt::Display for ValidationProblem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ValidationProblem { field, message, line } = self;
        match line {
            _ if field.is_empty() => write!(f, "{message}"),
            Some(line) => write!(f, "{field} (line {line}): {message}"),
            None => write!(f, "{field}: {message}"),
        }
    }
}

/// Masks the secrets that the messages quote: those in `settings`, and those that they reveal.
pub(super) fn redact_problems(
    mut problems: Vec<ValidationProblem>,
    settings: &impl Serialize,
) -> Vec<ValidationProblem> {
    /// A shorter value, such as `test`, also occurs in messages by chance.
    const MIN_SECRET_BYTES: usize = 6;
    let secrets = redact_plan_secrets(&mut serde_json::to_value(settings).unwrap_or_default());
    let values = secrets.into_iter().map(|secret| secret.value.trim().to_owned());
    let values = Vec::from_iter(values.filter(|value| value.len() >= MIN_SECRET_BYTES));
    let redactor = Redactor::default().with_secrets(&values);
    for problem in &mut problems {
        problem.message = redactor.redact(&problem.message.as_str().into());
    }
    problems
}

/// Maximum length of the name of a plan or node.
pub const MAX_NAME_CHARS: usize = 200;

/// Keeps the problems in the order in which they are found, which is how users see them.
#[derive(Default)]
pub(super) struct ProblemCollector {
    list: Vec<ValidationProblem>,
}

impl ProblemCollector {
    pub(super) fn add(&mut self, field: &str, message: impl Into<String>) {
        self.list.push(ValidationProblem::new(field, message));
    }

    pub(super) fn into_problems(self) -> Vec<ValidationProblem> {
        self.list
    }

    /// The problems, if there are any.
    pub(super) fn finish(self) -> Result<(), Vec<ValidationProblem>> {
        if self.list.is_empty() { Ok(()) } else { Err(self.list) }
    }

    pub(super) fn check_name_length(&mut self, field: &str, name: &str) {
        if name.chars().count() > MAX_NAME_CHARS {
            self.add(field, format!("is longer than {MAX_NAME_CHARS} characters"));
        }
    }

    /// Checks the name of a node, and adds it to the names that are `taken`.
    pub(super) fn check_node_name(
        &mut self,
        field: &str,
        name: &str,
        taken: &mut BTreeSet<String>,
    ) {
        self.check_name_length(field, name);
        if !taken.insert(name.to_string()) {
            self.add(field, format!("“{name}” is the name of another node too"));
        }
    }

    /// Checks a value against the field's range in [`super::fields`].
    pub(super) fn check_field_range(&mut self, field: &str, value: f64) {
        let FieldRange { min, max } = field_range(field);
        self.check_range(field, value, min, max);
    }

    pub(super) fn check_range(&mut self, field: &str, value: f64, min: f64, max: f64) {
        if !(min..=max).contains(&value) {
            self.add(field, format!("{value} is out of range: from {min} to {max}"));
        }
    }
}
