//! Finds columns in the header of a CSV file.

use crate::csv_rows::is_same_column_name;

/// Whether the first line names all of these columns.
pub(super) fn header_has_columns(head: &[u8], names: &[&str]) -> bool {
    let line = head.split(|b| *b == b'\n').next().unwrap_or_default();
    let Ok(line) = std::str::from_utf8(line) else { return false };
    names.iter().all(|name| line.split(',').any(|column| is_same_column_name(column, name)))
}

/// The index of a column in a header, ignoring case, spaces and punctuation.
pub(super) fn find_column(header: &[String], name: &str) -> Option<usize> {
    header.iter().position(|title| is_same_column_name(title, name))
}
