//! The percentiles of the clients of some home nodes.

use std::collections::BTreeSet;

use fwit_plan::protocol::OperationKind;
use fwit_run_file::format::HomeRecord;
use fwit_run_file::percentiles::{PercentileVisibility, percentile_visibility};
use fwit_stats::sparse::{SparseHistogram, bucket_start_and_width};
use fwit_stats::survival::censored_quantile_of_buckets;

use super::MIN_GROUP_RATIO;

/// The range of fewer values covers their median with less than 93 %.
const MIN_SAMPLES_FOR_MEDIAN: u64 = 5;
/// Of a 95 % confidence interval.
const MIN_Z_SCORE: f64 = 1.96;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Requests<'a> {
    All,
    Kind(OperationKind),
    Operation(&'a str),
}

impl Requests<'_> {
    pub const READS: Requests<'static> = Requests::Kind(OperationKind::Read);

    /// `None` stands for all requests.
    pub fn of_kind(kind: Option<OperationKind>) -> Requests<'static> {
        kind.map_or(Requests::All, Requests::Kind)
    }

    pub fn includes(self, operation: &str, its_kind: OperationKind) -> bool {
        match self {
            Requests::All => true,
            Requests::Kind(kind) => its_kind == kind,
            Requests::Operation(op) => operation == op,
        }
    }
}

/// Its lists have ascending times, µs, with their counts.
#[derive(Clone, Debug, Default)]
pub struct LatencySample {
    successes: Vec<(u64, u64)>,
    /// Those beyond the median of the successes. The others change no percentile from there on.
    lower_bounds: Vec<(u64, u64)>,
    count: u64,
}

/// Timeouts count as slower than all responses.
const TIMEOUT_US: u64 = u64::MAX;

/// Each time is the middle of its bucket.
fn list_times<'a>(parts: impl Iterator<Item = &'a SparseHistogram> + Clone) -> Vec<(u64, u64)> {
    let time = |&(bucket, count): &(_, u32)| {
        let (start, width) = bucket_start_and_width(bucket);
        ((start + width / 2).max(1), u64::from(count))
    };
    SparseHistogram::sum(parts).bucket_counts().iter().map(time).collect()
}

impl LatencySample {
    pub fn new<'a>(
        homes: impl Iterator<Item = &'a HomeRecord>,
        requests: Requests,
    ) -> LatencySample {
        let parts = Vec::from_iter(
            homes
                .flat_map(|home| &home.latency)
                .filter(|part| requests.includes(&part.op, part.kind)),
        );
        let successes = list_times(parts.iter().map(|part| &part.hist));
        let median = censored_quantile_of_buckets(&successes, &[], 0.5);
        let mut lower_bounds = list_times(parts.iter().map(|part| &part.censored));
        lower_bounds.retain(|(us, _)| median.is_some_and(|median| *us > median.value()));
        let timeouts: u64 = parts.iter().map(|part| u64::from(part.timeouts)).sum();
        lower_bounds.extend((timeouts > 0).then_some((TIMEOUT_US, timeouts)));
        let count = successes.iter().chain(&lower_bounds).map(|(_, count)| count).sum();
        LatencySample { successes, lower_bounds, count }
    }

    pub fn count(&self) -> u64 {
        self.count
    }

    pub fn visibility(&self, quantile: f64) -> PercentileVisibility {
        percentile_visibility(quantile, self.count)
    }

    /// At least 1. `None` without requests, or if it is among the timeouts.
    pub fn quantile_us(&self, quantile: f64) -> Option<f64> {
        self.value_at_rank((quantile * self.count as f64).ceil() as u64)
    }

    /// The medians of its lower and its upper half, if there is a gap between the halves. The median of
    /// all is then at either end of that gap, by chance.
    pub(super) fn peaks_us(&self) -> Option<[f64; 2]> {
        let rise = |from, to| Some(self.quantile_us(to)? / self.quantile_us(from)?);
        // A single peak is densest in its middle.
        let has_gap = rise(0.4, 0.6)? >= MIN_GROUP_RATIO.max(rise(0.2, 0.4)?).max(rise(0.6, 0.8)?);
        let peaks = [self.quantile_us(0.25)?, self.quantile_us(0.75)?];
        (has_gap && self.visibility(0.5) == PercentileVisibility::Full).then_some(peaks)
    }

    /// The lowest rank is 1.
    fn value_at_rank(&self, rank: u64) -> Option<f64> {
        let quantile = Some(rank as f64 / self.count as f64).filter(|_| rank <= self.count)?;
        let found = censored_quantile_of_buckets(&self.successes, &self.lower_bounds, quantile)?;
        (found.value() != TIMEOUT_US).then(|| found.value() as f64)
    }

    /// Its interval widens with the number of `compared` samples, as the most extreme of them does.
    pub fn median_among(&self, compared: usize) -> Option<Median> {
        let z_score = (2.0 * libm::log(2.0 * compared as f64)).sqrt().max(MIN_Z_SCORE);
        let count = self.count as f64;
        let low_rank = ((count + 1.0 - z_score * count.sqrt()) / 2.0).round() as u64;
        if self.count < MIN_SAMPLES_FOR_MEDIAN || low_rank == 0 {
            return None;
        }
        Some(Median {
            us: self.quantile_us(0.5)?,
            low_us: self.value_at_rank(low_rank)?,
            high_us: self.value_at_rank(self.count + 1 - low_rank).unwrap_or(f64::INFINITY),
        })
    }
}

