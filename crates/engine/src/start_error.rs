//! The reasons why a run can't start.

use crate::cluster::trust::UntrustedLeader;

/// Why a run could not start.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RunStartError {
    /// No node responds.
    #[error(
        "None of the plan's nodes responds. Are they running, and are their addresses right? Some servers also close the connection if the API key is missing."
    )]
    NoNodeResponds,
    /// The nodes reject the API key. Contains their message.
    #[error(
        "The nodes refuse the API key (HTTP 401{}). If it is a token, it may have expired: get a \
         new one.",
        if .0.is_empty() { String::new() } else { format!(": {}", .0) }
    )]
    KeyRejected(String),
    /// The variants of an experiment would not differ. Contains the reason.
    #[error("Both variants would send the same requests, because {0}. Compare something else.")]
    IdenticalVariants(String),
    #[error(
        "The nodes name their leader only by its Raft address, and don't redirect. Give each node its `raft` address in the plan, or start the gateway with --raft."
    )]
    UnidentifiedLeader,
    /// A fault of the plan can't be injected with this transport. The message says what is needed.
    #[error("{0}")]
    UnsupportedFault(String),
    /// The leader is only known at an origin to which no requests may go.
    #[error("{}", .0.iter().map(|s| format!("{s}.")).collect::<Vec<_>>().join("\n"))]
    Untrusted(Vec<UntrustedLeader>),
    /// The login is at this origin, which the user has not confirmed.
    #[error("The login would send the credentials to {0}, which is not one of the plan's nodes.")]
    UntrustedLogin(String),
    /// An input is missing, the nodes are of different clusters, or the login, the setup or the preloading
    /// failed. Contains the message.
    #[error("{0}")]
    Preparation(String),
}

impl RunStartError {
    /// The origins that the plan would have to trust.
    pub fn untrusted_origins(&self) -> Vec<String> {
        match self {
            RunStartError::Untrusted(untrusted_leaders) => {
                untrusted_leaders.iter().map(|s| s.origin.clone()).collect()
            }
            RunStartError::UntrustedLogin(origin) => vec![origin.clone()],
            _ => Vec::new(),
        }
    }
}
