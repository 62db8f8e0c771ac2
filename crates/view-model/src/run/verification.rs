//! Describes the results of a run's correctness checks: keys and counters that were read back, and
//! reads checked under load.

use fwit_analysis::run::view::{
    CounterVerification, ReadVerification, UncheckedCount, VerificationResult, ViolationKind,
};
use fwit_quantities::units::Micros;
use fwit_run_file::verification::LinearizabilityResult;

use crate::number_format::{format_count_with_noun, format_integer};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum VerificationSeverity {
    /// Nothing is wrong.
    Good,
    /// Suspicious, or not checked.
    Warning,
    /// The cluster broke a guarantee.
    Bad,
}

/// The results, one sentence each.
pub fn describe_verification(results: &VerificationResult) -> Vec<(VerificationSeverity, String)> {
    let mut sentences = Vec::new();
    if let Some(histories) = &results.linearizable {
        sentences.push((linearizability_severity(histories), describe_linearizability(histories)));
    }
    sentences.push((read_back_severity(results), describe_key_read_back(results)));

    let counters = &results.counters;
    if checked_counter_count(counters) + unchecked_counter_count(counters) > 0 {
        sentences.push((counters_severity(counters), describe_counters(counters)));
    }
    let reads = ReadTotals::new(results);
    if reads.checked + reads.unchecked > 0 {
        sentences.push((reads.severity(), describe_checked_reads(&reads)));
    }
    sentences
}

impl VerificationSeverity {
    /// `violations` break a guarantee. `doubts` are suspicious or were not checked.
    fn from_counts(violations: u64, doubts: u64) -> VerificationSeverity {
        match (violations, doubts) {
            (0, 0) => VerificationSeverity::Good,
            (0, _) => VerificationSeverity::Warning,
            _ => VerificationSeverity::Bad,
        }
    }
}

fn linearizability_severity(histories: &LinearizabilityResult) -> VerificationSeverity {
    match histories.not_checked {
        Some(_) => VerificationSeverity::Warning,
        None if histories.broken > 0 => VerificationSeverity::Bad,
        None => VerificationSeverity::Good,
    }
}

fn describe_linearizability(histories: &LinearizabilityResult) -> String {
    if let Some(reason) = &histories.not_checked {
        return format!("Whether keys are linearizable was not checked: {reason}.");
    }
    let checked = format!(
        "{} on {}",
        format_count_with_noun(histories.operations, "operation"),
        format_count_with_noun(histories.keys, "key")
    );
    match histories.broken {
        0 => format!("Linearizable as far as checked: {checked}."),
        1 => format!("Not linearizable: 1 key has an inconsistent history ({checked})."),
        count => {
            let count = format_integer(count);
            format!("Not linearizable: {count} keys have inconsistent histories ({checked}).")
        }
    }
}

fn read_back_severity(keys: &VerificationResult) -> VerificationSeverity {
    let violations = keys.missing + keys.outdated + keys.refused + keys.differs;
    let doubts = keys.foreign + keys.unchecked + keys.not_compared;
    VerificationSeverity::from_counts(violations, doubts)
}

fn describe_key_read_back(keys: &VerificationResult) -> String {
    let mut message = match keys.read_back_key_count() {
        0 => "No key was read back.".to_string(),
        1 => format!(
            "1 key that this run wrote was read back after the load: {}.",
            describe_found_values(keys)
        ),
        count => format!(
            "{} keys that this run wrote were read back after the load: {}.",
            format_integer(count),
            describe_found_values(keys)
        ),
    };
    if keys.late > 0 {
        let late = format_count_with_was(keys.late);
        message += &format!(" {late} correct only when read again a moment later.");
    }
    message + &describe_unchecked(&keys.reasons, keys.unchecked)
}

