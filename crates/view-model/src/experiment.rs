//! Describes an experiment: its design, progress, headline and compared metrics.

pub mod stored_sentences;

use std::sync::Arc;

use fwit_analysis::experiment::Experiment;
use fwit_analysis::experiment::judged::ReportedMetric;
use fwit_analysis::experiment::view::{
    ExperimentProgress, ExperimentView, MorePairs, PeriodView, ReportedVerdict,
};
use fwit_analysis::grouping::Grouping;
use fwit_analysis::judgement::comparison::Comparison;
use fwit_analysis::run::view::{Measure, RunView};
use fwit_chart::axis::ChartAxis;
use fwit_chart::color::ColorName;
use fwit_chart::figure::ChartError;
use fwit_chart::line::{Curve, CurvePoint, LineChart};
use fwit_chart::number::AxisQuantity;
use fwit_chart::percentile::{PercentileCurve, max_reliable_rank, percentile_plot};
use fwit_quantities::ratio::{format_ratio_range, format_ratio_short};
use fwit_quantities::units::format_three_significant_digits;

use crate::answer::Answer;
use crate::charts::OptionalChart;
use crate::charts::distributions::MIN_TAIL_SAMPLES;
use crate::comparison::change::{CANT_TELL, ChangeDescription, NOT_COMPARABLE};
use crate::comparison::compared_runs::RunStyle;
use crate::comparison::input::HeadlineInput;
use crate::document::TableCell;
use crate::findings::Results;
use crate::headline::Headline;
use crate::run::duration_format::format_whole_seconds;

/// The change and its confidence interval. A number that is zero in some periods has a difference in
/// place of a ratio. The verdict has its own column, so a change that is not comparable stays.
pub fn change_cells(reported: &ReportedMetric) -> [TableCell; 2] {
    let ReportedMetric { judged, tests, .. } = reported;
    let [mut change, mut interval] = ChangeDescription::cells(Some(judged));
    if let Some(difference) = tests.difference {
        change.text = tests.unit.format_signed(difference.mean);
        interval.text = difference.format_interval(tests.unit);
    } else if !judged.verdict.is_comparable() {
        change.text = format_ratio_short(judged.estimate.ratio);
        interval.text = reported
            .interval_of_ratio()
            .map_or("–".into(), |[low, high]| format_ratio_range(low, high));
    }
    [change, interval]
}

/// Calls `read` with the comparison of the experiment's variants.
pub(crate) fn with_comparison<T>(view: &ExperimentView, read: impl FnOnce(&Comparison) -> T) -> T {
    let names = view.variants.iter().map(|variant| variant.name.clone());
    read(&Comparison::of_experiment(&Grouping::of_single_runs(names.collect()), view))
}

/// The periods of each variant together. Empty unless each has some.
pub(crate) fn variant_runs(view: &ExperimentView) -> Vec<&RunView> {
    let runs = view.variants.iter().map(|variant| variant.run.as_ref());
    runs.collect::<Option<_>>().unwrap_or_default()
}

/// `table` is the comparison of its variants.
pub(crate) fn answer_of(view: &ExperimentView, table: &Comparison) -> Answer {
    let (runs, names) = (&variant_runs(view), &table.grouping.names);
    let input = HeadlineInput { table, runs, whole_runs: runs, names, measure: Measure::Cluster };
    Answer::new(Results::Experiment(input, view))
}

/// An e-value: `21`, `>1000`; a dash if there is none.
pub(crate) fn format_e_value(e: Option<f64>) -> String {
    match e {
        None => "–".into(),
        Some(e) if e >= 1_000.0 => ">1000".into(),
        Some(e) => format_three_significant_digits(e),
    }
}

/// The number of further pairs that one metric needs: `read p50: about 12 more pairs would show a
/// difference of 7.6 % (30 if the spread is as large as it may be)`.
pub(crate) fn more_pairs_hint(reported: &ReportedMetric) -> Option<String> {
    let MorePairs { expected: more, at_most, effect } = reported.tests.more_pairs?;
    let effect =
        fwit_analysis::experiment::displayed_effect(effect?, reported.judged.estimate.ratio);
    let upper_bound = Some(at_most).filter(|upper_bound| *upper_bound > more);
    let upper_bound = upper_bound
        .map_or_else(String::new, |n| format!(" ({n} if the spread is as large as it may be)"));
    Some(format!(
        "{}: about {} would show a difference of {} %{upper_bound}",
        reported.metric().name,
        fwit_analysis::experiment::more_pairs_label(more),
        format_three_significant_digits(effect * 100.0)
    ))
}

pub(crate) fn format_p_value(p: f64) -> String {
    if p < 0.001 { "<0.001".into() } else { format!("{p:.3}") }
}

