//! What the headline of a comparison claims, before it is put into words.

use fwit_analysis::checks::{CheckKind, CheckStatus};
use fwit_analysis::run::browser_share::BrowserLimit;
use fwit_analysis::run::columns::StatColumn;
use fwit_analysis::run::compare::{MetricAcrossRuns, RunComparison};
use fwit_analysis::run::like_for_like::{
    OutcomeShift, ResponseClass, WorkDifference, is_beyond_each_operation, is_within_rounding,
};
use fwit_analysis::run::view::{LatencySummary, Measure, Percentile, RunView};

use super::change::Certainty;
use super::differences::NOTABLE_ERROR_SHARE;
use crate::page::view_state::OPERATION_KINDS;
use crate::run::browser_limit::find_limit_of_comparison;
use fwit_analysis::grouping::run_names::has_injected_fault;
use fwit_analysis::grouping::run_names::without_repeat_number;

const MAX_NAMED_OPERATIONS: usize = 3;
/// Values with a smaller ratio are a tie, even without a confidence interval.
const MIN_WINNING_RATIO: f64 = 1.02;
const HIGH_ERROR_SHARE: f64 = 0.01;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LatencyScope {
    All,
    /// `reads` or `writes`.
    Kind(&'static str),
    Operation(String),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ClaimedMetric {
    /// At the selected percentile, µs.
    Latency(LatencyScope),
    MeanLatency(LatencyScope),
    Throughput,
    /// The two throughputs of nodes that redirect, or that others redirect to.
    Served,
    ContactedFirst,
}

impl ClaimedMetric {
    pub fn is_latency(&self) -> bool {
        matches!(self, Self::Latency(_) | Self::MeanLatency(_))
    }
}

/// Runs are referred to by their index.
#[derive(Clone, Debug, PartialEq)]
pub enum Claim {
    NoRequests(usize),
    Outcomes {
        run: usize,
        shift: OutcomeShift,
    },
    DifferentMix,
    BrowserLimit(BrowserLimit),
    MoreOperations(usize),
    /// From the baseline to the second run.
    Change {
        metric: ClaimedMetric,
        values: [f64; 2],
        certainty: Certainty,
    },
    NotComparable(ClaimedMetric),
    NotEnoughData,
    /// Only this many runs are ranked.
    RankedRuns(usize),
    /// `ratios` is the range of its repeats, relative to the baseline.
    Best {
        metric: ClaimedMetric,
        run: usize,
        ratios: Option<[f64; 2]>,
    },
    /// The best runs. Empty if all are equal.
    Tie {
        metric: ClaimedMetric,
        runs: Vec<usize>,
    },
    RepeatsOverlap(ClaimedMetric),
    BestHasMoreErrors {
        metric: ClaimedMetric,
        run: usize,
    },
}

/// A metric that a headline may name, with one value per run.
struct Candidate<'a> {
    metric: ClaimedMetric,
    values: Vec<Option<f64>>,
    source: Option<&'a MetricAcrossRuns>,
}

impl<'a> Candidate<'a> {
    fn new(metric: ClaimedMetric, source: &'a MetricAcrossRuns) -> Self {
        let values = source.values.iter().zip(&source.is_lower_bound);
        Candidate {
            metric,
            values: values.map(|(value, is_bound)| value.filter(|_| !is_bound)).collect(),
            source: Some(source),
        }
    }

    fn certainty(&self, run: usize) -> Certainty {
        self.source
            .and_then(|source| source.changes.get(run)?.as_ref())
            .map_or(Certainty::Unknown, Certainty::of_change)
    }

    /// The ratio of its highest value to its lowest.
    fn spread(&self) -> f64 {
        let values = || self.values.iter().flatten().copied();
        values().fold(0.0, f64::max) / values().fold(f64::MAX, f64::min).max(1.0)
    }
}

/// `runs` are the compared parts of `whole_runs`. What makes the runs unequal comes first.
pub fn comparison_claims(
    comparison: &RunComparison,
    runs: &[&RunView],
    whole_runs: &[&RunView],
    percentile: Percentile,
) -> Vec<Claim> {
    if let Some(run) = runs.iter().position(|run| {
        run.total.issued == 0 && (run.total.completed == 0 || run.file.source.is_none())
    }) {
        return vec![Claim::NoRequests(run)];
    }
    let is_pair = runs.len() == 2;
    let (mut claims, ranked) = if is_pair {
        (outcome_claims(comparison, runs), vec![0, 1])
    } else {
        select_ranked_runs(runs, whole_runs)
    };
    if let Some(limit) =
        find_limit_of_comparison(&Vec::from_iter(ranked.iter().map(|run| whole_runs[*run])))
    {
        claims.push(Claim::BrowserLimit(limit));
        return claims;
    }
    let common = list_candidates(comparison, runs, percentile, false);
    let mix_differs = ranked.iter().any(|run| {
        let pair = [ranked[0], *run].map(|run| &runs[run..=run]);
        let is_moved_by_mix = |candidate: &Candidate| {
            let values = candidate.values[*run].zip(candidate.values[ranked[0]]);
            candidate.metric.is_latency()
                && values
                    .is_some_and(|(b, a)| is_beyond_each_operation(b / a, pair, comparison.measure))
        };
        WorkDifference::between_groups(pair).mix_differs || common.iter().any(is_moved_by_mix)
    });
    claims.extend(mix_differs.then_some(Claim::DifferentMix));
    claims.extend((ranked.len() < runs.len()).then_some(Claim::RankedRuns(ranked.len())));
    if ranked.len() < 2 {
        return claims;
    }
    let mut candidates = list_candidates(comparison, runs, percentile, mix_differs);
    if ranked
        .iter()
        .any(|run| WorkDifference::between(runs[*run], runs[*run]).latencies_include_failures)
    {
        candidates.retain(|candidate| !candidate.metric.is_latency());
    }
    let mut more = 0;
    if mix_differs {
        candidates.retain(|candidate| ranked.iter().all(|run| candidate.values[*run].is_some()));
        // No regression is left out in favour of an improvement.
        let is_slower = |candidate: &Candidate| {
            is_pair
                && candidate.values[1] > candidate.values[0].map(|value| value * MIN_WINNING_RATIO)
        };
        candidates.sort_by(|a, b| {
            is_slower(b).cmp(&is_slower(a)).then(b.spread().total_cmp(&a.spread()))
        });
        more = candidates.drain(MAX_NAMED_OPERATIONS.min(candidates.len())..).count();
    }
    if !candidates.iter().any(|candidate| candidate.metric.is_latency()) {
        claims.push(Claim::NotComparable(ClaimedMetric::Latency(LatencyScope::All)));
    }
    claims.extend(candidates.iter().map(|candidate| match is_pair {
        true => change_claim(candidate, runs, &comparison.work_differences[1]),
        false => ranking_claim(candidate, comparison, runs, &ranked),
    }));
    claims.extend((more > 0).then_some(Claim::MoreOperations(more)));
    claims.dedup();
    claims
}

fn list_candidates<'a>(
    comparison: &'a RunComparison,
    runs: &[&RunView],
    percentile: Percentile,
    is_by_operation: bool,
) -> Vec<Candidate<'a>> {
    let latency = |op: Option<&str>| {
        let source = latency_metric(comparison, op, percentile)?;
        let scope = op.map_or(LatencyScope::All, |op| LatencyScope::Operation(op.into()));
        Some(Candidate::new(
            if source.id == StatColumn::Mean.id() {
                ClaimedMetric::MeanLatency(scope)
            } else {
                ClaimedMetric::Latency(scope)
            },
            source,
        ))
    };
    if is_by_operation {
        return runs[0].op_names().into_iter().filter_map(|op| latency(Some(op))).collect();
    }
    let by_kind = latencies_by_kind_us(runs, comparison.measure, percentile).into_iter();
    let mut list = Vec::from_iter(by_kind.map(|(kind, us)| Candidate {
        metric: ClaimedMetric::Latency(LatencyScope::Kind(kind)),
        values: us.into_iter().map(Some).collect(),
        source: None,
    }));
    list.extend(latency(None).filter(|_| list.is_empty()));
    let mut rate = ClaimedMetric::Throughput;
    if runs.iter().any(|run| run.total.last_hop_outcomes.is_some()) {
        let served = runs.iter().map(|run| {
            Some(run.total.at_last_hop().successes() as f64 / run.file.window.measured_s)
        });
        list.push(Candidate {
            metric: ClaimedMetric::Served,
            values: served.collect(),
            source: None,
        });
        rate = ClaimedMetric::ContactedFirst;
    }
    list.extend(
        find_metric(comparison, None, StatColumn::Rate).map(|source| Candidate::new(rate, source)),
    );
    list
}

