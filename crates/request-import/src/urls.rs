//! URLs in imported requests: splitting, encoding, glob expansion and placeholders.

use fwit_plan::protocol::edit::strip_query;
use fwit_plan::protocol::encode_query_value;
use fwit_plan::protocol::is_url_safe_char;
use fwit_plan::secret::is_secret_parameter;

use super::{VARIABLE_MARKERS, VARIABLE_START, last_path_segment, mark_variable};
use crate::notes::{NoteKind, Notes};

/// Maximum number of requests generated from one URL with lists or ranges.
const MAX_GLOB_EXPANSIONS: usize = 10;
/// Maximum length of a list or range in a URL.
const MAX_GLOB_CHARS: usize = 200;

/// Splits an absolute URL into its origin and its path with query. `None` if it is not one.
pub(super) fn split_origin_and_path(url: &str) -> Option<(String, String)> {
    let url = url.trim();
    let (scheme, rest) = match url.split_once("://") {
        Some((scheme, rest)) => (scheme.to_ascii_lowercase(), rest),
        None => ("http".to_string(), url),
    };
    if !["http", "https"].contains(&scheme.as_str()) {
        return None;
    }
    let at = rest.find(['/', '?', '#']).unwrap_or(rest.len());
    let (authority, path) = rest.split_at(at);
    // User name and password are removed: the address is shown.
    let host = authority.rsplit('@').next().unwrap_or_default();
    if host.is_empty() || host.chars().any(char::is_whitespace) || has_unencoded_password(url) {
        return None;
    }
    let path = path.split('#').next().unwrap_or_default();
    let path = if path.starts_with('/') { path.to_string() } else { format!("/{path}") };
    Some((format!("{scheme}://{host}"), path))
}

/// What to tell the user about such a URL. It must not be quoted.
pub const UNENCODED_PASSWORD_ADVICE: &str =
    "A URL seems to have a password with #, / or ?. Percent-encode these as %23, %2F and %3F.";

/// Whether a URL is like `http://user:pass#word@host`, whose password would be read as a port.
pub fn has_unencoded_password(url: &str) -> bool {
    let (before, path) = split_before_path(url);
    let host = before.rsplit(['/', '@', ']']).next().unwrap_or_default();
    let port = host.split_once(':').map(|(_, port)| port);
    let is_port = |port: &str| port.parse::<u16>().is_ok() || port.starts_with(VARIABLE_MARKERS);
    path.contains('@') && port.is_some_and(|port| !is_port(port))
}

/// Splits a URL before its path. The first part has the scheme and the host.
pub(super) fn split_before_path(url: &str) -> (&str, &str) {
    let after = url.find("://").map_or(0, |at| at + 3);
    let end = url[after..].find(['/', '?', '#']).map_or(url.len(), |end| after + end);
    url.split_at(end)
}

/// Resolves `.` and `..` in a path, as curl and browsers do.
pub(super) fn remove_dot_segments(path: &str) -> String {
    let (path, query) = path.split_at(path.find('?').unwrap_or(path.len()));
    let mut kept = Vec::new();
    for segment in path.split('/').skip(1) {
        match segment {
            "." => {}
            ".." => drop(kept.pop()),
            name => kept.push(name),
        }
    }
    kept.extend((path.ends_with("/.") || path.ends_with("/..")).then_some(""));
    format!("/{}{query}", kept.join("/"))
}

/// Removes `user:password@` from a URL. Returns whether there was one.
pub(super) fn strip_credentials(url: &str) -> (String, bool) {
    let (host, path) = split_before_path(url);
    let Some((before, host)) = host.rsplit_once('@') else { return (url.to_string(), false) };
    let scheme = before.split_once("://").map_or("", |(scheme, _)| scheme);
    let sign = if scheme.is_empty() { "" } else { "://" };
    (format!("{scheme}{sign}{host}{path}"), true)
}

/// Replaces the double braces of Postman's variables by variable markers.
pub(super) fn mark_postman_variables(text: &str) -> String {
    let is_name = |name: &str| {
        (1..60).contains(&name.len())
            && name.chars().all(|c| c.is_alphanumeric() || "_-.$ ".contains(c))
    };
    let mut parts = text.split("{{");
    let mut out = parts.next().unwrap_or_default().to_string();
    for part in parts {
        match part.split_once("}}").filter(|(name, _)| is_name(name)) {
            Some((name, after)) => {
                let name = name.trim().trim_start_matches('$');
                out.push_str(&mark_variable(name));
                out.push_str(after);
            }
            None => out.extend(["{{", part]),
        }
    }
    out
}

