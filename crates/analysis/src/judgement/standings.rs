//! Ranks variants against each other, so that the winner depends on no baseline and on no order.
//!
//! A variant is *behind* a rival if a comparison of the two finds a cost for it, or more failures.
//! The speed of a rival with more failures counts for nothing, but its shorter outage does. The best variants are behind nobody.
//! If every variant is behind another in something, there is a trade-off.

use fwit_quantities::sides::Sides;
use serde::{Deserialize, Serialize};

use super::conclusion::{Conclusion, most_important};
use super::judge::{JudgedMetric, Judgement, Outcome};

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub enum Lead {
    /// No variant is clearly ahead of another.
    #[default]
    Nobody,
    /// The evidence can't separate these variants. At least one other is behind them.
    Best(Vec<usize>),
    /// Each of the two is ahead in something, and no rival is ahead of either in everything.
    TradeOff([Advantage; 2]),
}

/// What a variant is better in.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Advantage {
    pub variant: usize,
    /// The variant that is behind.
    pub over: usize,
    /// Of the variant that is behind, against this one.
    pub cost: Box<JudgedMetric>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Standings {
    pub lead: Lead,
    /// The variants, by how many rivals are ahead of them.
    pub order: Vec<usize>,
    advantages: Vec<Advantage>,
}

impl Standings {
    /// Each of `variants` is judged against each of `rivals`, which must have the best variant of
    /// every metric. Ties keep the order of `variants`. `has_more_failures` says whether the work
    /// of that judgement has a rise.
    pub fn new(
        variants: &[usize],
        rivals: &[usize],
        judge: impl Fn(Sides<usize>) -> Judgement,
        has_more_failures: impl Fn(Sides<usize>) -> bool,
    ) -> Standings {
        let mut advantages = Vec::new();
        for &over in variants {
            for &variant in rivals.iter().filter(|rival| **rival != over) {
                let rival_fails_more = || has_more_failures(Sides::new(over, variant));
                let cost = find_cost(judge(Sides::new(variant, over)), rival_fails_more);
                advantages.extend(cost.map(|cost| Advantage { variant, over, cost: cost.into() }));
            }
        }
        let mut standings = Standings { advantages, ..Standings::default() };
        let mut order = variants.to_vec();
        order.sort_by_cached_key(|variant| standings.rivals_ahead_of(*variant).count());
        standings.lead = standings.find_lead(&order);
        Standings { order, ..standings }
    }

    /// Empty unless some variants are best.
    pub fn best(&self) -> &[usize] {
        if let Lead::Best(variants) = &self.lead { variants } else { &[] }
    }

    /// The lead of a best variant over the first that is behind it.
    pub fn lead_over_next(&self) -> Option<&Advantage> {
        let over = |next: &usize| self.best().iter().find_map(|best| self.advantage(*best, *next));
        self.order.iter().find_map(over)
    }

    fn advantage(&self, variant: usize, over: usize) -> Option<&Advantage> {
        self.rivals_ahead_of(over).find(|advantage| advantage.variant == variant)
    }

    fn rivals_ahead_of(&self, variant: usize) -> impl Iterator<Item = &Advantage> {
        self.advantages.iter().filter(move |advantage| advantage.over == variant)
    }

    fn find_lead(&self, order: &[usize]) -> Lead {
        let is_unbeaten = |variant: &usize| self.rivals_ahead_of(*variant).next().is_none();
        let best = Vec::from_iter(order.iter().copied().filter(is_unbeaten));
        // A variant that is comparable with no other is unbeaten too, and other responses prove no lead.
        let is_lead = |it: &Advantage| best.contains(&it.variant) && it.cost.verdict.is_change();
        if self.advantages.iter().any(is_lead) {
            return Lead::Best(best);
        }
        self.find_trade_off().map_or(Lead::Nobody, Lead::TradeOff)
    }

    /// The larger advantage comes first.
    fn find_trade_off(&self) -> Option<[Advantage; 2]> {
        let reverse = |of: &Advantage| self.advantage(of.over, of.variant);
        let is_undominated =
            |variant| self.rivals_ahead_of(variant).all(|it| reverse(it).is_some());
        let mutual = Vec::from_iter(
            self.advantages
                .iter()
                .filter(|it| is_undominated(it.over) && is_undominated(it.variant)),
        );
        let largest = most_important(mutual.iter().map(|advantage| &*advantage.cost))?;
        let first = *mutual.iter().find(|advantage| *advantage.cost == *largest)?;
        Some([first.clone(), reverse(first)?.clone()])
    }
}

/// The main finding by which the candidate is behind the baseline.
fn find_cost(
    judgement: Judgement,
    baseline_fails_more: impl FnOnce() -> bool,
) -> Option<JudgedMetric> {
    if judgement.work.has_rise() {
        return judgement.responses.into_iter().next();
    }
    let is_longer_outage = |judged: &&JudgedMetric| {
        judged.estimate.metric.is_duration_of_fault() && judged.verdict.outcome() == Outcome::Worse
    };
    if let Some(outage) = judgement.metrics.iter().find(is_longer_outage) {
        return Some(outage.clone());
    }
    let cost = Conclusion::new(&[&judgement]).cost()?;
    (!baseline_fails_more()).then(|| cost.clone())
}
