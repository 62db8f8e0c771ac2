//! The DOM id by which the focus is moved to a row of the library's table.

/// It belongs to the checkbox in the row of this run or experiment.
pub fn library_row_id(item_id: &str) -> String {
    format!("row-{item_id}")
}
