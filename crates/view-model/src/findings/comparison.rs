//! Joins the ranked findings of a comparison with its caveats, so that each appears once.

use fwit_analysis::experiment::view::{ExperimentView, VariantView};
use fwit_analysis::judgement::caveat::Cause;
use fwit_analysis::judgement::{Conclusion, Reason};

use super::{Finding, Findings};
use crate::caveat::{Caveat, CaveatSet};
use crate::comparison::caveats::find_caveats;
use crate::comparison::finding::ComparisonFinding;
use crate::comparison::input::{HeadlineInput, ShownFigures};
use crate::comparison::ranking::steps::rank_trend;
use crate::comparison::ranking::{RankedFindings, rank_comparison};
use crate::library::trend::RunTrend;
use crate::run::read_routing::{StaleReads, rank_stale_reads};

pub(super) fn rank_runs(input: HeadlineInput<'_>, shown: ShownFigures) -> Findings<'_> {
    let mut caveats = find_caveats(input, shown);
    let ranked = rank_comparison(input, None, &caveats);
    // The runs of each level are its repeats.
    if ranked.focus.is_of_step {
        caveats.take(Cause::Unrepeated);
        caveats.take(Cause::SingleRuns);
    }
    if let Some(ComparisonFinding::Change { conclusion, .. }) = ranked.findings.first()
        && matches!(conclusion, Conclusion::NotComparable(Reason::Responses(_), _))
    {
        caveats.take(Cause::OtherResponses);
    }
    with_focus(ranked, caveats)
}

pub(super) fn rank_variants<'a>(
    input: HeadlineInput<'a>,
    view: &'a ExperimentView,
) -> Findings<'a> {
    let mut caveats = CaveatSet::from_iter(view.judged.all_caveats().map(Caveat::OfExperiment));
    let count = |it: &VariantView| Some((it.name.clone(), StaleReads::count_routed(&it.run)?));
    caveats.add(rank_stale_reads(view.variants.iter().filter_map(count)).map(Caveat::StaleReads));
    with_focus(rank_comparison(input, Some(view), &caveats), caveats)
}

pub(super) fn rank_series<'a>(trend: &RunTrend) -> Findings<'a> {
    let plans = trend.distinct_plan_count();
    let without_figures = trend.runs.len() - trend.measured_runs().count();
    let caveats = [
        (plans > 1).then_some(Caveat::SeveralPlans(plans)),
        (trend.without_time > 0).then_some(Caveat::WithoutStartTime(trend.without_time)),
        (without_figures > 0).then_some(Caveat::WithoutFigures(without_figures)),
        trend.runs.iter().any(|run| run.card.simulated).then_some(Caveat::SomeSimulated),
    ];
    combine(rank_trend(trend), caveats.into_iter().flatten().collect())
}

fn with_focus<'a>(ranked: RankedFindings<'a>, caveats: CaveatSet<'a>) -> Findings<'a> {
    let of_selection = (!ranked.is_of_check()).then_some(0);
    Findings { of_selection, focus: ranked.focus, ..combine(ranked.findings, caveats) }
}

pub(super) fn combine<'a>(
    findings: Vec<ComparisonFinding<'a>>,
    mut caveats: CaveatSet<'a>,
) -> Findings<'a> {
    let leading = findings.into_iter().filter_map(|finding| match finding {
        ComparisonFinding::Caveat(cause) => caveats.take(cause).map(Finding::Caveat),
        finding => Some(Finding::OfComparison(finding)),
    });
    Findings { leading: leading.collect(), caveats, ..Findings::default() }
}
