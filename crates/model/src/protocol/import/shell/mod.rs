//! Splits pasted commands into words, for a POSIX shell, Windows' command prompt, or PowerShell.
//!
//! No command is run. A variable, or a command in `$(…)`, is replaced by its name between two
//! marks.
//! Tests: beside the code, and those of `curl`.

mod posix;
mod windows;

use super::MARKS;
use super::curl::is_curl;

/// Most levels of commands in commands that are read.
const DEPTH_MAX: u32 = 6;

/// A command: its words, and the text that it reads.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Command {
    pub words: Vec<String>,
    pub input: Option<String>,
    /// The commands in its words: `$(…)`.
    inner: Vec<Command>,
    /// Whether it reads what the command before it writes.
    piped: bool,
}

/// The name between marks for what a command writes.
pub(super) const OUTPUT: &str = "…";

/// The shells whose rules for quotes differ.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    Posix,
    Prompt,
    PowerShell,
}

/// All commands in a text.
///
/// # Errors
/// A quote is not closed. The error is a full sentence.
pub(super) fn commands(text: &str) -> Result<Vec<Command>, String> {
    // The text may have marks only for places that this module finds.
    let text = text.replace(MARKS, "");
    let kind = kind(&text);
    let text = without_prompts(&text);
    let found = match kind {
        Kind::Posix => posix::read(&text, 0)?,
        Kind::Prompt => windows::prompt(&text),
        Kind::PowerShell => windows::powershell(&text)?,
    };
    let mut all = Vec::new();
    flatten(found, 0, &mut all);
    Ok(all)
}

/// Adds commands to a list, each after those in its words. A word or a here-document may have
/// commands for another shell: `ssh web 'curl …'`.
fn flatten(found: Vec<Command>, depth: u32, all: &mut Vec<Command>) {
    for mut command in found {
        flatten(std::mem::take(&mut command.inner), depth, all);
        let is_own = command.words.iter().any(|word| is_curl(word));
        let input = command.input.as_ref().filter(|_| !command.piped);
        let script = command.words.iter().chain(input).find(|text| {
            text.contains(char::is_whitespace) && text.split_whitespace().any(is_curl)
        });
        // In a sentence, a full stop may follow the quotes.
        let script = script.map(|text| text.trim_end_matches(['.', ',', ':']));
        if let Some(script) = script.filter(|_| !is_own && depth < DEPTH_MAX)
            && let Ok(inner) = posix::read(script, depth + 1)
        {
            flatten(inner, depth + 1, all);
        } else {
            all.push(command);
        }
    }
}

/// The shell that a text is for. Texts in quotes may have any character, so only what this shell
/// alone has at such places counts.
fn kind(text: &str) -> Kind {
    let has = |parts: &[&str]| parts.iter().any(|part| text.contains(part));
    let ends = |sign: &str| {
        text.lines().any(|line| {
            let before = line.trim_end().strip_suffix(sign);
            before.is_some_and(|before| before.is_empty() || before.ends_with([' ', '\t', '"']))
        })
    };
    let begins = |start: &str| text.lines().any(|line| line.trim_start().starts_with(start));
    let single = has(&[" '", "='"]);
    if ends("^") || has(&["curl ^\"", " ^\"^", "^\\^\""]) {
        Kind::Prompt
    } else if ends("`")
        || begins("PS ")
        || has(&["@'\n", "@\"\n", "@'\r\n", "@\"\r\n", "{`\"", "[`\""])
    {
        Kind::PowerShell
    } else if ends("\\") || has(&["$'"]) {
        Kind::Posix
    } else if has(&["curl.exe"]) && (single || has(&["`\"", "$env:"])) {
        Kind::PowerShell
    } else if !single
        && (has(&["\"{\"\"", "\"[\"\"", "\"[{\"\"", "^&", "^%"])
            || has_folder(text)
            || text.match_indices('%').any(|(at, _)| windows::variable(&text[at..]).is_some()))
    {
        Kind::Prompt
    } else {
        Kind::Posix
    }
}

/// Whether a text has a folder of Windows: `C:\Users`.
fn has_folder(text: &str) -> bool {
    text.match_indices(":\\").any(|(at, sign)| {
        let (mut before, after) =
            (text[..at].chars().rev(), text[at + sign.len()..].chars().next());
        before.next().is_some_and(|c| c.is_ascii_uppercase())
            && before.next().is_none_or(char::is_whitespace)
            && after.is_none_or(|c| c.is_alphanumeric() || c == '>')
    })
}