/// What the keys that were read back contained, as a clause.
fn describe_found_values(keys: &VerificationResult) -> String {
    let problems = [
        (keys.missing, "missing although the write was acknowledged"),
        (keys.outdated, "with an older value than the one acknowledged last"),
        (keys.foreign, "with a value that this run did not write"),
        (keys.refused, "with a value whose write was refused"),
        (keys.differs, "with different values on the nodes"),
    ];
    let mut wrong = Vec::new();
    for (count, problem) in problems {
        if count > 0 {
            wrong.push(format!("{} {problem}", format_integer(count)));
        }
    }

    if !wrong.is_empty() {
        format!("{} right, {}", format_integer(keys.present), wrong.join(", "))
    } else if keys.not_compared > 0 {
        keys.existence_only_check_message()
    } else if keys.read_back_key_count() == 1 {
        "it matches the acknowledged writes".into()
    } else {
        "all match the acknowledged writes".into()
    }
}

fn checked_counter_count(counters: &CounterVerification) -> u64 {
    counters.right + counters.low + counters.high
}

fn unchecked_counter_count(counters: &CounterVerification) -> u64 {
    counters.unchecked.iter().map(|reason| reason.count).sum()
}

fn counters_severity(counters: &CounterVerification) -> VerificationSeverity {
    VerificationSeverity::from_counts(
        counters.low + counters.high,
        unchecked_counter_count(counters),
    )
}

fn describe_counters(counters: &CounterVerification) -> String {
    let mut wrong = Vec::new();
    if counters.low > 0 {
        let lost = format_count_with_noun(counters.lost, "increment");
        wrong.push(format!("{} too low ({lost} missing)", format_integer(counters.low)));
    }
    if counters.high > 0 {
        let extra = format_count_with_noun(counters.extra, "increment");
        wrong.push(format!(
            "{} too high ({extra} more than were sent)",
            format_integer(counters.high)
        ));
    }

    let checked = checked_counter_count(counters);
    let all = format_count_with_noun(checked, "counter");
    let message = if checked == 0 {
        "No counter was checked.".to_string()
    } else if wrong.is_empty() {
        format!("{all} rose by what was acknowledged.")
    } else {
        format!("Of {all}, {}.", wrong.join(" and "))
    };
    message + &describe_unchecked(&counters.unchecked, unchecked_counter_count(counters))
}

/// The reads under load, of all operations and nodes.
struct ReadTotals {
    checked: u64,
    stale: u64,
    foreign: u64,
    refused: u64,
    unchecked: u64,
    max_staleness: Micros,
}

impl ReadTotals {
    fn new(results: &VerificationResult) -> ReadTotals {
        let all = &results.reads;
        let sum = |count_of: fn(&ReadVerification) -> u64| all.iter().map(count_of).sum::<u64>();
        ReadTotals {
            checked: sum(|reads| reads.checked),
            stale: results.stale_read_count(),
            foreign: sum(|reads| reads.foreign),
            refused: sum(|reads| reads.refused),
            unchecked: sum(|reads| reads.unchecked),
            max_staleness: Micros(all.iter().map(|reads| reads.stale_max_us).max().unwrap_or(0)),
        }
    }

    fn severity(&self) -> VerificationSeverity {
        VerificationSeverity::from_counts(self.refused, self.stale + self.foreign + self.unchecked)
    }
}

fn describe_checked_reads(reads: &ReadTotals) -> String {
    let checked = format_count_with_noun(reads.checked, "read");
    let mut message = match reads.stale {
        0 => format!("Of {checked} checked under load, none was stale."),
        stale => format!(
            "Of {checked} checked under load, {} stale: what they found had been replaced before \
             they began, by up to {}.",
            format_count_with_was(stale),
            reads.max_staleness
        ),
    };
    let other_values = [
        (
            reads.foreign,
            "that this run did not write, on a key that it had written: another writer, or the \
             value is not where the protocol says",
        ),
        (reads.refused, "whose write was refused"),
        (reads.unchecked, "too old to be remembered"),
    ];
    for (count, kind) in other_values {
        if count > 0 {
            message += &format!(" {} found a value {kind}.", format_count_with_noun(count, "read"));
        }
    }
    message
}

