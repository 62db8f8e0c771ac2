//! Here-documents (`<<END`) and here-strings (`<<<`), which supply a command's standard input.

use super::PosixParser;

/// A here-document that begins after this line.
pub(super) struct PendingHeredoc {
    /// The index of its command.
    command: usize,
    delimiter: String,
    /// Whether tabs at the beginning of its lines are removed.
    strip_tabs: bool,
    /// Whether variables in it are replaced.
    has_variables: bool,
}

impl PosixParser<'_> {
    /// Reads what follows `<<`: a here-document's delimiter, or a here-string.
    pub(super) fn read_heredoc_start(&mut self) {
        self.end_word();
        if self.chars.next_if_eq(&'<').is_some() {
            while self.chars.next_if_eq(&' ').is_some() {}
            self.is_here_string_next = true;
            return;
        }
        let strip_tabs = self.chars.next_if_eq(&'-').is_some();
        while self.chars.next_if_eq(&' ').is_some() {}
        let quote = self.chars.next_if(|c| matches!(c, '\'' | '"' | '\\'));
        let is_name = |c: &char| match quote {
            Some(quote) if quote != '\\' => *c != quote && *c != '\n',
            _ => !c.is_whitespace() && !";|>&)".contains(*c),
        };
        let delimiter: String = std::iter::from_fn(|| self.chars.next_if(is_name)).collect();
        if let Some(quote) = quote {
            self.chars.next_if_eq(&quote);
        }
        let command = self.commands.len() - 1;
        self.pending_heredocs.push(PendingHeredoc {
            command,
            delimiter,
            strip_tabs,
            has_variables: quote.is_none(),
        });
    }

    pub(super) fn read_heredoc_bodies(&mut self) {
        for PendingHeredoc { command, delimiter, strip_tabs, has_variables } in
            std::mem::take(&mut self.pending_heredocs)
        {
            let mut text = String::new();
            while self.chars.peek().is_some() {
                let line: String =
                    std::iter::from_fn(|| self.chars.next_if(|c| *c != '\n')).collect();
                self.chars.next();
                let line = line.trim_end_matches('\r');
                if line.trim() == delimiter {
                    break;
                }
                text.push_str(if strip_tabs { line.trim_start_matches('\t') } else { line });
                text.push('\n');
            }
            let text = if has_variables { self.expand_heredoc(&text) } else { text };
            if let Some(command) = self.commands.get_mut(command) {
                command.stdin = Some(text);
            }
        }
    }

    /// A here-document's text with its variables replaced by markers.
    fn expand_heredoc(&self, text: &str) -> String {
        let mut inner = PosixParser::new(text.chars().peekable(), self.depth + 1);
        while let Some(c) = inner.chars.next() {
            let next = inner.chars.peek().copied();
            match (c, next) {
                ('\\', Some('\n')) => drop(inner.chars.next()),
                ('\\', Some('$' | '`' | '\\')) => {
                    inner.chars.next();
                    inner.word.get_or_insert_default().extend(next);
                }
                ('$', Some(next)) if next != '\'' => {
                    if inner.read_dollar_expansion().is_err() {
                        return text.to_string();
                    }
                }
                _ => inner.push_char(c),
            }
        }
        inner.word.unwrap_or_default()
    }
}
