//! Words the findings of a comparison.

use fwit_analysis::experiment::OverallVerdict;
use fwit_analysis::grouping::ListReason;
use fwit_analysis::grouping::labels::capitalize_generated;
use fwit_analysis::judgement::series::{JudgedStep, MIN_SERIES_LENGTH};
use fwit_analysis::judgement::standings::Advantage;
use fwit_analysis::judgement::trade_off::{describe_clauses, plural_of};
use fwit_analysis::judgement::{
    Conclusion, Estimate, JudgedMetric, Metric, Outcome, Reason, ResponseClass, Scope, Statistic,
    ValueLimit,
};
use fwit_analysis::run::client_groups::format_medians_ms;
use fwit_plan::plan::routing::is_routing_label;
use fwit_quantities::sides::Sides;
use fwit_quantities::units::{capitalize, format_three_significant_digits};

use super::conclusion::{
    describe_conclusion, describe_open_figures, describe_scope, describe_too_few_pairs,
    describe_variant, mark_unconfirmed,
};
use super::{MISSING_LEADER_NOTE, Names};
use crate::comparison::change::{format_number, format_value};
use crate::comparison::changes::{SideEffect, describe_changes};
use crate::comparison::finding::{
    ChangeInRows, ComparisonFinding, Contrary, Extent, Level, PassTime, StaleShare, Winners,
};
use crate::library::trend::{PlanChange, summarize_changes};
use crate::number_format::{format_count_with_noun, format_percent, join_some_with_and};

const BASELINE: usize = 0;
const CANDIDATE: usize = 1;
/// Of groups, rows or steps in one sentence.
const MAX_NAMED: usize = 3;
const MAX_NAMED_OPERATIONS: usize = 4;

