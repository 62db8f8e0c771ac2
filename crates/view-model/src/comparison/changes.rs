//! The line that says what was changed between two runs or groups: the load generator, tags and settings.

use std::collections::{BTreeMap, BTreeSet};

use fwit_analysis::grouping::settings::{
    DifferingSetting, differing_settings, load_generator_name,
};
use fwit_analysis::grouping::{Dimension, Grouping};
use fwit_analysis::run::view::{RunView, UserLabels};
use fwit_plan::plan::ROUTING_FIELDS;
use fwit_plan::plan::routing::is_routing_label;
use fwit_quantities::sides::Sides;
use fwit_run_file::text_format::join_sentences;

use crate::name_parts::is_part_of_name;

const MAX_NAMED_CHANGES: usize = 3;

/// A run, or the repeats of a group.
#[derive(Clone, Debug)]
pub(crate) struct ChangedSide<'a> {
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

/// `Changed: commit 4143d3a → 9c01e2f, clients 20 → 5.` What the names say is left out. If the
/// comparison `has_further` sides, the two are named.
pub(crate) fn describe_changes(sides: &Sides<ChangedSide>, has_further: bool) -> Option<String> {
    let runs = Vec::from_iter(sides.iter().flat_map(|side| side.runs.iter().copied()));
    let mut changes = Vec::from_iter(changed_load_generator(sides));
    changes.extend(changed_tags(sides, &runs));
    let among_repeats =
        &changed_requests(&sides.baseline.runs) | &changed_requests(&sides.candidate.runs);
    let requests = &changed_requests(&runs) - &among_repeats;
    changes.extend(requests.iter().map(|op| format!("the request of “{op}”")));
    let settings = changed_settings(sides, &runs);
    // A list without the load would look complete.
    let is_load_unknown = !settings.is_empty() && runs.iter().any(|run| has_unknown_load(run));
    changes.extend(settings.into_iter().filter(|_| !is_load_unknown));
    let unknown = is_load_unknown.then(|| "The load is unknown, and may differ.".to_owned());
    let Sides { baseline, candidate } = sides.as_ref().map(|side| side.name);
    let pair = if has_further { format!(" from {baseline} to {candidate}") } else { String::new() };
    join_sentences(list_changes(changes, &pair).into_iter().chain(unknown))
}

fn has_unknown_load(RunView { file, .. }: &RunView) -> bool {
    file.concurrency.clients == 0 && file.concurrency.offered_per_s.is_none()
}

fn list_changes(mut changes: Vec<String>, pair: &str) -> Option<String> {
    if changes.is_empty() {
        return None;
    }

    let more = changes.len().saturating_sub(MAX_NAMED_CHANGES);
    changes.truncate(MAX_NAMED_CHANGES);
    let rest = if more > 0 { format!(", and {more} more (see Details)") } else { String::new() };
    Some(format!("Changed{pair}: {}{rest}.", changes.join(", ")))
}

/// Whether each side's text is a part of its name.
fn is_in_names(sides: &Sides<ChangedSide>, texts: Sides<&str>) -> bool {
    sides.iter().zip(texts).all(|(side, text)| is_part_of_name(text, side.name))
}

/// A rerun in the page may have another one than the file that was opened. Imported runs are named
/// after their tools.
pub(super) fn changed_load_generator(sides: &Sides<ChangedSide>) -> Option<String> {
    let runs = sides.iter().flat_map(|side| &side.runs);
    let own = runs.map(|run| run.file.source.is_none().then(|| load_generator_name(run)));
    let names: Vec<String> = own.collect::<Option<_>>()?;
    let values = values_by_side(sides, &names).filter(|values| !is_in_names(sides, *values))?;
    Some(format!("load generator {} → {}", values.baseline, values.candidate))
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
    // The names say where the clients go.
    let names_routing = sides.iter().all(|side| side.name.split(", ").any(is_routing_label))
        && runs.windows(2).any(|pair| pair[0].routing_label() != pair[1].routing_label());
    let is_routing = |field: &str| ROUTING_FIELDS.contains(&field);
    let is_implied = |setting: &DifferingSetting| {
        names_routing && setting.field.as_deref().is_some_and(is_routing)
    };
    let mut changes = Vec::new();
    for setting in
        listed_settings(runs).filter(|setting| !setting.is_seed() && !is_implied(setting))
    {
        let Some(values) = values_by_side(sides, &setting.values) else { continue };
        let phrases = values_by_side(sides, &setting.phrases);
        if !phrases.is_some_and(|phrases| is_in_names(sides, phrases)) {
            changes.push(describe_changed_setting(&setting, values));
        }
    }
    changes
}

