//! The findings of more than two groups of which some lead, at one load or in a sweep.

use fwit_analysis::experiment::view::ExperimentView;
use fwit_analysis::judgement::open_figures::OpenFigures;
use fwit_analysis::judgement::standings::{Advantage, Lead, Standings};
use fwit_analysis::judgement::{
    Conclusion, JudgedMetric, Judgement, Statistic, most_important_conclusion,
};

use super::{BASELINE, ONLY_ROW, RankedFindings, find_other_load};
use crate::comparison::finding::{ComparisonFinding, StaleShare, Winners};
use crate::comparison::focus::Focus;
use crate::comparison::input::HeadlineInput;
use crate::run::read_routing::StaleReads;

/// The second line of a sweep has room for this many outcomes besides that of the headline.
const MAX_FURTHER_OUTCOMES: usize = 2;

/// `None` if nobody leads anywhere, or if the groups had different loads.
pub(super) fn find<'a>(
    input: HeadlineInput<'a>,
    experiment: Option<&ExperimentView>,
) -> Option<RankedFindings<'a>> {
    let HeadlineInput { table, runs, whole_runs, measure, .. } = input;
    if table.grouping.names.len() <= 2 || find_other_load(table.grouping).is_some() {
        return None;
    }
    let standings = match experiment {
        Some(view) => vec![view.judged.standings.clone()],
        None => table.standings(runs, whole_runs, measure),
    };
    let mut ranked = match &standings[..] {
        // The trade-off of an added routing is stated against the first run.
        [only] if only.best().len() != 1 && input.added_routing().is_some() => return None,
        [only] => RankedRow { input, row: ONLY_ROW, standings: only }.findings()?,
        _ => find_in_sweep(input, &standings)?,
    };
    let judgement = table.cells[ranked.focus.row][ranked.focus.group].shown_judgement();
    if let Some(tail) = OpenFigures::find_thin_tail(judgement) {
        ranked.findings.insert(1, ComparisonFinding::OpenFigures(tail));
    }
    ranked.focus.standings = standings;
    Some(ranked)
}

struct RankedRow<'a, 's> {
    input: HeadlineInput<'a>,
    row: usize,
    standings: &'s Standings,
}

impl<'a> RankedRow<'a, '_> {
    /// `None` if nobody leads.
    fn findings(&self) -> Option<RankedFindings<'a>> {
        match &self.standings.lead {
            Lead::Nobody => None,
            Lead::Best(best) if best.contains(&BASELINE) => self.for_baseline(),
            Lead::Best(best) => Some(self.for_other_winner(*best.first()?)),
            Lead::TradeOff(advantages) => Some(self.for_trade_off(advantages)),
        }
    }

    fn judgement_of(&self, group: usize) -> &'a Judgement {
        self.input.table.cells[self.row][group].shown_judgement()
    }

    fn conclusion_of(&self, group: usize) -> Conclusion<'a> {
        Conclusion::new(&[self.judgement_of(group)])
    }

    fn winners(&self) -> Winners {
        let groups = self.standings.best().to_vec();
        let stale = self.most_stale_of(&groups);
        let is_trade_off = matches!(self.standings.lead, Lead::TradeOff(_));
        Winners { groups, rows: None, is_trade_off, gains: Vec::new(), behind: None, stale }
    }

    fn most_stale_of(&self, groups: &[usize]) -> Option<StaleShare> {
        let count = |&group: &usize| {
            let share = StaleReads::count(self.input.runs_of(self.row, group))?.share;
            (share > 0.0 && self.input.is_unfiltered()).then_some(StaleShare { group, share })
        };
        groups.iter().filter_map(count).max_by(|a, b| a.share.total_cmp(&b.share))
    }

    /// Its gains against the baseline, and a cost that may be real.
    fn for_other_winner(&self, group: usize) -> RankedFindings<'a> {
        let mut gains = Vec::new();
        if let conclusion @ Conclusion::Changed { .. } = self.conclusion_of(group) {
            let is_named = |judged: &&JudgedMetric| {
                judged.verdict.is_change() && judged.estimate.metric.statistic != Statistic::Spread
            };
            gains.extend(conclusion.findings().filter(is_named).cloned());
            gains.extend(self.judgement_of(group).possible_broad_cost().cloned());
        }
        let worst = self
            .worst_against_baseline()
            .map(|(group, cost)| ComparisonFinding::Worst { group, cost });
        RankedFindings::new(
            ComparisonFinding::Best(Winners { gains, ..self.winners() }),
            self.row,
            group,
        )
        .with(self.next_besides(BASELINE))
        .with(worst)
    }

    /// The baseline has no gains of its own, so the largest cost of another group stands for them.
    fn for_baseline(&self) -> Option<RankedFindings<'a>> {
        let of_next = self.standings.lead_over_next().map(|next| (next.over, &*next.cost));
        let (group, cost) = self.worst_against_baseline().or(of_next)?;
        let winners = Winners { behind: Some((group, cost.clone())), ..self.winners() };
        Some(
            RankedFindings::new(ComparisonFinding::Best(winners), self.row, group)
                .with(self.next_besides(group)),
        )
    }

    fn for_trade_off(&self, advantages: &[Advantage; 2]) -> RankedFindings<'a> {
        let [first, second] = advantages;
        let group = if first.variant == BASELINE { second.variant } else { first.variant };
        let details = advantages.clone().map(|advantage| ComparisonFinding::Advantage {
            stale: self.most_stale_of(&[advantage.over]),
            advantage,
        });
        let verdict = ComparisonFinding::NoneBest(advantages.clone());
        let mut ranked = RankedFindings::new(verdict, self.row, group).with(details);
        ranked.focus.figures = self.conclusion_of(group).findings().cloned().collect();
        ranked
    }

    /// `None` if the next group is the `named` one.
    fn next_besides(&self, named: usize) -> Option<ComparisonFinding<'a>> {
        if self.standings.best().len() > 1 {
            return Some(ComparisonFinding::Tie);
        }
        self.standings
            .lead_over_next()
            .filter(|it| it.over != named)
            .cloned()
            .map(ComparisonFinding::Next)
    }

    /// Of the groups that have a cost and are not best: the one with most failures, or else the last
    /// in the standings.
    fn worst_against_baseline(&self) -> Option<(usize, &'a JudgedMetric)> {
        let all = 1..self.input.table.grouping.names.len();
        let groups = Vec::from_iter(all.filter(|it| !self.standings.best().contains(it)));
        let conclusions = Vec::from_iter(groups.iter().map(|group| self.conclusion_of(*group)));
        let cost_of = |index: usize| Some((*groups.get(index)?, conclusions[index].cost()?));
        let largest @ (group, cost) = cost_of(most_important_conclusion(&conclusions))?;
        // A group with a fault is not in the standings.
        if cost.estimate.metric.counts_failures() || !self.standings.order.contains(&group) {
            return Some(largest);
        }
        let mut from_last = self.standings.order.iter().rev();
        from_last.find_map(|group| cost_of(groups.iter().position(|it| it == group)?))
    }
}

