//! Consensus: openraft with a log in redb, the replicated state, and a node's view of its leader.
//! The public protocol, CORS and shaping of client traffic are in `http`.
//!
//! A command is acknowledged only after a majority has it on disk and this node has applied it.
//! Tests with real processes are in `cluster/tests`.

pub mod batch;
pub mod leader;
pub mod log;
pub mod network;
mod read_lag;
pub mod state;
pub mod state_machine;

use self::state::{CommandOutcome, WriteCommand};

/// A node's number, from 1.
pub type NodeId = u64;

/// The batch of commands in one log entry; see [`batch`].
#[derive(Debug, Clone, PartialEq, serde::Serialize, serde::Deserialize)]
pub struct CommandBatch(pub Vec<WriteCommand>);

/// The outcome of each command of a [`CommandBatch`], in the same order. Empty for entries without
/// commands.
#[derive(Debug, Clone, PartialEq, serde::Serialize, serde::Deserialize)]
pub struct BatchOutcomes(pub Vec<CommandOutcome>);

openraft::declare_raft_types!(
    /// The types with which openraft is used.
    pub TypeConfig:
        D = CommandBatch,
        R = BatchOutcomes,
        NodeId = NodeId,
        Node = openraft::BasicNode,
        SnapshotData = std::io::Cursor<Vec<u8>>,
);

/// openraft's handle, with our types.
pub(crate) type Raft = openraft::Raft<TypeConfig>;
/// openraft's metrics, with our types.
type RaftMetrics = openraft::RaftMetrics<NodeId, openraft::BasicNode>;
