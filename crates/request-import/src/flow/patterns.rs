//! Finds where a recorded response has a value, so that later responses can be read alike.

use fwit_plan::protocol::file::{CapturePattern, CaptureSpec};
use fwit_plan::protocol::{decode_html, percent_decode};
use regex_lite::escape;

use crate::recorded_response::RecordedResponse;

const MAX_OCCURRENCES: usize = 10;
const MAX_TAG_BYTES: usize = 512;
/// The characters before a value that its pattern repeats. With fewer, a page that lacks the value
/// could match elsewhere, for example at another record.
const CONTEXT_CHARS: usize = 48;

/// The pattern for the path segment that follows `collection`.
pub(super) fn segment_after(collection: &str) -> CaptureSpec {
    CaptureSpec::Location(format!("{}/([^/?#]+)", escape(collection)).into())
}

/// The pattern for the value of a form's hidden field.
pub(super) fn hidden_field(name: &str) -> CaptureSpec {
    CaptureSpec::Regex(format!(r#"name="{}"[^>]*? value="([^"]+)""#, escape(name)).into())
}

impl RecordedResponse {
    pub(super) fn find_in_location(&self, collection: &str, id: &str) -> Option<CaptureSpec> {
        let place = segment_after(collection);
        let CaptureSpec::Location(pattern) = &place else { return None };
        (percent_decode(pattern.find(self.location()?)?) == id).then_some(place)
    }

    /// The value as the body has it, perhaps with character references in an attribute.
    pub(super) fn find_spelling<'a>(&'a self, value: &'a str) -> Option<&'a str> {
        if self.body.contains(value) {
            return Some(value);
        }
        if !self.is_page || value.chars().all(|c| c.is_ascii_alphanumeric() || "-_.".contains(c)) {
            return None;
        }
        self.body.split(['"', '\'']).find(|text| {
            text.len() > value.len() && text.contains('&') && decode_html(text) == value
        })
    }

    /// In the query of its `Location`, or of a link.
    pub(super) fn find_parameter(&self, name: &str, value: &str) -> Option<CaptureSpec> {
        let pattern =
            CapturePattern::from(format!("[?&;]{}=({})", escape(name), group_for(value, None)?));
        let is_in = |text: &str| {
            text.contains(&format!("{name}={value}")) && pattern.find(text) == Some(value)
        };
        if self.location().is_some_and(is_in) {
            return Some(CaptureSpec::Location(pattern));
        }
        is_in(&self.body).then_some(CaptureSpec::Regex(pattern))
    }

    /// `None` also if the page's forms differ in that field.
    pub(super) fn find_hidden_field(&self, name: &str, value: &str) -> Option<CaptureSpec> {
        let mut named = self.inputs.iter().filter(|input| input.name == name);
        let input = named.next().filter(|input| input.kind == "hidden" && input.value == value)?;
        if named.any(|other| other.value != input.value) {
            return None;
        }
        let (name, group) = (format!(r#"name=["']{}["']"#, escape(name)), r#"value=["']([^"']*)"#);
        let patterns = [format!(r"{name}[^>]*?\s{group}"), format!(r"{group}[^>]*?\s{name}")]
            .map(CapturePattern::from);
        patterns
            .into_iter()
            .find(|pattern| {
                pattern.find(&self.body).is_some_and(|found| decode_html(found) == value)
            })
            .map(CaptureSpec::Regex)
    }

    /// For a value that is too long to be there by chance.
    pub(super) fn find_in_headers(&self, value: &str) -> Option<CaptureSpec> {
        let header = self.headers.iter().find(|(_, other)| other == value);
        let cookie = || self.cookies().find(|(_, other)| percent_decode(other) == value);
        let in_location = || {
            let pattern = find_pattern(self.location()?, "", value, &[])?;
            Some(CaptureSpec::Location(pattern))
        };
        header
            .map(|(name, _)| CaptureSpec::Header(name.clone()))
            .or_else(|| cookie().map(|(name, _)| CaptureSpec::Cookie(name.into())))
            .or_else(in_location)
    }

    /// The value must follow `prefix`. `sent` are the request's values, which may differ in a run.
    pub(super) fn find_in_text(
        &self,
        prefix: &str,
        value: &str,
        sent: &[String],
    ) -> Option<CaptureSpec> {
        if self.body.trim().trim_matches('"') == value {
            return Some(CaptureSpec::Pointer(String::new()));
        }
        find_pattern(&self.body, prefix, value, sent).map(CaptureSpec::Regex)
    }
}

/// A pattern whose first match in the text is the value.
fn find_pattern(text: &str, prefix: &str, value: &str, sent: &[String]) -> Option<CapturePattern> {
    let wanted = format!("{prefix}{value}");
    let ends = text.match_indices(&wanted).map(|(start, _)| start + wanted.len());
    let mut patterns = ends.take(MAX_OCCURRENCES).filter_map(|end| {
        let context = stable_context(&text[..end - value.len()], sent);
        let group = group_for(value, text[end..].chars().next())?;
        (!context.is_empty())
            .then(|| CapturePattern::from(format!("{}({group})", generalize(context))))
    });
    patterns.find(|pattern| pattern.find(text) == Some(value))
}

/// Patterns for a value in an item of a list. Each stays within the value's own tag, so it matches
/// wherever the item is. The tag must have `label` before the value.
pub(super) fn list_item_patterns(
    html: &str,
    label: &str,
    value: &str,
    sent: &[String],
) -> Vec<CaptureSpec> {
    let patterns = html.match_indices(value).filter_map(|(at, _)| {
        let before = &html[html.floor_char_boundary(at.saturating_sub(MAX_TAG_BYTES))..at];
        let tag = &before[before.rfind('<')?..];
        if !tag.contains(label) || tag.contains('>') || tag.ends_with(char::is_alphanumeric) {
            return None;
        }
        let group = group_for(value, html[at + value.len()..].chars().next())?;
        let context = stable_context(tag, sent);
        (!context.is_empty()).then(|| format!("{}({group})", generalize(context)))
    });
    patterns.take(MAX_OCCURRENCES).map(|pattern| CaptureSpec::Regex(pattern.into())).collect()
}

/// The end of a text, as far back as other responses will probably have it too.
fn stable_context<'a>(before: &'a str, sent: &[String]) -> &'a str {
    let line = before.rsplit('\n').next().unwrap_or_default().trim_start();
    let start = line.char_indices().rev().take(CONTEXT_CHARS).last().map_or(0, |(at, _)| at);
    let echoes = sent.iter().filter(|value| value.len() >= 3);
    let after_echo = echoes.filter_map(|value| Some(line.rfind(value.as_str())? + value.len()));
    // An echo that reaches up to the value is a part of its path or name.
    let after_echo = after_echo.filter(|end| end + 2 < line.len()).max().unwrap_or(0);
    // The host differs between nodes.
    let after_host = line.rfind("://").and_then(|at| Some(at + 3 + line[at + 3..].find('/')?));
    let start = start.max(after_echo).max(after_host.unwrap_or(0));
    if !line[..start].ends_with(char::is_alphanumeric) {
        return &line[start..];
    }
    line[start..].trim_start_matches(char::is_alphanumeric)
}

/// A pattern for the text, in which each word with a digit may be another one.
fn generalize(text: &str) -> String {
    let pieces = text.split_inclusive(|c: char| !c.is_ascii_alphanumeric()).map(|piece| {
        let word = piece.trim_end_matches(|c: char| !c.is_ascii_alphanumeric());
        match word.contains(|c: char| c.is_ascii_digit()) {
            true => format!(r"\w+{}", escape(&piece[word.len()..])),
            false => escape(piece),
        }
    });
    pieces.collect()
}

/// What values like this one consist of. `None` if it is only a part of a word.
fn group_for(value: &str, next: Option<char>) -> Option<String> {
    match next {
        Some(next) if next.is_alphanumeric() => None,
        _ if value.bytes().all(|byte| byte.is_ascii_digit()) => Some(r"\d+".into()),
        Some(quote @ ('"' | '\'' | '<')) if !value.contains(quote) => Some(format!("[^{quote}]+")),
        _ => Some(r#"[^\s"'<>/?&;#]+"#.into()),
    }
}
