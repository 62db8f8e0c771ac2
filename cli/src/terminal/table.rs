//! A text table, as wide as its content. If the terminal is narrower, the least important columns
//! are hidden.

use textwrap::core::display_width;

use super::control_chars::replace_control_chars_with_spaces;
use super::tone::TerminalTone;
use super::truncate::truncate_distinctly;

const COLUMN_GAP: usize = 2;
/// Minimum width of a truncated text column.
const MIN_TRUNCATED_WIDTH: usize = 8;
/// A column of this width wraps its texts instead, because an error message ends with its cause.
const MIN_WRAPPED_WIDTH: usize = 40;

#[derive(Clone, Debug)]
pub struct TerminalColumn {
    header: String,
    is_left_aligned: bool,
    hide_priority: u8,
    has_whole_texts: bool,
}

impl TerminalColumn {
    /// A column for numbers.
    pub fn right_aligned(header: &str) -> TerminalColumn {
        TerminalColumn {
            header: replace_control_chars_with_spaces(header),
            is_left_aligned: false,
            hide_priority: 0,
            has_whole_texts: false,
        }
    }

    /// A column for text.
    pub fn left_aligned(header: &str) -> TerminalColumn {
        TerminalColumn { is_left_aligned: true, ..TerminalColumn::right_aligned(header) }
    }

    /// Sets when a narrow terminal hides the column: the highest priority is hidden first, and 0
    /// never.
    pub fn with_hide_priority(self, hide_priority: u8) -> TerminalColumn {
        TerminalColumn { hide_priority, ..self }
    }

    /// Sets whether its texts stay whole and on one line, however narrow the terminal is.
    pub fn with_whole_texts(self, has_whole_texts: bool) -> TerminalColumn {
        TerminalColumn { has_whole_texts, ..self }
    }
}

#[derive(Clone, Debug, Default)]
pub struct TerminalCell {
    text: String,
    tone: TerminalTone,
}

impl TerminalCell {
    pub fn new(text: &str, tone: TerminalTone) -> TerminalCell {
        TerminalCell { text: replace_control_chars_with_spaces(text), tone }
    }
}

impl From<&str> for TerminalCell {
    fn from(text: &str) -> TerminalCell {
        TerminalCell::new(text, TerminalTone::Plain)
    }
}

impl From<String> for TerminalCell {
    fn from(text: String) -> TerminalCell {
        TerminalCell::new(&text, TerminalTone::Plain)
    }
}

/// A column that is shown.
struct VisibleColumn<'a> {
    /// Its position in a row.
    index: usize,
    column: &'a TerminalColumn,
    width: usize,
}

#[derive(Clone, Debug)]
pub struct TerminalTable {
    columns: Vec<TerminalColumn>,
    rows: Vec<Vec<TerminalCell>>,
}

impl TerminalTable {
    pub fn new(columns: Vec<TerminalColumn>) -> TerminalTable {
        TerminalTable { columns, rows: Vec::new() }
    }

    /// Adds a row with one cell per column.
    pub fn add_row(&mut self, cells: Vec<TerminalCell>) {
        self.rows.push(cells);
    }

    /// Renders the table, no wider than `width` if possible.
    pub fn render_lines(&self, width: usize) -> Vec<String> {
        let mut visible = self.columns_at_full_width();
        hide_columns_to_fit(&mut visible, width);
        narrow_widest_text_column(&mut visible, width);

        let mut rows = Vec::new();
        if self.columns.iter().any(|column| !column.header.is_empty()) {
            let header =
                |column: &TerminalColumn| TerminalCell::new(&column.header, TerminalTone::Faint);
            rows.extend(wrap_row(&Vec::from_iter(self.columns.iter().map(header)), &visible));
        }
        for row in &self.rows {
            rows.extend(wrap_row(row, &visible));
        }
        rows.iter().map(|row| self.render_row(row, &visible)).collect()
    }

    fn texts_of_column(&self, index: usize) -> impl Iterator<Item = &str> {
        self.rows.iter().filter_map(move |row| row.get(index)).map(|cell| cell.text.as_str())
    }

