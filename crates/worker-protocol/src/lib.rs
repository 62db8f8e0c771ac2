//! The messages between the page and its workers: their types, without any behaviour.
//!
//! Messages have no version. The page rejects a worker with a different [`BUILD_ID`].
//!
//! Invariant: the worker sends the first message ([`FromWorker::Ready`]), and the page sends
//! nothing before it. A worker does one thing at a time. The engine and the analysis are two
//! workers with the same WebAssembly module. `fwit serve --native` is a further engine, which
//! exchanges the same messages over a WebSocket ([`native`]).
//!
//! Both ends are tested together in tests/e2e.

mod codec;
mod file_chunks;
pub mod native;
mod opened;
mod queries;
pub mod run_cache;
mod run_failure;
mod start_request;

use fwit_analysis::experiment::view::ExperimentProgress;
use fwit_analysis::run::intervals::ComparisonIntervals;
use fwit_analysis::run::view::{DisturbanceKind, LiveSnapshot, Measure};
use fwit_engine::load::controls::RunControl;
use serde::{Deserialize, Serialize};

pub use self::codec::{MessageCodecError, decode_message, encode_message};
pub use self::opened::{OpenedExperiment, OpenedItem, OpenedRun, RunKey};
pub use self::queries::*;
pub use self::run_failure::RunFailure;
pub use self::start_request::StartRequest;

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
    /// The tokens for the requests to gateways. They replace the earlier ones.
    GatewayTokens(fwit_plan::secret::GatewayTokens),
    /// A part of a data file, which the next message with inputs lists without its content.
    FileChunk { name: String, bytes: Vec<u8> },
    /// Import the file that comes with the message. It may be from any tool, and compressed or
    /// archived. Messages about the progress and the items follow. The last one is
    /// [`FromWorker::ImportFinished`].
    Import {
        /// The file's name.
        name: String,
        /// How to interpret what the file leaves ambiguous: names of
        /// `fwit_import::ValueInterpretation`.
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

/// A run in another format.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExportedFile {
    pub name: String,
    pub mime: String,
    pub text: String,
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