/// The winner at the highest load that has one. The figures are those of the first load at which it
/// wins and differs from the baseline, so that the tiles prove the headline.
fn find_in_sweep<'a>(
    input: HeadlineInput<'a>,
    standings: &[Standings],
) -> Option<RankedFindings<'a>> {
    let ranked_row = |row: usize| RankedRow { input, row, standings: &standings[row] };
    let mut outcomes = list_outcomes(standings);
    let with_winner = outcomes.iter().rposition(|outcome| !outcome.groups.is_empty());
    let mut main =
        outcomes.remove(with_winner.or(outcomes.iter().rposition(|it| it.is_trade_off))?);
    let of_rows = || main.rows.iter().flatten().filter_map(|row| ranked_row(*row).findings());
    let Focus { figures, row, group, .. } =
        of_rows().find(|it| !it.focus.figures.is_empty()).or_else(|| of_rows().next())?.focus;

    main.stale = ranked_row(row).most_stale_of(&main.groups);
    main.gains.clone_from(&figures);
    let changes = (!figures.is_empty()).then_some(ComparisonFinding::ChangesInRow {
        row,
        group,
        changes: figures,
    });
    let ranked = RankedFindings::new(ComparisonFinding::Best(main), row, group).with(changes);
    Some(match outcomes.len() > MAX_FURTHER_OUTCOMES {
        true => ranked.with([ComparisonFinding::WinnerVaries]),
        false => ranked.with(outcomes.into_iter().map(ComparisonFinding::Best)),
    })
}

/// The rows that have the same winners, in the order of their last rows.
fn list_outcomes(standings: &[Standings]) -> Vec<Winners> {
    let mut outcomes = Vec::<Winners>::new();
    // A single group wins nothing, and loses nothing.
    for (row, standings) in standings.iter().enumerate().filter(|(_, it)| it.order.len() > 1) {
        let mut groups = standings.best().to_vec();
        groups.sort_unstable();
        let is_trade_off = matches!(standings.lead, Lead::TradeOff(_));
        match outcomes.iter_mut().find(|it| it.groups == groups && it.is_trade_off == is_trade_off)
        {
            Some(known) => known.rows.get_or_insert_default().push(row),
            None => outcomes.push(Winners {
                groups,
                rows: Some(vec![row]),
                is_trade_off,
                gains: Vec::new(),
                behind: None,
                stale: None,
            }),
        }
    }
    outcomes.sort_by_key(|outcome| outcome.rows.iter().flatten().last().copied());
    outcomes
}
