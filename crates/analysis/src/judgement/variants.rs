//! The headline of several variants at one load: the winner, the trade-off, or else the most
//! important change against the baseline.

use fwit_plan::plan::ReadRouting;
use fwit_quantities::sides::Sides;
use fwit_run_file::text_format::{format_percent, join_some_with_and};

use super::conclusion::{Conclusion, most_important_conclusion};
use super::evidence::Reason;
use super::judge::{JudgedMetric, Judgement, Outcome};
use super::metric::Metric;
use super::sentence::{Headline, describe_conclusion, describe_scope, sentence_end};
use super::standings::{Advantage, Lead, Standings};
use super::statistic::{ResponseClass, Scope, Statistic};
use crate::grouping::labels::capitalize_generated;

const BASELINE: usize = 0;
const MAX_NAMED_WINNERS: usize = 3;

#[derive(Debug)]
pub struct Variants<'a> {
    /// Of all variants, the baseline first.
    pub names: &'a [String],
    /// The index of each variant that may be named, and its judgement against the baseline.
    pub judgements: Vec<(usize, &'a Judgement)>,
    /// One for each name, or none: the share of its reads that were stale.
    pub stale_shares: Vec<f64>,
}

/// A headline, and the figures that prove it.
#[derive(Debug)]
pub struct VariantsAnswer {
    pub headline: Headline,
    /// The variant whose figures stand beside the baseline's.
    pub variant: usize,
    /// Of that variant against the baseline.
    pub findings: Vec<JudgedMetric>,
}

impl<'a> Variants<'a> {
    /// `None` if nobody leads.
    pub fn answer_with_lead(&self, standings: &Standings) -> Option<VariantsAnswer> {
        match &standings.lead {
            Lead::Nobody => None,
            Lead::Best(best) if best.contains(&BASELINE) => self.answer_for_baseline(standings),
            Lead::Best(_) => self.answer_for_other_winner(standings),
            Lead::TradeOff(advantages) => Some(self.answer_for_trade_off(advantages)),
        }
    }

    /// `A is best`, or `A and B are best`.
    pub fn describe_best(&self, best: &[usize]) -> String {
        let names = Vec::from_iter(best.iter().map(|variant| self.names[*variant].as_str()));
        let verb = if let [name] = names[..] { is_or_are(name) } else { "are" };
        format!("{} {verb} best", join_some_with_and(&names, MAX_NAMED_WINNERS))
    }

    /// `, but 2 % of the reads are stale`. Empty without stale reads.
    pub fn describe_stale_reads(&self, best: &[usize]) -> String {
        let shares =
            best.iter().filter_map(|variant| Some((*variant, *self.stale_shares.get(*variant)?)));
        match shares.filter(|(_, share)| *share > 0.0).max_by(|(_, a), (_, b)| a.total_cmp(b)) {
            Some((_, share)) if best.len() == 1 => {
                format!(", but {} of the reads are stale", format_percent(share))
            }
            Some((variant, share)) => {
                format!(
                    ", but {} of the reads of {} are stale",
                    format_percent(share),
                    self.names[variant]
                )
            }
            None => String::new(),
        }
    }

