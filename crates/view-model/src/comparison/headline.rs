//! The headlines of compared runs: of a pair, a ranking, a sweep, a single curve and a series.

use fwit_analysis::checks::{Check, CheckKind, CheckStatus};
use fwit_analysis::grouping::{Grouping, ListReason};
use fwit_analysis::judgement::caveat::{Cause, Caveats};
use fwit_analysis::judgement::failures::has_mostly_failed;
use fwit_analysis::judgement::groups::GroupTable;
use fwit_analysis::judgement::sentence::{
    Headline, describe_conclusion, describe_open_figures, describe_variant, describe_variants,
    sentence_end,
};
use fwit_analysis::judgement::series::{
    JudgedStep, RunFigures, find_series, judge_steps, main_step,
};
use fwit_analysis::judgement::single_run::saturated_leader_rate;
use fwit_analysis::judgement::{Conclusion, JudgedMetric, Outcome, Ranking, Reason};
use fwit_analysis::run::view::RunView;
use fwit_quantities::sides::Sides;
use fwit_quantities::units::{capitalize, format_three_significant_digits};

use super::caveats::side_effects;
use super::change::format_value;
use super::differences::longest_outage;
use super::input::HeadlineInput;
use crate::library::trend::RunTrend;
use crate::number_format::format_percent;
use crate::run::checks::check_headline;
use crate::run::stickiness::{
    describe_cause, describe_client_groups, dividing_kind, nothing_redirects,
};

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
    let problem =
        describe_empty_run(input).or_else(|| describe_failed_check(input, &answer.findings));
    answer.headline = answer.headline.below(problem.or_else(|| describe_outage(input)));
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
    if !has_failed(0) || successful.len() < 2 {
        return None;
    }
    let rate = table.metrics.iter().position(|metric| !metric.is_latency())?;
    let rates =
        successful.iter().filter_map(|group| Some((*group, cells[*group].metrics[rate].typical?)));
    let (group, value) = rates.max_by(|a, b| a.1.total_cmp(&b.1))?;
    let names = &table.grouping.names;
    let metric = &table.metrics[rate];
    let headline = Headline {
        text: format!(
            "{} has the highest {}: {}.",
            names[group],
            metric.name,
            format_value(metric, value)
        ),
        reason: format!("Most requests failed in the baseline, {}.", names[0]),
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
    let names = &table.grouping.names;
    let groups = table.ranked_groups(input.whole_runs);
    let judgements = Vec::from_iter(groups.iter().map(|group| table.judgements_of(*group)));
    if groups.is_empty() {
        let headline = curve_headline(table);
        let row = peak_row(table);
        return ComparisonAnswer {
            headline,
            findings: Vec::new(),
            is_of_step: false,
            row,
            group: 0,
        };
    }
    let mut ranking = Ranking::new(&judgements);
    let conclusion = Conclusion::new(&judgements[ranking.most_important]);
    let mut findings = Vec::from_iter(conclusion.findings().cloned());
    let mut headline = if table.cells.len() > 1 {
        sweep_headline(table, groups[ranking.most_important], conclusion)
    } else if describe_other_load(table.grouping).is_some() {
        // Different loads allow no ranking.
        ranking.best = None;
        let variant =
            (names[groups[ranking.most_important]].as_str(), judgements[ranking.most_important][0]);
        describe_variants(&names[0], &[variant])
    } else {
        let best = ranking.best.filter(|best| *best != ranking.most_important);
        findings.extend(
            best.and_then(|best| Conclusion::new(&judgements[best]).findings().next()).cloned(),
        );
        let variants =
            groups.iter().zip(&judgements).map(|(group, rows)| (names[*group].as_str(), rows[0]));
        describe_variants(&names[0], &Vec::from_iter(variants))
    };
    if headline.reason.is_empty() {
        let reason = match conclusion {
            Conclusion::NotComparable(reason, _) => caveats.take_explanation(reason),
            Conclusion::Masked(..) => {
                describe_stickiness(input).or_else(|| caveats.line(Cause::ClientDelay).cloned())
            }
            _ => describe_stickiness(input),
        };
        headline.reason = reason.unwrap_or_default();
    }
    if table.cells.len() > 1 {
        headline.add_reason(describe_other_load(table.grouping));
    }
    let group =
        groups[ranking.best.filter(|_| table.cells.len() == 1).unwrap_or(ranking.most_important)];
    let row = findings
        .first()
        .and_then(|finding| row_of(table, group, finding))
        .unwrap_or(table.cells.len() - 1);
    if groups.len() == 1 {
        headline.add_reason(describe_open_figures(conclusion, &table.cells[row][group].judgement));
    }
    ComparisonAnswer { headline, findings, is_of_step: false, row, group }
}

