//! Splits pasted commands into shell words, for a POSIX shell, the Windows command prompt, or
//! PowerShell.
//!
//! No command is run. A variable, or a command in `$(…)`, is replaced by its name between two
//! variable markers. The tests of `curl` also cover this module.

mod polling;
mod posix;
mod windows;

use fwit_plan::protocol::file::CaptureSpec;

pub(crate) use self::polling::Polling;
use self::windows::{leading_cmd_variable, parse_cmd_commands, parse_powershell_commands};
use crate::notes::{NoteKind, Notes};
use crate::placeholders::{UUID_PLACEHOLDER, VARIABLE_END, VARIABLE_MARKERS, VARIABLE_START};

/// Maximum depth of nested commands.
const MAX_NESTING_DEPTH: u32 = 6;

/// A command: its arguments, including the program, and its standard input.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct ShellCommand {
    pub args: Vec<String>,
    pub stdin: Option<String>,
    /// The command substitutions in its arguments: `$(…)`.
    substitutions: Vec<ShellCommand>,
    /// Whether it reads the previous command's output.
    piped: bool,
    /// The variable that gets its output.
    pub assignment: Option<OutputAssignment>,
    /// What decides whether or how often it runs. Of several, a condition counts.
    pub control: Option<ShellControl>,
    /// In a substitution: the part of its output that `jq` selects.
    pub output_pointer: Option<String>,
    /// Set if it is repeated until its response has a value.
    pub polling: Option<Polling>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum ShellControl {
    Loop,
    Condition,
}

/// Marks the commands from a keyword such as `if` to its end. Without an end, that word is prose.
fn mark_controlled_commands(commands: &mut [ShellCommand]) {
    let mut open = Vec::new();
    for index in 0..commands.len() {
        let mut words = commands[index].args.iter().map(String::as_str);
        let (control, is_end) = match words.find(|word| !["do", "then", "else"].contains(word)) {
            Some("for" | "while" | "until" | "select") => (ShellControl::Loop, false),
            Some("if" | "case") => (ShellControl::Condition, false),
            Some("done") => (ShellControl::Loop, true),
            Some("fi" | "esac") => (ShellControl::Condition, true),
            _ => continue,
        };
        if !is_end {
            open.push((index, control));
        } else if let Some(at) = open.iter().rposition(|(_, other)| *other == control) {
            let (start, _) = open[at];
            open.truncate(at);
            for command in &mut commands[start..index] {
                command.control = command.control.max(Some(control));
            }
        }
    }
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

/// `TOKEN=$(curl … | jq -r .token)`, or `TOKEN=$(echo "$RESPONSE" | jq -r .token)`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct OutputAssignment {
    pub variable: String,
    /// The variable that has the response, if the command is not curl.
    pub source: Option<String>,
    /// Where the response has the value. `None` if the filter is not understood.
    pub place: Option<CaptureSpec>,
    /// Whether the filter reads the header `Location`.
    pub is_from_location: bool,
    /// A place that only a flow can use: a pattern, or a cookie in curl's file of cookies.
    pub flow_place: Option<CaptureSpec>,
}

/// Marks the command that has the response, in a substitution that follows `NAME=`. Each command
/// of the pipeline has at least one word.
fn mark_assignment(word_before: Option<&str>, pipeline: &mut [ShellCommand]) {
    let Some(variable) = word_before.and_then(|word| word.strip_suffix('=')) else { return };
    let curl =
        pipeline.iter().position(|command| command.args.iter().any(|word| is_curl_program(word)));
    if let Some(curl) = curl {
        pipeline[curl].assignment = Some(from_curl(variable, pipeline, curl));
    } else if let Some(assignment) = from_earlier_response(variable, pipeline)
        && let Some(first) = pipeline.first_mut()
    {
        first.assignment = Some(assignment);
    }
}

/// `curl` is the index of the command that sends the request.
fn from_curl(variable: &str, pipeline: &[ShellCommand], curl: usize) -> OutputAssignment {
    let filters = &pipeline[curl + 1..];
    let jq = find_jq(pipeline);
    let pointer = match jq.and_then(jq_filter) {
        Some(filter) => jq_filter_to_pointer(filter),
        // The empty pointer is the whole body.
        None => filters.is_empty().then(String::new),
    };
    let header = if jq.is_none() { find_filtered_header(&pipeline[curl..]) } else { None };
    let cookie = header.as_ref().and_then(|_| find_filtered_cookie(filters));
    let is_from_location = header.as_deref() == Some("location");
    let place = cookie
        .map(CaptureSpec::Cookie)
        .or(header.map(CaptureSpec::Header))
        .or(pointer.map(CaptureSpec::Pointer));
    OutputAssignment {
        variable: variable.into(),
        source: None,
        place,
        is_from_location,
        flow_place: find_grep_pattern(filters),
    }
}

