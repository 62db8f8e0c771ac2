//! Changes the name, id, labels or test of a saved run or experiment without parsing all of it.

use std::ops::Range;

use serde::Serialize;

use crate::format::RunFile;
use crate::labels::{EditTimes, UserLabels};
use crate::membership::TestMembership;

const NAME_KEY: &[u8] = b"\"name\"";
const ID_KEY: &[u8] = b"\"id\"";
const OPENED_FROM_KEY: &[u8] = b"\"opened_from\"";
const LABELS_KEY: &[u8] = b"\"labels\"";
const EDITED_KEY: &[u8] = b"\"edited\"";
const TEST_KEY: &[u8] = b"\"test\"";

/// The run file with another top-level `name`; all other bytes stay the same. `None` if the text is
/// not a JSON object with a string as its top-level `name`.
pub fn replace_name_in_json(json: &str, name: &str) -> Option<String> {
    replace_top_level_string(json, NAME_KEY, name)
}

/// The run file with another top-level `id`; `None` as for [`replace_name_in_json`].
pub fn replace_id_in_json(json: &str, id: &str) -> Option<String> {
    replace_top_level_string(json, ID_KEY, id)
}

/// The file with its labels replaced by these, or removed if these are empty. `None` as for
/// [`replace_name_in_json`].
pub fn replace_labels_in_json(json: &str, labels: &UserLabels) -> Option<String> {
    replace_member(json, LABELS_KEY, (!labels.is_empty()).then_some(labels))
}

/// Like [`replace_labels_in_json`].
pub fn replace_edit_times_in_json(json: &str, edited: &EditTimes) -> Option<String> {
    replace_member(json, EDITED_KEY, (!edited.is_empty()).then_some(edited))
}

/// `None` as for [`replace_name_in_json`].
pub fn replace_test_in_json(json: &str, test: &TestMembership) -> Option<String> {
    replace_member(json, TEST_KEY, Some(test))
}

/// The run file with [`crate::format::RunFile::opened_from`].
pub fn set_opened_from_in_json(json: &str, path: &str) -> Option<String> {
    let json = remove_member(json, OPENED_FROM_KEY)?;
    Some(format!(
        "{},\"opened_from\":{}}}",
        json.trim_end().strip_suffix('}')?,
        fwit_plan::json::to_compact_string(path)
    ))
}

/// Whether two files are the same run. Names, labels and tests are ignored, because a user may
/// change them, and so is the file name of another tool's run.
pub fn is_same_run_ignoring_labels(json_a: &str, json_b: &str) -> bool {
    let bare = |json: &str| {
        // An exported copy lacks the secrets that an earlier release has stored.
        let json = &*fwit_plan::secret::redact_secrets_in_json_text(json);
        let editable = [LABELS_KEY, EDITED_KEY, TEST_KEY, OPENED_FROM_KEY];
        let json =
            editable.iter().try_fold(json.to_string(), |json, key| remove_member(&json, key));
        replace_name_in_json(json?.trim_end(), "")
    };
    json_a == json_b
        || bare(json_a).is_some_and(|json_a| Some(json_a) == bare(json_b))
        || parse_imported_run_without_names(json_a)
            .is_some_and(|json_a| Some(json_a) == parse_imported_run_without_names(json_b))
}

/// Another tool's run without the fields that come from its file name. `None` for fwit's own runs.
fn parse_imported_run_without_names(json: &str) -> Option<RunFile> {
    // Only imported runs have this field. Looking for its name saves parsing most other files.
    if !json.contains("\"source\"") {
        return None;
    }
    let mut run: RunFile = fwit_plan::json::parse_json(json.as_bytes()).ok()?;
    run.source.as_mut()?.file.clear();
    run.name.clear();
    run.opened_from = None;
    run.labels = UserLabels::default();
    run.edited = EditTimes::default();
    run.test = None;
    run.plan.name.clear();
    Some(run)
}

/// Edits the top-level members of a JSON object as text, so that all other bytes stay the same. A
/// key is given with its quotes.
///
/// The member follows the name. Without a value, it is removed.
fn replace_member(json: &str, key: &[u8], value: Option<&impl Serialize>) -> Option<String> {
    let json = remove_member(json, key)?;
    let Some(value) = value else { return Some(json) };
    let (before, behind) = json.split_at_checked(end_of_string_member(&json, NAME_KEY)?)?;
    let value = fwit_plan::json::to_compact_string(value);
    Some(format!("{before},{}:{value}{behind}", str::from_utf8(key).ok()?))
}

