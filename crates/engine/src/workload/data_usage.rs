//! Remembers how far the requests of a session have used its data files.

use std::cell::RefCell;
use std::collections::BTreeMap;

#[derive(Debug, Default)]
pub(crate) struct DataFileUsage {
    /// The next row of each data file that is used in order.
    next_rows: RefCell<BTreeMap<String, usize>>,
    /// In the order of first use.
    columns: RefCell<Vec<UsedColumn>>,
}

#[derive(Debug)]
struct UsedColumn {
    file: String,
    name: String,
}

impl DataFileUsage {
    /// After the last row, the file begins again.
    pub fn take_next_row(&self, file: &str, row_count: usize) -> usize {
        let mut next_rows = self.next_rows.borrow_mut();
        let next = next_rows.entry(file.into()).or_default();
        std::mem::replace(next, (*next + 1) % row_count)
    }

    /// A number that identifies a column for the whole session.
    pub fn column_number(&self, file: &str, column: &str) -> usize {
        let mut columns = self.columns.borrow_mut();
        let known = columns.iter().position(|known| known.file == file && known.name == column);
        known.unwrap_or_else(|| {
            columns.push(UsedColumn { file: file.into(), name: column.into() });
            columns.len() - 1
        })
    }
}