/// `1 was`, `2 were`.
fn format_count_with_was(count: u64) -> String {
    if count == 1 { "1 was".into() } else { format!("{} were", format_integer(count)) }
}

/// What could not be checked, and why.
fn describe_unchecked(reasons: &[UncheckedCount], total: u64) -> String {
    if total == 0 {
        return String::new();
    }
    let reasons: Vec<String> =
        reasons.iter().map(|u| format!("{}: {}", u.description, format_integer(u.count))).collect();
    let details =
        if reasons.is_empty() { String::new() } else { format!(" ({})", reasons.join("; ")) };
    format!(" {} could not be checked{details}.", format_integer(total))
}

/// The kind of a violation, for a table.
pub fn violation_label(violation: ViolationKind) -> &'static str {
    match violation {
        ViolationKind::Missing => "absent",
        ViolationKind::Outdated => "older value",
        ViolationKind::Foreign => "unknown value",
        ViolationKind::Refused => "refused value",
        ViolationKind::Differs => "nodes differ",
        ViolationKind::CounterLow => "counter too low",
        ViolationKind::CounterHigh => "counter too high",
        ViolationKind::StaleRead => "stale read",
        ViolationKind::ForeignRead => "read of an unknown value",
        ViolationKind::RefusedRead => "read of a refused value",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn verification_messages(v: &VerificationResult) -> Vec<String> {
        describe_verification(v).into_iter().map(|(_, message)| message).collect()
    }

    #[test]
    fn describes_passed_verification() {
        let v = VerificationResult {
            present: 1_040,
            counters: CounterVerification { right: 40, ..CounterVerification::default() },
            reads: vec![ReadVerification { checked: 446, ..ReadVerification::default() }],
            ..VerificationResult::default()
        };
        assert_eq!(
            verification_messages(&v),
            [
                "1040 keys that this run wrote were read back after the load: all match the \
                 acknowledged writes.",
                "40 counters rose by what was acknowledged.",
                "Of 446 reads checked under load, none was stale.",
            ]
        );
    }

    #[test]
    fn describes_violations() {
        let stale = ReadVerification {
            checked: 10,
            stale: 1,
            stale_max_us: 190_000,
            ..ReadVerification::default()
        };
        let v = VerificationResult {
            present: 7,
            missing: 2,
            outdated: 1,
            unchecked: 3,
            reasons: vec![UncheckedCount {
                description: "no answer from the leader".into(),
                count: 3,
                reason: Default::default(),
            }],
            counters: CounterVerification {
                right: 1,
                low: 1,
                lost: 4,
                ..CounterVerification::default()
            },
            reads: vec![stale],
            ..VerificationResult::default()
        };
        assert_eq!(
            verification_messages(&v),
            [
                "10 keys that this run wrote were read back after the load: 7 right, 2 missing \
                 although the write was acknowledged, 1 with an older value than the one \
                 acknowledged last. 3 could not be checked (no answer from the leader: 3).",
                "Of 2 counters, 1 too low (4 increments missing).",
                "Of 10 reads checked under load, 1 was stale: what they found had been replaced \
                 before they began, by up to 190 ms.",
            ]
        );
        let severities: Vec<VerificationSeverity> =
            describe_verification(&v).into_iter().map(|s| s.0).collect();
        assert_eq!(
            severities,
            [VerificationSeverity::Bad, VerificationSeverity::Bad, VerificationSeverity::Warning]
        );
    }

    #[test]
    fn mentions_unchecked_keys() {
        let v = VerificationResult { unchecked: 5, ..VerificationResult::default() };
        assert_eq!(verification_messages(&v), ["No key was read back. 5 could not be checked."]);
    }
}
