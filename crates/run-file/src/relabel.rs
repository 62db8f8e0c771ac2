//! Changes the name, id or labels of a saved run or experiment without parsing all of it.

mod json_members;
mod same_run;
mod unused_id;

use self::json_members::{end_of_string_member, remove_member, replace_top_level_string};
pub use self::same_run::is_same_run_ignoring_labels;
pub use self::unused_id::unused_run_id;
use crate::labels::UserLabels;

const NAME_KEY: &[u8] = b"\"name\"";
const ID_KEY: &[u8] = b"\"id\"";
const OPENED_FROM_KEY: &[u8] = b"\"opened_from\"";
const LABELS_KEY: &[u8] = b"\"labels\"";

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
    let json = remove_member(json, LABELS_KEY)?;
    if labels.is_empty() {
        return Some(json);
    }
    let end = end_of_string_member(&json, NAME_KEY)?;
    let new = fwit_plan::json::to_compact_string(labels);
    Some(format!("{},\"labels\":{new}{}", json.get(..end)?, json.get(end..)?))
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
}
