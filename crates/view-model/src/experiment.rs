//! The charts and texts of an experiment's result.

use std::sync::Arc;

use super::charts::OptionalChart;
use crate::run::checks::check_headline;
use crate::tone::ColorTone;
use fwit_analysis::checks::{Check, CheckKind, CheckStatus, CheckWaiver};
use fwit_analysis::experiment::view::{
    ExperimentProgress, ExperimentView, MetricComparison, MetricUnit, ReportedVerdict,
    VariantComparison,
};
use fwit_analysis::experiment::{Experiment, RequiredPairs, STICKINESS_PATHS};
use fwit_analysis::judgement::caveat::Cause;
use fwit_analysis::judgement::sentence::Headline;
use fwit_chart::axis::ChartAxis;
use fwit_chart::color::ColorName;
use fwit_chart::figure::ChartError;
use fwit_chart::interval::{ConfidenceIntervalChart, EstimateRow};
use fwit_chart::line::{LineChart, LineSeries};
use fwit_chart::number::AxisQuantity;
use fwit_chart::paired::{PairedPeriodsChart, PeriodPoint};
use fwit_chart::percentile::{PercentileChart, PercentileCurve, max_reliable_rank};
use fwit_chart::scale::ScaleKind;
use fwit_chart::scene::MarkerShape;
use fwit_quantities::ratio::{describe_ratio, format_ratio_range, format_ratio_short};
use fwit_quantities::units::format_three_significant_digits;

/// A value of a metric with its unit.
pub fn format_metric_value(unit: MetricUnit, v: f64) -> String {
    quantity_for_unit(unit).format_value(v)
}

fn quantity_for_unit(unit: MetricUnit) -> AxisQuantity {
    match unit {
        MetricUnit::PerSecond => AxisQuantity::PerSecond,
        MetricUnit::Micros => AxisQuantity::Micros,
        MetricUnit::Plain => AxisQuantity::Plain,
    }
}

/// In words if it is proven and matters.
pub fn format_metric_change(m: &MetricComparison) -> String {
    match m.difference {
        Some(difference) => m.unit.format_signed(difference.mean),
        None if m.is_relevant_difference() => describe_ratio(m.ratio, m.unit.ratio_wording()),
        None => format_ratio_short(m.ratio),
    }
}

/// Formats a confidence interval of ratios as changes; a dash if there is none.
pub fn format_ratio_interval(ci: Option<[f64; 2]>) -> String {
    ci.map_or_else(|| "–".into(), |[low, high]| format_ratio_range(low, high))
}

/// Why the experiment ended without a verdict, or its most serious failed check, or else its verdict.
pub fn experiment_headline(view: &ExperimentView) -> Headline {
    let mut headline = view.headline.clone();
    if let [comparison] = &view.comparisons[..] {
        let reason = view.caveats.line(Cause::AssumedDirection).map(String::as_str);
        headline.reason =
            reason.or(stickiness_recommendation(view, comparison)).unwrap_or_default().into();
    }
    let is_outside_verdict = |check: &&Check| {
        !matches!(
            check.kind,
            CheckKind::Comparison | CheckKind::BenchmarkNumbers | CheckKind::LoadCompleted
        ) && check.waiver != Some(CheckWaiver::Baseline)
    };
    let checks = Vec::from_iter(view.checks.iter().filter(is_outside_verdict).cloned());
    let is_worse =
        |check: &Check| check.kind == CheckKind::Comparison && check.status == CheckStatus::Failed;
    let early_end = view.problem.as_deref().filter(|_| !view.checks.iter().any(is_worse));
    headline.below(early_end.map(condense_problem).or_else(|| check_headline(&checks)))
}

/// Explains in one line why a build exited: `B has ended (exit status: 3): no such disk.` The
/// remaining lines of `problem` are the tail of the build's output.
fn condense_problem(problem: &str) -> String {
    let mut lines = problem.trim().lines();
    let first = lines.next().unwrap_or_default();
    match lines.next_back() {
        Some(last) => {
            let first_sentence = first.split(". ").next().unwrap_or(first);
            format!("{first_sentence}: {}.", last.trim().trim_end_matches('.'))
        }
        None => format!("{}.", first.trim_end_matches('.')),
    }
}

