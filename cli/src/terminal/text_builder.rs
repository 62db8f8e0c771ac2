//! Builds terminal output from paragraphs, lists and tables.

use textwrap::Options;

use super::control_chars::replace_control_chars_with_spaces;
use super::table::TerminalTable;
use super::tone::TerminalTone;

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
}
