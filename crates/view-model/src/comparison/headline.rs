//! The headline of a comparison: latency, throughput, and whatever makes them misleading.

use fwit_analysis::checks::CheckStatus;
use fwit_analysis::run::compare::RunComparison;
use fwit_analysis::run::view::{Percentile, RunView};
use fwit_quantities::ratio::{format_ratio_range, format_ratio_short};
use fwit_quantities::units::capitalize;

use super::change::Certainty;
use super::claims::{Claim, ClaimedMetric, LatencyScope, comparison_claims};
use super::differences::longest_outage;
use crate::number_format::{format_count_with_noun, format_percent};
use crate::page::view_state::percentile_label;
use crate::run::selection::selection_label;
use crate::run::stickiness::{
    describe_cause, describe_client_groups, dividing_kind, nothing_redirects,
};
use fwit_analysis::grouping::run_names::{capitalize_generated, without_repeat_number};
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
    let claims = comparison_claims(comparison, runs, whole_runs, percentile);
    let is_approximate =
        runs.iter().any(|run| run.total.latency(comparison.measure).is_approximate);
    let wording =
        ClaimWording { names: &names, percentile, mark: if is_approximate { "≈" } else { "" } };
    let text = match (runs, claims.as_slice()) {
        (_, [claim @ Claim::NoRequests(_)]) => wording.describe(claim),
        ([baseline, other], _) => format!(
            "{}: {}",
            describe_subject(names[1], baseline, other),
            wording.describe_changes(&claims)
        ),
        _ => wording.describe_ranking(&claims),
    };
    // People quote headlines, so they name the filter.
    let mut scope = Vec::from_iter((!selection.is_whole_run()).then(|| selection_label(selection)));
    scope.extend((percentile != Percentile::P50).then(|| percentile_label(percentile)));
    let scope = if scope.is_empty() { String::new() } else { format!(" ({})", scope.join(" · ")) };
    text + &scope + &describe_worst_problem(&names, whole_runs).unwrap_or_default()
}

/// The headline of two whole runs if the clients of one fall into latency groups or stickiness had
/// no effect, and the line below it.
pub fn latency_groups_headline(
    comparison: &RunComparison,
    runs: &[&RunView],
) -> Option<(String, String)> {
    let is_like_for_like = runs.len() == 2
        && comparison.work_differences[1] == Default::default()
        && !runs.iter().any(|run| has_failed_check(run));
    if is_like_for_like
        && runs[0].is_sticky() != runs[1].is_sticky()
        && runs.iter().all(|run| nothing_redirects(run))
    {
        let changes =
            comparison_headline(comparison, runs, runs, &RunSelection::default(), Percentile::P50);
        return Some(("Nothing redirected, so stickiness had no effect.".into(), changes + "."));
    }
    let (divided, kind) = runs
        .iter()
        .find_map(|run| Some((run, dividing_kind(run)?)))
        .filter(|_| is_like_for_like)?;
    let sentences = runs.iter().zip(&comparison.runs).map(|(run, header)| {
        Some(format!(
            "{}: {}",
            describe_subject(&header.label, run, run),
            describe_client_groups(run, kind)?
        ))
    });
    Some((
        sentences.collect::<Option<Vec<_>>>()?.join(". ") + " (means).",
        describe_cause(divided, kind).unwrap_or_default(),
    ))
}

fn describe_subject(name: &str, baseline: &RunView, other: &RunView) -> String {
    let mut subject = capitalize_generated(name);
    let [before, after] = [baseline, other].map(|run| run.file.concurrency.clients);
    if before != after && before.min(after) > 0 && !subject.contains("client") {
        subject += &format!(
            ", with {} instead of {before}",
            format_count_with_noun(after.into(), "client")
        );
    }
    subject
}

struct ClaimWording<'a> {
    names: &'a [&'a str],
    percentile: Percentile,
    /// Precedes each ratio.
    mark: &'static str,
}