/// An e-value: `21`, `>1000`; a dash if there is none.
pub fn format_e_value(e: Option<f64>) -> String {
    match e {
        None => "–".into(),
        Some(e) if e >= 1_000.0 => ">1000".into(),
        Some(e) => format_three_significant_digits(e),
    }
}

/// The number of further pairs that one metric needs: `read p50: about 12 more pairs would show a
/// difference of 7.6 % (30 if the spread is as large as it may be)`.
pub fn more_pairs_hint(m: &MetricComparison) -> Option<String> {
    let (more, effect) = (m.more_pairs?, m.planned_effect?);
    // The effect is relative to the smaller value. A decrease cannot exceed 100 %, so a large
    // decrease is expressed relative to the larger value instead.
    let is_large_decrease = m.ratio < 1.0 && effect > 0.25;
    let effect = if is_large_decrease { 1.0 - 1.0 / (1.0 + effect) } else { effect };
    let upper_bound = m.more_pairs_at_most.filter(|upper_bound| *upper_bound > more);
    let upper_bound = upper_bound
        .map_or_else(String::new, |n| format!(" ({n} if the spread is as large as it may be)"));
    Some(format!(
        "{}: about {} would show a difference of {} %{upper_bound}",
        m.name,
        fwit_analysis::experiment::more_pairs_label(more),
        format_three_significant_digits(effect * 100.0)
    ))
}

pub fn format_p_value(p: f64) -> String {
    if p < 0.001 { "<0.001".into() } else { format!("{p:.3}") }
}

/// The colour of a verdict. The label conveys the same meaning.
pub fn verdict_tone(m: &MetricComparison) -> ColorTone {
    match (m.verdict, m.improves) {
        (ReportedVerdict::Different | ReportedVerdict::DifferentMarginOpen, true) => {
            ColorTone::Good
        }
        (ReportedVerdict::Different | ReportedVerdict::DifferentMarginOpen, false) => {
            ColorTone::Bad
        }
        (ReportedVerdict::Inconclusive, _) => ColorTone::Warn,
        _ => ColorTone::Plain,
    }
}

/// Includes the direction of a difference.
pub fn verdict_label(m: &MetricComparison) -> String {
    match (m.verdict, m.improves) {
        (ReportedVerdict::Different, true) => "better".into(),
        (ReportedVerdict::Different, false) => "worse".into(),
        (ReportedVerdict::DifferentMarginOpen, true) => "better, by an uncertain amount".into(),
        (ReportedVerdict::DifferentMarginOpen, false) => "worse, by an uncertain amount".into(),
        (ReportedVerdict::SmallerThanMargin, _) => "within the margin".into(),
        (verdict, _) => verdict.label().into(),
    }
}

/// Colour and marker shape of a verdict in a chart.
fn verdict_marker(m: &MetricComparison) -> (ColorName, MarkerShape) {
    match verdict_tone(m) {
        ColorTone::Good => (ColorName::Good, MarkerShape::TriangleUp),
        ColorTone::Bad => (ColorName::Bad, MarkerShape::TriangleDown),
        ColorTone::Warn => (ColorName::Warn, MarkerShape::Diamond),
        _ => (ColorName::Text, MarkerShape::Square),
    }
}

/// The confidence intervals of the primary metrics, followed by those of the A/A control.
pub fn confidence_interval_chart(c: &VariantComparison) -> Result<OptionalChart, ChartError> {
    let row = |m: &MetricComparison, control: bool| {
        let [low, high] = m.ci95?;
        let (color, shape) =
            if control { (ColorName::Muted, MarkerShape::Circle) } else { verdict_marker(m) };
        Some(EstimateRow {
            label: if control { format!("{}, A-A", m.name) } else { m.name.clone() },
            value: m.ratio - 1.0,
            // The interval must include the estimate.
            interval: [low.min(m.ratio) - 1.0, high.max(m.ratio) - 1.0],
            color,
            shape,
            verdict_label: if control {
                "the same setting against itself".into()
            } else {
                verdict_label(m)
            },
        })
    };
    let primaries = c.primaries.iter().filter_map(|m| row(m, false));
    let rows: Vec<EstimateRow> =
        primaries.chain(c.control.iter().filter_map(|m| row(m, true))).collect();
    if rows.is_empty() {
        return Ok(None);
    }
    let title = format!("{} against {}, with 95 % confidence intervals", c.b, c.a);
    let chart = ConfidenceIntervalChart::new(
        &title,
        ChartAxis::linear("change", AxisQuantity::Change),
        rows,
        0.0,
        None,
    )?;
    Ok(Some(Arc::new(chart)))
}

