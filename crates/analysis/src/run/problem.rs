//! What is wrong with a run as a whole. It is shown before all figures.

use std::fmt;

use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::text_format::{format_integer, join_with_and};
use serde::{Deserialize, Serialize};

use super::outages::Outage;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum RunProblem {
    /// What the checks before the load have found.
    AtStart(String),
    NothingMeasured,
    /// With the text and the kind of the most frequent error.
    MostlyFailed {
        share: f64,
        has_successes: bool,
        error: String,
        kind: String,
    },
    /// The latencies of such responses are misleadingly short.
    NearlyAllNotFound {
        share: f64,
    },
    NoReadFound {
        count: u64,
    },
    /// Every response to these operations was “not found”.
    NeverFound(Vec<String>),
    Outage(Outage),
    SeveralLeaders(Vec<String>),
    SharedAddress {
        node: String,
        members: u64,
    },
    /// What the file says of its missing parts.
    IncompleteParts(String),
    /// Most requests before the measured time ended with this error.
    WarmupFailures {
        outcome: RequestOutcome,
        count: u64,
        issued: u64,
    },
}

impl fmt::Display for RunProblem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::AtStart(text) | Self::IncompleteParts(text) => f.write_str(text),
            Self::NothingMeasured => f.write_str("No request was measured."),
            Self::MostlyFailed { has_successes: false, error, kind, .. } => {
                write!(f, "Every request failed: most often {error} ({kind}).")
            }
            Self::MostlyFailed { share, error, kind, .. } => {
                let percent = 100.0 * share;
                write!(f, "Most requests failed: {percent:.0} %, most often {error} ({kind}).")
            }
            Self::NearlyAllNotFound { share } => write!(
                f,
                "{:.0} % of the responses were “not found”: do the keys exist, and are address and \
                 path right?",
                100.0 * share
            ),
            Self::NoReadFound { count } => write!(
                f,
                "No read found anything: all {} ended as “not found”. Is the path right, and do the \
                 writes store these keys?",
                format_integer(*count)
            ),
            Self::NeverFound(ops) => {
                let names = join_with_and(&Vec::from_iter(ops.iter().map(|op| format!("“{op}”"))));
                write!(f, "Every response to {names} was “not found”: is the path right?")
            }
            Self::Outage(outage) => f.write_str(&outage.to_warning()),
            Self::SeveralLeaders(nodes) => write!(
                f,
                "{} each report that they lead. Check that they belong to one cluster.",
                join_with_and(nodes)
            ),
            Self::SharedAddress { node, members } => write!(
                f,
                "The address of {node} leads to at least {members} members, so their roles are \
                 unknown. To see them, list each member's own address."
            ),
            Self::WarmupFailures { outcome, count, issued } => {
                let [count, issued] = [*count, *issued].map(format_integer);
                let label = outcome.label();
                write!(
                    f,
                    "Before the measured time, {count} of {issued} requests ended as “{label}”."
                )?;
                if *outcome == RequestOutcome::RateLimited {
                    f.write_str(" The clients then paused for as long as the nodes asked for.")?;
                }
                Ok(())
            }
        }
    }
}
