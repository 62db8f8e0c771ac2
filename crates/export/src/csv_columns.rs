//! Defines a CSV table column by column, so that a heading can't get out of step with its cells.

use crate::csv_writer::rows_to_csv_text;
use crate::error::ExportError;

/// The columns of a table that has a line for each `L`.
pub(crate) struct Columns<'a, L> {
    list: Vec<Column<'a, L>>,
}

struct Column<'a, L> {
    name: String,
    cell: Box<dyn Fn(&L) -> String + 'a>,
}

impl<'a, L> Columns<'a, L> {
    pub fn new() -> Columns<'a, L> {
        Columns { list: Vec::new() }
    }

    /// Adds a column on the right.
    pub fn add(&mut self, name: &str, cell: impl Fn(&L) -> String + 'a) {
        self.list.push(Column { name: name.into(), cell: Box::new(cell) });
    }

    pub fn to_csv_text(&self, lines: &[L]) -> Result<String, ExportError> {
        let header = Vec::from_iter(self.list.iter().map(|column| column.name.as_str()));
        let cells = |line: &L| Vec::from_iter(self.list.iter().map(|column| (column.cell)(line)));
        rows_to_csv_text(&header, lines.iter().map(cells))
    }
}
