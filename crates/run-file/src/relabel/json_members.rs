//! Edits the top-level members of a JSON object as text, so that all other bytes stay the same. A
//! key is given with its quotes.

use std::ops::Range;

pub(super) fn remove_member(json: &str, name: &[u8]) -> Option<String> {
    let Some(JsonMemberSpan { key, value }) = find_top_level_member(json, name) else {
        return Some(json.to_string());
    };
    // Removes one comma too: the one before the key, or the one after it if it is the first key.
    let before = json.get(..key)?;
    let behind = json.get(value.end..)?;
    Some(match before.trim_end().strip_suffix(',') {
        Some(before) => format!("{before}{behind}"),
        None => {
            let behind = behind.trim_start();
            format!("{before}{}", behind.strip_prefix(',').unwrap_or(behind).trim_start())
        }
    })
}

pub(super) fn replace_top_level_string(json: &str, key: &[u8], value: &str) -> Option<String> {
    let Range { start, end } = find_top_level_member(json, key)?.into_string_range(json)?;
    let new = fwit_plan::json::to_compact_string(value);
    Some(format!("{}{new}{}", json.get(..start)?, json.get(end..)?))
}

/// The offset after the value of this member, if that is a string.
pub(super) fn end_of_string_member(json: &str, key: &[u8]) -> Option<usize> {
    Some(find_top_level_member(json, key)?.into_string_range(json)?.end)
}

/// Where a top-level key begins, and where its value begins and ends.
struct JsonMemberSpan {
    key: usize,
    value: Range<usize>,
}

impl JsonMemberSpan {
    /// The range of the value, quotes included, if it is a string.
    fn into_string_range(self, json: &str) -> Option<Range<usize>> {
        let is_string = json.as_bytes().get(self.value.start) == Some(&b'"');
        is_string.then_some(self.value)
    }
}

fn find_top_level_member(json: &str, key: &[u8]) -> Option<JsonMemberSpan> {
    let bytes = json.as_bytes();
    let mut at = 0;
    let mut depth = 0_usize;
    let mut is_key = false;
    while at < bytes.len() {
        match bytes[at] {
            b'{' | b'[' => {
                depth += 1;
                is_key = depth == 1;
            }
            b'}' | b']' => depth = depth.checked_sub(1)?,
            b',' => is_key = depth == 1,
            b'"' => {
                let end = string_end(bytes, at)?;
                if is_key && bytes.get(at..end) == Some(key) {
                    let colon = skip_space(bytes, end);
                    if bytes.get(colon) != Some(&b':') {
                        return None;
                    }
                    let start = skip_space(bytes, colon + 1);
                    return Some(JsonMemberSpan {
                        key: at,
                        value: start..value_end(bytes, start)?,
                    });
                }
                is_key = false;
                at = end;
                continue;
            }
            _ => {}
        }
        at += 1;
    }
    None
}

/// The offset after the value that starts at `at`.
fn value_end(bytes: &[u8], at: usize) -> Option<usize> {
    let (mut i, mut depth) = (at, 0_usize);
    loop {
        match bytes.get(i)? {
            b'"' => i = string_end(bytes, i)?,
            b'{' | b'[' => {
                depth += 1;
                i += 1;
                continue;
            }
            b'}' | b']' if depth > 0 => {
                depth -= 1;
                i += 1;
            }
            // A number or a literal ends at the next delimiter.
            b',' | b'}' | b']' if depth == 0 => return (i > at).then_some(i),
            _ => {
                i += 1;
                continue;
            }
        }
        if depth == 0 {
            return Some(i);
        }
    }
}

fn skip_space(bytes: &[u8], mut at: usize) -> usize {
    while bytes.get(at).is_some_and(u8::is_ascii_whitespace) {
        at += 1;
    }
    at
}

/// The offset after the string that starts at `at`.
fn string_end(bytes: &[u8], at: usize) -> Option<usize> {
    let mut i = at + 1;
    while let Some(byte) = bytes.get(i) {
        match byte {
            b'"' => return Some(i + 1),
            b'\\' => i += 2,
            _ => i += 1,
        }
    }
    None
}
