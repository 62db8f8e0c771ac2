//! The headline of any comparison: its first finding, and the others as the second line.

use fwit_analysis::experiment::OverallVerdict;
use fwit_analysis::experiment::view::ExperimentView;
use fwit_analysis::grouping::Grouping;
use fwit_analysis::judgement::caveat::{Cause, Caveats};
use fwit_analysis::judgement::series::JudgedStep;
use fwit_analysis::judgement::standings::Standings;
use fwit_analysis::judgement::{Conclusion, JudgedMetric, Reason};
use fwit_analysis::run::view::RunView;

use super::finding::Finding;
use super::input::HeadlineInput;
use super::ranking::steps::rank_trend;
use super::ranking::{RankedFindings, rank_findings, rank_listed};
use super::wording::{Names, describe_finding};
use crate::headline::Headline;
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

/// Removes from `caveats` what the headline says. The page has the caveats beside the headline, so
/// that on repeats stands for “(unconfirmed)” there.
pub fn comparison_answer(
    input: HeadlineInput,
    caveats: &mut Caveats,
    is_for_page: bool,
) -> ComparisonAnswer {
    const ON_REPEATS: [Cause; 2] = [Cause::Unrepeated, Cause::SingleRuns];
    let ranked = rank_findings(input, None, caveats);
    // The runs of each level are its repeats.
    if ranked.is_of_series {
        ON_REPEATS.into_iter().for_each(|cause| caveats.remove(cause));
    }
    if let Some(Finding::Change { conclusion, .. }) = ranked.findings.first()
        && matches!(conclusion, Conclusion::NotComparable(Reason::Responses(_), _))
    {
        caveats.remove(Cause::OtherResponses);
    }
    let omits_mark = is_for_page && caveats.causes().any(|cause| ON_REPEATS.contains(&cause));
    to_answer(input, &ranked, caveats, omits_mark)
}

/// The same for an experiment. The runs of `input` are the variants' periods together.
pub(crate) fn experiment_answer(
    input: HeadlineInput,
    view: &ExperimentView,
    caveats: &mut Caveats,
) -> ComparisonAnswer {
    to_answer(input, &rank_findings(input, Some(view), caveats), caveats, false)
}

/// For runs that form no groups.
pub(crate) fn list_headline(grouping: &Grouping, runs: &[&RunView]) -> Headline {
    plain_headline(&rank_listed(grouping, runs), grouping, &grouping.run_names(runs))
}

/// For one experiment at each of these values.
pub fn headline_by_value(values: &[String], verdicts: &[OverallVerdict]) -> Headline {
    let grouping = &Grouping::of_single_runs(values.into());
    plain_headline(&[Finding::VerdictsByValue(verdicts)], grouping, values)
}

pub fn trend_headline(trend: &RunTrend) -> Headline {
    headline_without_groups(&rank_trend(trend)).map(|sentence| trend.labels.apply_to(sentence))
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
    plain_headline(findings, &Grouping::of_single_runs(Vec::new()), &[])
}

fn to_answer(
    input: HeadlineInput,
    ranked: &RankedFindings,
    caveats: &mut Caveats,
    omits_mark: bool,
) -> ComparisonAnswer {
    let names = Names { grouping: input.table.grouping, runs: input.names, caveats, omits_mark };
    let headline = to_headline(&ranked.findings, names);
    for finding in &ranked.findings {
        if let Finding::Caveat(cause) = finding {
            caveats.remove(*cause);
        }
    }
    ComparisonAnswer {
        headline,
        findings: ranked.figures.clone(),
        is_of_step: ranked.is_of_series,
        is_of_check: matches!(ranked.findings.first(), Some(Finding::Check(_))),
        row: ranked.row,
        group: ranked.group,
        standings: ranked.standings.clone(),
    }
}

fn to_headline(findings: &[Finding], names: Names) -> Headline {
    let sentences = findings.iter().filter_map(|finding| describe_finding(finding, names));
    let is_failure = findings.first().is_some_and(Finding::is_failed_check);
    Headline { is_failure, ..sentences.collect() }
}

/// For findings without a table, which have no caveats.
fn plain_headline(findings: &[Finding], grouping: &Grouping, runs: &[String]) -> Headline {
    to_headline(findings, Names { grouping, runs, caveats: &Caveats::default(), omits_mark: false })
}
