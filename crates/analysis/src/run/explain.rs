//! Finds what the slow and the failed requests of a run have in common. The histograms say which
//! requests are slow, and the sample what they have. docs/reference/statistics.md has the rules.

pub mod attributes;
pub mod group_changes;
pub mod groups;
pub mod time_pattern;

use std::collections::BTreeMap;

use fwit_quantities::sample::Measure;
use fwit_run_file::explanation::{Attribute, Explanation, Explanations, Term, Test};
use fwit_run_file::format::RunFile;
use fwit_run_file::measurements::Measurements;
use fwit_run_file::sampled_requests::SampledRequest;
use fwit_stats::histogram::recorded_buckets;
use fwit_stats::slow_group::{MIN_SLOW_REQUESTS, SlowGroup, find_slow_group};

use self::attributes::{AttributeTable, list_attributes, meets};
use self::groups::{split_into_groups, weight_of, weighted_quantile};

/// A smaller difference may be the resolution of a clock, µs.
const MIN_EXCESS_US: u64 = 1_000;
/// Without a condition, a smaller one may be any machine's scheduling, µs.
const MIN_UNEXPLAINED_EXCESS_US: u64 = 20_000;

/// With fewer, half of them can't confirm a condition that every second request meets.
const FEW_REQUESTS: usize = 16;

/// `measured` has the file's histograms.
pub(super) fn explain_run(file: &RunFile, measured: &Measurements) -> Explanations {
    let mut by_op = BTreeMap::<&str, Vec<&SampledRequest>>::new();
    for request in &file.sample.requests {
        by_op.entry(&request.op).or_default().push(request);
    }
    let with_slow_group = by_op.iter().filter_map(|(op, requests)| {
        let histogram = measured.success_latency_histogram(Measure::Cluster, &|own, _| own == *op);
        let group = find_slow_group(&recorded_buckets(&histogram))?;
        Some((histogram.len() as f64 * group.share * group.median_us as f64, group, requests))
    });
    let mut by_time = Vec::from_iter(with_slow_group);
    by_time.sort_by(|a, b| b.0.total_cmp(&a.0));
    let errors_in = |requests: &[&SampledRequest]| {
        weight_of(requests.iter().copied().filter(|request| request.outcome.is_error()))
    };
    let with_most_errors = by_op.values().max_by(|a, b| errors_in(a).total_cmp(&errors_in(b)));
    Explanations {
        slow: by_time.iter().find_map(|(_, group, requests)| explain_slow(file, *group, requests)),
        failed: with_most_errors.and_then(|requests| explain_failed(file, requests)),
        compared: None,
    }
}

/// `None` if the slow requests are not slower by enough.
fn explain_slow(
    file: &RunFile,
    group: SlowGroup,
    requests: &[&SampledRequest],
) -> Option<(SlowGroup, Explanation)> {
    let excess_us =
        Some(group.median_us - group.median_of_others_us).filter(|us| *us >= MIN_EXCESS_US)?;
    let successes = Vec::from_iter(requests.iter().copied().filter(|it| it.outcome.is_success()));
    let is_slow = |request: &SampledRequest| request.took_us >= group.from_us;
    let mut explanation = explain(file, &successes, &is_slow, list_attributes(&successes))?;
    // A pause of the load generator makes all requests in flight slow.
    let [_, own_pause_us] = file.health.own_delay_us.unwrap_or_default();
    if explanation.condition.is_empty()
        && excess_us < MIN_UNEXPLAINED_EXCESS_US.saturating_add(own_pause_us.saturating_mul(2))
    {
        return None;
    }
    let matching =
        Vec::from_iter(successes.iter().copied().filter(|it| meets(it, &explanation.condition)));
    explanation.when = explanation.when.or_else(|| time_pattern::find_stalls(&matching, &is_slow));
    let slow = Vec::from_iter(matching.into_iter().filter(|request| is_slow(request)));
    explanation.server_us = find_server_timing(&slow, group.median_us);
    explanation.groups = split_into_groups(&successes, &explanation.condition);
    Some((group, explanation))
}

fn explain_failed(file: &RunFile, requests: &[&SampledRequest]) -> Option<Explanation> {
    let has_failed = |request: &SampledRequest| request.outcome.is_error();
    requests.iter().find(|request| has_failed(request))?;
    let mut attributes = list_attributes(requests);
    attributes.retain(|attribute| !describes_response(attribute));
    let mut explanation = explain(file, requests, &has_failed, attributes)?;
    // An error page lacks the headers of the application.
    let is_absence =
        |term: &Term| matches!(&term.test, Test::OneOf(values) if values.contains(&String::new()));
    if explanation.condition.iter().any(is_absence) {
        explanation.condition.clear();
    }
    Some(explanation)
}

/// An error has another status and another body because it is an error. HTTP's headers about the
/// body begin with `Content-`.
fn describes_response(attribute: &Attribute) -> bool {
    match attribute {
        Attribute::Status | Attribute::ReceivedBytes | Attribute::RespondingNode => true,
        Attribute::Label(name) => name.starts_with("content-"),
        _ => false,
    }
}

/// `None` if the sample has too few marked requests.
fn explain(
    file: &RunFile,
    requests: &[&SampledRequest],
    is_marked: &dyn Fn(&SampledRequest) -> bool,
    attributes: Vec<Attribute>,
) -> Option<Explanation> {
    let marked = Vec::from_iter(requests.iter().copied().filter(|request| is_marked(request)));
    let op = marked.get(MIN_SLOW_REQUESTS as usize - 1)?.op.to_string();
    let condition = AttributeTable::new(requests, attributes, is_marked).find_condition();
    let known =
        marked.iter().copied().filter(|request| attributes::is_known_for(request, &condition));
    Some(Explanation {
        op,
        share: weight_of(known.clone().filter(|it| meets(it, &condition))) / weight_of(known),
        when: time_pattern::find_period(file, requests, &marked),
        are_few: marked.len() < FEW_REQUESTS,
        is_approximate: requests.iter().any(|request| request.weight > 1.0),
        condition,
        ..Explanation::default()
    })
}

/// The shortest entry of `Server-Timing` that has half of the latency. A longer one contains it.
fn find_server_timing(slow: &[&SampledRequest], median_us: u64) -> Option<(String, u64)> {
    let median_of = |name: &str| {
        let us_of = |it: &SampledRequest| {
            it.server_us.iter().find(|own| *own.0 == *name).map_or(0, |own| own.1)
        };
        (name.to_owned(), weighted_quantile(slow, &us_of, 0.5))
    };
    let names = slow.iter().flat_map(|request| &request.server_us).map(|(name, _)| &**name);
    let medians = std::collections::BTreeSet::from_iter(names).into_iter().map(median_of);
    medians.filter(|(_, us)| *us >= median_us / 2).min_by_key(|(_, us)| *us)
}
