//! The sort order and selection of the library list, kept until the page closes. The search query
//! is in the URL.

use leptos::prelude::*;

use fwit_view_model::library::order::LibrarySortOrder;
use fwit_view_model::library::selection::LibrarySelection;

#[derive(Clone, Copy)]
pub struct LibraryListState {
    pub order: RwSignal<LibrarySortOrder>,
    pub selection: RwSignal<LibrarySelection>,
    /// During an export: the number of runs packed so far, and the total.
    pub export_progress: RwSignal<Option<[usize; 2]>>,
}

impl LibraryListState {
    /// The latest run first, none selected.
    pub fn new() -> LibraryListState {
        LibraryListState {
            order: RwSignal::new(LibrarySortOrder::default()),
            selection: RwSignal::new(LibrarySelection::default()),
            export_progress: RwSignal::new(None),
        }
    }
}