/// `None` unless the pipeline passes a variable to jq, or reads curl's file of cookies.
fn from_earlier_response(variable: &str, pipeline: &[ShellCommand]) -> Option<OutputAssignment> {
    let jq = find_jq(pipeline);
    let source = jq.and(pipeline.first()).and_then(input_variable);
    let flow_place = find_cookie_in_jar(pipeline);
    if source.is_none() && flow_place.is_none() {
        return None;
    }
    let place = jq.and_then(jq_filter).and_then(jq_filter_to_pointer).map(CaptureSpec::Pointer);
    Some(OutputAssignment {
        variable: variable.into(),
        source,
        place,
        is_from_location: false,
        flow_place,
    })
}

/// `RESPONSE` for `echo "$RESPONSE"`, or for `jq .id <<< "$RESPONSE"`.
fn input_variable(command: &ShellCommand) -> Option<String> {
    let input = command.stdin.as_ref().or(command.args.last())?.trim();
    Some(input.strip_prefix(VARIABLE_START)?.strip_suffix(VARIABLE_END)?.to_string())
}

/// `/items/0/id` for `.items[0].id`. `None` for a filter that computes something.
fn jq_filter_to_pointer(filter: &str) -> Option<String> {
    let path = filter.split("//").next()?.trim().replace("[]", ".*").replace(['[', ']'], ".");
    let steps = path
        .split(['.', '|'])
        .map(|step| step.trim().trim_matches(['"', '?']))
        .filter(|step| !step.is_empty());
    // A pointer can't count from the end, as `.[-1]` does.
    let is_name = |step: &str| {
        !step.starts_with('-') && step.chars().all(|c| c.is_alphanumeric() || "_-*@".contains(c))
    };
    steps.map(|step| is_name(step).then(|| format!("/{step}"))).collect()
}

fn find_jq(pipeline: &[ShellCommand]) -> Option<&ShellCommand> {
    pipeline.iter().find(|command| command.args.first().is_some_and(|program| program == "jq"))
}

/// The argument that is a path into the document, such as `.id`.
fn jq_filter(jq: &ShellCommand) -> Option<&str> {
    jq.args.iter().map(String::as_str).find(|arg| arg.starts_with('.'))
}

/// Shorter words in a pattern are taken for syntax, such as the `s` of sed or the `NF` of awk.
const MIN_COOKIE_NAME_BYTES: usize = 3;
const MIN_HEADER_NAME_BYTES: usize = 4;
/// A longer word is taken for an option with its value, and not for a group such as `-sSi`.
const MAX_SHORT_OPTIONS_BYTES: usize = 6;

/// `id=([0-9]+)` for `grep -oP 'id=\K[0-9]+'`, or for the same with a look-behind. The pattern is
/// not parsed, only searched for the usual idioms.
fn find_grep_pattern(filters: &[ShellCommand]) -> Option<CaptureSpec> {
    let grep = filters.first().filter(|filter| filter.args[0] == "grep")?;
    let (before, value) = grep.args.iter().find_map(|arg| {
        arg.split_once(r"\K").or_else(|| arg.strip_prefix("(?<=")?.split_once(')'))
    })?;
    let has_other_group = before.contains('(') || value.contains("(?");
    (!has_other_group).then(|| CaptureSpec::Regex(format!("{before}({value})").into()))
}

/// `csrftoken` for `awk '/csrftoken/ {print $7}' jar`. In curl's file, the value is the last of
/// seven columns.
fn find_cookie_in_jar(pipeline: &[ShellCommand]) -> Option<CaptureSpec> {
    let args = || pipeline.iter().flat_map(|command| &command.args);
    let prints_value = args()
        .any(|arg| ["$7", "$NF", "-f7"].iter().any(|column| arg.contains(column)) || arg == "7");
    let filter =
        pipeline.iter().find(|command| ["awk", "grep"].contains(&command.args[0].as_str()))?;
    let pattern = filter.args.iter().skip(1).find(|arg| !arg.starts_with('-'))?;
    let mut words = pattern.split(|c: char| !c.is_ascii_alphanumeric() && !"-_".contains(c));
    let name = words.find(|word| word.len() >= MIN_COOKIE_NAME_BYTES && *word != "print")?;
    prints_value.then(|| CaptureSpec::Cookie(name.into()))
}

/// `location` for `curl -i … | grep -i '^location:'`, or for `curl -w '%header{location}'`.
fn find_filtered_header(pipeline: &[ShellCommand]) -> Option<String> {
    let (curl, filters) = pipeline.split_first()?;
    let written = curl.args.iter().find_map(|arg| match arg.as_str() {
        "%{redirect_url}" => Some("location"),
        _ => arg.strip_prefix("%header{")?.strip_suffix('}'),
    });
    let prints_headers = curl.args.iter().any(|arg| match arg.strip_prefix("--") {
        Some(name) => ["include", "head", "dump-header", "show-headers"].contains(&name),
        None => {
            arg.starts_with('-')
                && arg.len() <= MAX_SHORT_OPTIONS_BYTES
                && arg.contains(['i', 'I', 'D'])
        }
    });
    let searched = || {
        let filter = filters
            .iter()
            .find(|filter| ["grep", "awk", "sed"].contains(&filter.args[0].as_str()))?;
        let pattern = filter
            .args
            .iter()
            .skip(1)
            .find(|arg| !arg.starts_with('-') && arg.len() >= MIN_HEADER_NAME_BYTES)?;
        let mut words = pattern.split(|c: char| !c.is_ascii_alphanumeric() && c != '-');
        let name = words.find(|word| word.len() >= MIN_HEADER_NAME_BYTES && *word != "tolower")?;
        // `[Ll]ocation`
        Some(if name == "ocation" { "location" } else { name })
    };
    written.or_else(|| searched().filter(|_| prints_headers)).map(str::to_ascii_lowercase)
}

