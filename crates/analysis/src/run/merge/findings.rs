//! Merges the errors and the violations of all parts: adds their counts, and keeps the first ones
//! of each kind.
//!
//! Times are in µs since 1970 until the run's start is known.

use std::collections::{BTreeMap, BTreeSet};

use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::format::RunFile;
use fwit_run_file::slowest::SlowRequest;
use fwit_run_file::timeline::RunEndReason;
use fwit_run_file::verification::{
    AcknowledgedWrite, CounterVerification, HistoryOperation, NonLinearizableHistory,
    ReadVerification, UncheckedCount, VerificationFinding, VerificationResult,
};
use fwit_run_file::verification::{MAX_FINDINGS_PER_KIND, ViolationKind};
use fwit_stats::error_groups::{MAX_ERROR_GROUPS, MAX_SAMPLES_PER_GROUP, OVERFLOW_GROUP_MESSAGE};
use fwit_stats::slowest::SLOWEST_PER_OPERATION;

use super::fixed_point::{micros_since, to_thousandths};
use crate::run::view::{ErrorGroup, ErrorSample};

/// Outcome, operation, node, text.
type ErrorGroupKey = (RequestOutcome, String, (String, Option<String>), String);

/// Time, part, and value.
type WithTimeAndPart<T> = (i64, u32, T);

#[derive(Debug, Default)]
struct ErrorGroupSums {
    count: u64,
    first: i64,
    last: i64,
    samples: Vec<WithTimeAndPart<ErrorSample>>,
}

/// The errors and violations so far.
#[derive(Debug, Default)]
pub(super) struct MergedErrorsAndViolations {
    errors: BTreeMap<ErrorGroupKey, ErrorGroupSums>,
    slowest: Vec<WithTimeAndPart<SlowRequest>>,
    verification: Option<VerificationResult>,
    reads: BTreeMap<(String, String), (ReadVerification, u64)>,
    violations: Vec<WithTimeAndPart<VerificationFinding>>,
    /// Contradictions, each with the start of its part.
    contradictions: Vec<WithTimeAndPart<NonLinearizableHistory>>,
    /// Parts whose writes were not checked.
    unchecked: BTreeSet<u32>,
}

impl MergedErrorsAndViolations {
    /// Adds the errors and violations of a part that began at this time.
    pub(super) fn add_part(&mut self, part: u32, start_us: i64, run: &mut RunFile) {
        let at = |us: u64| start_us.saturating_add_unsigned(us);
        self.add_errors(part, start_us, std::mem::take(&mut run.errors));
        let slowest = std::mem::take(&mut run.slowest);
        self.slowest.extend(slowest.into_iter().map(|slow| (at(slow.at_us), part, slow)));
        match run.verification.take() {
            Some(verification) => {
                // Its writes were not read back, but its reads were checked until it was
                // interrupted.
                if run.ended == RunEndReason::Recovered {
                    self.unchecked.insert(part);
                }
                self.add_verification(part, start_us, verification);
            }
            None => {
                self.unchecked.insert(part);
            }
        }
    }

    fn add_errors(&mut self, part: u32, start_us: i64, errors: Vec<ErrorGroup>) {
        let at = |us: u64| start_us.saturating_add_unsigned(us);
        for group in errors {
            let samples = group.samples.into_iter().map(|s| (at(s.at_us), part, s));
            let first = at(group.first_us);
            let last = at(group.last_us);
            let more =
                ErrorGroupSums { count: group.count, first, last, samples: samples.collect() };
            let key = (group.outcome, group.op, (group.node, group.last_node), group.text);
            self.errors.entry(key).or_default().merge(more);
        }
    }

