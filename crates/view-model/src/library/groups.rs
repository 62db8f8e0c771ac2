//! Runs that the library lists as one row: a sweep, or a folder that was opened.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash, Hasher};

use serde::{Deserialize, Serialize};

use super::labels::run_count_label;
use super::{CARD_VERSION, LibraryCard};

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

/// A file named like `07-name-ID.fwit.json`. Files sort in the order in which a sweep writes them.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct NumberedFile {
    /// The time with which its ID begins.
    started: String,
    number: u32,
    id: String,
}

impl NumberedFile {
    fn parse(id: String, file_name: &str) -> Option<NumberedFile> {
        const ID_TIME_CHARS: usize = "20261230-203648".len();
        const MIN_DIGITS: usize = 2;
        let (digits, _) = file_name.strip_suffix(&format!("-{id}.fwit.json"))?.split_once('-')?;
        let number = digits.parse::<u32>().ok().filter(|_| digits.len() >= MIN_DIGITS)?;
        Some(NumberedFile { started: id.get(..ID_TIME_CHARS)?.to_owned(), number, id })
    }
}

/// One group for each sweep whose files are among these. `runs` are IDs with the names of their
/// files.
pub fn group_sweep_files<'a>(runs: impl Iterator<Item = (String, &'a str)>) -> Vec<RunGroup> {
    let mut files =
        Vec::from_iter(runs.filter_map(|(id, file_name)| NumberedFile::parse(id, file_name)));
    files.sort();
    // A run's own name may begin with a number too, but hardly with the next one.
    let sweeps = files.chunk_by(|earlier, later| later.number == earlier.number + 1);
    let group = |files: &[NumberedFile]| RunGroup {
        ids: files.iter().map(|file| file.id.clone()).collect(),
        ..RunGroup::default()
    };
    sweeps.filter(|files| files.len() > 1).map(group).collect()
}

/// The path from its group's folder on; empty for other runs.
pub fn folder_path(groups: &[RunGroup], id: &str) -> String {
    let path = |group: &RunGroup| {
        Some(format!("{}/{}", group.folder.as_ref()?, group.subfolders.get(id)?))
    };
    groups.iter().rev().find_map(path).unwrap_or_default().trim_end_matches('/').into()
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

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum ListEntry {
    Run(String),
    /// The IDs of its runs, in the list's order.
    Group(Vec<String>),
}

impl ListEntry {
    pub fn ids(&self) -> &[String] {
        match self {
            ListEntry::Run(id) => std::slice::from_ref(id),
            ListEntry::Group(ids) => ids,
        }
    }
}

/// A group takes the place of its first run in `sorted_ids`.
pub fn list_entries(sorted_ids: Vec<String>, groups: &[RunGroup]) -> Vec<ListEntry> {
    let members = Vec::from_iter(groups.iter().map(|group| BTreeSet::from_iter(&group.ids)));
    let mut lists = Vec::<(Option<usize>, Vec<String>)>::new();
    for id in sorted_ids {
        let group = members.iter().position(|ids| ids.contains(&id));
        match group.and_then(|_| lists.iter_mut().find(|(known, _)| *known == group)) {
            Some((_, ids)) => ids.push(id),
            None => lists.push((group, vec![id])),
        }
    }
    let entry = |(_, mut ids): (_, Vec<String>)| match ids.len() {
        1 => ListEntry::Run(ids.remove(0)),
        _ => ListEntry::Group(ids),
    };
    lists.into_iter().map(entry).collect()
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
        let entries = list_entries(ids("fdbeca"), &groups);
        assert_eq!(
            Vec::from_iter(entries.iter().map(|entry| entry.ids().concat())),
            ["f", "dc", "ba", "e"]
        );
    }

    #[test]
    fn each_opened_folder_is_a_group() {
        let paths = ["/tmp/v1/a", "", "/tmp/v1/b", "./v2", "", "./v2/x"];
        let groups = group_by_folder(paths.into_iter().map(|path| (path.into(), path)));
        let found = groups.iter().map(|group| (group.folder.as_deref().unwrap(), group.ids.len()));
        assert_eq!(Vec::from_iter(found), [("v1", 2), ("v2", 2)]);
        assert_eq!(folder_path(&groups, "/tmp/v1/b"), "v1/b");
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
}