fn row_of(table: &GroupTable, group: usize, finding: &JudgedMetric) -> Option<usize> {
    table.cells.iter().position(|cells| cells[group].judgement.all().any(|other| other == finding))
}

/// The row in which the first group has its highest throughput or capacity.
fn peak_row(table: &GroupTable) -> usize {
    let rate = table.metrics.iter().position(|metric| !metric.is_latency()).unwrap_or_default();
    let rate_in = |row: &usize| table.cells[*row][0].metrics[rate].typical.unwrap_or_default();
    (0..table.cells.len()).max_by(|a, b| rate_in(a).total_cmp(&rate_in(b))).unwrap_or_default()
}

fn sweep_headline(table: &GroupTable, group: usize, conclusion: Conclusion) -> Headline {
    let all_names = &table.grouping.names;
    let rows = &table.grouping.rows;
    let names = Sides::new(all_names[0].as_str(), &all_names[group]);
    let place_of = |finding: &JudgedMetric| {
        row_of(table, group, finding)
            .map(|row| format!(" at {}", rows[row].label))
            .unwrap_or_default()
    };
    let Conclusion::Changed { first, second } = conclusion else {
        let place = conclusion.findings().next().map(place_of).unwrap_or_default();
        return Headline::new(match conclusion {
            Conclusion::Equivalent | Conclusion::PartlyEquivalent(_) | Conclusion::Undecided
                if all_names.len() > 2 =>
            {
                format!("No clear difference among all {}.", all_names.len())
            }
            Conclusion::NoValues => {
                format!("No row has values of both {} and {}.", names.baseline, names.candidate)
            }
            _ => describe_conclusion(conclusion, names, &place),
        });
    };
    // The size is that of one row, so it is an upper bound for several.
    let qualifier_and_place = |finding: &JudgedMetric| {
        let found = table.rows_with(group, finding);
        let metric = &finding.estimate.metric;
        let [first_row, _, ..] = found[..] else { return ("", place_of(finding)) };
        let facet = &rows[first_row].facet;
        let place = match found.len() {
            _ if metric.counts_failures() || finding.verdict.bound().is_some() => {
                return ("", place_of(finding));
            }
            count if count == rows.len() => " throughout".into(),
            _ if table.begins_at_first_row(group, metric, &found) => {
                format!(" from {} on", rows[first_row].label)
            }
            _ if (0..rows.len()).all(|row| found.contains(&row) == (rows[row].facet == *facet)) => {
                format!(" with {facet}")
            }
            count => format!(" in {count} of {} rows", rows.len()),
        };
        ("up to ", place)
    };
    let (qualifier, place) = qualifier_and_place(first);
    let mut headline = Headline::new(describe_variant(names.candidate, first, qualifier) + &place);
    if let Some(second) = second.filter(|second| second.verdict.outcome() != Outcome::Undecided) {
        let (qualifier, place) = qualifier_and_place(second);
        let estimate = &second.estimate;
        let metric = &second.estimate.metric;
        headline.reason = format!(
            "Also: {}{place}{}",
            second.describe(qualifier),
            sentence_end([second].into_iter())
        );
        if second.verdict.outcome() != first.verdict.outcome() {
            let change = metric.unit.ratio_wording().comparative(estimate.ratio);
            let subject = if *metric == first.estimate.metric {
                String::new()
            } else {
                format!("{} ", metric.subject())
            };
            let first_rows = table.rows_with(group, first);
            let is_elsewhere =
                !table.rows_with(group, second).iter().any(|row| first_rows.contains(row));
            headline.text +=
                &format!(", but {subject}{change}{}", if is_elsewhere { " elsewhere" } else { "" });
        }
    }
    headline.text += sentence_end([first].into_iter());
    headline
}

