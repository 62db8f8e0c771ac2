//! Expands the lists and ranges in the URL of a command.

use crate::notes::Notes;
use crate::variable_markers::mark_variable;

/// Maximum number of requests generated from one URL with lists or ranges.
const MAX_GLOB_EXPANSIONS: usize = 10;
/// Maximum length of a list or range in a URL.
const MAX_GLOB_CHARS: usize = 200;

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
