//! The terms that describe a figure: what is computed, of which requests, and how exact it is.

use fwit_plan::protocol::OperationKind;
use serde::{Deserialize, Serialize};

use crate::run::client_groups::Requests;

/// Tails are noisy, so only a change by this factor is worth stating without a confidence interval.
pub(super) const LARGE_TAIL_FACTOR: f64 = 2.0;
/// The same for all other figures.
pub(super) const LARGE_FACTOR: f64 = 1.2;

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub enum Statistic {
    Mean,
    /// 0 to 1.
    Percentile(f64),
    Throughput,
    Capacity,
    /// The highest median of reads per home node, divided by the lowest.
    Spread,
    /// Of the requests that ended, 0 to 1.
    Share(ResponseClass),
    /// A benchmark's count or percentage of failures.
    Failures,
    Fault(FaultFigure),
    Other(BetterDirection),
}

/// A figure of a run's main fault. Times are in µs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum FaultFigure {
    Outage,
    /// From the fault until a node reported that it is the new leader.
    Election,
    /// The longest latency of a request, or its timeout.
    LongestWait,
    ThroughputAfter,
}

impl FaultFigure {
    pub const ALL: [FaultFigure; 4] =
        [Self::Outage, Self::Election, Self::LongestWait, Self::ThroughputAfter];

    pub(super) fn label(self) -> &'static str {
        match self {
            Self::Outage => "outage",
            Self::Election => "time until a new leader",
            Self::LongestWait => "longest wait for one request",
            Self::ThroughputAfter => "throughput after the fault",
        }
    }
}

impl Statistic {
    /// A change by this factor, in either direction, is stated even without a confidence interval.
    pub(crate) fn large_factor(self) -> f64 {
        match self {
            Statistic::Percentile(p) if p > 0.5 => LARGE_TAIL_FACTOR,
            _ => LARGE_FACTOR,
        }
    }

    /// The smallest ratio that matters unless the user sets another, minus 1.
    pub fn default_margin(self) -> f64 {
        match self {
            Statistic::Percentile(p) if p > 0.9 => 0.2,
            Statistic::Percentile(p) if p > 0.5 => 0.1,
            _ => 0.05,
        }
    }
}

/// The requests that a metric is about.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Scope {
    #[default]
    All,
    Kind(OperationKind),
    Operation(String),
}

impl Scope {
    pub(crate) fn of_operation(op: Option<&str>) -> Scope {
        op.map_or(Scope::All, |op| Scope::Operation(op.into()))
    }

    pub fn requests(&self) -> Requests<'_> {
        match self {
            Scope::All => Requests::All,
            Scope::Kind(kind) => Requests::Kind(*kind),
            Scope::Operation(op) => Requests::Operation(op),
        }
    }

    pub(super) fn operation(&self) -> Option<&str> {
        if let Scope::Operation(op) = self { Some(op) } else { None }
    }
}

/// Responses that are usually cheaper than a success.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ResponseClass {
    Errors,
    NotFound,
    Conflicts,
}

impl ResponseClass {
    pub(crate) fn label(self) -> &'static str {
        match self {
            Self::Errors => "errors",
            Self::NotFound => "“not found”",
            Self::Conflicts => "conflicts",
        }
    }
}

/// How a true value relates to the one in an estimate.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum ValueLimit {
    #[default]
    Exact,
    /// Requests timed out, or a search ended before a rate failed.
    AtLeast,
    /// A tool has rounded it to 0, and the estimate has that tool's resolution instead.
    AtMost,
}

/// Which direction is better.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum BetterDirection {
    /// More is better.
    Higher,
    /// Less is better.
    Lower,
    Neither,
}
