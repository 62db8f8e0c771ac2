//! Recognizes a variable that gets a value from a response: `ID=$(curl … | jq -r .id)`.

use fwit_plan::protocol::file::CaptureSpec;

use super::{OutputAssignment, ShellCommand, is_curl_program};
use crate::{VARIABLE_END, VARIABLE_START};

/// Marks the first command of a substitution that follows `NAME=`, if it has a response.
pub(super) fn mark_assignment(word_before: Option<&str>, pipeline: &mut [ShellCommand]) {
    let Some(variable) = word_before.and_then(|word| word.strip_suffix('=')) else { return };
    let is_jq =
        |command: &&ShellCommand| command.args.first().is_some_and(|program| program == "jq");
    let jq = pipeline.iter().find(is_jq);
    let filter = jq.and_then(|jq| jq.args.iter().find(|arg| arg.starts_with('.')));
    let curl =
        pipeline.iter().position(|command| command.args.iter().any(|word| is_curl_program(word)));
    let pointer = match filter {
        Some(filter) => jq_filter_to_pointer(filter),
        None => (curl == Some(pipeline.len().saturating_sub(1))).then(String::new),
    };
    let header =
        curl.filter(|_| jq.is_none()).and_then(|curl| find_filtered_header(&pipeline[curl..]));
    let cookie = header.as_ref().and_then(|_| find_filtered_cookie(&pipeline[curl? + 1..]));
    let source = pipeline.first().filter(|_| curl.is_none() && jq.is_some()).and_then(|first| {
        let input = first.stdin.as_ref().or(first.args.last())?.trim();
        Some(input.strip_prefix(VARIABLE_START)?.strip_suffix(VARIABLE_END)?.to_string())
    });
    let for_flow = match curl {
        Some(curl) => find_grep_pattern(&pipeline[curl + 1..]),
        None => find_cookie_in_jar(pipeline),
    };
    let has_response = curl.is_some() || source.is_some() || for_flow.is_some();
    if let Some(command) = pipeline.get_mut(curl.unwrap_or(0)).filter(|_| has_response) {
        let variable = variable.into();
        command.assignment =
            Some(OutputAssignment { variable, pointer, header, cookie, source, for_flow });
    }
}

/// `id=([0-9]+)` for `grep -oP 'id=\K[0-9]+'`, or for the same with a look-behind.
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
    let name = words.find(|word| word.len() > 2 && *word != "print")?;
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
        None => arg.starts_with('-') && arg.len() < 7 && arg.contains(['i', 'I', 'D']),
    });
    let searched = || {
        let filter = filters
            .iter()
            .find(|filter| ["grep", "awk", "sed"].contains(&filter.args[0].as_str()))?;
        let pattern =
            filter.args.iter().skip(1).find(|arg| !arg.starts_with('-') && arg.len() > 3)?;
        let mut words = pattern.split(|c: char| !c.is_ascii_alphanumeric() && c != '-');
        let name = words.find(|word| word.len() > 3 && *word != "tolower")?;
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
