//! Describes the results of a run's correctness checks: keys and counters that were read back, and
//! reads checked under load.

use fwit_analysis::run::view::{UncheckedCount, VerificationResult, ViolationKind};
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
pub fn describe_verification(v: &VerificationResult) -> Vec<(VerificationSeverity, String)> {
    let mut sentences: Vec<_> = v.linearizable.iter().map(describe_linearizability).collect();
    sentences.push(describe_key_read_back(v));
    sentences.extend(describe_counters(v));
    sentences.extend(describe_checked_reads(v));
    sentences
}

fn describe_linearizability(l: &LinearizabilityResult) -> (VerificationSeverity, String) {
    if let Some(reason) = &l.not_checked {
        return (
            VerificationSeverity::Warning,
            format!("Whether keys are linearizable was not checked: {reason}."),
        );
    }
    let checked = format!(
        "{} on {}",
        format_count_with_noun(l.operations, "operation"),
        format_count_with_noun(l.keys, "key")
    );
    match l.broken {
        0 => (VerificationSeverity::Good, format!("Linearizable as far as checked: {checked}.")),
        1 => (
            VerificationSeverity::Bad,
            format!("Not linearizable: 1 key has an inconsistent history ({checked})."),
        ),
        n => {
            let n = format_integer(n);
            (
                VerificationSeverity::Bad,
                format!("Not linearizable: {n} keys have inconsistent histories ({checked})."),
            )
        }
    }
}

fn describe_key_read_back(v: &VerificationResult) -> (VerificationSeverity, String) {
    let checked = v.read_back_key_count();
    let mut message = match checked {
        0 => "No key was read back.".to_string(),
        1 => "1 key that this run wrote was read back after the load".to_string(),
        n => {
            format!("{} keys that this run wrote were read back after the load", format_integer(n))
        }
    };
    if checked > 0 {
        let wrong = [
            (v.missing, "missing although the write was acknowledged"),
            (v.outdated, "with an older value than the one acknowledged last"),
            (v.foreign, "with a value that this run did not write"),
            (v.refused, "with a value whose write was refused"),
            (v.differs, "with different values on the nodes"),
        ];
        let wrong: Vec<String> = wrong
            .iter()
            .filter(|(n, _)| *n > 0)
            .map(|(n, problem)| format!("{} {problem}", format_integer(*n)))
            .collect();
        if wrong.is_empty() && v.not_compared > 0 {
            message.push_str(&format!(": {}.", v.existence_only_check_message()));
        } else if wrong.is_empty() {
            message.push_str(if checked == 1 {
                ": it matches the acknowledged writes."
            } else {
                ": all match the acknowledged writes."
            });
        } else {
            message.push_str(&format!(
                ": {} right, {}.",
                format_integer(v.present),
                wrong.join(", ")
            ));
        }
    }
    if v.late > 0 {
        let late = format!(
            " {} correct only when read again a moment later.",
            match v.late {
                1 => "1 was".to_string(),
                n => format!("{} were", format_integer(n)),
            }
        );
        message.push_str(&late);
    }
    message.push_str(&describe_unchecked(&v.reasons, v.unchecked));
    let lost = v.missing + v.outdated + v.refused + v.differs;
    let severity = match (lost, v.foreign + v.unchecked + v.not_compared) {
        (0, 0) => VerificationSeverity::Good,
        (0, _) => VerificationSeverity::Warning,
        _ => VerificationSeverity::Bad,
    };
    (severity, message)
}

fn describe_counters(v: &VerificationResult) -> Option<(VerificationSeverity, String)> {
    let c = &v.counters;
    let checked = c.right + c.low + c.high;
    let unchecked: u64 = c.unchecked.iter().map(|u| u.count).sum();
    if checked + unchecked == 0 {
        return None;
    }
    let mut message = match (checked, c.low + c.high) {
        (0, _) => "No counter was checked.".to_string(),
        (n, 0) => {
            format!("{} rose by what was acknowledged.", format_count_with_noun(n, "counter"))
        }
        (n, _) => {
            let low = format!(
                "{} too low ({} missing)",
                format_integer(c.low),
                format_count_with_noun(c.lost, "increment")
            );
            let extra = format_count_with_noun(c.extra, "increment");
            let high = format!("{} too high ({extra} more than were sent)", format_integer(c.high));
            let wrong: Vec<String> = [(c.low, low), (c.high, high)]
                .into_iter()
                .filter(|w| w.0 > 0)
                .map(|w| w.1)
                .collect();
            format!("Of {}, {}.", format_count_with_noun(n, "counter"), wrong.join(" and "))
        }
    };
    message.push_str(&describe_unchecked(&c.unchecked, unchecked));
    let severity = match (c.low + c.high, unchecked) {
        (0, 0) => VerificationSeverity::Good,
        (0, _) => VerificationSeverity::Warning,
        _ => VerificationSeverity::Bad,
    };
    Some((severity, message))
}

fn describe_checked_reads(v: &VerificationResult) -> Option<(VerificationSeverity, String)> {
    let sum = |count_of: fn(&fwit_analysis::run::view::ReadVerification) -> u64| {
        v.reads.iter().map(count_of).sum::<u64>()
    };
    let checked = sum(|r| r.checked);
    let stale = v.stale_read_count();
    let foreign = sum(|r| r.foreign);
    if checked + sum(|r| r.unchecked) == 0 {
        return None;
    }
    let max_staleness_us = v.reads.iter().map(|r| r.stale_max_us).max().unwrap_or_default();
    let mut message = match stale {
        0 => format!(
            "Of {} checked under load, none was stale.",
            format_count_with_noun(checked, "read")
        ),
        _ => format!(
            "Of {} checked under load, {} stale: what they found had been replaced before they \
             began, by up to {}.",
            format_count_with_noun(checked, "read"),
            if stale == 1 {
                "1 was".to_string()
            } else {
                format!("{} were", format_integer(stale))
            },
            Micros(max_staleness_us)
        ),
    };
    if foreign > 0 {
        let found = format!(
            " {} found a value that this run did not write, on a key that it had written: another \
             writer, or the value is not where the protocol says.",
            format_count_with_noun(foreign, "read")
        );
        message.push_str(&found);
    }
    let refused = sum(|r| r.refused);
    if refused > 0 {
        let found = format_count_with_noun(refused, "read");
        message.push_str(&format!(" {found} found a value whose write was refused."));
    }
    let unchecked = sum(|r| r.unchecked);
    if unchecked > 0 {
        let found = format!(
            " {} found a value too old to be remembered.",
            format_count_with_noun(unchecked, "read")
        );
        message.push_str(&found);
    }
    let severity = match (refused, stale + foreign + unchecked) {
        (0, 0) => VerificationSeverity::Good,
        (0, _) => VerificationSeverity::Warning,
        _ => VerificationSeverity::Bad,
    };
    Some((severity, message))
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
    use fwit_analysis::run::view::{CounterVerification, ReadVerification};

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
