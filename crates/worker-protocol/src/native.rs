//! What the native engine adds to a worker's messages, because it outlives the page and is reached
//! over a WebSocket.

use fwit_plan::plan::NativeFaults;
use fwit_plan::plan::settings::Setting;
use serde::{Deserialize, Serialize};

/// The WebSocket's path. Its subprotocol is the token, so that no logged URL contains that.
pub const ENGINE_PATH: &str = "/engine";
/// In the printed address, the last parameter of the fragment has the token.
pub const TOKEN_PARAMETER: &str = "token=";
/// Of a message to the engine. The largest ones are experiments that are continued.
pub const MAX_MESSAGE_BYTES: usize = 64 << 20;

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