const SHORT_HASH_CHARS: usize = 7;
/// The length of a SHA-256 hash.
const MAX_HASH_CHARS: usize = 64;
const COMMIT: &str = "commit";
const COMMIT_TAG_KEYS: [&str; 5] = [COMMIT, "sha", "rev", "revision", "git"];
/// They only count or date the runs.
const IGNORED_TAG_KEYS: [&str; 7] = ["seed", "date", "time", "run", "repeat", "rep", "round"];

/// A hash has both letters and digits, which tells it from a word and from a date.
fn is_commit_hash(text: &str) -> bool {
    (SHORT_HASH_CHARS..=MAX_HASH_CHARS).contains(&text.len())
        && text.bytes().all(|byte| byte.is_ascii_hexdigit())
        && text.contains(|c: char| c.is_ascii_digit())
        && text.contains(|c: char| c.is_ascii_alphabetic())
}

/// The values of a run's tags by their keys. Tags without a key have `tag`, or `commit` if they are
/// hashes.
fn tags_by_key(labels: &UserLabels) -> BTreeMap<String, String> {
    let mut tags = BTreeMap::<String, String>::new();
    for tag in &labels.tags {
        let plain_key = if is_commit_hash(tag) { COMMIT } else { "tag" };
        let (key, value) = tag
            .split_once('=')
            .map_or((plain_key, &**tag), |(key, value)| (key.trim(), value.trim()));
        let key = if COMMIT_TAG_KEYS.contains(&&*key.to_lowercase()) { COMMIT } else { key };
        let value =
            if key == COMMIT && is_commit_hash(value) { &value[..SHORT_HASH_CHARS] } else { value };
        tags.entry(key.into())
            .and_modify(|all| *all += &format!(" {value}"))
            .or_insert(value.into());
    }
    tags.retain(|key, _| !IGNORED_TAG_KEYS.contains(&key.as_str()));
    tags
}

/// The commit that a run is tagged with.
pub(crate) fn commit_of(labels: &UserLabels) -> Option<String> {
    tags_by_key(labels).remove(COMMIT)
}

/// The label of such a field is only a path, such as `outages.0.at_s`.
fn is_field_of_list_entry(setting: &DifferingSetting) -> bool {
    setting.label.split('.').any(|part| part.parse::<usize>().is_ok())
}

/// An abbreviation such as `RTT` keeps its capital.
fn label_within_sentence(label: &str) -> String {
    let label = label.trim_start_matches("Simulated cluster, ").replace(", ", " ");
    let is_word = label.chars().nth(1).is_some_and(char::is_lowercase);
    if is_word { lowercase_first(&label) } else { label }
}

fn lowercase_first(text: &str) -> String {
    let mut chars = text.chars();
    chars.next().into_iter().flat_map(char::to_lowercase).chain(chars).collect()
}

/// The value of what a plan omits: an operation that it lacks, or a switch that is off.
const OMITTED: &str = "–";
/// The value of a switch that is on.
const ON: &str = "yes";

/// Words the change of one setting.
fn describe_changed_setting(setting: &DifferingSetting, values: Sides<&str>) -> String {
    let Sides { baseline: before, candidate: after } = values;
    let label = label_within_sentence(&setting.label);
    match (setting.weighted_operation(), before, after) {
        (Some(operation), OMITTED, _) => format!("“{operation}” added"),
        (Some(operation), _, OMITTED) => format!("“{operation}” removed"),
        (_, OMITTED, ON) => format!("{label} no → yes"),
        (_, ON, OMITTED) => format!("{label} yes → no"),
        _ if setting.has_short_values() => format!("{label} {before} → {after}"),
        _ => label,
    }
}

/// Longer values would not leave room for a sentence on the headline's second line.
const MAX_VALUES_BYTES: usize = 70;

#[derive(Clone, Debug)]
pub struct SideEffect<'a> {
    pub dimension: &'a Dimension,
    /// `50 → 20`.
    pub values: String,
}

pub(super) fn side_effects(grouping: &Grouping) -> impl Iterator<Item = SideEffect<'_>> {
    let dimensions = grouping.dimensions.iter().flat_map(Dimension::members);
    dimensions.filter(|dimension| dimension.name != grouping.by).filter_map(|dimension| {
        let text = join_values(&differing_values(grouping, dimension)?);
        let values = if text.len() <= MAX_VALUES_BYTES { text } else { "differs".into() };
        Some(SideEffect { dimension, values })
    })
}

/// The value of each group, in the first row in which they differ.
fn differing_values(grouping: &Grouping, dimension: &Dimension) -> Option<Vec<String>> {
    for row in &grouping.rows {
        let first_runs = row.runs.iter().filter_map(|group| group.first());
        let values = Vec::from_iter(first_runs.map(|run| dimension.values[*run].clone()));
        if values.iter().any(|value| *value != values[0]) {
            return Some(values);
        }
    }
    None
}

const MAX_LISTED_LEADERS: usize = 3;

