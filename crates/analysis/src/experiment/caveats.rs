//! Finds the caveats that concern all variants of an experiment.

use std::collections::BTreeSet;

use fwit_run_file::format::OutcomeCounts;
use fwit_stats::randomization::MIN_PAIRS_PER_ORDER;

use super::caveat::{EventCounts, ExperimentCaveat, PeriodCaveat};
use super::compare::VariantComparisons;
use super::format::{ExperimentFile, PeriodRecord};
use super::metrics::{OperationGroup, count_outcomes, primary_metrics};
use super::model::min_pairs_for_significance;
use super::outlier_detection::{find_carryover, find_outlying_periods};
use crate::judgement::Metric;
use crate::judgement::caveat::Cause;
use crate::judgement::file_caveat::FileCaveat;
use crate::judgement::health::{health_without_caveats, problems_beside_delays};
use crate::run::silent_nodes::SilentNodes;

pub(super) fn list_caveats(
    file: &ExperimentFile,
    compared: &VariantComparisons,
) -> Vec<ExperimentCaveat> {
    let mut caveats = Vec::from_iter(file.problem.clone().map(ExperimentCaveat::EndedEarly));
    if file.benchmark.is_some() {
        return caveats;
    }
    let work = || compared.judged.iter().map(|variant| &variant.shown.work);
    let has_seen_results = !file.extended.is_empty() || file.design.stop_when_decided.is_some();
    let is_one_plan = file.variants.windows(2).all(|pair| pair[0].changes == pair[1].changes);
    let reasons = file.periods.iter().filter_map(|it| exclusion_reason(file, compared, it));
    let (excluded, all) = (reasons.count(), file.periods.len());
    let found = [
        compared.has_different_clocks.then_some(ExperimentCaveat::DifferentClocks),
        work().any(|it| it.mix_differs).then_some(ExperimentCaveat::OtherMix),
        work().any(|it| it.browser_limit.is_some()).then_some(ExperimentCaveat::LimitedByBrowser),
        find_lack_of_pairs(file, compared),
        has_seen_results.then_some(ExperimentCaveat::AddedPairs),
        find_outlying_periods(file, compared),
        find_carryover(file, compared),
        find_errors(file),
        find_leader_changes(file),
        find_lost_events(file),
        find_missing_metrics(file, compared),
        (excluded > 0).then_some(ExperimentCaveat::ExcludedPeriods { excluded, all }),
        is_one_plan.then_some(ExperimentCaveat::SamePlan),
    ];
    caveats.extend(found.into_iter().flatten());
    let by_period = Vec::from_iter(file.periods.iter().map(caveats_of_period));
    for cause in BTreeSet::from_iter(by_period.iter().flatten().map(FileCaveat::cause)) {
        caveats.push(combine_periods(file, &by_period, cause));
    }
    caveats.sort_by_key(ExperimentCaveat::cause);
    caveats
}

fn find_lack_of_pairs(
    file: &ExperimentFile,
    compared: &VariantComparisons,
) -> Option<ExperimentCaveat> {
    let needed = min_pairs_for_significance(file.variants.len());
    if compared.pairs.len() < needed as usize {
        return file.ended.map(|_| ExperimentCaveat::FewPairs { needed });
    }
    let (variant, uneven) = (1..).zip(&compared.judged).find(|(_, judged)| {
        judged.orders.iter().any(|count| (*count as usize) < MIN_PAIRS_PER_ORDER)
    })?;
    Some(ExperimentCaveat::UnevenOrders { variant, orders: uneven.orders })
}

fn find_missing_metrics(
    file: &ExperimentFile,
    compared: &VariantComparisons,
) -> Option<ExperimentCaveat> {
    let periods = || compared.pairs.iter().flatten().map(|index| &compared.period_metrics[*index]);
    let metrics_where = |matches: &dyn Fn(&Metric) -> bool| {
        Vec::from_iter(primary_metrics(&file.margins).into_iter().filter(matches))
    };
    let listed =
        || compared.judged.iter().flat_map(|it| it.primaries.iter().chain(&it.exploratory));
    let missing = metrics_where(&|metric| {
        listed().all(|pooled| pooled.metric() != metric)
            && periods().any(|period| period.has_requests_for(metric))
            && periods().any(|period| period.value_of(metric).is_none())
    });
    let bounded =
        metrics_where(&|metric| periods().any(|period| period.has_only_lower_bound(metric)));
    let has_any = !missing.is_empty() || !bounded.is_empty();
    has_any.then_some(ExperimentCaveat::MissingMetrics { missing, bounded })
}