    /// Adds the results of `verify` of a part or a period.
    fn add_verification(&mut self, part: u32, start_us: i64, mut more: VerificationResult) {
        for reads in std::mem::take(&mut more.reads) {
            let (sum, stale) =
                self.reads.entry((reads.op.clone(), reads.node.clone())).or_default();
            let time = to_thousandths(reads.stale_mean_us).saturating_mul(reads.stale);
            *stale = stale.saturating_add(time);
            sum.checked = sum.checked.saturating_add(reads.checked);
            sum.stale = sum.stale.saturating_add(reads.stale);
            sum.broken = sum.broken.saturating_add(reads.broken);
            sum.foreign = sum.foreign.saturating_add(reads.foreign);
            sum.refused = sum.refused.saturating_add(reads.refused);
            sum.stale_foreign = sum.stale_foreign.saturating_add(reads.stale_foreign);
            sum.unchecked = sum.unchecked.saturating_add(reads.unchecked);
            sum.stale_max_us = sum.stale_max_us.max(reads.stale_max_us);
        }
        let found = std::mem::take(&mut more.findings).into_iter();
        self.violations.extend(found.map(|f| (start_us.saturating_add_unsigned(f.at_us), part, f)));
        self.violations.sort_by(|a, b| (a.0, a.1, &a.2.key).cmp(&(b.0, b.1, &b.2.key)));
        let mut retained: BTreeMap<(ViolationKind, bool), usize> = BTreeMap::new();
        self.violations.retain(|(_, _, finding)| {
            let of_kind = retained.entry((finding.kind, finding.is_allowed)).or_default();
            *of_kind += 1;
            *of_kind <= MAX_FINDINGS_PER_KIND
        });
        let order = more.linearizable.take();
        let sum = self.verification.get_or_insert_default();
        if let Some(more) = order {
            let retained = more.contradictions.into_iter().map(|c| (start_us, part, c));
            self.contradictions.extend(retained);
            self.contradictions.sort_by(|a, b| (a.1, &a.2.key).cmp(&(b.1, &b.2.key)));
            self.contradictions.truncate(MAX_FINDINGS_PER_KIND);
            let first = sum.linearizable.is_none();
            let all = sum.linearizable.get_or_insert_default();
            // Each browser has its own keys, so the check is valid if at least one browser did it.
            all.not_checked = more.not_checked.filter(|_| first || all.not_checked.is_some());
            for (sum, more) in [
                (&mut all.keys, more.keys),
                (&mut all.operations, more.operations),
                (&mut all.broken, more.broken),
                (&mut all.forgotten, more.forgotten),
            ] {
                *sum = sum.saturating_add(more);
            }
        }
        sum.has_value_location |= more.has_value_location;
        more.replicas
            .iter()
            .for_each(|replicas| sum.replicas.get_or_insert_default().merge(replicas));
        for (sum, more) in [
            (sum.values_compared.get_or_insert_default(), more.values_compared.unwrap_or_default()),
            (&mut sum.compared_across_nodes, more.compared_across_nodes),
            (&mut sum.present, more.present),
            (&mut sum.late, more.late),
            (&mut sum.missing, more.missing),
            (&mut sum.outdated, more.outdated),
            (&mut sum.foreign, more.foreign),
            (&mut sum.refused, more.refused),
            (&mut sum.differs, more.differs),
            (&mut sum.not_compared, more.not_compared),
            (&mut sum.unchecked, more.unchecked),
            (&mut sum.counters.right, more.counters.right),
            (&mut sum.counters.low, more.counters.low),
            (&mut sum.counters.high, more.counters.high),
            (&mut sum.counters.lost, more.counters.lost),
            (&mut sum.counters.extra, more.counters.extra),
        ] {
            *sum = sum.saturating_add(more);
        }
        let CounterVerification { unchecked, .. } = &mut sum.counters;
        merge_unchecked_reasons(unchecked, more.counters.unchecked);
        merge_unchecked_reasons(&mut sum.reasons, more.reasons);
    }

    /// Parts whose writes were not checked.
    pub(super) fn unverified_parts(&self) -> &BTreeSet<u32> {
        &self.unchecked
    }

    /// The slowest requests of each operation. `client_ranges` has the first client number and the
    /// number of clients of each part.
    pub(super) fn take_slowest_requests(
        &mut self,
        run_start_us: i64,
        client_ranges: &[(u32, u32)],
    ) -> Vec<SlowRequest> {
        let all = std::mem::take(&mut self.slowest).into_iter().map(|(at, part, slow)| {
            let client =
                slow.client.map(|number| merged_client_number(client_ranges, part, number));
            SlowRequest { at_us: micros_since(run_start_us, at), client, ..slow }
        });
        let mut all: Vec<SlowRequest> = all.collect();
        all.sort_by(|a, b| {
            a.op.cmp(&b.op).then(b.took_us.cmp(&a.took_us)).then(a.at_us.cmp(&b.at_us))
        });
        let mut count_per_op = BTreeMap::<String, usize>::new();
        all.retain(|slow| {
            let count_per_op = count_per_op.entry(slow.op.clone()).or_default();
            *count_per_op += 1;
            *count_per_op <= SLOWEST_PER_OPERATION
        });
        all
    }

