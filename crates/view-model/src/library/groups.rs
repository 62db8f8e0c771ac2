//! Runs that the library lists as one row: a test, a sweep, or a folder that was opened.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash, Hasher};

use fwit_analysis::run::view::RunEndReason;
use fwit_run_file::membership::SweepMembership;
use fwit_run_file::timestamp::parse_rfc3339_to_epoch_us;
use serde::{Deserialize, Serialize};

use super::card::{CARD_VERSION, LibraryCard, LibraryCardKind, UNKNOWN_SETTINGS};
use super::labels::run_count_label;

/// It is stored apart from its runs, which need not all exist any more.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct RunGroup {
    /// `None` for a sweep.
    pub folder: Option<String>,
    /// In the order of their comparison.
    pub ids: Vec<String>,
    /// The path of each run's folder below `folder`, by the run's ID.
    pub subfolders: BTreeMap<String, String>,
    /// That of the comparison, for the runs with this [`fingerprint`].
    pub headline: Option<(u64, String)>,
}

/// Changes when a run is deleted or renamed, as its comparison does.
pub fn fingerprint(cards: &[LibraryCard]) -> u64 {
    let mut hasher = DefaultHasher::new();
    cards.iter().for_each(|card| (CARD_VERSION, &card.id, &card.name).hash(&mut hasher));
    // JSON numbers have 53 bits.
    hasher.finish() >> 11
}

/// Each run is in one group, the newest.
pub fn add_group(groups: &mut Vec<RunGroup>, new: RunGroup) {
    let taken = BTreeSet::from_iter(&new.ids);
    groups.iter_mut().for_each(|group| group.ids.retain(|id| !taken.contains(id)));
    groups.push(new);
    groups.retain(|group| group.ids.len() > 1);
}

impl RunGroup {
    /// The folder, or what the names of a sweep's runs have in common.
    pub fn name(&self, cards: &[LibraryCard]) -> String {
        let is_common = |part: &&str| {
            cards.iter().all(|card| card.name.split(", ").any(|other| other == *part))
        };
        let parts =
            cards.first().map(|first| Vec::from_iter(first.name.split(", ").filter(is_common)));
        let common = parts.filter(|parts| !parts.is_empty()).map(|parts| parts.join(", "));
        self.folder.clone().or(common).unwrap_or("Sweep".into())
    }

    /// `sweep, 30 runs, simulated`.
    pub fn describe(&self, cards: &[LibraryCard]) -> String {
        let kind = match &self.folder {
            Some(_) => "folder, ",
            None if cards.len() > 2 => "sweep, ",
            None => "",
        };
        let simulated = if cards.iter().all(|card| card.simulated) { ", simulated" } else { "" };
        let finished = describe_incomplete_sweep(&self.ids, cards).map(|part| part + " finished");
        format!("{kind}{}{simulated}", finished.unwrap_or_else(|| run_count_label(cards.len())))
    }
}

/// The sweeps that their runs record, and that no group has yet. A folder's group keeps its runs.
/// `cards` are newest first.
pub fn find_new_sweeps(groups: &[RunGroup], cards: &[LibraryCard]) -> Vec<RunGroup> {
    let members = groups.iter().flat_map(|group| group.ids.iter().map(move |id| (id, group)));
    let group_of = BTreeMap::from_iter(members);
    let mut sweeps = BTreeMap::<&str, Vec<(usize, &String)>>::new();
    for card in cards.iter().rev() {
        let is_in_folder = group_of.get(&card.id).is_some_and(|group| group.folder.is_some());
        if let Some(sweep) = card.sweep.as_ref().filter(|_| !is_in_folder) {
            sweeps.entry(&sweep.id).or_default().push((sweep.combination, &card.id));
        }
    }

    let to_group = |mut runs: Vec<(usize, &String)>| {
        runs.sort_by_key(|(combination, _)| *combination);
        RunGroup {
            ids: runs.into_iter().map(|(_, id)| id.clone()).collect(),
            ..RunGroup::default()
        }
    };
    let is_new = |sweep: &RunGroup| {
        sweep.ids.len() > 1 && sweep.ids.iter().any(|id| !group_of.contains_key(id))
    };
    sweeps.into_values().map(to_group).filter(is_new).collect()
}

/// `7 of 9 runs`, if all of these runs are of one sweep, and the library lacks a finished run of it.
pub fn describe_incomplete_sweep(ids: &[String], cards: &[LibraryCard]) -> Option<String> {
    let ids = BTreeSet::from_iter(ids);
    let mut sweeps =
        cards.iter().filter(|card| ids.contains(&card.id)).map(|card| card.sweep.as_ref());
    let sweep = sweeps.next()??;
    let is_same = |other: Option<&SweepMembership>| other.is_some_and(|other| other.id == sweep.id);
    // A run that its threshold has stopped counts as a result.
    let is_finished = |card: &&LibraryCard| {
        card.ended == RunEndReason::Completed
            || (card.ended == RunEndReason::Stopped && card.has_failed_check)
    };
    let finished =
        cards.iter().filter(|card| is_same(card.sweep.as_ref())).filter(is_finished).count();
    (sweeps.all(is_same) && finished < sweep.runs)
        .then(|| format!("{finished} of {}", run_count_label(sweep.runs)))
}

