//! Tracks which runs in the library list are selected.

use std::collections::BTreeSet;

/// The selected runs, by ID.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LibrarySelection {
    ids: BTreeSet<String>,
    /// The run that was selected or deselected last, where a range begins.
    range_anchor: Option<String>,
}

impl LibrarySelection {
    pub fn contains(&self, id: &str) -> bool {
        self.ids.contains(id)
    }

    pub fn len(&self) -> usize {
        self.ids.len()
    }

    pub fn is_empty(&self) -> bool {
        self.ids.is_empty()
    }

    /// The state of the "select all" checkbox: `Some(true)` if all visible runs are selected,
    /// `Some(false)` if none is, and `None` otherwise.
    pub fn select_all_checkbox_state(&self, visible_ids: &[String]) -> Option<bool> {
        let selected_count = visible_ids.iter().filter(|id| self.contains(id)).count();
        match selected_count {
            0 => Some(false),
            n if n == visible_ids.len() => Some(true),
            _ => None,
        }
    }

    /// The run to focus when the selected ones are deleted: the next one after them, otherwise the
    /// last one before.
    pub fn focus_after_delete(&self, visible_ids: &[String]) -> Option<String> {
        let first = visible_ids.iter().position(|id| self.contains(id)).unwrap_or_default();
        let (before, after) = visible_ids.split_at_checked(first)?;
        after.iter().find(|id| !self.contains(id)).or_else(|| before.last()).cloned()
    }

    /// Selects or deselects a run. With `extend_range`, all runs shown between the last one and
    /// this get the same state.
    pub fn toggle(&mut self, id: &str, extend_range: bool, visible_ids: &[String]) {
        let select = !self.contains(id);
        let position_of = |id: &str| visible_ids.iter().position(|other| other == id);
        let from = self.range_anchor.as_deref().filter(|_| extend_range).and_then(position_of);
        let ids = match (from, position_of(id)) {
            (Some(a), Some(b)) => visible_ids.get(a.min(b)..=a.max(b)).unwrap_or_default(),
            _ => &[id.to_string()],
        };
        for id in ids {
            self.set_selected(id, select);
        }
        self.range_anchor = Some(id.to_string());
    }

    /// Selects or deselects all of these runs.
    pub fn set_all_selected(&mut self, visible_ids: &[String], is_selected: bool) {
        visible_ids.iter().for_each(|id| self.set_selected(id, is_selected));
    }

    /// Deselects all runs.
    pub fn clear(&mut self) {
        *self = LibrarySelection::default();
    }

    fn set_selected(&mut self, id: &str, is_selected: bool) {
        if is_selected {
            self.ids.insert(id.to_string());
        } else {
            self.ids.remove(id);
        }
    }

    /// Deselects runs that are not in `existing_ids`.
    pub fn retain(&mut self, existing_ids: &[&str]) {
        self.ids.retain(|id| existing_ids.contains(&id.as_str()));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sample_ids() -> Vec<String> {
        ["a", "b", "c", "d", "e"].map(String::from).to_vec()
    }

    fn joined_selected_ids(selection: &LibrarySelection) -> String {
        selection.ids.iter().map(String::as_str).collect()
    }

    #[test]
    fn range_takes_state_of_clicked_run() {
        let visible_ids = sample_ids();
        let mut selection = LibrarySelection::default();
        selection.toggle("d", true, &visible_ids);
        selection.toggle("b", true, &visible_ids);
        assert_eq!(joined_selected_ids(&selection), "bcd");
        selection.toggle("c", true, &visible_ids);
        assert_eq!(joined_selected_ids(&selection), "d");
        // Without `range`, only this run changes.
        selection.toggle("a", false, &visible_ids);
        assert_eq!(joined_selected_ids(&selection), "ad");
        // The start of the range is no longer shown.
        selection.toggle("e", true, &visible_ids[1..]);
        assert_eq!(joined_selected_ids(&selection), "ade");
    }

    #[test]
    fn selecting_visible_runs_leaves_hidden_runs_unchanged() {
        let visible_ids = sample_ids();
        let mut selection = LibrarySelection::default();
        assert_eq!(selection.select_all_checkbox_state(&visible_ids), Some(false));
        selection.toggle("a", false, &visible_ids);
        assert_eq!(selection.select_all_checkbox_state(&visible_ids), None);
        selection.set_all_selected(&visible_ids[1..3], true);
        assert_eq!((selection.len(), joined_selected_ids(&selection)), (3, "abc".into()));
        assert_eq!(selection.select_all_checkbox_state(&visible_ids[1..3]), Some(true));
        assert_eq!(selection.focus_after_delete(&visible_ids).as_deref(), Some("d"));
        assert_eq!(selection.focus_after_delete(&visible_ids[..3]), None);
        assert_eq!(
            LibrarySelection { ids: BTreeSet::from(["e".into()]), range_anchor: None }
                .focus_after_delete(&visible_ids),
            Some("d".into())
        );
        selection.set_all_selected(&visible_ids[1..], false);
        assert_eq!(joined_selected_ids(&selection), "a");
        selection.retain(&["b"]);
        assert!(selection.is_empty());
        selection.toggle("a", false, &visible_ids);
        selection.clear();
        assert_eq!(selection, LibrarySelection::default());
    }
}