    fn conclusion_of(&self, variant: usize) -> Option<Conclusion<'a>> {
        self.judgement_of(variant).map(|judgement| Conclusion::new(&[judgement]))
    }

    fn judgement_of(&self, variant: usize) -> Option<&'a Judgement> {
        self.judgements.iter().find(|(known, _)| *known == variant).map(|(_, it)| *it)
    }

    /// The gains of the first winner against the baseline, and a cost that may be real.
    fn answer_for_other_winner(&self, standings: &Standings) -> Option<VariantsAnswer> {
        let best = standings.best();
        let variant = *best.first()?;
        let mut findings = Vec::new();
        if let Some(conclusion @ Conclusion::Changed { .. }) = self.conclusion_of(variant) {
            let is_named = |judged: &&JudgedMetric| {
                judged.verdict.is_change() && judged.estimate.metric.statistic != Statistic::Spread
            };
            findings.extend(conclusion.findings().filter(is_named).cloned());
            findings.extend(
                self.judgement_of(variant).and_then(Judgement::possible_broad_cost).cloned(),
            );
        }
        let mut text = capitalize_generated(&self.describe_best(best));
        if !findings.is_empty() {
            text += &format!(": {}", describe_findings(&findings));
        }
        text += &self.describe_stale_reads(best);
        let proven = findings.iter().filter(|judged| judged.verdict.is_change());
        let mut headline = Headline::new(text + sentence_end(proven));
        headline.add_reason(self.describe_next(standings, BASELINE));
        if let Some((worst, cost)) = self.worst_against_baseline(standings) {
            let (worst, baseline) = (&self.names[worst], &self.names[BASELINE]);
            let cost = describe_for_all_clients(cost);
            headline.add_reason(Some(format!(
                "{} {} worse than {baseline}: {cost}.",
                capitalize_generated(worst),
                is_or_are(worst)
            )));
        }
        Some(VariantsAnswer { headline, variant, findings })
    }

    /// The baseline has no gains of its own, so the headline names the largest cost of another.
    fn answer_for_baseline(&self, standings: &Standings) -> Option<VariantsAnswer> {
        let best = standings.best();
        let of_next = standings.lead_over_next().map(|next| (next.over, &*next.cost));
        let (variant, cost) = self.worst_against_baseline(standings).or(of_next)?;
        let mut headline = Headline::new(format!(
            "{}{}; {} {} behind: {}{}",
            capitalize_generated(&self.describe_best(best)),
            self.describe_stale_reads(best),
            self.names[variant],
            is_or_are(&self.names[variant]),
            describe_for_all_clients(cost),
            sentence_end([cost].into_iter())
        ));
        headline.add_reason(self.describe_next(standings, variant));
        Some(VariantsAnswer { headline, variant, findings: vec![cost.clone()] })
    }

    fn answer_for_trade_off(&self, advantages: &[Advantage; 2]) -> VariantsAnswer {
        let [first, second] = advantages;
        let [first_name, second_name] = [first, second].map(|it| self.names[it.variant].as_str());
        let mut subjects =
            [first, second].map(|it| of_all_clients(&it.cost.estimate.metric).subject());
        if subjects[0] == subjects[1] {
            subjects = [format!("some clients' {}", subjects[0]), "others".into()];
        }
        let mut headline = Headline::new(format!(
            "None is best in everything: {first_name} leads in {}, and {second_name} in {}{}",
            subjects[0],
            subjects[1],
            sentence_end([&*first.cost, &*second.cost].into_iter())
        ));
        for advantage in advantages {
            headline.add_reason(Some(self.describe_advantage(advantage)));
            let stale = self.describe_stale_reads(&[advantage.over]);
            headline.reason += &(stale.replacen("but", "and", 1) + ".");
        }
        let variant = if first.variant == BASELINE { second.variant } else { first.variant };
        let findings = self.conclusion_of(variant).into_iter().flat_map(Conclusion::findings);
        VariantsAnswer { headline, variant, findings: findings.cloned().collect() }
    }

    /// Without its full stop.
    fn describe_advantage(&self, Advantage { variant, over, cost }: &Advantage) -> String {
        let name = capitalize_generated(&self.names[*over]);
        format!("{name} against {}: {}", self.names[*variant], describe_for_all_clients(cost))
    }

    /// `None` if the next variant is the `named` one.
    fn describe_next(&self, standings: &Standings, named: usize) -> Option<String> {
        if standings.best().len() > 1 {
            return Some("There is no clear difference between the best.".into());
        }
        let Advantage { over, cost, .. } =
            standings.lead_over_next().filter(|it| it.over != named)?;
        let name = &self.names[*over];
        Some(format!("The next {} {name}: {}.", is_or_are(name), describe_for_all_clients(cost)))
    }

    /// Of the variants that have a cost and are not best: the one with most failures, or else the last
    /// in the standings.
    fn worst_against_baseline(&self, standings: &Standings) -> Option<(usize, &'a JudgedMetric)> {
        let others = self.judgements.iter().filter(|(it, _)| !standings.best().contains(it));
        let (variants, conclusions): (Vec<_>, Vec<_>) =
            others.map(|(variant, judgement)| (*variant, Conclusion::new(&[judgement]))).unzip();
        let cost_of = |index: usize| Some((*variants.get(index)?, conclusions[index].cost()?));
        let largest @ (variant, cost) = cost_of(most_important_conclusion(&conclusions))?;
        // A variant with a fault is not in the standings.
        if cost.estimate.metric.counts_failures() || !standings.order.contains(&variant) {
            return Some(largest);
        }
        let mut from_last = standings.order.iter().rev();
        from_last.find_map(|variant| cost_of(variants.iter().position(|it| it == variant)?))
    }

    /// Names no winner.
    pub fn headline_against_baseline(&self) -> Headline {
        let judgements = Vec::from_iter(self.judgements.iter().map(|(_, judgement)| *judgement));
        let conclusions = Vec::from_iter(judgements.iter().map(|it| Conclusion::new(&[it])));
        let describe = |index: usize, place: &str| {
            let names =
                Sides::new(BASELINE, self.judgements[index].0).map(|it| self.names[it].as_str());
            describe_conclusion(conclusions[index], names, place)
        };
        let main = most_important_conclusion(&conclusions);
        let compared = conclusions.len();
        let all = compared + 1;
        let undecided = format!("No clear difference among all {all}.");
        let Some(conclusion) = conclusions.get(main) else {
            return Headline::new("There are no values to compare.");
        };
        match conclusion {
            _ if compared == 1 => Headline::new(describe(main, "")),
            Conclusion::Equivalent => {
                Headline::new(format!("No relevant difference among all {all}."))
            }
            Conclusion::PartlyEquivalent(_) => match Conclusion::new(&judgements) {
                Conclusion::PartlyEquivalent(judgement) => {
                    let scope = describe_scope(judgement);
                    Headline::new(format!("No relevant difference among all {all} {scope}."))
                }
                _ => Headline::new(undecided),
            },
            Conclusion::Undecided => Headline::new(undecided),
            // Its sentence has no name of its own.
            Conclusion::NotComparable(reason, _)
                if *reason != Reason::Responses(ResponseClass::Errors) =>
            {
                let place = format!(" for {}", self.names[self.judgements[main].0]);
                let mut headline = Headline::new(describe(main, &place));
                let is_unproven =
                    |index: &usize| matches!(conclusions[*index], Conclusion::MayBeNoise(_));
                let importance = |index: &usize| conclusions[*index].importance();
                let largest = (0..compared)
                    .filter(is_unproven)
                    .min_by(|a, b| importance(b).total_cmp(&importance(a)));
                headline.add_reason(largest.map(|other| describe(other, "")));
                headline
            }
            _ => {
                let mut headline = Headline::new(describe(main, ""));
                let worse = conclusions.iter().filter(|conclusion| conclusion.has_cost()).count();
                if worse > 1 {
                    headline.reason =
                        format!("{worse} of {compared} are worse than {}.", self.names[BASELINE]);
                }
                headline
            }
        }
    }
}

