//! Computes the view of an experiment from its file.

use std::collections::BTreeMap;

use fwit_run_file::RunFileError;
use fwit_run_file::timeline::RunEndReason;
use fwit_run_file::workload::{CleanupResult, CleanupSkipReason};
use fwit_stats::drift::mann_kendall_test;
use fwit_stats::paired::{hodges_lehmann_estimate, hodges_lehmann_interval};

use super::Experiment;
use super::benchmark::fill_benchmark_view;
use super::caveats::{exclusion_reason, list_caveats};
use super::compare::{Analysis, VariantComparisons, compare_variants};
use super::format::{ExperimentFile, PeriodRecord};
use super::judged::{JudgedExperiment, ReportedMetric};
use super::merge::merge_periods;
use super::metrics::{LatencyDistribution, OperationGroup, primary_metrics, unit_of};
use super::model::min_pairs_for_significance;
use super::view::{
    DriftView, ExperimentView, PercentileCurveView, PeriodView, ReportedVerdict, VariantView,
};
use crate::checks::{Check, CheckKind, CheckStatus};
use crate::judgement::{Metric, OverallFindings, OverallVerdict};
use crate::run::summary;

/// Computes the view of an experiment.
///
/// # Errors
/// If a period's run is inconsistent or can't be read.
pub fn analyze_experiment(file: &ExperimentFile) -> Result<ExperimentView, RunFileError> {
    analyze_among_others(file, 0.0)
}

/// For one of several experiments with a common verdict, and its p-value among them.
pub(super) fn analyze_among_others(
    file: &ExperimentFile,
    p_among_experiments: f64,
) -> Result<ExperimentView, RunFileError> {
    let compared = compare_variants(file, Analysis::Final { p_among_experiments })?;
    let caveats = list_caveats(file, &compared);
    let mut variants = Vec::new();
    let mut curves = Vec::new();
    for index in 0..file.variants.len() {
        variants.push(build_variant_view(file, &compared, index));
        curves.extend(variant_percentile_curves(index, &compared));
    }
    let metrics = primary_metrics(&file.margins);
    let mut view = ExperimentView {
        checks: Vec::new(),
        is_benchmark: file.benchmark.is_some(),
        id: file.id.clone(),
        name: file.name.clone(),
        labels: file.labels.clone(),
        edited: file.edited.clone(),
        test: file.test.clone(),
        started_at: file.started_at.clone(),
        finished_at: file.finished_at.clone(),
        ended: file.ended,
        problem: file.problem.clone(),
        pairs: file.design.pairs,
        pairs_used: compared.pairs.len() as u32,
        min_pairs: min_pairs_for_significance(file.variants.len()),
        extendable: file.design.extendable,
        period_s: file.design.period_s,
        settle_s: file.design.settle_s,
        metrics: metrics.iter().map(|metric| (metric.name.clone(), unit_of(metric))).collect(),
        periods: build_period_views(file, &compared),
        drift: detect_drift_in_first_variant(file, &compared),
        environment: Vec::from_iter(file.environment.clone()),
        calibration: Vec::from_iter(file.calibration.clone()),
        plan: file.base.clone(),
        own_keys: file
            .cleanup
            .as_ref()
            .and_then(|cleanup| crate::checks::describe_unchecked_cleanup(cleanup, &file.base)),
        comparisons: compared.json,
        judged: JudgedExperiment {
            period_metrics: metrics.into(),
            variants: compared.judged,
            standings: compared.standings,
            benchmark_failure: None,
            caveats,
        },
        variants,
        curves,
    };
    let checks = match &file.benchmark {
        Some(benchmark) => fill_benchmark_view(file, benchmark, p_among_experiments, &mut view)?,
        None => compared.checks,
    };
    view.checks = super::checks::evaluate_experiment_checks(file, &view, checks);
    Ok(view)
}

fn build_variant_view(
    file: &ExperimentFile,
    compared: &VariantComparisons,
    index: usize,
) -> VariantView {
    let variant = &file.variants[index];
    let periods: Vec<&PeriodRecord> =
        compared.pairs.iter().filter_map(|pair| file.periods.get(*pair.get(index)?)).collect();
    let mut changes = Vec::new();
    for (path, value) in &variant.changes {
        let json = fwit_plan::json::to_compact_string(value);
        changes.push((path.clone(), fwit_plan::secret::redact_setting(path, &json)));
    }
    VariantView {
        name: variant.name.clone(),
        changes,
        // Periods have no environment of their own, which says what has sent the load.
        run: merge_periods(&periods, &variant.name).map(|mut run| {
            run.environment.clone_from(&file.environment);
            summary::build_run_view(&run)
        }),
    }
}