/// `None` if it adds nothing.
pub(super) fn describe(finding: &ComparisonFinding, names: Names) -> Option<String> {
    let of_candidate = |clauses: String| format!("{}: {clauses}.", names.capitalized(CANDIDATE));
    let sentence = match finding {
        ComparisonFinding::EndedEarly(problem) => condense_problem(problem),
        ComparisonFinding::EmptyRun { run } => {
            format!("“{}” has no requests to compare.", names.runs[*run])
        }
        ComparisonFinding::Check(problem) => problem.describe(),
        ComparisonFinding::Outage { run, outage, is_only } => {
            format!(
                "{}“{}” had {} of {}.",
                if *is_only { "Only " } else { "" },
                names.runs[*run],
                outage.label(),
                outage.describe_duration()
            )
        }
        ComparisonFinding::FailedChecks { failed, runs, in_latest } => {
            let runs = format_count_with_noun(*runs as u64, "run");
            match in_latest {
                true => format!("Failed: a check in {failed} of {runs}."),
                false => format!("A check failed in {failed} of {runs}, but not in the latest."),
            }
        }
        ComparisonFinding::RequestsFailed { row, share } => {
            format!("{} of the requests failed{}.", format_percent(*share), names.at_row(*row))
        }

        ComparisonFinding::Change { group, row, conclusion } => {
            names.describe_change(*group, *row, *conclusion)
        }
        ComparisonFinding::NoDifference(conclusion) => names.describe_no_difference(*conclusion),
        ComparisonFinding::NeverAtSameLoad { group } => {
            format!(
                "{} and {} were never measured at the same load.",
                names.capitalized(BASELINE),
                names.group(*group)
            )
        }
        ComparisonFinding::ChangeInSweep { group, change, contrary } => {
            names.describe_change_in_sweep(*group, change, contrary.as_ref())
        }
        ComparisonFinding::Best(winners) => names.describe_winners(winners),
        ComparisonFinding::NoneBest(advantages) => names.describe_none_best(advantages),
        ComparisonFinding::GroupsOfClients { group, trade_off } => {
            trade_off.describe(names.group(*group))
        }
        ComparisonFinding::OutageChange { outage, other } => {
            of_candidate(describe_outage_change(outage, *other))
        }
        ComparisonFinding::FailedPasses(passes) => {
            let Sides { baseline: before, candidate: after } =
                passes.estimate.values.map(format_percent);
            of_candidate(format!("{after} of the passes fail instead of {before}"))
        }
        ComparisonFinding::PassTime(time) => of_candidate(describe_pass_time(time)),
        ComparisonFinding::Step { step, run, lasts } => describe_step(step, run, *lasts),
        ComparisonFinding::LatestRunIsBack(metric, value) => {
            format!("The latest run is back: {} {}.", metric.name, format_value(metric, *value))
        }
        ComparisonFinding::NoStep { examined, runs } => describe_lack_of_steps(*examined, *runs),
        ComparisonFinding::HighestRate { group, rate } => {
            format!(
                "{} has the highest {}: {}.",
                names.group(*group),
                rate.metric.name,
                rate.describe()
            )
        }
        ComparisonFinding::Peak { rate, latency, may_rise } => {
            names.describe_peak(rate, latency.as_ref(), *may_rise)
        }
        ComparisonFinding::Range(ends) => {
            let [lowest, highest] =
                ends.each_ref().map(|it| format!("{} ({})", it.describe(), names.row(it.row)));
            format!("{} ranges from {lowest} to {highest}.", capitalize(&ends[0].metric.name))
        }
        ComparisonFinding::NoValues => "There are no values to compare.".into(),
        ComparisonFinding::Listed(reason) => describe_list(*reason, names.runs.len()),
        ComparisonFinding::TooFewPairs { finished, needed } => {
            describe_too_few_pairs(*finished, *needed)
        }
        ComparisonFinding::CandidateFails(detail) => {
            format!("{} is worse: {detail}.", names.group(CANDIDATE))
        }
        ComparisonFinding::UselessNumbers => {
            "Not checked: the numbers can't show a difference.".into()
        }
        ComparisonFinding::VerdictsByValue(verdicts) => describe_verdicts(names.runs, verdicts),

        ComparisonFinding::ReplacedRead(planned, sent) => {
            format!("The reads differ too: one side sent “{sent}” instead of “{planned}”.")
        }
        ComparisonFinding::RequestGroups(changes) => {
            super::explanation::describe_group_changes(changes)?
        }
        ComparisonFinding::OtherMix => "The mix of operations differs too.".into(),
        ComparisonFinding::SaturatedLeader { rate_per_s, is_routing_compared } => {
            let consequence = match is_routing_compared {
                true => "the fewer reads it serves, the shorter its queue",
                false => "more clients there only wait longer",
            };
            let rate = format_three_significant_digits(*rate_per_s);
            format!("The leader is saturated at {rate} requests/s, so {consequence}.")
        }
        ComparisonFinding::SlowClients(run, cause) => cause.describe(run),
        ComparisonFinding::PlanChange(PlanChange { changes, is_earlier }) => {
            let time = if *is_earlier { "before that" } else { "there" };
            format!("The plan changed {time} ({}).", summarize_changes(changes))
        }
        ComparisonFinding::LeaderNotAmongNodes => MISSING_LEADER_NOTE.into(),
        ComparisonFinding::NothingRedirected => {
            "Nothing redirected, so stickiness had no effect.".into()
        }
        ComparisonFinding::ClientGroups { group, is_of_one_repeat, figures } => {
            let scope = if *is_of_one_repeat { "one run of " } else { "" };
            format!("In {scope}“{}”, {}.", names.group(*group), figures.describe())
        }
        ComparisonFinding::FurtherClauses(clauses) => capitalize(&describe_clauses(clauses)) + ".",
        ComparisonFinding::NobodyIsFaster(scope) => {
            format!("More even, but no client's {} are faster.", plural_of(scope))
        }
        ComparisonFinding::AlsoInSweep(ChangeInRows { judged, extent }) => {
            let change = judged.describe(qualifier_of(extent));
            format!("Also: {change}{}.", names.describe_extent(extent))
        }
        ComparisonFinding::ChangesInRow { row, group, changes } => {
            let [baseline, name] = [BASELINE, *group].map(|group| names.group(group));
            format!("At {}, {name} against {baseline}: {}.", names.row(*row), list_changes(changes))
        }
        ComparisonFinding::WinnerVaries => "Elsewhere, the winner varies.".into(),
        ComparisonFinding::Tie => "There is no clear difference between the best.".into(),
        ComparisonFinding::Next(Advantage { over, cost, .. }) => {
            let name = names.group(*over);
            format!("The next {} {name}: {}.", is_or_are(name), describe_for_all_clients(cost))
        }
        ComparisonFinding::Worst { group, cost } => format!(
            "{} {} worse than {}: {}.",
            names.capitalized(*group),
            is_or_are(names.group(*group)),
            names.group(BASELINE),
            describe_for_all_clients(cost)
        ),
        ComparisonFinding::Advantage { advantage: Advantage { variant, over, cost }, stale } => {
            format!(
                "{} against {}: {}{}.",
                names.capitalized(*over),
                names.group(*variant),
                describe_for_all_clients(cost),
                stale
                    .map(|it| format!(", and {}", names.describe_stale(it, false)))
                    .unwrap_or_default()
            )
        }
        ComparisonFinding::WorseGroups { worse, compared } => {
            format!("{worse} of {compared} are worse than {}.", names.group(BASELINE))
        }
        ComparisonFinding::FailingStep { op, is_only } => {
            format!("{} of them fail at “{op}”.", if *is_only { "All" } else { "Most" })
        }
        ComparisonFinding::NoOtherStep => "No other step has clearly changed.".into(),
        ComparisonFinding::FurtherChanges(changes) => {
            let changes = Vec::from_iter(changes.iter().map(|judged| judged.describe("")));
            format!("Also: {}.", join_some_with_and(&changes, MAX_NAMED))
        }
        ComparisonFinding::FailingOperations(operations) => {
            let quoted = Vec::from_iter(operations.iter().map(|op| format!("“{op}”")));
            format!("Errors rose in {}.", join_some_with_and(&quoted, MAX_NAMED_OPERATIONS))
        }
        ComparisonFinding::OpenFigures(open) => describe_open_figures(open)?,
        ComparisonFinding::ChangesOfSetup(sides) => {
            describe_changes(sides, names.groups.len() > 2)?
        }
        ComparisonFinding::OtherLoad(SideEffect { dimension, values }) => {
            format!("Changed: {} {values}.", dimension.name)
        }
        ComparisonFinding::AtHighestLoad(rate) => {
            format!("It is {}{}.", rate.describe(), names.at_row(rate.row))
        }
        ComparisonFinding::BaselineFailed => {
            format!("Most requests failed in the baseline, {}.", names.group(BASELINE))
        }
        ComparisonFinding::FailedRuns(count) => format!("Most requests failed in {count} of them."),
        ComparisonFinding::SuggestedPattern(pattern) => {
            format!("To group them, try the pattern {pattern} (--pattern).")
        }
        // The caveat itself has taken its place.
        ComparisonFinding::Caveat(_) => return None,
    };
    Some(if names.omits_mark { sentence } else { mark_unconfirmed(sentence, &finding.claims()) })
}

