//! Terminal output: wrapped prose, tables, and colours that carry a meaning. The wording of results
//! is in the library crates.
//!
//! Invariants: control characters from files never reach the terminal. There are no colours in a
//! pipe or with `NO_COLOR`.

use std::io::{self, Write as _};

use anstyle::{AnsiColor, Style};
use textwrap::Options;
use textwrap::core::display_width;

/// Maximum width of prose: longer lines are hard to read.
const MAX_PROSE_WIDTH: usize = 100;

/// Columns for prose, between 40 and 100; 80 without a terminal.
pub fn prose_width() -> usize {
    textwrap::termwidth().clamp(40, MAX_PROSE_WIDTH)
}

/// Prints text on standard output. A broken pipe (`| head`) is not an error.
pub fn print_stdout(text: &str) -> io::Result<()> {
    let mut out = anstream::stdout().lock();
    match out.write_all(text.as_bytes()).and_then(|()| out.flush()) {
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(()),
        other => other,
    }
}

pub fn print_stderr_line(text: &str) {
    // There is no other place to report an error.
    let _ = writeln!(anstream::stderr().lock(), "{text}");
}

/// Narrower lines would have about one word each.
const MIN_LINE_WIDTH: usize = 20;

/// Text that is wrapped to a terminal's width.
#[derive(Clone, Debug)]
pub struct TerminalTextBuilder {
    width: usize,
    text: String,
}

impl TerminalTextBuilder {
    pub fn new(width: usize) -> TerminalTextBuilder {
        TerminalTextBuilder { width, text: String::new() }
    }

    /// Adds an empty line, unless the text is empty or already ends with one.
    pub fn add_blank_line(&mut self) {
        if !self.text.is_empty() && !self.text.ends_with("\n\n") {
            self.text.push('\n');
        }
    }

    pub fn add_paragraph(&mut self, tone: TerminalTone, text: &str) {
        self.add_with_hanging_indent("", tone, text, tone);
    }

    /// Adds a list item: a short marker, and its text.
    pub fn add_list_item(&mut self, mark: &str, tone: TerminalTone, text: &str) {
        self.add_with_hanging_indent(&format!("{mark} "), tone, text, TerminalTone::Plain);
    }

    fn add_with_hanging_indent(
        &mut self,
        mark: &str,
        mark_tone: TerminalTone,
        text: &str,
        tone: TerminalTone,
    ) {
        let indent = " ".repeat(textwrap::core::display_width(mark));
        let available_width = self.width.saturating_sub(indent.len()).max(MIN_LINE_WIDTH);
        // Lines break only at spaces, so that file names can be copied.
        let options = Options::new(available_width)
            .word_separator(textwrap::WordSeparator::AsciiSpace)
            .word_splitter(textwrap::WordSplitter::NoHyphenation);
        for (i, line) in
            textwrap::wrap(&replace_control_chars_with_spaces(text), options).iter().enumerate()
        {
            let before = if i == 0 { mark_tone.paint(mark) } else { indent.clone() };
            self.text += &format!("{before}{}\n", tone.paint(line));
        }
    }

    pub fn add_table(&mut self, table: &TerminalTable) {
        for line in table.render_lines(self.width) {
            self.text += &line;
            self.text.push('\n');
        }
    }

    /// Without a blank line at its end.
    pub fn into_text(self) -> String {
        self.text.strip_suffix("\n\n").map_or(self.text.clone(), |text| format!("{text}\n"))
    }
}

/// The meaning of a colour. The text always conveys the same meaning without it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum TerminalTone {
    #[default]
    Plain,
    /// For headings.
    Strong,
    /// For less important text.
    Faint,
    Good,
    Warn,
    Bad,
}

