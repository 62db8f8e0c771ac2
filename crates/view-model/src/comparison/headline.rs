//! The headline of a comparison: latency, throughput, and whatever makes them misleading.

use fwit_analysis::checks::CheckStatus;
use fwit_analysis::run::columns::StatColumn;
use fwit_analysis::run::compare::{ComparedRunHeader, MetricAcrossRuns, RunComparison};
use fwit_analysis::run::view::{LatencySummary, Measure, Percentile, RunView};
use fwit_quantities::ratio::{format_ratio_range, format_ratio_short};
use fwit_quantities::units::capitalize;

use super::change::Certainty;
use super::differences::{NOTABLE_ERROR_SHARE, has_injected_fault, longest_outage};
use super::run_names::without_repeat_number;
use crate::number_format::{format_count_with_noun, format_percent};
use crate::page::view_state::{OPERATION_KINDS, percentile_label};
use crate::run::selection::selection_label;
use fwit_analysis::run::select::RunSelection;

/// `runs` are the parts of `whole_runs` that `selection` names, and `comparison` was computed from
/// them.
pub fn comparison_headline(
    comparison: &RunComparison,
    runs: &[&RunView],
    whole_runs: &[&RunView],
    selection: &RunSelection,
    percentile: Percentile,
) -> String {
    let names: Vec<&str> = comparison.runs.iter().map(|run| run.label.as_str()).collect();
    let is_empty = |run: &RunView| run.total.issued + run.total.completed == 0;
    let text = match names.iter().zip(runs).find(|(_, run)| is_empty(run)) {
        Some((name, _)) => format!("“{name}” has no requests to compare"),
        None if runs.len() == 2 => describe_second_run(comparison, runs, percentile),
        None => describe_best_runs(comparison, runs, whole_runs, percentile),
    };
    // People quote headlines, so they name the filter.
    let mut scope = Vec::from_iter((!selection.is_whole_run()).then(|| selection_label(selection)));
    scope.extend((percentile != Percentile::P50).then(|| percentile_label(percentile)));
    let scope = if scope.is_empty() { String::new() } else { format!(" ({})", scope.join(" · ")) };
    text + &scope + &describe_worst_problem(&names, whole_runs).unwrap_or_default()
}

fn describe_second_run(
    comparison: &RunComparison,
    runs: &[&RunView],
    percentile: Percentile,
) -> String {
    let ([baseline, other], [_, header]) = (runs, comparison.runs.as_slice()) else {
        return String::new();
    };
    let latency = latency_metric(comparison, None, percentile);
    let rate = find_metric(comparison, None, StatColumn::Rate);
    let by_kind = latencies_by_kind_us(runs, comparison.measure, percentile);
    let describe_kind = |(kind, us): &(&str, Vec<f64>)| {
        format!("{} latency {}", kind.trim_end_matches('s'), format_ratio_short(us[1] / us[0]))
    };
    let mut parts: Vec<String> = by_kind.iter().map(describe_kind).collect();
    parts.extend(by_kind.is_empty().then(|| describe_change("latency", latency, percentile)));
    parts.push(describe_change("throughput", rate, percentile));
    let [before, after] = [baseline, other].map(|run| run.total.error_share());
    if (after - before).abs() > NOTABLE_ERROR_SHARE || after > 10.0 * NOTABLE_ERROR_SHARE {
        parts.push(format!("errors {} → {}", format_percent(before), format_percent(after)));
    }
    let is_noise = |metric: Option<&MetricAcrossRuns>| {
        let change = metric.and_then(|metric| metric.changes.get(1)?.as_ref());
        change.is_some_and(|change| Certainty::of_change(change) == Certainty::WithinNoise)
    };
    if parts.len() == 2 && is_noise(latency) && is_noise(rate) {
        parts.push("both within noise".into());
    }

    // Capitalizing a name such as “etcd” or “v1.2” would change it.
    let first_word = header.label.split([' ', ',']).next().unwrap_or_default();
    let is_generated = ["sticky", "not", "no", "with", "run"].contains(&first_word);
    let mut subject = if is_generated { capitalize(&header.label) } else { header.label.clone() };
    let [before, after] = [baseline, other].map(|run| run.file.concurrency.clients);
    if before != after && before.min(after) > 0 && !subject.contains("client") {
        subject += &format!(
            ", with {} instead of {before}",
            format_count_with_noun(after.into(), "client")
        );
    }
    format!("{subject}: {}", parts.join(", "))
}