fn periods_of(file: &ExperimentFile, variant: usize) -> impl Iterator<Item = &PeriodRecord> {
    file.periods.iter().filter(move |period| period.variant as usize == variant)
}

/// `None` if no variant has a value.
fn by_variant<T>(file: &ExperimentFile, value_of: impl Fn(usize) -> Option<T>) -> Option<Vec<T>> {
    Some(Vec::from_iter((0..file.variants.len()).filter_map(value_of))).filter(|it| !it.is_empty())
}

fn caveats_of_period(PeriodRecord { run, .. }: &PeriodRecord) -> Vec<FileCaveat> {
    let mut caveats = FileCaveat::from_compared_run(run, &SilentNodes::find(run));
    // The verdicts already allow for the load generator's delays.
    let health = health_without_caveats(&run.health);
    let problems = Vec::from_iter(problems_beside_delays(&health).map(String::from));
    if !problems.is_empty() && !run.plan.is_simulated() {
        caveats.push(FileCaveat::TimingProblems(problems));
    }
    caveats
}

fn combine_periods(
    file: &ExperimentFile,
    by_period: &[Vec<FileCaveat>],
    cause: Cause,
) -> ExperimentCaveat {
    let found = Vec::from_iter(by_period.iter().map(|it| it.iter().find(|it| it.cause() == cause)));
    if let Some(Some(first)) = found.first()
        && found.iter().all(|other| *other == Some(first))
    {
        return ExperimentCaveat::InEachPeriod((*first).clone());
    }
    let example = |variant: usize| {
        let mut periods =
            file.periods.iter().zip(&found).filter(|(it, _)| it.variant as usize == variant);
        periods.find_map(|(period, caveat)| {
            Some(PeriodCaveat { variant, pair: period.pair, caveat: caveat.cloned()? })
        })
    };
    ExperimentCaveat::InSomePeriods(cause, by_variant(file, example).unwrap_or_default())
}

fn find_errors(file: &ExperimentFile) -> Option<ExperimentCaveat> {
    let share = |variant| {
        let total: OutcomeCounts = periods_of(file, variant)
            .map(|period| count_outcomes(&period.run, OperationGroup::All))
            .sum();
        (total.errors() > 0).then(|| (variant, total.error_share()))
    };
    by_variant(file, share).map(ExperimentCaveat::ErrorShares)
}

fn find_leader_changes(file: &ExperimentFile) -> Option<ExperimentCaveat> {
    let has_changed =
        |p: &&PeriodRecord| matches!(&p.leader, [Some(before), Some(after)] if before != after);
    let count = |variant| {
        let count = periods_of(file, variant).filter(has_changed).count() as u64;
        (count > 0).then_some((variant, count))
    };
    by_variant(file, count).map(ExperimentCaveat::LeaderChanges)
}

fn find_lost_events(file: &ExperimentFile) -> Option<ExperimentCaveat> {
    let count = |variant| {
        let all = periods_of(file, variant).map(|period| &period.run.subscribers);
        let active =
            Vec::from_iter(all.filter(|events| events.published > 0 && !events.list.is_empty()));
        let delivered =
            active.iter().map(|events| events.total_delivered()).fold(0, u64::saturating_add);
        let lost = active.iter().map(|events| events.total_lost()).fold(0, u64::saturating_add);
        (!active.is_empty()).then_some(EventCounts { variant, delivered, lost })
    };
    let is_lost = file.periods.iter().any(|period| period.run.subscribers.total_lost() > 0);
    by_variant(file, count).filter(|_| is_lost).map(ExperimentCaveat::LostEvents)
}

/// Why a period is excluded from the comparison: it is invalid itself, or its pair is unusable.
pub(super) fn exclusion_reason(
    file: &ExperimentFile,
    compared: &VariantComparisons,
    period: &PeriodRecord,
) -> Option<String> {
    let of_pair = |p: &&PeriodRecord| (p.pair, p.attempt) == (period.pair, period.attempt);
    let used =
        compared.pairs.iter().flatten().filter_map(|i| file.periods.get(*i)).any(|p| of_pair(&p));
    if used {
        return None;
    }
    let other = || file.periods.iter().filter(of_pair).find_map(|p| p.invalid.as_ref());
    Some(period.invalid.clone().unwrap_or_else(|| match other() {
        Some(_) => "the other period of its pair is excluded".into(),
        None => "its pair was not finished".into(),
    }))
}