/// The name of a routing begins with “reads”.
fn is_or_are(name: &str) -> &'static str {
    if ReadRouting::all_labels().any(|reads| reads == name) { "are" } else { "is" }
}

fn of_all_clients(metric: &Metric) -> Metric {
    match metric.clients {
        Some(_) => Metric::new(metric.statistic, metric.scope.clone()),
        None => metric.clone(),
    }
}

/// A winner is one for all clients, so the change of one group is given as the largest.
fn describe_for_all_clients(judged: &JudgedMetric) -> String {
    let metric = &judged.estimate.metric;
    let qualifier = match judged.verdict.outcome() {
        Outcome::Undecided => "may be ",
        _ if metric.clients.is_some() && judged.verdict.bound().is_none() => "up to ",
        // Reads that alternate between two nodes are ranked by their mean, which no table shows.
        _ if metric.statistic == Statistic::Mean && metric.scope != Scope::All => "on average ",
        _ => return judged.describe(""),
    };
    let mut of_all = judged.clone();
    of_all.estimate.metric = of_all_clients(metric);
    of_all.describe(qualifier)
}

/// `reads 8.7× faster, throughput 89 % higher, but p99 may be 30 % slower`.
pub fn describe_findings(findings: &[JudgedMetric]) -> String {
    let mut text = String::new();
    let mut previous: Option<&JudgedMetric> = None;
    for judged in findings {
        if let Some(previous) = previous {
            let is_contrary = previous.estimate.looks_better() != judged.estimate.looks_better();
            text += if is_contrary { ", but " } else { ", " };
        }
        text += &describe_for_all_clients(judged);
        previous = Some(judged);
    }
    text
}
