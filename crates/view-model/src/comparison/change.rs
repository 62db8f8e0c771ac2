//! Describes how a run's value differs from the baseline's, identically on the page and in exports.
//! Size, direction and certainty are separate marks, and colour is never the only cue.

use fwit_analysis::run::columns::ValueUnit;
use fwit_analysis::run::compare::{ChangeAssessment, MetricAcrossRuns, MetricChange};
use fwit_quantities::ratio::{format_percentage_points, format_ratio_range, format_ratio_short};

use crate::statistical_methods::{CONTROL, SECTIONS};
use crate::tone::ColorTone;

/// Explains the marks of [`Certainty`].
pub const CERTAINTY_LEGEND: &str = "● larger than the noise within the runs (95 % confidence interval) · \
    ○ within that noise · no mark: not known";

/// Without a confidence interval, a smaller relative change is not called better or worse.
const MIN_UNCERTAIN_CHANGE: f64 = 0.2;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Certainty {
    /// The confidence interval excludes “no change”.
    BeyondNoise,
    WithinNoise,
    Unknown,
}

impl Certainty {
    pub fn of_change(change: &MetricChange) -> Certainty {
        match change.interval {
            Some([low, high]) if low > 1.0 || high < 1.0 => Certainty::BeyondNoise,
            Some(_) => Certainty::WithinNoise,
            None => Certainty::Unknown,
        }
    }

    fn mark(self) -> &'static str {
        match self {
            Certainty::BeyondNoise => "●",
            Certainty::WithinNoise => "○",
            Certainty::Unknown => "",
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ChangeDescription {
    /// `−78 % better ●`.
    pub text: String,
    pub tone: ColorTone,
    /// The confidence interval and its explanation, or why there is none.
    pub tooltip: String,
    /// The 95 % confidence interval.
    pub confidence_interval: Option<String>,
}

/// The colour and text of a change in latency that has no confidence interval.
pub fn uncertain_latency_change(ratio: f64) -> (ColorTone, String) {
    let (tone, direction) = match ratio - 1.0 {
        change if change <= -MIN_UNCERTAIN_CHANGE => (ColorTone::Good, " better"),
        change if change >= MIN_UNCERTAIN_CHANGE => (ColorTone::Bad, " worse"),
        _ => (ColorTone::Plain, ""),
    };
    (tone, format_ratio_short(ratio) + direction)
}

impl ChangeDescription {
    pub fn new(metric: &MetricAcrossRuns, change: &MetricChange) -> ChangeDescription {
        if change.is_confounded {
            return ChangeDescription {
                text: "not comparable".into(),
                tone: ColorTone::Warn,
                tooltip: format!("{}.", change.description),
                confidence_interval: None,
            };
        }
        let (is_counted, certainty) =
            (metric.unit == ValueUnit::Share, Certainty::of_change(change));
        let has_direction = match certainty {
            Certainty::BeyondNoise => true,
            Certainty::WithinNoise => false,
            Certainty::Unknown => {
                is_counted || change.ratio.is_none_or(|r| (r - 1.0).abs() >= MIN_UNCERTAIN_CHANGE)
            }
        };
        let (tone, direction) = match change.assessment {
            ChangeAssessment::Better if has_direction => (ColorTone::Good, "better"),
            ChangeAssessment::Worse if has_direction => (ColorTone::Bad, "worse"),
            _ => (ColorTone::Plain, ""),
        };
        let size = match change.ratio {
            _ if is_counted => format_percentage_points(change.difference),
            Some(ratio) => format_ratio_short(ratio),
            None => change.description.clone(),
        };
        let size = if metric.is_approximate { format!("≈{size}") } else { size };
        // Shares of requests are counted exactly.
        let parts = [size.as_str(), direction, if is_counted { "" } else { certainty.mark() }];
        let confidence_interval = change.interval.map(|[low, high]| format_ratio_range(low, high));
        let mut tooltip = format!("{}.", change.description);
        if let Some(range) = &confidence_interval {
            tooltip += &format!(" 95 % confidence interval: {range}. {}", SECTIONS.tooltip_text());
        } else if !is_counted {
            tooltip += " There is no confidence interval; see the tab Statistics.";
        }
        if let Some(ratio) = change.control {
            tooltip +=
                &format!("\n{}: {} without any change.", CONTROL.name, format_ratio_short(ratio));
        }
        let text = parts.into_iter().filter(|part| !part.is_empty()).collect::<Vec<_>>().join(" ");
        ChangeDescription { text, tone, tooltip, confidence_interval }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use fwit_analysis::run::compare::build_run_comparison;
    use fwit_analysis::run::sample::sample_run_view;
    use fwit_analysis::run::view::Measure;

    #[test]
    fn direction_and_certainty_are_separate_marks() {
        for (factor, interval, text, tone) in [
            (0.22, Some([0.2, 0.25]), "−78 % better ●", ColorTone::Good),
            (1.34, None, "+34 % worse", ColorTone::Bad),
            (1.13, None, "+13 %", ColorTone::Plain),
            (2.5, Some([0.9, 4.0]), "2.5× ○", ColorTone::Plain),
        ] {
            let runs = [&sample_run_view("a", 1.0), &sample_run_view("b", factor)];
            let comparison = build_run_comparison(&runs, &[], Measure::Cluster);
            let metric = comparison.metrics.iter().find(|metric| metric.id == "p50").unwrap();
            let change = MetricChange { interval, ..metric.changes[1].clone().unwrap() };
            let description = ChangeDescription::new(metric, &change);
            assert_eq!((description.text.as_str(), description.tone), (text, tone));
        }
    }
}
