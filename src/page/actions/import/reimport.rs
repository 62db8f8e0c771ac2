//! Reads an ambiguous file again in another way.

use fwit_view_model::library::LibraryCard;
use fwit_view_model::page::route::Route;
use leptos::prelude::*;

use crate::page::actions::PageActions;
use crate::page::state::navigate_to;

impl PageActions {
    /// Imports a run's source file again with an additional import option, and replaces the run
    /// with the result.
    pub fn reimport_with_option(self, id: &str, import_option: &str) {
        let Some(previous) = self.imports.ambiguous_source_file(id) else {
            return self.notices.show_error("Open the file again: this page no longer has it.");
        };
        let import_options = [previous.import_options, vec![import_option.to_string()]].concat();
        leptos::task::spawn_local(async move {
            let opened = self.import_files(vec![previous.file], &[], &import_options).await;
            let new_routes: Vec<String> = opened.routes.iter().map(ToString::to_string).collect();
            let is_replaced = |card: &LibraryCard| {
                let route = Route::Result(card.id.clone()).to_string();
                previous.ids.contains(&card.id) && !new_routes.contains(&route)
            };
            if !new_routes.is_empty() {
                let cards = self.library.cards.get_untracked().unwrap_or_default();
                let old: Vec<LibraryCard> = cards.into_iter().filter(is_replaced).collect();
                self.notices.ok_or_show_error(self.library.delete_items(&old).await);
            }
            self.report_import_outcome(opened).inspect(navigate_to);
        });
    }
}
