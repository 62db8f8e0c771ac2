//! Fills an entry of the published index from a result.

use fwit_analysis::experiment::view::ExperimentView;
use fwit_analysis::run::view::RunView;
use fwit_quantities::units::Micros;

use super::PublishedRunEntry;
use crate::library::card::LibraryCard;
use crate::number_format;
use crate::run::messages;

const MAX_THUMBNAIL_BARS: usize = 32;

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
        PublishedRunEntry {
            name: card.name,
            file: file.to_string(),
            bytes: file_size_bytes,
            started_at: card.started_at,
            // The second sentence is about the numbers in the list of runs.
            about: format!("Experiment, {}", card.about.split(". ").next().unwrap_or_default()),
            headline: card.headline,
            thumbnail: Vec::new(),
            experiment: true,
        }
    }
}

/// The histogram of all requests in at most [`MAX_THUMBNAIL_BARS`] bars.
fn distribution_thumbnail(view: &RunView) -> Vec<u8> {
    let Some(all) = view.histograms.iter().find(|h| h.op.is_none()) else { return Vec::new() };
    let bars = all
        .counts
        .chunks(all.counts.len().div_ceil(MAX_THUMBNAIL_BARS).max(1))
        .map(|bins| bins.iter().sum::<u64>());
    let highest = bars.clone().max().unwrap_or_default().max(1) as f64;
    bars.map(|count| (100.0 * count as f64 / highest).ceil() as u8).collect()
}

/// One line with the run's clients, nodes, duration, request count and origin.
fn describe_run(view: &RunView) -> String {
    let mut parts = Vec::new();
    if view.is_simulated() {
        parts.push("simulated".to_string());
    }
    if view.file.concurrency.clients > 0 {
        parts.push(format!(
            "{} clients",
            number_format::format_integer(view.file.concurrency.clients.into())
        ));
    }
    if !view.file.nodes.is_empty() {
        parts.push(format!("{} nodes", view.file.nodes.len()));
    }
    parts.push(messages::format_planned_duration(Micros::from_secs(
        view.file.window.measured_s.round(),
    )));
    parts.push(format!("{} requests", number_format::format_integer(view.total.successes())));
    if let Some(tool) = &view.file.source {
        parts.push(format!("from {}", tool.tool));
    }
    parts.join(", ")
}
