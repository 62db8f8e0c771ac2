//! Folds each group into one entry of the library list.

use std::collections::BTreeSet;

use super::RunGroup;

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
