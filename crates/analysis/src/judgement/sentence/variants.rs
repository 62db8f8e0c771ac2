//! The headline of several variants against one baseline.

use fwit_quantities::sides::Sides;

use super::headline::Headline;
use super::{describe_conclusion, describe_scope, sentence_end};
use crate::grouping::run_names::capitalize_generated;
use crate::judgement::conclusion::Conclusion;
use crate::judgement::evidence::Reason;
use crate::judgement::judge::Judgement;
use crate::judgement::ranking::Ranking;
use crate::judgement::statistic::ResponseClass;

/// The headline of one or more variants against a baseline.
pub fn describe_variants(baseline: &str, variants: &[(&str, &Judgement)]) -> Headline {
    let (names, judgements) = variants.iter().copied().unzip();
    let variants = Variants { baseline, names, judgements };
    match variants.names.len() {
        0 => Headline::new("There are no values to compare."),
        1 => Headline::new(variants.describe(0)),
        _ => variants.describe_ranking(),
    }
}

/// The lists have one entry for each variant besides the baseline.
struct Variants<'a> {
    baseline: &'a str,
    names: Vec<&'a str>,
    judgements: Vec<&'a Judgement>,
}

impl<'a> Variants<'a> {
    fn conclusion_of(&self, variant: usize) -> Conclusion<'a> {
        Conclusion::new(&[self.judgements[variant]])
    }

    fn describe(&self, variant: usize) -> String {
        let names = Sides::new(self.baseline, self.names[variant]);
        describe_conclusion(self.conclusion_of(variant), names, "")
    }

    fn describe_ranking(&self) -> Headline {
        let ranking = Ranking::new(&Vec::from_iter(self.judgements.iter().map(|row| vec![*row])));
        let other = ranking.most_important;
        let lead =
            ranking.best.and_then(|best| Some((best, self.conclusion_of(best).findings().next()?)));
        let Some((best, gain)) = lead else { return self.describe_without_best(other) };

        let name = capitalize_generated(self.names[best]);
        let place = if ranking.is_clear { "best" } else { "among the best" };
        let mut headline = Headline::new(format!("{name} is {place}: {}", gain.describe("")));
        if self.conclusion_of(other).has_cost() {
            headline.text += &format!("; {} is worse", self.names[other]);
            headline.reason = self.describe(other);
        }
        headline.text += sentence_end([gain].into_iter());
        headline
    }

    fn describe_without_best(&self, most_important: usize) -> Headline {
        let compared = self.names.len();
        let all = compared + 1;
        let undecided = format!("No clear difference among all {all}.");
        match self.conclusion_of(most_important) {
            Conclusion::Equivalent => {
                Headline::new(format!("No relevant difference among all {all}."))
            }
            Conclusion::PartlyEquivalent(_) => match Conclusion::new(&self.judgements) {
                Conclusion::PartlyEquivalent(judgement) => {
                    let scope = describe_scope(judgement);
                    Headline::new(format!("No relevant difference among all {all} {scope}."))
                }
                _ => Headline::new(undecided),
            },
            Conclusion::Undecided => Headline::new(undecided),
            // Its sentence has no name of its own.
            conclusion @ Conclusion::NotComparable(reason, _)
                if reason != Reason::Responses(ResponseClass::Errors) =>
            {
                let names = Sides::new(self.baseline, self.names[most_important]);
                Headline::new(describe_conclusion(
                    conclusion,
                    names,
                    &format!(" for {}", names.candidate),
                ))
            }
            _ => {
                let mut headline = Headline::new(self.describe(most_important));
                let worse =
                    (0..compared).filter(|variant| self.conclusion_of(*variant).has_cost()).count();
                if worse > 1 {
                    headline.reason =
                        format!("{worse} of {compared} are worse than {}.", self.baseline);
                }
                headline
            }
        }
    }
}
