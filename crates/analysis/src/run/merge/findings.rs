//! Merges the errors and the violations of all parts: adds their counts, and keeps the first ones
//! of each kind.
//!
//! Times are in µs since 1970 until the run's start is known.

use std::collections::{BTreeMap, BTreeSet};

use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::format::{ErrorGroup, RunFile};
use fwit_run_file::histogram_codec::round_to_three_decimals;
use fwit_run_file::sampled_requests::{MAX_SAMPLE_BYTES, SampledRequest, SampledRequests};
use fwit_run_file::slowest::SlowRequest;
use fwit_run_file::timeline::RunEndReason;
use fwit_run_file::verification::{
    LinearizabilityResult, MAX_FINDINGS_PER_KIND, NonLinearizableHistory, ReadVerification,
    UncheckedCount, VerificationFinding, VerificationResult, ViolationKind,
};
use fwit_stats::error_groups::{
    ErrorSample, MAX_ERROR_GROUPS, MAX_SAMPLES_PER_GROUP, OVERFLOW_GROUP_MESSAGE,
};
use fwit_stats::slowest::SLOWEST_PER_OPERATION;

use super::{ClientRange, merged_client_number, micros_since, to_thousandths};

/// A value whose times and client numbers are still those of its part.
#[derive(Debug)]
struct FromPart<T> {
    /// Since 1970.
    at_us: i64,
    part: u32,
    value: T,
}

/// The errors and violations so far.
#[derive(Debug, Default)]
pub(super) struct MergedErrorsAndViolations {
    errors: MergedErrors,
    slowest: Vec<FromPart<SlowRequest>>,
    sampled: Vec<FromPart<SampledRequest>>,
    /// Whether a part has requests but no sample, so that the others would misrepresent the run.
    lacks_sample: bool,
    /// `None` until a part has verified something.
    verification: Option<MergedVerification>,
    /// Parts whose writes were not checked.
    unchecked: BTreeSet<u32>,
}

impl MergedErrorsAndViolations {
    /// Adds the errors and violations of a part that began at this time.
    pub(super) fn add_part(&mut self, part: u32, start_us: i64, run: &mut RunFile) {
        self.errors.add_part(part, start_us, std::mem::take(&mut run.errors));
        for slow in std::mem::take(&mut run.slowest) {
            let at_us = start_us.saturating_add_unsigned(slow.at_us);
            self.slowest.push(FromPart { at_us, part, value: slow });
        }
        self.lacks_sample |= run.sample.is_empty() && !run.latency.is_empty();
        for request in std::mem::take(&mut run.sample).into_requests() {
            let at_us = start_us.saturating_add_unsigned(request.at_us);
            self.sampled.push(FromPart { at_us, part, value: request });
        }
        // An interrupted part has checked its reads, but has not read its writes back.
        if run.verification.is_none() || run.ended == RunEndReason::Recovered {
            self.unchecked.insert(part);
        }
        if let Some(result) = run.verification.take() {
            self.verification.get_or_insert_default().add_part(part, start_us, result);
        }
    }

    /// Parts whose writes were not checked.
    pub(super) fn unverified_parts(&self) -> &BTreeSet<u32> {
        &self.unchecked
    }

    /// The slowest requests of each operation.
    pub(super) fn take_slowest_requests(
        &mut self,
        run_start_us: i64,
        clients: &[ClientRange],
    ) -> Vec<SlowRequest> {
        let mut all = Vec::new();
        for FromPart { at_us, part, value: slow } in std::mem::take(&mut self.slowest) {
            let client = slow.client.map(|number| merged_client_number(clients, part, number));
            all.push(SlowRequest { at_us: micros_since(run_start_us, at_us), client, ..slow });
        }
        all.sort_by(|a, b| {
            a.op.cmp(&b.op).then(b.took_us.cmp(&a.took_us)).then(a.at_us.cmp(&b.at_us))
        });
        let mut count_per_op = BTreeMap::<String, usize>::new();
        all.retain(|slow| {
            let count = count_per_op.entry(slow.op.clone()).or_default();
            *count += 1;
            *count <= SLOWEST_PER_OPERATION
        });
        all
    }