fn build_period_views(file: &ExperimentFile, compared: &VariantComparisons) -> Vec<PeriodView> {
    let metrics = primary_metrics(&file.margins);
    let mut views = Vec::new();
    for (period, measured) in file.periods.iter().zip(&compared.period_metrics) {
        let [_, leader_at_end] = &period.leader;
        views.push(PeriodView {
            pair: period.pair,
            attempt: period.attempt,
            variant: period.variant,
            started_s: period.started_s,
            values: metrics.iter().map(|metric| measured.value_of(metric)).collect(),
            excluded: exclusion_reason(file, compared, period),
            leader: leader_at_end.clone(),
            error_share: measured.error_share,
            run_id: period.run.id.clone(),
        });
    }
    views
}

/// The percentiles at which the curves have points.
const CURVE_QUANTILES: [f64; 23] = [
    0.0, 0.05, 0.1, 0.2, 0.3, 0.4, 0.5, 0.6, 0.7, 0.75, 0.8, 0.85, 0.9, 0.93, 0.95, 0.97, 0.98,
    0.985, 0.99, 0.995, 0.998, 0.999, 0.9999,
];

/// The percentile curves of a variant, as described at [`PercentileCurveView`].
fn variant_percentile_curves(
    variant: usize,
    compared: &VariantComparisons,
) -> Vec<PercentileCurveView> {
    let group_curve = |group: OperationGroup| {
        let period = |pair: &Vec<usize>| {
            Some(compared.period_metrics.get(*pair.get(variant)?)?.group_latencies(group))
        };
        let periods: Vec<&LatencyDistribution> = compared.pairs.iter().filter_map(period).collect();
        let count: u64 = periods.iter().map(|l| l.successes.sample_count()).sum();
        let points = percentile_curve_points(&periods);
        let view = PercentileCurveView {
            variant: variant as u32,
            group: group.label().to_string(),
            count,
            points,
        };
        (!view.points.is_empty()).then_some(view)
    };
    OperationGroup::IN_ORDER.into_iter().filter_map(group_curve).collect()
}

/// The points of [`PercentileCurveView`], up to the highest percentile for which every period has
/// enough successful requests.
fn percentile_curve_points(periods: &[&LatencyDistribution]) -> Vec<[f64; 4]> {
    let point = |&p: &f64| {
        let log = |l: &&LatencyDistribution| l.quantile(p).filter(|q| *q > 0.0).map(libm::log);
        let logs: Vec<f64> = periods.iter().map(log).collect::<Option<_>>()?;
        let value = libm::exp(hodges_lehmann_estimate(&logs).ok()?);
        let band = hodges_lehmann_interval(&logs, 0.95).ok().flatten();
        let [low, high] = band.map_or([f64::NAN; 2], |i| [libm::exp(i.low), libm::exp(i.high)]);
        Some([p, value, low, high])
    };
    CURVE_QUANTILES.iter().filter_map(point).collect()
}

/// Tests whether the first variant drifted during the experiment.
fn detect_drift_in_first_variant(
    file: &ExperimentFile,
    compared: &VariantComparisons,
) -> Vec<DriftView> {
    let period_indexes: Vec<usize> =
        compared.pairs.iter().filter_map(|p| p.first().copied()).collect();
    let start_times_s: Vec<f64> =
        period_indexes.iter().filter_map(|i| Some(file.periods.get(*i)?.started_s)).collect();
    // One step of the series is the mean time between two periods.
    let span = start_times_s.last().copied().unwrap_or_default()
        - start_times_s.first().copied().unwrap_or_default();
    let minutes = span / start_times_s.len().saturating_sub(1).max(1) as f64 / 60.0;
    let drift_view = |metric: Metric| {
        let values: Option<Vec<f64>> = period_indexes
            .iter()
            .map(|i| compared.period_metrics.get(*i)?.value_of(&metric))
            .collect();
        let d = mann_kendall_test(&values?).ok()?;
        Some(DriftView {
            name: metric.name,
            p: d.p,
            drifts: d.is_significant(),
            per_minute: d.relative_slope / minutes,
        })
    };
    primary_metrics(&file.margins).into_iter().filter_map(drift_view).collect()
}

