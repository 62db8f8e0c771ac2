//! What the native engine adds to a worker's messages, because it outlives the page and is reached
//! over a WebSocket.

use fwit_plan::data::SuppliedInputs;
use fwit_plan::plan::NativeFaults;
use fwit_plan::plan::settings::Setting;
use serde::{Deserialize, Serialize};

use crate::{QueryRequest, ToWorker};

/// The WebSocket's path. Its subprotocol is the token, so that no logged URL contains that.
pub const ENGINE_PATH: &str = "/engine";
/// In the printed address, the last parameter of the fragment has the token.
pub const TOKEN_PARAMETER: &str = "token=";
/// Of a message to the engine. The largest ones are experiments that are continued.
pub const MAX_MESSAGE_BYTES: usize = 64 << 20;
const FILE_CHUNK_BYTES: usize = 1 << 20;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NativeStatus {
    pub faults: NativeFaults,
    /// The origins that get the credentials of the command line. Empty if it has none.
    pub credential_origins: Vec<String>,
    /// The current or last load.
    pub load: Option<NativeLoad>,
}

/// A run, a sweep or an experiment.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NativeLoad {
    pub runs: Vec<QueuedRun>,
    pub is_experiment: bool,
    /// Whether no page follows it, and none has received its last result.
    pub is_unattended: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct QueuedRun {
    pub id: String,
    /// The plan, or the experiment's file.
    pub plan_json: String,
    /// As in `fwit_analysis::sweep::SweepRun`.
    pub combination: usize,
    pub settings: Vec<Setting>,
}

impl ToWorker {
    pub fn inputs_mut(&mut self) -> Option<&mut SuppliedInputs> {
        match self {
            ToWorker::Start(start) | ToWorker::Experiment(start) => Some(&mut start.inputs),
            ToWorker::Query { request: QueryRequest::TryProtocol(trial), .. } => {
                Some(&mut trial.inputs)
            }
            _ => None,
        }
    }

    /// The content of its data files in chunks, and then the message without that content.
    pub fn into_chunks(mut self) -> Vec<ToWorker> {
        let mut messages = Vec::new();
        for file in self.inputs_mut().into_iter().flat_map(|inputs| &mut inputs.files) {
            messages.extend(std::mem::take(&mut file.bytes).chunks(FILE_CHUNK_BYTES).map(
                |bytes| ToWorker::FileChunk { name: file.name.clone(), bytes: bytes.to_vec() },
            ));
        }
        messages.push(self);
        messages
    }
}
