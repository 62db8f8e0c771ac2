//! The templates of headlines that experiment files store. Other comparisons use them too.

use fwit_quantities::ratio::{describe_ratio, describe_ratio_rounded_down};
use fwit_quantities::sides::Sides;
use fwit_quantities::statistic::ValueUnit;
use fwit_quantities::units::format_three_significant_digits;
use fwit_run_file::text_format::{format_percent, join_with_and};

use super::conclusion::Conclusion;
use super::evidence::{Basis, Estimate, Reason};
use super::generator_error::LoadGenerator;
use super::judge::{Certainty, JudgedMetric, Judgement, Outcome};
use super::metric::Metric;
use super::statistic::{ResponseClass, Scope, Statistic};
use crate::grouping::labels::capitalize_generated;
use crate::run::view::OperationKind;

impl Reason {
    pub fn describe(self) -> String {
        match self {
            Reason::Responses(class) => return format!("the share of {} differs", class.label()),
            Reason::Mix => "the mix of operations differs",
            Reason::UnsentLoad => "a part of the load was never sent",
            Reason::OtherRate => "different rates were requested",
            Reason::FailuresInLatency => "the latencies include failed requests",
            Reason::GeneratorDelay(LoadGenerator::Browser) => {
                "the difference is within the browser's delay"
            }
            Reason::GeneratorDelay(_) => "the load generator delayed requests",
            Reason::ConnectionWait => "clients waited for connections",
            Reason::Rounding => "the difference is within the rounding of the files",
            Reason::LowerBound => "a value is only a lower bound",
            Reason::OtherLimit => "the limits differ",
            Reason::TwoPeaks => "the latencies have two peaks",
        }
        .into()
    }
}

/// Marks a sentence as unconfirmed if one of the figures that it names is.
pub fn mark_unconfirmed<'a>(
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

/// In brackets, before the full stop.
pub fn add_remark(sentence: &str, remark: &str) -> String {
    format!("{} ({remark}).", sentence.trim_end_matches('.'))
}

/// `names` are those of the baseline and of the other side. `place` is empty, or a part of a sweep
/// such as ` at 8 clients`.
pub fn describe_conclusion(conclusion: Conclusion, names: Sides<&str>, place: &str) -> String {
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
            format!("Undecided for {name}: {}{place}, {}.", judged.describe(""), judged.doubt())
        }
        Conclusion::TooFewRequests => format!("Too few requests to compare {baseline} and {name}."),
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

pub fn describe_too_few_pairs(finished: u32, needed: u32) -> String {
    match finished {
        0 => "No pair of periods was finished, so there is no result.".into(),
        _ => format!("Not enough pairs for a verdict: {finished} of {needed}."),
    }
}

