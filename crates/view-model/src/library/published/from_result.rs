//! Fills an entry of the published index from a result.

mod about;
mod thumbnail;

use fwit_analysis::experiment::view::ExperimentView;
use fwit_analysis::run::view::RunView;

use self::about::{describe_experiment, describe_run};
use self::thumbnail::distribution_thumbnail;
use super::PublishedRunEntry;
use crate::library::card::LibraryCard;

impl PublishedRunEntry {
    /// The entry for a run. `file_size_bytes`: size of its file.
    pub fn from_run(view: &RunView, file: &str, file_size_bytes: u64) -> PublishedRunEntry {
        PublishedRunEntry {
            name: view.file.name.clone(),
            file: file.to_string(),
            bytes: file_size_bytes,
            started_at: view.file.started_at.clone(),
            about: describe_run(view),
            headline: crate::document::run::run_headline(view),
            thumbnail: distribution_thumbnail(view),
            experiment: false,
        }
    }

    /// The entry for an experiment. `file_size_bytes`: size of its file.
    pub fn from_experiment(
        view: &ExperimentView,
        file: &str,
        file_size_bytes: u64,
    ) -> PublishedRunEntry {
        let card = LibraryCard::from_experiment(view, file_size_bytes);
        let about = describe_experiment(&card);
        PublishedRunEntry {
            name: card.name,
            file: file.to_string(),
            bytes: file_size_bytes,
            started_at: card.started_at,
            about,
            headline: card.headline,
            thumbnail: Vec::new(),
            experiment: true,
        }
    }
}
