//! Detects whether two files are the same run under different names.

use super::json_members::remove_member;
use super::{LABELS_KEY, OPENED_FROM_KEY, replace_name_in_json};
use crate::format::RunFile;
use crate::labels::UserLabels;

/// Whether two files are the same run. Names and labels are ignored, because a user may change
/// them, and so is the file name of another tool's run.
pub fn is_same_run_ignoring_labels(json_a: &str, json_b: &str) -> bool {
    let bare = |json: &str| {
        replace_name_in_json(
            remove_member(&remove_member(json, LABELS_KEY)?, OPENED_FROM_KEY)?.trim_end(),
            "",
        )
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
    run.plan.name.clear();
    Some(run)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::relabel::replace_id_in_json;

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
}
