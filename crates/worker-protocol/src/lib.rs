//! The messages between the page and its workers: their types and their encoding, without any
//! behaviour.
//!
//! Messages have no version. The page rejects a worker with a different [`BUILD_ID`].
//!
//! Invariant: the worker sends the first message ([`FromWorker::Ready`]), and the page sends
//! nothing before it. A worker does one thing at a time. The engine and the analysis are two
//! workers with the same WebAssembly module. `fwit serve --native` is a further engine, which
//! exchanges the same messages over a WebSocket ([`native`]).
//!
//! Both ends are tested together in tests/e2e.

pub mod native;
mod queries;
pub mod run_cache;

use std::hash::{DefaultHasher, Hash, Hasher};

use fwit_analysis::experiment::view::{ExperimentProgress, ExperimentView};
use fwit_analysis::run::intervals::ComparisonIntervals;
use fwit_analysis::run::view::{
    BrowserCalibration, DisturbanceKind, LiveSnapshot, Measure, RunView,
};
use fwit_engine::live_run::RunStartError;
use fwit_engine::load::capacity;
use fwit_engine::load::controls::RunControl;
use fwit_plan::data::SuppliedInputs;
use serde::{Deserialize, Serialize};

pub use self::queries::*;

/// Differs between builds whose messages may differ.
pub const BUILD_ID: &str = env!("FWIT_MESSAGES");

/// Messages from the page to a worker.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum ToWorker {
    /// A query with a single response, which has the same number.
    Query { number: u32, request: QueryRequest },
    /// Run a plan.
    Start(Box<StartRequest>),
    /// Run an experiment: `plan_json` is its file.
    Experiment(Box<StartRequest>),
    /// End the run or the experiment now, and keep what was measured.
    Stop,
    /// An action of the user on the current run.
    Control(RunControl),
    /// The page reports that a disturbance of the run begins or ends.
    Disturbance {
        kind: DisturbanceKind,
        /// Whether it begins (`true`) or ends.
        is_active: bool,
    },
    /// Send the next [`FromWorker::RunCheckpoint`] from the first second on.
    RequestFullCheckpoint,
    /// Send the messages of this run of the native engine to this page, beginning with its present
    /// state or its result.
    Follow { run_id: String },
    /// A part of a data file, which the next message with inputs lists without its content.
    FileChunk { name: String, bytes: Vec<u8> },
    /// Import the file that comes with the message. It may be from any tool, and compressed or
    /// archived. Messages about the progress and the items follow. The last one is
    /// [`FromWorker::ImportFinished`].
    Import {
        /// The file's name.
        name: String,
        /// How to interpret what the file leaves ambiguous: names of `fwit_import::Interpretation`.
        readings: Vec<String>,
    },
    /// Compute the confidence intervals of these runs. The others are compared with the first.
    CompareRuns {
        /// The responses have the same number.
        request: u32,
        /// The kind of latency to compare.
        measure: Measure,
        /// The runs. The worker requests those that it has not cached.
        runs: Vec<RunKey>,
    },
    /// A run that the worker requested. There is one message per run.
    ProvideRun {
        /// The number of the comparison.
        request: u32,
        /// Its index among the runs.
        index: u32,
        /// The run file.
        json: String,
    },
    /// The page no longer needs this comparison.
    CancelComparison {
        /// The number of the request.
        request: u32,
    },
}

/// Identifies a run and the state of its file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunKey {
    pub id: String,
    /// A hash of its file.
    pub content_hash: u64,
}

impl RunKey {
    pub fn from_run(run: &OpenedRun) -> RunKey {
        RunKey { id: run.view.file.id.clone(), content_hash: run.content_hash }
    }
}

/// A run in another format.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExportedFile {
    pub name: String,
    pub mime: String,
    pub text: String,
}

/// The data that a run needs to start.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct StartRequest {
    /// The plan, as JSON text.
    pub plan_json: String,
    /// Never saved, never printed.
    pub api_key: Option<String>,
    /// The data files, and the origins that the user has confirmed.
    pub inputs: SuppliedInputs,
    /// The run's id: letters, digits and `-`.
    pub run_id: String,
    /// Wall clock at the start, RFC 3339.
    pub started_at: String,
    /// How long ago an experiment that is continued began, s.
    pub since_start_s: f64,
    /// Labels and values that describe the browser and the machine.
    pub environment: Vec<(String, String)>,
    /// How fast this browser is, if that was measured.
    pub calibration: Option<BrowserCalibration>,
    /// When the load begins, ms since 1970 by this browser's clock; `None` is as soon as possible.
    pub begin_at_ms: Option<f64>,
    /// Search for the capacity with the plan's mix, instead of running the plan as it is.
    pub capacity: Option<capacity::CapacityOptions>,
    /// All runs of the sweep that begins with this one. The native engine runs them in order, also
    /// without a page.
    pub sweep: Vec<native::QueuedRun>,
}

impl std::fmt::Debug for StartRequest {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        // The API key must not appear in any log.
        f.debug_struct("StartRequest").field("run_id", &self.run_id).finish_non_exhaustive()
    }
}

/// Why a run could not start or continue.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunFailure {
    /// One message per problem.
    pub messages: Vec<String>,
    /// Reported origins of the leader. The run could start if the plan trusted them.
    pub untrusted_origins: Vec<String>,
    /// Whether the untrusted origin is that of the login.
    pub is_untrusted_login: bool,
}

impl From<Vec<String>> for RunFailure {
    fn from(messages: Vec<String>) -> RunFailure {
        RunFailure { messages, untrusted_origins: Vec::new(), is_untrusted_login: false }
    }
}

impl From<String> for RunFailure {
    fn from(message: String) -> RunFailure {
        message.lines().map(ToString::to_string).collect::<Vec<_>>().into()
    }
}

