//! Says which leaders the compared runs had, if they differ.

use fwit_analysis::run::view::RunView;

use super::differences::join_if_different;

const MAX_LISTED_LEADERS: usize = 3;

/// `None` unless the runs that have a leader had different ones.
pub fn describe_other_leaders(runs: &[&RunView]) -> Option<String> {
    let leaders = Vec::from_iter(runs.iter().filter_map(|run| describe_leaders(run)));
    Some(format!("The leaders were {}.", join_if_different(&leaders)?))
}

/// `n1`, or `n1, then n3`.
fn describe_leaders(run: &RunView) -> Option<String> {
    let spans = run.file.leadership.iter().flat_map(|leadership| &leadership.spans);
    let measured = spans.filter(|span| span.until_s >= run.file.window.warmup_s);
    let mut names: Vec<&str> = measured.filter_map(|span| span.node.as_deref()).collect();
    names.dedup();
    if names.is_empty() {
        names
            .extend(run.file.nodes.iter().find(|n| n.leads == Some(true)).map(|n| n.name.as_str()));
    }
    match names.len() {
        0 => None,
        1..=MAX_LISTED_LEADERS => Some(names.join(", then ")),
        count => Some(format!("{count} in turn")),
    }
}
