//! Words the conclusion of two sides, and the figures that it leaves open.

use fwit_analysis::grouping::labels::capitalize_generated;
use fwit_analysis::judgement::open_figures::OpenFigures;
use fwit_analysis::judgement::{
    Basis, Certainty, Conclusion, JudgedMetric, Judgement, Metric, Outcome, Reason, ResponseClass,
    Scope,
};
use fwit_quantities::sides::Sides;
use fwit_run_file::text_format::join_with_and;

use crate::headline::add_remark;

/// Marks a sentence as unconfirmed if one of the figures that it names is.
pub(super) fn mark_unconfirmed<'a>(
    sentence: String,
    named: impl IntoIterator<Item = &'a JudgedMetric>,
) -> String {
    // Shares of requests are counted, not estimated.
    let is_unconfirmed = named.into_iter().any(|judged| {
        judged.verdict.certainty() == Certainty::Unconfirmed
            && !judged.estimate.metric.counts_failures()
    });
    if is_unconfirmed { add_remark(&sentence, "unconfirmed") } else { sentence }
}

/// `names` are those of the baseline and of the other side. `place` is empty, or a part of a sweep
/// such as ` at 8 clients`.
pub(super) fn describe_conclusion(
    conclusion: Conclusion,
    names: Sides<&str>,
    place: &str,
) -> String {
    let Sides { baseline, candidate: name } = names;
    match conclusion {
        Conclusion::Changed { first, second } => format!(
            "{}{place}{}.",
            describe_variant(name, first, ""),
            second.map(|second| describe_second(first, second)).unwrap_or_default(),
        ),
        Conclusion::NotComparable(Reason::Responses(class), judged)
            if judged.estimate.metric.counts_failures() =>
        {
            let shares = judged.describe("");
            if class == ResponseClass::Errors {
                return format!(
                    "{} looks better{place}, but {shares}.",
                    capitalize_generated(name)
                );
            }
            format!("Not comparable{place}: {shares}.")
        }
        Conclusion::NotComparable(reason, _) => {
            format!("Not comparable{place}: {}.", reason.describe())
        }
        Conclusion::MayBeNoise(judged) => {
            format!("Undecided for {name}: {}{place}, {}.", judged.describe(""), doubt_of(judged))
        }
        Conclusion::TooFewRequests(tail) => {
            let tail = tail.map(|tail| format!("the {} of ", tail.name())).unwrap_or_default();
            format!("Too few requests to compare {tail}{baseline} and {name}.")
        }
        Conclusion::Masked(judgement, _) => describe_masked(judgement, place).unwrap_or_default(),
        Conclusion::PartlyEquivalent(judgement) => {
            format!(
                "No relevant difference between {baseline} and {name} {}.",
                describe_scope(judgement)
            )
        }
        Conclusion::Equivalent => format!("No relevant difference between {baseline} and {name}."),
        Conclusion::Undecided => format!("No clear difference between {baseline} and {name}."),
        Conclusion::NoValues => {
            format!("{} and {name} have no figure in common.", capitalize_generated(baseline))
        }
    }
}

pub(super) fn describe_too_few_pairs(finished: u32, needed: u32) -> String {
    match finished {
        0 => "No pair of periods was finished, so there is no result.".into(),
        _ => format!("Not enough pairs for a verdict: {finished} of {needed}."),
    }
}

/// `in p50 and throughput`, or `overall` if only single operations have no verdict.
pub(super) fn describe_scope(judgement: &Judgement) -> String {
    if !judgement.lacks_broad_figure() {
        return "overall".into();
    }
    let mut metrics = Vec::from_iter(
        judgement
            .equivalent_statistics()
            .into_iter()
            .map(|statistic| Metric::new(statistic, Scope::All)),
    );
    metrics.sort_by_key(|metric| !metric.is_latency());
    format!("in {}", join_with_and(&Vec::from_iter(metrics.into_iter().map(|metric| metric.name))))
}

/// Tails are named only if nothing else is masked.
fn describe_masked(judgement: &Judgement, place: &str) -> Option<String> {
    let mut masked = Vec::from_iter(judgement.masked());
    if masked.iter().any(|judged| !judged.estimate.metric.is_tail()) {
        masked.retain(|judged| !judged.estimate.metric.is_tail());
    }
    masked.sort_by_key(|judged| !judged.estimate.metric.is_latency());
    let mut reasons = masked.iter().filter_map(|judged| judged.verdict.masked_by());
    let first = reasons.next()?;
    let has_one_reason = reasons.all(|other| other == first);
    let reason =
        if has_one_reason { first.describe() } else { "the load generator was the limit".into() };
    let subject = |metric: &Metric| match metric.scope {
        Scope::Kind(_) if judgement.work.is_api => "the overall latency".into(),
        _ => metric.subject(),
    };
    let mut subjects = Vec::from_iter(masked.iter().map(|judged| subject(&judged.estimate.metric)));
    subjects.dedup();
    Some(format!("Can't tell for {}{place}: {reason}.", join_with_and(&subjects)))
}

pub(super) fn describe_open_figures(open: &OpenFigures) -> Option<String> {
    const MAX_NAMED: usize = 3;
    Some(match open {
        OpenFigures::OnlyMeans => {
            "Only mean latencies are known, so tails are not compared.".into()
        }
        OpenFigures::Masked(judgement) => describe_masked(judgement, "")?,
        OpenFigures::Unproven(judged) => {
            format!("Undecided: {}, {}.", judged.describe(""), doubt_of(judged))
        }
        OpenFigures::ThinTails(tails) => {
            let names = Vec::from_iter(tails.iter().map(|metric| &metric.name));
            format!("Too few requests to compare {}.", join_with_and(&names))
        }
        OpenFigures::WithoutVerdict(metrics) => {
            let mut names = Vec::from_iter(metrics.iter().map(|metric| metric.subject()));
            if names.len() > MAX_NAMED {
                let more = names.split_off(MAX_NAMED - 1).len();
                names.push(format!("{more} more"));
            }
            format!("The data allows no verdict on {}.", join_with_and(&names))
        }
    })
}

/// Why a change that was measured is no verdict.
fn doubt_of(judged: &JudgedMetric) -> &'static str {
    match judged.estimate.basis {
        Basis::TooFewSamples => "but there are too few requests to tell",
        _ => "which may be noise",
    }
}

fn describe_second(first: &JudgedMetric, second: &JudgedMetric) -> String {
    match second.verdict.outcome() {
        Outcome::Undecided => format!(", but {}", second.describe("may be ")),
        outcome if outcome == first.verdict.outcome() => {
            format!(", {}", second.describe(""))
        }
        _ => format!(", but {}", second.describe("")),
    }
}

/// `B is 48 % slower`, or `B: reads 48 % slower`.
pub(super) fn describe_variant(name: &str, judged: &JudgedMetric, qualifier: &str) -> String {
    let metric = &judged.estimate.metric;
    let name = capitalize_generated(name);
    let is_overall =
        metric.is_typical_latency() && metric.scope == Scope::All && metric.clients.is_none();
    // “50 clients is slower” would not be English.
    let is_noun = !name.starts_with(|c: char| c.is_ascii_digit()) && !name.contains(", ");
    if is_overall && is_noun {
        return format!("{name} is {qualifier}{}", judged.describe_size("at least "));
    }
    format!("{name}: {}", judged.describe(qualifier))
}