/// Whether a token looks like a URL: it has a scheme, or begins with a host name.
pub(super) fn looks_like_url(word: &str) -> bool {
    if word.contains("://") {
        return !word.starts_with("://");
    }
    if word.starts_with(VARIABLE_START) || word.starts_with("{{") {
        return true;
    }
    let (host, path) = split_before_path(word);
    let host = host.rsplit('@').next().unwrap_or_default();
    if host.starts_with('[') {
        return host.contains(']');
    }
    let (name, port) = host.split_once(':').map_or((host, None), |(name, port)| (name, Some(port)));
    let is_name = name.split('.').all(|part| {
        !part.is_empty() && part.chars().all(|c| c.is_alphanumeric() || "-_".contains(c))
    });
    let is_port = |port: &str| !port.is_empty() && port.bytes().all(|b| b.is_ascii_digit());
    is_name
        && match port {
            Some(port) => is_port(port) || port.starts_with(VARIABLE_START),
            None => name.contains('.') || name == "localhost" || path.len() > 1,
        }
}

/// Encodes a path and its query like a URL parser, and removes the values of secret parameters.
/// Placeholders `${…}` are kept.
pub(super) fn encode_and_redact_path(path: &str, notes: &mut Notes) -> String {
    let (path, query) = path.split_once('?').map_or((path, None), |(p, q)| (p, Some(q)));
    let path = match path
        .rsplit_once(';')
        .and_then(|(before, parameter)| Some((before, parameter.split_once('=')?)))
    {
        Some((before, (name, value)))
            if is_secret_parameter("", name, value) && !value.contains('/') =>
        {
            notes.push(format!("{name} was left out of a path: it belongs to a session."));
            before
        }
        _ => path,
    };
    let mut out = percent_encode_url(path);
    for (i, pair) in query.into_iter().flat_map(|q| q.split('&')).enumerate() {
        out.push(if i == 0 { '?' } else { '&' });
        match pair.split_once('=') {
            Some((name, value)) if is_secret_parameter(query.unwrap_or_default(), name, value) => {
                notes.add(NoteKind::RemovedSecret, format!(
                    "The value of {name} in an address was left out: an API key goes into a header."
                ));
                out.push_str(&format!("{}=", percent_encode_url(name)));
            }
            _ => out.push_str(&percent_encode_url(pair)),
        }
    }
    out
}

/// Whether a path variable names a container of keys, such as a table. Substituting the key there
/// would create a new table for each key.
pub(super) fn is_key_container_name(name: &str) -> bool {
    const CONTAINERS: [&str; 14] = [
        "account",
        "bucket",
        "collection",
        "database",
        "index",
        "namespace",
        "org",
        "project",
        "queue",
        "schema",
        "table",
        "tenant",
        "topic",
        "version",
    ];
    let name = name.to_ascii_lowercase();
    name == "db" || CONTAINERS.iter().any(|word| name.contains(word)) && !is_id_or_key_name(&name)
}

/// Whether a name is that of a key: `ID`, `item_key`, `userId`.
pub(super) fn is_id_or_key_name(name: &str) -> bool {
    let lower = name.to_ascii_lowercase();
    ["id", "key", "k", "uuid", "guid"].contains(&lower.as_str())
        || ["_id", "-id", "_key", "-key"].iter().any(|end| lower.ends_with(end))
        || name.ends_with("Id")
}

pub(super) fn letters_in_lower_case(text: &str) -> String {
    text.to_ascii_lowercase().replace(['_', '-'], "")
}

/// What a field refers to: `user` for `user_id` and `userIds`. `None` if it is no reference.
pub(super) fn referenced_noun(field: &str) -> Option<String> {
    let noun = ["_id", "-id", "Id", "ID", "_uuid", "Uuid"]
        .iter()
        .find_map(|suffix| field.strip_suffix('s').unwrap_or(field).strip_suffix(suffix))?;
    (noun.len() > 2).then(|| letters_in_lower_case(noun))
}

/// Whether a path ends with a noun or its plural.
pub(super) fn is_path_of(noun: &str, path: &str) -> bool {
    let last = letters_in_lower_case(last_path_segment(strip_query(path).trim_end_matches('/')));
    let stem = noun.trim_end_matches('y');
    last.strip_prefix(noun).is_some_and(|ending| ["", "s", "es"].contains(&ending))
        || last.strip_prefix(stem) == Some("ies")
}

