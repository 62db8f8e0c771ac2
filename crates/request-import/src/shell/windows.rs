//! Commands of the Windows command prompt and of PowerShell.

use std::iter::Peekable;

use super::{COMMAND_OUTPUT_NAME, ShellCommand, push_variable_marker, unclosed_quote_message};
use crate::placeholders::mark_variable;

/// Reads the backslashes after a first one. Before a quote, each pair is one backslash, and a
/// single one makes the quote a part of the text.
fn read_backslashes(chars: &mut Peekable<impl Iterator<Item = char>>, word: &mut String) {
    let mut count = 1;
    while chars.next_if_eq(&'\\').is_some() {
        count += 1;
    }
    if chars.peek() == Some(&'"') {
        word.extend(std::iter::repeat_n('\\', count / 2));
        if count % 2 == 1 {
            word.extend(chars.next());
        }
    } else {
        word.extend(std::iter::repeat_n('\\', count));
    }
}

/// Splits a line into arguments as Windows programs do. On Windows, the program does that, and not
/// the shell.
fn split_arguments(line: &str) -> Vec<String> {
    let mut args = Vec::new();
    let mut word = None::<String>;
    let mut quoted = false;
    let mut chars = line.chars().peekable();
    while let Some(c) = chars.next() {
        match c {
            '\\' => read_backslashes(&mut chars, word.get_or_insert_default()),
            '"' if quoted && chars.next_if_eq(&'"').is_some() => {
                word.get_or_insert_default().push('"');
            }
            '"' => {
                quoted = !quoted;
                word.get_or_insert_default();
            }
            c if c.is_whitespace() && !quoted => args.extend(word.take()),
            c => word.get_or_insert_default().push(c),
        }
    }
    args.extend(word);
    args
}

/// Parses PowerShell commands. A backtick escapes a character, and a quote within quotes is
/// doubled. `\"` is a quote too, because older versions need it to pass quotes to programs.
pub(super) fn parse_powershell_commands(text: &str) -> Result<Vec<ShellCommand>, String> {
    let mut all = vec![ShellCommand::default()];
    let mut word = None::<String>;
    let text = text.replace('\r', "");
    let mut chars = text.chars().peekable();
    let end = |all: &mut Vec<ShellCommand>, word: &mut Option<String>| {
        if let (Some(word), Some(command)) = (word.take(), all.last_mut()) {
            command.args.push(word);
        }
    };
    while let Some(c) = chars.next() {
        match c {
            '`' => match chars.next() {
                Some('\n') | None => {}
                Some(c) => word.get_or_insert_default().push(c),
            },
            '@' if word.is_none() && starts_here_string(&chars) => {
                let last = format!("\n{}@", chars.next().unwrap_or('\''));
                let mut text = String::new();
                while !text.ends_with(&last) {
                    text.push(chars.next().ok_or_else(|| unclosed_quote_message("@'"))?);
                }
                word = text.strip_suffix(&last).map(|text| text.trim_start().to_string());
            }
            // An apostrophe in the text around the commands.
            '\'' if word.as_ref().is_some_and(|w| w.ends_with(char::is_alphanumeric)) => {
                word.get_or_insert_default().push(c);
            }
            '\'' | '"' => read_powershell_quoted(c, &mut chars, &mut word)?,
            '$' => read_dollar_expansion(&mut chars, &mut word),
            '#' if word.is_none() => while chars.next_if(|c| *c != '\n').is_some() {},
            '\n' | ';' | '|' => {
                end(&mut all, &mut word);
                all.push(ShellCommand::default());
            }
            c if c.is_whitespace() => end(&mut all, &mut word),
            c => word.get_or_insert_default().push(c),
        }
    }
    end(&mut all, &mut word);
    Ok(all)
}

/// Reads up to the closing `quote`. Backticks and variables have a meaning only in double quotes.
fn read_powershell_quoted(
    quote: char,
    chars: &mut Peekable<std::str::Chars<'_>>,
    word: &mut Option<String>,
) -> Result<(), String> {
    let is_double = quote == '"';
    word.get_or_insert_default();
    loop {
        match chars.next() {
            Some(c) if c == quote => match chars.next_if_eq(&quote) {
                Some(_) => word.get_or_insert_default().push(quote),
                None => return Ok(()),
            },
            Some('`') if is_double => word.get_or_insert_default().extend(chars.next()),
            Some('$') if is_double => read_dollar_expansion(chars, word),
            Some('\\') => read_backslashes(chars, word.get_or_insert_default()),
            Some(other) => word.get_or_insert_default().push(other),
            None => return Err(unclosed_quote_message(if is_double { "\"" } else { "'" })),
        }
    }
}

