//! Words an error in a written file with the names that the manual uses.

use super::{EXPERIMENT_SPELLINGS, PLAN_SPELLINGS, Spelling, join_path, written_name};
use crate::json::{self, JsonError};
use crate::plan::problem::ValidationProblem;

/// Names that other tools use, and the paths of the fields that fwit has for them.
const SYNONYMS: [(&[&str], &str); 6] = [
    (&["vus", "users", "concurrency", "connections", "threads", "workers"], "load.clients"),
    (&["rps", "qps", "arrival_rate", "arrivalRate"], "load.rate"),
    (&["requests", "iterations"], "load.requests"),
    (&["nodes", "url", "urls", "host", "hosts", "target", "targets", "endpoints"], "cluster.nodes"),
    (&["stages", "phases"], "load.stages"),
    (&["headers"], "cluster.custom.headers"),
];

/// For an unknown field, suggests the spelling that the manual uses.
pub(super) fn describe_json_error(error: JsonError) -> ValidationProblem {
    let field = to_dotted(&error.path);
    let spellings = [PLAN_SPELLINGS.as_slice(), EXPERIMENT_SPELLINGS.as_slice()].concat();
    if !error.valid_fields.is_empty() {
        let advice = advise_on_unknown_field(&field, &error.valid_fields, &spellings);
        return ValidationProblem::new(field, format!("is not a field: {advice}"));
    }

    // serde reports a missing field only as text.
    let missing = |name: &str| format!("missing field “{name}”");
    match spellings.iter().find(|spelling| error.message == missing(spelling.saved)) {
        Some(spelling) => ValidationProblem::new(field, missing(spelling.written)),
        None => ValidationProblem::new(field, error.message),
    }
}

/// What to write instead of `field`. `valid_fields` are the saved names that its object may have.
fn advise_on_unknown_field(field: &str, valid_fields: &[String], spellings: &[Spelling]) -> String {
    let (parent, name) = field.rsplit_once('.').unwrap_or(("", field));
    let section = parent.trim_start_matches("base").trim_start_matches('.');
    if ["", "load", "cluster"].contains(&section)
        && let Some(path) = find_intended_path(name, spellings)
    {
        return match path.rsplit_once('.') {
            Some((object, name)) if parent.ends_with(object) => format!("write “{name}”"),
            Some((object, name)) => format!("write “{name}” inside “{object}”"),
            None => format!("write “{path}” at the top level"),
        };
    }

    let written = Vec::from_iter(valid_fields.iter().map(|saved| written_name(saved, spellings)));
    let all = written.iter().copied().chain(valid_fields.iter().map(String::as_str));
    match json::closest_name(name, all) {
        Some(closest) => format!("write “{closest}”"),
        None => format!("choose one of: {}", written.join(", ")),
    }
}

/// The written path for a name that another tool uses, or that belongs into another object.
fn find_intended_path(name: &str, spellings: &[Spelling]) -> Option<String> {
    if let Some((_, path)) = SYNONYMS.iter().find(|(names, _)| names.contains(&name)) {
        return Some(path.to_string());
    }
    let misplaced = spellings.iter().find(|spelling| {
        !spelling.object.contains('*') && (spelling.written == name || spelling.saved == name)
    })?;
    Some(join_path(misplaced.object, misplaced.written))
}

/// `nodes[0].url` becomes `nodes.0.url`.
pub(super) fn to_dotted(path: &str) -> String {
    path.replace('[', ".").replace(']', "")
}
