//! Describes how a run's value differs from the baseline's, identically on the page and in exports.
//! The text states the direction, so color is never the only cue.

use fwit_analysis::run::columns::ValueUnit;
use fwit_analysis::run::compare::{ChangeAssessment, MetricAcrossRuns, MetricChange};
use fwit_quantities::ratio::format_ratio_short;
use fwit_quantities::units::format_three_significant_digits;

use crate::number_format;
use crate::statistical_methods::{CONTROL, SECTIONS};
use crate::tone::ColorTone;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ChangeDescription {
    /// `12.3 % slower`, followed by `: better` or `: worse` if it is one of them.
    pub text: String,
    pub tone: ColorTone,
    /// The difference in the metric's unit.
    pub tooltip: String,
    /// The 95 % confidence interval and its explanation.
    pub confidence_interval: Option<(String, String)>,
}

impl ChangeDescription {
    pub fn new(metric: &MetricAcrossRuns, change: &MetricChange) -> ChangeDescription {
        // Errors are counted exactly. Any other change may be noise unless its confidence interval
        // excludes a ratio of 1.
        let excludes = |[low, high]: [f64; 2]| low > 1.0 || high < 1.0;
        let is_significant =
            metric.unit == ValueUnit::Share || change.interval.is_some_and(excludes);
        let tone = match change.assessment {
            ChangeAssessment::Better if is_significant => ColorTone::Good,
            ChangeAssessment::Worse if is_significant => ColorTone::Bad,
            _ => ColorTone::Plain,
        };
        let verdict_suffix = match tone {
            ColorTone::Good => ": better",
            ColorTone::Bad => ": worse",
            _ => "",
        };
        let d = change.difference.abs();
        let size = match metric.unit {
            ValueUnit::PerSecond => format!("{}/s", format_three_significant_digits(d)),
            ValueUnit::Micros => format!("{} ms", number_format::format_ms(d)),
            ValueUnit::Share => format!("{} points", format_three_significant_digits(d * 100.0)),
            ValueUnit::Count => format_three_significant_digits(d),
        };
        ChangeDescription {
            text: format!("{}{verdict_suffix}", change.description),
            tone,
            tooltip: format!(
                "{} by {size}",
                if change.difference < 0.0 { "lower" } else { "higher" }
            ),
            confidence_interval: change
                .interval
                .map(|ends| interval_text_and_tooltip(metric.unit, ends, change.control)),
        }
    }
}

fn interval_text_and_tooltip(
    unit: ValueUnit,
    [low, high]: [f64; 2],
    control: Option<f64>,
) -> (String, String) {
    let no_change_note =
        if low <= 1.0 && high >= 1.0 { " It holds no change as well." } else { "" };
    let mut title =
        format!("95 % interval of the change.{no_change_note} {}", SECTIONS.tooltip_text());
    if let Some(moved) = control {
        title += &format!("\n{}: {} by itself.", CONTROL.name, format_ratio_short(moved));
    }
    (unit.ratio_wording().describe_ratio_range(low, high), title)
}

#[cfg(test)]
mod tests {
    use super::*;
    use fwit_analysis::run::compare::build_run_comparison;
    use fwit_analysis::run::sample::sample_run_view;
    use fwit_analysis::run::view::Measure;

    #[test]
    fn describes_change_without_relying_on_colour() {
        let c = build_run_comparison(
            &[&sample_run_view("a", 1.0), &sample_run_view("b", 2.0)],
            &[],
            Measure::Cluster,
        );
        let p50 = c.metrics.iter().find(|m| m.name == "p50").unwrap();
        let mut change = p50.changes[1].clone().unwrap();
        assert_eq!(ChangeDescription::new(p50, &change).tone, ColorTone::Plain, "it may be noise");
        change.interval = Some([0.9, 2.2]);
        let noise = ChangeDescription::new(p50, &change);
        assert!(
            noise.tone == ColorTone::Plain
                && noise.confidence_interval.unwrap().1.contains("holds no change")
        );
        change.interval = Some([1.8, 2.2]);
        let description = ChangeDescription::new(p50, &change);
        assert_eq!(
            (description.tone, description.tooltip.as_str()),
            (ColorTone::Bad, "higher by 4.00 ms")
        );
        assert!(description.text.ends_with(": worse"), "{}", description.text);
    }
}
