//! The check that no node fails every request.

mod problem;

use fwit_run_file::format::RunFile;
use fwit_run_file::text_format::format_count_with_noun;

use self::problem::{NodeProblem, find_problem, has_succeeded};
use super::CheckStatus::{Inconclusive, NotChecked, Passed};
use super::StatusAndDetail;
use super::counts::{NOTHING_MEASURED_MESSAGE, has_no_outcomes};

/// Maximum number of nodes named in a message.
const MAX_LISTED_NODES: usize = 3;

/// The other nodes may carry the load, so this check never fails.
pub(super) fn evaluate_failing_nodes(file: &RunFile) -> StatusAndDetail {
    if has_no_outcomes(file) {
        return (NotChecked, NOTHING_MEASURED_MESSAGE.into());
    }
    let problems = Vec::from_iter(
        file.nodes
            .iter()
            .filter_map(|node| Some(describe_problem(&node.name, &find_problem(file, node)?))),
    );
    if problems.is_empty() {
        let succeeded = file.nodes.iter().filter(|node| has_succeeded(file, node)).count();
        return (
            Passed,
            format!("{} had successful requests", format_count_with_noun(succeeded as u64, "node")),
        );
    }
    let more = problems.len().saturating_sub(MAX_LISTED_NODES);
    let mut listed = Vec::from_iter(problems.into_iter().take(MAX_LISTED_NODES));
    listed.extend((more > 0).then(|| format!("and {more} more")));
    (Inconclusive, listed.join("; "))
}

fn describe_problem(node: &str, problem: &NodeProblem) -> String {
    match problem {
        NodeProblem::NeverResponded => format!("{node} never responded"),
        NodeProblem::FailedAll { errors, most_frequent } => {
            let requests = format_count_with_noun(*errors, "request");
            let error = most_frequent.map(|group| format!(", most often “{}”", group.text));
            format!("{node} failed all of its {requests}{}", error.unwrap_or_default())
        }
    }
}