    pub(super) fn take_sample(
        &mut self,
        run_start_us: i64,
        clients: &[ClientRange],
    ) -> SampledRequests {
        let to_merged =
            |FromPart { at_us, part, value }: FromPart<SampledRequest>| SampledRequest {
                at_us: micros_since(run_start_us, at_us),
                client: merged_client_number(clients, part, value.client),
                ..value
            };
        let requests = self.sampled.drain(..).filter(|_| !self.lacks_sample).map(to_merged);
        SampledRequests::new(requests.collect(), MAX_SAMPLE_BYTES)
    }

    /// The groups of errors, most frequent first, and the verification results.
    pub(super) fn into_errors_and_verification(
        self,
        run_start_us: i64,
        clients: &[ClientRange],
    ) -> (Vec<ErrorGroup>, Option<VerificationResult>) {
        let errors = self.errors.into_groups(run_start_us, clients);
        (errors, self.verification.map(|merged| merged.into_result(run_start_us, clients)))
    }
}

/// Its order is that of equally frequent groups.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct GroupKey {
    outcome: RequestOutcome,
    op: String,
    node: String,
    last_node: Option<String>,
    text: String,
}

/// Times are since 1970.
#[derive(Debug, Default)]
struct GroupSums {
    count: u64,
    first_us: i64,
    last_us: i64,
    samples: Vec<FromPart<ErrorSample>>,
}

impl GroupSums {
    fn merge(&mut self, more: GroupSums) {
        let is_empty = self.count == 0;
        self.first_us = if is_empty { more.first_us } else { self.first_us.min(more.first_us) };
        self.last_us = if is_empty { more.last_us } else { self.last_us.max(more.last_us) };
        self.count = self.count.saturating_add(more.count);
        self.samples.extend(more.samples);
        self.samples.sort_by_key(|sample| (sample.at_us, sample.part, sample.value.client));
        self.samples.truncate(MAX_SAMPLES_PER_GROUP);
    }
}

/// Adds up the groups of errors of all parts, and keeps the earliest samples of each.
#[derive(Debug, Default)]
struct MergedErrors {
    groups: BTreeMap<GroupKey, GroupSums>,
}

impl MergedErrors {
    fn add_part(&mut self, part: u32, start_us: i64, errors: Vec<ErrorGroup>) {
        let since_1970 = |us: u64| start_us.saturating_add_unsigned(us);
        for group in errors {
            let ErrorGroup {
                outcome,
                op,
                node,
                last_node,
                text,
                count,
                first_us,
                last_us,
                samples,
            } = group;
            let with_origin = |sample: ErrorSample| FromPart {
                at_us: since_1970(sample.at_us),
                part,
                value: sample,
            };
            let more = GroupSums {
                count,
                first_us: since_1970(first_us),
                last_us: since_1970(last_us),
                samples: samples.into_iter().map(with_origin).collect(),
            };
            let key = GroupKey { outcome, op, node, last_node, text };
            self.groups.entry(key).or_default().merge(more);
        }
    }

    /// The most frequent comes first. Beyond [`MAX_ERROR_GROUPS`], groups lose their own messages.
    fn into_groups(self, run_start_us: i64, clients: &[ClientRange]) -> Vec<ErrorGroup> {
        let mut groups = Vec::from_iter(self.groups);
        sort_by_frequency(&mut groups);
        if groups.len() > MAX_ERROR_GROUPS {
            let mut overflow = BTreeMap::<GroupKey, GroupSums>::new();
            for (key, sums) in groups.split_off(MAX_ERROR_GROUPS) {
                let key = GroupKey { text: OVERFLOW_GROUP_MESSAGE.into(), ..key };
                overflow.entry(key).or_default().merge(sums);
            }
            groups.extend(overflow);
            sort_by_frequency(&mut groups);
        }
        groups
            .into_iter()
            .map(|(key, sums)| to_error_group(key, sums, run_start_us, clients))
            .collect()
    }
}

