//! Tells JMeter's requests from the transactions and sub-samples that repeat them.

use std::collections::{HashMap, HashSet};

use super::FileHeadSample;
use super::sample::JtlSample;

const MAX_LABELS: usize = 10_000;

/// Whether a sample is a sub-sample of another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SubSampleStatus {
    Yes,
    No,
    /// It is a sub-sample if it lies within its parent's time range, or if the times are unknown.
    IfWithinParent,
}

/// Detects sub-samples in a JMeter CSV. Newer versions write the redirect hops and embedded
/// resources of the page `Login` as `Login-0`, `Login-1` …
///
/// If such rows occur at the start of the file, their timestamps show whether they are sub-samples,
/// or requests whose names happen to end in a number. After that the label alone decides, because a
/// spreadsheet may have sorted the rows. If they first occur later, each row's timestamp decides.
pub(super) struct SubSampleDetector {
    labels: HashSet<String>,
    numbered: SubSampleStatus,
}

impl Default for SubSampleDetector {
    fn default() -> SubSampleDetector {
        SubSampleDetector { labels: HashSet::new(), numbered: SubSampleStatus::IfWithinParent }
    }
}

impl SubSampleDetector {
    /// `resolution_us`: the precision of the times.
    pub(super) fn from_head_samples(
        head_samples: &[FileHeadSample],
        resolution_us: i64,
    ) -> SubSampleDetector {
        let mut detector = SubSampleDetector::default();
        head_samples.iter().for_each(|sample| detector.record_label(&sample.label));
        let (mut inside, mut outside) = (0, 0);
        for (sample, at) in head_samples.iter().filter_map(|sample| Some((sample, sample.at_us?))) {
            let mut parents = head_samples.iter().filter(|other| {
                other.thread == sample.thread
                    && parent_labels(&sample.label).any(|l| l == other.label)
            });
            if detector.classify_label(&sample.label) == SubSampleStatus::No {
                continue;
            }
            let within = parents.any(|other| {
                let Some(other_at) = other.at_us else { return false };
                // `timeStamp` is the start or the end, depending on JMeter's settings.
                let late = at - other_at;
                let slack_us = other.took_us - sample.took_us + 2 * resolution_us;
                (0..=slack_us).contains(&late) || (0..=slack_us).contains(&-late)
            });
            if within { inside += 1 } else { outside += 1 }
        }
        detector.numbered = match (inside, outside) {
            (0, 0) => SubSampleStatus::IfWithinParent,
            _ if outside > inside => SubSampleStatus::No,
            _ => SubSampleStatus::Yes,
        };
        detector
    }

    pub(super) fn record_label(&mut self, label: &str) {
        if self.labels.len() < MAX_LABELS && !self.labels.contains(label) {
            self.labels.insert(label.to_string());
        }
    }

    /// Whether samples with this label are sub-samples.
    pub(super) fn classify_label(&self, label: &str) -> SubSampleStatus {
        let numbered = parent_labels(label).any(|parent| self.labels.contains(parent));
        if numbered { self.numbered } else { SubSampleStatus::No }
    }
}

/// `Login-0` and `Login` for `Login-0-1`.
fn parent_labels(label: &str) -> impl Iterator<Item = &str> {
    std::iter::successors(Some(label), |label| {
        let (parent, number) = label.rsplit_once('-')?;
        let numbered = !number.is_empty() && number.bytes().all(|b| b.is_ascii_digit());
        numbered.then_some(parent)
    })
    .skip(1)
}

const TRANSACTION_MESSAGE_PREFIX: &str = "Number of samples in transaction";

/// Detects JMeter's transaction controllers. A controller's row follows the rows of its samples,
/// which may themselves be transactions. With “generate parent sample”, a CSV has only the
/// controller's row.
///
/// Whether a file contains a controller's samples is determined per label from the start of the
/// file. For labels that first occur later, it is decided row by row in `jmeter.rs`, which also has
/// the tests.
#[derive(Default)]
pub(super) struct TransactionDetector {
    /// Their labels, if the file lacks the messages that show them.
    labels: HashSet<String>,
    /// Whether the file has their samples, by label.
    has_samples_by_label: HashMap<String, bool>,
}

/// Whether a row is marked as a transaction: by its message or, if the file has no messages, by an
/// empty data type and the URL `null`.
pub(super) fn has_transaction_marker(row: &JtlSample) -> bool {
    row.message.starts_with(TRANSACTION_MESSAGE_PREFIX)
        || (row.message.is_empty() && row.data_type.is_empty() && row.url == "null")
}