/// The change of variant B at every percentile, with confidence bands; see
/// [`describe_confidence_bands`].
pub fn shift_function_chart(c: &VariantComparison) -> Result<OptionalChart, ChartError> {
    let Some((_, first)) = c.shift.first() else { return Ok(None) };
    let x: Arc<[f64]> = first.iter().map(|p| p.p).collect();
    let axis = ChartAxis {
        title: "percentile".into(),
        quantity: AxisQuantity::Rank,
        kind: ScaleKind::Percentile,
        ticks: Vec::new(),
    };
    let title = format!("Shift function: {} against {}, percentile by percentile", c.b, c.a);
    let mut chart =
        LineChart::new(&title, axis, ChartAxis::linear("change", AxisQuantity::Change), x)?
            .with_y_from_zero(true);
    for (i, (name, points)) in c.shift.iter().enumerate() {
        let edge = |side: usize| -> Arc<[f64]> {
            let bound = |b: Option<[f64; 2]>| {
                b.and_then(|b| b.get(side).map(|v| v - 1.0)).unwrap_or(f64::NAN)
            };
            let is_simultaneous = has_simultaneous_bands(c);
            points.iter().map(|p| bound(if is_simultaneous { p.band } else { p.ci95 })).collect()
        };
        chart = chart.with_series(LineSeries {
            label: name.clone(),
            color: ColorName::for_series(i),
            y: points.iter().map(|p| p.ratio.map_or(f64::NAN, |r| r - 1.0)).collect(),
            band: Some([edge(0), edge(1)]),
        })?;
    }
    Ok(Some(Arc::new(chart)))
}

/// Whether the bands are simultaneous: valid for all percentiles together. This needs 9 pairs.
fn has_simultaneous_bands(c: &VariantComparison) -> bool {
    let mut points = c.shift.iter().flat_map(|(_, points)| points);
    points.all(|p| p.band.is_some() || p.ci95.is_none())
}

/// Explains the bands in [`shift_function_chart`].
pub fn describe_confidence_bands(c: &VariantComparison) -> &'static str {
    if has_simultaneous_bands(c) {
        "the bands are valid for all percentiles together."
    } else {
        "each band is valid for its own percentile only. Bands for all percentiles at once need 9 \
         pairs."
    }
}

/// One primary metric in every period, in order of time. The periods of a pair are joined, and
/// excluded ones are crossed out.
pub fn paired_periods_chart(
    view: &ExperimentView,
    c: &VariantComparison,
    metric_index: usize,
) -> Result<OptionalChart, ChartError> {
    let Some((name, unit)) = view.metrics.get(metric_index) else { return Ok(None) };
    let mut periods = Vec::new();
    for p in &view.periods {
        let variant = match p.variant {
            0 => 0,
            a if a == c.variant => 1,
            _ => continue,
        };
        let value = p.values.get(metric_index).copied().flatten();
        let none = || value.is_none().then(|| "too few successful requests".to_string());
        periods.push(PeriodPoint {
            variant,
            // A repeated pair is drawn as a separate pair.
            pair: (p.pair + 1_000 * p.attempt) as usize,
            start: p.started_s,
            value: value.unwrap_or(f64::NAN),
            exclusion_reason: p.excluded.clone().or_else(none),
        });
    }
    if periods.iter().all(|p| !p.value.is_finite()) {
        return Ok(None);
    }
    let axis = ChartAxis::linear(name, quantity_for_unit(*unit));
    let variants =
        [(c.a.clone(), ColorName::for_series(0)), (c.b.clone(), ColorName::for_series(1))];
    Ok(Some(Arc::new(PairedPeriodsChart::new(
        &format!("{name}, period by period"),
        axis,
        variants,
        periods,
    )?)))
}