impl TerminalTone {
    /// Wraps text in this tone's ANSI style.
    pub fn paint(self, text: &str) -> String {
        let style = match self {
            TerminalTone::Plain => return text.to_string(),
            TerminalTone::Strong => Style::new().bold(),
            TerminalTone::Faint => Style::new().dimmed(),
            TerminalTone::Good => AnsiColor::Green.on_default(),
            TerminalTone::Warn => AnsiColor::Yellow.on_default(),
            TerminalTone::Bad => AnsiColor::Red.on_default().bold(),
        };
        format!("{style}{text}{style:#}")
    }
}

const COLUMN_GAP: usize = 2;
/// A longer header of numbers takes several lines, unless they are as wide.
const MAX_HEADER_WIDTH: usize = 16;
/// A text wraps between its words, unless one is longer than this.
const MAX_WHOLE_WORD_WIDTH: usize = 20;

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

    /// Sets whether its texts stay on one line, however narrow the terminal is.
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

/// A text table, as wide as its content. If the terminal is narrower, the least important columns
/// are hidden. Texts wrap, and are never cut.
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
    fn render_lines(&self, width: usize) -> Vec<String> {
        let mut visible = self.columns_at_full_width();
        hide_columns_to_fit(&mut visible, width);
        self.narrow_text_columns(&mut visible, width);

        let mut rows = Vec::new();
        if self.columns.iter().any(|column| !column.header.is_empty()) {
            rows.extend(self.header_rows(&visible));
        }
        for row in &self.rows {
            rows.extend(wrap_row(row, &visible));
        }
        rows.iter().map(|row| Self::render_row(row, &visible)).collect()
    }

    /// One row per line. All headers end on the last one.
    fn header_rows(&self, visible: &[VisibleColumn<'_>]) -> Vec<Vec<TerminalCell>> {
        let empty = vec![TerminalCell::default(); self.columns.len()];
        let mut rows = Vec::new();
        for &VisibleColumn { index, column, width } in visible {
            let lines = textwrap::wrap(&column.header, width);
            rows.resize(rows.len().max(lines.len()), empty.clone());
            for (cells, line) in rows.iter_mut().zip(lines.iter().rev()) {
                cells[index] = TerminalCell::new(line, TerminalTone::Faint);
            }
        }
        rows.reverse();
        rows
    }

    /// Narrows the widest columns of text until the table fits, or their words would be broken.
    fn narrow_text_columns(&self, visible: &mut [VisibleColumn<'_>], width: usize) {
        let min_widths = Vec::from_iter(visible.iter().map(|shown| self.min_width(shown)));
        for _ in width..total_width(visible) {
            let narrowable =
                visible.iter_mut().zip(&min_widths).filter(|(it, min)| it.width > **min);
            let Some((widest, _)) = narrowable.max_by_key(|(shown, _)| shown.width) else { return };
            widest.width -= 1;
        }
    }

    fn min_width(&self, &VisibleColumn { index, column, width }: &VisibleColumn<'_>) -> usize {
        if !column.is_left_aligned || column.has_whole_texts {
            return width;
        }
        let texts = self.texts_of_column(index).chain([column.header.as_str()]);
        let longest_word = texts.flat_map(|text| text.split(' ')).map(display_width).max();
        indent_of(index).len() + longest_word.unwrap_or(0).min(MAX_WHOLE_WORD_WIDTH)
    }

    fn texts_of_column(&self, index: usize) -> impl Iterator<Item = &str> {
        self.rows.iter().filter_map(move |row| row.get(index)).map(|cell| cell.text.as_str())
    }

    fn columns_at_full_width(&self) -> Vec<VisibleColumn<'_>> {
        let mut visible = Vec::new();
        for (index, column) in self.columns.iter().enumerate() {
            let widest_cell = self.texts_of_column(index).map(display_width).max().unwrap_or(0);
            let whole_width = display_width(&column.header);
            let max_width = if column.is_left_aligned { whole_width } else { MAX_HEADER_WIDTH };
            let header = textwrap::wrap(&column.header, max_width.max(widest_cell));
            let width = header.iter().map(|line| display_width(line)).fold(widest_cell, usize::max);
            visible.push(VisibleColumn { index, column, width });
        }
        visible
    }

    fn render_row(row: &[TerminalCell], visible: &[VisibleColumn<'_>]) -> String {
        let empty = TerminalCell::default();
        let mut cells = Vec::new();
        for &VisibleColumn { index, column, width } in visible {
            let cell = row.get(index).unwrap_or(&empty);
            let padding = " ".repeat(width.saturating_sub(display_width(&cell.text)));
            let painted = cell.tone.paint(&cell.text);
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

/// Tells the further lines of a row's name from the next row.
fn indent_of(column: usize) -> &'static str {
    if column == 0 { "  " } else { "" }
}

/// Splits a row into one row per line.
fn wrap_row(row: &[TerminalCell], visible: &[VisibleColumn<'_>]) -> Vec<Vec<TerminalCell>> {
    let mut rows = vec![row.to_vec()];
    for &VisibleColumn { index, width, .. } in visible {
        let Some(cell) = row.get(index).filter(|cell| display_width(&cell.text) > width) else {
            continue;
        };
        let lines =
            textwrap::wrap(&cell.text, Options::new(width).subsequent_indent(indent_of(index)));
        rows.resize(rows.len().max(lines.len()), vec![TerminalCell::default(); row.len()]);
        for (cells, line) in rows.iter_mut().zip(lines) {
            cells[index] = TerminalCell::new(&line, cell.tone);
        }
    }
    rows
}

/// Replaces control characters, including line breaks, by spaces, and removes bidirectional
/// overrides.
pub fn replace_control_chars_with_spaces(text: &str) -> String {
    let is_bidi_control = |c: &char| matches!(c, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
    text.chars()
        .filter(|c| !is_bidi_control(c))
        .map(|c| if c.is_control() { ' ' } else { c })
        .collect()
}

/// Truncates text to a display width, with an ellipsis.
pub fn truncate_to_width(text: &str, width: usize) -> String {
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

    #[test]
    fn wraps_list_items_with_hanging_indent() {
        let mut sheet = TerminalTextBuilder::new(24);
        sheet.add_blank_line();
        sheet.add_paragraph(TerminalTone::Plain, "A sentence that is longer than a line.");
        sheet.add_blank_line();
        sheet.add_blank_line();
        sheet.add_list_item("-", TerminalTone::Plain, "an item of more than one line");
        assert_eq!(
            sheet.into_text(),
            "A sentence that is\nlonger than a line.\n\n- an item of more than\n  one line\n"
        );
    }

    #[test]
    fn only_a_plain_text_has_no_style() {
        assert_eq!(TerminalTone::Bad.paint("no"), "\x1b[1m\x1b[31mno\x1b[0m");
        assert_eq!(TerminalTone::Plain.paint("yes"), "yes");
    }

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
        assert_eq!(plain(16)[1], "a_long_operation   1.5");
    }

    #[test]
    fn names_of_rows_and_columns_wrap() {
        let mut table = TerminalTable::new(vec![
            TerminalColumn::left_aligned("Metric"),
            TerminalColumn::right_aligned("requests/s after the fault"),
        ]);
        table.add_row(vec!["write p50, began on the leader".into(), "1".into()]);
        table.add_row(vec!["write p50, began on followers".into(), "2".into()]);
        let lines = table.render_lines(34);
        let plain = lines.iter().map(|line| anstream::adapter::strip_str(line).to_string());
        assert_eq!(
            Vec::from_iter(plain),
            [
                "                  requests/s after",
                "Metric                   the fault",
                "write p50, began                 1",
                "  on the leader",
                "write p50, began                 2",
                "  on followers",
            ]
        );
    }

    #[test]
    fn strips_control_and_bidi_characters() {
        assert_eq!(
            replace_control_chars_with_spaces("a\x1b[31mb\r\n\u{202e}c\u{9b}"),
            "a [31mb  c "
        );
    }
}