fn remove_member(json: &str, name: &[u8]) -> Option<String> {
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

fn replace_top_level_string(json: &str, key: &[u8], value: &str) -> Option<String> {
    let Range { start, end } = find_top_level_member(json, key)?.into_string_range(json)?;
    let new = fwit_plan::json::to_compact_string(value);
    Some(format!("{}{new}{}", json.get(..start)?, json.get(end..)?))
}

/// The offset after the value of this member, if that is a string.
fn end_of_string_member(json: &str, key: &[u8]) -> Option<usize> {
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

/// Leaves room for a number within the 100 characters that an id may have.
const MAX_ID_STEM_CHARS: usize = 90;
/// A longer number at the end of an id is part of its name, and does not count copies.
const MAX_COPY_NUMBER_DIGITS: usize = 2;

/// A similar id that is not taken: `r1-2`, `r1-3`, …
pub fn unused_run_id(id: &str, taken: impl Fn(&str) -> bool) -> String {
    // A copy of a copy is numbered like a copy of the original.
    let is_copy_number = |text: &str| {
        text.len() <= MAX_COPY_NUMBER_DIGITS && text.parse::<u32>().is_ok_and(|number| number > 1)
    };
    let stem = match id.rsplit_once('-') {
        Some((stem, number)) if is_copy_number(number) && taken(stem) => stem,
        _ => id,
    };
    let stem: String = stem.chars().take(MAX_ID_STEM_CHARS).collect();
    let free = (2_u32..).map(|n| format!("{stem}-{n}")).find(|id| !taken(id));
    free.unwrap_or(stem)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn adds_replaces_and_removes_labels_in_place() {
        let labels = |tags: &[&str], note: &str| UserLabels {
            tags: tags.iter().map(ToString::to_string).collect(),
            note: note.into(),
        };
        let plain = r#"{ "id":"r1", "name" : "a,\"}", "plan":{"labels":[1],"name":"x"}, "n":1 }"#;
        assert_eq!(replace_labels_in_json(plain, &UserLabels::default()).unwrap(), plain);
        let some = replace_labels_in_json(plain, &labels(&["é\"", "b"], "x\n}")).unwrap();
        let value: serde_json::Value = serde_json::from_str(&some).unwrap();
        assert_eq!(value["labels"]["tags"][0], "é\"");
        assert_eq!(value["labels"]["note"], "x\n}");
        assert_eq!(value["plan"]["labels"][0], 1);
        let other = replace_labels_in_json(&some, &labels(&[], "y")).unwrap();
        assert_eq!(other.matches("\"note\"").count(), 1);
        assert_eq!(replace_labels_in_json(&other, &UserLabels::default()).unwrap(), plain);
        assert!(
            is_same_run_ignoring_labels(&some, &other)
                && is_same_run_ignoring_labels(plain, &replace_name_in_json(&some, "z").unwrap())
        );
        // The labels may be anywhere in the object.
        for json in [
            r#"{"labels":{"tags":[]},"name":"a"}"#,
            r#"{"labels" : 12 , "name":"a"}"#,
            r#"{"name":"a","labels":null}"#,
            r#"{"name":"a" , "labels" : [{"x":"]}"}] }"#,
        ] {
            let bare = replace_labels_in_json(json, &UserLabels::default()).unwrap();
            let value: serde_json::Value = serde_json::from_str(&bare).unwrap();
            assert_eq!(value, serde_json::json!({"name": "a"}), "{json}");
        }
        for json in ["", "{}", "{\"labels\":{\"name\":", "{\"labels\":", "{\"name\":1}"] {
            assert_eq!(replace_labels_in_json(json, &labels(&["a"], "")), None, "{json}");
        }
    }

    #[test]
    fn only_the_top_level_name_changes() {
        let json = r#"{"plan": {"name": "in", "x": [{"name": 1}]}, "note": "name", "name" : "a \"b\\", "seed": 18446744073709551615}"#;
        let renamed = replace_name_in_json(json, "é\"\n").unwrap();
        assert_eq!(
            renamed,
            r#"{"plan": {"name": "in", "x": [{"name": 1}]}, "note": "name", "name" : "é\"\n", "seed": 18446744073709551615}"#
        );
        let value: serde_json::Value = serde_json::from_str(&renamed).unwrap();
        assert_eq!(value["name"], "é\"\n");
    }

    #[test]
    fn text_without_a_name_gives_none() {
        for json in [
            "",
            "{}",
            "[\"name\"]",
            "{\"name\": 1}",
            "{\"name\"",
            "{\"a\": \"name\", \"b\": 1",
            "}{\"name\":\"\\",
            "{\"x\":{\"name\":\"a\"}}",
        ] {
            assert_eq!(replace_name_in_json(json, "n"), None, "{json}");
        }
    }

    #[test]
    fn the_same_run_under_another_name_is_the_same() {
        let a = r#"{"id":"r1","name":"a","totals":{"id":"x"}}"#;
        assert!(
            is_same_run_ignoring_labels(a, a)
                && is_same_run_ignoring_labels(a, &a.replace("\"a\"", "\"b\""))
        );
        assert!(!is_same_run_ignoring_labels(a, &a.replace('x', "y")));
        assert_eq!(
            replace_id_in_json(a, "r1-2").unwrap(),
            r#"{"id":"r1-2","name":"a","totals":{"id":"x"}}"#
        );
    }

    #[test]
    fn a_taken_id_gets_the_next_suffix() {
        let taken = ["r1", "r1-2", "run-9"];
        let free = |id| unused_run_id(id, |id| taken.contains(&id));
        assert_eq!(
            (free("r1"), free("r1-2"), free("run-9")),
            ("r1-3".into(), "r1-3".into(), "run-9-2".into())
        );
        assert!(free(&"x".repeat(100)).len() <= 100);
    }
}
