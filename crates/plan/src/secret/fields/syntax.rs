//! Finds a field's value in text whose format is not known, by the syntax around its name.

use std::ops::Range;

/// Bounds the search for a tag's or a header's end, bytes.
const MAX_MARKUP_BYTES: usize = 512;

pub(super) struct FoundField<'a> {
    pub name: &'a str,
    /// Byte offsets in the text that follows the word.
    pub value: Range<usize>,
}

/// The field that `word` introduces. `before` and `rest` are the text around the word.
pub(super) fn find_field<'a>(
    before: &str,
    word: &'a str,
    rest: &'a str,
    is_whole_body: bool,
) -> Option<FoundField<'a>> {
    if let Some(field) = multipart_field(before, rest).or_else(|| element_text(before, word, rest))
    {
        return Some(field);
    }
    if let Some(range) = quoted_value(rest)
        && !is_in_part_header(before)
    {
        return Some(FoundField { name: word, value: range });
    }
    if !is_whole_body || word.eq_ignore_ascii_case("content-disposition") {
        return None;
    }
    Some(FoundField { name: word, value: line_value(before, rest)? })
}

fn markup_prefix(text: &str) -> &str {
    &text[..text.floor_char_boundary(MAX_MARKUP_BYTES)]
}

fn is_in_part_header(before: &str) -> bool {
    before.trim_end().ends_with("form-data;")
}

/// The name and the content of a part, if `rest` follows the word `name` in its header.
fn multipart_field<'a>(before: &str, rest: &'a str) -> Option<FoundField<'a>> {
    let header = markup_prefix(rest).strip_prefix('=').filter(|_| is_in_part_header(before))?;
    let name = header.trim_start_matches('"').split(['"', ';', '\r', '\n']).next()?;
    let start = 1 + ["\r\n\r\n", "\n\n"]
        .iter()
        .find_map(|blank| Some(header.find(blank)? + blank.len()))?;
    let content = rest[start..].split("\n--").next()?.trim_end_matches('\r');
    Some(FoundField { name, value: start..start + content.len() })
}

/// The name and the text of an XML element without children.
fn element_text<'a>(before: &str, word: &'a str, rest: &'a str) -> Option<FoundField<'a>> {
    before.strip_suffix('<')?;
    let (tag, _) = markup_prefix(rest).split_once('>').filter(|(tag, _)| !tag.ends_with('/'))?;
    let name =
        tag.strip_prefix(':').and_then(|local| local.split_whitespace().next()).unwrap_or(word);
    let content = rest[tag.len() + 1..].trim_start();
    let (content, end) =
        content.strip_prefix("<![CDATA[").map_or((content, "<"), |data| (data, "]]>"));
    let start = rest.len() - content.len();
    Some(FoundField { name, value: start..start + content.split(end).next()?.trim_end().len() })
}

/// The text in quotes after `name:`, `"name":` or `name=`, also as the first item of a list.
fn quoted_value(rest: &str) -> Option<Range<usize>> {
    let value =
        rest.strip_prefix(['"', '\'']).unwrap_or(rest).trim_start().strip_prefix([':', '='])?;
    let value = value.trim_start().trim_start_matches('[').trim_start();
    let quote = value.chars().next().filter(|c| ['"', '\''].contains(c))?;
    let start = rest.len() - value.len() + 1;
    let mut is_escaped = false;
    let length = rest[start..].find(|c| {
        let is_end = c == quote && !is_escaped;
        is_escaped = c == '\\' && !is_escaped;
        is_end
    })?;
    Some(start..start + length)
}

/// The rest of a line that begins with `name:` or `name =`, unless it is a variable or a block.
fn line_value(before: &str, rest: &str) -> Option<Range<usize>> {
    let before = before.trim_end_matches([' ', '\t', '-']);
    let value = rest.trim_start_matches(' ').strip_prefix([':', '='])?.trim_start_matches(' ');
    let is_field =
        (before.is_empty() || before.ends_with('\n')) && !value.starts_with(['$', '{', '[']);
    let start = rest.len() - value.len();
    is_field.then(|| start..start + value.lines().next().unwrap_or_default().len())
}
