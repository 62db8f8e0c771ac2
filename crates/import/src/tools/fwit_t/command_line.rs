//! Reads the command line that started fwit-t.

/// A command line that runs the tool, from its name on: the part before may contain secrets.
pub(super) fn find_command_line(line: &str) -> Option<&str> {
    let mut rest = line;
    while let Some(at) = rest.find("fwit-t") {
        let before = rest.get(..at)?;
        let here = rest.get(at..)?;
        let after = here.get("fwit-t".len()..)?;
        let flag = |text: &str| {
            let letters = text.trim_start_matches('-');
            text.starts_with('-') && letters.starts_with(|c: char| c.is_ascii_lowercase())
        };
        let called = before.ends_with('/');
        let alone = before.is_empty() || before.ends_with([' ', '/']);
        let flags = after.starts_with(' ') && flag(after.trim_start());
        if alone && (flags || (called && after.trim().is_empty())) {
            return Some(here.trim_end_matches(['`', ' ']));
        }
        rest = after;
    }
    None
}

/// The value of a flag of a command line: `--name value`, `-name=value`.
pub fn flag_value<'a>(command: &'a str, name: &str) -> Option<&'a str> {
    let mut args = command.split_whitespace();
    while let Some(word) = args.next() {
        let Some(bare) = word.strip_prefix('-').map(|w| w.strip_prefix('-').unwrap_or(w)) else {
            continue;
        };
        match bare.split_once('=') {
            Some((key, value)) if key == name => return Some(value),
            None if bare == name => return args.next(),
            _ => {}
        }
    }
    None
}
