//! Shortens the names of nodes for sentences and charts.

use fwit_analysis::run::view::NodeRecord;

use crate::number_format::join_some_with_and;

const MAX_NAMED_NODES: usize = 3;

/// `n1`, `n1 and n2`, `n1, n2 and 3 more`.
pub fn format_node_names(nodes: &[&NodeRecord]) -> String {
    join_some_with_and(&Vec::from_iter(nodes.iter().map(|node| &node.name)), MAX_NAMED_NODES)
}

/// Long names of nodes usually differ at their end.
pub(crate) fn shorten_name(name: &str) -> String {
    const MAX_CHARS: usize = 14;
    let labels = name.split_once('.').filter(|(first, _)| first.contains(char::is_alphabetic));
    let host = labels.filter(|_| name.len() > MAX_CHARS).map_or(name, |(first, _)| first);
    match host.chars().count().checked_sub(MAX_CHARS) {
        Some(excess @ 2..) => String::from_iter(['…'].into_iter().chain(host.chars().skip(excess))),
        _ => host.into(),
    }
}