impl From<&str> for RunFailure {
    fn from(message: &str) -> RunFailure {
        message.to_string().into()
    }
}

impl From<RunStartError> for RunFailure {
    fn from(error: RunStartError) -> RunFailure {
        RunFailure {
            untrusted_origins: error.untrusted_origins(),
            is_untrusted_login: matches!(error, RunStartError::UntrustedLogin(_)),
            ..error.to_string().into()
        }
    }
}

/// Messages from a worker to the page.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum FromWorker {
    /// The worker is running and listening. This variant must stay the first, so that every build
    /// can read it.
    Ready { build: String },
    /// The native engine's second message.
    NativeStatus(native::NativeStatus),
    /// The load has started.
    Started {
        /// The run's id.
        run_id: String,
    },
    /// Sent about once per second during a run.
    Snapshot(Box<LiveSnapshot>),
    /// The state of a run over the network, to be saved until the run is over. Sent every five
    /// seconds.
    RunCheckpoint(Box<SerializedRunCheckpoint>),
    /// The run is over.
    Finished(Box<OpenedRun>),
    /// A period of an experiment begins. Its snapshots follow.
    PeriodStarted(ExperimentProgress),
    /// A pair of an experiment is over. Has all pairs so far, to be saved.
    ExperimentCheckpoint(Box<OpenedExperiment>),
    /// The experiment is over.
    ExperimentFinished(Box<OpenedExperiment>),
    /// The run could not start or continue.
    Failed(RunFailure),
    /// The response to a [`ToWorker::Query`].
    QueryResponse { number: u32, reply: QueryReply },
    /// The progress of a [`ToWorker::Import`].
    ImportProgress { bytes_read: u64 },
    /// An item that a [`ToWorker::Import`] found.
    Imported {
        /// The name of the file, or of the file in the archive.
        name: String,
        /// The item, or why it can't be opened.
        item: Result<OpenedItem, String>,
    },
    /// A [`ToWorker::Import`] is over.
    ImportFinished,
    /// Runs of a [`ToWorker::CompareRuns`] that the worker needs.
    RunsNeeded {
        /// The number of the request.
        request: u32,
        /// Their indices in the list of runs.
        indices: Vec<u32>,
    },
    /// The progress of a [`ToWorker::CompareRuns`].
    ComparisonProgress {
        /// The number of the request.
        request: u32,
        /// From 0 to 1.
        fraction_done: f64,
    },
    /// Response to [`ToWorker::CompareRuns`]. The first response has only all operations together,
    /// the last one has each operation too.
    ComparisonResult {
        /// The number of the request.
        request: u32,
        /// The confidence intervals, or why there are none.
        result: Result<Box<ComparisonIntervals>, String>,
        /// Whether it is the last response.
        is_final: bool,
    },
    /// The native engine could not write the result that follows to its folder.
    SaveFailed(String),
}

/// The saved state of a run in progress: see `fwit_analysis::run::recovery`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SerializedRunCheckpoint {
    /// Its head, which replaces the one before.
    pub head: String,
    /// Its newest seconds, which are one more part.
    pub part: String,
    /// Whether the part begins with the first second.
    pub starts_at_first_second: bool,
}

/// A run: its file and its view.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct OpenedRun {
    /// The run file, JSON text.
    pub json: String,
    /// Hash of the file. It is computed once, mostly in a worker, because files have megabytes.
    content_hash: u64,
    pub view: RunView,
}

impl OpenedRun {
    pub fn new(json: String, view: RunView) -> OpenedRun {
        let mut hash = DefaultHasher::new();
        json.hash(&mut hash);
        OpenedRun { json, content_hash: hash.finish(), view }
    }
}

/// An item of a file.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum OpenedItem {
    /// A run of fwit or another tool.
    Run(Box<OpenedRun>),
    Experiment(Box<OpenedExperiment>),
    /// The text of a plan.
    Plan(String),
    /// The file of a part of a run, for [`JoinParts`].
    Part(String),
}

/// An experiment: its file and its view.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct OpenedExperiment {
    /// The experiment file, JSON text.
    pub json: String,
    pub view: ExperimentView,
}

/// A message that could not be read.
#[derive(Debug, thiserror::Error)]
#[error("A message between page and worker could not be read ({0}). Reload the page.")]
pub struct MessageCodecError(#[from] postcard::Error);

/// Encodes a message.
///
/// # Errors
/// When a type can't be encoded, which is not the case for these messages.
pub fn encode_message<T: Serialize>(message: &T) -> Result<Vec<u8>, MessageCodecError> {
    Ok(postcard::to_stdvec(message)?)
}

pub fn decode_message<T: for<'a> Deserialize<'a>>(bytes: &[u8]) -> Result<T, MessageCodecError> {
    Ok(postcard::from_bytes(bytes)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_round_trip_through_encoding() {
        let message = FromWorker::Snapshot(Box::default());
        assert_eq!(
            decode_message::<FromWorker>(&encode_message(&message).unwrap()).unwrap(),
            message
        );
    }

    #[test]
    fn truncated_messages_fail_to_decode() {
        let bytes = encode_message(&ToWorker::Query {
            number: 1,
            request: OpenFile { bytes: vec![1; 50] }.into(),
        })
        .unwrap();
        for cut in 0..bytes.len() {
            assert!(decode_message::<ToWorker>(&bytes[..cut]).is_err());
        }
    }

    #[test]
    fn debug_output_omits_the_api_key() {
        let start = StartRequest { api_key: Some("secret".into()), ..StartRequest::default() };
        assert!(!format!("{:?}", ToWorker::Start(Box::new(start))).contains("secret"));
    }
}