/// Metadata of an experiment that the caller provides.
#[derive(Clone, Debug, Default)]
pub struct ExperimentMetadata {
    /// The experiment's id.
    pub id: String,
    /// RFC 3339, UTC.
    pub started_at: String,
    /// RFC 3339, UTC.
    pub finished_at: String,
    /// Label and text.
    pub environment: Vec<(String, String)>,
    /// Results of a calibration before the start: label and text.
    pub calibration: Vec<(String, String)>,
}

/// The file and the view of a finished experiment.
///
/// # Errors
/// If a period can't be analyzed. This does not happen for periods that fwit itself ran.
pub fn assemble_experiment_result(
    experiment: &Experiment,
    outcome: ExperimentOutcome,
    metadata: ExperimentMetadata,
) -> Result<(ExperimentFile, ExperimentView), RunFileError> {
    let mut file = experiment.file.clone();
    (file.base, file.variants) = fwit_plan::secret::without_secrets((file.base, file.variants));
    file.id = metadata.id;
    file.started_at = metadata.started_at;
    file.finished_at = metadata.finished_at;
    file.environment = BTreeMap::from_iter(metadata.environment);
    file.calibration = BTreeMap::from_iter(metadata.calibration);
    file.ended = Some(outcome.ended);
    file.problem = outcome.error;
    file.periods = outcome.periods;
    let bytes_of_sample =
        fwit_run_file::sampled_requests::MAX_SAMPLE_BYTES / file.periods.len().max(1);
    for period in &mut file.periods {
        period.run.sample = std::mem::take(&mut period.run.sample).thinned(bytes_of_sample);
    }
    file.cleanup = outcome.cleanup;
    let view = analyze_experiment(&file)?;
    file.comparisons.clone_from(&view.comparisons);
    Ok((file, view))
}

/// The result of running an experiment.
#[derive(Clone, Debug, PartialEq)]
pub struct ExperimentOutcome {
    /// Every period that ran to its end.
    pub periods: Vec<PeriodRecord>,
    /// Completed, or stopped early.
    pub ended: RunEndReason,
    /// The error that ended it early, if it was not stopped on request.
    pub error: Option<String>,
    /// The result of the cleanup after the last period, if the plan has one.
    pub cleanup: Option<CleanupResult>,
}

impl ExperimentOutcome {
    /// The outcome for a checkpoint, which is used if `cause` ends the experiment.
    pub fn interrupted(experiment: &Experiment, periods: &[PeriodRecord], cause: &str) -> Self {
        let cleans_up = experiment.plans().iter().any(|plan| plan.has_cleanup_or_teardown());
        ExperimentOutcome {
            periods: periods.to_vec(),
            ended: RunEndReason::Stopped,
            cleanup: cleans_up.then(|| CleanupResult::skipped(CleanupSkipReason::Interrupted)),
            error: Some(format!("{cause} before its end")),
        }
    }
}

impl OverallVerdict {
    /// It follows from the verdicts of the metrics, and from the checks that are not waived.
    pub fn of_experiment(view: &ExperimentView) -> OverallVerdict {
        let metrics = || view.judged.primaries();
        let counted = || view.checks.iter().filter(|check| check.waiver.is_none());
        let has_failed = |check: &&Check| check.status == CheckStatus::Failed;
        let fails_only_with_b = |check: &Check| {
            let is_same = |other: &&Check| (other.kind, &other.name) == (check.kind, &check.name);
            view.checks.iter().filter(is_same).filter(has_failed).count() == 1
        };
        let is_invalid = |check: &Check| {
            matches!(check.kind, CheckKind::Fault | CheckKind::BenchmarkNumbers)
                && check.is_failed_or_unchecked()
        };
        let changes = || metrics().filter(|metric| metric.tests.is_relevant_difference());
        let is_better = changes().any(|metric| metric.judged.estimate.looks_better());
        let is_worse = changes().any(|metric| !metric.judged.estimate.looks_better())
            || counted().filter(has_failed).any(fails_only_with_b);
        let is_open =
            |metric: &ReportedMetric| metric.tests.verdict == ReportedVerdict::Inconclusive;
        OverallVerdict::from(OverallFindings {
            has_gain: is_better,
            has_cost: is_worse,
            is_invalid: counted().any(is_invalid),
            has_open_metric: metrics().next().is_none() || metrics().any(is_open),
        })
    }
}

#[cfg(test)]
mod tests {
    use fwit_quantities::sample::{Measure, TimeSourceCounts};
    use fwit_stats::histogram::new_latency_histogram;

