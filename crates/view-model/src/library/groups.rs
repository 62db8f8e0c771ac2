//! Runs that the library lists as one row: a test, a sweep, or a folder that was opened.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash, Hasher};

use fwit_analysis::run::view::RunEndReason;
use fwit_run_file::run_id::time_of_id_us;
use fwit_run_file::timestamp::parse_rfc3339_to_epoch_us;
use serde::{Deserialize, Serialize};

use super::card::{CARD_VERSION, LibraryCard, UNKNOWN_SETTINGS};
use super::labels::run_count_label;
use super::test_runs::TestKey;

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
        format!("{kind}{}{simulated}", run_count_label(cards.len()))
    }
}

/// The runs of a sweep follow each other. A gap ends it if it exceeds the usual one by both of these.
const PAUSE_FACTOR: i64 = 10;
const MIN_PAUSE_US: i64 = 60_000_000;

/// A file named like `07-name-ID.fwit.json`. The number is that of its combination of settings,
/// which a sweep runs in a random order, and may repeat.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct NumberedFile<'a> {
    started_us: i64,
    number: usize,
    name: &'a str,
    id: String,
}

impl NumberedFile<'_> {
    fn parse(id: String, file_name: &str) -> Option<NumberedFile<'_>> {
        const MIN_DIGITS: usize = 2;
        let (digits, name) =
            file_name.strip_suffix(&format!("-{id}.fwit.json"))?.split_once('-')?;
        let number = digits.parse().ok().filter(|_| digits.len() >= MIN_DIGITS)?;
        Some(NumberedFile { started_us: time_of_id_us(&id)?, number, name, id })
    }
}

/// One group for each sweep whose files are among these. `runs` are IDs with the names of their
/// files.
pub fn group_sweep_files<'a>(runs: impl Iterator<Item = (String, &'a str)>) -> Vec<RunGroup> {
    let mut files =
        Vec::from_iter(runs.filter_map(|(id, file_name)| NumberedFile::parse(id, file_name)));
    // A run's own name may begin with a number too, but hardly with 0 or with the next one.
    let numbers = BTreeSet::from_iter(files.iter().map(|file| file.number));
    files.retain(|file| file.number < 10 || numbers.contains(&(file.number - 1)));
    files.sort();

    let mut groups = Vec::new();
    let mut pending = vec![&mut files[..]];
    while let Some(files) = pending.pop() {
        if let Some(index) = start_of_another_sweep(files) {
            let (earlier, later) = files.split_at_mut(index);
            pending.extend([later, earlier]);
        } else if files.len() > 1 {
            files.sort_by_key(|file| file.number);
            let ids = files.iter().map(|file| file.id.clone()).collect();
            groups.push(RunGroup { ids, ..RunGroup::default() });
        }
    }
    groups
}

/// `files` are in the order of time. `None` if they are all of one sweep.
fn start_of_another_sweep(files: &[NumberedFile]) -> Option<usize> {
    let gap_before = |index: &usize| files[*index].started_us - files[index - 1].started_us;
    let mut by_gap = Vec::from_iter(1..files.len());
    by_gap.sort_by_key(gap_before);
    let longest = *by_gap.last()?;
    let usual_gap_us = gap_before(&by_gap[(by_gap.len() - 1) / 2]);
    if gap_before(&longest) > PAUSE_FACTOR * usual_gap_us + MIN_PAUSE_US {
        return Some(longest);
    }
    // Within a sweep, a number always has the same name.
    let mut latest = BTreeMap::new();
    files.iter().enumerate().find_map(|(index, file)| {
        let earlier = latest
            .insert(file.number, index)
            .filter(|earlier| files[*earlier].name != file.name)?;
        (earlier + 1..=index).max_by_key(gap_before)
    })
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
        Test(TestKey<'a>),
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
            None => TestKey::from_card(card).map_or(Owner::Nobody(&card.id), Owner::Test),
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

// Normalizes text, so that searching and sorting ignore case and accents.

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
        let card = |id: String| LibraryCard { name: id.replace('g', "f"), id, ..sample.clone() };
        let cards = Vec::from_iter(ids("fdbecag").into_iter().map(card));
        let entries = list_entries(&Vec::from_iter(&cards), &groups);
        assert_eq!(
            Vec::from_iter(entries.iter().map(|entry| entry.ids().concat())),
            ["fg", "dc", "ba", "e"]
        );
    }

    #[test]
    fn the_files_of_each_sweep_form_a_group() {
        let files = [
            (2, "100001-b"),
            (1, "100001-z"),
            (3, "100009-c"),
            (1, "110000-d"),
            (2, "110005-e"),
            (50, "120000-f"),
        ]
        .map(|(number, id)| {
            (format!("20261230-{id}"), format!("{number:02}-clients-20261230-{id}.fwit.json"))
        });
        let groups = group_sweep_files(files.iter().map(|(id, name)| (id.clone(), name.as_str())));
        let ends = |group: &RunGroup| {
            String::from_iter(group.ids.iter().filter_map(|id| id.chars().last()))
        };
        assert_eq!(Vec::from_iter(groups.iter().map(ends)), ["zbc", "de"]);
    }

    #[test]
    fn shuffled_and_repeated_runs_stay_together() {
        let runs = [
            (0, "03-a"),
            (5, "01-a"),
            (10, "02-a"),
            (15, "02-a"),
            (20, "03-a"),
            (25, "01-a"),
            (35, "04-b"),
            (40, "02-b"),
            (45, "01-b"),
            (50, "03-b"),
        ];
        let files = runs.map(|(second, name)| {
            let id = format!("20261230-1000{second:02}-x");
            (format!("{name}-{id}.fwit.json"), id)
        });
        let groups = group_sweep_files(files.iter().map(|(name, id)| (id.clone(), name.as_str())));
        assert_eq!(Vec::from_iter(groups.iter().map(|group| group.ids.len())), [6, 4]);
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