impl<'a> Names<'a> {
    fn group(self, group: usize) -> &'a str {
        &self.groups[group]
    }

    fn capitalized(self, group: usize) -> String {
        capitalize_generated(self.group(group))
    }

    fn row(self, row: usize) -> &'a str {
        &self.rows[row].label
    }

    /// ` at 48 clients`. Empty for the only row.
    fn at_row(self, row: usize) -> String {
        if self.rows.len() > 1 { format!(" at {}", self.row(row)) } else { String::new() }
    }

    /// `at 3 clients and 12 clients`.
    fn list_rows(self, rows: &[usize]) -> String {
        let labels = Vec::from_iter(rows.iter().map(|row| self.row(*row)));
        format!("at {}", join_some_with_and(&labels, MAX_NAMED))
    }

    /// `throughout`, `from 12 clients on`, or `at 3 clients and 12 clients`. `rows` ascend.
    fn describe_rows(self, rows: &[usize]) -> String {
        let all = self.rows;
        let is_curve = all.iter().all(|row| row.position.is_some() && row.facet.is_empty());
        match *rows {
            _ if rows.len() == all.len() => "throughout".into(),
            [first, _, ..] if is_curve && first + rows.len() == all.len() => {
                format!("from {} on", self.row(first))
            }
            [_, .., last] if is_curve && last + 1 == rows.len() => {
                format!("up to {}", self.row(last))
            }
            _ => self.list_rows(rows),
        }
    }

    /// Follows a change, and begins with a space unless it is empty.
    fn describe_extent(self, extent: &Extent) -> String {
        match extent {
            Extent::OneRow(row) => row.map(|row| self.at_row(row)).unwrap_or_default(),
            Extent::AllRows => " throughout".into(),
            Extent::FromRow(row) => format!(" from {} on", self.row(*row)),
            Extent::FacetOfRow(row) => format!(" with {}", self.rows[*row].facet),
            Extent::Scattered(rows) => format!(" {}", self.list_rows(rows)),
        }
    }

    fn describe_change(self, group: usize, row: Option<usize>, conclusion: Conclusion) -> String {
        // That sentence has no name of its own.
        let is_nameless = matches!(conclusion, Conclusion::NotComparable(reason, _) if reason != Reason::Responses(ResponseClass::Errors));
        let place = match row {
            Some(row) => self.at_row(row),
            None if is_nameless && self.groups.len() > 2 => {
                format!(" for {}", self.group(group))
            }
            None => String::new(),
        };
        describe_conclusion(
            conclusion,
            Sides::new(BASELINE, group).map(|it| self.group(it)),
            &place,
        )
    }

    fn describe_no_difference(self, conclusion: Conclusion) -> String {
        let all = self.groups.len();
        match conclusion {
            Conclusion::Equivalent => format!("No relevant difference among all {all}."),
            Conclusion::PartlyEquivalent(judgement) => {
                format!("No relevant difference among all {all} {}.", describe_scope(judgement))
            }
            _ => format!("No clear difference among all {all}."),
        }
    }

    fn describe_change_in_sweep(
        self,
        group: usize,
        change: &ChangeInRows,
        contrary: Option<&Contrary>,
    ) -> String {
        let ChangeInRows { judged: first, extent } = change;
        let mut text = describe_variant(self.group(group), first, qualifier_of(extent));
        text += &self.describe_extent(extent);
        if let Some(Contrary { judged, is_in_other_rows }) = contrary {
            let metric = &judged.estimate.metric;
            let subject = if *metric == first.estimate.metric {
                String::new()
            } else {
                metric.subject() + " "
            };
            let place = if *is_in_other_rows { " elsewhere" } else { "" };
            text += &format!(", but {subject}{}{place}", judged.comparative());
        }
        text + "."
    }

    fn describe_winners(self, winners: &Winners) -> String {
        let Winners { groups, rows, is_trade_off, gains, behind, stale } = winners;
        let names = Vec::from_iter(groups.iter().map(|group| self.group(*group)));
        let verb = if let [name] = names[..] { is_or_are(name) } else { "are" };
        let best =
            capitalize_generated(&format!("{} {verb} best", join_some_with_and(&names, MAX_NAMED)));
        let mut text = match rows.as_ref().map(|rows| self.describe_rows(rows)) {
            Some(place) if *is_trade_off => format!("None is best in everything {place}"),
            Some(place) if groups.is_empty() => {
                format!("{}, there is no clear difference", capitalize(&place))
            }
            Some(place) => format!("{best} {place}"),
            None if gains.is_empty() => best,
            None => format!("{best}: {}", list_changes(gains)),
        };
        if let Some(stale) = stale {
            text += &format!(", but {}", self.describe_stale(*stale, groups.len() > 1));
        }
        if let Some((group, cost)) = behind {
            let name = self.group(*group);
            text +=
                &format!("; {name} {} behind: {}", is_or_are(name), describe_for_all_clients(cost));
        }
        text + "."
    }

    fn describe_stale(self, StaleShare { group, share }: StaleShare, names_group: bool) -> String {
        let owner = if names_group { format!(" of {}", self.group(group)) } else { String::new() };
        format!("{} of the reads{owner} are stale", format_percent(share))
    }

    fn describe_none_best(self, advantages: &[Advantage; 2]) -> String {
        let [first, second] = advantages.each_ref().map(|it| self.group(it.variant));
        let metrics = advantages.each_ref().map(|it| of_all_clients(&it.cost.estimate.metric));
        let [of_first, of_second] = match metrics[0] == metrics[1] {
            true => [format!("some clients' {}", metrics[0].subject()), "others".into()],
            false => metrics.map(|metric| metric.subject()),
        };
        format!(
            "None is best in everything: {first} leads in {of_first}, and {second} in {of_second}."
        )
    }

    fn describe_peak(self, rate: &Level, latency: Option<&Level>, may_rise: bool) -> String {
        let verb = match may_rise {
            _ if self.rows.len() == 1 => "is typically",
            true => "reaches",
            false => "peaks at",
        };
        let latency = latency.map(|it| format!(", with {} {}", it.metric.name, it.describe()));
        let (name, place) = (capitalize(&rate.metric.name), self.at_row(rate.row));
        format!("{name} {verb} {}{place}{}.", rate.describe(), latency.unwrap_or_default())
    }
}

