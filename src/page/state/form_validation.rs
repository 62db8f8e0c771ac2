//! Tracks which validation problems a form shows, and at which fields.

use std::collections::BTreeSet;

use fwit_plan::plan::ValidationProblem;
use fwit_view_model::page::plan_form::{control_path_for_field, problem_messages_for_field};
use leptos::prelude::*;

/// A form's validation state. A field's problems are shown once the user has left the field or has
/// tried to start.
#[derive(Clone, Copy)]
pub struct FormValidation {
    /// All problems of the form.
    pub problems: Memo<Vec<ValidationProblem>>,
    /// Whether the user has tried to start. All problems are shown then.
    pub submit_attempted: RwSignal<bool>,
    touched: RwSignal<BTreeSet<String>>,
}

impl FormValidation {
    pub fn new(problems: Memo<Vec<ValidationProblem>>) -> FormValidation {
        FormValidation {
            problems,
            submit_attempted: RwSignal::new(false),
            touched: RwSignal::new(BTreeSet::new()),
        }
    }

    /// Records that the user has left a field, so that its problems are shown.
    pub fn mark_touched(self, field: &str) {
        self.touched.update(|t| {
            t.insert(control_path_for_field(field));
        });
    }

    /// Clears the touched fields and the submit attempt.
    pub fn reset(self) {
        self.touched.update(BTreeSet::clear);
        self.submit_attempted.set(false);
    }

    fn should_show_problems(self, field: &str) -> bool {
        self.submit_attempted.get()
            || self.touched.with(|t| t.contains(&control_path_for_field(field)))
    }

    /// Returns the problems to show at a field.
    pub fn visible_problem_messages(self, field: &str) -> Vec<String> {
        if self.should_show_problems(field) {
            self.problems.with(|p| problem_messages_for_field(p, field))
        } else {
            Vec::new()
        }
    }
}
