//! Joins the findings of a whole run, those of the reader's selection, and its caveats.

use fwit_analysis::judgement::single_run::large_client_delay;
use fwit_analysis::run::view::{Measure, Percentile, RunView};

use super::{Finding, Findings};
use crate::caveat::{Caveat, CaveatSet};
use crate::charts::time_series_measure;
use crate::run::browser::BrowserLimits;
use crate::run::caveats::{RunCaveat, find_own};
use crate::run::checks::CheckProblem;
use crate::run::finding::RunFinding;
use crate::run::lasting_change::{largest_lasting_change, latencies_of_phases, shown_fault};
use crate::run::ranking::{find_failed_check, problems_beside_verdict, rank_run_findings};

#[derive(Clone, Copy, Debug)]
pub struct FilteredRun<'a> {
    pub whole: &'a RunView,
    /// `None` if all of it is shown.
    pub selected: Option<&'a RunView>,
    pub is_of_one_node: bool,
    pub measure: Measure,
    pub percentile: Percentile,
    pub place: HeadlinePlace,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HeadlinePlace {
    /// Beside the caveats and the checks.
    Document,
    /// It has no room for the load generator's delay.
    List,
    /// Nothing beside it says that a check did not pass.
    Alone,
}

impl<'a> FilteredRun<'a> {
    pub fn whole(whole: &'a RunView) -> FilteredRun<'a> {
        FilteredRun {
            whole,
            selected: None,
            is_of_one_node: false,
            measure: Measure::Cluster,
            percentile: Percentile::P50,
            place: HeadlinePlace::Document,
        }
    }
}

/// The findings that share a line.
struct Line<'a> {
    run: &'a RunView,
    findings: Vec<RunFinding<'a>>,
    is_verdict: bool,
}

impl<'a> Line<'a> {
    fn new(run: &'a RunView, findings: impl IntoIterator<Item = RunFinding<'a>>) -> Line<'a> {
        Line { run, findings: Vec::from_iter(findings), is_verdict: false }
    }
}

pub(crate) fn rank(filtered: FilteredRun<'_>) -> Findings<'_> {
    /// The headline has room for so many.
    const LEADING_LINES: usize = 2;
    let FilteredRun { whole, measure, .. } = filtered;
    let mut lines = list_lines(filtered);
    let others = lines.split_off(lines.len().min(LEADING_LINES));

    let mut caveats = find_caveats_beside(whole, lines.iter().flat_map(|line| &line.findings));
    let findings = others.iter().flat_map(|line| &line.findings);
    let problems = Vec::from_iter(findings.filter_map(|finding| match finding {
        RunFinding::Problem(problem) => Some(*problem),
        _ => None,
    }));
    if !problems.is_empty() {
        caveats.add([Caveat::OfRun(whole, RunCaveat::OtherProblems(problems))]);
    }
    let clients = &filtered.selected.unwrap_or(whole).client_groups;
    let shows_groups = clients.is_known() && measure == Measure::Cluster;
    if whole.client_groups.has_groups() && !shows_groups && !filtered.is_of_one_node {
        caveats.add([Caveat::BlendedGroups]);
    }
    if clients.ignores_seconds() && clients.splits_medians() {
        caveats.add([Caveat::GroupsOfWholeRun]);
    }

    let mut findings = Findings { caveats, ..Findings::default() };
    for Line { run, findings: of_line, is_verdict } in lines {
        if is_verdict {
            findings.of_selection = Some(findings.leading.len());
        }
        findings.leading.extend(of_line.into_iter().map(|finding| Finding::OfRun(run, finding)));
    }
    findings
}

/// The most important first: a failed check, the verdict, problems, and the verdict's cause.
fn list_lines(filtered: FilteredRun<'_>) -> Vec<Line<'_>> {
    let FilteredRun { whole, measure, percentile, .. } = filtered;
    let (selected, is_whole) = (filtered.selected.unwrap_or(whole), filtered.selected.is_none());
    let mut lines = Vec::new();
    if let Some((failure, evidence)) = find_failed_check(whole) {
        lines.extend([Line::new(whole, [failure]), Line::new(whole, evidence)]);
    }
    // A search has its result only as a whole.
    if whole.file.capacity.is_some() && !is_whole {
        lines.push(Line::new(whole, rank_run_findings(whole, None).verdict));
    }
    let delay = large_client_delay(selected).filter(|_| filtered.place != HeadlinePlace::List);
    let ranked = rank_run_findings(selected, delay);
    let verdict = match ranked.verdict {
        _ if measure != Measure::Cluster && ranked.states_only_medians => {
            Some(RunFinding::MedianOf(measure))
        }
        // The problems of a whole run say more.
        None if is_whole => None,
        None if selected.total.issued == 0 => Some(RunFinding::NothingSent),
        None => Some(RunFinding::NothingSucceeded),
        verdict => verdict,
    };
    lines.push(Line { is_verdict: true, ..Line::new(selected, verdict) });
    let problems = problems_beside_verdict(whole).map(RunFinding::Problem);
    lines.extend(problems.map(|problem| Line::new(whole, [problem])));

    let lasting = selected.faults.get(shown_fault(whole, None)).and_then(|fault| {
        let metrics = latencies_of_phases(whole, measure, percentile);
        largest_lasting_change(fault, &metrics, time_series_measure(measure))
    });
    let causes = ranked.causes.into_iter().chain(lasting.map(RunFinding::LastingChange));
    lines.push(Line::new(selected, causes));
    lines.retain(|line| !line.findings.is_empty());
    let names_check = lines.first().is_some_and(|line| line.findings[0].is_failed_check());
    if filtered.place == HeadlinePlace::Alone
        && !names_check
        && let Some(problem) = CheckProblem::find(&whole.file.checks)
    {
        lines.insert(0, Line::new(whole, [RunFinding::Check(problem)]));
    }
    lines
}

/// The caveats of a finished run. They name the silent nodes that the `shown` findings leave out.
pub(crate) fn find_caveats_beside<'a: 'f, 'f>(
    run: &'a RunView,
    shown: impl Iterator<Item = &'f RunFinding<'a>>,
) -> CaveatSet<'a> {
    let (nodes, shown) = (&run.silent_nodes, Vec::from_iter(shown));
    let unresponsive = nodes.has_unresponsive()
        && !shown.iter().any(|it| matches!(it, RunFinding::UnresponsiveNodes));
    let lost = nodes.has_lost() && !shown.iter().any(|it| matches!(it, RunFinding::LostNodes));
    let mut caveats = find_caveats(run);
    if unresponsive || lost {
        caveats.add([Caveat::OfRun(run, RunCaveat::SilentNodes { unresponsive, lost })]);
    }
    caveats
}

pub(super) fn find_caveats(run: &RunView) -> CaveatSet<'_> {
    let own = find_own(run).into_iter().map(|caveat| Caveat::OfRun(run, caveat));
    own.chain(BrowserLimits::find(&[run]).map(Caveat::Browser)).collect()
}
