//! The headline of any comparison: its first finding, and the others as the second line.

use fwit_analysis::experiment::OverallVerdict;
use fwit_analysis::experiment::view::ExperimentView;
use fwit_analysis::grouping::Grouping;
use fwit_analysis::judgement::caveat::{Cause, Caveats};
use fwit_analysis::judgement::sentence::Headline;
use fwit_analysis::judgement::series::JudgedStep;
use fwit_analysis::judgement::standings::Standings;
use fwit_analysis::judgement::{Conclusion, JudgedMetric, Reason};
use fwit_analysis::run::view::RunView;

use super::finding::Finding;
use super::input::HeadlineInput;
use super::ranking::steps::rank_trend;
use super::ranking::{RankedFindings, rank_findings, rank_listed};
use super::wording::{Names, describe_finding};
use crate::library::trend::{PlanChange, RunTrend};

#[derive(Debug)]
pub struct ComparisonAnswer {
    pub headline: Headline,
    /// The judged figures that the verdict names.
    pub findings: Vec<JudgedMetric>,
    /// Whether they are those of a step in a series.
    pub is_of_step: bool,
    /// Whether the headline is that of a check, which is about whole runs.
    pub is_of_check: bool,
    /// The cell of the table that the headline is about.
    pub row: usize,
    pub group: usize,
    /// One for each row. Empty unless more than two groups are ranked.
    pub standings: Vec<Standings>,
}

/// Removes from `caveats` what the headline says.
pub fn comparison_answer(input: HeadlineInput, caveats: &mut Caveats) -> ComparisonAnswer {
    let ranked = rank_findings(input, None, caveats);
    let answer = to_answer(input, &ranked, caveats);
    for finding in &ranked.findings {
        if let Finding::Caveat(cause) = finding
            && *cause != Cause::ClientDelay
        {
            caveats.remove(*cause);
        }
    }
    // The runs of each level are its repeats.
    if ranked.is_of_series {
        caveats.remove(Cause::Unrepeated);
        caveats.remove(Cause::SingleRuns);
    }
    if let Some(Finding::Change { conclusion, .. }) = ranked.findings.first()
        && matches!(conclusion, Conclusion::NotComparable(Reason::Responses(_), _))
    {
        caveats.remove(Cause::OtherResponses);
    }
    answer
}

/// The runs of `input` are the variants' periods together.
pub(crate) fn experiment_answer(input: HeadlineInput, view: &ExperimentView) -> ComparisonAnswer {
    to_answer(input, &rank_findings(input, Some(view), &view.caveats), &view.caveats)
}

/// For runs that form no groups.
pub(crate) fn list_headline(grouping: &Grouping, runs: &[&RunView]) -> Headline {
    let names = Names { grouping, runs: &grouping.run_names(runs), caveats: &Caveats::default() };
    to_headline(&rank_listed(grouping, runs), names)
}

/// For one experiment at each of these values.
pub fn headline_by_value(values: &[String], verdicts: &[OverallVerdict]) -> Headline {
    let grouping = &Grouping::of_single_runs(values.into());
    let names = Names { grouping, runs: values, caveats: &Caveats::default() };
    to_headline(&[Finding::VerdictsByValue(verdicts)], names)
}

pub fn trend_headline(trend: &RunTrend) -> Headline {
    let Headline { text, reason } = headline_without_groups(&rank_trend(trend));
    Headline { text: trend.labels.apply_to(&text), reason: trend.labels.apply_to(&reason) }
}

/// `run` names the first run at the new level, which `lasts` if the latest run still has it.
pub(crate) fn step_headline(
    step: &JudgedStep,
    run: String,
    lasts: bool,
    plan_change: Option<PlanChange>,
) -> Headline {
    let findings = [Finding::Step { step: step.clone(), run, lasts }].into_iter();
    headline_without_groups(&Vec::from_iter(findings.chain(plan_change.map(Finding::PlanChange))))
}

fn headline_without_groups(findings: &[Finding]) -> Headline {
    let grouping = &Grouping::of_single_runs(Vec::new());
    to_headline(findings, Names { grouping, runs: &[], caveats: &Caveats::default() })
}

fn to_answer(input: HeadlineInput, ranked: &RankedFindings, caveats: &Caveats) -> ComparisonAnswer {
    let names = Names { grouping: input.table.grouping, runs: input.names, caveats };
    ComparisonAnswer {
        headline: to_headline(&ranked.findings, names),
        findings: ranked.figures.clone(),
        is_of_step: ranked.is_of_series,
        is_of_check: matches!(ranked.findings.first(), Some(Finding::Check(_))),
        row: ranked.row,
        group: ranked.group,
        standings: ranked.standings.clone(),
    }
}

fn to_headline(findings: &[Finding], names: Names) -> Headline {
    let mut sentences = findings.iter().flat_map(|finding| describe_finding(finding, names));
    let mut headline = Headline::new(sentences.next().unwrap_or_default());
    sentences.for_each(|sentence| headline.add_reason(Some(sentence)));
    headline
}
