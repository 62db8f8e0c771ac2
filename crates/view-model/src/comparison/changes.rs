//! The line that says what was changed between two runs or groups: commits, tags and settings.

mod setting;

use std::collections::BTreeMap;

use fwit_analysis::run::view::RunView;
use fwit_quantities::sides::Sides;

use self::setting::describe_changed_setting;
use super::differences::{changed_requests, listed_settings};
use super::setting_labels::is_seed;
use super::tags::{COMMIT, tags_by_key};
use crate::name_parts::is_part_of_name;

const MAX_NAMED_CHANGES: usize = 3;

/// A run, or the repeats of a group.
#[derive(Debug)]
pub struct ChangedSide<'a> {
    pub name: &'a str,
    pub runs: Vec<&'a RunView>,
}

/// The value that each side has in all its runs, if the two differ. `values` has one for each run.
fn values_by_side<'v>(sides: &Sides<ChangedSide>, values: &'v [String]) -> Option<Sides<&'v str>> {
    let (before, after) = values.split_at_checked(sides.baseline.runs.len())?;
    let common = |values: &'v [String]| {
        values.first().filter(|first| values.iter().all(|other| other == *first))
    };
    let before = common(before)?;
    let after = common(after)?;
    (before != after).then_some(Sides::new(before, after))
}

/// `Changed: commit 4143d3a → 9c01e2f, clients 20 → 5.` What the names say is left out.
pub fn describe_changes(sides: &Sides<ChangedSide>) -> Option<String> {
    let runs = Vec::from_iter(sides.iter().flat_map(|side| side.runs.iter().copied()));
    let mut changes = changed_tags(sides, &runs);
    let among_repeats =
        &changed_requests(&sides.baseline.runs) | &changed_requests(&sides.candidate.runs);
    let requests = &changed_requests(&runs) - &among_repeats;
    changes.extend(requests.iter().map(|op| format!("the request of “{op}”")));
    changes.extend(changed_settings(sides, &runs));
    if changes.is_empty() {
        return None;
    }

    let more = changes.len().saturating_sub(MAX_NAMED_CHANGES);
    changes.truncate(MAX_NAMED_CHANGES);
    let rest = if more > 0 { format!(", and {more} more (see Details)") } else { String::new() };
    Some(format!("Changed: {}{rest}.", changes.join(", ")))
}

/// Whether each side's text is a part of its name.
fn is_in_names(sides: &Sides<ChangedSide>, texts: Sides<&str>) -> bool {
    sides.iter().zip(texts).all(|(side, text)| is_part_of_name(text, side.name))
}

/// The commit comes first. `runs` are those of both sides.
fn changed_tags(sides: &Sides<ChangedSide>, runs: &[&RunView]) -> Vec<String> {
    let tags = Vec::from_iter(runs.iter().map(|run| tags_by_key(&run.file.labels)));
    let mut keys = Vec::from_iter(tags.iter().flat_map(BTreeMap::keys));
    keys.sort_by_key(|key| (*key != COMMIT, *key));
    keys.dedup();

    let mut changes = Vec::new();
    for key in keys {
        let of_runs =
            Vec::from_iter(tags.iter().map(|tags| tags.get(key).cloned().unwrap_or("none".into())));
        let Some(values) = values_by_side(sides, &of_runs) else { continue };
        if !is_in_names(sides, values) {
            changes.push(format!("{key} {} → {}", values.baseline, values.candidate));
        }
    }
    changes
}

/// `runs` are those of both sides.
fn changed_settings(sides: &Sides<ChangedSide>, runs: &[&RunView]) -> Vec<String> {
    let mut changes = Vec::new();
    for setting in listed_settings(runs).filter(|setting| !is_seed(setting)) {
        let Some(values) = values_by_side(sides, &setting.values) else { continue };
        let phrases = values_by_side(sides, &setting.phrases);
        if !phrases.is_some_and(|phrases| is_in_names(sides, phrases)) {
            changes.push(describe_changed_setting(&setting, values));
        }
    }
    changes
}

#[cfg(test)]
mod tests {
    use fwit_analysis::run::sample::sample_run_view;
    use fwit_analysis::run::view::UserLabels;

    use super::*;

    fn run(tags: &str, timeout_ms: f64) -> RunView {
        let mut run = sample_run_view("a", 1.0);
        run.file.labels = UserLabels::from_user_input(tags, "").unwrap();
        run.file.plan.load.timeout_ms = timeout_ms;
        run
    }

    fn changes(names: Sides<&str>, before: &[RunView], after: &[RunView]) -> Option<String> {
        let side = |name, runs| ChangedSide { name, runs: Vec::from_iter(runs) };
        describe_changes(&Sides::new(side(names.baseline, before), side(names.candidate, after)))
    }

    #[test]
    fn commits_come_first_and_names_are_not_repeated() {
        let before = [run("pool=20, 4143d3a9c01e2f, nightly, v=1.4, run=1", 500.0)];
        let after = [run("pool=5, sha=9c01e2f, nightly, v=1.5, run=2", 900.0)];
        let line = changes(Sides::new("1.4", "1.5"), &before, &after).unwrap();
        assert!(
            line.starts_with("Changed: commit 4143d3a → 9c01e2f, pool 20 → 5, timeout"),
            "{line}"
        );
        assert!(line.contains("500") && !line.contains("more"), "{line}");
    }

    #[test]
    fn what_varies_between_repeats_is_no_change() {
        let before = [run("host=a", 500.0), run("host=b", 500.0)];
        let after = [run("host=c", 500.0), run("host=c", 500.0)];
        assert_eq!(changes(Sides::new("A", "B"), &before, &after), None);
    }

    #[test]
    fn an_operation_with_another_request_is_named() {
        let run_with = |path: &str| {
            let request = serde_json::json!({ "method": "GET", "path": path });
            let operation =
                serde_json::json!({ "name": "list", "kind": "read", "request": request });
            let protocol = serde_json::json!({ "title": "API", "operations": [operation] });
            let mut run = run("", 500.0);
            run.file.plan.cluster.custom = Some(serde_json::from_value(protocol).unwrap());
            [run]
        };
        let line =
            changes(Sides::new("A", "B"), &run_with("/items?n=5"), &run_with("/items?n=500"));
        assert_eq!(line.unwrap(), "Changed: the request of “list”.");
        let mixed = [run_with("/a"), run_with("/b")].concat();
        assert_eq!(changes(Sides::new("A", "B"), &mixed, &mixed), None);
    }
}
