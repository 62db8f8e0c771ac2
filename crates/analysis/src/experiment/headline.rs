//! Summarizes the result of an experiment in one sentence, with its caveats.

use super::model::MIN_PAIRS;
use super::response_quality::ResponseRegression;
use super::view::{MetricComparison, MetricUnit, ReportedVerdict};
use fwit_quantities::ratio::{describe_ratio, format_ratio_range, is_shown_as_multiple};
use fwit_quantities::units::capitalize;
use fwit_stats::verdict::{VariantNames, more_pairs_label};

pub(super) const USEFUL_RESPONSES_ID: &str = "useful_responses";

/// Numbers of pairs and periods.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct PairAndPeriodCounts {
    /// Included pairs.
    pub pairs: usize,
    /// For A and for B: the number of excluded periods, and of all periods.
    pub excluded: [[u32; 2]; 2],
    /// The smallest number of pairs that can show a difference.
    pub min_pairs_for_claim: u32,
}

/// Summarizes the differences between the variants in one sentence.
pub(super) fn format_headline(
    primaries: &[MetricComparison],
    variants: VariantNames<'_>,
    counts: &PairAndPeriodCounts,
) -> String {
    if primaries.is_empty() {
        return "No pair of periods was finished, so there is no result.".into();
    }
    if counts.pairs < MIN_PAIRS as usize {
        // A pilot shows how many pairs are needed.
        let needed = primaries.iter().filter_map(|m| Some((m.more_pairs?, m))).max_by_key(|n| n.0);
        let needed = needed.map_or_else(String::new, |(n, m)| {
            format!(" Of all metrics, {} needs the most: about {}.", m.name, more_pairs_label(n))
        });
        return format!(
            "Not enough pairs for a verdict: {} {}, and {} are needed.{}{needed}",
            counts.pairs,
            if counts.pairs == 1 { "counts" } else { "count" },
            counts.min_pairs_for_claim,
            describe_unproven_differences(primaries)
        );
    }
    let found: Vec<&MetricComparison> =
        primaries.iter().filter(|m| m.verdict.is_difference()).collect();
    let inconclusive = primaries.iter().filter(|m| m.verdict == ReportedVerdict::Inconclusive);
    let inconclusive: Vec<&str> = inconclusive.map(|m| m.name.as_str()).collect();
    if found.is_empty() {
        return if inconclusive.is_empty() {
            format!("No relevant difference between {} and {}.", variants.a, variants.b)
        } else if primaries.iter().any(is_large_but_unproven) {
            format!(
                "Not decided yet: {}.{}",
                inconclusive.join(", "),
                describe_unproven_differences(primaries)
            )
        } else if inconclusive.len() == primaries.len() {
            format!(
                "Not decided yet: these pairs show no difference between {} and {}, and do not rule one out.{}",
                variants.a,
                variants.b,
                describe_unproven_differences(primaries)
            )
        } else {
            let unproven = describe_unproven_differences(primaries);
            format!(
                "No difference was found; not decided yet: {}.{unproven}",
                inconclusive.join(", ")
            )
        };
    }
    // Differences within the margin do not affect the verdict if there are larger ones.
    let mut relevant = found.clone();
    relevant.retain(|m| m.verdict != ReportedVerdict::SmallerThanMargin);
    let relevant = if relevant.is_empty() { &found } else { &relevant };
    let better = relevant.iter().filter(|m| m.improves).count();
    // “50 clients is better” would not be English.
    let is_count = variants.b.split(' ').next().is_some_and(|word| word.parse::<f64>().is_ok());
    let subject =
        if is_count { format!("the variant “{}”", variants.b) } else { variants.b.into() };
    let start = if better == relevant.len() {
        format!("{subject} is better")
    } else if better == 0 {
        format!("{subject} is worse")
    } else {
        format!("it depends. With “{}”", variants.b)
    };
    let list: Vec<String> = found.iter().map(|m| describe_metric_change(m)).collect();
    let mark = if better > 0 && better < relevant.len() { "," } else { ":" };
    let rest = if inconclusive.is_empty() {
        String::new()
    } else {
        format!(" Not decided yet: {}.", inconclusive.join(", "))
    };
    format!("{}{mark} {}.{rest}", capitalize(&start), list.join(", "))
}

fn is_large_but_unproven(metric: &MetricComparison) -> bool {
    metric.verdict == ReportedVerdict::Inconclusive
        && metric.ratio.ln().abs() > metric.margin.ln_1p()
        && metric.p < 0.05
}

