//! Classifies the columns of a table by their names.

use crate::csv_cells::is_same_column_name;

/// Columns that contain text: a name may look like a number.
const TEXT_COLUMNS: [&str; 12] = [
    "label",
    "name",
    "type",
    "method",
    "url",
    "threadName",
    "responseMessage",
    "failureMessage",
    "error",
    "group",
    "scenario",
    "metric_name",
];

/// Columns in which the tools write only integers, so `1.200` means 1200.
const INTEGER_COLUMNS: [&str; 13] = [
    "elapsed",
    "Latency",
    "Connect",
    "IdleTime",
    "bytes",
    "sentBytes",
    "grpThreads",
    "allThreads",
    "Request Count",
    "Failure Count",
    "Total Request Count",
    "Total Failure Count",
    "User Count",
];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ColumnKind {
    Text,
    Integer,
    Other,
}

/// The kind of each column of a table.
pub(super) struct ColumnKinds(Vec<ColumnKind>);

impl ColumnKinds {
    pub(super) fn from_header(header: &csv::StringRecord) -> ColumnKinds {
        ColumnKinds(header.iter().map(classify_column).collect())
    }

    pub(super) fn kind_at(&self, index: usize) -> ColumnKind {
        self.0.get(index).copied().unwrap_or(ColumnKind::Other)
    }
}

fn classify_column(title: &str) -> ColumnKind {
    let is_one_of = |names: &[&str]| names.iter().any(|name| is_same_column_name(title, name));
    if is_one_of(&TEXT_COLUMNS) {
        ColumnKind::Text
    } else if is_one_of(&INTEGER_COLUMNS) {
        ColumnKind::Integer
    } else {
        ColumnKind::Other
    }
}
