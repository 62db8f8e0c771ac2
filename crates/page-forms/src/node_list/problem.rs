//! The reasons why a node can't be used, with the advice for each.

/// Why a node can't be used.
pub(super) enum NodeProblem {
    /// The status of `GET /`, which is all that the draft would send.
    RootFails(u16),
    KeyRefused,
    KeyNeeded,
    LocalClusterDown,
    TimedOut,
    BlockedByCors {
        with_key: bool,
    },
    /// The advice of the connection check.
    Other(String),
}

impl NodeProblem {
    /// What follows the names of the nodes: the cause, and the next step.
    pub fn describe(self) -> String {
        match self {
            NodeProblem::RootFails(status) => {
                format!("GET / gives {status}. Add a path, or choose your system under Protocol.")
            }
            NodeProblem::KeyRefused => "The API key is refused. Enter another one.".into(),
            NodeProblem::KeyNeeded => "An API key is needed. Enter it below.".into(),
            NodeProblem::LocalClusterDown => {
                "No response. Start the local cluster with “cargo run -p fwit-cluster -- up \
                 --client-ms 400,5,5”, or enter your own URLs."
                    .into()
            }
            NodeProblem::TimedOut => {
                "No response in time. Check that it runs, and that no firewall drops the request."
                    .into()
            }
            NodeProblem::BlockedByCors { with_key } => format!(
                "The browser blocks the responses. Add the CORS header \
                 “Access-Control-Allow-Origin: *”{}, or use “fwit serve --native”.",
                if with_key { " and allow the key's header" } else { "" }
            ),
            NodeProblem::Other(advice) => advice,
        }
    }
}
