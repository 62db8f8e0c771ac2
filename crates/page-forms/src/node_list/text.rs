//! Writes a draft's nodes as the text of the box.

use fwit_plan::plan::NodeDraft;

/// The nodes in one text. Names are included only if the user chose them.
pub fn format_node_list(nodes: &[NodeDraft]) -> String {
    let entry = |(i, node): (usize, &NodeDraft)| {
        let has_default_name = node.name.is_empty() || node.name == format!("n{}", i + 1);
        if has_default_name { node.url.clone() } else { format!("{}={}", node.name, node.url) }
    };
    let filled = nodes.iter().enumerate().filter(|(_, node)| !node.url.trim().is_empty());
    filled.map(entry).collect::<Vec<_>>().join(", ")
}