/// Latency by percentile, with one curve per variant: the centre of the percentiles of its periods,
/// and the interval of that centre.
pub fn variant_percentile_chart(
    view: &ExperimentView,
    operation_group: &str,
) -> Result<OptionalChart, ChartError> {
    let curves: Vec<PercentileCurve> = view
        .curves
        .iter()
        .filter(|c| c.group == operation_group)
        .map(|c| {
            let column =
                |i: usize| c.points.iter().filter_map(|p| p.get(i).copied()).collect::<Vec<f64>>();
            PercentileCurve {
                label: view
                    .variants
                    .get(c.variant as usize)
                    .map_or_else(String::new, |a| a.name.clone()),
                color: ColorName::for_series(c.variant as usize),
                ranks: column(0),
                values: column(1),
                band: Some([column(2), column(3)])
                    .filter(|b| b.iter().flatten().all(|v| v.is_finite())),
                max_reliable_rank: max_reliable_rank(c.count, 10),
            }
        })
        .collect();
    if curves.is_empty() {
        return Ok(None);
    }
    let axis = ChartAxis::log("latency", AxisQuantity::Micros);
    Ok(Some(Arc::new(PercentileChart::new(
        &format!("Latency by percentile, typical period, {operation_group}"),
        axis,
        curves,
    )?)))
}

/// Summarizes an experiment before its start, in one sentence.
pub fn describe_experiment_design(experiment: &Experiment) -> String {
    let design = &experiment.file.design;
    let variants: Vec<&str> = experiment.variants.iter().map(|a| a.name.as_str()).collect();
    let order = match (design.extendable, variants.len()) {
        (true, _) => "random order",
        (false, 2) => "balanced random order",
        (false, _) => "the order of a Latin square",
    };
    format!(
        "{}: {} {} of {} s periods in {order}, the first {} s of each excluded; {}.",
        variants.join(" against "),
        experiment.pair_count(),
        if variants.len() == 2 { "pairs" } else { "rounds" },
        design.period_s,
        design.settle_s,
        crate::run::simulated::describe_experiment_duration(experiment)
    )
}

/// The number of pairs that a metric needs: `7.6 % in read p50 with 12 pairs (at most 20)`.
pub fn describe_required_pairs(p: &RequiredPairs) -> String {
    let upper_bound =
        if p.at_most > p.pairs { format!(" (at most {})", p.at_most) } else { String::new() };
    format!(
        "{} % in {} with {} pairs{upper_bound}",
        format_three_significant_digits(p.effect * 100.0),
        p.metric,
        p.pairs
    )
}

/// Conclusions that are valid at any time during the experiment. Empty if there are none yet.
pub fn anytime_valid_claims(p: &ExperimentProgress) -> Vec<String> {
    let decided = p.claims.iter().filter(|c| c.verdict != ReportedVerdict::Inconclusive);
    decided.map(|c| fwit_quantities::units::capitalize(&c.description)).collect()
}

/// The current pair and variant, and the number of valid pairs.
pub fn experiment_progress_message(p: &ExperimentProgress, variants: &[String]) -> String {
    format!(
        "{} of {} pairs finished; now pair {}: {}",
        p.finished_pairs,
        p.pairs,
        p.pair + 1,
        variants.get(p.variant as usize).map_or("", String::as_str)
    )
}