impl Level<'_> {
    fn describe(&self) -> String {
        let [value] = self.values[..] else {
            return format!("{} ms", format_medians_ms(&self.values));
        };
        let bound = if self.is_lower_bound { "at least " } else { "" };
        format!("{bound}{}", format_value(self.metric, value))
    }
}

/// Precedes the size of a change. That is of one row, so it is an upper bound for several.
fn qualifier_of(extent: &Extent) -> &'static str {
    if matches!(extent, Extent::OneRow(_)) { "" } else { "up to " }
}

fn describe_outage_change(outage: &JudgedMetric, other: Option<&JudgedMetric>) -> String {
    let Estimate { metric, values, limits, .. } = &outage.estimate;
    let Sides { baseline: before, candidate: after } =
        values.zip(*limits).map(|(us, limit)| match limit {
            ValueLimit::Exact => format_value(metric, us),
            ValueLimit::AtLeast => format!("at least {}", format_value(metric, us)),
            ValueLimit::AtMost => "none".into(),
        });
    let mut text = match outage.verdict.is_change() {
        true if limits.candidate == ValueLimit::AtMost => format!("no outage instead of {before}"),
        true => format!("the outage lasts {after} instead of {before}"),
        false => format!("no clear change of the outage ({before} → {after})"),
    };
    if let Some(other) = other {
        let is_alike = outage.verdict.is_change()
            && other.estimate.looks_better() == outage.estimate.looks_better();
        text += &format!(", {} {}", if is_alike { "and" } else { "but" }, other.describe(""));
    }
    text
}

