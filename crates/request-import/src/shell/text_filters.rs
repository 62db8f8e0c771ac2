//! Guesses which part of a response a pipeline with grep, awk or sed extracts. Their patterns are
//! not parsed, only searched for the usual idioms.

use fwit_plan::protocol::file::CaptureSpec;

use super::ShellCommand;

/// Shorter words in a pattern are taken for syntax, such as the `s` of sed or the `NF` of awk.
const MIN_COOKIE_NAME_BYTES: usize = 3;
const MIN_HEADER_NAME_BYTES: usize = 4;
/// A longer word is taken for an option with its value, and not for a group such as `-sSi`.
const MAX_SHORT_OPTIONS_BYTES: usize = 6;

/// `id=([0-9]+)` for `grep -oP 'id=\K[0-9]+'`, or for the same with a look-behind.
pub(super) fn find_grep_pattern(filters: &[ShellCommand]) -> Option<CaptureSpec> {
    let grep = filters.first().filter(|filter| filter.args[0] == "grep")?;
    let (before, value) = grep.args.iter().find_map(|arg| {
        arg.split_once(r"\K").or_else(|| arg.strip_prefix("(?<=")?.split_once(')'))
    })?;
    let has_other_group = before.contains('(') || value.contains("(?");
    (!has_other_group).then(|| CaptureSpec::Regex(format!("{before}({value})").into()))
}

/// `csrftoken` for `awk '/csrftoken/ {print $7}' jar`. In curl's file, the value is the last of
/// seven columns.
pub(super) fn find_cookie_in_jar(pipeline: &[ShellCommand]) -> Option<CaptureSpec> {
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
pub(super) fn find_filtered_header(pipeline: &[ShellCommand]) -> Option<String> {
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
pub(super) fn find_filtered_cookie(filters: &[ShellCommand]) -> Option<String> {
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