/// Number of samples of a transaction, if its message says it.
pub(super) fn transaction_sample_count(row: &JtlSample) -> Option<usize> {
    let rest = row.message.strip_prefix(TRANSACTION_MESSAGE_PREFIX)?.trim_start_matches([' ', ':']);
    rest.split(',').next()?.trim().parse().ok()
}

impl TransactionDetector {
    /// `bytes` has the size of each row's response, 0 if unknown.
    pub(super) fn from_byte_counts(rows: &[JtlSample], bytes: &[u64]) -> TransactionDetector {
        TransactionDetector {
            labels: infer_transactions_from_bytes(rows, bytes),
            has_samples_by_label: HashMap::new(),
        }
    }

    pub(super) fn is_transaction(&self, row: &JtlSample) -> bool {
        has_transaction_marker(row) || self.labels.contains(&row.label)
    }

    /// Whether the file has the samples of transactions with this label; `None` if that is not
    /// known.
    pub(super) fn has_child_samples_in_file(&self, label: &str) -> Option<bool> {
        self.has_samples_by_label.get(label).copied()
    }

    /// Determines which transactions have their samples in the file, in any row order.
    /// `resolution_us` is the resolution of the timestamps.
    pub(super) fn detect_child_samples(
        &mut self,
        head_samples: &[FileHeadSample],
        resolution_us: i64,
    ) {
        let mut threads: HashMap<&str, Vec<&FileHeadSample>> = HashMap::new();
        for row in head_samples.iter().filter(|row| row.at_us.is_some()) {
            threads.entry(&row.thread).or_default().push(row);
        }
        let mut counts: HashMap<&str, (usize, usize)> = HashMap::new();
        for rows in threads.into_values() {
            let spans = sorted_spans(rows, resolution_us);
            for (i, span) in spans.iter().enumerate().filter(|(_, span)| span.row.is_transaction) {
                let (with, all) = counts.entry(&span.row.label).or_default();
                *with += usize::from(
                    duration_matches_sum_of_requests(span, &spans, resolution_us)
                        || contains_other_row(i, span, &spans),
                );
                *all += 1;
            }
        }
        // Without the pauses, the times show only some of the samples.
        let have = counts.into_iter().map(|(label, (with, all))| (label.into(), with * 10 >= all));
        self.has_samples_by_label = have.collect();
    }
}

/// The labels of rows whose byte count always equals the sum of two or more preceding rows of their
/// thread. `bytes` has the count of each row, 0 if unknown.
fn infer_transactions_from_bytes(rows: &[JtlSample], bytes: &[u64]) -> HashSet<String> {
    let mut found: HashMap<&str, bool> = HashMap::new();
    let mut threads: HashMap<&str, Vec<u64>> = HashMap::new();
    for row in rows.iter().filter(|row| row.message.is_empty() && row.data_type.is_empty()) {
        found.entry(&row.label).or_insert(true);
    }
    for (row, &bytes) in rows.iter().zip(bytes) {
        let before = threads.entry(&row.thread).or_default();
        let mut sum = 0_u64;
        let sums = before.iter().rev().map(|bytes| {
            sum = sum.saturating_add(*bytes);
            sum
        });
        let parts = sums.take_while(|sum| *sum <= bytes).collect::<Vec<_>>();
        let is_sum = parts.len() > 1 && parts.last() == Some(&bytes) && bytes > 0;
        if let Some(always) = found.get_mut(&*row.label) {
            *always &= is_sum;
        }
        // The transaction may itself be in another.
        let inside = if is_sum { parts.len() } else { 0 };
        before.truncate(before.len() - inside);
        before.push(bytes);
    }
    let found = found.into_iter().filter(|(_, always)| *always);
    found.map(|(label, _)| label.to_string()).collect()
}

/// When a row of a thread began and ended, µs.
struct SampleSpan<'r> {
    from: i64,
    to: i64,
    row: &'r FileHeadSample,
}

/// The rows of a thread, sorted by their start. `timeStamp` is the start or the end, depending on
/// JMeter's settings: with the right one, requests don't overlap.
fn sorted_spans(mut rows: Vec<&FileHeadSample>, resolution_us: i64) -> Vec<SampleSpan<'_>> {
    rows.sort_by_key(|row| row.at_us);
    let requests: Vec<&FileHeadSample> =
        rows.iter().copied().filter(|row| !row.is_transaction).collect();
    let Overlaps { as_starts, as_ends } =
        match count_overlaps_per_timestamp_meaning(&requests, resolution_us) {
            Overlaps { as_starts: 0, as_ends: 0 } => {
                count_overlaps_per_timestamp_meaning(&rows, resolution_us)
            }
            counts => counts,
        };
    let span = |row: &'_ FileHeadSample| {
        let length = row.took_us.saturating_add(row.idle_us);
        let at = row.at_us.unwrap_or_default();
        let from = if as_starts > as_ends { at.saturating_sub(length) } else { at };
        (from, from.saturating_add(length))
    };
    let mut spans: Vec<SampleSpan<'_>> = rows
        .into_iter()
        .map(|row| {
            let (from, to) = span(row);
            SampleSpan { from, to, row }
        })
        .collect();
    spans.sort_by_key(|span| span.from);
    spans
}

