//! The load generator's warnings about a run, as typed data next to their text.

use serde::{Deserialize, Serialize};

/// How much a warning affects the results.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum WarningLevel {
    /// The load was lower than the plan asks for. Its latencies are still accurate.
    Limit,
    /// The timing may be inaccurate.
    Warning,
    /// A suggestion or a remark.
    Hint,
}

/// What a warning is about. Programs select warnings by this field, so its names never change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum WarningKind {
    /// The machine lacked open files, ports or memory, or the proxy failed.
    ResourceLimit,
    ConnectionLimit,
    UntrustedLeader,
    DroppedRequests,
    RateNotSustained,
    /// Service times come from the page's clock, and not from the browser's network timing.
    PageClock,
    /// The load generator was suspended, or the machine's clock was set.
    Suspended,
    LateTimers,
    /// Requests waited in the load generator before they were sent.
    SendDelay,
    NewConnections,
    /// Requests have `Connection: close`, and latencies leave out the time to connect.
    ConnectTime,
    CachedResponses,
    BrowserOverhead,
    LittlesLaw,
    CpuPressure,
    ClientsPaused,
    /// The browser may have sent writes twice.
    RepeatedWrites,
    /// Latencies by second end before the run does.
    SeriesTruncated,
    TooShort,
    /// The measured time includes a part of the warm-up.
    NotSettled,
    /// The run was recovered after its page was closed or crashed.
    Interrupted,
    /// How the plan was divided among several browsers.
    SplitPlan,
    BrowserStartSkew,
    BrowserClockSkew,
    /// The writes of a browser were not read back.
    NotReadBack,
    /// Updates or deletes were not sent, because their records may have existed before.
    RequestsWithheld,
    /// Only in older files: a request changed what a setup had returned without status 201.
    UnprovenRecord,
    /// A cell of a data file was sent as a string, although its placeholder has `typed`.
    UnclearNumber,
    /// Rows of a data file were used more than once, or by several clients.
    RowsRepeated,
    /// Passes have waited for a client whose session was free.
    TooFewClients,
    /// Passes that the end of the load cut off were not finished.
    UnfinishedPasses,
    /// The plan probably does not do what its author means.
    #[serde(rename = "doubtful_plan")]
    PlanMistake,
    /// Only in older files: a warning about the browser or the machine, which has only its text.
    ClientSide,
    /// A warning of an older file, which has only its text, or a kind of a newer release.
    #[serde(other)]
    Unknown,
}

impl WarningKind {
    /// Whether the cause is in the load generator or its machine, and can't be the cluster.
    pub(crate) fn is_client_side(self) -> bool {
        matches!(
            self,
            Self::Suspended
                | Self::LateTimers
                | Self::SendDelay
                | Self::LittlesLaw
                | Self::CpuPressure
                | Self::ClientSide
        )
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunWarning {
    pub kind: WarningKind,
    pub level: WarningLevel,
    pub text: String,
}
