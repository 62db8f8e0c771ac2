//! Splits pasted commands into shell words, for a POSIX shell, the Windows command prompt, or
//! PowerShell.
//!
//! No command is run. A variable, or a command in `$(…)`, is replaced by its name between two
//! variable markers. The tests of `curl` also cover this module.

mod assignment;
mod generators;
mod posix;
mod windows;

use fwit_plan::protocol::file::CaptureSpec;

use super::{VARIABLE_END, VARIABLE_MARKERS, VARIABLE_START};
pub(super) use generators::{explain_generators, is_generator};

/// Maximum depth of nested commands.
const MAX_NESTING_DEPTH: u32 = 6;

/// A command: its arguments, including the program, and its standard input.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct ShellCommand {
    pub args: Vec<String>,
    pub stdin: Option<String>,
    /// The command substitutions in its arguments: `$(…)`.
    substitutions: Vec<ShellCommand>,
    /// Whether it reads the previous command's output.
    piped: bool,
    /// The variable that gets its output.
    pub assignment: Option<OutputAssignment>,
}

/// `TOKEN=$(curl … | jq -r .token)`, or `TOKEN=$(echo "$RESPONSE" | jq -r .token)`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct OutputAssignment {
    pub variable: String,
    /// The JSON pointer that equals the filter: empty without a filter, `None` if it is unknown.
    pub pointer: Option<String>,
    /// The header of the response that it filters, if any.
    pub header: Option<String>,
    /// The same for a cookie.
    pub cookie: Option<String>,
    /// The variable that has the response, if the command is not curl.
    pub source: Option<String>,
    /// A place that only a flow can use: a pattern, or a cookie in curl's file of cookies.
    pub for_flow: Option<CaptureSpec>,
}

/// The variable name that stands for a command's unknown output.
pub(super) const COMMAND_OUTPUT_NAME: &str = "…";

/// The shells, whose quoting rules differ.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ShellKind {
    Posix,
    Cmd,
    PowerShell,
}

/// All commands in a text.
///
/// # Errors
/// A quote is not closed. The error is a full sentence.
pub(super) fn parse_shell_commands(text: &str) -> Result<Vec<ShellCommand>, String> {
    // Only this module may insert variable markers.
    let text = text.replace(VARIABLE_MARKERS, "");
    let kind = detect_shell(&text);
    let text = strip_prompts(&text);
    let found = match kind {
        ShellKind::Posix => posix::parse_posix_commands(&text, 0)?,
        ShellKind::Cmd => windows::parse_cmd_commands(&text),
        ShellKind::PowerShell => windows::parse_powershell_commands(&text)?,
    };
    let mut all = Vec::new();
    flatten_nested_commands(found, 0, &mut all);
    Ok(all)
}

/// A note if the text is not read as that of a POSIX shell.
pub(super) fn describe_unusual_shell(text: &str) -> Option<&'static str> {
    match detect_shell(text) {
        ShellKind::Posix => None,
        ShellKind::Cmd => Some(
            "The commands were read as those of cmd. In that format, browsers change backslashes, \
             line breaks and non-ASCII text: prefer “Copy as cURL (bash)”.",
        ),
        ShellKind::PowerShell => Some("The commands were read as those of PowerShell."),
    }
}

/// Appends commands to a list, each after its substitutions. An argument or a here-document may
/// contain commands for another shell: `ssh web 'curl …'`.
fn flatten_nested_commands(found: Vec<ShellCommand>, depth: u32, all: &mut Vec<ShellCommand>) {
    for mut command in found {
        flatten_nested_commands(std::mem::take(&mut command.substitutions), depth, all);
        let is_curl_command = command.args.iter().any(|word| is_curl_program(word));
        let input = command.stdin.as_ref().filter(|_| !command.piped);
        let script = command.args.iter().chain(input).find(|text| {
            text.contains(char::is_whitespace) && text.split_whitespace().any(is_curl_program)
        });
        // In a sentence, a full stop may follow the quotes.
        let script = script.map(|text| text.trim_end_matches(['.', ',', ':']));
        if let Some(script) = script.filter(|_| !is_curl_command && depth < MAX_NESTING_DEPTH)
            && let Ok(inner) = posix::parse_posix_commands(script, depth + 1)
        {
            flatten_nested_commands(inner, depth + 1, all);
        } else {
            all.push(command);
        }
    }
}

fn is_backquoted_assignment(text: &str) -> bool {
    text.matches('`').count() == 1 && text.contains("=`")
}

