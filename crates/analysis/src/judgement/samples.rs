//! The runs or periods of two compared sides. They attach to an estimate what speaks against it.

use fwit_quantities::sides::Sides;
use fwit_stats::repeats::geometric_mean;

use super::evidence::{Basis, Estimate, Reason, Role};
use super::generator_error::{GeneratorError, GeneratorProfile};
use super::profile::RunProfile;
use super::statistic::{Statistic, ValueLimit};
use super::work::WorkDifference;
use crate::run::client_groups::ClientGroups;
use crate::run::view::{Measure, Percentile};

/// The runs or periods of one side.
type Side<'a> = Vec<&'a RunProfile>;

#[derive(Debug)]
pub struct Samples<'a> {
    baseline: Side<'a>,
    candidate: Side<'a>,
    measure: Measure,
    work: WorkDifference,
    routed_clients: Sides<Option<ClientGroups>>,
}

impl<'a> Samples<'a> {
    /// Without profiles, as for a benchmark's numbers, there are no objections.
    pub(crate) fn new(
        baseline: impl IntoIterator<Item = &'a RunProfile>,
        candidate: impl IntoIterator<Item = &'a RunProfile>,
        measure: Measure,
    ) -> Samples<'a> {
        let baseline = Vec::from_iter(baseline);
        let candidate = Vec::from_iter(candidate);
        let work = compare_work(Sides::new(&baseline, &candidate));
        let routed_clients =
            Sides::new(&baseline, &candidate).map(|side| pool_routed_clients(side));
        Samples { baseline, candidate, measure, work, routed_clients }
    }

    pub(crate) fn work(&self) -> &WorkDifference {
        &self.work
    }

    pub(super) fn with_objections(&self, mut estimate: Estimate) -> Estimate {
        estimate.is_lower_bound = estimate.limits.iter().any(|limit| *limit != ValueLimit::Exact);
        estimate.flaw = self.find_flaw(&estimate);
        if estimate.are_bounds_apart && may_limits_reduce_change(&estimate) {
            estimate.is_lower_bound = false;
            estimate.is_approximate = true;
        }
        self.allow_for_peaks(&mut estimate);
        self.allow_for_last_response(&mut estimate);
        estimate.error = self.generator_error(&estimate);
        estimate
    }

    /// A median between two peaks may be at either of them. Only a change that holds for both counts.
    fn allow_for_peaks(&self, estimate: &mut Estimate) {
        let metric = &estimate.metric;
        if metric.statistic != Statistic::Percentile(0.5) {
            return;
        }
        let peaks = self
            .routed_clients
            .as_ref()
            .map(|clients| clients.as_ref()?.peaks_us(metric.scope.requests()));
        if peaks.iter().all(Option::is_none) {
            return;
        }
        let Sides { baseline: [low_before, high_before], candidate: [low_after, high_after] } =
            peaks.zip(estimate.values).map(|(peaks, median)| peaks.unwrap_or([median; 2]));
        let nearest = if estimate.ratio > 1.0 {
            Sides::new(high_before, low_after)
        } else {
            Sides::new(low_before, high_after)
        };
        let ratio = nearest.candidate / nearest.baseline;
        if (ratio > 1.0) != (estimate.ratio > 1.0) || !estimate.is_large_ratio(ratio) {
            estimate.flaw = Some(Reason::TwoPeaks);
            return;
        }
        estimate.values = nearest;
        estimate.ratio = ratio;
        estimate.is_lower_bound = true;
    }

    /// A run with a count lasts until its last response. A change of the throughput that one request
    /// could explain is no finding.
    fn allow_for_last_response(&self, estimate: &mut Estimate) {
        let ([baseline], [candidate]) = (&self.baseline[..], &self.candidate[..]) else { return };
        let slower = if estimate.ratio < 1.0 { candidate } else { baseline };
        let factor = estimate.ratio.max(1.0 / estimate.ratio);
        let limit = 1.0 + estimate.metric.margin;
        if estimate.metric.statistic == Statistic::Throughput
            && factor > limit
            && factor * (1.0 - slower.slowest_request_share) <= limit
        {
            (estimate.basis, estimate.role) = (Basis::TooFewSamples, Role::Supplementary);
        }
    }

    fn generator_error(&self, estimate: &Estimate) -> GeneratorError {
        let metric = &estimate.metric;
        let operation = metric.operation().filter(|_| metric.is_latency());
        let flow_steps = operation.and_then(|name| self.candidate.first()?.steps_by_flow.get(name));
        let (measure, values) = match flow_steps {
            // A flow's duration is a sum of response times, each with the load generator's error.
            Some(&steps) => (Measure::Response, estimate.values.map(|us| us / steps.max(1) as f64)),
            None => (self.measure, estimate.values),
        };
        let baseline = generators(&self.baseline);
        let candidate = generators(&self.candidate);
        GeneratorError::between(&baseline, &candidate, metric, measure, values)
    }
}