/// The first material shift between two runs, and their errors if those are worth mentioning.
fn outcome_claims(comparison: &RunComparison, runs: &[&RunView]) -> Vec<Claim> {
    let errors = OutcomeShift {
        op: None,
        class: ResponseClass::Errors,
        shares: [0, 1].map(|run| runs[run].total.error_share()),
    };
    let first = comparison.work_differences[1].shifts.first().cloned();
    let is_notable =
        errors.rise().abs() > NOTABLE_ERROR_SHARE || errors.shares[1] > HIGH_ERROR_SHARE;
    let errors = Some(errors).filter(|errors| {
        is_notable && first.as_ref().is_none_or(|first| first.class != errors.class)
    });
    first.into_iter().chain(errors).map(|shift| Claim::Outcomes { run: 1, shift }).collect()
}

fn change_claim(candidate: &Candidate, runs: &[&RunView], difference: &WorkDifference) -> Claim {
    let metric = candidate.metric.clone();
    let (Some(before), Some(after)) =
        (candidate.values[0].filter(|value| *value > 0.0), candidate.values[1])
    else {
        return if metric.is_latency() && candidate.values.contains(&None) {
            Claim::NotEnoughData
        } else {
            Claim::NotComparable(metric)
        };
    };
    let looks_better = (after < before) == metric.is_latency();
    // Failures are not part of the throughput.
    let confounds = |shift: &OutcomeShift| {
        (shift.rise() > 0.0) == looks_better
            && (metric.is_latency() || looks_better || shift.class != ResponseClass::Errors)
    };
    if after != before && difference.shifts.iter().any(confounds)
        || metric.is_latency() && is_within_rounding([before, after], runs)
    {
        return Claim::NotComparable(metric);
    }
    Claim::Change { metric, values: [before, after], certainty: candidate.certainty(1) }
}

