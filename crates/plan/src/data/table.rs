//! The columns of a data file that requests use, stored in one string.

use crate::protocol::{DataCell, DataFileUse, is_unsafe_path_segment};

/// Maximum number of columns that an error lists.
const MAX_LISTED_COLUMNS: usize = 20;

/// A column that a request uses.
#[derive(Debug)]
pub(super) struct UsedColumn {
    pub name: String,
    /// The first request that uses it: `the body of “create”`.
    pub place: String,
    is_in_path: bool,
    total_bytes: u64,
}

#[allow(missing_debug_implementations, reason = "rows may contain secrets")]
pub struct DataTable {
    pub(super) columns: Vec<UsedColumn>,
    /// The texts of all cells, row by row.
    text: String,
    /// For each cell, its end in `text`, and whether it is JSON other than a string.
    cells: Vec<(u32, bool)>,
}

impl DataTable {
    /// An empty table with the columns that these requests use.
    pub(super) fn with_columns_of(uses: &[&DataFileUse]) -> DataTable {
        let mut columns: Vec<UsedColumn> = Vec::new();
        for found in uses {
            let Some(name) = found.column else { continue };
            match columns.iter_mut().find(|column| column.name == name) {
                Some(column) => column.is_in_path |= found.is_in_path,
                None => columns.push(UsedColumn {
                    name: name.into(),
                    place: found.place.clone(),
                    is_in_path: found.is_in_path,
                    total_bytes: 0,
                }),
            }
        }
        DataTable { columns, text: String::new(), cells: Vec::new() }
    }

    /// Appends the next cell of the current row. `line` is for the error.
    pub(super) fn push_cell(&mut self, cell: DataCell<'_>, line: u64) -> Result<(), String> {
        let index = self.cells.len() % self.columns.len();
        let column = &mut self.columns[index];
        column.total_bytes += cell.text.len() as u64;
        if column.is_in_path && is_unsafe_path_segment(cell.text) {
            return Err(format!(
                "has “{}” as “{}” in line {line}. In a path, that would address another resource: fill the cell, or remove the row",
                cell.text, column.name
            ));
        }
        self.text.push_str(cell.text);
        let end = u32::try_from(self.text.len()).map_err(|_| "is too large: use a part of it")?;
        self.cells.push((end, cell.is_json));
        Ok(())
    }

    pub fn row_count(&self) -> usize {
        self.cells.len().checked_div(self.columns.len()).unwrap_or_default()
    }

    pub(super) fn mean_cell_bytes(&self, column: &str) -> Option<u64> {
        self.columns
            .iter()
            .find(|other| other.name == column)?
            .total_bytes
            .checked_div(self.row_count() as u64)
    }

    pub fn cell(&self, row: usize, column: &str) -> Option<DataCell<'_>> {
        let index = row * self.columns.len()
            + self.columns.iter().position(|other| other.name == column)?;
        let (end, is_json) = *self.cells.get(index)?;
        let start = index.checked_sub(1).map_or(0, |before| self.cells[before].0);
        Some(DataCell { text: self.text.get(start as usize..end as usize)?, is_json })
    }
}

impl UsedColumn {
    /// The error if a file has only the columns `present`. `location` may name a line.
    pub(super) fn missing_message<'a>(
        &self,
        location: &str,
        has_header: bool,
        present: impl Iterator<Item = &'a str>,
    ) -> String {
        let present: Vec<&str> =
            present.filter(|name| !name.is_empty()).take(MAX_LISTED_COLUMNS).collect();
        // Without a header, the first row is data, which may be secret.
        let advice = match has_header && present.iter().all(|name| name.len() <= 40) {
            true => format!(
                "It has {}",
                present
                    .iter()
                    .map(|name| format!("“{}”", name.escape_debug()))
                    .collect::<Vec<_>>()
                    .join(", ")
            ),
            false => "Its first row must have the names of the columns".into(),
        };
        format!("has no column “{}”{location}, which {} uses. {advice}", self.name, self.place)
    }
}
