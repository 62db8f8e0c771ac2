//! The index of runs that are published with the page. `cargo xtask publish` writes it to
//! `runs/index.json` next to the page, which reads it. This module does no I/O.
//!
//! An index refers only to files in its own folder, and its length is limited. A test in tests/e2e
//! opens one.

use fwit_analysis::experiment::view::ExperimentView;
use fwit_analysis::run::view::RunView;
use fwit_quantities::units::Micros;
use serde::{Deserialize, Serialize};

use super::card::LibraryCard;
use crate::number_format;
use crate::run::messages;

/// Version of the index format.
const INDEX_VERSION: u32 = 1;

const MAX_PUBLISHED_RUNS: usize = 1_000;

/// Large enough for [`MAX_PUBLISHED_RUNS`] entries.
pub const MAX_INDEX_BYTES: usize = 2_000_000;

/// The contents of `runs/index.json`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PublishedRunIndex {
    /// Always [`INDEX_VERSION`].
    pub version: u32,
    /// The runs, in the order in which they are shown.
    pub runs: Vec<PublishedRunEntry>,
}

/// One run in the list.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PublishedRunEntry {
    pub name: String,
    /// The name of its file, which is in the same folder as the list.
    pub file: String,
    /// The file's size, bytes.
    pub bytes: u64,
    /// RFC 3339, UTC.
    pub started_at: String,
    /// A one-line description.
    #[serde(default)]
    pub about: String,
    /// The first sentence of its result.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub headline: String,
    /// The shape of its latency distribution, as bar heights from 0 to 100.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub thumbnail: Vec<u8>,
    /// Whether it is an experiment, which can't be compared with runs.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub experiment: bool,
}

impl Default for PublishedRunIndex {
    fn default() -> PublishedRunIndex {
        PublishedRunIndex { version: INDEX_VERSION, runs: Vec::new() }
    }
}

impl PublishedRunIndex {
    /// Parses and validates an index.
    ///
    /// # Errors
    /// Its format, version or length is invalid, or it refers to a file in another folder.
    pub fn from_json(text: &str) -> Result<PublishedRunIndex, String> {
        if text.len() > MAX_INDEX_BYTES {
            return Err(format!(
                "It is longer than {}.",
                number_format::format_bytes(MAX_INDEX_BYTES as u64)
            ));
        }
        let list: PublishedRunIndex = serde_json::from_slice(text.as_bytes())
            .map_err(|error| format!("It is no such list: {error}."))?;
        if list.version != INDEX_VERSION {
            return Err(format!("It is of version {}, not {INDEX_VERSION}.", list.version));
        }
        if list.runs.len() > MAX_PUBLISHED_RUNS {
            return Err(format!("It has more than {MAX_PUBLISHED_RUNS} runs."));
        }
        match list.runs.iter().find(|run| !is_plain_file_name(&run.file)) {
            Some(run) => Err(format!("“{}” is no file of its folder.", run.file)),
            None => Ok(list),
        }
    }

    /// Adds a run, and replaces one with the same file. The newest comes first.
    pub fn insert_run(&mut self, run: PublishedRunEntry) -> Result<(), String> {
        self.runs.retain(|other| other.file != run.file);
        if self.runs.len() >= MAX_PUBLISHED_RUNS {
            return Err(format!("The list has {MAX_PUBLISHED_RUNS} runs already."));
        }
        self.runs.push(run);
        self.runs.sort_by(|a, b| b.started_at.cmp(&a.started_at).then(a.file.cmp(&b.file)));
        Ok(())
    }

    /// The list as JSON.
    pub fn to_json(&self) -> Result<String, String> {
        serde_json::to_string_pretty(self).map_err(|error| error.to_string())
    }
}

/// What the page shows first: all runs in one comparison, oldest first, if there are two to four,
/// and otherwise the newest result. Nothing if the files would take long to download.
pub fn leading_entries(entries: &[PublishedRunEntry]) -> Vec<&PublishedRunEntry> {
    const MAX_LEADING_BYTES: u64 = 20_000_000;
    let mut leading = Vec::from_iter(entries.iter().rev().filter(|entry| !entry.experiment));
    if !(2..=4).contains(&leading.len()) {
        leading = Vec::from_iter(entries.first());
    }
    let bytes = leading.iter().map(|entry| entry.bytes).fold(0, u64::saturating_add);
    if bytes <= MAX_LEADING_BYTES { leading } else { Vec::new() }
}

/// Whether a text is a plain file name: letters, digits, `-`, `_` and `.`. Such a name can't refer
/// to another folder, and needs no encoding in an address. The list's own name is not allowed.
pub fn is_plain_file_name(text: &str) -> bool {
    crate::page::route::is_valid_run_id(text) && !text.starts_with('.') && text != "index.json"
}