/// The leaders of each run that had any, in their order. `None` unless they differ.
pub(crate) fn find_other_leaders<'a>(runs: &[&'a RunView]) -> Option<Vec<Vec<&'a str>>> {
    let leaders =
        Vec::from_iter(runs.iter().map(|run| leaders_of(run)).filter(|it| !it.is_empty()));
    leaders.windows(2).any(|pair| pair[0] != pair[1]).then_some(leaders)
}

fn leaders_of(run: &RunView) -> Vec<&str> {
    let spans = run.file.leadership.iter().flat_map(|leadership| &leadership.spans);
    let measured = spans.filter(|span| span.until_s >= run.file.window.warmup_s);
    let mut names: Vec<&str> = measured.filter_map(|span| span.node.as_deref()).collect();
    names.dedup();
    if names.is_empty() {
        names
            .extend(run.file.nodes.iter().find(|n| n.leads == Some(true)).map(|n| n.name.as_str()));
    }
    names
}

/// `n1 → n1, then n3`.
pub(crate) fn describe_leaders(by_run: &[Vec<&str>]) -> String {
    let describe = |names: &Vec<&str>| match names.len() {
        ..=MAX_LISTED_LEADERS => names.join(", then "),
        count => format!("{count} in turn"),
    };
    join_values(&Vec::from_iter(by_run.iter().map(describe)))
}

/// With more runs, only the distinct values are listed.
const MAX_RUNS_WITH_VALUES: usize = 2;
/// Long enough for an address.
const MAX_VALUE_CHARS: usize = 48;

/// The label and the values of each setting that differs between whole runs.
pub(crate) fn list_differences(runs: &[&RunView]) -> Vec<(String, String)> {
    let generators = Vec::from_iter(runs.iter().map(|run| load_generator_name(run)));
    let generators = join_if_different(&generators).map(|values| ("Measured by".into(), values));
    let settings = listed_settings(runs).map(|setting| {
        let fits = setting.values.iter().all(|value| value.chars().count() <= MAX_VALUE_CHARS);
        let values = if fits { join_values(&setting.values) } else { "differs".into() };
        (setting.label, values)
    });
    let requests =
        changed_requests(runs).into_iter().map(|op| (format!("Request “{op}”"), "differs".into()));
    generators.into_iter().chain(settings).chain(requests).collect()
}

/// Without the fields of list entries, which have no readable labels.
fn listed_settings(runs: &[&RunView]) -> impl Iterator<Item = DifferingSetting> + use<> {
    differing_settings(runs).into_iter().filter(|setting| !is_field_of_list_entry(setting))
}

/// The operations that have the same name in another run, but another request. Runs of plain URLs
/// are left out, because their names show the requests.
fn changed_requests<'a>(runs: &[&'a RunView]) -> BTreeSet<&'a str> {
    let protocols = runs.iter().flat_map(|run| &run.file.plan.cluster.custom);
    let operations = protocols
        .filter(|protocol| !protocol.no_status_requests)
        .flat_map(|protocol| &protocol.operations);
    let mut first_requests = BTreeMap::new();
    let changed = operations
        .filter(|spec| **first_requests.entry(&spec.name).or_insert(&spec.request) != spec.request);
    changed.map(|spec| spec.name.as_str()).collect()
}

fn join_if_different(values: &[String]) -> Option<String> {
    values.windows(2).any(|pair| pair[0] != pair[1]).then(|| join_values(values))
}

/// `50 → 20` for two runs; for more, their distinct values.
fn join_values(values: &[String]) -> String {
    if values.len() <= MAX_RUNS_WITH_VALUES {
        return values.join(" → ");
    }
    let distinct = values.iter().enumerate().filter(|(i, value)| !values[..*i].contains(value));
    distinct.map(|(_, value)| value.as_str()).collect::<Vec<_>>().join(" / ")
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
        let sides = Sides::new(side(names.baseline, before), side(names.candidate, after));
        describe_changes(&sides, false)
    }

    #[test]
    fn among_further_sides_the_two_are_named() {
        let runs =
            [("oak", "pool=20"), ("pine", "pool=5")].map(|(it, tags)| (it, run(tags, 500.0)));
        let [a, b] = runs.each_ref().map(|(name, run)| ChangedSide { name, runs: vec![run] });
        let line = describe_changes(&Sides::new(a, b), true);
        assert_eq!(line.unwrap(), "Changed from oak to pine: pool 20 → 5.");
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
    fn another_load_generator_is_the_first_change() {
        let mut native = run("pool=20", 500.0);
        native.file.environment.insert("client".into(), "native".into());
        let line = changes(Sides::new("A", "B"), &[native], &[run("pool=5", 500.0)]);
        assert_eq!(line.unwrap(), "Changed: load generator native client → browser, pool 20 → 5.");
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
