//! Consensus: openraft with a log in redb, the replicated state, and a node's view of its leader.
//!
//! May not enter: the public protocol, CORS, shaping of client traffic (`http`). Invariant: a
//! command is acknowledged only after a majority has it on disk and this node has applied it.
//! Tests: next to the code, and with real processes in `cluster/tests`.

pub mod batch;
pub mod leader;
pub mod log;
pub mod machine;
pub mod network;
pub mod state;

use self::state::{CommandOutcome, WriteCommand};

/// A node's number, from 1.
pub type NodeId = u64;

/// The batch of commands in one log entry; see [`batch`].
#[derive(Debug, Clone, PartialEq, serde::Serialize, serde::Deserialize)]
pub struct CommandBatch(pub Vec<WriteCommand>);

/// The outcome of each command of a [`Batch`], in the same order. Empty for entries without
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
pub type Raft = openraft::Raft<TypeConfig>;
/// openraft's metrics, with our types.
pub type RaftMetrics = openraft::RaftMetrics<NodeId, openraft::BasicNode>;
