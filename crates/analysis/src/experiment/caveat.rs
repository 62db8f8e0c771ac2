//! What else the reader of an experiment should know. A caveat is data, which the view model words.

use fwit_quantities::sides::Sides;
use fwit_run_file::traffic::RedirectChain;
use fwit_run_file::unsent_load::UnsentLoad;
use serde::{Deserialize, Serialize};

use super::test_results::PeriodCounts;
use crate::judgement::Metric;
use crate::judgement::caveat::Cause;
use crate::judgement::file_caveat::FileCaveat;

/// A `usize` in a pair, like `variant`, is the index of a variant.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum ExperimentCaveat {
    // Of all variants.
    /// With the error that the file stores.
    EndedEarly(String),
    DifferentClocks,
    OtherMix,
    LimitedByBrowser,
    FewPairs {
        needed: u32,
    },
    /// In so many pairs, the baseline ran first, and this variant.
    UnevenOrders {
        variant: usize,
        orders: [u32; 2],
    },
    AddedPairs,
    Outliers(Vec<VariantOutliers>),
    /// Periods after the variant `slow` are worse than those after `fast`.
    Carryover {
        slow: usize,
        fast: usize,
        metric: Metric,
    },
    InEachPeriod(FileCaveat),
    /// A warning's counts are those of its period, so the first of each variant is an example.
    InSomePeriods(Cause, Vec<PeriodCaveat>),
    ErrorShares(Vec<(usize, f64)>),
    /// With the number of periods.
    LeaderChanges(Vec<(usize, u64)>),
    LostEvents(Vec<EventCounts>),
    /// The primary metrics that a period lacks, and those that one has only as a lower bound.
    MissingMetrics {
        missing: Vec<Metric>,
        bounded: Vec<Metric>,
    },
    ExcludedPeriods {
        excluded: usize,
        all: usize,
    },
    SamePlan,

    // Of one variant against the first.
    /// With the p99 of the load generator's delay.
    BusyGenerator {
        variant: usize,
        delay_us: Sides<f64>,
    },
    Redirects(usize, RedirectChain),
    UnsentLoad(usize, UnsentLoad),

    // Of a benchmark.
    AssumedDirections(Vec<Metric>),
    OutlyingNumbers {
        variant: usize,
        outliers: usize,
        all: usize,
        metric: Metric,
    },
    /// The names of the numbers that some periods lack.
    IncompleteNumbers(Vec<String>),
    FailedPeriods(Sides<PeriodCounts>),
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct VariantOutliers {
    pub variant: usize,
    pub period_count: usize,
    pub outliers: Vec<Outlier>,
}

/// The first metric in which a period is much worse than the others of its variant.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Outlier {
    pub pair: u32,
    pub metric: Metric,
    pub value: f64,
    pub usual: f64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PeriodCaveat {
    pub variant: usize,
    pub pair: u32,
    pub caveat: FileCaveat,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct EventCounts {
    pub variant: usize,
    pub delivered: u64,
    pub lost: u64,
}

impl ExperimentCaveat {
    pub fn cause(&self) -> Cause {
        match self {
            Self::EndedEarly(_) => Cause::EndedEarly,
            Self::DifferentClocks => Cause::Clocks,
            Self::OtherMix => Cause::Mix,
            Self::LimitedByBrowser => Cause::ClientDelay,
            Self::FewPairs { .. } | Self::UnevenOrders { .. } => Cause::FewPairs,
            Self::AddedPairs => Cause::AddedPairs,
            Self::Outliers(_) | Self::OutlyingNumbers { .. } => Cause::Outliers,
            Self::Carryover { .. } => Cause::Carryover,
            Self::InEachPeriod(caveat) => caveat.cause(),
            Self::InSomePeriods(cause, _) => *cause,
            Self::ErrorShares(_) => Cause::Errors,
            Self::LeaderChanges(_) => Cause::LeaderChanges,
            Self::LostEvents(_) => Cause::Events,
            Self::MissingMetrics { .. } | Self::IncompleteNumbers(_) => Cause::MissingValues,
            Self::ExcludedPeriods { .. } | Self::FailedPeriods(_) => Cause::ExcludedPeriods,
            Self::SamePlan => Cause::SamePlan,
            Self::BusyGenerator { .. } => Cause::Timing,
            Self::Redirects(..) => Cause::Redirects,
            Self::UnsentLoad(..) => Cause::UnsentLoad,
            Self::AssumedDirections(_) => Cause::AssumedDirection,
        }
    }
}