/// Leaves out runs with materially worse responses than another, and those with a fault, an outage
/// or a failed check unless all have one. Also returns the worst shift.
fn select_ranked_runs(runs: &[&RunView], whole_runs: &[&RunView]) -> (Vec<Claim>, Vec<usize>) {
    let by_rise = |a: &OutcomeShift, b: &OutcomeShift| a.rise().total_cmp(&b.rise());
    let worst_rise = |run: &&RunView| {
        // A run in which most requests failed has few “not found” for that reason.
        let others = runs.iter().filter(|other| {
            other.total.error_share() <= run.total.error_share() + 10.0 * HIGH_ERROR_SHARE
        });
        others
            .filter_map(|other| WorkDifference::between(other, run).worst_rise().cloned())
            .max_by(by_rise)
    };
    let rises: Vec<Option<OutcomeShift>> = runs.iter().map(worst_rise).collect();
    let mut ranked = Vec::from_iter(
        (0..runs.len())
            .filter(|run| rises[*run].is_none() && runs[*run].total.error_share() <= 0.5),
    );
    let is_healthy = |run: &usize| {
        let run = whole_runs[*run];
        !has_injected_fault(run)
            && run.outages.is_empty()
            && run.file.checks.iter().all(|check| {
                check.status != CheckStatus::Failed || check.kind == CheckKind::Threshold
            })
    };
    if ranked.iter().any(is_healthy) {
        ranked.retain(is_healthy);
    }
    let worst = rises
        .into_iter()
        .enumerate()
        .filter_map(|(run, shift)| Some((run, shift?)))
        .max_by(|a, b| by_rise(&a.1, &b.1));
    (Vec::from_iter(worst.map(|(run, shift)| Claim::Outcomes { run, shift })), ranked)
}