    use super::*;
    use crate::experiment::caveat::{ExperimentCaveat, PeriodCaveat};
    use crate::experiment::compare::tests::experiment_with_slowdown;
    use crate::experiment::merge::tests::sample_period;
    use crate::judgement::caveat::Cause;
    use crate::judgement::file_caveat::FileCaveat;

    fn caveat_of(file: &ExperimentFile, cause: Cause) -> Option<ExperimentCaveat> {
        analyze_experiment(file).unwrap().judged.caveats.into_iter().find(|it| it.cause() == cause)
    }

    fn in_first_pair_of_candidate(caveat: FileCaveat) -> ExperimentCaveat {
        let cause = caveat.cause();
        ExperimentCaveat::InSomePeriods(cause, vec![PeriodCaveat { variant: 1, pair: 0, caveat }])
    }

    #[test]
    fn variants_with_different_clocks_are_compared_by_response_time() {
        let mut file = experiment_with_slowdown(1.2);
        assert_eq!(caveat_of(&file, Cause::Clocks), None);
        for period in &mut file.periods {
            let page_clock = 100 * u64::from(period.variant);
            period.run.time_sources = TimeSourceCounts { wire: 1_000 - page_clock, page_clock };
            // Keeps only response times for the comparison.
            period.run.latency.retain(|l| l.measure == Measure::Response);
        }
        let view = analyze_experiment(&file).unwrap();
        assert!(view.judged.caveats.contains(&ExperimentCaveat::DifferentClocks));
        assert!(view.judged.primaries().any(|m| m.metric().name.ends_with("p50")));
    }

    #[test]
    fn a_withheld_request_is_named_once() {
        let mut file = experiment_with_slowdown(1.2);
        let text = "DELETE /a was not sent.";
        for period in &mut file.periods {
            period.run.health.add_hint(fwit_run_file::warning::WarningKind::RequestsWithheld, text);
        }
        let caveat = FileCaveat::Warnings(Cause::ExistingRecords, vec![text.into()]);
        assert_eq!(caveat_of(&file, caveat.cause()), Some(ExperimentCaveat::InEachPeriod(caveat)));
    }

    #[test]
    fn a_node_that_never_responded_is_named() {
        use fwit_run_file::format::NodeRecord;
        let node = |name: &str, rtt_us| NodeRecord {
            name: name.into(),
            rtt_us,
            status_requests: 3,
            ..NodeRecord::default()
        };
        let mut file = experiment_with_slowdown(1.2);
        for period in &mut file.periods {
            period.run.nodes = vec![node("n1", Some(400)), node("n9", None)];
        }
        let found = caveat_of(&file, Cause::SilentNodes);
        let Some(ExperimentCaveat::InEachPeriod(FileCaveat::SilentNodes(nodes))) = found else {
            panic!("{found:?}")
        };
        assert_eq!(Vec::from_iter(nodes.sentences()), ["n9 did not respond."]);
    }

    #[test]
    fn a_lack_of_clients_is_named_with_its_variant() {
        use fwit_run_file::warning::{WarningKind, WarningLevel};
        let mut file = experiment_with_slowdown(1.2);
        for period in file.periods.iter_mut().filter(|period| period.variant == 1) {
            let text = format!("{} passes waited.", period.pair + 7);
            period.run.health.add_warning(WarningLevel::Limit, WarningKind::TooFewClients, text);
        }
        let caveat = FileCaveat::Warnings(Cause::TooFewClients, vec!["7 passes waited.".into()]);
        assert_eq!(caveat_of(&file, caveat.cause()), Some(in_first_pair_of_candidate(caveat)));
    }

    #[test]
    fn a_timing_problem_is_named_with_its_variant_unless_it_is_a_delay() {
        use fwit_run_file::warning::{WarningKind, WarningLevel};
        let mut file = experiment_with_slowdown(1.2);
        for period in &mut file.periods {
            let health = &mut period.run.health;
            health.add_warning(WarningLevel::Warning, WarningKind::CpuPressure, "Busy.");
            if period.variant == 1 {
                let kind = WarningKind::CachedResponses;
                health.add_warning(WarningLevel::Warning, kind, "Cached. Advice.");
            }
        }
        let caveat = FileCaveat::TimingProblems(vec!["Cached.".into()]);
        assert_eq!(caveat_of(&file, Cause::Timing), Some(in_first_pair_of_candidate(caveat)));
    }

