//! Describes a judged change, identically in tiles and tables, on the page and in exports. Colour is
//! never the only cue.

use fwit_analysis::judgement::{Certainty, JudgedMetric, Metric, Outcome};
use fwit_analysis::run::columns::ValueUnit;
use fwit_quantities::ratio::{format_percentage_points, format_ratio_range, format_ratio_short};
use fwit_quantities::units::{capitalize, format_three_significant_digits};

use crate::document::TableCell;
use crate::number_format::format_ms;
use crate::tone::ColorTone;

/// Explains the marks of [`Certainty`].
pub const CERTAINTY_LEGEND: &str = "● beyond the noise · ○ within the noise · no mark: unconfirmed";

/// A value without its unit, which is [`unit_label`].
pub fn format_number(metric: &Metric, value: f64) -> String {
    match metric.unit {
        ValueUnit::Micros => format_ms(value),
        ValueUnit::Share => format_three_significant_digits(100.0 * value),
        _ => format_three_significant_digits(value),
    }
}

pub fn unit_label(metric: &Metric) -> &'static str {
    match metric.unit {
        ValueUnit::Micros => "ms",
        ValueUnit::Share => "%",
        _ => "/s",
    }
}

pub fn format_value(metric: &Metric, value: f64) -> String {
    format!("{} {}", format_number(metric, value), unit_label(metric)).replace(" /", "/")
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ChangeDescription {
    /// `48 % slower ●`, or `+3.1 % ○` for a change that is neither better nor worse.
    pub text: String,
    pub tone: ColorTone,
    /// The confidence interval, or why the change is not comparable.
    pub tooltip: String,
    /// The 95 % confidence interval.
    pub confidence_interval: Option<String>,
}

impl ChangeDescription {
    pub fn new(JudgedMetric { estimate, verdict }: &JudgedMetric) -> ChangeDescription {
        let tone = match verdict.outcome() {
            Outcome::Better => ColorTone::Good,
            Outcome::Worse => ColorTone::Bad,
            Outcome::Equivalent | Outcome::Undecided => ColorTone::Plain,
            Outcome::NotComparable(reason) => {
                return ChangeDescription {
                    text: "not comparable".into(),
                    tone: ColorTone::Warn,
                    tooltip: capitalize(&reason.describe()) + ".",
                    confidence_interval: None,
                };
            }
        };
        let [before, after] = estimate.values;
        let size = match estimate.metric.unit {
            ValueUnit::Share => format_percentage_points(after - before),
            _ if estimate.ratio.is_infinite() => "up from 0".into(),
            _ if tone != ColorTone::Plain => estimate.describe_size(),
            _ if estimate.is_approximate => format!("≈{}", format_ratio_short(estimate.ratio)),
            _ => format_ratio_short(estimate.ratio),
        };
        let mark = match verdict.certainty() {
            Certainty::BeyondNoise => " ●",
            Certainty::WithinNoise => " ○",
            Certainty::Unconfirmed => "",
        };
        let confidence_interval =
            estimate.interval.map(|[low, high]| format_ratio_range(low, high));
        let tooltip = match &confidence_interval {
            Some(range) => format!("95 % confidence interval: {range}."),
            None => "There is no confidence interval.".into(),
        };
        ChangeDescription { text: size + mark, tone, tooltip, confidence_interval }
    }

    /// Puts the change below the values of a cell.
    pub fn add_to(self, cell: TableCell) -> TableCell {
        TableCell {
            change: Some((self.tone, self.text)),
            interval: self.confidence_interval,
            tooltip: cell.tooltip.or(Some(self.tooltip)),
            ..cell
        }
    }
}

#[cfg(test)]
mod tests {
    use fwit_analysis::judgement::{Estimate, Evidence, Policy, Scope, Statistic, judge};

    use super::*;

    #[test]
    fn direction_and_certainty_are_separate_marks() {
        for (factor, interval, text, tone) in [
            (0.22, Some([0.2, 0.25]), "4.5× faster ●", ColorTone::Good),
            (1.34, None, "34 % slower", ColorTone::Bad),
            (1.13, None, "+13 %", ColorTone::Plain),
            (2.5, Some([0.9, 4.0]), "2.5× ○", ColorTone::Plain),
        ] {
            let metric = Metric::new(Statistic::Percentile(0.5), Scope::All);
            let estimates = vec![Estimate { interval, ..Estimate::new(metric, [1.0, factor]) }];
            let judgement = judge(Evidence { estimates, ..Evidence::default() }, Policy::Report);
            let description = ChangeDescription::new(&judgement.metrics[0]);
            assert_eq!((description.text.as_str(), description.tone), (text, tone));
        }
    }
}
