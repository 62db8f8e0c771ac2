//! Gives the operations and nodes of a draft their indexes.
//!
//! Invariant: an index never changes, and is the same in the draft and in its measurements.

use fwit_plan::protocol::OperationKind;
use fwit_run_file::format::{OperationRecord, UNKNOWN_NODE_NAME};

use super::RunDraft;
use crate::quotation::quote_line;
use crate::request_classification::UNNAMED_OPERATION;
use crate::url::{url_host, url_origin};

/// Maximum number of distinct operations. The rest are counted as `(others)`.
pub const MAX_OPERATIONS: usize = 60;
const MAX_CACHED_NAMES: usize = 10_000;
/// Maximum number of distinct nodes.
const MAX_NODES: usize = 16;
/// Name of the operation or node that collects everything beyond [`MAX_OPERATIONS`] or
/// [`MAX_NODES`].
const OVERFLOW_NAME: &str = "(others)";

/// Identifies an operation on a node. Counts and latencies are recorded per such pair.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct OpNodeIndex {
    pub(crate) op: usize,
    pub(crate) node: usize,
}

impl RunDraft {
    /// Returns the index of an operation on a node, registering both if they are new. Only the
    /// origin of `url` is used; it is empty if unknown. `kind` is `None` unless the file shows it.
    pub(crate) fn op_node_index(
        &mut self,
        op: &str,
        kind: Option<OperationKind>,
        url: &str,
    ) -> OpNodeIndex {
        let op = self.register_op(op, kind);
        OpNodeIndex { op, node: self.register_node(url) }
    }

    pub(super) fn register_op(&mut self, name: &str, kind: Option<OperationKind>) -> usize {
        if let Some(index) = self.op_indexes.get(name) {
            return *index;
        }
        if self.ops.len() >= MAX_OPERATIONS && name != OVERFLOW_NAME {
            self.warn(format!(
                "It has more than {MAX_OPERATIONS} kinds of requests: the rest are one, “{OVERFLOW_NAME}”."
            ));
            // The number of names is limited, so further ones are not kept.
            return self.register_op(OVERFLOW_NAME, None);
        }
        let display_name =
            if name.is_empty() { UNNAMED_OPERATION.to_string() } else { quote_line(name) };
        let index =
            self.ops.iter().position(|op| op.name == display_name).unwrap_or(self.ops.len());
        if index == self.ops.len() {
            self.measurements.operations.push(display_name.clone());
            self.ops.push(match kind {
                Some(kind) => OperationRecord::new(display_name, kind),
                None => OperationRecord::with_unknown_kind(display_name),
            });
        }
        // Any number of names may differ only in their secrets.
        if self.op_indexes.len() < MAX_CACHED_NAMES {
            self.op_indexes.insert(name.to_string(), index);
        }
        index
    }

    fn register_node(&mut self, url: &str) -> usize {
        let origin = url_origin(url);
        if let Some(index) = self.node_indexes.get(origin) {
            return *index;
        }
        // Nodes are named by their hosts, so addresses that differ in scheme only are one node.
        let nodes = &mut self.measurements.nodes;
        if let Some(index) = nodes.iter().position(|node| url_host(node) == url_host(origin)) {
            self.node_indexes.insert(origin.to_string(), index);
            return index;
        }
        if nodes.len() >= MAX_NODES && origin != OVERFLOW_NAME {
            self.warn(format!("It has more than {MAX_NODES} addresses: the rest are one."));
            return self.register_node(OVERFLOW_NAME);
        }
        nodes.push(origin.to_string());
        self.node_indexes.insert(origin.to_string(), nodes.len() - 1);
        nodes.len() - 1
    }

    pub(crate) fn node_name(&self, node: usize) -> String {
        match self.measurements.nodes.get(node).map(String::as_str) {
            None | Some("") => UNKNOWN_NODE_NAME.to_string(),
            Some(origin) => url_host(origin).to_string(),
        }
    }

    /// `None` if the node's address is unknown.
    pub(super) fn known_node_name(&self, node: usize) -> Option<String> {
        Some(self.node_name(node)).filter(|name| name != UNKNOWN_NODE_NAME)
    }

    pub(crate) fn node_count(&self) -> usize {
        self.measurements.nodes.len()
    }

    /// The display name of the operation.
    pub(crate) fn op_name(&self, op_node: OpNodeIndex) -> String {
        self.op_name_at(op_node.op)
    }

    pub(super) fn op_name_at(&self, index: usize) -> String {
        self.ops.get(index).map(|op| op.name.clone()).unwrap_or_default()
    }
}