    #[test]
    fn the_view_has_every_period_and_the_reasons_for_excluded_ones() {
        let mut file = experiment_with_slowdown(1.2);
        file.periods[4].invalid = Some("the leader changed from n1 to n2".into());
        let view = analyze_experiment(&file).unwrap();
        let caveat = ExperimentCaveat::ExcludedPeriods { excluded: 2, all: 20 };
        assert!(view.judged.caveats.contains(&caveat), "{:?}", view.judged.caveats);
        assert_eq!((view.periods.len(), view.pairs_used, view.min_pairs), (20, 9, 6));
        let out: Vec<_> = view.periods.iter().filter_map(|p| p.excluded.as_deref()).collect();
        assert_eq!(
            out,
            ["the leader changed from n1 to n2", "the other period of its pair is excluded"]
        );
        assert_eq!(view.variants[0].run.as_ref().unwrap().total.successes(), 9 * 2_000);
        assert_eq!(view.curves.len(), 6);
        let curve = &view.curves[0];
        assert_eq!((curve.group.as_str(), curve.count), ("reads", 9_000));
        assert!(curve.points.iter().all(|[_, v, low, high]| low <= v && v <= high));
        // The view can be sent between worker and page.
        let bytes = postcard::to_stdvec(&view).unwrap();
        let received = postcard::from_bytes::<ExperimentView>(&bytes).unwrap();
        assert_eq!(
            (received.periods, received.judged.caveats),
            (view.periods, view.judged.caveats)
        );
    }

    #[test]
    fn reports_variant_with_occasional_stalls() {
        let mut file = experiment_with_slowdown(1.0);
        assert_eq!(caveat_of(&file, Cause::Outliers), None);
        for index in 0..file.periods.len() {
            let pair = file.periods[index].pair;
            let variant = file.periods[index].variant;
            if variant == 1 && [2, 7].contains(&pair) {
                file.periods[index] = sample_period(pair, 1, index as u32, 6.0);
            }
        }
        let Some(ExperimentCaveat::Outliers(found)) = caveat_of(&file, Cause::Outliers) else {
            panic!("no outliers")
        };
        assert_eq!(Vec::from_iter(found.iter().map(|it| (it.variant, it.period_count))), [(1, 10)]);
        let outliers = found[0].outliers.iter().map(|it| (it.pair, it.metric.name.as_str()));
        assert_eq!(Vec::from_iter(outliers), [(2, "read p50"), (7, "read p50")]);
    }

    #[test]
    fn detects_drift_and_its_rate() {
        let mut file = experiment_with_slowdown(1.0);
        for (i, period) in file.periods.iter_mut().enumerate() {
            let started_s = i as f64 * 60.0;
            period.run.window.measured_s = 10.0 * (1.0 + 0.01 * i as f64);
            period.started_s = started_s;
        }
        let view = analyze_experiment(&file).unwrap();
        let throughput = &view.drift[0];
        assert!(
            throughput.drifts && (throughput.per_minute + 0.009).abs() < 0.001,
            "{throughput:?}"
        );
        assert!(!view.drift[1].drifts);
    }

    #[test]
    fn percentile_curve_lies_within_its_confidence_band() {
        // In one of ten periods, a fifth of the requests take 100 ms. The p99 of all requests
        // together is 100 ms then, but the centre of the periods' p99 is not.
        let period = |slow: u64| {
            let mut h = new_latency_histogram();
            (0..1_000).for_each(|i| h.record(if i < slow { 100_000 } else { 9_000 + i }).unwrap());
            LatencyDistribution::from_histograms(&h, &new_latency_histogram())
        };
        let list: Vec<LatencyDistribution> =
            (0..10).map(|i| period(if i == 3 { 200 } else { 0 })).collect();
        let points = percentile_curve_points(&list.iter().collect::<Vec<_>>());
        assert!(points.iter().all(|[_, value, low, high]| low <= value && value <= high));
        let p99 = points.iter().find(|p| p[0] == 0.99).unwrap();
        assert!((p99[1] - 9_990.0).abs() < 20.0, "{p99:?}");
        // With 1,000 samples per period, fewer than three are above the p99.9, so it is not shown.
        assert_eq!(points.last().unwrap()[0], 0.995);
        assert!(points.windows(2).all(|w| w[0][1] <= w[1][1]));
        let five = percentile_curve_points(&list.iter().take(5).collect::<Vec<_>>());
        assert!(five.iter().all(|[_, value, low, _]| *value > 0.0 && low.is_nan()));
    }
}
