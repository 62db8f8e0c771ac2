//! Detects the shell that pasted commands were written for.

use super::cmd::leading_cmd_variable;

/// The shells, whose quoting rules differ.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ShellKind {
    Posix,
    Cmd,
    PowerShell,
}

/// Detects the shell that a text was written for. Quoted text may contain any character, so only
/// patterns that are unique to one shell count.
pub(super) fn detect_shell(text: &str) -> ShellKind {
    let has = |parts: &[&str]| parts.iter().any(|part| text.contains(part));
    let ends = |sign: &str| {
        text.lines().any(|line| {
            // After ``NAME=`command``, a backquote ends a POSIX substitution.
            let before =
                line.trim_end().strip_suffix(sign).filter(|text| !is_backquoted_assignment(text));
            before.is_some_and(|before| before.is_empty() || before.ends_with([' ', '\t', '"']))
        })
    };
    let begins = |start: &str| text.lines().any(|line| line.trim_start().starts_with(start));
    let has_single_quotes = has(&[" '", "='"]);

    let has_cmd_escapes = ends("^") || has(&["curl ^\"", " ^\"^", "^\\^\""]);
    let has_powershell_syntax =
        ends("`") || begins("PS ") || has(&["@'\n", "@\"\n", "@'\r\n", "@\"\r\n", "{`\"", "[`\""]);
    let has_posix_syntax = ends("\\") || has(&["$'"]);
    // These signs are weaker, so they count only without the others.
    let suggests_powershell = has(&["curl.exe"]) && (has_single_quotes || has(&["`\"", "$env:"]));
    let suggests_cmd = || {
        has(&["\"{\"\"", "\"[\"\"", "\"[{\"\"", "^&", "^%"])
            || has_windows_path(text)
            || has_cmd_variable(text)
    };

    if has_cmd_escapes {
        ShellKind::Cmd
    } else if has_powershell_syntax {
        ShellKind::PowerShell
    } else if has_posix_syntax {
        ShellKind::Posix
    } else if suggests_powershell {
        ShellKind::PowerShell
    } else if !has_single_quotes && suggests_cmd() {
        ShellKind::Cmd
    } else {
        ShellKind::Posix
    }
}

fn has_cmd_variable(text: &str) -> bool {
    text.match_indices('%').any(|(at, _)| leading_cmd_variable(&text[at..]).is_some())
}

/// A note if the text is not read as that of a POSIX shell.
pub(crate) fn describe_unusual_shell(text: &str) -> Option<&'static str> {
    match detect_shell(text) {
        ShellKind::Posix => None,
        ShellKind::Cmd => Some(
            "The commands were read as those of cmd. In that format, browsers change backslashes, \
             line breaks and non-ASCII text: prefer “Copy as cURL (bash)”.",
        ),
        ShellKind::PowerShell => Some("The commands were read as those of PowerShell."),
    }
}

fn is_backquoted_assignment(text: &str) -> bool {
    text.matches('`').count() == 1 && text.contains("=`")
}

/// Whether a text contains a Windows path: `C:\Users`.
fn has_windows_path(text: &str) -> bool {
    text.match_indices(":\\").any(|(at, sign)| {
        let mut before = text[..at].chars().rev();
        let after = text[at + sign.len()..].chars().next();
        before.next().is_some_and(|c| c.is_ascii_uppercase())
            && before.next().is_none_or(char::is_whitespace)
            && after.is_none_or(|c| c.is_alphanumeric() || c == '>')
    })
}