/// Includes the direction of a difference.
pub(crate) fn verdict_label(ReportedMetric { judged, tests, .. }: &ReportedMetric) -> String {
    match (tests.verdict, judged.estimate.looks_better()) {
        _ if judged.verdict.masked_by().is_some() => CANT_TELL.into(),
        _ if !judged.verdict.is_comparable() => NOT_COMPARABLE.into(),
        (ReportedVerdict::Different, true) => "better".into(),
        (ReportedVerdict::Different, false) => "worse".into(),
        (ReportedVerdict::DifferentMarginOpen, true) => "better, by an uncertain amount".into(),
        (ReportedVerdict::DifferentMarginOpen, false) => "worse, by an uncertain amount".into(),
        (ReportedVerdict::SmallerThanMargin, _) => "within the margin".into(),
        (verdict, _) => verdict.label().into(),
    }
}

pub(crate) fn variant_styles(view: &ExperimentView) -> Vec<RunStyle> {
    RunStyle::for_names(&Vec::from_iter(view.variants.iter().map(|variant| variant.name.clone())))
}

/// One line for each variant, with a point for each of its included periods.
pub(crate) fn pairs_chart(
    view: &ExperimentView,
    title: &str,
    y_axis: ChartAxis,
    value_of: &dyn Fn(&PeriodView) -> Option<f64>,
) -> Result<OptionalChart, ChartError> {
    let point = |period: &PeriodView| {
        let x = f64::from(period.pair + 1);
        let label = format!("pair {}", period.pair + 1);
        CurvePoint { x, y: value_of(period).unwrap_or(f64::NAN), range: None, label }
    };
    let curves = Vec::from_iter((0..).zip(variant_styles(view)).map(|(variant, style)| {
        let periods = view
            .periods
            .iter()
            .filter(|period| period.variant == variant && period.excluded.is_none());
        let mut points = Vec::from_iter(periods.map(point));
        points.sort_by(|a, b| a.x.total_cmp(&b.x));
        Curve { color: style.color(), label: style.name, is_dashed: false, points }
    }));
    let mut ticks = Vec::from_iter(
        curves
            .iter()
            .flat_map(|curve| &curve.points)
            .filter(|point| point.y.is_finite())
            .map(|point| point.x),
    );
    ticks.sort_by(f64::total_cmp);
    ticks.dedup();
    if ticks.is_empty() {
        return Ok(None);
    }
    let x_axis = ChartAxis { ticks, ..ChartAxis::linear("pairs", AxisQuantity::Count) };
    let chart = LineChart::from_curves(&format!("{title}, pair by pair"), x_axis, y_axis, curves)?;
    Ok(Some(Arc::new(chart.into())))
}

/// Latency by percentile, with one curve per variant: the centre of the percentiles of its periods,
/// and the interval of that centre.
pub(crate) fn variant_percentile_chart(
    view: &ExperimentView,
    operation_group: &str,
) -> Result<OptionalChart, ChartError> {
    let styles = variant_styles(view);
    let mut curves = Vec::new();
    for curve in view.curves.iter().filter(|curve| curve.group == operation_group) {
        let style = styles.get(curve.variant as usize);
        let column = |index: usize| {
            Vec::from_iter(curve.points.iter().filter_map(|point| point.get(index).copied()))
        };
        let [ranks, values, lows, highs]: [Vec<f64>; 4] = std::array::from_fn(column);
        let has_band = lows.iter().chain(&highs).all(|value| value.is_finite());
        curves.push(PercentileCurve {
            label: style.map(|style| style.name.clone()).unwrap_or_default(),
            color: style.map_or(ColorName::Text, RunStyle::color),
            ranks,
            values,
            band: has_band.then_some([lows, highs]),
            style_index: None,
            max_reliable_rank: max_reliable_rank(curve.count, MIN_TAIL_SAMPLES),
        });
    }
    if curves.is_empty() {
        return Ok(None);
    }
    let title = format!("Latency by percentile, typical period, {operation_group}");
    let axis = ChartAxis::log("latency", AxisQuantity::Micros);
    Ok(Some(Arc::new(percentile_plot(&title, axis, curves)?)))
}

pub fn experiment_headline(view: &ExperimentView) -> Headline {
    with_comparison(view, |table| answer_of(view, table).headline)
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
        describe_experiment_duration(experiment)
    )
}

