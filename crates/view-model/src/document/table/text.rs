//! Adapts a table to Markdown and the terminal.

use super::DocumentTable;
use super::cell::RowKind;

impl DocumentTable {
    /// For Markdown and the terminal: one table for each group of columns, and a sentence about the
    /// rows that are omitted.
    pub fn to_text_tables(&self) -> (Vec<DocumentTable>, Option<String>) {
        let columns =
            Vec::from_iter((1..self.headers.len()).filter(|column| self.is_in_text(*column)));
        let groups = columns.chunk_by(|a, b| self.headers[*a].group == self.headers[*b].group);
        let shown = self.max_brief_rows.unwrap_or(usize::MAX).min(self.rows.len());
        let tables = groups.map(|group| self.text_table(group, shown)).collect();
        let omitted = self.rows.len() - shown;
        (tables, (omitted > 0).then(|| format!("{omitted} more are in the page.")))
    }

    fn is_in_text(&self, column: usize) -> bool {
        let mut cells = self.rows.iter().filter_map(|row| row.get(column));
        !self.headers[column].is_wide_only && cells.all(|cell| cell.plot.is_none())
    }

    /// The rows' headings and one group of columns. The group's title heads the first column.
    fn text_table(&self, group: &[usize], row_count: usize) -> DocumentTable {
        let mut table = self.with_columns(&[&[0], group].concat());
        if let Some((name, unit)) = &self.headers[group[0]].group {
            table.headers[0].text = format!("{name} {unit}");
        }
        for header in table.headers.iter_mut().filter(|header| !header.unit.is_empty()) {
            header.text = format!("{} {}", header.text, header.unit);
        }
        table.rows.truncate(row_count);
        for heading in table.rows.iter_mut().filter_map(|row| row.first_mut()) {
            if heading.row == RowKind::Child {
                heading.text.insert_str(0, "· ");
            }
        }
        table
    }
}