impl PublishedRunEntry {
    /// The entry for a run. `file_size_bytes`: size of its file.
    pub fn from_run(view: &RunView, file: &str, file_size_bytes: u64) -> PublishedRunEntry {
        PublishedRunEntry {
            name: view.file.name.clone(),
            file: file.to_string(),
            bytes: file_size_bytes,
            started_at: view.file.started_at.clone(),
            about: describe_run(view),
            headline: crate::answer::run_headline(view, crate::findings::HeadlinePlace::List).text,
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

/// A card stores its description as one text. The second sentence is about the numbers in the list
/// of runs, which the index does not have.
fn describe_experiment(card: &LibraryCard) -> String {
    let first_sentence = card.about.split(". Numbers: ").next().unwrap_or_default();
    format!("Experiment, {first_sentence}")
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

const MAX_THUMBNAIL_BARS: usize = 32;

/// The histogram of all requests in at most [`MAX_THUMBNAIL_BARS`] bars, in percent of the
/// highest.
fn distribution_thumbnail(view: &RunView) -> Vec<u8> {
    let Some(all) = view.histograms.iter().find(|h| h.op.is_none()) else { return Vec::new() };
    let bars = all
        .counts
        .chunks(all.counts.len().div_ceil(MAX_THUMBNAIL_BARS).max(1))
        .map(|bins| bins.iter().sum::<u64>());
    let highest = bars.clone().max().unwrap_or_default().max(1) as f64;
    bars.map(|count| (100.0 * count as f64 / highest).ceil() as u8).collect()
}

#[cfg(test)]
mod tests {
    use fwit_analysis::run::sample::sample_run_view;

    use super::*;
    use crate::number_format;

    fn sample_entry(file: &str, started_at: &str) -> PublishedRunEntry {
        let mut run = PublishedRunEntry::from_run(&sample_run_view("a", 1.0), file, 1_234);
        run.started_at = started_at.to_string();
        run
    }

    #[test]
    fn index_round_trips_and_lists_newest_first() {
        let mut list = PublishedRunIndex::default();
        list.insert_run(sample_entry("a.json", "2026-11-21T10:00:00Z")).unwrap();
        list.insert_run(sample_entry("b.json.gz", "2026-11-22T10:00:00Z")).unwrap();
        // A run with the same file replaces the first.
        list.insert_run(PublishedRunEntry {
            bytes: 5,
            ..sample_entry("a.json", "2026-11-23T10:00:00Z")
        })
        .unwrap();
        let read = PublishedRunIndex::from_json(&list.to_json().unwrap()).unwrap();
        assert_eq!(read, list);
        let short: Vec<_> = read.runs.iter().map(|r| (r.file.as_str(), r.bytes)).collect();
        assert_eq!(short, [("a.json", 5), ("b.json.gz", 1_234)]);
        assert_eq!(leading_entries(&read.runs).len(), 2);
        list.runs[0].experiment = true;
        assert_eq!(leading_entries(&list.runs), [&list.runs[0]], "one run alone is not compared");
        assert_eq!(read.runs[0].name, "run a");
        let requests = format!(" s, {} requests", number_format::format_integer(2_000));
        assert!(read.runs[0].about.ends_with(&requests), "{}", read.runs[0].about);
    }

    #[test]
    fn rejects_invalid_index_with_a_reason() {
        let list = |file: &str, version: u32| {
            let runs = vec![sample_entry(file, "2026-11-21T10:00:00Z")];
            PublishedRunIndex { version, runs }.to_json().unwrap()
        };
        for file in ["../a.json", "/a.json", "https://x/a", "", ".hidden", "a b", "index.json"] {
            let error = PublishedRunIndex::from_json(&list(file, 1)).unwrap_err();
            assert!(error.contains("no file of its folder"), "{file}: {error}");
        }
        assert!(
            PublishedRunIndex::from_json(&list("a.json", 2)).unwrap_err().contains("version 2")
        );
        assert!(
            PublishedRunIndex::from_json("<!DOCTYPE html>").unwrap_err().contains("no such list")
        );
        assert!(
            PublishedRunIndex::from_json(&" ".repeat(MAX_INDEX_BYTES + 1))
                .unwrap_err()
                .contains("longer")
        );
        let runs = vec![sample_entry("a.json", ""); MAX_PUBLISHED_RUNS];
        let mut full = PublishedRunIndex { version: INDEX_VERSION, runs };
        for (i, run) in full.runs.iter_mut().enumerate() {
            run.file = format!("{i}.json");
        }
        assert!(full.insert_run(sample_entry("new.json", "")).unwrap_err().contains("already"));
        full.insert_run(sample_entry("7.json", "")).unwrap();
    }
}
