//! The templates of headlines that experiment files store. Other comparisons use them too.

use fwit_quantities::ratio::describe_ratio;
use fwit_quantities::units::format_three_significant_digits;
use fwit_run_file::count_format::format_percent;
use serde::{Deserialize, Serialize};

use super::browser_limit::BrowserLimit;
use super::conclusion::{Conclusion, Ranking};
use super::evidence::{Estimate, Reason};
use super::judge::{Certainty, JudgedMetric, Judgement, Outcome};
use super::metric::{Metric, Scope, Statistic};
use super::work::ResponseClass;
use crate::grouping::run_names::capitalize_generated;
use crate::run::columns::ValueUnit;
use crate::run::view::OperationKind;

/// One sentence of at most 16 words, and an optional second line.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Headline {
    pub text: String,
    pub reason: String,
}

impl Headline {
    pub fn new(text: impl Into<String>) -> Headline {
        Headline { text: text.into(), reason: String::new() }
    }

    /// Begins the headline of a failed check, and is set in red.
    pub const FAILED: &str = "Failed:";

    /// The text after [`Headline::FAILED`]. `None` unless a check has failed.
    pub fn failure(&self) -> Option<&str> {
        self.text.strip_prefix(Headline::FAILED)
    }

    /// This headline becomes the second line of a more important one, if there is one.
    #[must_use]
    pub fn below(self, text: Option<String>) -> Headline {
        match text {
            Some(text) => Headline { text, reason: self.text },
            None => self,
        }
    }
}

impl Reason {
    pub fn describe(self) -> String {
        match self {
            Reason::Responses(class) => return format!("the share of {} differs", class.label()),
            Reason::Mix => "the mix of operations differs",
            Reason::UnsentLoad => "a part of the load was never sent",
            Reason::OtherRate => "different rates were requested",
            Reason::FailuresInLatency => "the latencies include failed requests",
            Reason::Browser(BrowserLimit::Overloaded) => "this browser was the limit",
            Reason::Browser(BrowserLimit::TooSmall) => {
                "the difference is too small for this browser to measure"
            }
            Reason::GeneratorDelay => "the load generator delayed requests",
            Reason::Rounding => "the difference is within the rounding of the files",
            Reason::LowerBound => "a value is only a lower bound",
            Reason::OtherLimit => "the limits differ",
        }
        .into()
    }
}

impl Metric {
    fn is_typical_latency(&self) -> bool {
        self.is_latency() && !self.is_tail() && self.column().is_some()
    }

    /// `reads` for their median, and otherwise its name.
    pub fn subject(&self) -> String {
        match &self.scope {
            Scope::Kind(OperationKind::Read) if self.is_typical_latency() => "reads".into(),
            Scope::Kind(_) if self.is_typical_latency() => "writes".into(),
            Scope::Operation(op) if self.is_typical_latency() => format!("“{op}”"),
            _ => self.name.clone(),
        }
    }
}

impl Estimate {
    /// `48 % slower`.
    pub fn describe_size(&self) -> String {
        let mark = match self {
            Estimate { is_lower_bound: true, .. } => ">",
            Estimate { is_approximate: true, .. } => "≈",
            _ => "",
        };
        format!("{mark}{}", describe_ratio(self.ratio, self.metric.unit.ratio_wording()))
    }

    /// `reads 48 % slower`, or `errors rose from 0 % to 31.0 %`. `qualifier` precedes a size.
    pub fn describe(&self, qualifier: &str) -> String {
        let Estimate { metric, values, .. } = self;
        let verb = if self.ratio > 1.0 { "rose" } else { "fell" };
        if let Statistic::Share(class) = metric.statistic {
            let [before, after] = values.map(format_percent);
            let op = metric.operation().map(|op| format!(" in “{op}”")).unwrap_or_default();
            return format!("{} {verb} from {before} to {after}{op}", class.label());
        }
        if metric.unit == ValueUnit::Count && (metric.counts_failures() || values.contains(&0.0)) {
            let [before, after] = values.map(format_three_significant_digits);
            return format!("{} {verb} from {before} to {after}", metric.name);
        }
        format!("{} {qualifier}{}", metric.subject(), self.describe_size())
    }
}