impl ClaimWording<'_> {
    fn describe_changes(&self, claims: &[Claim]) -> String {
        let mut parts: Vec<String> = claims.iter().map(|claim| self.describe(claim)).collect();
        if parts.len() == 2
            && claims.iter().all(|claim| {
                matches!(claim, Claim::Change { certainty: Certainty::WithinNoise, .. })
            })
        {
            parts.push("both within noise".into());
        }
        parts.join(", ")
    }

    fn describe_ranking(&self, claims: &[Claim]) -> String {
        let mut text = String::new();
        for (index, claim) in claims.iter().enumerate() {
            text += &match claims[..index].last() {
                None => capitalize(&self.describe(claim)),
                Some(Claim::RankedRuns(2..)) => format!(", {}", self.describe(claim)),
                Some(_) => format!(". {}", capitalize(&self.describe(claim))),
            };
        }
        text
    }

    fn describe(&self, claim: &Claim) -> String {
        let ClaimWording { names, mark, .. } = self;
        let name = |run: &usize| format!("“{}”", without_repeat_number(names[*run]));
        match claim {
            Claim::NoRequests(run) => format!("“{}” has no requests to compare", names[*run]),
            Claim::Outcomes { run, shift } => {
                let op = shift.op.as_ref().map(|op| format!(" in “{op}”")).unwrap_or_default();
                let (class, [before, after]) =
                    (shift.class.label(), shift.shares.map(format_percent));
                if names.len() == 2 {
                    format!("{class} {before} → {after}{op}")
                } else {
                    format!("“{}” had {after} {class}{op}", names[*run])
                }
            }
            Claim::DifferentMix => "another mix of operations".into(),
            Claim::BrowserLimit(limit) => limit.description().into(),
            Claim::MoreOperations(count) => format!("{count} more in the table"),
            Claim::Change { metric, values: [before, after], .. } => {
                format!("{} {mark}{}", metric_name(metric), format_ratio_short(after / before))
            }
            Claim::NotComparable(metric) => format!("{} not comparable", metric_name(metric)),
            Claim::NotEnoughData => {
                format!("not enough data for {}", percentile_label(self.percentile))
            }
            Claim::RankedRuns(0 | 1) => {
                "there is no ranking, because too few runs are free of faults and errors".into()
            }
            Claim::RankedRuns(count) => {
                format!("of the {count} runs with the fewest faults and errors")
            }
            Claim::Best { metric, run, ratios } => {
                let change = ratios.map(|[low, high]| {
                    match format_ratio_short(low) == format_ratio_short(high) {
                        true => format!(" ({mark}{})", format_ratio_short(low)),
                        false => format!(" ({mark}{})", format_ratio_range(low, high)),
                    }
                });
                format!("{}: {}{}", superlative(metric), name(run), change.unwrap_or_default())
            }
            Claim::Tie { metric, runs } if runs.is_empty() => {
                format!("{}: no difference", metric_name(metric))
            }
            Claim::Tie { metric, runs } => format!(
                "{}: no difference between {}",
                superlative(metric),
                Vec::from_iter(runs.iter().map(name)).join(" and ")
            ),
            Claim::RepeatsOverlap(metric) => {
                format!("{}: unclear, because repeats overlap", superlative(metric))
            }
            Claim::BestHasMoreErrors { metric, run } => format!(
                "{}: unclear, because more requests of {} failed",
                superlative(metric),
                name(run)
            ),
        }
    }
}

pub(super) fn metric_name(metric: &ClaimedMetric) -> String {
    let latency = |scope: &LatencyScope| match scope {
        LatencyScope::All => "latency".into(),
        LatencyScope::Kind(kind) => format!("{} latency", kind.trim_end_matches('s')),
        LatencyScope::Operation(op) => format!("“{op}” latency"),
    };
    match metric {
        ClaimedMetric::Latency(scope) => latency(scope),
        ClaimedMetric::MeanLatency(scope) => format!("mean {}", latency(scope)),
        ClaimedMetric::Throughput => "throughput".into(),
        ClaimedMetric::Served => "served".into(),
        ClaimedMetric::ContactedFirst => "contacted first".into(),
    }
}

fn superlative(metric: &ClaimedMetric) -> String {
    match metric {
        ClaimedMetric::Latency(LatencyScope::Kind(kind)) => format!("fastest {kind}"),
        ClaimedMetric::Served | ClaimedMetric::ContactedFirst => {
            format!("most {}", metric_name(metric))
        }
        _ => format!(
            "{} {}",
            if metric.is_latency() { "lowest" } else { "highest" },
            metric_name(metric)
        ),
    }
}

fn has_failed_check(run: &RunView) -> bool {
    run.file.checks.iter().any(|check| check.status == CheckStatus::Failed)
}

/// A failed check, or else the longest outage, to append to the headline.
fn describe_worst_problem(names: &[&str], runs: &[&RunView]) -> Option<String> {
    let named = || names.iter().zip(runs);
    // The headline of two runs is about the second one.
    let describe = |name: &&str, verb: &str, noun: String| match names {
        [_, subject] if subject == name => format!(", and {noun}"),
        _ => format!(". “{name}” {verb} {noun}"),
    };
    let several =
        |count: usize| if runs.len() == 2 { "Both runs".into() } else { format!("{count} runs") };
    if let count @ 2.. = runs.iter().filter(|run| has_failed_check(run)).count() {
        return Some(format!(". {} have a failed check", several(count)));
    }
    if let Some((name, _)) = named().rfind(|(_, run)| has_failed_check(run)) {
        return Some(describe(name, "has", "a failed check".into()));
    }
    let outages = named().filter_map(|(name, run)| Some((name, longest_outage(run)?)));
    let (name, outage) = outages.clone().max_by_key(|(_, outage)| outage.duration())?;
    if let count @ 2.. = outages.count() {
        return Some(format!(
            ". {} had outages, of up to {}",
            several(count),
            outage.describe_duration()
        ));
    }
    let article = if outage.is_writes_only { "a" } else { "an" };
    Some(describe(
        name,
        "had",
        format!("{article} {} of {}", outage.label(), outage.describe_duration()),
    ))
}