fn generators<'a>(side: &Side<'a>) -> Vec<&'a GeneratorProfile> {
    side.iter().map(|run| &run.generator).collect()
}

/// Compares the work that the runs of two sides have done.
fn compare_work(sides: Sides<&Side>) -> WorkDifference {
    if !sides.iter().all(|side| side.iter().any(|run| run.has_load())) {
        return WorkDifference::default();
    }
    let replaced = sides.into_iter().flatten().map(|run| &run.replaced_reads);
    let replaced = replaced.max_by_key(|reads| reads.len()).map_or(&[][..], Vec::as_slice);
    let Sides { baseline, candidate } = sides
        .map(|side| Vec::from_iter(side.iter().map(|run| run.responses.with_renamed(replaced))));
    // One stall does not count.
    let has_mostly_unsent =
        |side: &Side| 2 * side.iter().filter(|run| run.has_unsent_load).count() > side.len();
    let rates = sides.map(|side| side.first().and_then(|run| run.requested_rate.as_ref()));
    WorkDifference {
        latencies_include_failures: sides
            .into_iter()
            .flatten()
            .any(|run| run.latencies_include_failures),
        is_api: sides.into_iter().flatten().all(|run| run.is_api),
        has_unsent_load: sides.map(has_mostly_unsent),
        has_incomplete_parts: sides.into_iter().flatten().any(|run| run.has_incomplete_parts),
        rate_differs: rates.transpose().is_some_and(|rates| rates.baseline != rates.candidate),
        ..WorkDifference::between_responses(Sides::new(&baseline, &candidate))
    }
}

impl Samples<'_> {
    /// `estimate.is_lower_bound` must already be set.
    fn find_flaw(&self, estimate: &Estimate) -> Option<Reason> {
        flaw_of_limits(estimate).or_else(|| self.flaw_of_runs(estimate))
    }

    fn flaw_of_runs(&self, estimate: &Estimate) -> Option<Reason> {
        let baseline = self.baseline.first()?;
        let candidate = self.candidate.first()?;
        if baseline.capacity_limit != candidate.capacity_limit {
            return Some(Reason::OtherLimit);
        }
        if !estimate.metric.is_latency() {
            return None;
        }
        if self.is_within_rounding(estimate.values) {
            return Some(Reason::Rounding);
        }
        // The percentiles of the operations are those of all clients.
        (estimate.metric.clients.is_none() && self.is_beyond_each_operation(estimate))
            .then_some(Reason::Mix)
    }

    fn is_within_rounding(&self, values_us: Sides<f64>) -> bool {
        let steps =
            self.baseline.iter().chain(&self.candidate).filter_map(|run| run.latency_step_us);
        let difference_us = (values_us.candidate - values_us.baseline).abs();
        steps
            .reduce(f64::max)
            .is_some_and(|step_us| difference_us > 0.0 && difference_us <= step_us)
    }

    /// Whether a latency of several operations together has changed by a ratio that no percentile of
    /// any operation comes near. A slight change of the mix does that, if it moves a percentile
    /// across the gap between a fast and a slow operation.
    fn is_beyond_each_operation(&self, estimate: &Estimate) -> bool {
        /// Ratios within this factor of each other count as near.
        const TOLERANCE: f64 = 1.25;
        /// An operation with fewer requests than this share of those above a percentile can't move it.
        const NEGLIGIBLE_SHARE: f64 = 0.1;
        let Some(first) = self.baseline.first().filter(|_| estimate.metric.operation().is_none())
        else {
            return false;
        };
        let quantile =
            if let Statistic::Percentile(p) = estimate.metric.statistic { p } else { 0.5 };
        let Some(compared) = Percentile::from_quantile(quantile) else { return false };
        let negligible = NEGLIGIBLE_SHARE * (1.0 - quantile) * first.responses.total.issued as f64;
        let mut is_above_all = true;
        let mut is_below_all = true;
        let mut operations = 0;
        for (op, counts) in &first.responses.by_op {
            let ratio_at = |percentile| {
                Some(
                    typical_us(&self.candidate, op, percentile)?
                        / typical_us(&self.baseline, op, percentile)?,
                )
            };
            if ratio_at(compared).is_none() && counts.issued as f64 > negligible {
                // The change may be this operation's own.
                return false;
            }
            let mut known = Percentile::ALL.into_iter().filter_map(ratio_at).peekable();
            operations += usize::from(known.peek().is_some());
            for ratio in known {
                is_above_all &= estimate.ratio > ratio * TOLERANCE;
                is_below_all &= estimate.ratio < ratio / TOLERANCE;
                if !is_above_all && !is_below_all {
                    return false;
                }
            }
        }
        operations > 1
    }
}

