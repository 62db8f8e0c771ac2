//! Formats the comparison of one metric between an experiment's variants.

pub(crate) mod charts;
mod design;
mod headline;
mod progress;
mod stickiness;

use fwit_analysis::experiment::view::{MetricComparison, MetricUnit, ReportedVerdict};
use fwit_chart::number::AxisQuantity;
use fwit_quantities::ratio::{
    describe_ratio, describe_ratio_rounded_down, format_ratio_range, format_ratio_short,
};
use fwit_quantities::units::format_three_significant_digits;

pub use self::design::describe_experiment_design;
pub use self::headline::experiment_headline;
pub use self::progress::{anytime_valid_claims, experiment_progress_message};
use crate::comparison::change::{AT_LEAST, CANT_TELL, NOT_COMPARABLE};
use crate::tone::ColorTone;

/// A value of a metric with its unit.
pub fn format_metric_value(unit: MetricUnit, v: f64) -> String {
    quantity_for_unit(unit).format_value(v)
}

pub fn quantity_for_unit(unit: MetricUnit) -> AxisQuantity {
    match unit {
        MetricUnit::PerSecond => AxisQuantity::PerSecond,
        MetricUnit::Micros => AxisQuantity::Micros,
        MetricUnit::Plain => AxisQuantity::Plain,
    }
}

/// In words if it is proven and matters.
pub fn format_metric_change(m: &MetricComparison) -> String {
    let timeout_bound = (m.lower_bound && m.is_relevant_difference()).then_some(m.ratio);
    match m.difference {
        Some(difference) => m.unit.format_signed(difference.mean),
        None if let Some(bound) = m.ratio_bound.or(timeout_bound) => {
            format!("{AT_LEAST}{}", describe_ratio_rounded_down(bound, m.unit.ratio_wording()))
        }
        None if m.is_relevant_difference() => describe_ratio(m.ratio, m.unit.ratio_wording()),
        None => format_ratio_short(m.ratio),
    }
}

/// Formats a confidence interval of ratios as changes; a dash if there is none.
pub fn format_ratio_interval(ci: Option<[f64; 2]>) -> String {
    ci.map_or_else(|| "–".into(), |[low, high]| format_ratio_range(low, high))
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
    let more = m.more_pairs?;
    let effect = m.planned_effect?;
    let effect = fwit_analysis::experiment::displayed_effect(effect, m.ratio);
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
        _ => ColorTone::Faint,
    }
}

/// Includes the direction of a difference.
pub fn verdict_label(m: &MetricComparison) -> String {
    match (m.verdict, m.improves) {
        _ if m.masked_by_delay => CANT_TELL.into(),
        _ if m.not_comparable => NOT_COMPARABLE.into(),
        (ReportedVerdict::Different, true) => "better".into(),
        (ReportedVerdict::Different, false) => "worse".into(),
        (ReportedVerdict::DifferentMarginOpen, true) => "better, by an uncertain amount".into(),
        (ReportedVerdict::DifferentMarginOpen, false) => "worse, by an uncertain amount".into(),
        (ReportedVerdict::SmallerThanMargin, _) => "within the margin".into(),
        (verdict, _) => verdict.label().into(),
    }
}

#[cfg(test)]
mod tests {
    use fwit_analysis::experiment::sample::sample_latency_metric;
    use fwit_analysis::experiment::view::{
        ExperimentView, PercentileCurveView, PeriodView, VariantComparison, VariantPercentileRatio,
        VariantView,
    };
    use fwit_analysis::experiment::{Experiment, stickiness_experiment};
    use fwit_analysis::judgement::sentence::Headline;
    use fwit_chart::axis::ChartAxis;
    use fwit_plan::plan::preset_plan;
    use fwit_plan::plan::serialization::to_plan_file;

    use super::*;
    use crate::charts::OptionalChart;
    use crate::experiment::charts::{pairs_chart, variant_percentile_chart};
    use crate::experiment::stickiness::stickiness_recommendation;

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
                excluded: fwit_quantities::sides::Sides::new([0, 2].into(), [0, 1].into()),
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
            (0.5, 0.9, Some("Let clients stick to the leader.")),
            (2.0, 2.0, Some("Don't let clients stick to the leader.")),
            (1.0, 0.9, Some("Stick to the leader for writes.")),
            (1.0, 2.0, Some("Don't stick to the leader for writes.")),
            (1.0, 1.0, None),
        ] {
            assert_eq!(decide(&view, reads, writes), expected, "{reads} {writes}");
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
}