/// Names the best runs. Those with a fault, an outage, errors or a failed check are not ranked,
/// unless all have one.
fn describe_best_runs(
    comparison: &RunComparison,
    runs: &[&RunView],
    whole_runs: &[&RunView],
    percentile: Percentile,
) -> String {
    let has_problem = |run: &RunView| {
        has_injected_fault(run)
            || !run.outages.is_empty()
            || run.total.error_share() > 10.0 * NOTABLE_ERROR_SHARE
            || has_failed_check(run)
    };
    let all_have_problems = whole_runs.iter().all(|run| has_problem(run));
    let ranked_name = |(run, header): (&&RunView, &ComparedRunHeader)| {
        (all_have_problems || !has_problem(run)).then(|| header.label.clone())
    };
    let names: Vec<Option<String>> =
        whole_runs.iter().zip(&comparison.runs).map(ranked_name).collect();

    let mut metrics = Vec::new();
    for (kind, us) in latencies_by_kind_us(runs, comparison.measure, percentile) {
        metrics.push((format!("Fastest {kind}"), us.into_iter().map(Some).collect(), 1.0));
    }
    let latency = latency_metric(comparison, None, percentile).filter(|_| metrics.is_empty());
    metrics.extend(latency.map(|metric| ("Lowest latency".into(), metric.values.clone(), 1.0)));
    let rate = find_metric(comparison, None, StatColumn::Rate);
    metrics.extend(rate.map(|metric| ("Highest throughput".into(), metric.values.clone(), -1.0)));
    let describe = |(label, values, sign): &(String, Vec<Option<f64>>, f64)| {
        Some(format!("{label}: {}", describe_winner(&names, values, *sign)?))
    };
    let mut parts: Vec<String> = metrics.iter().filter_map(describe).collect();

    let ranked = names.iter().flatten().count();
    if let Some(first) = parts.first_mut().filter(|_| ranked < names.len()) {
        let ranked = format_count_with_noun(ranked as u64, "run");
        let (initial, rest) = first.split_at(1);
        *first =
            format!("Of the {ranked} without faults or errors, {}{rest}", initial.to_lowercase());
    }
    parts.join(". ")
}

/// The run with the lowest `sign * value`, and its change from the first run. Runs without a name
/// are not ranked. Repeats count as one, and win only if each of them beats all other runs.
fn describe_winner(names: &[Option<String>], values: &[Option<f64>], sign: f64) -> Option<String> {
    let ranked = names.iter().zip(values);
    let mut ranked: Vec<(&str, f64)> = ranked
        .filter_map(|(name, value)| Some((without_repeat_number(name.as_deref()?), (*value)?)))
        .collect();
    ranked.sort_by(|a, b| (sign * a.1).total_cmp(&(sign * b.1)));
    let (winner, best) = *ranked.first()?;
    let (leading, others) = ranked.split_at(ranked.iter().take_while(|r| r.0 == winner).count());
    if others.iter().any(|(name, _)| *name == winner) {
        return Some("unclear, because repeats overlap".into());
    }
    let worst = leading.last()?.1;
    let is_baseline = names.first()?.as_deref().map(without_repeat_number) == Some(winner);
    let change = values.first()?.filter(|_| !is_baseline).map(|baseline| {
        let [low, high] = [best.min(worst) / baseline, best.max(worst) / baseline];
        if format_ratio_short(low) == format_ratio_short(high) {
            format!(" ({})", format_ratio_short(low))
        } else {
            format!(" ({})", format_ratio_range(low, high))
        }
    });
    Some(format!("“{winner}”{}", change.unwrap_or_default()))
}

