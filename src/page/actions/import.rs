//! Imports files into the library. Each source of files has a module, and all of them produce an
//! [`ImportOutcome`].

mod groups;
mod linked;
mod pasted;
mod picked;
mod read;
mod reimport;
mod report;
mod save;

use std::collections::BTreeMap;

use fwit_view_model::page::route::Route;

/// The outcome of importing files.
#[derive(Default)]
pub struct ImportOutcome {
    /// The routes of the imported items.
    pub routes: Vec<Route>,
    /// `(file name, error message)` for each file that could not be imported.
    pub errors: Vec<(String, String)>,
    /// Whether the user cancelled the import.
    pub cancelled: bool,
    /// The folder of each imported run, by its route.
    folders: BTreeMap<String, String>,
    loose_files: Vec<LooseFile>,
    /// They wait here until they are joined.
    parts: Vec<RunPart>,
}

/// The file of a run that is in no folder.
struct LooseFile {
    run_id: String,
    name: String,
}

struct RunPart {
    path: String,
    json: String,
}

impl ImportOutcome {
    fn append(&mut self, later: ImportOutcome) {
        self.routes.extend(later.routes);
        self.errors.extend(later.errors);
        self.cancelled |= later.cancelled;
        self.folders.extend(later.folders);
        self.loose_files.extend(later.loose_files);
        self.parts.extend(later.parts);
    }
}

fn run_ids_of(route: &Route) -> Vec<String> {
    match route {
        Route::Result(id) => vec![id.clone()],
        Route::Compare(runs) => runs.ids(),
        _ => Vec::new(),
    }
}
