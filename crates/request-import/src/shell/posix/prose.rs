//! Reads characters as their author meant them, where a shell would not: commands are often pasted
//! from documents, with the prose around them.

use super::PosixParser;
use crate::variable_markers::VARIABLE_START;

impl PosixParser<'_> {
    /// Whether the last words are a curl command, or the beginning of one.
    fn is_in_curl_command(&self) -> bool {
        let args = self.commands.last().map(|command| command.args.as_slice()).unwrap_or_default();
        self.curl_index.is_some_and(|at| {
            let next = args.get(at + 1).or(self.word.as_ref());
            next.is_none_or(|next| {
                next.starts_with(['-', VARIABLE_START]) || next.contains(['.', ':', '/'])
            })
        })
    }

    /// Whether a quote character opens a quoted string. In the prose around commands it may be an
    /// apostrophe.
    pub(super) fn is_opening_quote(&self, quote: char) -> bool {
        let word = self.word.as_deref().unwrap_or_default();
        let next = self.chars.clone().next().is_some_and(char::is_alphabetic);
        let args = self.commands.last().map(|command| command.args.as_slice()).unwrap_or_default();
        let is_value =
            self.curl_index.is_some() && args.last().is_some_and(|word| word.starts_with('-'));
        let may_be_apostrophe = quote == '\''
            && !self.word_has_quotes
            && !is_value
            && !word.contains('=')
            && (word.is_empty() || !"https".starts_with(word));
        if may_be_apostrophe && next && !word.is_empty() && word.chars().all(char::is_alphabetic) {
            return false;
        }
        if self.is_in_curl_command() {
            return true;
        }
        if may_be_apostrophe && word.ends_with(char::is_alphanumeric) {
            return false;
        }
        let mut text = String::new();
        let mut chars = self.chars.clone();
        let closed = loop {
            match chars.next() {
                Some(c) if c == quote => break true,
                Some(c) => text.push(c),
                None => break false,
            }
        };
        // `sh -c '…'` has commands of several lines in quotes.
        let is_script =
            args.last().is_some_and(|word| word.starts_with('-') && word.ends_with('c'));
        closed && (is_script || !text.contains('\n') || !text.contains("curl"))
    }

    /// Whether a typographic quote here stands for a plain one.
    pub(super) fn accepts_typographic_quote(&self) -> bool {
        self.word
            .as_deref()
            .is_none_or(|word| word.starts_with('-') && (word.len() == 2 || word.ends_with('=')))
    }

    pub(super) fn read_typographic_dash(&mut self) {
        let mut ahead = self.chars.clone();
        let letter = ahead.next().is_some_and(char::is_alphabetic);
        let is_short = letter && ahead.next().is_none_or(char::is_whitespace);
        self.chars.next_if(|c| matches!(c, '-' | '–'));
        self.word = Some(if is_short { "-" } else { "--" }.into());
    }

    /// Whether `<` begins a placeholder such as `<id>`.
    pub(super) fn is_angle_placeholder(&self) -> bool {
        let mut ahead = self.chars.clone();
        let is_name = |c: &char| c.is_alphanumeric() || "-_ ".contains(*c);
        let name: String = std::iter::from_fn(|| ahead.next_if(is_name)).collect();
        !name.is_empty() && name.trim() == name && ahead.next() == Some('>')
    }

    /// Whether the word has a `(` that is still open.
    pub(super) fn word_has_open_parenthesis(&self) -> bool {
        let word = self.word.as_deref().unwrap_or_default();
        word.rfind(['(', ')']).is_some_and(|at| word[at..].starts_with('('))
    }

    /// Whether `&` ends a command. In an unquoted URL it probably separates query parameters.
    pub(super) fn ampersand_ends_command(&mut self) -> bool {
        self.chars.next_if_eq(&'&').is_some()
            || self.chars.peek().is_none_or(|c| c.is_whitespace())
            || !self.word.as_ref().is_some_and(|word| word.contains('?'))
    }
}
