//! The headlines of compared runs: of a pair, a ranking, a sweep, a single curve and a series.

mod curve;
mod problems;
mod sweep;

use fwit_analysis::grouping::{Grouping, ListReason};
use fwit_analysis::judgement::caveat::{Cause, Caveats};
use fwit_analysis::judgement::failures::has_mostly_failed;
use fwit_analysis::judgement::groups::GroupTable;
use fwit_analysis::judgement::sentence::{Headline, describe_open_figures, describe_variants};
use fwit_analysis::judgement::series::{
    JudgedStep, RunFigures, find_series, judge_steps, main_step,
};
use fwit_analysis::judgement::single_run::saturated_leader_rate;
use fwit_analysis::judgement::{Conclusion, JudgedMetric, Ranking, Reason};
use fwit_analysis::run::view::RunView;
use fwit_quantities::sides::Sides;
use fwit_quantities::units::format_three_significant_digits;

use self::curve::{curve_headline, peak_row};
use self::problems::describe_worst_problem;
use self::sweep::sweep_headline;
use super::caveats::side_effects;
use super::change::format_value;
use super::input::HeadlineInput;
use crate::library::trend::RunTrend;
use crate::run::stickiness::{
    describe_cause, describe_client_groups, dividing_kind, nothing_redirects,
};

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

/// It names no winner.
pub fn list_headline(grouping: &Grouping, runs: &[&RunView]) -> Headline {
    let count = runs.len();
    let list = grouping.list.as_ref();
    let mut headline = Headline::new(match list.map(|list| list.reason) {
        Some(ListReason::OneRun) => "All files have the same run.".into(),
        Some(ListReason::DifferentLoads) => {
            format!("These {count} runs have different loads, so they are listed and not ranked.")
        }
        _ => {
            format!("These {count} runs form no regular groups, so they are listed and not ranked.")
        }
    });
    let failed = runs.iter().filter(|run| has_mostly_failed(run)).count();
    headline.add_reason((failed > 0).then(|| format!("Most requests failed in {failed} of them.")));
    let pattern = list.and_then(|list| list.pattern.as_ref());
    headline.add_reason(
        pattern.map(|pattern| format!("To group them, try the pattern {pattern} (--pattern).")),
    );
    headline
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
    let (name, values) =
        side_effects(grouping).find(|(name, _)| ["clients", "rate"].contains(name))?;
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
        headline.add_reason(other_load);
    }
    if groups.len() == 1 {
        headline.add_reason(describe_open_figures(conclusion, &table.cells[row][group].judgement));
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

/// The main step with the change of the plan at it, and the latest other step. `name_of` names a
/// run of the trend.
pub fn steps_headline(
    trend: &RunTrend,
    steps: &[JudgedStep],
    name_of: impl Fn(usize) -> String,
) -> Option<Headline> {
    let main = main_step(steps)?;
    let other = steps.iter().rfind(|step| step.run_after != main.run_after);
    let describe = |step: &JudgedStep| {
        describe_step(step, &name_of(step.run_after), steps.last() == Some(step))
    };
    let mut headline = Headline::new(describe(main));
    headline.add_reason(trend.describe_plan_change_at(main));
    headline.add_reason(other.map(describe));
    headline.add_reason(other.and_then(|other| trend.describe_plan_change_at(other)));
    Some(headline)
}

/// `Since “night 10”: p50 40 % slower.` Only the last step's level lasts to the end.
pub fn describe_step(step: &JudgedStep, run_name: &str, is_last: bool) -> String {
    let changes = match step.conclusion() {
        Conclusion::Masked(_, judged) => {
            let reason = judged.verdict.masked_by().map(Reason::describe).unwrap_or_default();
            format!("{} changed, but {reason}", judged.estimate.metric.name)
        }
        Conclusion::NotComparable(reason, judged) if !judged.estimate.metric.counts_failures() => {
            reason.describe()
        }
        conclusion => {
            Vec::from_iter(conclusion.findings().map(|judged| judged.describe(""))).join(", ")
        }
    };
    format!("{} “{run_name}”: {changes}.", if is_last { "Since" } else { "At" })
}

/// For the single runs of one series, if they step to a new level in the order of their times.
fn step_answer(input: HeadlineInput) -> Option<ComparisonAnswer> {
    let HeadlineInput { table, runs, names, measure, .. } = input;
    let order = find_series(table.grouping, runs)?;
    let figures = Vec::from_iter(order.iter().map(|run| RunFigures::new(runs[*run], measure)));
    let steps = judge_steps(&Vec::from_iter(&figures), measure);
    let step = main_step(&steps)?;
    let in_order = Vec::from_iter(order.iter().map(|run| runs[*run]));
    let trend = RunTrend::from_compared_runs(&in_order, names);
    Some(ComparisonAnswer {
        headline: steps_headline(&trend, &steps, |run| names[order[run]].clone())?,
        findings: step.conclusion().findings().cloned().collect(),
        is_of_step: true,
        row: 0,
        group: 0,
    })
}

/// The groups of clients in one of two whole runs, or that stickiness had no effect.
fn describe_stickiness(
    HeadlineInput { runs, whole_runs, names, .. }: HeadlineInput,
) -> Option<String> {
    let [a, b] = whole_runs else { return None };
    if runs.iter().zip(whole_runs).any(|(part, whole)| part.total.issued != whole.total.issued) {
        return None;
    }
    if a.is_sticky() != b.is_sticky() && nothing_redirects(a) && nothing_redirects(b) {
        return Some("Nothing redirected, so stickiness had no effect.".into());
    }
    names.iter().zip(whole_runs).rev().find_map(|(name, run)| {
        let kind = dividing_kind(run)?;
        let groups = format!("In “{name}”, {} (means).", describe_client_groups(run, kind)?);
        let cause =
            describe_saturated_leader(Sides::new(a, b)).or_else(|| describe_cause(run, kind));
        Some(cause.map_or(groups.clone(), |cause| format!("{groups} {cause}")))
    })
}

fn describe_saturated_leader(runs: Sides<&RunView>) -> Option<String> {
    let rate = format_three_significant_digits(saturated_leader_rate(runs)?);
    Some(format!(
        "The leader is saturated at {rate} requests/s, so more clients there only wait longer."
    ))
}
