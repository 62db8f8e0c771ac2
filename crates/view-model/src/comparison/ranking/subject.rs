//! The findings of two groups whose subject is an outage, or the passes of a flow.

use fwit_analysis::judgement::comparison::ComparisonCell;
use fwit_analysis::judgement::{
    Conclusion, Estimate, FaultFigure, JudgedMetric, Metric, Outcome, ResponseClass, Scope,
    Statistic, Subject,
};
use fwit_analysis::run::view::RunView;
use fwit_quantities::sides::Sides;

use super::{CANDIDATE, ONLY_ROW, RankedFindings};
use crate::comparison::finding::{ComparisonFinding, PassTime};
use crate::comparison::input::HeadlineInput;

/// `None` for other subjects, and if the subject's own figures are unknown or have not changed.
pub(super) fn find(input: HeadlineInput<'_>) -> Option<RankedFindings<'_>> {
    let [cells] = &input.table.cells[..] else { return None };
    let [baseline, candidate] = &cells[..] else { return None };
    let (verdict, further) = match Subject::of(input.runs) {
        Subject::Outage => (find_outage_change(candidate)?, None),
        Subject::Passes(flow) => {
            let passes = Passes::new(input, flow, Sides::new(baseline, candidate));
            passes.find_failures().or_else(|| passes.find_change_of_time())?
        }
        Subject::ClientGroups | Subject::Operations => return None,
    };
    Some(RankedFindings::new(verdict, ONLY_ROW, CANDIDATE).with(further))
}

fn find_outage_change(candidate: &ComparisonCell) -> Option<ComparisonFinding<'_>> {
    let outage = candidate.judged(&Metric::of_fault(FaultFigure::Outage))?;
    // A tail of the whole run only says whether enough requests were sent during the outage.
    let cost = Conclusion::new(&[candidate.shown_judgement()]).cost().filter(|it| {
        let metric = &it.estimate.metric;
        *it != outage && !metric.is_tail() && !metric.counts_failures()
    });
    // Which operations are in flight during a fault is chance.
    let mut responses = candidate.judgement.responses.iter();
    let other = responses.find(|it| it.estimate.metric.operation().is_none()).or(cost);
    Some(ComparisonFinding::OutageChange { outage, other })
}

/// A verdict, and what the second line adds.
type VerdictAndDetail<'a> = (ComparisonFinding<'a>, Option<ComparisonFinding<'a>>);

struct Passes<'a> {
    flow: String,
    /// The operations of its steps, each once.
    steps: Vec<&'a str>,
    cells: Sides<&'a ComparisonCell>,
    candidate_runs: Vec<&'a RunView>,
    /// The median, or the mean if a file has none.
    typical: Statistic,
}

impl<'a> Passes<'a> {
    fn new(input: HeadlineInput<'a>, flow: String, cells: Sides<&'a ComparisonCell>) -> Passes<'a> {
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
        self.cells.map(|cell| cell.failed_shares.get(&self.flow).copied().unwrap_or_default())
    }

    /// `None` unless the share of failed requests has changed, and that of failed passes with it.
    fn find_failures(&self) -> Option<VerdictAndDetail<'a>> {
        let conclusion = Conclusion::new(&[self.cells.candidate.shown_judgement()]);
        let errors = conclusion.findings().next().filter(|it| {
            it.verdict.is_change()
                && it.estimate.metric.statistic == Statistic::Share(ResponseClass::Errors)
        })?;
        let shares = self.failed_shares();
        let metric =
            Metric::new(errors.estimate.metric.statistic, Scope::Operation(self.flow.clone()));
        let passes =
            JudgedMetric { estimate: Estimate::new(metric, shares), verdict: errors.verdict };
        if (passes.estimate.ratio > 1.0) != (errors.estimate.ratio > 1.0)
            || shares.baseline == shares.candidate
        {
            return None;
        }
        let flows = self.candidate_runs.iter().flat_map(|run| &run.file.flows);
        let steps = flows.filter(|it| it.name == self.flow).flat_map(|flow| &flow.steps);
        let mut failing = steps.filter(|step| step.failed > 0);
        let step = failing.clone().max_by_key(|step| step.failed).map(|step| {
            ComparisonFinding::FailingStep {
                op: &step.op,
                is_only: failing.all(|it| it.op == step.op),
            }
        });
        Some((ComparisonFinding::FailedPasses(passes), step))
    }

    /// `None` unless the whole pass has become faster or slower.
    fn find_change_of_time(&self) -> Option<VerdictAndDetail<'a>> {
        let judgement = &self.cells.candidate.judgement;
        let pass = self
            .time_of(&self.flow)
            .filter(|it| it.verdict.is_change() && !judgement.work.has_rise())?;
        let steps =
            self.steps.iter().filter(|_| self.steps.len() > 1).filter_map(|op| self.time_of(op));
        let (mut changed, others): (Vec<_>, Vec<_>) =
            steps.partition(|step| step.verdict.is_change());
        let difference =
            |it: &&JudgedMetric| (it.estimate.values.candidate - it.estimate.values.baseline).abs();
        let step = changed.iter().copied().max_by(|a, b| difference(a).total_cmp(&difference(b)));
        changed.retain(|other| Some(*other) != step);

        let mut tails = judgement.metrics.iter().filter(|it| it.estimate.metric.is_tail());
        let worse_tail = tails.find(|it| it.verdict.outcome() == Outcome::Worse);
        let time = PassTime {
            pass,
            step,
            is_only_changed_step: changed.is_empty(),
            has_other_flows: self.candidate_runs.iter().any(|run| run.file.flows.len() > 1),
            cost: worse_tail.filter(|_| pass.verdict.outcome() == Outcome::Better),
        };
        let are_others_known = step.is_some() && others.iter().all(|it| it.verdict.is_comparable());
        let further = match changed.is_empty() {
            true => are_others_known.then_some(ComparisonFinding::NoOtherStep),
            false => Some(ComparisonFinding::FurtherChanges(changed)),
        };
        Some((ComparisonFinding::PassTime(time), further))
    }
}