/// One group for each top-level folder, named after the deepest folder that has all its runs.
/// `runs` are IDs with the paths of their folders.
pub fn group_by_folder<'a>(runs: impl Iterator<Item = (String, &'a str)>) -> Vec<RunGroup> {
    let mut by_top_folder = BTreeMap::<&str, Vec<RunInFolder>>::new();
    for (id, path) in runs {
        let path = Vec::from_iter(path.split('/').filter(|part| !["", ".", ".."].contains(part)));
        if let Some(&top) = path.first() {
            by_top_folder.entry(top).or_default().push(RunInFolder { id, path });
        }
    }
    by_top_folder.values().map(|runs| folder_group(runs)).collect()
}

struct RunInFolder<'a> {
    id: String,
    /// The folders from the top down.
    path: Vec<&'a str>,
}

/// There is at least one run, and all have the same top-level folder.
fn folder_group(runs: &[RunInFolder]) -> RunGroup {
    let first = &runs[0].path;
    let is_common =
        |depth: &usize| runs.iter().all(|run| run.path.get(*depth) == first.get(*depth));
    let depth = (0..first.len()).take_while(is_common).count();
    RunGroup {
        folder: Some(first[depth - 1].into()),
        ids: runs.iter().map(|run| run.id.clone()).collect(),
        subfolders: runs.iter().map(|run| (run.id.clone(), run.path[depth..].join("/"))).collect(),
        headline: None,
    }
}

