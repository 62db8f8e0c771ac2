//! The checks on the outcomes of requests.

use fwit_model::plan::threshold::{self, Metric};
use fwit_model::protocol::Kind;
use fwit_quantities::units::three_digits;
use fwit_run::capacity::{Capacity, Found};
use fwit_run::counted::{counted, thousands};
use fwit_run::wire::{CountsFile, RunFile};

use super::CheckStatus::{Failed, Inconclusive, NotChecked, Passed};
use super::Evaluation;
use crate::run::headlines::FAILED_MOST;

/// With fewer requests, an operation's failures may be chance.
const MIN_REQUESTS: u64 = 20;
/// Most operations that a message names.
const MAX_NAMES: usize = 5;

const NOTHING_MEASURED: &str = "no request was measured";

/// The operation of each error threshold; `None` for one that covers all operations.
fn error_thresholds(file: &RunFile) -> Vec<Option<String>> {
    let ops: Vec<&str> = file.operations.iter().map(|op| op.name.as_str()).collect();
    // A capacity search skips the plan's thresholds, but they still say which errors are expected.
    let skipped = file.capacity.iter().flat_map(|capacity| &capacity.skipped_checks);
    let texts = file.thresholds.iter().map(|threshold| &threshold.text).chain(skipped);
    let parsed = texts.filter_map(|text| threshold::parse(text, &ops).ok());
    parsed.filter(|t| t.metric == Metric::Errors).map(|t| t.op).collect()
}

fn sum<'a>(counts: impl Iterator<Item = &'a CountsFile>) -> CountsFile {
    counts.fold(CountsFile::default(), |mut sum, counts| {
        sum.merge(counts);
        sum
    })
}

/// `, most often “HTTP 500” at n1`, for the errors of these operations.
fn most_frequent_error(file: &RunFile, is_included: impl Fn(&str) -> bool) -> String {
    let groups = file.errors.iter().filter(|group| is_included(&group.op));
    let most = groups.max_by_key(|group| group.count);
    most.map(|group| format!(", most often “{}” at {}", group.text, group.node)).unwrap_or_default()
}

fn failures(counts: &CountsFile) -> String {
    let ended = counts.answers().saturating_add(counts.errors());
    format!("{} of {} failed", thousands(counts.errors()), counted(ended, "request"))
}

/// Fails if no request succeeded, or more than half of those without an error threshold failed.
pub(super) fn error_share(file: &RunFile) -> Evaluation {
    let total = sum(file.totals.values());
    // Requests of the warm-up may have ended in the measured time.
    if total.issued == 0 && file.counts.iter().all(|counts| counts.completed() == 0) {
        return (NotChecked, NOTHING_MEASURED.into());
    }
    if total.answers() == 0 {
        return (Failed, format!("no request succeeded{}", most_frequent_error(file, |_| true)));
    }
    let thresholds = error_thresholds(file);
    let has_no_threshold =
        |op: &str| !thresholds.iter().any(|of| of.as_ref().is_none_or(|name| name == op));
    let rest = sum(file.totals.iter().filter(|(op, _)| has_no_threshold(op)).map(|(_, c)| c));
    let ended = rest.answers().saturating_add(rest.errors());
    let has_enough = thresholds.is_empty() || ended >= MIN_REQUESTS;
    if has_enough && rest.errors() as f64 > FAILED_MOST * ended as f64 {
        let scope = if thresholds.is_empty() { "" } else { " in operations without a threshold" };
        let error = most_frequent_error(file, has_no_threshold);
        return (Failed, format!("{}{scope}{error}", failures(&rest)));
    }
    let (not_found, conflicts) = (thousands(total.not_found), thousands(total.conflict));
    (Passed, format!("{}; not found {not_found}, conflict {conflicts}", failures(&total)))
}

/// Fails if all requests of an operation failed, unless the plan has `OPERATION.errors` for it.
pub(super) fn failing_operations(file: &RunFile) -> Evaluation {
    if file.totals.values().all(|counts| counts.answers() == 0 && counts.errors() == 0) {
        return (NotChecked, NOTHING_MEASURED.into());
    }
    let thresholds = error_thresholds(file);
    let failing = file.totals.iter().filter(|(op, counts)| {
        let has_threshold = thresholds.iter().flatten().any(|name| name == *op);
        counts.answers() == 0 && counts.errors() > 0 && !has_threshold
    });
    let (certain, rare): (Vec<_>, Vec<_>) =
        failing.partition(|(_, counts)| counts.errors() >= MIN_REQUESTS);
    let describe = |list: &[(&String, &CountsFile)]| {
        let each = list.iter().take(MAX_NAMES).map(|(op, counts)| {
            let error = most_frequent_error(file, |name| name == *op);
            format!("“{op}” failed in all of its {}{error}", counted(counts.errors(), "request"))
        });
        let more = list.len().checked_sub(MAX_NAMES).filter(|more| *more > 0);
        each.chain(more.map(|more| format!("and {more} more"))).collect::<Vec<_>>().join("; ")
    };
    let has_only_conflicts = |(_, counts): &(&String, &CountsFile)| {
        counts.conflict >= MIN_REQUESTS && counts.conflict == counts.answers()
    };
    if !certain.is_empty() {
        (Failed, describe(&certain))
    } else if !rare.is_empty() {
        (Inconclusive, format!("{}. It takes {MIN_REQUESTS} to fail the run", describe(&rare)))
    } else if let Some((op, counts)) = file.totals.iter().find(has_only_conflicts) {
        (Inconclusive, format!("“{op}” never succeeded: {}", counted(counts.conflict, "conflict")))
    } else {
        let succeeded = file.totals.values().filter(|counts| counts.answers() > 0).count();
        (Passed, format!("{} had successful requests", counted(succeeded as u64, "operation")))
    }
}

/// The counts of all operations of a kind, with the warm-up, because `verify` covers that too.
pub(super) fn counts_of_kind(file: &RunFile, kind: Kind) -> CountsFile {
    let is_of_kind = |name: &str| file.operations.iter().any(|o| o.name == name && o.kind == kind);
    let all = file.totals.iter().chain(&file.warmup_totals);
    sum(all.filter(|(op, _)| is_of_kind(op)).map(|(_, counts)| counts))
}

pub(super) fn reads_return_values(file: &RunFile) -> Evaluation {
    let reads = counts_of_kind(file, Kind::Read);
    let all = counted(reads.issued, "read");
    match (reads.ok, reads.issued) {
        (0, 0) => (Inconclusive, "no read was sent".into()),
        (0, _) => {
            let not_found = thousands(reads.not_found);
            let advice = "Do the reads ask for the keys that the writes store?";
            (
                NotChecked,
                format!("none of {all} returned a value ({not_found} not found). {advice}"),
            )
        }
        (found, _) => (Passed, format!("{} of {all}", thousands(found))),
    }
}

pub(super) fn capacity_limit(capacity: &Capacity) -> Option<Evaluation> {
    let rate = three_digits(capacity.per_s);
    match capacity.found {
        Found::Between | Found::AtLeast => Some((Passed, format!("met at {rate} requests/s"))),
        Found::Missed => Some((Failed, format!("not met even at {rate} requests/s"))),
        Found::Nothing => None,
    }
}
