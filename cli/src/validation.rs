//! Turns the problems of a plan or an experiment into an error.

use fwit_plan::plan::ValidationProblem;

const MAX_LISTED_PROBLEMS: usize = 100;

/// An error that lists the problems of a plan or an experiment, one per line.
pub fn validation_error(subject: &str, problems: &[ValidationProblem]) -> anyhow::Error {
    let listed = problems.iter().take(MAX_LISTED_PROBLEMS);
    let mut lines: Vec<String> = listed.map(|problem| format!("\n  {problem}")).collect();
    let more = problems.len() - lines.len();
    if more > 0 {
        lines.push(format!("\n  and {more} more"));
    }
    anyhow::anyhow!("{subject} has errors:{}", lines.concat())
}

/// The error for a plan's file. It keeps the JSON, because flags may supply what that lacks.
#[derive(Debug)]
pub struct InvalidPlan {
    pub json: String,
    pub problems: Vec<ValidationProblem>,
}

impl std::fmt::Display for InvalidPlan {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}", validation_error("the plan", &self.problems))
    }
}

impl std::error::Error for InvalidPlan {}
