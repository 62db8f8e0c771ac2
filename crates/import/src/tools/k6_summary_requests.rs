//! Divides the requests of a k6 summary into operations, by the tags of its submetrics.

use std::collections::BTreeMap;

use fwit_run_file::format::UNEXPLAINED_K6_FAILURE;
use fwit_run_file::import_source::ReportedSummary;

use super::k6_metric::{K6Metric, K6MetricMap, MAX_COUNT, trend_to_summary};
use crate::draft::RunDraft;
use crate::request_classification::{UNNAMED_OPERATION, classify_failure, kind_from_op_name};
use crate::truncation::truncate_to_line;

/// Adds counts and latencies: of all requests, and of each name for which k6 has submetrics.
pub(super) fn add_request_metrics(draft: &mut RunDraft, metrics: &K6MetricMap, total: u64) {
    let failed = count_failed(metrics, "", total);
    if failed.is_none() {
        draft.warn("It does not say how many requests failed: none is counted as failed.");
    }
    let all = RequestCounts { total, failed: failed.unwrap_or_default() };
    let rest = add_tagged_requests(draft, metrics, all, failed == Some(0));
    let has_names = rest.total < total;
    if rest.total > 0 {
        let op = if has_names { "other requests" } else { UNNAMED_OPERATION };
        add_ok_and_failed_counts(draft, op, rest.total, rest.failed);
    }
    let Some(trend) = metrics.get("http_req_duration") else {
        draft.warn("It has no “http_req_duration”: latencies are not known.");
        return;
    };
    let whole = trend_to_summary(draft, trend, None, total);
    if !has_names {
        draft
            .reported_summaries
            .push(ReportedSummary { op: Some(UNNAMED_OPERATION.into()), ..whole.clone() });
    }
    draft.reported_summaries.push(whole);
    if all.failed > 0 {
        draft.warn(
            "It does not say why requests failed (refused, timed out, a bad status): all failures \
             count as network errors.",
        );
    }
    draft.warn("k6 counts each hop of a redirect as a request of its own.");
}

#[derive(Clone, Copy)]
struct RequestCounts {
    total: u64,
    failed: u64,
}

impl RequestCounts {
    /// `None` if `part` is empty, or can't be a part of these.
    fn without(self, part: RequestCounts) -> Option<RequestCounts> {
        let total = self.total.checked_sub(part.total)?;
        let failed = self.failed.checked_sub(part.failed)?;
        (part.total > 0 && failed <= total).then_some(RequestCounts { total, failed })
    }
}

/// Adds one operation for each value of the tag that groups the requests. Returns the other requests.
fn add_tagged_requests(
    draft: &mut RunDraft,
    metrics: &K6MetricMap,
    all: RequestCounts,
    has_no_failures: bool,
) -> RequestCounts {
    let grouping_key = choose_grouping_tag(metrics, all.total);
    let mut rest = all;
    let mut skipped_tags = Vec::new();
    for (tag, metric) in submetrics(metrics, "http_reqs").take(crate::draft::MAX_OPERATIONS) {
        let Some((key, value)) =
            parse_single_tag(tag).filter(|(key, _)| Some(*key) == grouping_key)
        else {
            continue;
        };
        let Some(total) = metric.first_count_named(&["count"]) else { continue };
        let Some(failed) = count_failed(metrics, tag, total).or(has_no_failures.then_some(0))
        else {
            skipped_tags.push(tag);
            continue;
        };
        let Some(smaller_rest) = rest.without(RequestCounts { total, failed }) else { continue };
        rest = smaller_rest;
        let name = if key == "name" { value.to_string() } else { format!("{key}:{value}") };
        let op = truncate_to_line(&name);
        add_ok_and_failed_counts(draft, &op, total, failed);
        if let Some(trend) = metrics.get(&tagged_name(metrics, "http_req_duration", tag)) {
            let summary = trend_to_summary(draft, trend, Some(op), total);
            draft.reported_summaries.push(summary);
        }
    }
    for (tag, _) in submetrics(metrics, "http_req_duration") {
        // k6 adds the tag `expected_response` itself.
        if parse_single_tag(tag)
            .is_some_and(|(key, _)| Some(key) != grouping_key && key != "expected_response")
        {
            skipped_tags.push(tag);
        }
    }
    if let Some(first) = skipped_tags.first() {
        draft.warn(format!(
            "Tags that were left out: {}, the first is {first}: the numbers of requests are missing. \
             k6 writes them where the script has thresholds on http_reqs{first} and \
             http_req_failed{first}.",
            skipped_tags.len()
        ));
    }
    rest
}