    /// The groups of errors, most frequent first, and the verification results. `client_ranges` has
    /// the first client number and the number of clients of each part.
    pub(super) fn into_errors_and_verification(
        mut self,
        run_start_us: i64,
        client_ranges: &[(u32, u32)],
    ) -> (Vec<ErrorGroup>, Option<VerificationResult>) {
        let client = |part: u32, number: u32| merged_client_number(client_ranges, part, number);
        let mut errors: Vec<(ErrorGroupKey, ErrorGroupSums)> = self.errors.into_iter().collect();
        let order = |a: &(ErrorGroupKey, ErrorGroupSums), b: &(ErrorGroupKey, ErrorGroupSums)| {
            b.1.count.cmp(&a.1.count).then(a.0.cmp(&b.0))
        };
        errors.sort_by(order);
        if errors.len() > MAX_ERROR_GROUPS {
            let mut others: BTreeMap<ErrorGroupKey, ErrorGroupSums> = BTreeMap::new();
            for ((outcome, op, node, _), group) in errors.split_off(MAX_ERROR_GROUPS) {
                others
                    .entry((outcome, op, node, OVERFLOW_GROUP_MESSAGE.into()))
                    .or_default()
                    .merge(group);
            }
            errors.extend(others);
            errors.sort_by(order);
        }
        let group =
            |((outcome, op, (node, last_node), text), group): (ErrorGroupKey, ErrorGroupSums)| {
                ErrorGroup {
                    outcome,
                    op,
                    node,
                    last_node,
                    text,
                    count: group.count,
                    first_us: micros_since(run_start_us, group.first),
                    last_us: micros_since(run_start_us, group.last),
                    samples: Vec::from_iter(group.samples.into_iter().map(|(at, part, sample)| {
                        let at_us = micros_since(run_start_us, at);
                        let client = client(part, sample.client);
                        ErrorSample { at_us, client, ..sample }
                    })),
                }
            };
        let errors = errors.into_iter().map(group).collect();
        if let Some(verification) = &mut self.verification {
            verification.reads =
                Vec::from_iter(self.reads.into_iter().map(|((op, node), (sum, stale))| {
                    let mean = stale as f64 / 1e3 / sum.stale.max(1) as f64;
                    ReadVerification {
                        op,
                        node,
                        stale_mean_us: fwit_run_file::histogram_codec::round_to_three_decimals(
                            mean,
                        ),
                        ..sum
                    }
                }));
            verification.findings =
                Vec::from_iter(self.violations.into_iter().map(|(at, part, f)| {
                    VerificationFinding {
                        at_us: micros_since(run_start_us, at),
                        // Both times move by the start of the part.
                        acknowledged: f.acknowledged.clone().map(|write| AcknowledgedWrite {
                            at_us: micros_since(run_start_us, at)
                                .saturating_sub(f.at_us.saturating_sub(write.at_us)),
                            ..write
                        }),
                        client: f.client.map(|number| client(part, number)),
                        ..f
                    }
                }));
            if let Some(order) = &mut verification.linearizable {
                let rebase_times = |(start, part, c): WithTimeAndPart<NonLinearizableHistory>| {
                    let at =
                        |us: u64| micros_since(run_start_us, start.saturating_add_unsigned(us));
                    let operations = c.operations.into_iter().map(|op| HistoryOperation {
                        client: client(part, op.client),
                        began_us: at(op.began_us),
                        ended_us: op.ended_us.map(at),
                        ..op
                    });
                    NonLinearizableHistory { key: c.key, operations: operations.collect() }
                };
                order.contradictions = self.contradictions.into_iter().map(rebase_times).collect();
            }
            let missing = verification.findings.iter().filter(|f| f.kind == ViolationKind::Missing);
            verification.examples = missing.map(|f| f.key.clone()).collect();
            verification.examples.sort_unstable();
        }
        (errors, self.verification)
    }
}

/// Converts the number of a part's client to its number in the merged run.
fn merged_client_number(client_ranges: &[(u32, u32)], part: u32, number: u32) -> u32 {
    client_ranges.get(part as usize).map_or(0, |range| range.0).saturating_add(number)
}

impl ErrorGroupSums {
    fn merge(&mut self, more: ErrorGroupSums) {
        let new = self.count == 0;
        self.first = if new { more.first } else { self.first.min(more.first) };
        self.last = if new { more.last } else { self.last.max(more.last) };
        self.count = self.count.saturating_add(more.count);
        self.samples.extend(more.samples);
        self.samples.sort_by_key(|(at, part, sample)| (*at, *part, sample.client));
        self.samples.truncate(MAX_SAMPLES_PER_GROUP);
    }
}

/// Adds the counts of unchecked keys, by reason.
fn merge_unchecked_reasons(sums: &mut Vec<UncheckedCount>, more: Vec<UncheckedCount>) {
    more.into_iter().for_each(|unchecked| unchecked.merge_into(sums));
    sums.sort_by(|a, b| a.description.cmp(&b.description));
}
