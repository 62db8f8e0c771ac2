//! Commands of a POSIX shell, including bash's `$'…'`, `<<<` and `<(…)`.

use std::iter::Peekable;
use std::str::Chars;

use super::{
    COMMAND_OUTPUT_NAME, MAX_NESTING_DEPTH, RANDOM_PLACEHOLDER, ShellCommand, ShellControl,
    generator_for_command, is_curl_program, mark_assignment, push_variable_marker,
    unclosed_quote_message,
};
use crate::placeholders::VARIABLE_START;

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
            command.control = (!piped).then_some(ShellControl::Condition);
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

/// A here-document that begins after this line.
struct PendingHeredoc {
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
    fn read_heredoc_start(&mut self) {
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

    fn read_heredoc_bodies(&mut self) {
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
    fn is_opening_quote(&self, quote: char) -> bool {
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
    fn accepts_typographic_quote(&self) -> bool {
        self.word
            .as_deref()
            .is_none_or(|word| word.starts_with('-') && (word.len() == 2 || word.ends_with('=')))
    }

    fn read_typographic_dash(&mut self) {
        let mut ahead = self.chars.clone();
        let letter = ahead.next().is_some_and(char::is_alphabetic);
        let is_short = letter && ahead.next().is_none_or(char::is_whitespace);
        self.chars.next_if(|c| matches!(c, '-' | '–'));
        self.word = Some(if is_short { "-" } else { "--" }.into());
    }

    /// Whether `<` begins a placeholder such as `<id>`.
    fn is_angle_placeholder(&self) -> bool {
        let mut ahead = self.chars.clone();
        let is_name = |c: &char| c.is_alphanumeric() || "-_ ".contains(*c);
        let name: String = std::iter::from_fn(|| ahead.next_if(is_name)).collect();
        !name.is_empty() && name.trim() == name && ahead.next() == Some('>')
    }

    /// Whether the word has a `(` that is still open.
    fn word_has_open_parenthesis(&self) -> bool {
        let word = self.word.as_deref().unwrap_or_default();
        word.rfind(['(', ')']).is_some_and(|at| word[at..].starts_with('('))
    }

    /// Whether `&` ends a command. In an unquoted URL it probably separates query parameters.
    fn ampersand_ends_command(&mut self) -> bool {
        self.chars.next_if_eq(&'&').is_some()
            || self.chars.peek().is_none_or(|c| c.is_whitespace())
            || !self.word.as_ref().is_some_and(|word| word.contains('?'))
    }

    fn read_quoted(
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
    fn read_typographic_quoted(&mut self) -> Result<(), String> {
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

    fn read_double_quoted(&mut self) -> Result<(), String> {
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

    /// Reads what follows a `$`.
    fn read_dollar_expansion(&mut self) -> Result<(), String> {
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
    fn read_process_substitution(&mut self) -> Result<(), String> {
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
    fn read_backtick_substitution(&mut self) {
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
        if let Some(pointer) = super::polling::find_output_pointer(&inner) {
            inner[0].output_pointer = Some(pointer);
        }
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

    /// Reads the rest of `$'…'`. Its escapes are for bytes and for characters.
    fn read_ansi_c_quoted(&mut self) -> Result<(), String> {
        let mut bytes = Vec::new();
        let mut high_surrogate = None;
        loop {
            let c = match self.chars.next() {
                Some('\'') => break,
                Some('\\') => self.read_ansi_c_escape(&mut bytes, &mut high_surrogate),
                Some(c) => Some(c),
                None => return Err(unclosed_quote_message("$'")),
            };
            if let Some(c) = c {
                bytes.extend(c.encode_utf8(&mut [0; 4]).bytes());
            }
        }
        let word = self.word.get_or_insert_default();
        for chunk in bytes.utf8_chunks() {
            word.push_str(chunk.valid());
            word.extend(chunk.invalid().iter().map(|b| char::from(*b)));
        }
        Ok(())
    }

    /// Reads an escape. Returns its character, or adds its byte to `bytes`. Browsers write a
    /// character above U+FFFF as two escapes; `high_surrogate` is the first of them.
    fn read_ansi_c_escape(
        &mut self,
        bytes: &mut Vec<u8>,
        high_surrogate: &mut Option<u32>,
    ) -> Option<char> {
        let letter = self.chars.next()?;
        let mut digits = |radix: u32, max_digits: usize| {
            let mut code = None;
            for _ in 0..max_digits {
                let Some(c) = self.chars.next_if(|c| c.is_digit(radix)) else { break };
                code = Some(code.unwrap_or(0) * radix + c.to_digit(radix).unwrap_or_default());
            }
            code
        };
        Some(match letter {
            'n' => '\n',
            'r' => '\r',
            't' => '\t',
            'a' => '\u{7}',
            'b' => '\u{8}',
            'e' | 'E' => '\u{1b}',
            'f' => '\u{c}',
            'v' => '\u{b}',
            'x' => {
                bytes.extend(digits(16, 2).and_then(|code| u8::try_from(code).ok()));
                return None;
            }
            '0'..='7' => {
                let first = letter.to_digit(8).unwrap_or_default();
                let code = match (digits(8, 1), digits(8, 1)) {
                    (Some(a), Some(b)) => (first * 8 + a) * 8 + b,
                    (Some(a), None) => first * 8 + a,
                    _ => first,
                };
                bytes.push(code as u8);
                return None;
            }
            'u' | 'U' => {
                let code = digits(16, if letter == 'u' { 4 } else { 8 })?;
                match (high_surrogate.take(), code) {
                    (_, 0xd800..=0xdbff) => {
                        *high_surrogate = Some(code);
                        return None;
                    }
                    (Some(first), 0xdc00..=0xdfff) => {
                        char::from_u32(0x10000 + ((first - 0xd800) << 10) + (code - 0xdc00))?
                    }
                    _ => char::from_u32(code).unwrap_or('\u{fffd}'),
                }
            }
            '\\' | '\'' | '"' | '?' => letter,
            other => {
                bytes.push(b'\\');
                other
            }
        })
    }
}

/// A command's output, if its arguments determine it.
fn predict_command_output(command: &ShellCommand) -> Option<String> {
    let args: Vec<&str> = command.args.iter().map(String::as_str).collect();
    match args.as_slice() {
        _ if let Some(placeholder) = generator_for_command(&args) => Some(placeholder.into()),
        ["cat"] | ["cat", "-"] => command.stdin.clone(),
        ["echo", "-n", rest @ ..] => Some(rest.join(" ")),
        ["echo", "-e", rest @ ..] | ["echo", rest @ ..] => Some(rest.join(" ") + "\n"),
        ["printf", "%s", text] => Some((*text).to_string()),
        ["printf", "%s\\n", text] => Some(format!("{text}\n")),
        ["printf", text] if !text.contains(['%', '\\']) => Some((*text).to_string()),
        _ => None,
    }
}
