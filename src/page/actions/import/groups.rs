//! Groups imported runs for the library's list.

use std::collections::BTreeMap;

use fwit_view_model::library::groups::{add_group, group_by_folder, group_sweep_files};
use fwit_view_model::page::route::Route;

use super::{LooseFile, run_ids_of};
use crate::page::actions::PageActions;
use crate::page::actions::export::EXPORT_FOLDER;

impl PageActions {
    /// The library lists the runs of each top-level folder as one row.
    pub(super) fn remember_folders(self, routes: &[Route], folders: &BTreeMap<String, String>) {
        let paths = routes.iter().filter_map(|route| {
            Some((run_ids_of(route).pop()?, folders.get(&route.to_string())?.as_str()))
        });
        for group in group_by_folder(paths.filter(|(_, path)| !path.starts_with(EXPORT_FOLDER))) {
            self.list.edit_groups(|groups| add_group(groups, group));
        }
    }

    /// Files whose names differ like those of a sweep are listed as one row.
    pub(super) fn remember_sweeps(self, files: &[LooseFile]) {
        let file_names = files.iter().map(|file| (file.run_id.clone(), file.name.as_str()));
        for group in group_sweep_files(file_names) {
            self.list.edit_groups(|groups| add_group(groups, group));
        }
    }
}
