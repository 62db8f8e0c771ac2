//! The groups of operations that experiments compare.

use fwit_plan::protocol::OperationKind;

use crate::judgement::Scope;

/// The operations whose latencies a metric combines.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::experiment) enum OperationGroup {
    Reads,
    Writes,
    All,
}

impl OperationGroup {
    pub(in crate::experiment) const IN_ORDER: [OperationGroup; 3] =
        [Self::Reads, Self::Writes, Self::All];

    /// Its name in charts.
    pub(in crate::experiment) fn label(self) -> &'static str {
        match self {
            Self::Reads => "reads",
            Self::Writes => "writes",
            Self::All => "all operations",
        }
    }

    /// `kind` is `None` for an operation that the run does not list.
    pub(super) fn includes(self, kind: Option<OperationKind>) -> bool {
        match self {
            Self::Reads => kind == Some(OperationKind::Read),
            Self::Writes => kind == Some(OperationKind::Write),
            Self::All => true,
        }
    }

    pub(super) fn scope(self) -> Scope {
        match self {
            Self::Reads => Scope::Kind(OperationKind::Read),
            Self::Writes => Scope::Kind(OperationKind::Write),
            Self::All => Scope::All,
        }
    }

    /// The first part of its metrics' names and identifiers, which never changes.
    pub(super) fn metric_prefix(self) -> &'static str {
        match self {
            Self::Reads => "read",
            Self::Writes => "write",
            Self::All => "all",
        }
    }
}