/// `B is 48 % slower`, or `B: reads 48 % slower`.
pub fn describe_variant(name: &str, estimate: &Estimate, qualifier: &str) -> String {
    let name = capitalize_generated(name);
    let is_overall = estimate.metric.is_typical_latency() && estimate.metric.scope == Scope::All;
    // “50 clients is slower” would not be English.
    let is_noun = !name.starts_with(|c: char| c.is_ascii_digit()) && !name.contains(", ");
    if is_overall && is_noun {
        return format!("{name} is {qualifier}{}", estimate.describe_size());
    }
    format!("{name}: {}", estimate.describe(qualifier))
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
pub fn describe_conclusion(conclusion: Conclusion, names: [&str; 2], place: &str) -> String {
    let [baseline, name] = names;
    match conclusion {
        Conclusion::Changed { first, second } => format!(
            "{}{place}{}{}",
            describe_variant(name, &first.estimate, ""),
            second.map(|second| describe_second(first, second)).unwrap_or_default(),
            sentence_end(conclusion.findings())
        ),
        Conclusion::NotComparable(Reason::Responses(class), JudgedMetric { estimate, .. })
            if estimate.metric.counts_failures() =>
        {
            let shares = estimate.describe("");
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
        Conclusion::MayBeNoise(JudgedMetric { estimate, .. }) => {
            format!("Undecided for {name}: {}{place}, which may be noise.", estimate.describe(""))
        }
        Conclusion::Equivalent => format!("No relevant difference between {baseline} and {name}."),
        Conclusion::Undecided => format!("No clear difference between {baseline} and {name}."),
        Conclusion::NoValues => {
            format!("{} and {name} have no values to compare.", capitalize_generated(baseline))
        }
    }
}

fn describe_second(first: &JudgedMetric, second: &JudgedMetric) -> String {
    match second.verdict.outcome() {
        Outcome::Undecided => format!(", but {}", second.estimate.describe("may be ")),
        outcome if outcome == first.verdict.outcome() => {
            format!(", {}", second.estimate.describe(""))
        }
        _ => format!(", but {}", second.estimate.describe("")),
    }
}

/// The headline of one or more variants against a baseline.
pub fn describe_variants(baseline: &str, variants: &[(&str, &Judgement)]) -> Headline {
    let conclusion_of = |variant: usize| Conclusion::new(&[variants[variant].1]);
    let describe = |variant: usize| {
        describe_conclusion(conclusion_of(variant), [baseline, variants[variant].0], "")
    };
    match variants {
        [] => return Headline::new("There are no values to compare."),
        [_] => return Headline::new(describe(0)),
        _ => {}
    }
    let ranking = Ranking::new(&Vec::from_iter(variants.iter().map(|(_, row)| vec![*row])));
    let other = conclusion_of(ranking.most_important);
    let lead = ranking.best.and_then(|best| Some((best, conclusion_of(best).findings().next()?)));
    let Some((best, gain)) = lead else {
        let count = variants.len() + 1;
        let worse =
            (0..variants.len()).filter(|variant| conclusion_of(*variant).has_cost()).count();
        return match other {
            Conclusion::Equivalent => {
                Headline::new(format!("No relevant difference among all {count}."))
            }
            Conclusion::Undecided => {
                Headline::new(format!("No clear difference among all {count}."))
            }
            _ if worse > 1 => Headline {
                text: describe(ranking.most_important),
                reason: format!("{worse} of {} are worse than {baseline}.", variants.len()),
            },
            _ => Headline::new(describe(ranking.most_important)),
        };
    };
    let place = if ranking.is_clear { "best" } else { "among the best" };
    let mut headline = Headline::new(format!(
        "{} is {place}: {}",
        capitalize_generated(variants[best].0),
        gain.estimate.describe("")
    ));
    if other.has_cost() {
        headline.text += &format!("; {} is worse", variants[ranking.most_important].0);
        headline.reason = describe(ranking.most_important);
    }
    headline.text += sentence_end([gain].into_iter());
    headline
}