/// Removes what a terminal or a document puts before commands: prompts, also those of lines that
/// go on, and the lines around code in Markdown.
fn without_prompts(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    let mut goes_on = false;
    for line in text.split_inclusive('\n') {
        let start = line.trim_start();
        if start.starts_with("```") || start.starts_with("~~~") {
            out.push('\n');
            continue;
        }
        let more = [">> ", "> ", "More? "].iter().find_map(|prompt| start.strip_prefix(prompt));
        if let Some(more) = more.filter(|_| goes_on) {
            out += more;
            continue;
        }
        let command = after_prompt(line);
        goes_on = line.trim_end().ends_with(['\\', '`', '^']) && line.contains("curl")
            || command.is_some();
        out += command.unwrap_or(line);
    }
    out
}

/// The command in a line with a prompt, such as `C:\>`, `$` or `/ #`.
fn after_prompt(line: &str) -> Option<&str> {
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

fn unclosed(quote: &str) -> String {
    format!("A {quote} is not closed in the curl command.")
}

/// Puts the marks of a variable around its name.
fn mark(word: &mut Option<String>, name: &str) {
    let word = word.get_or_insert_default();
    word.push(MARKS[0]);
    word.push_str(name);
    word.push(MARKS[1]);
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn words(text: &str) -> Vec<Vec<String>> {
        let all = commands(text).unwrap().into_iter().map(|command| command.words);
        all.filter(|words| !words.is_empty()).collect()
    }

    #[test]
    fn escapes_of_bash_are_its_own() {
        let text = r"a $'\x27 \041 \t \u00e9 \ud83d\ude80 \U0001f680 \xc3\xa9 \xe9 \q'";
        assert_eq!(words(text), [["a", "' ! \t é 🚀 🚀 é é \\q"]]);
        assert_eq!(words(r"curl -da'b'\''c' # no"), [["curl", "-dab'c"]]);
        for text in ["curl 'b", "curl \"b", "a $'b", "a “b", "a ‘b"] {
            assert!(commands(text).unwrap_err().contains("not closed"), "{text}");
        }
    }

    #[test]
    fn here_documents_belong_to_their_command() {
        let text = "a <<'E' | b\nit's\nE\nc <<-E; d <<<\"x y\"\n\tz\n\tE\n";
        let all = commands(text).unwrap();
        let input_of = |name: &str| {
            all.iter().find(|c| c.words == [name]).and_then(|c| c.input.clone()).unwrap_or_default()
        };
        assert_eq!(
            [input_of("a"), input_of("b"), input_of("c"), input_of("d")],
            ["it's\n", "", "z\n", "x y\n"]
        );
    }

    #[test]
    fn variables_are_marked() {
        let [a, b] = MARKS;
        let wanted = format!("http://h/{a}ID{b}x{a}N{b}${a}…{b}");
        assert_eq!(words("\"http://h/${ID}x$N$$(cat f)\""), [[wanted]]);
        assert_eq!(words("'${ID}'"), [["${ID}"]]);
    }

    #[test]
    fn windows_quotes_in_its_own_way() {
        let json = r#"{"a":"5 % b"}"#;
        for text in [
            "c ^\"^{^\\^\"a^\\^\":^\\^\"5 ^%^ b^\\^\"^}^\"",
            "c ^\n \"{\\\"a\\\":\\\"5 % b\\\"}\"",
            "c \"{\"\"a\"\":\"\"5 % b\"\"}\"",
            "c `\n '{\"a\":\"5 % b\"}'",
            "c `\n \"{`\"a`\":\\\"5 % b\"\"}\"",
        ] {
            assert_eq!(words(text), [["c", json]], "{text}");
        }
    }

    proptest! {
        #[test]
        fn what_is_quoted_comes_back(text in "[^\u{e000}-\u{f8ff}\0]{0,20}") {
            let quoted = format!("a '{}'", text.replace('\'', r"'\''"));
            let all = commands(&quoted);
            // Text that looks like Windows' quoting is parsed as such.
            if !text.contains(['^', '`', '"']) {
                let words = all.unwrap().remove(0).words;
                prop_assert_eq!(words, ["a".to_string(), text]);
            }
        }
    }
}