/// Number of overlapping rows if the timestamps are start times, and if they are end times.
#[derive(Default)]
struct Overlaps {
    as_starts: usize,
    as_ends: usize,
}

fn count_overlaps_per_timestamp_meaning(rows: &[&FileHeadSample], resolution_us: i64) -> Overlaps {
    rows.windows(2).fold(Overlaps::default(), |Overlaps { as_starts, as_ends }, pair| {
        let [before, after] = [pair[0], pair[1]].map(|row| row.at_us.unwrap_or_default());
        let gap_us = after.saturating_sub(before).saturating_add(2 * resolution_us);
        let is_over = |row: &FileHeadSample| usize::from(gap_us < row.took_us);
        Overlaps { as_starts: as_starts + is_over(pair[0]), as_ends: as_ends + is_over(pair[1]) }
    })
}

/// Whether a transaction took as long as the requests after its start together.
fn duration_matches_sum_of_requests(
    transaction: &SampleSpan<'_>,
    spans: &[SampleSpan<'_>],
    resolution_us: i64,
) -> bool {
    let count = transaction.row.samples;
    let from = transaction.from.saturating_sub(resolution_us);
    let requests = spans.iter().filter(|span| !span.row.is_transaction && span.from >= from);
    let took: Vec<i64> = requests.take(count).map(|span| span.row.took_us).collect();
    let sum = took.iter().fold(0, |sum: i64, us| sum.saturating_add(*us));
    let tolerance_us = resolution_us.saturating_mul(took.len() as i64 + 1);
    count > 0
        && took.len() == count
        && sum.abs_diff(transaction.row.took_us) <= tolerance_us.unsigned_abs()
}

/// Whether a row lies in a transaction. Of two transactions with the same times, the one that was
/// written first lies in the other.
fn contains_other_row(
    outer_index: usize,
    outer: &SampleSpan<'_>,
    spans: &[SampleSpan<'_>],
) -> bool {
    spans.iter().enumerate().any(|(i, inner)| {
        // A row without a duration at the very start may also precede it.
        let overlaps = outer.from < inner.to && inner.from < outer.to;
        let is_within = overlaps && outer.from <= inner.from && inner.to <= outer.to;
        let is_same = (inner.from, inner.to) == (outer.from, outer.to);
        i != outer_index && is_within && (i < outer_index || !is_same || !inner.row.is_transaction)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn build_head_samples(rows: &[(&str, &str, i64, i64)]) -> Vec<FileHeadSample> {
        let sample = |&(thread, label, at, took): &(&str, &str, i64, i64)| FileHeadSample {
            thread: thread.into(),
            label: label.into(),
            at_us: (at >= 0).then_some(at * 1_000),
            took_us: took * 1_000,
            idle_us: 0,
            is_transaction: false,
            samples: 0,
        };
        rows.iter().map(sample).collect()
    }

    #[test]
    fn labels_decide_unless_timestamps_contradict() {
        let login = [("1", "Login", 0, 300), ("1", "Login-0", 0, 100), ("1", "Login-1", 100, 200)];
        let ends = login.map(|(thread, label, at, took)| (thread, label, at + took, took));
        let mut sorted = login;
        sorted.reverse();
        let rounded = login.map(|(thread, label, _, took)| (thread, label, -1, took));
        for (rows, part) in [
            (login, SubSampleStatus::Yes),
            (ends, SubSampleStatus::Yes),
            (sorted, SubSampleStatus::Yes),
            (rounded, SubSampleStatus::IfWithinParent),
        ] {
            let detector = SubSampleDetector::from_head_samples(&build_head_samples(&rows), 1_000);
            let names = ["Login", "Login-0", "Login-0-2", "GET-1", "Login-x"];
            let found = names.map(|name| detector.classify_label(name));
            assert_eq!(
                found,
                [SubSampleStatus::No, part, part, SubSampleStatus::No, SubSampleStatus::No],
                "{rows:?}"
            );
        }
        let steps = [("1", "Step", 0, 30), ("1", "Step-1", 40, 100), ("1", "Step-2", 150, 10)];
        assert_eq!(
            SubSampleDetector::from_head_samples(&build_head_samples(&steps), 1_000)
                .classify_label("Step-1"),
            SubSampleStatus::No
        );
    }
}