/// Advice, if the two variants differ only in whether clients stick to the leader, and the medians
/// of reads or writes differ.
fn stickiness_recommendation(view: &ExperimentView, c: &VariantComparison) -> Option<&'static str> {
    let sticky = |variant: usize| {
        let changes = &view.variants.get(variant)?.changes;
        let [off, _] = STICKINESS_PATHS;
        let only = changes.iter().all(|(path, _)| STICKINESS_PATHS.contains(&path.as_str()));
        let (_, value) = changes.iter().find(|(path, _)| path == off).filter(|_| only)?;
        Some(value != "true")
    };
    let b = sticky(c.variant as usize).filter(|b| sticky(0) == Some(!b))?;
    // Whether sticking to the leader is faster.
    let faster = |id: &str| {
        let found = c.primaries.iter().find(|m| m.id == id && m.is_relevant_difference());
        found.map(|m| m.improves == b)
    };
    match (faster("read.p50"), faster("write.p50")) {
        (Some(false), Some(true) | None) => {
            Some("Stick to the leader for writes, but not for reads.")
        }
        (Some(true) | None, Some(true)) | (Some(true), None) => {
            Some("Let clients stick to the leader.")
        }
        (Some(false) | None, Some(false)) => Some("Don't let clients stick to the leader."),
        (Some(true), Some(false)) | (None, None) => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use fwit_analysis::experiment::sample::sample_latency_metric;
    use fwit_analysis::experiment::stickiness_experiment;
    use fwit_analysis::experiment::view::{
        PercentileCurveView, PeriodView, VariantPercentileRatio, VariantView,
    };
    use fwit_plan::plan::preset_plan;
    use fwit_plan::plan::serialization::to_plan_file;

    fn sample_experiment_view() -> ExperimentView {
        let shift = |p, ratio| VariantPercentileRatio {
            p,
            pairs: 10,
            ratio: Some(ratio),
            ci95: Some([ratio - 0.1, ratio + 0.1]),
            band: None,
            p_corrected: Some(0.5),
        };
        let period = |pair: u32, variant: u32, value: Option<f64>| PeriodView {
            pair,
            attempt: 1,
            variant,
            started_s: f64::from(2 * pair + variant) * 30.0,
            values: vec![value],
            excluded: None,
            leader: None,
            error_share: 0.0,
            run_id: "r".into(),
        };
        let variant = |name: &str| VariantView { name: name.into(), changes: vec![], run: None };
        ExperimentView {
            checks: Vec::new(),
            id: "x".into(),
            name: "x".into(),
            labels: fwit_run_file::labels::UserLabels::default(),
            started_at: String::new(),
            finished_at: String::new(),
            ended: None,
            problem: None,
            half_load_setup: None,
            variants: vec![variant("plain"), variant("sticky")],
            pairs: 10,
            is_benchmark: false,
            pairs_used: 2,
            min_pairs: 6,
            extendable: false,
            period_s: 30.0,
            settle_s: 5.0,
            metrics: vec![("read p50".into(), MetricUnit::Micros)],
            comparisons: vec![VariantComparison {
                a: "plain".into(),
                b: "sticky".into(),
                variant: 1,
                warnings: Vec::new(),
                headline: String::new(),
                primaries: vec![sample_latency_metric("read p50", 0.9, ReportedVerdict::Different)],
                exploratory: vec![],
                control: vec![sample_latency_metric(
                    "read p50",
                    1.0,
                    ReportedVerdict::Inconclusive,
                )],
                orders: [1, 1],
                excluded: [[0, 2], [0, 1]],
                shift: vec![(
                    "reads".into(),
                    vec![shift(0.1, 0.9), shift(0.5, 0.95), shift(0.99, 1.0)],
                )],
            }],
            periods: vec![period(0, 0, Some(10.0)), period(0, 1, Some(9.0)), period(1, 0, None)],
            drift: vec![],
            curves: vec![PercentileCurveView {
                variant: 1,
                group: "reads".into(),
                count: 5_000,
                points: vec![[0.0, 1.0, 0.9, 1.1], [0.5, 2.0, 1.9, 2.1]],
            }],
            notes: vec![],
            headline: Headline::default(),
            caveats: Default::default(),
            environment: vec![],
            calibration: vec![],
            plan: to_plan_file(&preset_plan("quick").unwrap()),
        }
    }

    #[test]
    fn stickiness_experiment_yields_recommendation() {
        let mut view = sample_experiment_view();
        let decide = |view: &ExperimentView, reads: f64, writes: f64| {
            let metric_of = |name, ratio: f64| {
                let verdict = if ratio == 1.0 {
                    ReportedVerdict::Inconclusive
                } else {
                    ReportedVerdict::Different
                };
                sample_latency_metric(name, ratio, verdict)
            };
            let primaries = vec![metric_of("read p50", reads), metric_of("write p50", writes)];
            stickiness_recommendation(
                view,
                &VariantComparison { primaries, ..view.comparisons[0].clone() },
            )
        };
        assert_eq!(decide(&view, 0.5, 0.5), None, "the variants differ in something else");
        let sticky = "disable_leader_stickiness".to_string();
        view.variants[0].changes = vec![(sticky.clone(), "true".into())];
        view.variants[1].changes = vec![(sticky, "false".into())];
        for (reads, writes, expected) in [
            (20.0, 0.9, Some("Stick to the leader for writes, but not for reads.")),
            (1.0, 0.9, Some("Let clients stick to the leader.")),
            (1.0, 2.0, Some("Don't let clients stick to the leader.")),
            (1.0, 1.0, None),
        ] {
            assert_eq!(decide(&view, reads, writes), expected, "{reads} {writes}");
        }
    }

    #[test]
    fn every_chart_builds_and_has_description() {
        let view = sample_experiment_view();
        let c = &view.comparisons[0];
        let summary = |d: OptionalChart| d.unwrap().summary_text();
        let intervals = summary(confidence_interval_chart(c).unwrap());
        assert!(intervals.contains("read p50") && intervals.contains("A-A"), "{intervals}");
        assert!(summary(shift_function_chart(c).unwrap()).contains("Shift function"));
        assert!(
            summary(paired_periods_chart(&view, c, 0).unwrap())
                .contains("sticky below plain in 1 of 1 pairs")
        );
        assert!(summary(variant_percentile_chart(&view, "reads").unwrap()).contains("sticky"));
        assert!(
            variant_percentile_chart(&view, "writes").unwrap().is_none()
                && paired_periods_chart(&view, c, 7).unwrap().is_none()
        );
    }

    #[test]
    fn caption_claims_simultaneous_bands_only_if_all_are() {
        let mut c = sample_experiment_view().comparisons[0].clone();
        let points = |c: &mut VariantComparison, band: Option<[f64; 2]>| {
            c.shift[0].1.iter_mut().for_each(|p| {
                p.ci95 = Some([0.9, 1.1]);
                p.band = band;
            });
        };
        points(&mut c, Some([0.8, 1.2]));
        assert!(
            describe_confidence_bands(&c).contains("for all percentiles together"),
            "{}",
            describe_confidence_bands(&c)
        );
        // With 7 pairs, each percentile has an interval, but there is no simultaneous band.
        points(&mut c, None);
        assert!(
            describe_confidence_bands(&c).starts_with("each band is valid for its own percentile"),
            "{}",
            describe_confidence_bands(&c)
        );
        points(&mut c, Some([0.8, 1.2]));
        c.shift[0].1[2].band = None;
        assert!(
            describe_confidence_bands(&c).starts_with("each band is"),
            "one kind of band a chart"
        );
    }

    #[test]
    fn formats_changes_verdicts_and_design() {
        let m = sample_latency_metric("read p50", 0.9, ReportedVerdict::Different);
        assert_eq!(
            (format_ratio_short(1.042).as_str(), format_ratio_short(2.0).as_str()),
            ("+4.2 %", "2.0×")
        );
        assert_eq!(format_ratio_interval(None), "–");
        assert_eq!((verdict_label(&m).as_str(), verdict_tone(&m)), ("better", ColorTone::Good));
        let worse = sample_latency_metric("throughput", 1.1, ReportedVerdict::Different);
        assert_eq!(
            (verdict_label(&worse).as_str(), verdict_tone(&worse)),
            ("worse", ColorTone::Bad)
        );
        assert_eq!(
            (format_e_value(None).as_str(), format_e_value(Some(21.0)).as_str()),
            ("–", "21.0")
        );
        assert_eq!(more_pairs_hint(&m), None);
        let planned = MetricComparison {
            more_pairs: Some(4),
            more_pairs_at_most: Some(9),
            planned_effect: Some(0.076),
            ..m.clone()
        };
        let message = more_pairs_hint(&planned).unwrap();
        assert!(
            message.starts_with("read p50: about 4 more pairs would show a difference of 7.60 %"),
            "{message}"
        );
        assert_ne!(verdict_marker(&m).1, verdict_marker(&worse).1, "not by colour only");
        assert_eq!(
            (verdict_tone(&m), format_p_value(0.0001).as_str()),
            (ColorTone::Good, "<0.001")
        );
        let experiment =
            Experiment::from_file(&stickiness_experiment(&preset_plan("quick").unwrap())).unwrap();
        let about = describe_experiment_design(&experiment);
        assert!(about.contains("not sticky against sticky: 10 pairs of 8 s"), "{about}");
        assert!(about.contains("about 3 min"), "{about}");
    }

    #[test]
    fn condenses_a_problem_to_one_line() {
        let text =
            "B has exited (exit status: 3). Its output is in /b.log, and ends with:\none\ntwo.";
        assert_eq!(condense_problem(text), "B has exited (exit status: 3): two.");
        let silent = "B has exited. It printed nothing.";
        assert_eq!(condense_problem(silent), silent);
    }
}
