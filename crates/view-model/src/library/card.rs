//! The summary of a saved run, which the library lists without opening the run.

mod from_result;

use fwit_analysis::judgement::series::RunFigures;
use fwit_analysis::run::view::RunEndReason;
use fwit_run_file::labels::UserLabels;
use serde::{Deserialize, Serialize};

/// Version of the card format. Cards of other versions are rebuilt from their runs.
pub const CARD_VERSION: u32 = 12;

/// The [`LibraryCard::setting`] that matches no other, such as that of an experiment.
pub(super) const UNKNOWN_SETTINGS: u64 = 0;

/// The kind of file that a card describes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum LibraryCardKind {
    #[default]
    Run,
    Experiment,
}

/// A run's or experiment's entry in the library.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct LibraryCard {
    /// A run or an experiment.
    #[serde(default)]
    pub kind: LibraryCardKind,
    /// An experiment's variants, and its number of valid pairs.
    #[serde(default)]
    pub about: String,
    /// The headline of the result.
    #[serde(default)]
    #[serde(rename = "answer")]
    pub headline: String,
    /// [`CARD_VERSION`] when it was written.
    pub version: u32,
    /// The run's ID.
    pub id: String,
    /// Its name, which the user may change.
    pub name: String,
    /// RFC 3339, UTC.
    pub started_at: String,
    /// How it ended.
    pub ended: RunEndReason,
    /// Length of the measured window, s.
    pub measured_s: f64,
    /// Number of the plan's clients.
    #[serde(rename = "entities")]
    pub clients: u32,
    /// Number of the plan's nodes.
    pub nodes: u32,
    /// Whether leader stickiness was on.
    pub sticky: bool,
    /// Whether the protocol has no leader, so stickiness has no meaning.
    #[serde(default)]
    pub is_leaderless: bool,
    /// Whether the run was simulated: no requests were sent.
    pub simulated: bool,
    /// Successful requests per second.
    pub rate_per_s: f64,
    /// Cluster latency of all operations: p50, µs.
    pub p50_us: Option<u64>,
    /// Cluster latency of all operations: p95, µs.
    #[serde(default)]
    pub p95_us: Option<u64>,
    /// Cluster latency of all operations: p99, µs.
    pub p99_us: Option<u64>,
    /// 95 % confidence intervals of the rate, p50, p95 and p99, from the noise within the run;
    /// `None` if not available.
    #[serde(default)]
    pub intervals: [Option<[f64; 2]>; 4],
    /// Failed requests.
    pub errors: u64,
    /// The share of failed requests.
    pub error_share: f64,
    /// What a trend judges.
    #[serde(default)]
    pub figures: RunFigures,
    /// Number of warnings about the measurement and the cluster.
    #[serde(rename = "doubts")]
    pub warning_count: u32,
    #[serde(default)]
    pub has_failed_check: bool,
    /// Size of the run file, bytes.
    pub bytes: u64,
    /// The tool that the file was imported from; empty for fwit's own runs.
    #[serde(default)]
    pub tool: String,
    /// Of the first node, with its port. Empty for simulated and imported runs.
    #[serde(default)]
    pub host: String,
    /// A key that is equal for runs with the same setting (`run::intervals::settings_hash`).
    pub setting: u64,
    /// The run's plan as JSON text, to show how it differs from others. Empty for an experiment.
    #[serde(default)]
    pub plan: String,
    /// When a recovered run is deleted automatically unless the user saves it (RFC 3339, UTC).
    /// Empty if it does not expire.
    #[serde(default)]
    #[serde(rename = "until")]
    pub expires_at: String,
    /// The user's tags and note.
    #[serde(default)]
    pub labels: UserLabels,
    /// Additional searchable text: the plan's name and protocol, and the names and addresses of its
    /// nodes.
    #[serde(default)]
    #[serde(rename = "words")]
    pub search_text: String,
}

impl LibraryCard {
    /// The tool that the run was imported from. The stored format has an empty text for fwit's own.
    pub fn imported_from(&self) -> Option<&str> {
        (!self.tool.is_empty()).then_some(self.tool.as_str())
    }

    /// The card as it is stored.
    pub fn to_json(&self) -> String {
        fwit_plan::json::to_compact_string(self)
    }

    /// Reads a stored card. `None` if it is damaged, or has another version.
    pub fn from_json(json: &str) -> Option<LibraryCard> {
        fwit_plan::json::parse_json::<LibraryCard>(json.as_bytes())
            .ok()
            .filter(|card| card.version == CARD_VERSION)
    }
}

#[cfg(test)]
mod tests {
    use fwit_analysis::run::sample::sample_run_view;

    use super::*;

    #[test]
    fn card_round_trips_through_json() {
        let card = LibraryCard::from_run(&sample_run_view("a", 1.0), 12);
        assert_eq!(LibraryCard::from_json(&card.to_json()), Some(card.clone()));
        assert_eq!(LibraryCard::from_json(&LibraryCard { version: 0, ..card }.to_json()), None);
        assert_eq!(LibraryCard::from_json("{"), None);
    }
}
