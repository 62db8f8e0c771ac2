//! Computes the view of an experiment from its file.

mod curves;
mod drift;

use fwit_run_file::RunFileError;

use self::curves::variant_percentile_curves;
use self::drift::detect_drift_in_first_variant;
use super::benchmark::fill_benchmark_view;
use super::caveats::exclusion_reason;
use super::compare::{Analysis, VariantComparisons, compare_variants};
use super::format::{ExperimentFile, PeriodRecord};
use super::merge::merge_periods;
use super::metrics::{PeriodMetricSelector, primary_metrics};
use super::model::min_pairs_for_significance;
use super::view::{ExperimentView, PeriodView, VariantView};
use crate::judgement::Conclusion;
use crate::judgement::sentence::{Headline, describe_open_figures, describe_variants};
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
    let mut caveats = super::caveats::list_caveats(file, &compared);
    let notes = caveats.lines();
    caveats.extend(compared.caveats.clone());
    let mut variants = Vec::new();
    let mut curves = Vec::new();
    for index in 0..file.variants.len() {
        variants.push(build_variant_view(file, &compared, index));
        curves.extend(variant_percentile_curves(index, &compared));
    }
    let describe_metric =
        |metric: &PeriodMetricSelector| (metric.to_metric(&file.margins).name, metric.unit());
    let mut view = ExperimentView {
        checks: Vec::new(),
        is_benchmark: file.benchmark.is_some(),
        id: file.id.clone(),
        name: file.name.clone(),
        labels: file.labels.clone(),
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
        metrics: primary_metrics().iter().map(describe_metric).collect(),
        periods: build_period_views(file, &compared),
        drift: detect_drift_in_first_variant(file, &compared),
        headline: describe_experiment(file, &compared),
        caveats,
        notes,
        environment: Vec::from_iter(file.environment.clone()),
        calibration: Vec::from_iter(file.calibration.clone()),
        plan: file.base.clone(),
        comparisons: compared.comparisons,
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
        run: merge_periods(&periods, &variant.name).as_ref().map(summary::build_run_view),
    }
}

fn build_period_views(file: &ExperimentFile, compared: &VariantComparisons) -> Vec<PeriodView> {
    let metrics = primary_metrics();
    let mut views = Vec::new();
    for (period, measured) in file.periods.iter().zip(&compared.period_metrics) {
        let [_, leader_at_end] = &period.leader;
        views.push(PeriodView {
            pair: period.pair,
            attempt: period.attempt,
            variant: period.variant,
            started_s: period.started_s,
            values: metrics.iter().map(|metric| metric.value_in_period(measured)).collect(),
            excluded: exclusion_reason(file, compared, period),
            leader: leader_at_end.clone(),
            error_share: measured.error_share,
            run_id: period.run.id.clone(),
        });
    }
    views
}

fn describe_experiment(file: &ExperimentFile, compared: &VariantComparisons) -> Headline {
    let VariantComparisons { comparisons, judgements, pairs, .. } = compared;
    match &comparisons[..] {
        [first, ..] if comparisons.len() == 1 || pairs.is_empty() => {
            let open = judgements.first().and_then(|judgement| {
                describe_open_figures(Conclusion::new(&[judgement]), judgement)
            });
            Headline { text: first.headline.clone(), reason: open.unwrap_or_default() }
        }
        _ => {
            let names = comparisons.iter().map(|comparison| comparison.b.as_str());
            let baseline = file.variants.first().map_or("", |variant| &variant.name);
            describe_variants(baseline, &Vec::from_iter(names.zip(judgements)))
        }
    }
}

#[cfg(test)]
mod tests {
    use fwit_quantities::sample::{Measure, TimeSourceCounts};

    use super::super::compare::tests::experiment_with_slowdown;
    use super::super::merge::tests::sample_period;
    use super::*;

    #[test]
    fn variants_with_different_clocks_are_compared_by_response_time() {
        let has_clock_note =
            |view: &ExperimentView| view.notes.iter().any(|n| n.contains("the same clock"));
        let mut file = experiment_with_slowdown(1.2);
        assert!(!has_clock_note(&analyze_experiment(&file).unwrap()));
        for period in &mut file.periods {
            let page_clock = 100 * u64::from(period.variant);
            period.run.time_sources = TimeSourceCounts { wire: 1_000 - page_clock, page_clock };
            // Keeps only response times for the comparison.
            period.run.latency.retain(|l| l.measure == Measure::Response);
        }
        let view = analyze_experiment(&file).unwrap();
        assert!(has_clock_note(&view), "{:?}", view.notes);
        assert!(view.comparisons[0].primaries.iter().any(|m| m.name.ends_with("p50")));
    }

    #[test]
    fn the_view_has_every_period_and_the_reasons_for_excluded_ones() {
        let mut file = experiment_with_slowdown(1.2);
        file.periods[4].invalid = Some("the leader changed from n1 to n2".into());
        let view = analyze_experiment(&file).unwrap();
        let note = "2 of 20 periods are excluded. Details lists why.";
        assert!(view.notes.iter().any(|n| n == note), "{:?}", view.notes);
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
        assert!(view.notes.iter().any(|n| n.contains("2 of 20 periods")), "{:?}", view.notes);
        // The view can be sent between worker and page.
        let bytes = postcard::to_stdvec(&view).unwrap();
        assert_eq!(postcard::from_bytes::<ExperimentView>(&bytes).unwrap().periods, view.periods);
    }

    #[test]
    fn reports_variant_with_occasional_stalls() {
        let mut file = experiment_with_slowdown(1.0);
        let outlier_note = |file: &ExperimentFile| {
            let notes = analyze_experiment(file).unwrap().notes;
            notes.into_iter().find(|n| n.contains("were much worse than its others"))
        };
        assert_eq!(outlier_note(&file), None);
        for index in 0..file.periods.len() {
            let pair = file.periods[index].pair;
            let variant = file.periods[index].variant;
            if variant == 1 && [2, 7].contains(&pair) {
                file.periods[index] = sample_period(pair, 1, index as u32, 6.0);
            }
        }
        let note = outlier_note(&file).unwrap();
        assert!(note.starts_with("2 of 10 periods of “sticky” were much worse"), "{note}");
        assert!(note.contains("pair 3 (read p50 ") && note.contains("pair 8 ("), "{note}");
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
}