/// Says why a difference that the planned pairs have shown may be undecided with more pairs.
pub(super) fn explain_added_pairs(
    primaries: &[MetricComparison],
    is_extended: bool,
) -> &'static str {
    if is_extended && primaries.iter().any(is_large_but_unproven) {
        " Pairs were added after a look at the result, so a stricter test applies, which needs more pairs. That does not refute an earlier verdict."
    } else {
        ""
    }
}

pub(super) fn describe_response_regression(
    regression: &ResponseRegression,
    primaries: &[MetricComparison],
    variants: VariantNames<'_>,
) -> String {
    let worse = primaries.iter().filter(|m| {
        matches!(m.verdict, ReportedVerdict::Different | ReportedVerdict::DifferentMarginOpen)
            && m.id != USEFUL_RESPONSES_ID
    });
    let facts = Vec::from_iter(
        [regression.describe()].into_iter().chain(worse.map(describe_metric_change)),
    );
    let verdict =
        if regression.has_lost_most || facts.len() > 1 { "worse" } else { "not comparable" };
    format!("{} is {verdict}: {}.", capitalize(variants.b), facts.join(", "))
}

/// Describes the largest differences that were observed but are not significant (at least one), and
/// how many more pairs would decide the largest.
fn describe_unproven_differences(primaries: &[MetricComparison]) -> String {
    let size = |m: &&MetricComparison| m.ratio.ln().abs();
    let inconclusive = primaries.iter().filter(|m| m.verdict == ReportedVerdict::Inconclusive);
    let mut large: Vec<&MetricComparison> = inconclusive.collect();
    large.sort_by(|a, b| size(b).total_cmp(&size(a)));
    let relevant = large.iter().take_while(|m| size(m) > m.margin.ln_1p()).count();
    large.truncate(relevant.max(1));
    let needed = large.first().and_then(|m| m.more_pairs).map_or_else(String::new, |pairs| {
        format!(" About {} would decide that.", more_pairs_label(pairs))
    });
    let with_interval = |m: &MetricComparison| match m.ci95 {
        Some([low, high]) => {
            format!("{} ({})", describe_metric_change(m), format_ratio_range(low, high))
        }
        None => describe_metric_change(m),
    };
    let list: Vec<String> = large.into_iter().take(2).map(with_interval).collect();
    if list.is_empty() {
        return String::new();
    }
    format!(" Unconfirmed: {}.{needed}", list.join(", "))
}

/// "reads are 16 % faster", "writes take 2.0× as long", "throughput is 7.1 % higher".
fn describe_metric_change(m: &MetricComparison) -> String {
    if m.difference.is_some() {
        return format!("{} is {} instead of {}", m.name, m.unit.format(m.b), m.unit.format(m.a));
    }
    let subject = match m.id.as_str() {
        "read.p50" => "reads",
        "write.p50" => "writes",
        "read.p99" => "the slowest reads (p99)",
        "write.p99" => "the slowest writes (p99)",
        _ => &m.name,
    };
    let is_time = m.unit == MetricUnit::Micros;
    let small = if m.verdict == ReportedVerdict::SmallerThanMargin {
        " (less than your margin)"
    } else {
        ""
    };
    let ratio_text = describe_ratio(m.ratio, m.unit.ratio_wording());
    let verb = match (is_time, is_shown_as_multiple(m.ratio)) {
        (true, true) if subject == m.name => "takes",
        (true, false) if subject == m.name => "is",
        (true, true) => "take",
        (true, false) => "are",
        (false, _) => "is",
    };
    format!("{subject} {verb} {ratio_text}{small}")
}

/// Describes how many periods of each variant an earlier version of fwit excluded.
pub(super) fn describe_excluded_periods(
    variants: VariantNames<'_>,
    counts: &PairAndPeriodCounts,
) -> Option<String> {
    let [[out_a, all_a], [out_b, all_b]] = counts.excluded;
    (out_a + out_b > 0).then(|| {
        format!(
            "Excluded because timing may be inaccurate: {out_a} of {all_a} periods of {}, {out_b} \
             of {all_b} of {}.",
            variants.a, variants.b
        )
    })
}

pub(super) fn describe_other_mix(
    operations: &[String],
    exploratory: &[MetricComparison],
    variants: VariantNames<'_>,
) -> String {
    let changed = exploratory.iter().filter(|m| {
        m.latency
            && m.verdict.is_difference()
            && m.id
                .strip_prefix("op.")
                .and_then(|id| id.rsplit_once('.'))
                .is_some_and(|(op, _)| operations.iter().any(|known| known == op))
    });
    let changes = Vec::from_iter(changed.take(3).map(describe_metric_change)).join(", ");
    format!(
        "{} has another mix of operations, so the totals are not comparable. By operation, {}.",
        capitalize(variants.b),
        if changes.is_empty() { "no difference was found" } else { &changes }
    )
}
