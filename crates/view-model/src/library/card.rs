//! The summary of a saved run, which the library lists without opening the run.

use std::collections::BTreeSet;

use fwit_analysis::judgement::series::RunFigures;
use fwit_analysis::run::settings::stable_hash;
use fwit_analysis::run::view::{ErrorCount, MissingFailures, RunEndReason};
use fwit_plan::plan::name::test_name;
use fwit_plan::plan::serialization::PlanFile;
use fwit_quantities::statistic::Statistic;
use fwit_run_file::format::RunFile;
use fwit_run_file::labels::{EditTimes, UserLabels};
use fwit_run_file::membership::{SweepMembership, TestMembership};
use serde::{Deserialize, Serialize};

/// Version of the card format. Cards of other versions are rebuilt from their runs.
pub const CARD_VERSION: u32 = 19;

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
    /// The label of its routing. Empty if its clients had no choice, or no leader to stick to.
    #[serde(default)]
    pub routing: String,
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
    #[serde(default)]
    pub missing_failures: Option<MissingFailures>,
    /// `None` unless the run consists of flows.
    #[serde(default)]
    pub failed_pass_share: Option<f64>,
    /// The median duration of a pass.
    #[serde(default)]
    pub pass_us: Option<u64>,
    #[serde(default)]
    pub is_capacity_search: bool,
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
    /// Those of the nodes, as [`describe_hosts`] lists them. Empty for simulated and imported runs.
    #[serde(default)]
    pub host: String,
    /// A key that is equal for runs with the same setting (`RunSettings::hash`).
    pub setting: u64,
    /// The run's plan as JSON text, to show how it differs from others. Empty for an experiment.
    #[serde(default)]
    pub plan: String,
    /// The card decides this. The file gets it when it is edited or exported.
    #[serde(default)]
    pub test: TestMembership,
    #[serde(default)]
    pub sweep: Option<SweepMembership>,
    #[serde(default)]
    pub edited: EditTimes,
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
    /// Of all requests. `None` if cards have no such figure, or the run lacks the samples.
    pub(crate) fn value_of(&self, statistic: Statistic) -> Option<f64> {
        let has_requests = self.rate_per_s > 0.0 || self.errors > 0;
        match statistic {
            Statistic::Throughput => (self.measured_s > 0.0).then_some(self.rate_per_s),
            Statistic::Capacity => self.figures.rate_per_s().filter(|_| self.is_capacity_search),
            Statistic::P50 => self.p50_us.map(|us| us as f64),
            Statistic::P95 => self.p95_us.map(|us| us as f64),
            Statistic::P99 => self.p99_us.map(|us| us as f64),
            Statistic::ERRORS => {
                self.error_count().unless_unknown(self.error_share).filter(|_| has_requests)
            }
            _ => None,
        }
    }

    /// The ends of the 95 % confidence interval, if the card has one.
    pub(crate) fn interval_of(&self, statistic: Statistic) -> Option<[f64; 2]> {
        let order = [Statistic::Throughput, Statistic::P50, Statistic::P95, Statistic::P99];
        self.intervals[order.iter().position(|known| *known == statistic)?]
    }

    /// The tool that the run was imported from. The stored format has an empty text for fwit's own.
    pub(super) fn imported_from(&self) -> Option<&str> {
        (!self.tool.is_empty()).then_some(self.tool.as_str())
    }

    pub fn error_count(&self) -> ErrorCount {
        ErrorCount::new(self.errors, self.missing_failures)
    }

    pub fn first_host(&self) -> &str {
        self.host.split(',').next().unwrap_or_default()
    }

    /// The card as it is stored.
    pub fn to_json(&self) -> String {
        fwit_plan::json::to_compact_string(self)
    }

    /// Reads a stored card. `None` if it is damaged, or has another version.
    pub fn from_json(json: &str) -> Option<LibraryCard> {
        LibraryCard::from_recent_json(json).filter(|card| card.version == CARD_VERSION)
    }

    /// Also reads a card of the previous version, which is good enough until it is rebuilt.
    pub fn from_recent_json(json: &str) -> Option<LibraryCard> {
        let mut card = fwit_plan::json::parse_json::<LibraryCard>(json.as_bytes()).ok()?;
        if card.test.id.is_empty() {
            card.test = computed_test(&card.name, &card.host, &card.tool);
        }
        (CARD_VERSION - 1..=CARD_VERSION).contains(&card.version).then_some(card)
    }

    /// A rebuilt card keeps the test and the number in the stored one, whatever its version is.
    #[must_use]
    pub fn with_test_of_stored_card(mut self, json: &str) -> LibraryCard {
        #[derive(Deserialize)]
        struct StoredTest {
            test: TestMembership,
        }
        if let Ok(StoredTest { test }) = fwit_plan::json::parse_object(json.as_bytes()) {
            self.test = test;
        }
        self
    }
}

pub(super) fn plan_search_text(plan: &PlanFile) -> String {
    let mut terms = vec![plan.name.as_str(), &plan.cluster.protocol];
    terms.extend(plan.cluster.nodes.iter().flat_map(|node| [node.name.as_str(), &node.url]));
    terms.retain(|term| !term.is_empty());
    terms.join("\n")
}

/// The test in its file, or else one that is computed.
pub fn test_of_run(run: &RunFile) -> TestMembership {
    run.test.clone().unwrap_or_else(|| match &run.source {
        Some(source) => computed_test(&run.name, "", &source.tool),
        None => computed_test(&run.name, &describe_hosts(&run.plan), ""),
    })
}

pub(super) fn computed_test(run_name: &str, hosts: &str, tool: &str) -> TestMembership {
    let text = format!("{}\n{hosts}\n{tool}", test_name(run_name));
    TestMembership::new(format!("{:x}", stable_hash(&text)))
}

/// The `host:port` of each node, sorted. Empty for a simulated cluster.
pub(super) fn describe_hosts(plan: &PlanFile) -> String {
    let nodes = plan.cluster.nodes.iter().filter(|_| plan.cluster.sim.is_none());
    let hosts = BTreeSet::from_iter(nodes.filter_map(|node| node.url.split('/').nth(2)));
    Vec::from_iter(hosts).join(", ")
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

    #[test]
    fn card_omits_percentiles_with_too_few_samples() {
        let mut view = sample_run_view("a", 1.0);
        view.total.cluster.count = 10;
        let card = LibraryCard::from_run(&view, 0);
        assert!(card.p50_us.is_some() && card.p99_us.is_none());
    }

    #[test]
    fn a_capacity_search_is_listed_with_its_numbers_at_capacity() {
        use fwit_run_file::capacity::{CapacityResult, CapacityStep};
        let step =
            |rate_per_s, p99_us| CapacityStep { rate_per_s, p99_us, ..CapacityStep::default() };
        let steps = vec![step(95.0, 7), step(200.0, 900)];
        let mut run = sample_run_view("r", 1.0);
        run.file.capacity =
            Some(CapacityResult { per_s: 100.0, steps, ..CapacityResult::default() });
        assert_eq!(LibraryCard::from_run(&run, 1).p99_us, Some(7));
    }
}
