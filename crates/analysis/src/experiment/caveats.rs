//! The caveats that concern all variants of an experiment.

use std::collections::BTreeSet;

use fwit_run_file::format::OutcomeCounts;
use fwit_run_file::text_format::{
    format_count_with_noun, format_integer, format_percent, join_sentences, join_with_and,
};
use fwit_stats::randomization::MIN_PAIRS_PER_ORDER;

use super::compare::VariantComparisons;
use super::format::{ExperimentFile, PeriodRecord};
use super::metrics::{OperationGroup, count_outcomes, primary_metrics};
use super::model::min_pairs_for_significance;
use super::outlier_detection::{carryover_effect_note, outlier_period_note};
use crate::judgement::Metric;
use crate::judgement::caveat::{Cause, Caveats};
use crate::judgement::health::{describe_problems_beside_delays, health_without_caveats};
use crate::run::silent_nodes::SilentNodes;

pub(super) fn list_caveats(file: &ExperimentFile, compared: &VariantComparisons) -> Caveats {
    let mut caveats = Caveats::default();
    caveats.add(
        Cause::EndedEarly,
        file.problem
            .as_ref()
            .map(|reason| format!("It ended early: {}.", reason.trim_end_matches('.'))),
    );
    if file.benchmark.is_some() {
        return caveats;
    }
    if compared.has_different_clocks {
        let line = "The variants were not timed by the same clock, so response times are compared.";
        caveats.add(Cause::Clocks, line.to_string());
    }
    if compared.judged.iter().any(|variant| variant.shown.work.mix_differs) {
        caveats.add(Cause::Mix, "Only single operations are comparable.".to_string());
    }
    if compared.judged.iter().any(|variant| variant.shown.work.browser_limit.is_some()) {
        let line = "It leaves figures undecided. Use a lighter load, or “fwit serve --native”.";
        caveats.add(Cause::ClientDelay, line.to_string());
    }
    caveats.add(Cause::FewPairs, describe_lack_of_pairs(file, compared));
    if !file.extended.is_empty() || file.design.stop_when_decided.is_some() {
        let line =
            "Results were seen before the end, so verdicts use e-values, which need more pairs.";
        caveats.add(Cause::AddedPairs, line.to_string());
    }
    caveats.add(Cause::Outliers, outlier_period_note(file, compared));
    caveats.add(Cause::Carryover, carryover_effect_note(file, compared));
    let by_period = Vec::from_iter(file.periods.iter().map(caveats_of_period));
    for cause in BTreeSet::from_iter(by_period.iter().flat_map(Caveats::causes)) {
        caveats.add(cause, describe_warnings(file, &by_period, cause));
    }
    caveats.add(Cause::Errors, describe_errors(file));
    caveats.add(Cause::LeaderChanges, describe_leader_changes(file));
    caveats.add(Cause::Events, event_delivery_note(file));
    caveats.add(Cause::MissingValues, describe_missing_metrics(file, compared));
    let excluded =
        file.periods.iter().filter_map(|period| exclusion_reason(file, compared, period));
    if let count @ 1.. = excluded.count() {
        let line =
            format!("{count} of {} periods are excluded. Details lists why.", file.periods.len());
        caveats.add(Cause::ExcludedPeriods, line);
    }
    if file.variants.windows(2).all(|pair| pair[0].changes == pair[1].changes) {
        let line =
            "All variants run the same plan: this shows how much results vary without a change.";
        caveats.add(Cause::SamePlan, line.to_string());
    }
    caveats
}

fn describe_lack_of_pairs(file: &ExperimentFile, compared: &VariantComparisons) -> Option<String> {
    let needed = min_pairs_for_significance(file.variants.len());
    if compared.pairs.len() < needed as usize {
        return file
            .ended
            .map(|_| format!("No difference can be proven with fewer than {needed} pairs."));
    }
    let (baseline, others) = file.variants.split_first()?;
    let (variant, uneven) = others.iter().zip(&compared.judged).find(|(_, judged)| {
        judged.orders.iter().any(|count| (*count as usize) < MIN_PAIRS_PER_ORDER)
    })?;
    let [ab, ba] = uneven.orders;
    Some(format!(
        "{} ran first in {ab} pairs and {} in {ba}, which can't separate a difference from a drift. Add pairs.",
        baseline.name, variant.name
    ))
}