fn describe_pass_time(time: &PassTime) -> String {
    let Estimate { metric, values, .. } = &time.pass.estimate;
    let flow = metric.operation().filter(|_| time.has_other_flows);
    let marks = time.pass.estimate.are_rough.map(super::explanation::rough_mark);
    let (before, after) = (marks.baseline, marks.candidate);
    let mut text = format!(
        "a pass{} takes {after}{} instead of {before}{}",
        flow.map(|flow| format!(" through “{flow}”")).unwrap_or_default(),
        format_value(metric, values.candidate),
        format_number(metric, values.baseline)
    );
    if let Some(step) = time.step {
        let link = match step.verdict.outcome() == time.pass.verdict.outcome() {
            true if time.is_only_changed_step => "so",
            true => "and",
            false => "but",
        };
        text = format!(
            "{} is {}, {link} {text}",
            step.estimate.metric.subject(),
            step.describe_size("at least ")
        );
    }
    text + &time.cost.map(|cost| format!(", but {}", cost.describe(""))).unwrap_or_default()
}

/// `Since “night 10”: p50 40 % slower.`
fn describe_step(step: &JudgedStep, run_name: &str, lasts: bool) -> String {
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
    format!("{} “{run_name}”: {changes}.", if lasts { "Since" } else { "At" })
}

