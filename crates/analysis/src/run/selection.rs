//! Names a part of a run: some seconds, operations or nodes.

use fwit_plan::protocol::OperationKind;
use fwit_run_file::format::{OperationRecord, RunFile};
use serde::{Deserialize, Serialize};

/// The selected part. The default is the whole measured window.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunSelection {
    /// First second, and the second after the last one, since the start, warm-up included.
    pub seconds: Option<(u32, u32)>,
    /// Only reads, or only writes.
    pub kind: Option<OperationKind>,
    /// Operations; if empty, all.
    pub ops: Vec<String>,
    /// Target nodes; if empty, all.
    pub nodes: Vec<String>,
}

impl RunSelection {
    /// Whether it is the whole measured window.
    pub fn is_whole_run(&self) -> bool {
        *self == RunSelection::default()
    }

    /// The same selection, this many seconds later.
    #[must_use]
    pub fn shifted_by(&self, shift_s: u32) -> RunSelection {
        let shift =
            |(from, to): (u32, u32)| (from.saturating_add(shift_s), to.saturating_add(shift_s));
        RunSelection { seconds: self.seconds.map(shift), ..self.clone() }
    }

    /// A chart begins at `usual_start_s`, unless the selected seconds begin earlier.
    pub fn chart_start_s(&self, usual_start_s: u32) -> u32 {
        self.seconds.map_or(usual_start_s, |(from_s, _)| from_s.min(usual_start_s))
    }

    pub fn filters_operations(&self) -> bool {
        self.kind.is_some() || !self.ops.is_empty()
    }

    pub fn includes_operation(&self, name: &str, kind: OperationKind) -> bool {
        self.kind.is_none_or(|selected| selected == kind)
            && (self.ops.is_empty() || self.ops.iter().any(|op| op == name))
    }

    /// An operation of an unknown kind is neither among the reads nor among the writes.
    pub(super) fn includes_record(&self, operation: &OperationRecord) -> bool {
        self.includes_operation(&operation.name, operation.kind)
            && (self.kind.is_none() || !operation.is_kind_unknown)
    }

    pub fn includes_node(&self, node: &str) -> bool {
        self.nodes.is_empty() || self.nodes.iter().any(|n| n == node)
    }

    /// The names of the file's selected operations; `None` if operations are not filtered.
    pub fn selected_operations(&self, file: &RunFile) -> Option<Vec<String>> {
        let selected = file.operations.iter().filter(|op| self.includes_record(op));
        self.filters_operations().then(|| selected.map(|op| op.name.clone()).collect())
    }
}
