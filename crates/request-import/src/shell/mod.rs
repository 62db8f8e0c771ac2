//! Splits pasted commands into shell words, for a POSIX shell, the Windows command prompt, or
//! PowerShell.
//!
//! No command is run. A variable, or a command in `$(…)`, is replaced by its name between two
//! variable markers. The tests of `curl` also cover this module.

pub(crate) mod assignment;
mod cmd;
pub(crate) mod curl_program;
pub(crate) mod detection;
pub(crate) mod generators;
mod jq;
mod nested;
mod posix;
mod powershell;
mod prompts;
mod text_filters;
mod windows;

use self::assignment::OutputAssignment;
use self::cmd::parse_cmd_commands;
use self::detection::{ShellKind, detect_shell};
use self::nested::flatten_nested_commands;
use self::powershell::parse_powershell_commands;
use self::prompts::strip_prompts;
use crate::variable_markers::{VARIABLE_END, VARIABLE_MARKERS, VARIABLE_START};

/// Maximum depth of nested commands.
const MAX_NESTING_DEPTH: u32 = 6;

/// A command: its arguments, including the program, and its standard input.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct ShellCommand {
    pub args: Vec<String>,
    pub stdin: Option<String>,
    /// The command substitutions in its arguments: `$(…)`.
    substitutions: Vec<ShellCommand>,
    /// Whether it reads the previous command's output.
    piped: bool,
    /// The variable that gets its output.
    pub assignment: Option<OutputAssignment>,
}

/// The variable name that stands for a command's unknown output.
pub(crate) const COMMAND_OUTPUT_NAME: &str = "…";

/// All commands in a text.
///
/// # Errors
/// A quote is not closed. The error is a full sentence.
pub(crate) fn parse_shell_commands(text: &str) -> Result<Vec<ShellCommand>, String> {
    // Only this module may insert variable markers.
    let text = text.replace(VARIABLE_MARKERS, "");
    let kind = detect_shell(&text);
    let text = strip_prompts(&text);
    let found = match kind {
        ShellKind::Posix => posix::parse_posix_commands(&text, 0)?,
        ShellKind::Cmd => parse_cmd_commands(&text),
        ShellKind::PowerShell => parse_powershell_commands(&text)?,
    };
    let mut all = Vec::new();
    flatten_nested_commands(found, 0, &mut all);
    Ok(all)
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