/// The path from its group's folder on; empty for other runs.
pub fn folder_path(groups: &[RunGroup], id: &str) -> String {
    let path = |group: &RunGroup| {
        Some(format!("{}/{}", group.folder.as_ref()?, group.subfolders.get(id)?))
    };
    groups.iter().rev().find_map(path).unwrap_or_default().trim_end_matches('/').into()
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum ListEntry {
    Run(String),
    /// The IDs of its runs, in the list's order.
    Group(Vec<String>),
    /// Like a group, for the runs of one test.
    Test(Vec<String>),
}

impl ListEntry {
    pub fn ids(&self) -> &[String] {
        match self {
            ListEntry::Run(id) => std::slice::from_ref(id),
            ListEntry::Group(ids) | ListEntry::Test(ids) => ids,
        }
    }
}

/// A group or a test takes the place of its first run in `sorted`. A run of a group is in no test.
pub fn list_entries(sorted: &[&LibraryCard], groups: &[RunGroup]) -> Vec<ListEntry> {
    #[derive(PartialEq, Eq, PartialOrd, Ord)]
    enum Owner<'a> {
        Group(usize),
        Test(&'a str),
        Nobody(&'a str),
    }

    let members = groups
        .iter()
        .enumerate()
        .flat_map(|(index, group)| group.ids.iter().map(move |id| (id, index)));
    let group_of = BTreeMap::from_iter(members);
    let mut positions = BTreeMap::new();
    let mut lists = Vec::<Vec<String>>::new();
    for card in sorted {
        let owner = match group_of.get(&card.id) {
            Some(index) => Owner::Group(*index),
            None if card.kind == LibraryCardKind::Run => Owner::Test(&card.test.id),
            None => Owner::Nobody(&card.id),
        };
        let position = *positions.entry(owner).or_insert(lists.len());
        lists.resize(positions.len(), Vec::new());
        lists[position].push(card.id.clone());
    }
    let entry = |mut ids: Vec<String>| match ids.len() {
        1 => ListEntry::Run(ids.remove(0)),
        _ if group_of.contains_key(&ids[0]) => ListEntry::Group(ids),
        _ => ListEntry::Test(ids),
    };
    lists.into_iter().map(entry).collect()
}

/// Converts to lower case, and removes the accents of European alphabets.
pub(super) fn fold_case_and_accents(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    for c in text.chars().flat_map(char::to_lowercase) {
        match c {
            // Combining accents, which follow their letter.
            '\u{300}'..='\u{36f}' => {}
            'à'..='å' | 'ā' | 'ă' | 'ą' => out.push('a'),
            'ç' | 'ć' | 'ĉ' | 'ċ' | 'č' => out.push('c'),
            'ď' | 'đ' => out.push('d'),
            'è'..='ë' | 'ē' | 'ĕ' | 'ė' | 'ę' | 'ě' => out.push('e'),
            'ĝ' | 'ğ' | 'ġ' | 'ģ' => out.push('g'),
            'ì'..='ï' | 'ĩ' | 'ī' | 'ĭ' | 'į' | 'ı' => out.push('i'),
            'ĺ' | 'ļ' | 'ľ' | 'ł' => out.push('l'),
            'ñ' | 'ń' | 'ņ' | 'ň' => out.push('n'),
            'ò'..='ö' | 'ø' | 'ō' | 'ŏ' | 'ő' => out.push('o'),
            'ŕ' | 'ŗ' | 'ř' => out.push('r'),
            'ś' | 'ŝ' | 'ş' | 'š' | 'ș' => out.push('s'),
            'ţ' | 'ť' | 'ț' => out.push('t'),
            'ù'..='ü' | 'ũ' | 'ū' | 'ŭ' | 'ů' | 'ű' | 'ų' => out.push('u'),
            'ý' | 'ÿ' => out.push('y'),
            'ź' | 'ż' | 'ž' => out.push('z'),
            'ß' => out.push_str("ss"),
            'æ' => out.push_str("ae"),
            'œ' => out.push_str("oe"),
            c => out.push(c),
        }
    }
    out
}

/// The ID of the run with this setting that started closest to `started_at`, skipping `excluded`.
/// Completed runs are preferred.
pub fn nearest_run_with_settings_hash(
    cards: &[LibraryCard],
    settings_hash: u64,
    excluded: &[&str],
    started_at: &str,
) -> Option<String> {
    if settings_hash == UNKNOWN_SETTINGS {
        return None;
    }
    let matching = cards
        .iter()
        .filter(|card| card.setting == settings_hash && !excluded.contains(&card.id.as_str()));
    let started_at = parse_rfc3339_to_epoch_us(started_at).unwrap_or_default();
    let time_difference = |c: &LibraryCard| {
        parse_rfc3339_to_epoch_us(&c.started_at)
            .map_or(u64::MAX, |started| started.abs_diff(started_at))
    };
    matching
        .min_by_key(|c| (c.ended != RunEndReason::Completed, time_difference(c)))
        .map(|c| c.id.clone())
}

#[cfg(test)]
mod tests {
    use fwit_run_file::membership::TestMembership;

    use super::*;

    #[test]
    fn every_run_is_listed_once_and_in_its_newest_group() {
        let ids = |text: &str| Vec::from_iter(text.chars().map(String::from));
        let mut groups = Vec::new();
        for members in ["abc", "cd", "ex"] {
            add_group(&mut groups, RunGroup { ids: ids(members), ..RunGroup::default() });
        }
        let sample =
            LibraryCard::from_run(&fwit_analysis::run::sample::sample_run_view("a", 1.0), 0);
        let card = |id: String| LibraryCard {
            test: TestMembership::new(id.replace('g', "f")),
            id,
            ..sample.clone()
        };
        let cards = Vec::from_iter(ids("fdbecag").into_iter().map(card));
        let entries = list_entries(&Vec::from_iter(&cards), &groups);
        assert_eq!(
            Vec::from_iter(entries.iter().map(|entry| entry.ids().concat())),
            ["fg", "dc", "ba", "e"]
        );
    }

    #[test]
    fn a_recorded_sweep_is_a_group_that_says_what_it_lacks() {
        let sample =
            LibraryCard::from_run(&fwit_analysis::run::sample::sample_run_view("a", 1.0), 0);
        let card = |(id, sweep, combination): (&str, &str, usize)| LibraryCard {
            id: id.into(),
            sweep: Some(SweepMembership {
                id: sweep.into(),
                combination,
                combinations: 3,
                runs: 3,
            }),
            ..sample.clone()
        };
        let mut cards = [("d", "y", 0), ("c", "x", 1), ("b", "x", 0), ("a", "x", 1)].map(card);
        let groups = find_new_sweeps(&[], &cards);
        assert_eq!(Vec::from_iter(groups.iter().map(|group| group.ids.concat())), ["bac"]);
        assert_eq!(find_new_sweeps(&groups, &cards), []);

        assert_eq!(groups[0].describe(&cards[1..]), "sweep, 3 runs");
        cards[1].ended = RunEndReason::Recovered;
        assert_eq!(groups[0].describe(&cards[1..]), "sweep, 2 of 3 runs finished");
        assert_eq!(describe_incomplete_sweep(&["d".into(), "a".into()], &cards), None);
    }

    #[test]
    fn each_opened_folder_is_a_group() {
        let paths = ["/tmp/v1/a", "", "/tmp/v1/b", "./v2", "", "./v2/x"];
        let groups = group_by_folder(paths.into_iter().map(|path| (path.into(), path)));
        let found = groups.iter().map(|group| (group.folder.as_deref().unwrap(), group.ids.len()));
        assert_eq!(Vec::from_iter(found), [("v1", 2), ("v2", 2)]);
        assert_eq!(folder_path(&groups, "/tmp/v1/b"), "v1/b");
    }
}