fn has_failed_check(run: &RunView) -> bool {
    run.file.checks.iter().any(|check| check.status == CheckStatus::Failed)
}

pub fn find_metric<'a>(
    comparison: &'a RunComparison,
    op: Option<&str>,
    column: StatColumn,
) -> Option<&'a MetricAcrossRuns> {
    comparison.metrics.iter().find(|metric| metric.op.as_deref() == op && metric.id == column.id())
}

/// The percentile, or the mean if a file of another tool has nothing else.
pub fn latency_metric<'a>(
    comparison: &'a RunComparison,
    op: Option<&str>,
    percentile: Percentile,
) -> Option<&'a MetricAcrossRuns> {
    let is_complete = |metric: &&MetricAcrossRuns| metric.values.iter().all(Option::is_some);
    let chosen = find_metric(comparison, op, StatColumn::Percentile(percentile));
    let mean =
        find_metric(comparison, op, StatColumn::Mean).filter(|_| percentile == Percentile::P50);
    chosen.filter(is_complete).or(mean.filter(is_complete)).or(chosen)
}

fn describe_change(
    label: &str,
    metric: Option<&MetricAcrossRuns>,
    percentile: Percentile,
) -> String {
    let ratio = metric.and_then(|metric| metric.changes.get(1)?.as_ref()?.ratio);
    match (ratio, metric) {
        (Some(ratio), Some(metric)) if metric.id == StatColumn::Mean.id() => {
            format!("mean {label} {}", format_ratio_short(ratio))
        }
        (Some(ratio), _) => format!("{label} {}", format_ratio_short(ratio)),
        (None, _) if label == "latency" => {
            format!("not enough data for {}", percentile_label(percentile))
        }
        (None, _) => format!("{label} not comparable"),
    }
}

/// Each run's latency of `reads` and of `writes`, µs. Empty unless all runs have both. They are
/// recorded separately only for the cluster latency.
pub fn latencies_by_kind_us(
    runs: &[&RunView],
    measure: Measure,
    percentile: Percentile,
) -> Vec<(&'static str, Vec<f64>)> {
    let exact_us = |summary: &LatencySummary| {
        let us = summary.percentile_us_if_enough_samples(percentile)?;
        (us > 0 && !summary.is_percentile_lower_bound(percentile)).then_some(us as f64)
    };
    let of_kind = |(kind, name)| {
        let us =
            |run: &&RunView| exact_us(&run.by_kind.iter().find(|(known, _)| *known == kind)?.1);
        Some((name, runs.iter().map(us).collect::<Option<_>>()?))
    };
    let both: Option<Vec<_>> = OPERATION_KINDS.into_iter().map(of_kind).collect();
    both.filter(|_| measure == Measure::Cluster).unwrap_or_default()
}

/// A failed check, or else the longest outage, to append to the headline.
fn describe_worst_problem(names: &[&str], runs: &[&RunView]) -> Option<String> {
    let named = || names.iter().zip(runs);
    // The headline of two runs is about the second one.
    let describe = |name: &&str, verb: &str, noun: String| match names {
        [_, subject] if subject == name => format!(", and {noun}"),
        _ => format!(". “{name}” {verb} {noun}"),
    };
    if let Some((name, _)) = named().rfind(|(_, run)| has_failed_check(run)) {
        return Some(describe(name, "has", "a failed check".into()));
    }
    let outages = named().filter_map(|(name, run)| Some((name, longest_outage(run)?)));
    let (name, outage) = outages.max_by_key(|(_, outage)| outage.duration())?;
    let article = if outage.is_writes_only { "a" } else { "an" };
    Some(describe(
        name,
        "had",
        format!("{article} {} of {}", outage.label(), outage.describe_duration()),
    ))
}