/// `in p50 and throughput`, or `overall` if only single operations have no verdict.
pub fn describe_scope(judgement: &Judgement) -> String {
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

/// A sentence on the figures that a conclusion leaves open. `judgement` is the one that it is about.
pub fn describe_open_figures(conclusion: Conclusion, judgement: &Judgement) -> Option<String> {
    const MAX_NAMED: usize = 3;
    let judgement = match conclusion {
        Conclusion::Masked(..) | Conclusion::NotComparable(..) | Conclusion::TooFewRequests => {
            return None;
        }
        Conclusion::PartlyEquivalent(judgement) => judgement,
        Conclusion::Undecided if judgement.has_only_mean_latencies() => {
            return Some("Only mean latencies are known, so tails are not compared.".into());
        }
        Conclusion::Undecided => {
            return describe_masked(judgement, "").or_else(|| describe_thin_tails(judgement));
        }
        _ => {
            let tail =
                judgement.doubtful_tail_besides(&Vec::from_iter(conclusion.findings().cloned()));
            return tail.map(describe_undecided).or_else(|| describe_masked(judgement, ""));
        }
    };
    if let Some(judged) = judgement.possible_regression() {
        return Some(describe_undecided(judged));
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

fn describe_undecided(judged: &JudgedMetric) -> String {
    format!("Undecided: {}, {}.", judged.describe(""), judged.doubt())
}

fn describe_thin_tails(judgement: &Judgement) -> Option<String> {
    let broad = judgement.metrics.iter().filter(|it| it.is_broad()).map(|it| &it.estimate);
    let thin = broad.filter(|it| it.basis == Basis::TooFewSamples && it.metric.is_tail());
    let names = Vec::from_iter(thin.map(|it| &it.metric.name));
    (!names.is_empty()).then(|| format!("Too few requests to compare {}.", join_with_and(&names)))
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

const AT_LEAST: &str = "at least ";

impl Metric {
    pub(super) fn is_typical_latency(&self) -> bool {
        matches!(self.statistic, Statistic::Mean | Statistic::P50)
    }

    /// `reads` for their median, and otherwise its name.
    pub fn subject(&self) -> String {
        // The group's place is only where its clients began, which needs more room than a headline has.
        if self.clients.is_some() && self.is_typical_latency() {
            return format!(
                "some clients' {}",
                Metric::new(self.statistic, self.scope.clone()).subject()
            );
        }
        match &self.scope {
            _ if self.statistic == Statistic::Spread => "reads".into(),
            Scope::Kind(OperationKind::Read) if self.is_typical_latency() => "reads".into(),
            Scope::Kind(_) if self.is_typical_latency() => "writes".into(),
            Scope::Operation(op) if self.is_typical_latency() => format!("“{op}”"),
            _ => self.name.clone(),
        }
    }
}

impl JudgedMetric {
    /// Why a change that was measured is no verdict.
    fn doubt(&self) -> &'static str {
        match self.estimate.basis {
            Basis::TooFewSamples => "but there are too few requests to tell",
            _ => "which may be noise",
        }
    }

    /// `slower`, `lower` or `more even`.
    pub fn comparative(&self) -> &'static str {
        let Estimate { metric, ratio, .. } = &self.estimate;
        match metric.statistic {
            Statistic::Spread if *ratio < 1.0 => "more even",
            Statistic::Spread => "less even",
            _ if metric.is_duration_of_fault() && *ratio < 1.0 => "shorter",
            _ if metric.is_duration_of_fault() => "longer",
            _ => metric.unit.ratio_wording().comparative(*ratio),
        }
    }

    /// `48 % slower`. `at_least` precedes a size that is a bound.
    pub fn describe_size(&self, at_least: &str) -> String {
        if self.estimate.metric.statistic == Statistic::Spread {
            return self.comparative().into();
        }
        if self.estimate.metric.is_duration_of_fault() {
            let Sides { baseline, candidate } = self.estimate.values;
            let bound = match self.estimate {
                Estimate { is_lower_bound: true, .. } => at_least,
                Estimate { is_approximate: true, .. } => "≈",
                _ => "",
            };
            return format!(
                "{bound}{:.1} s {}",
                (candidate - baseline).abs() / 1e6,
                self.comparative()
            );
        }
        let wording = self.estimate.metric.unit.ratio_wording();
        if let Some(ratio) = self.verdict.bound() {
            return format!("{at_least}{}", describe_ratio_rounded_down(ratio, wording));
        }
        let mark = match self.estimate {
            Estimate { is_lower_bound: true, .. } => ">",
            Estimate { is_approximate: true, .. } => "≈",
            _ => "",
        };
        format!("{mark}{}", describe_ratio(self.estimate.ratio, wording))
    }

    /// `reads 48 % slower`, or `errors rose from 0 % to 31.0 %`. `qualifier` precedes a size.
    pub fn describe(&self, qualifier: &str) -> String {
        let Estimate { metric, values, ratio, .. } = &self.estimate;
        let verb = if *ratio > 1.0 { "rose" } else { "fell" };
        if let Statistic::Share(class) = metric.statistic {
            let Sides { baseline: before, candidate: after } = values.map(format_percent);
            let op = metric.operation().map(|op| format!(" in “{op}”")).unwrap_or_default();
            return format!("{} {verb} from {before} to {after}{op}", class.label());
        }
        if metric.unit == ValueUnit::Count && (metric.counts_failures() || values.contains(&0.0)) {
            let Sides { baseline: before, candidate: after } =
                values.map(format_three_significant_digits);
            return format!("{} {verb} from {before} to {after}", metric.name);
        }
        let qualifier = if metric.statistic == Statistic::Spread { "" } else { qualifier };
        format!("{} {qualifier}{}", metric.subject(), self.describe_size(AT_LEAST))
    }
}

/// `B is 48 % slower`, or `B: reads 48 % slower`.
pub fn describe_variant(name: &str, judged: &JudgedMetric, qualifier: &str) -> String {
    let metric = &judged.estimate.metric;
    let name = capitalize_generated(name);
    let is_overall =
        metric.is_typical_latency() && metric.scope == Scope::All && metric.clients.is_none();
    // “50 clients is slower” would not be English.
    let is_noun = !name.starts_with(|c: char| c.is_ascii_digit()) && !name.contains(", ");
    if is_overall && is_noun {
        return format!("{name} is {qualifier}{}", judged.describe_size(AT_LEAST));
    }
    format!("{name}: {}", judged.describe(qualifier))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::judgement::{Evidence, Policy, judge};

    #[test]
    fn a_tail_that_looks_far_worse_is_named_beside_a_lower_throughput() {
        let open_figures = |tail_ms: f64| {
            let estimate = |statistic, before, after| {
                Estimate::new(Metric::new(statistic, Scope::All), Sides::new(before, after))
            };
            let tail = Estimate {
                basis: Basis::PooledPairs { is_different: false },
                ..estimate(Statistic::P99, 25e3, tail_ms * 1e3)
            };
            let estimates = vec![estimate(Statistic::Throughput, 200.0, 100.0), tail];
            let judgement = judge(Evidence { estimates, ..Evidence::default() }, Policy::Report);
            describe_open_figures(Conclusion::new(&[&judgement]), &judgement)
        };
        assert!(open_figures(200.0).unwrap().starts_with("Undecided: p99 8.0× slower"));
        assert_eq!([30.0, 5.0].map(open_figures), [None, None]);
    }
}
