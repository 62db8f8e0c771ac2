//! What can be computed from a run. Thresholds, rules, tables, cards, trends and exports all name
//! their figures with [`Statistic`].

use serde::{Deserialize, Serialize};

use crate::ratio::ChangeWording;

/// Tails are noisy, so only a change by this factor is worth stating without a confidence interval.
pub const LARGE_TAIL_FACTOR: f64 = 2.0;
/// The same for all other figures.
pub const LARGE_FACTOR: f64 = 1.2;

/// Saved cards have these names.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub enum Statistic {
    Mean,
    /// 0 to 1.
    Percentile(f64),
    /// Successful requests per second.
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
    Max,
    /// The number of successful requests.
    Successes,
    /// The share of requests that were redirected.
    Redirected,
    /// Of the measurement: 0, 1 and 2 are `healthy`, `doubtful` and `client-limited`.
    Health,
    /// Acknowledged events that a subscriber did not receive, summed over all subscribers.
    LostEvents,
    /// The same as a share of all events that the subscribers should have received.
    LostEventShare,
    /// From the metrics that the nodes report about themselves.
    OfNodes(NodeStatistic),
}

/// Means are over the measured time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum NodeStatistic {
    /// The highest mean of any node, in cores.
    BusiestCpu,
    /// Of all nodes together, µs.
    CpuPerRequest,
    /// The highest reading of any node, MB.
    LargestMemory,
    /// A counter of all nodes together.
    PerSecond,
    PerRequest,
    /// A gauge over all nodes and readings.
    Mean,
    Max,
}

impl Statistic {
    pub const P50: Statistic = Statistic::Percentile(0.5);
    pub const P90: Statistic = Statistic::Percentile(0.9);
    pub const P95: Statistic = Statistic::Percentile(0.95);
    pub const P99: Statistic = Statistic::Percentile(0.99);
    pub const P999: Statistic = Statistic::Percentile(0.999);
    pub const ERRORS: Statistic = Statistic::Share(ResponseClass::Errors);
    pub const OUTAGE: Statistic = Statistic::Fault(FaultFigure::Outage);

    /// Empty for a benchmark's number and a figure of the nodes, which have their own names.
    pub fn name(self) -> String {
        let name = match self {
            Self::Percentile(quantile) => return percentile_name(quantile),
            Self::Mean => "mean",
            Self::Max => "max",
            Self::Throughput => "throughput",
            Self::Capacity => "capacity",
            Self::Spread => "spread",
            Self::Share(class) => class.label(),
            Self::Fault(figure) => figure.label(),
            Self::Successes => "successful",
            Self::Redirected => "redirected",
            Self::Health => "health",
            Self::LostEvents | Self::LostEventShare => "lost events",
            Self::Failures | Self::Other(_) | Self::OfNodes(_) => "",
        };
        name.into()
    }

    pub fn unit(self) -> ValueUnit {
        match self {
            Self::Throughput | Self::Capacity | Self::Fault(FaultFigure::ThroughputAfter) => {
                ValueUnit::PerSecond
            }
            Self::Mean | Self::Percentile(_) | Self::Max | Self::Fault(_) => ValueUnit::Micros,
            Self::Share(_) | Self::Redirected | Self::LostEventShare => ValueUnit::Share,
            Self::Spread
            | Self::Successes
            | Self::Health
            | Self::LostEvents
            | Self::Failures
            | Self::OfNodes(_)
            | Self::Other(_) => ValueUnit::Count,
        }
    }

    pub fn better_direction(self) -> BetterDirection {
        match self {
            Self::Other(direction) => direction,
            Self::OfNodes(
                NodeStatistic::BusiestCpu
                | NodeStatistic::CpuPerRequest
                | NodeStatistic::LargestMemory,
            ) => BetterDirection::Lower,
            // fwit does not know what a protocol's own metric means.
            Self::Successes | Self::Redirected | Self::OfNodes(_) => BetterDirection::Neither,
            _ if self.unit() == ValueUnit::PerSecond => BetterDirection::Higher,
            _ => BetterDirection::Lower,
        }
    }

    /// Whether it is computed from the times of requests.
    pub fn is_latency(self) -> bool {
        matches!(self, Self::Mean | Self::Percentile(_) | Self::Max)
    }

    pub fn is_of_events(self) -> bool {
        matches!(self, Self::LostEvents | Self::LostEventShare)
    }

    /// A change by this factor, in either direction, is stated even without a confidence interval.
    pub fn large_factor(self) -> f64 {
        match self {
            Self::Percentile(p) if p > 0.5 => LARGE_TAIL_FACTOR,
            _ => LARGE_FACTOR,
        }
    }

    /// The smallest ratio that matters unless the user sets another, minus 1.
    pub fn default_margin(self) -> f64 {
        match self {
            Self::Percentile(p) if p > 0.9 => 0.2,
            Self::Percentile(p) if p > 0.5 => 0.1,
            _ => 0.05,
        }
    }
}

/// `p50`, `p99.9`.
pub fn percentile_name(quantile: f64) -> String {
    format!("p{}", (quantile * 1_000_000.0).round() / 10_000.0)
}

/// A figure of a run's main fault. Times are in µs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum FaultFigure {
    /// The longest time during which writes were attempted and none was acknowledged.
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

    pub fn label(self) -> &'static str {
        match self {
            Self::Outage => "outage",
            Self::Election => "time until a new leader",
            Self::LongestWait => "longest wait for one request",
            Self::ThroughputAfter => "throughput after the fault",
        }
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
    pub fn label(self) -> &'static str {
        match self {
            Self::Errors => "errors",
            Self::NotFound => "“not found”",
            Self::Conflicts => "conflicts",
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum BetterDirection {
    Higher,
    Lower,
    Neither,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ValueUnit {
    PerSecond,
    Micros,
    /// 0 to 1.
    Share,
    /// A number without a unit.
    Count,
}

impl ValueUnit {
    /// The words for a change of such a value.
    pub fn ratio_wording(self) -> ChangeWording {
        if self == ValueUnit::Micros { ChangeWording::Latency } else { ChangeWording::Magnitude }
    }
}