/// Detects the shell that a text was written for. Quoted text may contain any character, so only
/// patterns that are unique to one shell count.
fn detect_shell(text: &str) -> ShellKind {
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
    let single = has(&[" '", "='"]);
    if ends("^") || has(&["curl ^\"", " ^\"^", "^\\^\""]) {
        ShellKind::Cmd
    } else if ends("`")
        || begins("PS ")
        || has(&["@'\n", "@\"\n", "@'\r\n", "@\"\r\n", "{`\"", "[`\""])
    {
        ShellKind::PowerShell
    } else if ends("\\") || has(&["$'"]) {
        ShellKind::Posix
    } else if has(&["curl.exe"]) && (single || has(&["`\"", "$env:"])) {
        ShellKind::PowerShell
    } else if !single
        && (has(&["\"{\"\"", "\"[\"\"", "\"[{\"\"", "^&", "^%"])
            || has_windows_path(text)
            || text
                .match_indices('%')
                .any(|(at, _)| windows::leading_cmd_variable(&text[at..]).is_some()))
    {
        ShellKind::Cmd
    } else {
        ShellKind::Posix
    }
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

/// Removes prompts, including continuation prompts, and Markdown code fences.
fn strip_prompts(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    let mut is_continued = false;
    for line in text.split_inclusive('\n') {
        let start = line.trim_start();
        if start.starts_with("```") || start.starts_with("~~~") {
            out.push('\n');
            continue;
        }
        let more = [">> ", "> ", "More? "].iter().find_map(|prompt| start.strip_prefix(prompt));
        if let Some(more) = more.filter(|_| is_continued) {
            out += more;
            continue;
        }
        let command = command_after_prompt(line);
        is_continued = line.trim_end().ends_with(['\\', '`', '^']) && line.contains("curl")
            || command.is_some();
        out += command.unwrap_or(line);
    }
    out
}

/// The command in a line with a prompt, such as `C:\>`, `$` or `/ #`.
fn command_after_prompt(line: &str) -> Option<&str> {
    let (before, command) = line.split_at(line.find("curl")?);
    let before = before.trim();
    let prompt = before.strip_suffix(['>', '$', '%', '#', '❯'])?;
    let is_path = |text: &str| text.starts_with(['/', '~']) && !text.contains(' ');
    // A comment begins with `#` too.
    let is_comment = before.ends_with('#') && prompt.ends_with(' ') && !is_path(prompt.trim_end())
        || before == "#";
    let is_code = before.contains(['\'', '"', '`', '=', '|', ';']);
    (!is_comment && !is_code).then_some(command)
}

fn unclosed_quote_message(quote: &str) -> String {
    format!("A {quote} is not closed in the curl command.")
}

/// Appends a variable's name between variable markers.
fn push_variable_marker(word: &mut Option<String>, name: &str) {
    let word = word.get_or_insert_default();
    word.push(VARIABLE_START);
    word.push_str(name);
    word.push(VARIABLE_END);
}

/// Whether a token names curl, possibly with a directory, or as a container image with a version.
pub(super) fn is_curl_program(word: &str) -> bool {
    // Makefiles have `@` before commands.
    let name = word.trim_start_matches('@').rsplit(['/', '\\']).next().unwrap_or_default();
    let name = match name.split_once([':', '@']) {
        Some((name, version)) if word.contains('/') && !version.is_empty() => name,
        _ => name,
    };
    name.eq_ignore_ascii_case("curl") || name.eq_ignore_ascii_case("curl.exe")
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn parse_args_per_command(text: &str) -> Vec<Vec<String>> {
        let all = parse_shell_commands(text).unwrap().into_iter().map(|command| command.args);
        all.filter(|args| !args.is_empty()).collect()
    }

    #[test]
    fn parses_bash_escapes_and_quotes() {
        let text = r"a $'\x27 \041 \t \u00e9 \ud83d\ude80 \U0001f680 \xc3\xa9 \xe9 \q'";
        assert_eq!(parse_args_per_command(text), [["a", "' ! \t é 🚀 🚀 é é \\q"]]);
        assert_eq!(parse_args_per_command(r"curl -da'b'\''c' # no"), [["curl", "-dab'c"]]);
        for text in ["curl 'b", "curl \"b", "a $'b", "a “b", "a ‘b"] {
            assert!(parse_shell_commands(text).unwrap_err().contains("not closed"), "{text}");
        }
    }

    #[test]
    fn here_documents_belong_to_their_command() {
        let text = "a <<'E' | b\nit's\nE\nc <<-E; d <<<\"x y\"\n\tz\n\tE\n";
        let all = parse_shell_commands(text).unwrap();
        let input_of = |name: &str| {
            all.iter().find(|c| c.args == [name]).and_then(|c| c.stdin.clone()).unwrap_or_default()
        };
        assert_eq!(
            [input_of("a"), input_of("b"), input_of("c"), input_of("d")],
            ["it's\n", "", "z\n", "x y\n"]
        );
    }

    #[test]
    fn variables_are_marked() {
        let [a, b] = VARIABLE_MARKERS;
        let expected = format!("http://h/{a}ID{b}x{a}N{b}${a}…{b}");
        assert_eq!(parse_args_per_command("\"http://h/${ID}x$N$$(cat f)\""), [[expected]]);
        assert_eq!(parse_args_per_command("'${ID}'"), [["${ID}"]]);
    }

    #[test]
    fn parses_cmd_and_powershell_quoting() {
        let json = r#"{"a":"5 % b"}"#;
        for text in [
            "c ^\"^{^\\^\"a^\\^\":^\\^\"5 ^%^ b^\\^\"^}^\"",
            "c ^\n \"{\\\"a\\\":\\\"5 % b\\\"}\"",
            "c \"{\"\"a\"\":\"\"5 % b\"\"}\"",
            "c `\n '{\"a\":\"5 % b\"}'",
            "c `\n \"{`\"a`\":\\\"5 % b\"\"}\"",
        ] {
            assert_eq!(parse_args_per_command(text), [["c", json]], "{text}");
        }
    }

    proptest! {
        #[test]
        fn single_quoted_text_round_trips(text in "[^\u{e000}-\u{f8ff}\0]{0,20}") {
            let quoted = format!("a '{}'", text.replace('\'', r"'\''"));
            let all = parse_shell_commands(&quoted);
            // Text that looks like Windows' quoting is parsed as such.
            if !text.contains(['^', '`', '"']) {
                let args = all.unwrap().remove(0).args;
                prop_assert_eq!(args, ["a".to_string(), text]);
            }
        }
    }
}
