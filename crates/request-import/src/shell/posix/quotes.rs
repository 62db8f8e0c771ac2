//! Quoted strings.

use super::PosixParser;
use crate::shell::unclosed_quote_message;

impl PosixParser<'_> {
    pub(super) fn read_quoted(
        &mut self,
        is_closing_quote: impl Fn(char) -> bool,
        quote: &str,
    ) -> Result<(), String> {
        self.word.get_or_insert_default();
        loop {
            match self.chars.next() {
                Some(c) if is_closing_quote(c) => return Ok(()),
                Some(c) => self.push_char(c),
                None => return Err(unclosed_quote_message(quote)),
            }
        }
    }

    /// Reads `‘…’`, in which an apostrophe may look like the closing quote.
    pub(super) fn read_typographic_quoted(&mut self) -> Result<(), String> {
        self.word.get_or_insert_default();
        loop {
            match self.chars.next() {
                Some('’' | '‘')
                    if self.chars.peek().is_none_or(|c| c.is_whitespace() || *c == ';') =>
                {
                    return Ok(());
                }
                Some(c) => self.push_char(c),
                None => return Err(unclosed_quote_message("’")),
            }
        }
    }

    pub(super) fn read_double_quoted(&mut self) -> Result<(), String> {
        self.word.get_or_insert_default();
        loop {
            match self.chars.next() {
                Some('"') => return Ok(()),
                Some('\\') => match self.chars.next() {
                    Some('\n') | None => {}
                    Some(c) => {
                        if !['"', '\\', '$', '`'].contains(&c) {
                            self.push_char('\\');
                        }
                        self.push_char(c);
                    }
                },
                Some('$') if self.chars.peek() != Some(&'\'') => self.read_dollar_expansion()?,
                Some('`') => self.read_backtick_substitution(),
                Some(c) => self.push_char(c),
                None => return Err(unclosed_quote_message("\"")),
            }
        }
    }
}
