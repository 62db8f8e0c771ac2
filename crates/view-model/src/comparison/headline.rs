//! Chooses the headline of a comparison.

mod curve;
mod errors;
pub(crate) mod list;
mod problems;
pub(crate) mod steps;
mod stickiness;
mod sweep;

use fwit_analysis::grouping::Grouping;
use fwit_analysis::judgement::caveat::{Cause, Caveats};
use fwit_analysis::judgement::groups::GroupTable;
use fwit_analysis::judgement::sentence::{Headline, describe_open_figures, describe_variants};
use fwit_analysis::judgement::{Conclusion, JudgedMetric, Ranking};

use self::curve::{curve_headline, peak_row};
use self::errors::describe_failing_operations;
use self::problems::describe_worst_problem;
use self::steps::step_answer;
use self::stickiness::describe_stickiness;
use self::sweep::sweep_headline;
use super::change::format_value;
use super::input::HeadlineInput;
use super::side_effects::{SideEffect, side_effects};

/// The index of the baseline among the groups.
const BASELINE: usize = 0;
/// The index of the row of a table that is no sweep.
const ONLY_ROW: usize = 0;

#[derive(Debug)]
pub struct ComparisonAnswer {
    pub headline: Headline,
    /// What the headline says of the runs' figures.
    pub findings: Vec<JudgedMetric>,
    /// Whether the findings are those of a step in a series.
    pub is_of_step: bool,
    /// The cell of the table that the headline is about.
    pub row: usize,
    pub group: usize,
}

/// A caveat that explains why there is no verdict becomes the second line.
pub fn comparison_answer(input: HeadlineInput, caveats: &mut Caveats) -> ComparisonAnswer {
    let mut answer = step_answer(input)
        .or_else(|| own_figures_answer(input.table))
        .unwrap_or_else(|| table_answer(input, caveats));
    if answer.is_of_step {
        // The runs of each level are its repeats.
        caveats.remove(Cause::Unrepeated);
    }
    answer.headline = answer.headline.below(describe_worst_problem(input, &answer.findings));
    answer
}

/// Against a baseline that has failed, all others would only be better in their errors.
fn own_figures_answer(table: &GroupTable) -> Option<ComparisonAnswer> {
    let ([cells], [row]) = (&table.cells[..], &table.grouping.rows[..]) else { return None };
    let has_failed = |group: usize| cells[group].failed_runs == row.runs[group].len();
    let successful = Vec::from_iter((0..cells.len()).filter(|group| !has_failed(*group)));
    if !has_failed(BASELINE) || successful.len() < 2 {
        return None;
    }
    let rate = table.metrics.iter().position(|metric| !metric.is_latency())?;
    let rates =
        successful.iter().filter_map(|group| Some((*group, cells[*group].metrics[rate].typical?)));
    let (group, value) = rates.max_by(|(_, a), (_, b)| a.total_cmp(b))?;
    let names = &table.grouping.names;
    let metric = &table.metrics[rate];
    let headline = Headline {
        text: format!(
            "{} has the highest {}: {}.",
            names[group],
            metric.name,
            format_value(metric, value)
        ),
        reason: format!("Most requests failed in the baseline, {}.", names[BASELINE]),
    };
    Some(ComparisonAnswer { headline, findings: Vec::new(), is_of_step: false, row: 0, group })
}

fn describe_other_load(grouping: &Grouping) -> Option<String> {
    let SideEffect { name, values } =
        side_effects(grouping).find(SideEffect::changes_load_level)?;
    Some(format!("Changed: {name} {values}."))
}

fn table_answer(input: HeadlineInput, caveats: &mut Caveats) -> ComparisonAnswer {
    let table = input.table;
    let groups = table.ranked_groups(input.whole_runs);
    if groups.is_empty() {
        return ComparisonAnswer {
            headline: curve_headline(table),
            findings: Vec::new(),
            is_of_step: false,
            row: peak_row(table),
            group: BASELINE,
        };
    }

    let is_sweep = table.cells.len() > 1;
    let other_load = describe_other_load(table.grouping);
    let judgements = Vec::from_iter(groups.iter().map(|group| table.judgements_of(*group)));
    let ranking = Ranking::new(&judgements);
    let main_group = groups[ranking.most_important];
    let conclusion = Conclusion::new(&judgements[ranking.most_important]);
    let mut findings = Vec::from_iter(conclusion.findings().cloned());

    // Neither a sweep nor different loads allow a ranking.
    let is_ranked = !is_sweep && other_load.is_none();
    let mut group = main_group;
    if is_ranked && let Some(best) = ranking.best.filter(|best| *best != ranking.most_important) {
        group = groups[best];
        findings.extend(Conclusion::new(&judgements[best]).findings().next().cloned());
    }
    let row = findings
        .first()
        .and_then(|finding| row_of(table, group, finding))
        .unwrap_or(table.cells.len() - 1);

    let mut headline = if is_sweep {
        sweep_headline(table, main_group, conclusion)
    } else if is_ranked {
        variants_headline(table, &groups)
    } else {
        variants_headline(table, &[main_group])
    };
    if headline.reason.is_empty() {
        headline.reason = explain_conclusion(input, conclusion, caveats).unwrap_or_default();
    }
    if is_sweep {
        // The headline prefers a cost, which must not read as naming the winner.
        if let Some(best) =
            ranking.best.filter(|best| *best != ranking.most_important && other_load.is_none())
        {
            let gain = sweep_headline(table, groups[best], Conclusion::new(&judgements[best]));
            headline.add_reason(Some(gain.text));
        }
        headline.add_reason(other_load);
    }
    if groups.len() == 1 {
        let judgement = &table.cells[row][group].judgement;
        if !is_sweep {
            let operations = input.runs.iter().map(|run| run.by_op.len()).min().unwrap_or_default();
            headline.add_reason(describe_failing_operations(judgement, &findings, operations));
        }
        headline.add_reason(describe_open_figures(conclusion, judgement));
    }
    ComparisonAnswer { headline, findings, is_of_step: false, row, group }
}

/// Compares these groups of a table's only row with the baseline.
fn variants_headline(table: &GroupTable, groups: &[usize]) -> Headline {
    let names = &table.grouping.names;
    let variant =
        |group: &usize| (names[*group].as_str(), &table.cells[ONLY_ROW][*group].judgement);
    describe_variants(&names[BASELINE], &Vec::from_iter(groups.iter().map(variant)))
}

/// A caveat that explains why the runs are not comparable is taken out of `caveats`.
fn explain_conclusion(
    input: HeadlineInput,
    conclusion: Conclusion,
    caveats: &mut Caveats,
) -> Option<String> {
    match conclusion {
        Conclusion::NotComparable(reason, _) => caveats.take_explanation(reason),
        Conclusion::Masked(..) => {
            describe_stickiness(input).or_else(|| caveats.line(Cause::ClientDelay).cloned())
        }
        _ => describe_stickiness(input),
    }
}

fn row_of(table: &GroupTable, group: usize, finding: &JudgedMetric) -> Option<usize> {
    table.cells.iter().position(|cells| cells[group].judgement.all().any(|other| other == finding))
}
