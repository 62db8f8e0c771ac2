//! Commands of a POSIX shell, including bash's `$'…'`, `<<<` and `<(…)`.

mod ansi_c;
mod expansion;
mod heredoc;
mod output;
mod prose;
mod quotes;

use std::iter::Peekable;
use std::str::Chars;

use self::heredoc::PendingHeredoc;
use self::output::predict_command_output;
use super::ShellCommand;
use super::curl_program::is_curl_program;

struct PosixParser<'t> {
    chars: Peekable<Chars<'t>>,
    commands: Vec<ShellCommand>,
    word: Option<String>,
    /// Whether a part of `word` is quoted or escaped, so that it is no prose.
    word_has_quotes: bool,
    /// The index of the word “curl” in the last command.
    curl_index: Option<usize>,
    /// The next word is a here-string.
    is_here_string_next: bool,
    pending_heredocs: Vec<PendingHeredoc>,
    /// Open parentheses of subshells.
    open_subshells: u32,
    depth: u32,
}

pub(super) fn parse_posix_commands(text: &str, depth: u32) -> Result<Vec<ShellCommand>, String> {
    let mut shell = PosixParser::new(text.chars().peekable(), depth);
    shell.read_commands(false)?;
    Ok(shell.into_commands())
}

impl<'t> PosixParser<'t> {
    fn new(chars: Peekable<Chars<'t>>, depth: u32) -> PosixParser<'t> {
        PosixParser {
            chars,
            commands: vec![ShellCommand::default()],
            word: None,
            word_has_quotes: false,
            curl_index: None,
            is_here_string_next: false,
            pending_heredocs: Vec::new(),
            open_subshells: 0,
            depth,
        }
    }

    /// The commands, with known output passed along pipes.
    fn into_commands(mut self) -> Vec<ShellCommand> {
        self.end_word();
        let mut before: Option<String> = None;
        for command in &mut self.commands {
            if command.piped && command.stdin.is_none() {
                command.stdin = before.take();
            }
            before = predict_command_output(command);
        }
        self.commands
    }

    fn push_char(&mut self, c: char) {
        self.word.get_or_insert_default().push(c);
    }

    fn end_word(&mut self) {
        self.word_has_quotes = false;
        if let (Some(word), Some(command)) = (self.word.take(), self.commands.last_mut()) {
            if std::mem::take(&mut self.is_here_string_next) {
                command.stdin = Some(word + "\n");
            } else {
                if is_curl_program(&word) {
                    self.curl_index.get_or_insert(command.args.len());
                }
                command.args.push(word);
            }
        }
    }

    fn end_command(&mut self) {
        self.end_word();
        // A command may be in the line after `|`.
        if self.commands.last().is_none_or(|command| !command.args.is_empty()) {
            self.commands.push(ShellCommand::default());
            self.curl_index = None;
        }
    }

    /// Reads commands, up to the `)` that ends them if they are `nested`.
    fn read_commands(&mut self, nested: bool) -> Result<(), String> {
        while let Some(c) = self.chars.next() {
            let begins = self.word.is_none();
            match c {
                '\\' => self.read_backslash_escape(),
                '\'' if self.is_opening_quote(c) => self.read_quoted(|c| c == '\'', "'")?,
                '"' if self.is_opening_quote(c) => self.read_double_quoted()?,
                // Word processors replace quotes and dashes.
                '“' | '”' | '„' if self.accepts_typographic_quote() => {
                    self.read_quoted(|c| matches!(c, '“' | '”'), "”")?;
                }
                '‘' | '’' | '‚' if self.accepts_typographic_quote() => {
                    self.read_typographic_quoted()?;
                }
                '–' | '—' | '−' if begins => self.read_typographic_dash(),
                '$' => self.read_dollar_expansion()?,
                '`' => self.read_backtick_substitution(),
                '#' if begins => while self.chars.next_if(|c| *c != '\n').is_some() {},
                '(' if begins => {
                    self.open_subshells += 1;
                    self.end_command();
                }
                // `/Items(7)` has both in one word.
                ')' if !self.word_has_open_parenthesis() => {
                    if nested && self.open_subshells == 0 {
                        return Ok(());
                    }
                    self.open_subshells = self.open_subshells.saturating_sub(1);
                    self.end_command();
                }
                '<' if self.chars.next_if_eq(&'<').is_some() => self.read_heredoc_start(),
                '<' if self.chars.next_if_eq(&'(').is_some() => self.read_process_substitution()?,
                '<' if !begins && self.is_angle_placeholder() => {
                    self.push_char(c);
                    while let Some(c) = self.chars.next_if(|c| *c != '>') {
                        self.push_char(c);
                    }
                }
                '>' if self.word.as_ref().is_some_and(|word| word.contains('<')) => {
                    self.push_char(c);
                }
                '>' | '<' => self.skip_redirection(),
                '\n' => {
                    self.end_command();
                    self.read_heredoc_bodies();
                }
                ';' => self.end_command(),
                '|' => self.read_pipe(),
                '&' if self.ampersand_ends_command() => self.end_command(),
                c if c.is_whitespace() => self.end_word(),
                c => self.push_char(c),
            }
            self.word_has_quotes |=
                self.curl_index.is_some() && self.word.is_some() && "\\'\"$".contains(c);
        }
        Ok(())
    }

    /// Reads the rest of `|`, `|&` or `||`.
    fn read_pipe(&mut self) {
        let piped = self.chars.next_if_eq(&'|').is_none();
        self.chars.next_if_eq(&'&');
        self.end_command();
        if let Some(command) = self.commands.last_mut() {
            command.piped = piped;
        }
    }

    /// Reads what follows a backslash outside of quotes.
    fn read_backslash_escape(&mut self) {
        let mut ahead = self.chars.clone();
        while ahead.next_if(|c| c.is_whitespace() && *c != '\n').is_some() {}
        match ahead.next() {
            // The command continues, even if the line ends in spaces.
            Some('\n') | None => self.chars = ahead,
            Some(_) => {
                if let Some(c) = self.chars.next() {
                    self.push_char(c);
                }
            }
        }
    }

    /// Skips a redirection to or from a file, also `2>` and `>>`. It does not affect the request.
    fn skip_redirection(&mut self) {
        if self.word.as_ref().is_some_and(|word| word.bytes().all(|b| b.is_ascii_digit())) {
            self.word = None;
        }
        self.end_word();
        while self.chars.next_if(|c| matches!(c, '>' | '&' | ' ')).is_some() {}
        let quote = self.chars.next_if(|c| matches!(c, '\'' | '"'));
        let ends = |c: &char| match quote {
            Some(quote) => *c == quote || *c == '\n',
            None => c.is_whitespace() || ";|)".contains(*c),
        };
        while self.chars.next_if(|c| !ends(c)).is_some() {}
        if let Some(quote) = quote {
            self.chars.next_if_eq(&quote);
        }
    }
}