/// The primary metrics that a period lacks, or has only as a lower bound.
fn describe_missing_metrics(
    file: &ExperimentFile,
    compared: &VariantComparisons,
) -> Option<String> {
    let periods = || compared.pairs.iter().flatten().map(|index| &compared.period_metrics[*index]);
    let names_where = |matches: &dyn Fn(&Metric) -> bool| {
        let matching = primary_metrics(&file.margins).into_iter().filter(matches);
        let names = Vec::from_iter(matching.map(|metric| metric.name));
        (!names.is_empty()).then(|| names.join(", "))
    };
    let listed = || {
        compared
            .judged
            .iter()
            .flat_map(|variant| variant.primaries.iter().chain(&variant.exploratory))
    };
    let missing = names_where(&|metric| {
        listed().all(|pooled| pooled.metric() != metric)
            && periods().any(|period| period.has_requests_for(metric))
            && periods().any(|period| period.value_of(metric).is_none())
    });
    let bounded =
        names_where(&|metric| periods().any(|period| period.has_only_lower_bound(metric)));
    let lines = [
        missing.map(|names| format!("A period had too few successful requests for {names}.")),
        bounded.map(|names| {
            format!("Because of abandoned requests, {names} may be higher than shown.")
        }),
    ];
    join_sentences(lines.into_iter().flatten())
}

fn periods_of(file: &ExperimentFile, variant: usize) -> impl Iterator<Item = &PeriodRecord> {
    file.periods.iter().filter(move |period| period.variant as usize == variant)
}

fn caveats_of_period(period: &PeriodRecord) -> Caveats {
    let run = &period.run;
    let mut caveats = Caveats::from_compared_run(run, &SilentNodes::find(run));
    // The verdicts already allow for the load generator's delays.
    let problems = describe_problems_beside_delays(&health_without_caveats(&run.health));
    caveats.add(Cause::Timing, problems.filter(|_| !run.plan.is_simulated()));
    caveats
}

/// A warning's counts are those of its period, so the first of each variant serves as an example.
fn describe_warnings(file: &ExperimentFile, by_period: &[Caveats], cause: Cause) -> Option<String> {
    if by_period.windows(2).all(|pair| pair[0].line(cause) == pair[1].line(cause)) {
        return Some(format!("In each period: {}", by_period.first()?.line(cause)?));
    }
    let examples = file.variants.iter().enumerate().filter_map(|(index, variant)| {
        let periods = file.periods.iter().zip(by_period);
        let (pair, line) = periods
            .filter(|(period, _)| period.variant as usize == index)
            .find_map(|(period, caveats)| Some((period.pair, caveats.line(cause)?)))?;
        Some(format!("With {}, for example in pair {}: {line}", variant.name, pair + 1))
    });
    join_sentences(examples)
}

fn describe_errors(file: &ExperimentFile) -> Option<String> {
    let mut shares = Vec::new();
    for (index, variant) in file.variants.iter().enumerate() {
        let total: OutcomeCounts = periods_of(file, index)
            .map(|period| count_outcomes(&period.run, OperationGroup::All))
            .sum();
        if total.errors() > 0 {
            shares.push(format!("{} with {}", format_percent(total.error_share()), variant.name));
        }
    }
    (!shares.is_empty()).then(|| format!("Requests failed: {}.", shares.join(", ")))
}

fn describe_leader_changes(file: &ExperimentFile) -> Option<String> {
    let has_changed =
        |p: &&PeriodRecord| matches!(&p.leader, [Some(before), Some(after)] if before != after);
    let counts = file.variants.iter().enumerate().filter_map(|(index, variant)| {
        let count = periods_of(file, index).filter(has_changed).count() as u64;
        (count > 0)
            .then(|| format!("{} of {}", format_count_with_noun(count, "period"), variant.name))
    });
    let counts = Vec::from_iter(counts);
    (!counts.is_empty()).then(|| {
        format!("The results include that the leader changed in {}.", join_with_and(&counts))
    })
}

/// A note on the delivered and lost events of each variant, if any was lost.
fn event_delivery_note(file: &ExperimentFile) -> Option<String> {
    let mut parts = Vec::new();
    for (index, variant) in file.variants.iter().enumerate() {
        let all = periods_of(file, index).map(|period| &period.run.subscribers);
        let active =
            Vec::from_iter(all.filter(|events| events.published > 0 && !events.list.is_empty()));
        if active.is_empty() {
            continue;
        }
        let delivered =
            active.iter().map(|events| events.total_delivered()).fold(0, u64::saturating_add);
        let lost = active.iter().map(|events| events.total_lost()).fold(0, u64::saturating_add);
        parts.push(format!(
            "{} delivered and {} lost with {}",
            format_integer(delivered),
            format_integer(lost),
            variant.name
        ));
    }
    let is_lost = file.periods.iter().any(|period| period.run.subscribers.total_lost() > 0);
    (is_lost && !parts.is_empty()).then(|| format!("Events: {}.", parts.join("; ")))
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