fn may_limits_reduce_change(estimate: &Estimate) -> bool {
    let Sides { baseline: before, candidate: after } = estimate.limits;
    let (smaller, larger) = if estimate.ratio > 1.0 { (before, after) } else { (after, before) };
    smaller == ValueLimit::AtLeast || larger == ValueLimit::AtMost
}

/// A value that is only a limit proves a change if that is large, and the true value can't undo it.
fn flaw_of_limits(estimate: &Estimate) -> Option<Reason> {
    let may_be_no_change = may_limits_reduce_change(estimate) && !estimate.are_bounds_apart;
    let proves_change = !may_be_no_change && estimate.is_large_ratio(estimate.ratio);
    if !estimate.is_lower_bound || proves_change {
        None
    } else if estimate.limits.contains(&ValueLimit::AtLeast) {
        Some(Reason::LowerBound)
    } else {
        Some(Reason::Rounding)
    }
}

fn typical_us(side: &Side, op: &str, percentile: Percentile) -> Option<f64> {
    let values = side.iter().filter_map(|run| run.percentiles_by_op.get(op)?[percentile as usize]);
    geometric_mean(&Vec::from_iter(values.map(|us| us.max(1) as f64)))
}

/// Of all repeats together, so that a verdict is about the medians that the tables show. An unsteady
/// repeat is left out, because it would hide the peaks of the others.
fn pool_routed_clients(side: &[&RunProfile]) -> Option<ClientGroups> {
    let routed = side.iter().flat_map(|run| &run.routed_clients);
    let repeats = Vec::from_iter(routed.filter(|clients| clients.is_steady()));
    (!repeats.is_empty()).then(|| ClientGroups::from_repeats(&repeats))
}

#[cfg(test)]
mod tests {
    use fwit_plan::plan::{Routing, Target};
    use fwit_plan::protocol::OperationKind;
    use fwit_run_file::format::{HomeLatency, HomeRecord, RunFile};
    use fwit_stats::sparse::SparseHistogram;

    use super::*;
    use crate::judgement::{Metric, Scope};

    /// A run with a hundred reads of each latency.
    fn profile(latencies_us: [u64; 2], is_steady: bool) -> RunProfile {
        let mut hist = SparseHistogram::default();
        latencies_us.repeat(100).into_iter().for_each(|us| hist.record(us));
        let reads = HomeLatency { hist, ..HomeLatency::new("get".into(), OperationKind::Read) };
        let mut file = RunFile::new(Default::default());
        file.plan.set_routing(&Routing::from_reads(Target::Followers));
        file.homes.push(HomeRecord { node: "n1".into(), clients: 4, latency: vec![reads] });
        RunProfile {
            routed_clients: Some(ClientGroups::from_run(&file, is_steady)),
            ..RunProfile::default()
        }
    }

    #[test]
    fn only_the_peaks_of_all_repeats_together_prevent_a_verdict() {
        let baseline = profile([3_000; 2], true);
        for (repeats, has_peaks) in [
            ([[1_000; 2], [1_000; 2], [9_000; 2], [9_000; 2]], true),
            ([[1_000, 9_000], [2_000; 2], [2_000; 2], [2_000; 2]], false),
        ] {
            let mut repeats = Vec::from(repeats.map(|latencies_us| profile(latencies_us, true)));
            repeats.push(profile([1_000, 9_000], false));
            let metric = Metric::new(Statistic::Percentile(0.5), Scope::Kind(OperationKind::Read));
            let mut estimate = Estimate::new(metric, Sides::new(3_000.0, 2_000.0));
            Samples::new([&baseline], &repeats, Measure::Cluster).allow_for_peaks(&mut estimate);
            assert_eq!(matches!(estimate.flaw, Some(Reason::TwoPeaks)), has_peaks);
        }
    }
}