fn sort_by_frequency(groups: &mut [(GroupKey, GroupSums)]) {
    groups.sort_by(|(a_key, a), (b_key, b)| b.count.cmp(&a.count).then(a_key.cmp(b_key)));
}

fn to_error_group(
    key: GroupKey,
    sums: GroupSums,
    run_start_us: i64,
    clients: &[ClientRange],
) -> ErrorGroup {
    let GroupKey { outcome, op, node, last_node, text } = key;
    let samples = sums.samples.into_iter().map(|FromPart { at_us, part, value }| ErrorSample {
        at_us: micros_since(run_start_us, at_us),
        client: merged_client_number(clients, part, value.client),
        ..value
    });
    ErrorGroup {
        outcome,
        op,
        node,
        last_node,
        text,
        count: sums.count,
        first_us: micros_since(run_start_us, sums.first_us),
        last_us: micros_since(run_start_us, sums.last_us),
        samples: samples.collect(),
    }
}

/// The reads of one operation at one node.
#[derive(Debug, Default)]
struct ReadSums {
    counts: ReadVerification,
    /// Summed over the stale reads, in thousandths of a µs.
    staleness: u64,
}

impl ReadSums {
    fn add(&mut self, more: &ReadVerification) {
        let staleness = to_thousandths(more.stale_mean_us).saturating_mul(more.stale);
        self.staleness = self.staleness.saturating_add(staleness);
        let sum = &mut self.counts;
        sum.checked = sum.checked.saturating_add(more.checked);
        sum.stale = sum.stale.saturating_add(more.stale);
        sum.broken = sum.broken.saturating_add(more.broken);
        sum.foreign = sum.foreign.saturating_add(more.foreign);
        sum.refused = sum.refused.saturating_add(more.refused);
        sum.stale_foreign = sum.stale_foreign.saturating_add(more.stale_foreign);
        sum.unchecked = sum.unchecked.saturating_add(more.unchecked);
        sum.stale_max_us = sum.stale_max_us.max(more.stale_max_us);
    }

    fn into_reads(self, op: String, node: String) -> ReadVerification {
        let mean_us = self.staleness as f64 / 1e3 / self.counts.stale.max(1) as f64;
        ReadVerification {
            op,
            node,
            stale_mean_us: round_to_three_decimals(mean_us),
            ..self.counts
        }
    }
}

/// Adds up the results of `verify` of all parts, and keeps the first violations of each kind.
#[derive(Debug, Default)]
struct MergedVerification {
    /// Without the lists that the other fields collect.
    sums: VerificationResult,
    /// By operation and node.
    reads: BTreeMap<(String, String), ReadSums>,
    violations: Vec<FromPart<VerificationFinding>>,
    /// The time of each is the start of its part.
    contradictions: Vec<FromPart<NonLinearizableHistory>>,
}

impl MergedVerification {
    fn add_part(&mut self, part: u32, start_us: i64, mut more: VerificationResult) {
        for reads in &more.reads {
            self.reads.entry((reads.op.clone(), reads.node.clone())).or_default().add(reads);
        }
        self.add_violations(part, start_us, std::mem::take(&mut more.findings));
        if let Some(order) = more.linearizable.take() {
            self.add_linearizability(part, start_us, order);
        }
        add_counts(&mut self.sums, more);
    }

    fn add_violations(&mut self, part: u32, start_us: i64, findings: Vec<VerificationFinding>) {
        for finding in findings {
            let at_us = start_us.saturating_add_unsigned(finding.at_us);
            self.violations.push(FromPart { at_us, part, value: finding });
        }
        self.violations
            .sort_by(|a, b| (a.at_us, a.part, &a.value.key).cmp(&(b.at_us, b.part, &b.value.key)));
        let mut count_per_kind = BTreeMap::<(ViolationKind, bool), usize>::new();
        self.violations.retain(|FromPart { value, .. }| {
            let count = count_per_kind.entry((value.kind, value.is_allowed)).or_default();
            *count += 1;
            *count <= MAX_FINDINGS_PER_KIND
        });
    }

