//! The templates of headlines that experiment files store. Other comparisons use them too.

mod findings;
mod headline;
mod variants;

use fwit_quantities::sides::Sides;
use fwit_run_file::text_format::join_with_and;

pub use self::findings::describe_variant;
pub use self::headline::Headline;
pub use self::variants::describe_variants;
use super::conclusion::Conclusion;
use super::evidence::{Basis, Reason};
use super::generator_error::LoadGenerator;
use super::judge::{Certainty, JudgedMetric, Judgement, Outcome};
use super::metric::Metric;
use super::statistic::{ResponseClass, Scope};
use crate::grouping::run_names::capitalize_generated;

impl Reason {
    pub fn describe(self) -> String {
        match self {
            Reason::Responses(class) => return format!("the share of {} differs", class.label()),
            Reason::Mix => "the mix of operations differs",
            Reason::UnsentLoad => "a part of the load was never sent",
            Reason::OtherRate => "different rates were requested",
            Reason::FailuresInLatency => "the latencies include failed requests",
            Reason::GeneratorDelay(LoadGenerator::Browser) => {
                "the difference is within this browser's delay"
            }
            Reason::GeneratorDelay(_) => "the load generator delayed requests",
            Reason::ConnectionWait => "clients waited for connections",
            Reason::Rounding => "the difference is within the rounding of the files",
            Reason::LowerBound => "a value is only a lower bound",
            Reason::OtherLimit => "the limits differ",
        }
        .into()
    }
}

/// The end of a sentence that names these findings.
pub fn sentence_end<'a>(mut findings: impl Iterator<Item = &'a JudgedMetric>) -> &'static str {
    // Shares of requests are counted, not estimated.
    let is_unconfirmed = findings.any(|judged| {
        judged.verdict.certainty() == Certainty::Unconfirmed
            && !judged.estimate.metric.counts_failures()
    });
    if is_unconfirmed { " (unconfirmed)." } else { "." }
}

/// `names` are those of the baseline and of the other side. `place` is empty, or a part of a sweep
/// such as ` at 8 clients`.
pub fn describe_conclusion(conclusion: Conclusion, names: Sides<&str>, place: &str) -> String {
    let Sides { baseline, candidate: name } = names;
    match conclusion {
        Conclusion::Changed { first, second } => format!(
            "{}{place}{}{}",
            describe_variant(name, first, ""),
            second.map(|second| describe_second(first, second)).unwrap_or_default(),
            sentence_end(conclusion.findings())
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
            format!("Undecided for {name}: {}{place}, which may be noise.", judged.describe(""))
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

/// `in p50 and throughput`, or `overall` if only single operations have no verdict.
fn describe_scope(judgement: &Judgement) -> String {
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
    let subjects = Vec::from_iter(masked.iter().map(|judged| judged.estimate.metric.subject()));
    Some(format!("Can't tell for {}{place}: {reason}.", join_with_and(&subjects)))
}

/// A sentence on the figures that a conclusion leaves open. `judgement` is the one that it is about.
pub fn describe_open_figures(conclusion: Conclusion, judgement: &Judgement) -> Option<String> {
    const MAX_NAMED: usize = 3;
    let judgement = match conclusion {
        Conclusion::Masked(..) | Conclusion::NotComparable(..) => return None,
        Conclusion::PartlyEquivalent(judgement) => judgement,
        Conclusion::Undecided if judgement.has_only_mean_latencies() => {
            return Some("Only mean latencies are known, so tails are not compared.".into());
        }
        _ => return describe_masked(judgement, ""),
    };
    if let Some(judged) = judgement.possible_regression() {
        return Some(format!("Undecided: {}, which may be noise.", judged.describe("")));
    }
    if let Some(sentence) = describe_masked(judgement, "") {
        return Some(sentence);
    }
    let thin = judgement
        .metrics
        .iter()
        .map(|judged| &judged.estimate)
        .filter(|estimate| estimate.basis == Basis::TooFewSamples);
    let metrics = thin.map(|estimate| &estimate.metric).chain(&judgement.unmeasured);
    let mut names = Vec::from_iter(metrics.map(Metric::subject));
    if names.len() > MAX_NAMED {
        let more = names.split_off(MAX_NAMED - 1).len();
        names.push(format!("{more} more"));
    }
    // A value is also missing if a tool has rounded it to zero on both sides.
    (!names.is_empty()).then(|| format!("The data allows no verdict on {}.", join_with_and(&names)))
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
