//! Detects JMeter's transaction controllers. A controller's row follows the rows of its samples,
//! which may themselves be transactions. With “generate parent sample”, a CSV has only the
//! controller's row.
//!
//! Whether a file contains a controller's samples is determined per label from the start of the
//! file. For labels that first occur later, it is decided row by row in `jmeter.rs`, which also has
//! the tests.

mod byte_sums;
mod spans;

use std::collections::{HashMap, HashSet};

use self::byte_sums::infer_transactions_from_bytes;
use self::spans::{contains_other_row, duration_matches_sum_of_requests, sorted_spans};
use super::jmeter_head::FileHeadSample;
use super::jmeter_sample::JtlSample;

const TRANSACTION_MESSAGE_PREFIX: &str = "Number of samples in transaction";

/// What is known of the transactions of a file.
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
