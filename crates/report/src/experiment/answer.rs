//! The answer to an experiment's question in one sentence, and its restrictions.

use super::model::PAIRS_MIN;
use super::view::{MetricFile, MetricUnit, VerdictName};
use fwit_quantities::ratio::{is_multiple, ratio_words};
use fwit_quantities::units::capital;
use fwit_stats::verdict::{Variants, more};

/// Numbers of pairs and periods.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Counted {
    /// Included pairs.
    pub pairs: usize,
    /// For A and for B: the number of excluded periods, and of all periods.
    pub excluded: [[u32; 2]; 2],
    /// The smallest number of pairs that can show a difference.
    pub claim: u32,
}

/// What the differences mean for the question.
pub(super) fn answer(
    primaries: &[MetricFile],
    variants: Variants<'_>,
    counted: &Counted,
) -> String {
    if primaries.is_empty() {
        return "No pair of periods was finished, so there is no result.".into();
    }
    if counted.pairs < PAIRS_MIN as usize {
        // A pilot shows how many pairs are needed.
        let needed = primaries.iter().filter_map(|m| Some((m.more_pairs?, m))).max_by_key(|n| n.0);
        let needed = needed.map_or_else(String::new, |(n, m)| {
            format!(" By their spread about {} are needed ({} most).", more(n), m.name)
        });
        return format!(
            "Not enough pairs for an answer: {} {}, and {} are needed.{}{needed}",
            counted.pairs,
            if counted.pairs == 1 { "counts" } else { "count" },
            counted.claim,
            seen(primaries)
        );
    }
    let found: Vec<&MetricFile> = primaries.iter().filter(|m| m.verdict.is_difference()).collect();
    let open = primaries.iter().filter(|m| m.verdict == VerdictName::Inconclusive);
    let open: Vec<&str> = open.map(|m| m.name.as_str()).collect();
    if found.is_empty() {
        return if open.is_empty() {
            format!("No relevant difference between {} and {}.", variants.a, variants.b)
        } else if open.len() == primaries.len() {
            format!(
                "Not decided yet: these pairs show no difference between {} and {}, and do not rule one out.{}",
                variants.a,
                variants.b,
                seen(primaries)
            )
        } else {
            let seen = seen(primaries);
            format!("No difference was found; not decided yet: {}.{seen}", open.join(", "))
        };
    }
    // Differences within the margin do not matter for the answer, if there are larger ones.
    let mut weighty = found.clone();
    weighty.retain(|m| m.verdict != VerdictName::SmallerThanMargin);
    let weighty = if weighty.is_empty() { &found } else { &weighty };
    let better = weighty.iter().filter(|m| m.improves).count();
    // “50 clients is better” would not be English.
    let is_count = variants.b.split(' ').next().is_some_and(|word| word.parse::<f64>().is_ok());
    let subject =
        if is_count { format!("the variant “{}”", variants.b) } else { variants.b.into() };
    let start = if better == weighty.len() {
        format!("{subject} is better")
    } else if better == 0 {
        format!("{subject} is worse")
    } else {
        format!("it depends. With “{}”", variants.b)
    };
    let list: Vec<String> = found.iter().map(|m| short(m)).collect();
    let mark = if better > 0 && better < weighty.len() { "," } else { ":" };
    let rest = if open.is_empty() {
        String::new()
    } else {
        format!(" Not decided yet: {}.", open.join(", "))
    };
    format!("{}{mark} {}.{rest}", capital(&start), list.join(", "))
}

/// The largest differences that were seen but not proven, at least one, and how many more pairs
/// would prove the largest one.
fn seen(primaries: &[MetricFile]) -> String {
    let size = |m: &&MetricFile| m.ratio.ln().abs();
    let open = primaries.iter().filter(|m| m.verdict == VerdictName::Inconclusive);
    let mut large: Vec<&MetricFile> = open.collect();
    large.sort_by(|a, b| size(b).total_cmp(&size(a)));
    let relevant = large.iter().take_while(|m| size(m) > m.margin.ln_1p()).count();
    large.truncate(relevant.max(1));
    let needed = large
        .first()
        .and_then(|m| m.more_pairs)
        .map_or_else(String::new, |pairs| format!(" About {} would decide that.", more(pairs)));
    let with_interval = |m: &MetricFile| match m.ci95 {
        Some([low, high]) => format!("{} ({})", short(m), m.unit.words().range(low, high)),
        None => short(m),
    };
    let list: Vec<String> = large.into_iter().take(2).map(with_interval).collect();
    if list.is_empty() {
        return String::new();
    }
    format!(" Seen, not proven: {}.{needed}", list.join(", "))
}

/// "reads are 16 % faster", "writes take 2.00 times as long", "throughput is 7.1 % higher".
fn short(m: &MetricFile) -> String {
    if m.difference.is_some() {
        return format!("{} is {} instead of {}", m.name, m.unit.format(m.b), m.unit.format(m.a));
    }
    let what = match m.id.as_str() {
        "read.p50" => "reads",
        "write.p50" => "writes",
        "read.p99" => "the slowest reads (p99)",
        "write.p99" => "the slowest writes (p99)",
        _ => &m.name,
    };
    let is_time = m.unit == MetricUnit::Micros;
    let small =
        if m.verdict == VerdictName::SmallerThanMargin { " (less than your margin)" } else { "" };
    let words = ratio_words(m.ratio, m.unit.words());
    let verb = match (is_time, is_multiple(m.ratio)) {
        (true, true) if what == m.name => "takes",
        (true, false) if what == m.name => "is",
        (true, true) => "take",
        (true, false) => "are",
        (false, _) => "is",
    };
    format!("{what} {verb} {words}{small}")
}

/// How many periods of each variant an earlier version has excluded.
pub(super) fn left_out(variants: Variants<'_>, counted: &Counted) -> Option<String> {
    let [[out_a, all_a], [out_b, all_b]] = counted.excluded;
    (out_a + out_b > 0).then(|| {
        format!(
            "Excluded because the browser disturbed them: {out_a} of {all_a} periods of {}, {out_b} \
             of {all_b} of {}.",
            variants.a, variants.b
        )
    })
}
