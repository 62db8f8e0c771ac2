//! A text that is built part by part: sentences, lists, tables.

use textwrap::Options;

use super::table::Table;
use super::tone::{Tone, clean};

/// A text for a terminal of a certain width.
#[derive(Clone, Debug)]
pub struct Sheet {
    width: usize,
    text: String,
}

impl Sheet {
    pub fn new(width: usize) -> Sheet {
        Sheet { width, text: String::new() }
    }

    /// Adds an empty line, unless the text is empty or already ends with one.
    pub fn gap(&mut self) {
        if !self.text.is_empty() && !self.text.ends_with("\n\n") {
            self.text.push('\n');
        }
    }

    /// Adds one or more sentences.
    pub fn say(&mut self, tone: Tone, text: &str) {
        self.hang("", tone, text, tone);
    }

    /// Adds an item of a list: a short mark, and its text.
    pub fn item(&mut self, mark: &str, tone: Tone, text: &str) {
        self.hang(&format!("{mark} "), tone, text, Tone::Plain);
    }

    fn hang(&mut self, mark: &str, mark_tone: Tone, text: &str, tone: Tone) {
        let indent = " ".repeat(textwrap::core::display_width(mark));
        let room = self.width.saturating_sub(indent.len()).max(20);
        // Lines break only at spaces, so that file names can be copied.
        let options = Options::new(room)
            .word_separator(textwrap::WordSeparator::AsciiSpace)
            .word_splitter(textwrap::WordSplitter::NoHyphenation);
        for (i, line) in textwrap::wrap(&clean(text), options).iter().enumerate() {
            let before = if i == 0 { mark_tone.paint(mark) } else { indent.clone() };
            self.text += &format!("{before}{}\n", tone.paint(line));
        }
    }

    pub fn table(&mut self, table: &Table) {
        for line in table.lines(self.width) {
            self.text += &line;
            self.text.push('\n');
        }
    }

    pub fn text(self) -> String {
        self.text
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn items_hang_beside_their_marks() {
        let mut sheet = Sheet::new(24);
        sheet.gap();
        sheet.say(Tone::Plain, "A sentence that is longer than a line.");
        sheet.gap();
        sheet.gap();
        sheet.item("-", Tone::Plain, "an item of more than one line");
        assert_eq!(
            sheet.text(),
            "A sentence that is\nlonger than a line.\n\n- an item of more than\n  one line\n"
        );
    }
}
