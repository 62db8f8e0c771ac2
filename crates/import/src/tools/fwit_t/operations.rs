//! The operations of fwit-t.

use fwit_plan::protocol::OperationKind;

/// An operation of fwit-t.
#[derive(Clone, Copy, Debug)]
pub struct Operation {
    /// The title of its column, in lower case.
    pub title: &'static str,
    pub name: &'static str,
    pub kind: OperationKind,
}

/// In the order of the table's columns.
pub const OPERATIONS: [Operation; 9] = [
    Operation { title: "sets", name: "set", kind: OperationKind::Write },
    Operation { title: "gets", name: "get", kind: OperationKind::Read },
    Operation { title: "deletes", name: "delete", kind: OperationKind::Write },
    Operation { title: "caches", name: "cache_set", kind: OperationKind::Write },
    Operation { title: "publishes", name: "publish", kind: OperationKind::Publish },
    Operation { title: "bumps", name: "bump", kind: OperationKind::Write },
    Operation { title: "blob sets", name: "blob_set", kind: OperationKind::Write },
    Operation { title: "blob gets", name: "blob_get", kind: OperationKind::Read },
    Operation { title: "blob dels", name: "blob_delete", kind: OperationKind::Write },
];

/// The first operations are those of versions without blobs.
pub(super) const OPERATIONS_WITHOUT_BLOBS: usize = 6;
