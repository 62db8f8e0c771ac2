//! The table of how each node was reached.

use fwit_analysis::run::view::{NodeRecord, RunView};
use fwit_quantities::units::format_three_significant_digits;

use crate::document::table::table_row;
use crate::document::{Block, DocumentTable, number_column, text_column};

/// A connection limit of at least this value is shown as unlimited.
const UNLIMITED_CONNECTIONS: u32 = 1_000_000;

pub(super) fn connections_table(run: &RunView) -> Block {
    let heads = ["node", "address", "role", "HTTP version", "timing header"].map(text_column);
    let more =
        [number_column("in flight"), number_column("connections"), text_column("extra addresses")];
    let node = |node: &NodeRecord| {
        let role = node_role_label(node.leads);
        let timing = timing_header_label(node.timing_header);
        let found = if node.discovered { " (found by redirect)" } else { "" };
        table_row![
            format!("{}{found}", node.name),
            &node.url,
            role,
            &node.http_version,
            timing,
            format_three_significant_digits(node.in_flight),
            if node.slots < UNLIMITED_CONNECTIONS {
                node.slots.to_string()
            } else {
                "no limit".into()
            },
            node.addresses.get(1..).unwrap_or_default().join(" "),
        ]
    };
    let rows = run.file.nodes.iter().map(node).collect();
    DocumentTable::new("Addresses of the nodes", [&heads[..], &more].concat(), rows).into_block()
}

/// A node's role, if it reports whether it leads.
fn node_role_label(leads: Option<bool>) -> &'static str {
    match leads {
        Some(true) => "leader",
        Some(false) => "follower",
        None => "unknown",
    }
}

/// Whether a node sends the timing header, which only a response can show.
fn timing_header_label(is_sent: Option<bool>) -> &'static str {
    match is_sent {
        Some(true) => "yes",
        Some(false) => "no",
        None => "no response",
    }
}
