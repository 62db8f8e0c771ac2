//! Recognizes transactions by their sizes, in files without the messages that mark them.

use std::collections::{HashMap, HashSet};

use crate::tools::jmeter_sample::JtlSample;

/// The labels of rows whose byte count always equals the sum of two or more preceding rows of their
/// thread. `bytes` has the count of each row, 0 if unknown.
pub(super) fn infer_transactions_from_bytes(rows: &[JtlSample], bytes: &[u64]) -> HashSet<String> {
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