/// For a single group: its highest throughput or capacity, and where that curve ends.
fn curve_headline(table: &GroupTable) -> Headline {
    let rows = &table.grouping.rows;
    let at = |row: usize| {
        if rows.len() > 1 { format!(" at {}", rows[row].label) } else { String::new() }
    };
    let error_shares = table
        .cells
        .iter()
        .enumerate()
        .filter_map(|(row, cells)| Some((row, cells[0].error_share?)));
    let errors = error_shares
        .max_by(|a, b| a.1.total_cmp(&b.1))
        .filter(|(_, share)| *share > super::caveats::NOTABLE_ERROR_SHARE);
    let errors = errors.map(|(row, share)| {
        format!("{} of the requests failed{}.", format_percent(share), at(row))
    });
    let rate = table.metrics.iter().position(|metric| !metric.is_latency()).unwrap_or_default();
    let typical = |row: usize, metric: usize| table.cells[row][0].metrics[metric].typical;
    let describe = |row: usize, metric: usize| {
        let bound =
            if table.cells[row][0].metrics[metric].is_lower_bound { "at least " } else { "" };
        Some(format!("{bound}{}", format_value(&table.metrics[metric], typical(row, metric)?)))
    };
    let peak = peak_row(table);
    let Some(value) = describe(peak, rate) else {
        return Headline::new(errors.unwrap_or("There are no values to compare.".into()));
    };
    let name = capitalize(&table.metrics[rate].name);
    let last = rows.iter().rposition(|row| row.position.is_some() && row.facet == rows[peak].facet);
    let verb = match rows.len() {
        1 => "is typically",
        // A higher load may give more.
        _ if last == Some(peak) => "reaches",
        _ => "peaks at",
    };
    let latency = describe(peak, 0)
        .filter(|_| rate > 0)
        .map(|value| format!(", with {} {value}", table.metrics[0].name));
    let mut headline =
        Headline::new(format!("{name} {verb} {value}{}{}.", at(peak), latency.unwrap_or_default()));
    if let Some(last) = last.filter(|last| *last != peak)
        && let Some(value) = describe(last, rate)
    {
        headline.reason = format!("It is {value}{}.", at(last));
    }
    headline.below(errors)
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

fn describe_empty_run(HeadlineInput { table, runs, names, .. }: HeadlineInput) -> Option<String> {
    let is_empty = |run: &&RunView| {
        run.total.issued == 0 && (run.total.completed == 0 || run.file.source.is_none())
    };
    let run = runs.iter().position(is_empty).filter(|_| table.grouping.is_by_single_run)?;
    Some(format!("“{}” has no requests to compare.", names[run]))
}

fn describe_failed_check(input: HeadlineInput, findings: &[JudgedMetric]) -> Option<String> {
    // A finding about errors says more than the checks that they have failed, unless only the check
    // names the operation.
    let of_errors = || {
        findings
            .iter()
            .map(|finding| &finding.estimate.metric)
            .filter(|metric| metric.counts_failures())
    };
    let names_errors = of_errors().next().is_some();
    let names_operation = of_errors().any(|metric| metric.operation().is_some());
    let is_news = |run: &RunView, check: &Check| match check.kind {
        _ if check.status != CheckStatus::Failed => false,
        CheckKind::Requests => !names_errors,
        CheckKind::Operations => !(names_operation || names_errors && run.total.successes() == 0),
        _ => true,
    };
    let failed = input.whole_runs.iter().zip(input.names).flat_map(|(run, name)| {
        let checks = run.file.checks.iter().filter(move |check| is_news(run, check));
        checks.map(|check| Check { variant: Some(name.clone()), ..check.clone() })
    });
    check_headline(&Vec::from_iter(failed))
}

/// The longest of single runs, unless the baseline had one too.
fn describe_outage(
    HeadlineInput { table, whole_runs, names, .. }: HeadlineInput,
) -> Option<String> {
    if !table.grouping.is_by_single_run || !whole_runs.first()?.outages.is_empty() {
        return None;
    }
    let outages =
        names.iter().zip(whole_runs).filter_map(|(name, run)| Some((name, longest_outage(run)?)));
    let (name, outage) = outages.max_by_key(|(_, outage)| outage.duration())?;
    let article = if outage.is_writes_only { "a" } else { "an" };
    Some(format!("“{name}” had {article} {} of {}.", outage.label(), outage.describe_duration()))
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