/// Some shapes of the file have a space after the tag's colon.
fn tagged_name(metrics: &K6MetricMap, name: &str, tag: &str) -> String {
    let plain = format!("{name}{tag}");
    if metrics.contains_key(&plain) { plain } else { format!("{name}{}", tag.replace(':', ": ")) }
}

/// Of the `total` requests with this tag, which may be empty.
fn count_failed(metrics: &K6MetricMap, tag: &str, total: u64) -> Option<u64> {
    let metric = metrics.get(&tagged_name(metrics, "http_req_failed", tag))?;
    if let Some(count) = metric.first_count_named(&["passes", "matches"]) {
        return Some(count.min(total));
    }
    let count = metric.first_value_named(&["rate", "value"])? * total as f64;
    (0.0..=MAX_COUNT).contains(&count).then_some((count.round() as u64).min(total))
}

fn add_ok_and_failed_counts(draft: &mut RunDraft, op: &str, count: u64, failed: u64) {
    let op_node = draft.op_node_index(op, kind_from_op_name(op), "");
    draft.add_requests(
        op_node,
        fwit_quantities::sample::RequestOutcome::Ok,
        count.saturating_sub(failed),
    );
    if failed > 0 {
        let outcome = classify_failure(0, "");
        draft.add_requests(op_node, outcome, failed);
        draft.add_error_details(op_node, outcome, UNEXPLAINED_K6_FAILURE, failed, None);
    }
}

/// The submetrics of a metric, by their tags: `{name:get}`.
fn submetrics<'m>(
    metrics: &'m K6MetricMap,
    parent: &'m str,
) -> impl Iterator<Item = (&'m str, &'m K6Metric)> {
    let from = metrics.range(format!("{parent}{{")..);
    from.map_while(move |(name, metric)| {
        Some((name.strip_prefix(parent).filter(|tag| tag.starts_with('{'))?, metric))
    })
}

/// The tag by which requests are separated into operations: `name`, otherwise the tag whose
/// submetrics cover the most requests without counting any twice.
fn choose_grouping_tag(metrics: &K6MetricMap, total: u64) -> Option<&str> {
    let mut sums: BTreeMap<&str, u64> = BTreeMap::new();
    for (tag, metric) in submetrics(metrics, "http_reqs") {
        if let (Some((key, _)), Some(count)) =
            (parse_single_tag(tag), metric.first_count_named(&["count"]))
        {
            let sum = sums.entry(key).or_default();
            *sum = sum.saturating_add(count);
        }
    }
    sums.retain(|_, sum| (1..=total).contains(sum));
    sums.into_iter().max_by_key(|(key, sum)| (*key == "name", *sum)).map(|(key, _)| key)
}

/// Splits `{name:get}` into `name` and `get`. `None` if there are several tags.
fn parse_single_tag(tag: &str) -> Option<(&str, &str)> {
    let inner = tag.strip_prefix('{')?.strip_suffix('}')?.trim();
    let (key, value) = inner.split_once(':')?;
    let key = key.trim();
    let value = value.trim().trim_matches('"');
    let is_single = !value.is_empty() && !value.contains(',') && !value.contains("://");
    (is_single && !key.is_empty()).then_some((key, value))
}
