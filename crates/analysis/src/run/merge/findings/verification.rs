//! Adds up the results of `verify` of all parts, and keeps the first violations of each kind.

use std::collections::BTreeMap;

use fwit_run_file::histogram_codec::round_to_three_decimals;
use fwit_run_file::verification::{
    LinearizabilityResult, MAX_FINDINGS_PER_KIND, NonLinearizableHistory, ReadVerification,
    UncheckedCount, VerificationFinding, VerificationResult, ViolationKind,
};

use super::FromPart;
use crate::run::merge::clients::{ClientRange, merged_client_number};
use crate::run::merge::fixed_point::to_thousandths;
use crate::run::merge::run_time::micros_since;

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

#[derive(Debug, Default)]
pub(super) struct MergedVerification {
    /// Without the lists that the other fields collect.
    sums: VerificationResult,
    /// By operation and node.
    reads: BTreeMap<(String, String), ReadSums>,
    violations: Vec<FromPart<VerificationFinding>>,
    /// The time of each is the start of its part.
    contradictions: Vec<FromPart<NonLinearizableHistory>>,
}

impl MergedVerification {
    pub fn add_part(&mut self, part: u32, start_us: i64, mut more: VerificationResult) {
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

    pub fn into_result(self, run_start_us: i64, clients: &[ClientRange]) -> VerificationResult {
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
