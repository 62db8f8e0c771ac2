//! The headline of two groups whose subject is an outage, or the passes of a flow.

use fwit_analysis::grouping::labels::capitalize_generated;
use fwit_analysis::judgement::comparison::ComparisonCell;
use fwit_analysis::judgement::sentence::{Headline, sentence_end};
use fwit_analysis::judgement::{
    Conclusion, Estimate, FaultFigure, JudgedMetric, Metric, Outcome, ResponseClass, Scope,
    Statistic, Subject, ValueLimit,
};
use fwit_analysis::run::view::RunView;
use fwit_quantities::sides::Sides;

use super::{ComparisonAnswer, ONLY_ROW};
use crate::comparison::change::{format_number, format_value};
use crate::comparison::input::HeadlineInput;
use crate::number_format::{format_percent, join_some_with_and};

const CANDIDATE: usize = 1;
const MAX_FURTHER_STEPS: usize = 3;

/// `None` for other subjects, and if the subject's own figures are unknown or have not changed.
pub(crate) fn subject_answer(input: HeadlineInput) -> Option<ComparisonAnswer> {
    let [cells] = &input.table.cells[..] else { return None };
    let [baseline, candidate] = &cells[..] else { return None };
    let cells = Sides::new(baseline, candidate);
    let (mut headline, findings) = match Subject::of(input.runs) {
        Subject::Outage => describe_outage(candidate)?,
        Subject::Passes(flow) => {
            let passes = Passes::new(input, &flow, cells);
            passes.describe_failures().or_else(|| passes.describe_time())?
        }
        Subject::ClientGroups | Subject::Operations => return None,
    };
    let name = capitalize_generated(&input.table.grouping.names[CANDIDATE]);
    headline.text = format!("{name}: {}{}", headline.text, sentence_end(findings.iter()));
    Some(ComparisonAnswer { findings, ..ComparisonAnswer::new(headline, ONLY_ROW, CANDIDATE) })
}

/// A headline without its name and its full stop, and the findings that it names.
type Clauses = (Headline, Vec<JudgedMetric>);

fn describe_outage(candidate: &ComparisonCell) -> Option<Clauses> {
    let outage = candidate.judged(&Metric::of_fault(FaultFigure::Outage))?;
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
    let mut findings = Vec::from_iter(outage.verdict.is_change().then(|| outage.clone()));
    // A tail of the whole run only says whether enough requests were sent during the outage.
    let conclusion = Conclusion::new(&[candidate.shown_judgement()]);
    let cost = conclusion.cost().filter(|it| {
        let metric = &it.estimate.metric;
        *it != outage && !metric.is_tail() && !metric.counts_failures()
    });
    // Which operations are in flight during a fault is chance.
    let mut responses = candidate.judgement.responses.iter();
    if let Some(other) = responses.find(|it| it.estimate.metric.operation().is_none()).or(cost) {
        let is_alike = outage.verdict.is_change()
            && other.estimate.looks_better() == outage.estimate.looks_better();
        text += &format!(", {} {}", if is_alike { "and" } else { "but" }, other.describe(""));
        findings.push(other.clone());
    }
    Some((Headline::new(text), findings))
}

struct Passes<'a> {
    flow: &'a str,
    /// The operations of its steps, each once.
    steps: Vec<&'a str>,
    cells: Sides<&'a ComparisonCell>,
    candidate_runs: Vec<&'a RunView>,
    /// The median, or the mean if a file has none.
    typical: Statistic,
}