    fn add_linearizability(&mut self, part: u32, start_us: i64, more: LinearizabilityResult) {
        for history in more.contradictions {
            self.contradictions.push(FromPart { at_us: start_us, part, value: history });
        }
        self.contradictions.sort_by(|a, b| (a.part, &a.value.key).cmp(&(b.part, &b.value.key)));
        self.contradictions.truncate(MAX_FINDINGS_PER_KIND);

        // Each browser has its own keys, so the check is valid if at least one browser did it.
        let was_checked =
            self.sums.linearizable.as_ref().is_some_and(|sum| sum.not_checked.is_none());
        let sum = self.sums.linearizable.get_or_insert_default();
        if !was_checked {
            sum.not_checked = more.not_checked;
        }
        sum.keys = sum.keys.saturating_add(more.keys);
        sum.operations = sum.operations.saturating_add(more.operations);
        sum.broken = sum.broken.saturating_add(more.broken);
        sum.forgotten = sum.forgotten.saturating_add(more.forgotten);
    }

    fn into_result(self, run_start_us: i64, clients: &[ClientRange]) -> VerificationResult {
        let mut result = self.sums;
        result.reads =
            self.reads.into_iter().map(|((op, node), sums)| sums.into_reads(op, node)).collect();
        let violations = self.violations.into_iter();
        result.findings =
            violations.map(|found| rebase_finding(found, run_start_us, clients)).collect();
        if let Some(order) = &mut result.linearizable {
            let histories = self.contradictions.into_iter();
            order.contradictions =
                histories.map(|found| rebase_history(found, run_start_us, clients)).collect();
        }
        let missing = result.findings.iter().filter(|found| found.kind == ViolationKind::Missing);
        result.examples = missing.map(|found| found.key.clone()).collect();
        result.examples.sort_unstable();
        result
    }
}

/// Adds the results of reading keys and counters back.
fn add_counts(sum: &mut VerificationResult, more: VerificationResult) {
    sum.has_value_location |= more.has_value_location;
    if let Some(replicas) = &more.replicas {
        sum.replicas.get_or_insert_default().merge(replicas);
    }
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
    merge_unchecked_reasons(&mut sum.counters.unchecked, more.counters.unchecked);
    merge_unchecked_reasons(&mut sum.reasons, more.reasons);
}

/// Adds the counts of unchecked keys, by reason.
fn merge_unchecked_reasons(sums: &mut Vec<UncheckedCount>, more: Vec<UncheckedCount>) {
    more.into_iter().for_each(|unchecked| unchecked.merge_into(sums));
    sums.sort_by(|a, b| a.description.cmp(&b.description));
}

/// Gives a finding the times and the client number of the merged run.
fn rebase_finding(
    found: FromPart<VerificationFinding>,
    run_start_us: i64,
    clients: &[ClientRange],
) -> VerificationFinding {
    let FromPart { at_us, part, value: mut finding } = found;
    let merged_at_us = micros_since(run_start_us, at_us);
    if let Some(write) = &mut finding.acknowledged {
        let age_us = finding.at_us.saturating_sub(write.at_us);
        write.at_us = merged_at_us.saturating_sub(age_us);
    }
    finding.at_us = merged_at_us;
    finding.client = finding.client.map(|number| merged_client_number(clients, part, number));
    finding
}

/// Gives a history the times and the client numbers of the merged run.
fn rebase_history(
    found: FromPart<NonLinearizableHistory>,
    run_start_us: i64,
    clients: &[ClientRange],
) -> NonLinearizableHistory {
    let FromPart { at_us: part_start_us, part, value: mut history } = found;
    let rebase = |us: u64| micros_since(run_start_us, part_start_us.saturating_add_unsigned(us));
    for operation in &mut history.operations {
        operation.client = merged_client_number(clients, part, operation.client);
        operation.began_us = rebase(operation.began_us);
        operation.ended_us = operation.ended_us.map(rebase);
    }
    history
}