/// Whether `@` begins a here-string.
fn starts_here_string(chars: &Peekable<std::str::Chars<'_>>) -> bool {
    let mut ahead = chars.clone();
    ahead.next_if(|c| matches!(c, '\'' | '"')).is_some() && ahead.next() == Some('\n')
}

/// Reads what follows a `$`: `name`, `env:NAME`, `{name}` or `(…)`.
fn read_dollar_expansion(chars: &mut Peekable<std::str::Chars<'_>>, word: &mut Option<String>) {
    let is_name = |c: &char| c.is_ascii_alphanumeric() || matches!(c, '_' | ':');
    match chars.peek().copied() {
        Some('{') => {
            let name: String =
                std::iter::from_fn(|| chars.next_if(|c| *c != '}')).skip(1).collect();
            chars.next();
            push_variable_marker(word, &name);
        }
        Some('(') => {
            let mut depth = 0;
            for c in chars.by_ref() {
                depth += i32::from(c == '(') - i32::from(c == ')');
                if depth == 0 {
                    break;
                }
            }
            push_variable_marker(word, COMMAND_OUTPUT_NAME);
        }
        Some(c) if c.is_ascii_alphabetic() || c == '_' => {
            let name: String = std::iter::from_fn(|| chars.next_if(is_name)).collect();
            // `$host:8080` is a variable and a port.
            let scoped = ["env:", "script:", "global:"].iter().any(|s| name.starts_with(s));
            match name.split_once(':').filter(|_| !scoped) {
                Some((name, after)) => {
                    push_variable_marker(word, name);
                    let word = word.get_or_insert_default();
                    word.push(':');
                    word.push_str(after);
                }
                None => push_variable_marker(word, &name),
            }
        }
        _ => word.get_or_insert_default().push('$'),
    }
}

/// Parses commands of Windows' command prompt. `^` escapes a character.
pub(super) fn parse_cmd_commands(text: &str) -> Vec<ShellCommand> {
    let mut lines = vec![String::new()];
    let mut quoted = false;
    let text = text.replace('\r', "");
    let mut rest = text.as_str();
    while let Some(c) = rest.chars().next() {
        let Some(line) = lines.last_mut() else { break };
        if let Some(name) = leading_cmd_variable(rest) {
            line.push_str(&mark_variable(name));
            rest = rest.get(name.len() + 2..).unwrap_or_default();
            continue;
        }
        rest = rest.get(c.len_utf8()..).unwrap_or_default();
        match c {
            '^' if !quoted => {
                let mut chars = rest.chars();
                match chars.next() {
                    // The command continues. An empty line after that is a line break in a text.
                    Some('\n') => {
                        if chars.as_str().starts_with('\n') {
                            line.extend(chars.next());
                        }
                    }
                    other => line.extend(other),
                }
                rest = chars.as_str();
            }
            '\n' => {
                quoted = false;
                lines.push(String::new());
            }
            '&' | '|' if !quoted => lines.push(String::new()),
            c => {
                quoted ^= c == '"';
                line.push(c);
            }
        }
    }
    lines
        .iter()
        .map(|line| ShellCommand { args: split_arguments(line), ..ShellCommand::default() })
        .collect()
}

/// The name of the variable with which a text begins: `%NAME%`. Not a part of an encoded address:
/// `%C3%`, `%BCber%20`.
pub(super) fn leading_cmd_variable(text: &str) -> Option<&str> {
    let name = text.strip_prefix('%')?;
    let end = name.bytes().take(64).position(|b| !b.is_ascii_alphanumeric() && b != b'_')?;
    let (name, after) = name.split_at(end);
    let after = after.strip_prefix('%')?;
    let is_code =
        |text: &str| text.len() > 1 && text.bytes().take(2).all(|b| b.is_ascii_hexdigit());
    let is_encoded = is_code(name) && (name.len() == 2 || is_code(after));
    let is_name = name.len() > 1 && !name.starts_with(|c: char| c.is_ascii_digit());
    (is_name && !is_encoded).then_some(name)
}