/// Repeats count as one, and win only if each of them beats all other runs.
fn ranking_claim(
    candidate: &Candidate,
    comparison: &RunComparison,
    runs: &[&RunView],
    ranked: &[usize],
) -> Claim {
    let (metric, name) =
        (candidate.metric.clone(), |run: usize| without_repeat_number(&comparison.runs[run].label));
    let mut values =
        Vec::from_iter(ranked.iter().filter_map(|run| Some((*run, candidate.values[*run]?))));
    values.sort_by(
        |a, b| if metric.is_latency() { a.1.total_cmp(&b.1) } else { b.1.total_cmp(&a.1) },
    );
    let [(run, best), _, ..] = values[..] else { return Claim::NotComparable(metric) };
    let (leading, others) =
        values.split_at(values.iter().take_while(|(other, _)| name(*other) == name(run)).count());
    let (last, worst) = leading[leading.len() - 1];
    let is_like_baseline = |run| run == 0 || candidate.certainty(run) == Certainty::WithinNoise;
    let is_tied = |(other, value): &&(usize, f64)| {
        value.max(worst) <= MIN_WINNING_RATIO * value.min(worst)
            || is_like_baseline(last) && is_like_baseline(*other)
    };
    let mut tied = Vec::from_iter(others.iter().take_while(is_tied).map(|(other, _)| *other));
    if tied.len() == others.len() && (!tied.is_empty() || is_tied(&&values[0])) {
        return Claim::Tie { metric, runs: Vec::new() };
    }
    if others.is_empty() || others.iter().any(|(other, _)| name(*other) == name(run)) {
        return Claim::RepeatsOverlap(metric);
    }
    if !tied.is_empty() {
        tied.insert(0, run);
        tied.dedup_by_key(|run| name(*run));
        return Claim::Tie { metric, runs: tied };
    }
    let has_more_errors = |other: usize| {
        runs[run].total.error_share() > runs[other].total.error_share() + NOTABLE_ERROR_SHARE
    };
    if others.iter().any(|(other, _)| has_more_errors(*other)) {
        return Claim::BestHasMoreErrors { metric, run };
    }
    let baseline = candidate.values[0]
        .filter(|value| *value > 0.0 && ranked.contains(&0) && name(0) != name(run));
    Claim::Best {
        metric,
        run,
        ratios: baseline.map(|baseline| [best.min(worst) / baseline, best.max(worst) / baseline]),
    }
}

pub fn find_metric<'a>(
    comparison: &'a RunComparison,
    op: Option<&str>,
    column: StatColumn,
) -> Option<&'a MetricAcrossRuns> {
    comparison.metrics.iter().find(|metric| metric.op.as_deref() == op && metric.id == column.id())
}

/// The percentile, or the mean if a file of another tool has nothing else.
pub fn latency_metric<'a>(
    comparison: &'a RunComparison,
    op: Option<&str>,
    percentile: Percentile,
) -> Option<&'a MetricAcrossRuns> {
    let is_complete = |metric: &&MetricAcrossRuns| metric.values.iter().all(Option::is_some);
    let chosen = find_metric(comparison, op, StatColumn::Percentile(percentile));
    let mean = find_metric(comparison, op, StatColumn::Mean)
        .filter(|mean| percentile == Percentile::P50 && !mean.reliable.contains(&false));
    chosen.filter(is_complete).or(mean.filter(is_complete)).or(chosen)
}

/// Each run's latency of `reads` and of `writes`, µs. Empty unless all runs have both. They are
/// recorded separately only for the cluster latency.
pub fn latencies_by_kind_us(
    runs: &[&RunView],
    measure: Measure,
    percentile: Percentile,
) -> Vec<(&'static str, Vec<f64>)> {
    let exact_us = |summary: &LatencySummary| {
        let us = summary.percentile_us_if_enough_samples(percentile)?;
        (us > 0 && !summary.is_percentile_lower_bound(percentile)).then_some(us as f64)
    };
    let of_kind = |(kind, name)| {
        let us =
            |run: &&RunView| exact_us(&run.by_kind.iter().find(|(known, _)| *known == kind)?.1);
        Some((name, runs.iter().map(us).collect::<Option<_>>()?))
    };
    let both: Option<Vec<_>> = OPERATION_KINDS.into_iter().map(of_kind).collect();
    both.filter(|_| measure == Measure::Cluster).unwrap_or_default()
}