/// Percent-encodes the characters that a URL parser would encode.
pub(super) fn percent_encode_url(text: &str) -> String {
    let mut out = String::new();
    let mut rest = text;
    while let Some(c) = rest.chars().next() {
        if let Some(end) = rest.strip_prefix("${").and_then(|placeholder| placeholder.find('}')) {
            let (placeholder, after) = rest.split_at(end + 3);
            out.push_str(placeholder);
            rest = after;
            continue;
        }
        let (this, after) = rest.split_at(c.len_utf8());
        if is_url_safe_char(c) {
            out.push(c);
        } else {
            out.push_str(&encode_query_value(this));
        }
        rest = after;
    }
    out
}

/// Expands `{a,b}`, `{1..3}` and `[1-3]` as curl and shells do. Another tool's placeholder, such as
/// `{}`, `{id}` or `<id>`, becomes a named variable marker. A list that is too long becomes an
/// unnamed one.
pub(super) fn expand_globs_and_mark_placeholders(url: &str, notes: &mut Notes) -> Vec<String> {
    let mut urls = vec![String::new()];
    let mut rest = url;
    while let Some(at) = rest.find(['{', '[', '<', '\\']) {
        let (before, from) = rest.split_at(at);
        if let Some(escaped) = from.strip_prefix('\\') {
            // A backslash escapes only brackets and braces.
            let escapes_bracket = escaped.starts_with(['{', '}', '[', ']']);
            let (literal, after) =
                if escapes_bracket { escaped.split_at(1) } else { ("\\", escaped) };
            urls.iter_mut().for_each(|start| start.extend([before, literal]));
            rest = after;
            continue;
        }
        let close = match from.chars().next() {
            Some('{') => '}',
            Some('[') => ']',
            _ => '>',
        };
        let end = from.char_indices().take(MAX_GLOB_CHARS).find(|(_, c)| *c == close);
        let inside = end.and_then(|(end, _)| from.get(1..end));
        // `${key}` is already a placeholder.
        let inside = inside.filter(|_| !before.ends_with('$'));
        let choices = inside.and_then(|inside| glob_alternatives(inside, close));
        if choices.is_none() && close == '}' && !before.ends_with('$') {
            notes.push(
                "The braces in an address are sent as they are. curl needs -g for that.".into(),
            );
        }
        let (choices, length) = match (choices, inside) {
            (Some(choices), Some(inside)) => (choices, inside.len() + 2),
            _ => (vec![from.get(..1).unwrap_or_default().to_string()], 1),
        };
        let choices = match urls.len() * choices.len() {
            0..=MAX_GLOB_EXPANSIONS => choices,
            _ => vec![mark_variable("")],
        };
        if let [choice] = choices.as_slice() {
            urls.iter_mut().for_each(|start| *start += &format!("{before}{choice}"));
        } else {
            let each = |start: &String| {
                choices.iter().map(|choice| format!("{start}{before}{choice}")).collect::<Vec<_>>()
            };
            urls = urls.iter().flat_map(each).collect();
        }
        rest = from.get(length..).unwrap_or_default();
    }
    urls.into_iter().map(|start| start + rest).collect()
}

/// The alternatives of a list or range, or a marker for a placeholder. `None` if it is neither.
fn glob_alternatives(inside: &str, close: char) -> Option<Vec<String>> {
    let name = inside.trim().replace(' ', "_");
    let mark = || vec![mark_variable(&name)];
    if !inside.chars().all(|c| c.is_alphanumeric() || "_-.,: ".contains(c)) {
        return None;
    }
    match close {
        '}' if inside.contains("..") => {
            let (from, to) = inside.split_once("..")?;
            glob_alternatives(&format!("{from}-{}", to.replace("..", ":")), ']')
        }
        '}' if inside.contains(',') => Some(inside.split(',').map(Into::into).collect()),
        '}' => Some(mark()),
        '>' => Some(mark()).filter(|_| !inside.is_empty()),
        _ => {
            let (range, step) = inside.split_once(':').unwrap_or((inside, "1"));
            let (from, to) = range.split_once('-')?;
            let step = step.parse::<usize>().ok().filter(|step| *step > 0)?;
            let width = from.len();
            if let (Ok(from), Ok(to)) = (from.parse::<u64>(), to.parse::<u64>()) {
                let numbers = (from..=to).step_by(step).take(MAX_GLOB_EXPANSIONS + 1);
                return Some(numbers.map(|n| format!("{n:0width$}")).collect());
            }
            let letter = |text: &str| text.parse::<char>().ok().filter(char::is_ascii_alphabetic);
            let letters = (letter(from)?..=letter(to)?).step_by(step).take(MAX_GLOB_EXPANSIONS + 1);
            Some(letters.map(String::from).collect())
        }
    }
}
