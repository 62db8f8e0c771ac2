//! The headline of more than two groups of which some lead, at one load or in a sweep.

use fwit_analysis::grouping::Grouping;
use fwit_analysis::grouping::labels::capitalize_generated;
use fwit_analysis::judgement::sentence::{Headline, sentence_end};
use fwit_analysis::judgement::standings::{Lead, Standings};
use fwit_analysis::judgement::variants::{Variants, describe_findings};
use fwit_quantities::units::capitalize;

use super::{ComparisonAnswer, added_routing, describe_other_load, is_unfiltered};
use crate::comparison::input::HeadlineInput;
use crate::number_format::join_some_with_and;
use crate::run::read_routing::StaleReads;

const MAX_NAMED_ROWS: usize = 3;
/// The second line of a sweep has room for this many outcomes besides that of the headline.
const MAX_FURTHER_OUTCOMES: usize = 2;

/// `None` if nobody leads anywhere, or if the groups had different loads.
pub(super) fn winner_answer(input: HeadlineInput) -> Option<ComparisonAnswer> {
    let HeadlineInput { table, runs, whole_runs, measure, .. } = input;
    if table.grouping.names.len() <= 2 || describe_other_load(table.grouping).is_some() {
        return None;
    }
    let standings = table.standings(runs, whole_runs, measure);
    let answer = match &standings[..] {
        // The trade-off of an added routing is stated against the first run.
        [only] if only.best().len() != 1 && added_routing(input).is_some() => return None,
        [only] => answer_in_row(input, 0, only)?,
        _ => sweep_answer(input, &standings)?,
    };
    Some(ComparisonAnswer { standings, ..answer })
}

fn variants_in_row(input: HeadlineInput<'_>, row: usize) -> Variants<'_> {
    let HeadlineInput { table, whole_runs, .. } = input;
    let stale_share = |runs: &Vec<usize>| {
        let stale = StaleReads::count(runs.iter().map(|run| whole_runs[*run]));
        stale.filter(|_| is_unfiltered(input)).map_or(0.0, |stale| stale.share)
    };
    let judgements = table.cells[row].iter().map(|cell| cell.shown_judgement());
    Variants {
        names: &table.grouping.names,
        judgements: judgements.enumerate().skip(1).collect(),
        stale_shares: table.grouping.rows[row].runs.iter().map(stale_share).collect(),
    }
}

fn answer_in_row(
    input: HeadlineInput,
    row: usize,
    standings: &Standings,
) -> Option<ComparisonAnswer> {
    let answer = variants_in_row(input, row).answer_with_lead(standings)?;
    Some(ComparisonAnswer {
        findings: answer.findings,
        ..ComparisonAnswer::new(answer.headline, row, answer.variant)
    })
}

/// The rows of a sweep that have the same winners.
struct Outcome {
    /// Ascending. Empty if there are none.
    best: Vec<usize>,
    is_trade_off: bool,
    rows: Vec<usize>,
}

/// In the order of their last rows.
fn list_outcomes(standings: &[Standings]) -> Vec<Outcome> {
    let mut outcomes = Vec::<Outcome>::new();
    // A single group wins nothing, and loses nothing.
    for (row, standings) in standings.iter().enumerate().filter(|(_, it)| it.order.len() > 1) {
        let mut best = standings.best().to_vec();
        best.sort_unstable();
        let is_trade_off = matches!(standings.lead, Lead::TradeOff(_));
        match outcomes.iter_mut().find(|it| it.best == best && it.is_trade_off == is_trade_off) {
            Some(known) => known.rows.push(row),
            None => outcomes.push(Outcome { best, is_trade_off, rows: vec![row] }),
        }
    }
    outcomes.sort_by_key(|outcome| outcome.rows.last().copied());
    outcomes
}

/// The winner at the highest load that has one. The figures are those of the first load at which it
/// wins and differs from the baseline, so that the tiles prove the headline.
fn sweep_answer(input: HeadlineInput, standings: &[Standings]) -> Option<ComparisonAnswer> {
    let grouping = input.table.grouping;
    let mut outcomes = list_outcomes(standings);
    let with_winner = outcomes.iter().rposition(|outcome| !outcome.best.is_empty());
    let main = outcomes.remove(with_winner.or(outcomes.iter().rposition(|it| it.is_trade_off))?);
    let answers =
        || main.rows.iter().filter_map(|row| answer_in_row(input, *row, &standings[*row]));
    let mut answer = answers().find(|it| !it.findings.is_empty()).or_else(|| answers().next())?;
    let row = answer.row;
    let variants = variants_in_row(input, row);
    let describe = |outcome: &Outcome| {
        let place = describe_rows(grouping, &outcome.rows);
        match &outcome.best[..] {
            [] if outcome.is_trade_off => format!("None is best in everything {place}"),
            [] => format!("{}, there is no clear difference", capitalize(&place)),
            best => format!("{} {place}", capitalize_generated(&variants.describe_best(best))),
        }
    };

    let mut headline = Headline::new(describe(&main) + &variants.describe_stale_reads(&main.best));
    headline.text += sentence_end(answer.findings.iter().filter(|it| it.verdict.is_change()));
    if !answer.findings.is_empty() {
        let [baseline, name] = [0, answer.group].map(|group| &grouping.names[group]);
        let (label, changes) = (&grouping.rows[row].label, describe_findings(&answer.findings));
        headline.reason = format!("At {label}, {name} against {baseline}: {changes}.");
    }
    if outcomes.len() > MAX_FURTHER_OUTCOMES {
        headline.add_reason(Some("Elsewhere, the winner varies.".into()));
    } else {
        outcomes.iter().for_each(|outcome| headline.add_reason(Some(describe(outcome) + ".")));
    }
    answer.headline = headline;
    Some(answer)
}

/// `throughout`, `from 12 clients on`, or `at 3 clients and 12 clients`. `rows` ascend.
fn describe_rows(grouping: &Grouping, rows: &[usize]) -> String {
    let all = &grouping.rows;
    let is_curve = all.iter().all(|row| row.position.is_some() && row.facet.is_empty());
    match *rows {
        _ if rows.len() == all.len() => "throughout".into(),
        [first, _, ..] if is_curve && first + rows.len() == all.len() => {
            format!("from {} on", all[first].label)
        }
        [_, .., last] if is_curve && last + 1 == rows.len() => format!("up to {}", all[last].label),
        _ => list_rows(grouping, rows),
    }
}

/// `at 3 clients and 12 clients`.
pub(super) fn list_rows(grouping: &Grouping, rows: &[usize]) -> String {
    let labels = Vec::from_iter(rows.iter().map(|row| grouping.rows[*row].label.as_str()));
    format!("at {}", join_some_with_and(&labels, MAX_NAMED_ROWS))
}
