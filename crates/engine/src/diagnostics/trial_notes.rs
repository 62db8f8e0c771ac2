//! Says what a trial has written beyond the requests that it shows, and what it has left behind.

use std::collections::BTreeMap;

use fwit_run_file::text_format::format_count_with_noun;

use crate::workload::journal::WriteJournal;

/// `shown` has the number of each operation's requests in the report.
pub(super) fn describe_writes(journal: &WriteJournal, shown: impl Fn(&str) -> u64) -> Vec<String> {
    let extra = journal.sent.iter().filter_map(|(op, sent)| {
        let count = sent.checked_sub(shown(op)).filter(|count| *count > 0)?;
        Some(format!("{} of “{op}”", format_count_with_noun(count, "request")))
    });
    let extra = extra.reduce(|list, next| list + ", " + &next);
    let mut notes = Vec::from_iter(
        extra.map(|list| format!("Also sent, to protect existing records or to clean up: {list}.")),
    );
    let mut labels: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for record in &journal.records {
        labels.entry(&record.op).or_default().push(&record.label);
    }
    notes.extend(labels.into_iter().map(|(op, labels)| {
        let records = format_count_with_noun(labels.len() as u64, "record");
        format!("Left behind: {records} of “{op}”: {}.", labels.join(", "))
    }));
    notes.extend(journal.without_key.iter().map(|(op, count)| {
        let requests = format_count_with_noun(*count, "request");
        format!("May be left behind: whatever {requests} of “{op}” stored without a known ID.")
    }));
    notes
}
