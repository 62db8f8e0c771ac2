//! Formats the statistics of a latency summary, with the caveats that qualify them.

use fwit_analysis::run::view::{
    LatencySummary, Percentile, PercentileVisibility, percentile_visibility,
};
use fwit_quantities::statistic::percentile_name;
use fwit_run_file::text_format::{format_count_with_noun, format_integer};

use crate::number_format::format_ms;

/// Precedes a value that is uncertain or approximate.
pub(crate) const ROUGH_MARK: char = '≈';

/// A cell of a table: its text, whether it is reliable, and the reason if not.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FormattedValue {
    /// The text; a dash if the value is hidden.
    pub text: String,
    /// Whether the value is shown, greyed or hidden.
    pub visibility: PercentileVisibility,
    /// Why it is greyed or hidden.
    pub caveat: Option<String>,
}

impl FormattedValue {
    /// A cell that is always shown in full.
    pub(crate) fn without_caveat(text: String) -> FormattedValue {
        FormattedValue { text, visibility: PercentileVisibility::Full, caveat: None }
    }
}

/// The cell for a percentile, in milliseconds.
pub fn percentile_cell(summary: &LatencySummary, percentile: Percentile) -> FormattedValue {
    let hidden = |caveat: Option<String>| FormattedValue {
        text: "–".into(),
        visibility: PercentileVisibility::Hidden,
        caveat,
    };
    if !summary.has_percentile(percentile) {
        let name = percentile_name(percentile.quantile());
        return hidden(Some(format!("The file does not contain {name}.")));
    }
    let samples = summary.count_including_censored();
    let visibility = percentile_visibility(percentile.quantile(), samples);
    let too_few_samples = describe_too_few_samples(percentile, samples, visibility);
    if visibility == PercentileVisibility::Hidden {
        return hidden(too_few_samples);
    }

    let lower_bound = describe_lower_bound(summary, percentile);
    let text = format_ms_or_lower_bound(lower_bound.is_some(), summary.at_us[percentile]);
    let caveat = lower_bound.or(too_few_samples);
    if summary.is_approximate && visibility == PercentileVisibility::Full {
        let caveat = caveat.or_else(|| {
            Some("Approximate: the link has exact values only for the view that was shared.".into())
        });
        return FormattedValue { text, visibility: PercentileVisibility::Greyed, caveat };
    }
    FormattedValue { text, visibility, caveat }
}

/// `None` if the percentile is shown in full.
fn describe_too_few_samples(
    percentile: Percentile,
    samples: u64,
    visibility: PercentileVisibility,
) -> Option<String> {
    /// A percentile is reliable with this many slower requests.
    const RELIABLE_TAIL_SAMPLES: f64 = 10.0;
    let name = percentile_name(percentile.quantile());
    let needed =
        format_integer((RELIABLE_TAIL_SAMPLES / (1.0 - percentile.quantile())).round() as u64);
    let samples = format_count_with_noun(samples, "successful request");
    match visibility {
        PercentileVisibility::Full => None,
        PercentileVisibility::Greyed => Some(format!(
            "A rough value: of {samples}, fewer than ten were slower than {name}. It is reliable \
             from {needed} on."
        )),
        PercentileVisibility::Hidden => {
            Some(format!("{samples}: too few for {name}, which needs {needed} to say anything."))
        }
    }
}

/// `None` unless the percentile falls among requests that did not succeed.
fn describe_lower_bound(summary: &LatencySummary, percentile: Percentile) -> Option<String> {
    let censored = summary.censored.filter(|_| summary.is_percentile_lower_bound(percentile))?;
    Some(format!(
        "{} falls among the {} slow requests that failed or were cut off: it is longer than \
         this. For successful requests alone it is {} ms.",
        percentile_name(percentile.quantile()),
        format_integer(censored.count),
        format_ms(censored.successes_at_us[percentile] as f64),
    ))
}

/// In milliseconds. A dash if there are no samples.
pub(crate) fn format_mean(summary: &LatencySummary) -> String {
    let is_known = summary.count > 0 && summary.has_mean();
    mark_if_approximate(
        summary,
        if is_known { format_ms(summary.mean_including_censored_us()) } else { "–".into() },
    )
}

/// In milliseconds. A dash if there are no samples.
pub(crate) fn format_max(summary: &LatencySummary) -> String {
    let text = if summary.count_including_censored() > 0 && summary.has_max() {
        format_ms_or_lower_bound(summary.is_max_lower_bound(), summary.max_us)
    } else {
        "–".into()
    };
    mark_if_approximate(summary, text)
}

fn mark_if_approximate(summary: &LatencySummary, text: String) -> String {
    if summary.is_approximate && summary.count > 0 { mark_as_rough(text) } else { text }
}

/// A lower bound already says that the value is not exact.
pub(crate) fn mark_as_rough(value: String) -> String {
    if value.starts_with('>') { value } else { format!("{ROUGH_MARK}{value}") }
}

/// Milliseconds, with `>` if only a lower bound is known.
fn format_ms_or_lower_bound(is_lower_bound: bool, us: u64) -> String {
    format!("{}{}", if is_lower_bound { "> " } else { "" }, format_ms(us as f64))
}

/// Explains censored requests, which failed or were cut off, and lists the percentiles
/// of successful requests only. `None` if no request was censored.
pub(crate) fn censored_requests_note(summary: &LatencySummary) -> Option<String> {
    let censored = summary.censored.filter(|censored| censored.count > 0)?;
    let describe_percentile = |percentile: Percentile| {
        let p = percentile.quantile();
        let us = censored.successes_at_us[percentile];
        let known = percentile_visibility(p, summary.count) != PercentileVisibility::Hidden;
        known.then(|| format!("{} {} ms", percentile_name(p), format_ms(us as f64)))
    };
    let list: Vec<_> = Percentile::ALL.into_iter().filter_map(describe_percentile).collect();
    let requests = format_count_with_noun(censored.count, "slow request");
    let successful_only = if list.is_empty() {
        String::new()
    } else {
        format!(" Successful requests alone: {}.", list.join(", "))
    };
    Some(format!(
        "The latencies include {requests} that did not succeed, with the time until the failure \
         or the end of the run.{successful_only}"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn explains_percentiles_hidden_for_too_few_samples() {
        let summary_with_count = |count| LatencySummary {
            count,
            at_us: [1_000, 2_000, 3_000, 4_000, 5_000],
            ..LatencySummary::default()
        };
        let full = percentile_cell(&summary_with_count(1_000), Percentile::P99);
        assert_eq!((full.text.as_str(), full.caveat), ("4.00", None));
        let greyed = percentile_cell(&summary_with_count(500), Percentile::P99);
        assert_eq!(greyed.text, "4.00");
        assert!(greyed.caveat.unwrap().contains("1000"));
        let hidden = percentile_cell(&summary_with_count(10), Percentile::P999);
        assert_eq!((hidden.text.as_str(), hidden.visibility), ("–", PercentileVisibility::Hidden));
    }
}