/// What was not examined is not called free of steps.
fn describe_lack_of_steps(examined: usize, all: usize) -> String {
    let runs = format_count_with_noun(all as u64, "run");
    match examined {
        0 => format!("Finding a step takes {MIN_SERIES_LENGTH} runs of one series."),
        _ if examined == all => format!("No step to a new level was found in {runs}."),
        _ => format!("No step was found in {examined} of {runs}; the others have other plans."),
    }
}

fn describe_list(reason: Option<ListReason>, count: usize) -> String {
    let reason = match reason {
        Some(ListReason::OneRun) => return "All files have the same run.".into(),
        Some(ListReason::DifferentLoads) => "have different loads",
        _ => "form no regular groups",
    };
    format!("These {count} runs {reason}, so they are listed and not ranked.")
}

/// The label of a routing may be a plural, such as “reads from followers”.
fn is_or_are(name: &str) -> &'static str {
    let is_plural =
        name.split(' ').take(2).any(|word| ["reads", "writes", "nodes"].contains(&word));
    if is_plural && is_routing_label(name) { "are" } else { "is" }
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
fn list_changes(changes: &[JudgedMetric]) -> String {
    let mut text = String::new();
    let mut previous: Option<&JudgedMetric> = None;
    for judged in changes {
        if let Some(previous) = previous {
            let is_contrary = previous.estimate.looks_better() != judged.estimate.looks_better();
            text += if is_contrary { ", but " } else { ", " };
        }
        text += &describe_for_all_clients(judged);
        previous = Some(judged);
    }
    text
}

/// Explains in one line why a build exited: `B has ended (exit status: 3): no such disk.` The
/// remaining lines of `problem` are the tail of the build's output.
fn condense_problem(problem: &str) -> String {
    let mut lines = problem.trim().lines();
    let first = lines.next().unwrap_or_default();
    match lines.next_back() {
        Some(last) => {
            let first_sentence = first.split(". ").next().unwrap_or(first);
            format!("{first_sentence}: {}.", last.trim().trim_end_matches('.'))
        }
        None => format!("{}.", first.trim_end_matches('.')),
    }
}

/// The most serious verdict, and where B is better in spite of it.
fn describe_verdicts(labels: &[String], verdicts: &[OverallVerdict]) -> String {
    let most_serious = verdicts.iter().copied().min().unwrap_or(OverallVerdict::NotChecked);
    let mut clauses = Vec::from_iter(describe_rows_with(most_serious, labels, verdicts));
    if most_serious != OverallVerdict::Better {
        clauses.extend(describe_rows_with(OverallVerdict::Better, labels, verdicts));
    }
    clauses.join(", but ") + "."
}

/// `B is worse at 2 of 3 values`. `None` if no row has this verdict.
fn describe_rows_with(
    verdict: OverallVerdict,
    labels: &[String],
    verdicts: &[OverallVerdict],
) -> Option<String> {
    let matching = labels.iter().zip(verdicts).filter(|(_, other)| **other == verdict);
    let matching = Vec::from_iter(matching.map(|(label, _)| label));
    let place = match matching.as_slice() {
        [] => return None,
        [label] => format!("at {label}"),
        all if all.len() == labels.len() => "throughout".into(),
        some => format!("at {} of {} values", some.len(), labels.len()),
    };
    let finding = match verdict {
        OverallVerdict::Mixed => "B is partly worse",
        OverallVerdict::Worse => "B is worse",
        OverallVerdict::NotChecked => "Not checked",
        OverallVerdict::Inconclusive => "Not decided",
        OverallVerdict::Better => "B is better",
        OverallVerdict::NoRelevantDifference => "No relevant difference",
    };
    Some(format!("{finding} {place}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn condenses_a_problem_to_one_line() {
        let text =
            "B has exited (exit status: 3). Its output is in /b.log, and ends with:\none\ntwo.";
        assert_eq!(condense_problem(text), "B has exited (exit status: 3): two.");
        let silent = "B has exited. It printed nothing.";
        assert_eq!(condense_problem(silent), silent);
    }
}
