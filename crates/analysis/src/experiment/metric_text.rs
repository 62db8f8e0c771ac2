//! The sentence that an experiment's file stores for each metric.

use fwit_quantities::ratio::{describe_ratio, format_ratio_range, format_ratio_short};
use fwit_stats::metric_family::SampleSizeAdvice;

use super::format::ReportedVerdict;
use crate::judgement::Estimate;

/// The names of the two variants. Ratios are `b` / `a`.
#[derive(Debug, Clone, Copy)]
pub(super) struct VariantNames<'a> {
    pub a: &'a str,
    pub b: &'a str,
}

/// For a latency or a rate. It has no full stop.
pub(super) fn describe_verdict(
    estimate: &Estimate,
    verdict: ReportedVerdict,
    VariantNames { a, b }: VariantNames,
    advice: Option<SampleSizeAdvice>,
) -> String {
    let name = &estimate.metric.name;
    let margin = format_percent(estimate.metric.margin);
    let range = match estimate.interval {
        Some([low, high]) => format!("95 % confidence interval {}", format_ratio_range(low, high)),
        None => "no 95 % confidence interval yet".into(),
    };
    let size = describe_ratio(estimate.ratio, estimate.metric.unit.ratio_wording());
    let change = format!("{name}: {b} is {size} than {a} ({range})");
    match verdict {
        ReportedVerdict::Different => change,
        ReportedVerdict::DifferentMarginOpen => {
            format!("{change}; whether by more than your margin of {margin} is inconclusive")
        }
        ReportedVerdict::SmallerThanMargin => {
            format!("{change}; that is less than your margin of {margin}")
        }
        ReportedVerdict::NoRelevantDifference => {
            format!("{name}: no relevant difference (within ±{margin}; {range})")
        }
        ReportedVerdict::Inconclusive => {
            let so_far = format_ratio_short(estimate.ratio);
            let outlook = describe_outlook(estimate, advice);
            format!("{name}: inconclusive ({b} against {a} so far {so_far}, {range}); {outlook}")
        }
    }
}

/// A planned effect is relative to the smaller value. A decrease cannot exceed 100 %, so a large one
/// is shown relative to the larger value.
pub fn displayed_effect(effect: f64, measured_ratio: f64) -> f64 {
    let is_large_decrease = measured_ratio < 1.0 && effect > 0.25;
    if is_large_decrease { 1.0 - 1.0 / (1.0 + effect) } else { effect }
}

/// `about 12 more pairs would show a difference of 7.6 %`.
fn describe_outlook(estimate: &Estimate, advice: Option<SampleSizeAdvice>) -> String {
    if let Some(SampleSizeAdvice { effect, additional }) = advice {
        let pairs = more_pairs_label(additional.pairs);
        let effect = format_percent(displayed_effect(effect, estimate.ratio));
        return format!("about {pairs} would show a difference of {effect}");
    }
    match estimate.interval {
        Some([low, high]) => {
            format!("no more than {} apart", format_percent(high.max(1.0 / low) - 1.0))
        }
        None => "more pairs are needed".into(),
    }
}

/// `1 more pair`, `33 more pairs`.
pub fn more_pairs_label(pairs: u64) -> String {
    format!("{pairs} more {}", if pairs == 1 { "pair" } else { "pairs" })
}

fn format_percent(share: f64) -> String {
    let percent = share * 100.0;
    let is_whole = (percent - percent.round()).abs() < 1e-9;
    if is_whole { format!("{percent:.0} %") } else { format!("{percent:.1} %") }
}

#[cfg(test)]
mod tests {
    use fwit_quantities::sides::Sides;

    use super::*;
    use crate::judgement::{Metric, Scope, Statistic};

    #[test]
    fn each_verdict_has_its_sentence() {
        use ReportedVerdict::*;
        let metric = Metric::new(Statistic::Percentile(0.5), Scope::All);
        let estimate =
            Estimate { interval: Some([1.1, 1.3]), ..Estimate::new(metric, Sides::new(1.0, 1.2)) };
        let change = "p50: B is 20 % slower than A (95 % confidence interval +10 % to +30 %)";
        for (verdict, start, end) in [
            (Different, change, "%)"),
            (DifferentMarginOpen, change, "by more than your margin of 5 % is inconclusive"),
            (SmallerThanMargin, change, "that is less than your margin of 5 %"),
            (NoRelevantDifference, "p50: no relevant difference (within ±5 %; 95 %", "%)"),
            (
                Inconclusive,
                "p50: inconclusive (B against A so far +20 %",
                "no more than 30 % apart",
            ),
        ] {
            let text = describe_verdict(&estimate, verdict, VariantNames { a: "A", b: "B" }, None);
            assert!(text.starts_with(start) && text.ends_with(end), "{text}");
        }
    }
}