impl<'a> Passes<'a> {
    fn new(
        input: HeadlineInput<'a>,
        flow: &'a str,
        cells: Sides<&'a ComparisonCell>,
    ) -> Passes<'a> {
        let members = &input.table.grouping.rows[ONLY_ROW].runs[CANDIDATE];
        let candidate_runs = Vec::from_iter(members.iter().map(|run| input.runs[*run]));
        let flows = candidate_runs.iter().flat_map(|run| &run.file.flows);
        let mut steps = Vec::new();
        for step in flows.filter(|own| own.name == flow).flat_map(|own| &own.steps) {
            // The latency of a try says nothing about the time of a step with `retry`.
            if !step.counts_each_try && !steps.contains(&step.op.as_str()) {
                steps.push(&step.op);
            }
        }
        Passes { flow, steps, cells, candidate_runs, typical: input.table.metrics[0].statistic }
    }

    fn time_of(&self, name: &str) -> Option<&'a JudgedMetric> {
        self.cells.candidate.judged(&Metric::new(self.typical, Scope::Operation(name.into())))
    }

    fn failed_shares(&self) -> Sides<f64> {
        self.cells.map(|cell| cell.failed_shares.get(self.flow).copied().unwrap_or_default())
    }

    /// `None` unless the share of failed requests has changed, and that of failed passes with it.
    fn describe_failures(&self) -> Option<Clauses> {
        let conclusion = Conclusion::new(&[self.cells.candidate.shown_judgement()]);
        let errors = conclusion.findings().next().filter(|it| {
            it.verdict.is_change()
                && it.estimate.metric.statistic == Statistic::Share(ResponseClass::Errors)
        })?;
        let shares = self.failed_shares();
        let metric =
            Metric::new(errors.estimate.metric.statistic, Scope::Operation(self.flow.into()));
        let passes =
            JudgedMetric { estimate: Estimate::new(metric, shares), verdict: errors.verdict };
        if (passes.estimate.ratio > 1.0) != (errors.estimate.ratio > 1.0)
            || shares.baseline == shares.candidate
        {
            return None;
        }
        let Sides { baseline: before, candidate: after } = shares.map(format_percent);
        let mut headline = Headline::new(format!("{after} of the passes fail instead of {before}"));
        let flows = self.candidate_runs.iter().flat_map(|run| &run.file.flows);
        let steps = flows.filter(|it| it.name == self.flow).flat_map(|flow| &flow.steps);
        let failing = steps.filter(|step| step.failed > 0);
        if let Some(step) = failing.clone().max_by_key(|step| step.failed) {
            let extent = if failing.clone().all(|it| it.op == step.op) { "All" } else { "Most" };
            headline.reason = format!("{extent} of them fail at “{}”.", step.op);
        }
        Some((headline, vec![passes]))
    }

    /// `None` unless a step or the whole pass has become faster or slower.
    fn describe_time(&self) -> Option<Clauses> {
        let judgement = &self.cells.candidate.judgement;
        let pass = self.time_of(self.flow).filter(|_| !judgement.work.has_rise())?;
        let steps =
            self.steps.iter().filter(|_| self.steps.len() > 1).filter_map(|op| self.time_of(op));
        let (changed, others): (Vec<_>, Vec<_>) = steps.partition(|step| step.verdict.is_change());
        let difference =
            |it: &&JudgedMetric| (it.estimate.values.candidate - it.estimate.values.baseline).abs();
        let step = changed.iter().copied().max_by(|a, b| difference(a).total_cmp(&difference(b)));

        let Estimate { metric, values, .. } = &pass.estimate;
        let has_others = self.candidate_runs.iter().any(|run| run.file.flows.len() > 1);
        let through =
            if has_others { format!(" through “{}”", self.flow) } else { String::new() };
        let takes = format!(
            "a pass{through} takes {} instead of {}",
            format_value(metric, values.candidate),
            format_number(metric, values.baseline)
        );
        let is = |step: &JudgedMetric| {
            format!("{} is {}", step.estimate.metric.subject(), step.describe_size("at least "))
        };
        let (text, findings) = match step {
            Some(step) if step.verdict.outcome() == pass.verdict.outcome() => {
                let link = if changed.len() == 1 { "so" } else { "and" };
                (format!("{}, {link} {takes}", is(step)), vec![step, pass])
            }
            Some(step) if pass.verdict.is_change() => {
                (format!("{}, but {takes}", is(step)), vec![step, pass])
            }
            None if pass.verdict.is_change() => (takes, vec![pass]),
            _ => return None,
        };

        let mut headline = Headline::new(text);
        let further =
            changed.iter().filter(|other| Some(**other) != step).map(|it| it.describe(""));
        let further = Vec::from_iter(further);
        if !further.is_empty() {
            headline.add_reason(Some(format!(
                "Also: {}.",
                join_some_with_and(&further, MAX_FURTHER_STEPS)
            )));
        } else if step.is_some() && others.iter().all(|it| it.verdict.is_comparable()) {
            headline.add_reason(Some("No other step has clearly changed.".into()));
        }
        let tails = judgement.metrics.iter().filter(|it| it.estimate.metric.is_tail());
        let mut costs = tails.filter(|it| it.verdict.outcome() == Outcome::Worse);
        let cost = costs.next().filter(|_| pass.verdict.outcome() == Outcome::Better);
        headline.text +=
            &cost.map(|cost| format!(", but {}", cost.describe(""))).unwrap_or_default();
        Some((headline, findings.into_iter().chain(cost).cloned().collect()))
    }
}
