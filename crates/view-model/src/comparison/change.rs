//! Describes a judged change, identically in tiles and tables, on the page and in exports. Colour is
//! never the only cue.

use fwit_analysis::judgement::by_clients::ChangedClients;
use fwit_analysis::judgement::{DisplayUnit, JudgedMetric, Metric, Outcome, Scope, Statistic};
use fwit_quantities::ratio::{format_percentage_points, format_ratio_range, format_ratio_short};
use fwit_quantities::sides::Sides;
use fwit_quantities::statistic::ValueUnit;
use fwit_quantities::units::{capitalize, format_three_significant_digits};

use crate::document::TableCell;
use crate::number_format::format_ms;
use crate::run::capacity::format_sustained_rate;
use crate::tone::ColorTone;

/// For a change that the load generator's own error could explain.
pub(crate) const CANT_TELL: &str = "can't tell";
/// For a change that different work could explain.
pub(crate) const NOT_COMPARABLE: &str = "not comparable";
/// Precedes a size that is a bound.
pub(crate) const AT_LEAST: &str = "≥\u{202f}";

/// A value without its unit, which is [`unit_label`].
pub(crate) fn format_number(metric: &Metric, value: f64) -> String {
    match metric.display_unit {
        _ if metric.statistic == Statistic::Capacity => format_sustained_rate(value),
        DisplayUnit::Factor => format!("{value:.1}"),
        DisplayUnit::Milliseconds => format_ms(value),
        unit => format_three_significant_digits(unit.convert(value)),
    }
}

pub(crate) fn unit_label(metric: &Metric) -> &'static str {
    metric.display_unit.label()
}

pub(crate) fn format_value(metric: &Metric, value: f64) -> String {
    add_unit(metric, &format_number(metric, value))
}