/// `jwtToken` for `grep -o 'jwtToken=[^;]*'`. Only a cookie's value ends at a semicolon.
fn find_filtered_cookie(filters: &[ShellCommand]) -> Option<String> {
    let words = || filters.iter().flat_map(|filter| filter.args.iter().skip(1));
    if !words().any(|word| word.contains(';') || word.to_ascii_lowercase().contains("cookie")) {
        return None;
    }
    words().filter(|word| !word.starts_with('-')).find_map(|word| {
        let before =
            word.split('=').find(|part| !part.ends_with("(?<")).filter(|_| word.contains('='))?;
        let name =
            before.rsplit(|c: char| !c.is_ascii_alphanumeric() && !"-_".contains(c)).next()?;
        (!name.is_empty()).then(|| name.to_owned())
    })
}

/// The shells, whose quoting rules differ.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ShellKind {
    Posix,
    Cmd,
    PowerShell,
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
        let continues_curl = line.trim_end().ends_with(['\\', '`', '^']) && line.contains("curl");
        is_continued = continues_curl || command.is_some();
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

/// Appends commands to a list, each after its substitutions. An argument or a here-document may
/// contain commands for another shell: `ssh web 'curl …'`.
fn flatten_nested_commands(mut found: Vec<ShellCommand>, depth: u32, all: &mut Vec<ShellCommand>) {
    polling::replace_polling_loops(&mut found);
    mark_controlled_commands(&mut found);
    for mut command in found {
        let (start, control) = (all.len(), command.control);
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
        for nested in &mut all[start..] {
            nested.control = nested.control.max(control);
        }
    }
}

/// Whether a token names curl, possibly with a directory, or as a container image with a version.
pub(crate) fn is_curl_program(word: &str) -> bool {
    // Makefiles have `@` before commands.
    let name = word.trim_start_matches('@').rsplit(['/', '\\']).next().unwrap_or_default();
    let name = match name.split_once([':', '@']) {
        Some((name, version)) if word.contains('/') && !version.is_empty() => name,
        _ => name,
    };
    name.eq_ignore_ascii_case("curl") || name.eq_ignore_ascii_case("curl.exe")
}

const RANDOM_PLACEHOLDER: &str = "${int(0,32767)}";

struct Generator {
    placeholder: &'static str,
    /// What it replaces, as the subject of a note.
    origin: &'static str,
    /// Whether JSON would have it as a number.
    is_number: bool,
}

const GENERATORS: [Generator; 5] = [
    Generator { placeholder: UUID_PLACEHOLDER, origin: "A command's UUID", is_number: false },
    Generator { placeholder: RANDOM_PLACEHOLDER, origin: "$RANDOM", is_number: true },
    Generator { placeholder: "${now_s}", origin: "The time in seconds", is_number: true },
    Generator { placeholder: "${now_ms}", origin: "The time in milliseconds", is_number: true },
    Generator { placeholder: "${now}", origin: "The date", is_number: false },
];

fn generator_for_command(args: &[&str]) -> Option<&'static str> {
    let is_utc = |arg: &&str| ["-u", "--utc"].contains(arg);
    let format = Vec::from_iter(args.iter().copied().filter(|arg| !is_utc(arg)));
    Some(match format[..] {
        ["uuidgen"] | ["uuidgen", "-r" | "--random"] | ["cat", "/proc/sys/kernel/random/uuid"] => {
            UUID_PLACEHOLDER
        }
        ["date", "+%s"] => "${now_s}",
        ["date", "+%s%3N" | "+%s000"] => "${now_ms}",
        [
            "date",
            "-Iseconds" | "-Is" | "--iso-8601=seconds" | "+%Y-%m-%dT%H:%M:%SZ" | "+%FT%TZ",
        ] => "${now}",
        _ => return None,
    })
}

pub(crate) fn is_generator(text: &str) -> bool {
    GENERATORS.iter().any(|generator| text.contains(generator.placeholder))
}

/// Adds a note for each placeholder in a word that the user has not written in `source`. In quotes,
/// such a placeholder stays a string.
pub(crate) fn explain_generators(word: &str, source: &str, notes: &mut Notes) -> String {
    let mut word = word.to_string();
    for Generator { placeholder, origin, is_number } in GENERATORS {
        if word.contains(placeholder) && !source.contains(placeholder) {
            notes.push_with_kind(
                NoteKind::NewPlaceholder(placeholder),
                format!("{origin} became {placeholder}, which is new in each place and request."),
            );
            if is_number {
                let as_string = placeholder.replace('}', "|json}");
                word = word.replace(&format!("\"{placeholder}\""), &format!("\"{as_string}\""));
            }
        }
    }
    word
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
