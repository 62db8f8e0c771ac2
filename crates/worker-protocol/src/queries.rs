//! The queries to a worker. Each has exactly one reply, whose type is tied to the query's.

use fwit_analysis::run::link::LinkOptions;
use fwit_analysis::run::select::{ComparedPart, RunSelection, SelectionView};
use fwit_analysis::run::view::{ActiveFaultRecord, BrowserCalibration};
use fwit_engine::diagnostics::connection_check::NodeConnectionCheck;
use fwit_engine::diagnostics::trial::TrialReport;
use fwit_engine::workload::interrupted::{InterruptedRun, KeyRemoval};
use fwit_plan::data::{SuppliedFile, SuppliedInputs};
use fwit_request_import::OperationChoice;
use serde::{Deserialize, Serialize};

use crate::{ExportedFile, OpenedItem, OpenedRun, RunKey};

/// A query to a worker, with the type of its reply.
pub trait WorkerQuery: Into<QueryRequest> {
    /// The worker's reply if the query succeeds.
    type Reply;

    fn wrap_reply(reply: Result<Self::Reply, String>) -> QueryReply;

    /// `None` if it is the response to another kind of query.
    fn unwrap_reply(wrapped: QueryReply) -> Option<Result<Self::Reply, String>>;
}

/// Defines queries with their fields and their replies.
macro_rules! define_queries {
    ($($(#[$about:meta])* $name:ident { $($(#[$note:meta])* $field:ident: $ty:ty,)* } -> $reply:ty;)+) => {
        #[derive(Clone, Serialize, Deserialize)]
        pub enum QueryRequest {
            $($name($name),)+
        }

        #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
        pub enum QueryReply {
            $($name(Result<$reply, String>),)+
        }

        $(
            $(#[$about])*
            #[derive(Clone, Serialize, Deserialize)]
            #[allow(missing_debug_implementations, reason = "some have an API key")]
            pub struct $name {
                $($(#[$note])* pub $field: $ty,)*
            }

            impl From<$name> for QueryRequest {
                fn from(request: $name) -> QueryRequest {
                    QueryRequest::$name(request)
                }
            }

            impl WorkerQuery for $name {
                type Reply = $reply;

                fn wrap_reply(reply: Result<$reply, String>) -> QueryReply {
                    QueryReply::$name(reply)
                }

                fn unwrap_reply(wrapped: QueryReply) -> Option<Result<$reply, String>> {
                    match wrapped {
                        QueryReply::$name(reply) => Some(reply),
                        _ => None,
                    }
                }
            }
        )+
    };
}

define_queries! {
    /// Measure how fast this browser is against a server that does nothing: the page's own.
    CalibrateBrowser {
        /// The plan whose protocol and connections are used, as JSON text.
        plan_json: String,
    } -> BrowserCalibration;
    /// Check every address of a plan's nodes.
    CheckConnections {
        plan_json: String,
        /// Never saved.
        api_key: Option<String>,
    } -> Vec<NodeConnectionCheck>;
    /// Check for about a second whether the extra addresses of a plan's nodes lead to them. The
    /// reply is empty if no requests could be sent.
    FindAddresses {
        /// The plan with the extra addresses to check, as JSON text.
        plan_json: String,
        /// Only if the user asked for extra addresses. Never saved.
        api_key: Option<String>,
    } -> Vec<NodeConnectionCheck>;
    /// Request the status of the only node of a plan, for a few seconds at most.
    IdentifyNode {
        plan_json: String,
        /// Never saved.
        api_key: Option<String>,
    } -> Vec<NodeConnectionCheck>;
    /// Send the request that undoes a fault of a plan's protocol.
    UndoFault {
        plan_json: String,
        /// Never saved.
        api_key: Option<String>,
        active: ActiveFaultRecord,
    } -> ();
    /// Delete the keys that an interrupted run of a plan has generated.
    DeleteLeftoverKeys {
        plan_json: String,
        /// Never saved.
        api_key: Option<String>,
        inputs: Box<SuppliedInputs>,
        run: InterruptedRun,
    } -> KeyRemoval;
    /// Send one request of each operation of a plan.
    TryProtocol {
        plan_json: String,
        /// Never saved.
        api_key: Option<String>,
        inputs: SuppliedInputs,
    } -> TrialReport;
    /// Check a data file against a protocol. The reply is its `DataFileEntry` as JSON.
    DescribeDataFile {
        protocol_json: String,
        file: SuppliedFile,
    } -> String;
    /// List the operations of an OpenAPI document. The reply is `None` for other formats.
    ListOperations {
        text: String,
    } -> Option<Vec<OperationChoice>>;
    /// Apply the text of the start screen's box to a `Target`. The reply is the JSON of the new
    /// one and of an `AppliedText`.
    ApplyText {
        target_json: String,
        text: String,
        /// The chosen operations of an OpenAPI document.
        only: Vec<String>,
        /// Whether the native engine sends the load, so that cookies can be kept.
        is_native: bool,
        purpose: TextPurpose,
    } -> String;
    /// Write a `PlanDocument` as YAML.
    WriteYaml {
        document_json: String,
    } -> String;
    /// Write a plan as a k6 script. The reply also has what the script leaves out.
    ExportK6Script {
        plan_json: String,
    } -> (ExportedFile, Vec<String>);
    /// Read a saved run or experiment.
    OpenFile {
        bytes: Vec<u8>,
    } -> OpenedItem;
    /// Restore a run from its saved state.
    RecoverRun {
        /// The run's latest head.
        head: String,
        /// Its parts, in the order in which they were saved.
        parts: Vec<String>,
    } -> Box<OpenedRun>;
    /// Join the files of `fwit run --part`. Each run comes with the index of its first file.
    JoinParts {
        files: Vec<String>,
    } -> Vec<(usize, OpenedRun)>;
    /// Compute the statistics of a part of a run.
    SummarizeSelection {
        run: RunKey,
        /// The run's file, if the worker has not cached it ([`crate::run_cache`]).
        json: Option<String>,
        selection: RunSelection,
    } -> Box<SelectionView>;
    /// Make a run from the compared part of a run, with the baseline's names for its operations.
    ExtractComparedPart {
        run: RunKey,
        /// The run's file, as in [`SummarizeSelection`].
        json: Option<String>,
        part: ComparedPart,
    } -> Box<OpenedRun>;
    /// Encode a run as part of a URL.
    EncodeLink {
        run: RunKey,
        /// The run's file, as in [`SummarizeSelection`].
        json: Option<String>,
        options: LinkOptions,
    } -> String;
    /// Compress a run or experiment file for an HTML report.
    PackForReport {
        json: String,
    } -> String;
    /// Write a run in another format.
    ExportRun {
        run: RunKey,
        /// The run's file, as in [`SummarizeSelection`].
        json: Option<String>,
        /// The format's name (`fwit_export::ExportFormat`).
        form: String,
    } -> Box<ExportedFile>;
}

/// What a text does to the form.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum TextPurpose {
    /// If it can be read both as a mix and as a flow, the user is asked.
    #[default]
    Replace,
    ReplaceAsMix,
    /// Its requests become one flow.
    ReplaceInOrder,
    AddRequests,
    /// It is the form's own plan, as the user has edited it.
    EditYaml,
}

impl std::fmt::Debug for QueryRequest {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        // An API key must not appear in any log.
        f.write_str("QueryRequest")
    }
}
