//! Runs that the library lists as one row: a sweep, or a folder that was opened.

mod folders;
mod list;
mod sweep_files;

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash, Hasher};

use serde::{Deserialize, Serialize};

pub use self::folders::{folder_path, group_by_folder};
pub use self::list::{ListEntry, list_entries};
pub use self::sweep_files::group_sweep_files;
use super::card::{CARD_VERSION, LibraryCard};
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
        format!("{kind}{}{simulated}", run_count_label(cards.len()))
    }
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
}
