//! Expansions: `$NAME`, `$(…)`, `<(…)` and backquotes.

use super::output::predict_command_output;
use super::{PosixParser, parse_posix_commands};
use crate::shell::assignment::mark_assignment;
use crate::shell::generators::RANDOM_PLACEHOLDER;
use crate::shell::{COMMAND_OUTPUT_NAME, MAX_NESTING_DEPTH, ShellCommand, push_variable_marker};

impl PosixParser<'_> {
    /// Reads what follows a `$`.
    pub(super) fn read_dollar_expansion(&mut self) -> Result<(), String> {
        match self.chars.peek().copied() {
            Some('\'') => {
                self.chars.next();
                return self.read_ansi_c_quoted();
            }
            Some('{') => {
                let name: String =
                    std::iter::from_fn(|| self.chars.next_if(|c| *c != '}')).skip(1).collect();
                self.chars.next();
                let end = name.find(|c: char| !c.is_alphanumeric() && c != '_');
                let (variable, rest) = name.split_at(end.unwrap_or(name.len()));
                // `${NAME:-default}`
                let default = rest.strip_prefix(':').unwrap_or(rest).strip_prefix(['-', '=']);
                match default.filter(|text| !text.is_empty() && !text.contains('$')) {
                    // No shell accepts `${int(1,9)}` or `${users.name}`, so it is one of fwit's
                    // placeholders.
                    None if rest.starts_with(['(', '.', '|']) => {
                        self.word.get_or_insert_default().push_str(&format!("${{{name}}}"));
                    }
                    Some(text) => self.word.get_or_insert_default().push_str(text),
                    None => self.push_variable(variable),
                }
            }
            Some('(') => {
                self.chars.next();
                match self.read_command_substitution()? {
                    Some(text) => {
                        let word = self.word.get_or_insert_default();
                        word.push_str(text.trim_end_matches('\n'));
                    }
                    None => push_variable_marker(&mut self.word, COMMAND_OUTPUT_NAME),
                }
            }
            Some(c) if c.is_ascii_alphabetic() || c == '_' => {
                let is_name = |c: &char| c.is_ascii_alphanumeric() || *c == '_';
                let name: String = std::iter::from_fn(|| self.chars.next_if(is_name)).collect();
                self.push_variable(&name);
            }
            Some(c) if c.is_ascii_digit() || c == '@' || c == '*' => {
                self.chars.next();
                push_variable_marker(&mut self.word, &c.to_string());
            }
            _ => self.push_char('$'),
        }
        Ok(())
    }

    fn push_variable(&mut self, name: &str) {
        match name {
            "RANDOM" => self.word.get_or_insert_default().push_str(RANDOM_PLACEHOLDER),
            _ => push_variable_marker(&mut self.word, name),
        }
    }

    /// Reads the rest of `<(…)`.
    pub(super) fn read_process_substitution(&mut self) -> Result<(), String> {
        // The command reads this as a file.
        let text = self.read_command_substitution()?;
        if let (Some(text), Some(command)) = (text, self.commands.last_mut()) {
            command.stdin = Some(text);
            self.push_char('-');
        } else {
            push_variable_marker(&mut self.word, COMMAND_OUTPUT_NAME);
        }
        Ok(())
    }

    /// Reads the commands up to `)`. Returns their output, if it is known.
    fn read_command_substitution(&mut self) -> Result<Option<String>, String> {
        let mut inner = PosixParser::new(self.chars.clone(), self.depth + 1);
        if self.depth < MAX_NESTING_DEPTH {
            inner.read_commands(true)?;
        } else {
            while inner.chars.next().is_some_and(|c| c != ')') {}
        }
        self.chars = inner.chars.clone();
        Ok(self.record_substitution(inner.into_commands()))
    }

    /// Reads `` `…` ``.
    pub(super) fn read_backtick_substitution(&mut self) {
        let text: String = std::iter::from_fn(|| self.chars.next_if(|c| *c != '`')).collect();
        self.chars.next();
        if text.trim_start().starts_with('#') {
            return;
        }
        let inner = if self.depth < MAX_NESTING_DEPTH {
            parse_posix_commands(&text, self.depth + 1)
        } else {
            Ok(Vec::new())
        };
        match self.record_substitution(inner.unwrap_or_default()) {
            Some(text) => self.word.get_or_insert_default().push_str(text.trim_end_matches('\n')),
            None => push_variable_marker(&mut self.word, COMMAND_OUTPUT_NAME),
        }
    }

    /// Records the commands of a substitution. Returns their output, if it is known.
    fn record_substitution(&mut self, mut inner: Vec<ShellCommand>) -> Option<String> {
        inner.retain(|command| !command.args.is_empty());
        // `uuidgen | tr A-Z a-z` only changes the case.
        let is_simple = inner.len() == 1
            || matches!(&inner[..], [a, b] if a.args[0] == "uuidgen" && b.args[0] == "tr");
        let text = inner.first().and_then(predict_command_output).filter(|_| is_simple);
        mark_assignment(self.word.as_deref(), &mut inner);
        inner.retain(|command| {
            command.assignment.is_some()
                || !command.substitutions.is_empty()
                || command.args.iter().any(|word| word.contains("curl"))
        });
        if let Some(command) = self.commands.last_mut() {
            command.substitutions.append(&mut inner);
        }
        text
    }
}
