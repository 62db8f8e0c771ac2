//! A table of texts, as wide as its content. If the terminal is narrower, the least important
//! columns are dropped.

use textwrap::core::display_width;

use super::tone::{Tone, clean};

/// Space between two columns.
const GAP: usize = 2;
/// Minimum width of a shortened name.
const NAME_MIN: usize = 8;

#[derive(Clone, Debug)]
pub struct Column {
    head: String,
    left: bool,
    spare: u8,
}

impl Column {
    /// A column of figures, aligned right.
    pub fn of_figures(head: &str) -> Column {
        Column { head: clean(head), left: false, spare: 0 }
    }

    /// A column of words, aligned left.
    pub fn of_words(head: &str) -> Column {
        Column { left: true, ..Column::of_figures(head) }
    }

    /// Sets when a narrow terminal drops the column: the highest number goes first, 0 never.
    pub fn spare(self, spare: u8) -> Column {
        Column { spare, ..self }
    }
}

#[derive(Clone, Debug, Default)]
pub struct Cell {
    text: String,
    tone: Tone,
}

impl Cell {
    pub fn new(text: &str, tone: Tone) -> Cell {
        Cell { text: clean(text), tone }
    }
}

impl From<&str> for Cell {
    fn from(text: &str) -> Cell {
        Cell::new(text, Tone::Plain)
    }
}

impl From<String> for Cell {
    fn from(text: String) -> Cell {
        Cell::new(&text, Tone::Plain)
    }
}

#[derive(Clone, Debug)]
pub struct Table {
    columns: Vec<Column>,
    rows: Vec<Vec<Cell>>,
}

impl Table {
    pub fn new(columns: Vec<Column>) -> Table {
        Table { columns, rows: Vec::new() }
    }

    /// Adds a row with one cell per column.
    pub fn row(&mut self, cells: Vec<Cell>) {
        self.rows.push(cells);
    }

    /// Its lines, no wider than `width` where that is possible.
    pub fn lines(&self, width: usize) -> Vec<String> {
        let width_of = |i: usize| {
            let cells = self.rows.iter().filter_map(|row| row.get(i));
            let head = self.columns.get(i).map_or("", |c| c.head.as_str());
            cells.map(|c| c.text.as_str()).chain([head]).map(display_width).max().unwrap_or(0)
        };
        let mut shown: Vec<(usize, usize)> =
            (0..self.columns.len()).map(|i| (i, width_of(i))).collect();
        let total = |shown: &[(usize, usize)]| {
            shown.iter().map(|(_, w)| w + GAP).sum::<usize>().max(GAP) - GAP
        };
        let spare = |i: usize| self.columns.get(i).map_or(0, |c| c.spare);
        while total(&shown) > width {
            let Some(least) = shown.iter().map(|(i, _)| spare(*i)).max().filter(|s| *s > 0) else {
                break;
            };
            shown.retain(|(i, _)| spare(*i) != least);
        }
        // If the table is still too wide, the widest column of words is shortened.
        let over = total(&shown).saturating_sub(width);
        let words = shown.iter_mut().filter(|(i, _)| self.columns.get(*i).is_some_and(|c| c.left));
        if let Some((_, widest)) = words.max_by_key(|(_, w)| *w) {
            *widest = widest.saturating_sub(over).max(NAME_MIN.min(*widest));
        }
        let heads: Vec<Cell> =
            self.columns.iter().map(|c| Cell::new(&c.head, Tone::Faint)).collect();
        let has_heads = self.columns.iter().any(|c| !c.head.is_empty());
        let rows = has_heads.then_some(&heads).into_iter().chain(&self.rows);
        rows.map(|row| self.line(row, &shown)).collect()
    }

    fn line(&self, row: &[Cell], shown: &[(usize, usize)]) -> String {
        let mut line = String::new();
        for (place, (i, width)) in shown.iter().enumerate() {
            let empty = Cell::default();
            let cell = row.get(*i).unwrap_or(&empty);
            let text = cut(&cell.text, *width);
            let room = " ".repeat(width.saturating_sub(display_width(&text)));
            let gap = " ".repeat(if place == 0 { 0 } else { GAP });
            let painted = cell.tone.paint(&text);
            let left = self.columns.get(*i).is_some_and(|c| c.left);
            let last = place + 1 == shown.len();
            line += &match (left, last) {
                (true, true) => format!("{gap}{painted}"),
                (true, false) => format!("{gap}{painted}{room}"),
                (false, _) => format!("{gap}{room}{painted}"),
            };
        }
        line.trim_end().to_string()
    }
}

/// Shortens a text to a width.
pub fn cut(text: &str, width: usize) -> String {
    if display_width(text) <= width {
        return text.to_string();
    }
    let mut out = String::new();
    for c in text.chars() {
        out.push(c);
        if display_width(&out) >= width {
            out.pop();
            break;
        }
    }
    out + "…"
}

#[cfg(test)]
mod tests {
    use super::*;

    fn table() -> Table {
        let mut table = Table::new(vec![
            Column::of_words("op"),
            Column::of_figures("p50"),
            Column::of_figures("p99.9").spare(2),
            Column::of_figures("max").spare(1),
        ]);
        table.row(vec!["a_long_operation".into(), "1.5".into(), "20".into(), "300".into()]);
        table.row(vec!["日本".into(), "11.5".into()]);
        table
    }

    #[test]
    fn figures_end_and_words_begin_under_each_other() {
        let plain: Vec<String> =
            table().lines(80).iter().map(|l| anstream::adapter::strip_str(l).to_string()).collect();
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
    fn a_narrow_terminal_has_what_matters_most() {
        let plain = |width| -> Vec<String> {
            table()
                .lines(width)
                .iter()
                .map(|l| anstream::adapter::strip_str(l).to_string())
                .collect()
        };
        assert_eq!(plain(30)[1], "a_long_operation   1.5  300");
        assert_eq!(plain(24)[1], "a_long_operation   1.5");
        assert_eq!(plain(16)[1], "a_long_op…   1.5");
    }
}
