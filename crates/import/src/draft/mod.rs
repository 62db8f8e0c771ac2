//! Accumulates what an importer has read of one run: counts, latencies, per-second series, clients
//! and errors.
//!
//! An importer adds samples or aggregates, and [`RunDraft::into_run_file`] builds the run file from
//! them. This module is independent of any tool's format.
//!
//! Invariant: memory is bounded. The numbers of operations, nodes, seconds, clients and error
//! messages are limited. Whatever exceeds a limit is still counted, and reported in a warning.

mod clients;
mod counts;
mod early_samples;
mod errors;
mod failure_reasons;
mod names;
mod run_file;
mod samples;
mod series;
mod slowest;
mod source;
mod warnings;

use std::collections::{BTreeMap, HashMap};

use fwit_analysis::run::view::{SubscriberResults, ThresholdResult};
use fwit_run_file::format::OperationRecord;
use fwit_run_file::import_source::ReportedSummary;
use fwit_run_file::measurements::Measurements;

use self::clients::ClientStats;
use self::early_samples::TimeSeriesSample;
use self::errors::TimedErrorGroup;
pub use self::names::{MAX_OPERATIONS, OpNodeIndex};
pub use self::samples::RequestSample;
use self::series::SecondBucket;
use self::slowest::SlowestByOperation;
pub use self::source::{LatencyDefinition, SourceInfo};
pub(crate) use self::warnings::RoutineWarning;
use self::warnings::WarningRecord;
use crate::overrides::ValueInterpretation;
use crate::script_results::ScriptPlanAndHopCounts;

/// Maximum number of distinct clients.
pub const MAX_CLIENTS: usize = 2_000;
/// Maximum length of the per-second series: one day.
pub const MAX_SERIES_SECONDS: i64 = 86_400;
/// Largest accepted number of users, or of requests in flight.
pub(crate) const MAX_USERS: f64 = 1e9;

/// A run that is being imported.
#[derive(Clone, Debug)]
pub struct RunDraft {
    /// The tool and the kind of file.
    pub source_info: SourceInfo,
    /// The tool's version.
    pub version: Option<String>,
    /// The run's name. If empty, it is made from the name of the file.
    pub name: String,
    /// When the run began, µs since 1970, if the file states it apart from its samples.
    pub started_us: Option<i64>,
    /// How long the run took according to the tool, s. `None`: from the first sample to the last.
    pub duration_s: Option<f64>,
    /// Number of virtual users, connections or threads.
    pub clients_planned: Option<u32>,
    /// Requests per second that the tool was asked to send, if any.
    pub offered_per_s: Option<f64>,
    /// What the file says about browser, machine and command: label and text.
    pub environment: Vec<(String, String)>,
    /// Alternative interpretations of what is ambiguous in the file.
    pub alternatives: Vec<ValueInterpretation>,
    /// Latencies for which the tool reports only mean, maximum and percentiles.
    pub reported_summaries: Vec<ReportedSummary>,
    /// The tool's thresholds.
    pub thresholds: Vec<ThresholdResult>,
    /// What subscribers received, if the tool has subscribers.
    pub subscribers: SubscriberResults,
    /// Data that only the results of a script exported by fwit contain.
    pub script_results: Option<Box<ScriptPlanAndHopCounts>>,
    ops: Vec<OperationRecord>,
    /// Counts and latencies. Its nodes are addresses.
    measurements: Measurements,
    seconds: BTreeMap<i64, SecondBucket>,
    /// Start of the first second.
    base_us: Option<i64>,
    /// The first samples, kept until the start is fixed.
    early_samples: Vec<TimeSeriesSample>,
    /// Whether the file lists single requests, so that failures can be left out of the latencies.
    has_samples: bool,
    first_us: i64,
    last_us: i64,
    clients: Vec<ClientStats>,
    client_indexes: HashMap<String, usize>,
    slowest: SlowestByOperation,
    errors: Vec<TimedErrorGroup>,
    warnings: BTreeMap<String, WarningRecord>,
    op_indexes: HashMap<String, usize>,
    node_indexes: HashMap<String, usize>,
}

impl RunDraft {
    /// A run without any data.
    pub fn new(source_info: SourceInfo) -> RunDraft {
        RunDraft {
            source_info,
            version: None,
            name: String::new(),
            started_us: None,
            duration_s: None,
            clients_planned: None,
            offered_per_s: None,
            environment: Vec::new(),
            alternatives: Vec::new(),
            reported_summaries: Vec::new(),
            thresholds: Vec::new(),
            subscribers: SubscriberResults::default(),
            script_results: None,
            ops: Vec::new(),
            measurements: Measurements::default(),
            seconds: BTreeMap::new(),
            base_us: None,
            early_samples: Vec::new(),
            has_samples: false,
            first_us: 0,
            last_us: 0,
            clients: Vec::new(),
            client_indexes: HashMap::new(),
            slowest: SlowestByOperation::default(),
            errors: Vec::new(),
            warnings: BTreeMap::new(),
            op_indexes: HashMap::new(),
            node_indexes: HashMap::new(),
        }
    }
}
