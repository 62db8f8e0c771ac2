//! The sort order and selection of the library list, kept until the page closes, and its groups of
//! runs, which the local storage keeps. The search query is in the URL.

use std::collections::BTreeSet;

use fwit_plan::json;
use fwit_view_model::library::groups::RunGroup;
use fwit_view_model::library::order::LibrarySortOrder;
use fwit_view_model::library::selection::LibrarySelection;
use leptos::prelude::*;

use crate::browser::prefs;

const GROUPS_KEY: &str = "groups";

/// Counts runs.
#[derive(Clone, Copy, Debug)]
pub struct ExportProgress {
    pub packed: usize,
    pub total: usize,
}

#[derive(Clone, Copy)]
pub struct LibraryListState {
    pub order: RwSignal<LibrarySortOrder>,
    pub selection: RwSignal<LibrarySelection>,
    pub groups: RwSignal<Vec<RunGroup>>,
    /// The first IDs of the expanded groups.
    pub open_groups: RwSignal<BTreeSet<String>>,
    /// `None` unless an export is in progress.
    pub export_progress: RwSignal<Option<ExportProgress>>,
}

impl LibraryListState {
    /// The latest run first, none selected.
    pub fn new() -> LibraryListState {
        LibraryListState {
            order: RwSignal::new(LibrarySortOrder::default()),
            selection: RwSignal::new(LibrarySelection::default()),
            groups: RwSignal::default(),
            open_groups: RwSignal::default(),
            export_progress: RwSignal::new(None),
        }
    }

    /// Reads the groups anew, because another tab may have changed them.
    pub fn load_groups(self) {
        let stored = prefs::get_preference(GROUPS_KEY)
            .and_then(|text| json::parse_json(text.as_bytes()).ok());
        if let Some(groups) = stored.filter(|groups| *groups != *self.groups.read_untracked()) {
            self.groups.set(groups);
        }
    }

    pub fn edit_groups(self, edit: impl FnOnce(&mut Vec<RunGroup>)) {
        self.load_groups();
        self.groups.update(edit);
        prefs::set_preference(
            GROUPS_KEY,
            Some(&self.groups.with_untracked(json::to_compact_string)),
        );
    }
}
