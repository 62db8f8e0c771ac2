//! The tables of a document.

mod cell;
pub(super) mod column;
mod text;

pub use self::cell::{IntervalPlot, RowKind, TableCell};
pub use self::column::{ColumnHeader, number_column, text_column};

const HEADING_COLUMN: usize = 0;

/// The first cell of each row is the row's heading.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct DocumentTable {
    /// The name for screen readers, unique within the document.
    pub label: String,
    pub headers: Vec<ColumnHeader>,
    pub rows: Vec<Vec<TableCell>>,
    pub total: Option<Vec<TableCell>>,
    /// Row limit in Markdown and the terminal.
    pub max_brief_rows: Option<usize>,
}

impl DocumentTable {
    pub fn new(
        label: impl Into<String>,
        headers: Vec<ColumnHeader>,
        rows: Vec<Vec<TableCell>>,
    ) -> DocumentTable {
        DocumentTable { label: label.into(), headers, rows, ..DocumentTable::default() }
    }

    /// A column of names, then columns of numbers with these headings and units.
    pub fn from_named_rows(
        label: &str,
        name_header: &str,
        headers: &[(&str, &'static str)],
        rows: Vec<(String, Vec<String>)>,
    ) -> DocumentTable {
        let headers = headers.iter().map(|(name, unit)| number_column(name).with_unit(unit));
        let rows = rows
            .into_iter()
            .map(|(name, cells)| [name].into_iter().chain(cells).map(TableCell::from).collect());
        DocumentTable::new(
            label,
            [text_column(name_header)].into_iter().chain(headers).collect(),
            rows.collect(),
        )
    }

    /// The rows that open and close together. Other rows are alone.
    pub fn row_groups(&self) -> impl Iterator<Item = &[Vec<TableCell>]> {
        self.rows.chunk_by(|_, next| next.first().is_some_and(|cell| cell.row == RowKind::Child))
    }

    /// Without the columns of numbers in which no row has a value.
    #[must_use]
    pub fn without_empty_columns(self) -> DocumentTable {
        let is_kept = |column: &usize| *column == HEADING_COLUMN || self.has_value_in(*column);
        self.with_columns(&Vec::from_iter((0..self.headers.len()).filter(is_kept)))
    }

    fn has_value_in(&self, column: usize) -> bool {
        self.rows_with_total().filter_map(|row| row.get(column)).any(|cell| !cell.is_blank())
    }

    pub(super) fn rows_with_total(&self) -> impl Iterator<Item = &Vec<TableCell>> {
        self.rows.iter().chain(&self.total)
    }

    fn with_columns(&self, columns: &[usize]) -> DocumentTable {
        let pick = |row: &Vec<TableCell>| {
            columns.iter().filter_map(|column| row.get(*column).cloned()).collect()
        };
        DocumentTable {
            label: self.label.clone(),
            headers: columns.iter().map(|column| self.headers[*column].clone()).collect(),
            rows: self.rows.iter().map(pick).collect(),
            total: self.total.as_ref().map(pick),
            max_brief_rows: self.max_brief_rows,
        }
    }

    /// Sorts the rows by a column. Rows without a value come last in both directions.
    pub fn sort_by_column(&mut self, column: usize, descending: bool) {
        let key = |row: &Vec<TableCell>| {
            let value = row.get(column).and_then(|cell| cell.value);
            value.map_or(f64::INFINITY, |value| if descending { -value } else { value })
        };
        self.rows.sort_by(|a, b| key(a).total_cmp(&key(b)));
    }
}

/// A row of anything that converts to cells.
macro_rules! table_row {
    ($($cell:expr),+ $(,)?) => { vec![$($crate::document::TableCell::from($cell)),+] };
}

pub(super) use table_row;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sorts_rows_without_value_last_in_both_directions() {
        let rows = [Some(2.0), None, Some(10.0)]
            .map(|value| vec![TableCell { value, ..TableCell::default() }]);
        let mut table = DocumentTable::new("", Vec::new(), rows.into());
        for (descending, expected) in [(true, [10.0, 2.0]), (false, [2.0, 10.0])] {
            table.sort_by_column(0, descending);
            let values: Vec<_> = table.rows.iter().map(|row| row[0].value).collect();
            assert_eq!(values, [Some(expected[0]), Some(expected[1]), None]);
        }
    }
}