/// With a confidence interval from the ranks. That covers only the scatter of single requests, so it
/// can refute a change between runs, but not confirm one.
#[derive(Clone, Copy, Debug)]
pub struct Median {
    pub us: f64,
    pub low_us: f64,
    pub high_us: f64,
}

impl Median {
    pub fn is_apart_from(&self, other: &Median) -> bool {
        self.high_us < other.low_us || other.high_us < self.low_us
    }

    pub(super) fn is_clearly_below(&self, other: &Median) -> bool {
        other.us >= MIN_GROUP_RATIO * self.us && self.is_apart_from(other)
    }
}

/// Each operation of a kind, or the whole kind if a link has only that.
pub(crate) fn list_operations(homes: &[HomeRecord], kind: OperationKind) -> Vec<Requests<'_>> {
    let parts = homes.iter().flat_map(|home| &home.latency).filter(|part| part.kind == kind);
    let names = BTreeSet::from_iter(parts.map(|part| part.op.as_str()));
    match names.contains("") {
        true => vec![Requests::Kind(kind)],
        false => names.into_iter().map(Requests::Operation).collect(),
    }
}

/// Whether two operations of a kind have clearly different latencies, for all clients or for those of
/// one home. A median across them then depends on their shares.
pub(crate) fn has_unlike_operations(homes: &[HomeRecord], kind: OperationKind) -> bool {
    let operations = list_operations(homes, kind);
    let compared = operations.len() * (homes.len() + 1);
    let differ_at = |homes: &[HomeRecord]| {
        let samples = operations.iter().map(|op| LatencySample::new(homes.iter(), *op));
        let medians = Vec::from_iter(samples.filter_map(|it| it.median_among(compared)));
        medians.iter().any(|fast| medians.iter().any(|slow| fast.is_clearly_below(slow)))
    };
    operations.len() > 1 && homes.chunks(1).chain([homes]).any(differ_at)
}

/// The highest median per home node, divided by the lowest.
#[derive(Clone, Copy, Debug)]
pub struct Spread<'a> {
    pub ratio: f64,
    /// A node whose clients have too few requests for a reliable median.
    sparse_node: Option<&'a str>,
}

/// Why a spread is unknown.
#[derive(Clone, Copy, Debug)]
pub enum MissingSpread<'a> {
    OneNode,
    NoRequests,
    TooFewAt(&'a str),
    /// The medians differ as much as those of groups, but their confidence intervals overlap.
    UnstableMedians,
}

impl<'a> Spread<'a> {
    /// For a kind, it is the largest among those of its operations that have enough data.
    ///
    /// # Errors
    /// When the medians of two or more nodes are not all known.
    pub fn find(
        homes: &'a [HomeRecord],
        requests: Requests,
    ) -> Result<Spread<'a>, MissingSpread<'a>> {
        if homes.len() < 2 {
            return Err(MissingSpread::OneNode);
        }
        let Requests::Kind(kind) = requests else { return Spread::of_sample(homes, requests) };
        let rank = |found: &Result<Spread, MissingSpread>| {
            found.ok().map(|spread| (spread.sparse_node.is_none(), spread.ratio))
        };
        let spreads =
            list_operations(homes, kind).into_iter().map(|op| Spread::of_sample(homes, op));
        let largest = spreads.reduce(|a, b| if rank(&b) > rank(&a) { b } else { a });
        largest.unwrap_or(Err(MissingSpread::NoRequests))
    }

    fn of_sample(
        homes: &'a [HomeRecord],
        requests: Requests,
    ) -> Result<Spread<'a>, MissingSpread<'a>> {
        if LatencySample::new(homes.iter(), requests).count() == 0 {
            return Err(MissingSpread::NoRequests);
        }
        let mut lowest_us = f64::INFINITY;
        let mut highest_us = 0.0_f64;
        let mut medians = Vec::new();
        let mut sparse_node = None;
        for home in homes {
            let sample = LatencySample::new(std::iter::once(home), requests);
            let median_us = sample.quantile_us(0.5).ok_or(MissingSpread::TooFewAt(&home.node))?;
            lowest_us = lowest_us.min(median_us);
            highest_us = highest_us.max(median_us);
            medians.extend(sample.median_among(homes.len()));
            if sample.visibility(0.5) != PercentileVisibility::Full {
                sparse_node = Some(home.node.as_str());
            }
        }
        let ratio = highest_us / lowest_us;
        let are_any_apart = medians.iter().any(|a| medians.iter().any(|b| a.is_apart_from(b)));
        if sparse_node.is_none() && ratio >= MIN_GROUP_RATIO && !are_any_apart {
            return Err(MissingSpread::UnstableMedians);
        }
        Ok(Spread { ratio, sparse_node })
    }

    /// # Errors
    /// When a median rests on few requests.
    pub fn reliable_ratio(self) -> Result<f64, MissingSpread<'a>> {
        self.sparse_node.map_or(Ok(self.ratio), |node| Err(MissingSpread::TooFewAt(node)))
    }
}
