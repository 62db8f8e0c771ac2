//! The sort order and selection of the library list, kept until the page closes, and its groups of
//! runs, which the local storage keeps. The search query is in the URL.

use std::collections::BTreeSet;

use fwit_plan::json;
use fwit_view_model::library::LibraryCard;
use fwit_view_model::library::groups::{RunGroup, add_group, find_new_sweeps, folder_path};
use fwit_view_model::library::order::LibrarySortOrder;
use fwit_view_model::library::search::LibraryQuery;
use fwit_view_model::library::selection::LibrarySelection;
use leptos::prelude::*;

use crate::browser::clock::format_local_date_time;
use crate::browser::prefs;

const GROUPS_KEY: &str = "groups";

pub(super) fn stored_groups() -> Option<Vec<RunGroup>> {
    json::parse_json(prefs::get_preference(GROUPS_KEY)?.as_bytes()).ok()
}

/// A search also finds what the list shows besides the card: the run's folder and its local time.
pub fn matches_search(query: &LibraryQuery, groups: &[RunGroup], card: &LibraryCard) -> bool {
    let context =
        format!("{}\n{}", folder_path(groups, &card.id), format_local_date_time(&card.started_at));
    query.matches(card, &context)
}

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
            groups: RwSignal::new(stored_groups().unwrap_or_default()),
            open_groups: RwSignal::default(),
            export_progress: RwSignal::new(None),
        }
    }

    /// Reads the groups anew, because another tab may have changed them.
    fn load_groups(self) {
        if let Some(groups) =
            stored_groups().filter(|groups| *groups != *self.groups.read_untracked())
        {
            self.groups.set(groups);
        }
    }

    /// Also reads the groups anew. `cards` are newest first.
    pub fn add_recorded_sweeps(self, cards: &[LibraryCard]) {
        self.load_groups();
        for sweep in self.groups.with_untracked(|groups| find_new_sweeps(groups, cards)) {
            self.edit_groups(|groups| add_group(groups, sweep));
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
