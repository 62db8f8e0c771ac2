//! Splits a command line into arguments. On Windows, the program does that, and not the shell.

use std::iter::Peekable;

/// Reads the backslashes after a first one. Before a quote, each pair is one backslash, and a
/// single one makes the quote a part of the text.
pub(super) fn read_backslashes(
    chars: &mut Peekable<impl Iterator<Item = char>>,
    word: &mut String,
) {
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

/// Splits a line into arguments as Windows programs do.
pub(super) fn split_arguments(line: &str) -> Vec<String> {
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