pub(crate) fn add_unit(metric: &Metric, number: &str) -> String {
    let unit = metric.display_unit;
    let is_attached =
        matches!(unit, DisplayUnit::PerSecond | DisplayUnit::Factor | DisplayUnit::None);
    format!("{number}{}{}", if is_attached { "" } else { " " }, unit.label())
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ChangeDescription {
    /// `48 % slower`, or `+3.1 %` for a change that is neither better nor worse.
    pub text: String,
    pub tone: ColorTone,
    /// The confidence interval, or why the change is not comparable.
    pub tooltip: String,
    /// The 95 % confidence interval.
    pub confidence_interval: Option<String>,
}

impl ChangeDescription {
    pub fn new(judged: &JudgedMetric) -> ChangeDescription {
        let JudgedMetric { estimate, verdict } = judged;
        let tone = match verdict.outcome() {
            Outcome::Better => ColorTone::Good,
            Outcome::Worse => ColorTone::Bad,
            Outcome::Equivalent | Outcome::Undecided => ColorTone::Faint,
            Outcome::NotComparable(reason) => {
                let is_masked = reason.is_generator_error();
                return ChangeDescription {
                    text: if is_masked { CANT_TELL } else { NOT_COMPARABLE }.into(),
                    tone: ColorTone::Faint,
                    tooltip: format!(
                        "Measured: {}. {}.",
                        format_ratio_short(estimate.ratio),
                        capitalize(&reason.describe())
                    ),
                    confidence_interval: None,
                };
            }
        };
        let confidence_interval =
            estimate.interval.map(|[low, high]| format_ratio_range(low, high));
        ChangeDescription {
            text: describe_size(judged),
            tone,
            tooltip: describe_certainty(judged, confidence_interval.as_deref()),
            confidence_interval,
        }
    }

    pub(crate) fn tone_and_text(self) -> (ColorTone, String) {
        (self.tone, self.text)
    }

    /// The cells of the change and of its confidence interval.
    pub(crate) fn cells(judged: Option<&JudgedMetric>) -> [TableCell; 2] {
        let Some(judged) = judged else {
            return [(); 2].map(|()| TableCell::with_tone("–", ColorTone::Faint));
        };
        let ChangeDescription { text, tone, tooltip, confidence_interval } =
            ChangeDescription::new(judged);
        let value = Some(judged.estimate.ratio);
        [
            TableCell { tooltip: Some(tooltip), value, ..TableCell::with_tone(text, tone) },
            TableCell::with_tone(confidence_interval.unwrap_or("–".into()), ColorTone::Faint),
        ]
    }
}

/// In words if the change is better or worse, and otherwise as a signed number.
fn describe_size(judged: &JudgedMetric) -> String {
    let estimate = &judged.estimate;
    let outcome = judged.verdict.outcome();
    if matches!(estimate.metric.unit, ValueUnit::Share) {
        let Sides { baseline, candidate } = estimate.values;
        return match outcome {
            Outcome::Better => "better".into(),
            Outcome::Worse => "worse".into(),
            _ => format_percentage_points(candidate - baseline),
        };
    }
    if estimate.ratio.is_infinite() {
        "up from 0".into()
    } else if matches!(outcome, Outcome::Better | Outcome::Worse) {
        judged.describe_size(AT_LEAST)
    } else if estimate.is_lower_bound {
        let bound = if estimate.ratio > 1.0 { ">" } else { "<" };
        format!("{bound}{}", format_ratio_short(estimate.ratio))
    } else if estimate.is_approximate {
        format!("≈{}", format_ratio_short(estimate.ratio))
    } else {
        format_ratio_short(estimate.ratio)
    }
}

fn describe_certainty(judged: &JudgedMetric, confidence_interval: Option<&str>) -> String {
    let interval = match confidence_interval {
        Some(range) => format!("95 % confidence interval: {range}."),
        None => "There is no confidence interval.".into(),
    };
    if judged.verdict.bound().is_none() {
        return interval;
    }
    let measured = format_ratio_short(judged.estimate.ratio);
    format!("Measured: {measured}. The bound allows for the load generator's error. {interval}")
}

/// Its name in a table whose sides may send a group's requests to different nodes.
pub(crate) fn label_of_metric(metric: &Metric) -> String {
    let Some(group) = &metric.clients else { return metric.name.clone() };
    let whole = Metric::new(metric.statistic, metric.scope.clone());
    format!("{}, began on {}", whole.name, group.place)
}

/// `Read p50`, but `p99`.
pub(crate) fn capitalize_metric(metric: &Metric) -> String {
    let label = label_of_metric(metric);
    let is_percentile = matches!(metric.statistic, Statistic::Percentile(_));
    if is_percentile && metric.scope == Scope::All { label } else { capitalize(&label) }
}

/// In place of the change of a median across groups: `all slower`, `5 of 12 faster`.
pub(crate) fn describe_changed_clients(counts: ChangedClients) -> (ColorTone, String) {
    match counts {
        ChangedClients { faster: 0, slower: 0, unknown: 0, .. } => {
            (ColorTone::Faint, "no clear change".into())
        }
        ChangedClients { faster: 0, slower: 0, .. } => (ColorTone::Faint, CANT_TELL.into()),
        ChangedClients { faster: 0, slower, .. } => {
            (ColorTone::Bad, counts.describe_share(slower) + " slower")
        }
        ChangedClients { faster, slower: 0, .. } => {
            (ColorTone::Good, counts.describe_share(faster) + " faster")
        }
        ChangedClients { faster, slower, .. } => {
            (ColorTone::Warn, format!("{faster} faster, {slower} slower"))
        }
    }
}

#[cfg(test)]
mod tests {
    use fwit_analysis::judgement::{Estimate, Evidence, Policy, judge};

    use super::*;

    #[test]
    fn only_a_better_or_worse_change_has_a_word_and_a_colour() {
        for (factor, interval, text, tone) in [
            (0.22, Some([0.2, 0.25]), "4.5× faster", ColorTone::Good),
            (1.34, None, "34 % slower", ColorTone::Bad),
            (1.13, None, "+13 %", ColorTone::Faint),
            (2.5, Some([0.9, 4.0]), "2.5×", ColorTone::Faint),
        ] {
            let metric = Metric::new(Statistic::Percentile(0.5), Scope::All);
            let estimates =
                vec![Estimate { interval, ..Estimate::new(metric, Sides::new(1.0, factor)) }];
            let judgement = judge(Evidence { estimates, ..Evidence::default() }, Policy::Report);
            let description = ChangeDescription::new(&judgement.metrics[0]);
            assert_eq!((description.text.as_str(), description.tone), (text, tone));
        }
    }
}