    fn columns_at_full_width(&self) -> Vec<VisibleColumn<'_>> {
        let mut visible = Vec::new();
        for (index, column) in self.columns.iter().enumerate() {
            let widest_cell = self.texts_of_column(index).map(display_width).max().unwrap_or(0);
            let width = widest_cell.max(display_width(&column.header));
            visible.push(VisibleColumn { index, column, width });
        }
        visible
    }

    fn render_row(&self, row: &[TerminalCell], visible: &[VisibleColumn<'_>]) -> String {
        let empty = TerminalCell::default();
        let mut cells = Vec::new();
        for &VisibleColumn { index, column, width } in visible {
            let cell = row.get(index).unwrap_or(&empty);
            let text = truncate_distinctly(&cell.text, self.texts_of_column(index), width);
            let padding = " ".repeat(width.saturating_sub(display_width(&text)));
            let painted = cell.tone.paint(&text);
            cells.push(if column.is_left_aligned {
                painted + &padding
            } else {
                padding + &painted
            });
        }
        cells.join(&" ".repeat(COLUMN_GAP)).trim_end().to_string()
    }
}

fn total_width(visible: &[VisibleColumn<'_>]) -> usize {
    let gaps = visible.len().saturating_sub(1) * COLUMN_GAP;
    visible.iter().map(|shown| shown.width).sum::<usize>() + gaps
}

/// Columns of the same priority are hidden together.
fn hide_columns_to_fit(visible: &mut Vec<VisibleColumn<'_>>, width: usize) {
    while total_width(visible) > width {
        let highest = visible.iter().map(|shown| shown.column.hide_priority).max().unwrap_or(0);
        if highest == 0 {
            return;
        }
        visible.retain(|shown| shown.column.hide_priority != highest);
    }
}

/// Takes what the table exceeds `width` by from a single column.
fn narrow_widest_text_column(visible: &mut [VisibleColumn<'_>], width: usize) {
    let excess = total_width(visible).saturating_sub(width);
    let text_columns = visible
        .iter_mut()
        .filter(|shown| shown.column.is_left_aligned && !shown.column.has_whole_texts);
    if let Some(widest) = text_columns.max_by_key(|shown| shown.width) {
        let min_width = MIN_TRUNCATED_WIDTH.min(widest.width);
        widest.width = widest.width.saturating_sub(excess).max(min_width);
    }
}

/// Splits a row into one row per line.
fn wrap_row(row: &[TerminalCell], visible: &[VisibleColumn<'_>]) -> Vec<Vec<TerminalCell>> {
    let mut rows = vec![row.to_vec()];
    for &VisibleColumn { index, width, .. } in
        visible.iter().filter(|shown| shown.width >= MIN_WRAPPED_WIDTH)
    {
        let Some(cell) = row.get(index) else { continue };
        let lines = textwrap::wrap(&cell.text, width);
        rows.resize(rows.len().max(lines.len()), vec![TerminalCell::default(); row.len()]);
        for (cells, line) in rows.iter_mut().zip(lines) {
            cells[index] = TerminalCell::new(&line, cell.tone);
        }
    }
    rows
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sample_table() -> TerminalTable {
        let mut table = TerminalTable::new(vec![
            TerminalColumn::left_aligned("op"),
            TerminalColumn::right_aligned("p50"),
            TerminalColumn::right_aligned("p99.9").with_hide_priority(2),
            TerminalColumn::right_aligned("max").with_hide_priority(1),
        ]);
        table.add_row(vec!["a_long_operation".into(), "1.5".into(), "20".into(), "300".into()]);
        table.add_row(vec!["日本".into(), "11.5".into()]);
        table
    }

    #[test]
    fn aligns_numbers_right_and_text_left() {
        let plain: Vec<String> = sample_table()
            .render_lines(80)
            .iter()
            .map(|l| anstream::adapter::strip_str(l).to_string())
            .collect();
        assert_eq!(
            plain,
            [
                "op                 p50  p99.9  max",
                "a_long_operation   1.5     20  300",
                "日本              11.5",
            ]
        );
    }

    #[test]
    fn long_message_continues_in_its_column() {
        let mut table = TerminalTable::new(vec![TerminalColumn::left_aligned(""); 3]);
        let message = "can't connect to http://127.0.0.1:19003: Connection refused";
        table.add_row(vec!["network".into(), message.into(), "n1".into()]);
        assert_eq!(
            table.render_lines(53),
            [
                "network  can't connect to http://127.0.0.1:19003:  n1",
                "         Connection refused"
            ]
        );
    }

    #[test]
    fn narrow_terminal_hides_low_priority_columns() {
        let plain = |width| -> Vec<String> {
            sample_table()
                .render_lines(width)
                .iter()
                .map(|l| anstream::adapter::strip_str(l).to_string())
                .collect()
        };
        assert_eq!(plain(30)[1], "a_long_operation   1.5  300");
        assert_eq!(plain(24)[1], "a_long_operation   1.5");
        assert_eq!(plain(16)[1], "a_long_op…   1.5");
    }
}
