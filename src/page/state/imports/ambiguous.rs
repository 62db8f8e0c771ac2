//! Keeps the imported files that can also be read in another way.

use leptos::prelude::*;

use super::ImportQueue;
use crate::browser::files::InputFile;

const MAX_AMBIGUOUS_FILES: usize = 50;

/// A file that can be imported with other options, and the runs that it produced.
#[derive(Clone, Debug)]
pub struct AmbiguousImportFile {
    pub file: InputFile,
    /// The import options that the user has chosen.
    pub import_options: Vec<String>,
    /// Ids of its runs.
    pub ids: Vec<String>,
}

impl ImportQueue {
    pub fn remember_ambiguous_file(self, file: AmbiguousImportFile) {
        self.inner.update_value(|inner| {
            inner.ambiguous_files.push_back(file);
            if inner.ambiguous_files.len() > MAX_AMBIGUOUS_FILES {
                inner.ambiguous_files.pop_front();
            }
        });
    }

    /// Returns the ambiguous file that a run came from, if it was imported since the page was
    /// loaded.
    pub fn ambiguous_source_file(self, run_id: &str) -> Option<AmbiguousImportFile> {
        self.inner.with_value(|inner| {
            inner
                .ambiguous_files
                .iter()
                .rev()
                .find(|file| file.ids.iter().any(|run| run == run_id))
                .cloned()
        })
    }
}
