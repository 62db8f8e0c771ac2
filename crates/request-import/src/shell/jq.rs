//! Translates the simple filters of jq to JSON pointers.

use super::ShellCommand;

/// `/items/0/id` for `.items[0].id`. `None` for a filter that computes something.
pub(super) fn jq_filter_to_pointer(filter: &str) -> Option<String> {
    let path = filter.split("//").next()?.trim().replace("[]", ".*").replace(['[', ']'], ".");
    let steps = path
        .split(['.', '|'])
        .map(|step| step.trim().trim_matches(['"', '?']))
        .filter(|step| !step.is_empty());
    // A pointer can't count from the end, as `.[-1]` does.
    let is_name = |step: &str| {
        !step.starts_with('-') && step.chars().all(|c| c.is_alphanumeric() || "_-*@".contains(c))
    };
    steps.map(|step| is_name(step).then(|| format!("/{step}"))).collect()
}

pub(super) fn find_jq(pipeline: &[ShellCommand]) -> Option<&ShellCommand> {
    pipeline.iter().find(|command| command.args.first().is_some_and(|program| program == "jq"))
}

/// The argument that is a path into the document, such as `.id`.
pub(super) fn jq_filter(jq: &ShellCommand) -> Option<&str> {
    jq.args.iter().map(String::as_str).find(|arg| arg.starts_with('.'))
}