/// How long an experiment takes if no pair is repeated.
fn describe_experiment_duration(experiment: &Experiment) -> String {
    let duration = format_whole_seconds(experiment.estimated_duration());
    let is_simulated = experiment.file.base.cluster.sim.is_some();
    if is_simulated { format!("{duration} of simulated time") } else { format!("about {duration}") }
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

#[cfg(test)]
mod tests {
    use fwit_analysis::experiment::sample::sample_median;
    use fwit_analysis::experiment::view::{
        ExperimentView, PercentileCurveView, PeriodView, VariantView,
    };
    use fwit_analysis::experiment::{Experiment, stickiness_experiment};
    use fwit_analysis::judgement::Scope;
    use fwit_analysis::run::view::OperationKind;
    use fwit_chart::axis::ChartAxis;
    use fwit_plan::plan::preset_plan;
    use fwit_plan::plan::serialization::to_plan_file;

    use super::*;
    use crate::charts::OptionalChart;

    fn sample_experiment_view() -> ExperimentView {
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
            own_keys: None,
            checks: Vec::new(),
            id: "x".into(),
            name: "x".into(),
            labels: fwit_run_file::labels::UserLabels::default(),
            edited: fwit_run_file::labels::EditTimes::default(),
            test: None,
            started_at: String::new(),
            finished_at: String::new(),
            ended: None,
            problem: None,
            variants: vec![variant("plain"), variant("sticky")],
            pairs: 10,
            is_benchmark: false,
            pairs_used: 2,
            min_pairs: 6,
            extendable: false,
            period_s: 30.0,
            settle_s: 5.0,
            metrics: Vec::new(),
            comparisons: Default::default(),
            judged: Default::default(),
            periods: vec![period(0, 0, Some(10.0)), period(0, 1, Some(9.0)), period(1, 0, None)],
            drift: vec![],
            curves: vec![PercentileCurveView {
                variant: 1,
                group: "reads".into(),
                count: 5_000,
                points: vec![[0.0, 1.0, 0.9, 1.1], [0.5, 2.0, 1.9, 2.1]],
            }],
            environment: vec![],
            calibration: vec![],
            plan: to_plan_file(&preset_plan("quick").unwrap()),
        }
    }

    #[test]
    fn every_chart_builds_and_has_description() {
        let view = sample_experiment_view();
        let summary = |d: OptionalChart| d.unwrap().summary_text();
        let pairs = |value_of: &dyn Fn(&PeriodView) -> Option<f64>| {
            pairs_chart(&view, "Latency", ChartAxis::linear("", AxisQuantity::Plain), value_of)
                .unwrap()
        };
        assert!(
            summary(pairs(&|period| Some(period.variant.into()))).contains("sticky: typically 1")
        );
        assert!(pairs(&|_| None).is_none());
        assert!(summary(variant_percentile_chart(&view, "reads").unwrap()).contains("sticky"));
        assert!(variant_percentile_chart(&view, "writes").unwrap().is_none());
    }

    #[test]
    fn formats_changes_verdicts_and_design() {
        let [better, worse] =
            [0.9, 1.1].map(|it| sample_median(Scope::Kind(OperationKind::Read), it));
        let described = |metric: &ReportedMetric| {
            let [change, _] = change_cells(metric);
            (verdict_label(metric), change.tone)
        };
        assert_eq!(described(&better), ("better".into(), crate::tone::ColorTone::Good));
        assert_eq!(described(&worse), ("worse".into(), crate::tone::ColorTone::Bad));
        assert_eq!(
            (format_e_value(None).as_str(), format_e_value(Some(21.0)).as_str()),
            ("–", "21.0")
        );
        assert_eq!(more_pairs_hint(&better), None);
        let mut planned = better;
        planned.tests.more_pairs = Some(MorePairs { expected: 4, at_most: 9, effect: Some(0.076) });
        let message = more_pairs_hint(&planned).unwrap();
        assert!(
            message.starts_with("read p50: about 4 more pairs would show a difference of 7.60 %"),
            "{message}"
        );
        assert_eq!(format_p_value(0.0001), "<0.001");
        let experiment =
            Experiment::from_file(&stickiness_experiment(&preset_plan("quick").unwrap())).unwrap();
        let about = describe_experiment_design(&experiment);
        assert!(about.contains("not sticky against sticky: 10 pairs of 8 s"), "{about}");
        assert!(about.contains("about 3 min"), "{about}");
    }

    fn experiment_for_preset(preset_name: &str) -> Experiment {
        Experiment::from_file(&stickiness_experiment(&preset_plan(preset_name).unwrap())).unwrap()
    }

    #[test]
    fn simulated_time_is_not_called_a_wait() {
        assert_eq!(
            describe_experiment_duration(&experiment_for_preset("three regions")),
            "3 min of simulated time"
        );
        assert_eq!(describe_experiment_duration(&experiment_for_preset("quick")), "about 3 min");
    }
}
