//! The blocks that list a run's nodes.

use fwit_analysis::run::view::RunView;

use crate::document::{Block, hint_block};
use crate::run::node_status::{NodeStatusList, list_node_statuses};

/// One line per node; nothing for a run with one node.
pub(in crate::document) fn node_status_blocks(run: &RunView, is_starting: bool) -> Vec<Block> {
    let NodeStatusList { rows, omitted } = list_node_statuses(run, is_starting);
    if rows.len() < 2 {
        return Vec::new();
    }
    let mut blocks = vec![Block::Nodes(rows)];
    blocks.extend((omitted > 0).then(|| hint_block(format!("and {omitted} more nodes"))));
    blocks
}
