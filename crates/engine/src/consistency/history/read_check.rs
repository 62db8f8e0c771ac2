//! Checks a read during the load against the writes of its key.

use fwit_plan::protocol::{KeyPool, KeySelection, Operation, OperationKind};
use fwit_quantities::units::Micros;
use fwit_run_file::verification::ViolationKind;

use super::OperationHistory;
use crate::consistency::linearizability::{ReadGuarantee, TimedOperation};
use crate::consistency::register::{
    KeyWriteHistory, ObservedValue, ReadVerdict, WriteAcknowledgement,
};
use crate::consistency::results::{ConsistencyFinding, ReadCheckCounts};

/// The details of a read that a finding reports.
#[derive(Clone, Copy, Debug)]
pub struct ReadContext<'a> {
    /// Index of its operation.
    pub op: u8,
    /// The node that responded.
    pub node: u16,
    /// Whether that node was the leader.
    pub is_leader: bool,
    /// Whether the leader may still be applying the writes of the previous one.
    pub is_new_leader: bool,
    pub client: u32,
    pub key: &'a str,
    /// When it began.
    pub began: Micros,
    /// When its response arrived.
    pub ended: Micros,
    /// When it began, µs since the start of the load.
    pub at_us: u64,
}

/// A read that was compared with the writes of its key.
struct CheckedRead<'a> {
    context: ReadContext<'a>,
    found: ObservedValue,
    verdict: ReadVerdict,
    /// Whether the protocol promises the newest value.
    must_be_fresh: bool,
    /// Whether this run did not write the value. It may still count as stale.
    is_foreign: bool,
    /// The write or delete that it contradicts.
    acknowledged: Option<WriteAcknowledgement>,
}

impl OperationHistory {
    /// Checks the response to a read during the load.
    pub fn check_read(
        &mut self,
        operation: &Operation,
        read: ReadContext<'_>,
        found: ObservedValue,
    ) {
        let (KeySelection::Any(pool) | KeySelection::Known(pool)) = operation.key else { return };
        if !self.is_enabled || operation.kind != OperationKind::Read {
            return;
        }

        let verdict = self
            .key_history(pool, read.key)
            .map(|register| register.classify_read(found, read.began));
        if let (KeyPool::Values, ObservedValue::Value(value)) = (pool, found) {
            let guarantee = read_guarantee(operation, &read, verdict);
            let event = TimedOperation::read(read.op, read.node, read.client, read.began);
            self.linearizability.record_read(
                read.key,
                value,
                event.with_end(read.ended),
                guarantee,
            );
        }

        // Nothing is known about a key that this run has not written.
        let (Some(register), Some(verdict)) = (self.key_history(pool, read.key), verdict) else {
            return;
        };
        let must_be_fresh = operation.linearizable || read.is_leader && !read.is_new_leader;
        let is_foreign = matches!(verdict, ReadVerdict::Foreign(_));
        let verdict = match verdict {
            ReadVerdict::Rejected if !self.rejections_are_final => ReadVerdict::Allowed,
            // Such a read may return what was there before the run.
            ReadVerdict::Foreign(by) if !must_be_fresh => ReadVerdict::Stale(by),
            verdict => verdict,
        };
        if !is_evidence(register, verdict, found) {
            return;
        }

        let acknowledged = match verdict {
            ReadVerdict::Stale(_) | ReadVerdict::Foreign(_) => {
                register.last_acknowledged_write(read.began)
            }
            _ => None,
        };
        self.record_checked_read(&CheckedRead {
            context: read,
            found,
            verdict,
            must_be_fresh,
            is_foreign,
            acknowledged,
        });
    }

    fn record_checked_read(&mut self, read: &CheckedRead<'_>) {
        let ReadContext { op, node, .. } = read.context;
        let has_value = matches!(read.found, ObservedValue::Value(_));
        if has_value && read.verdict == ReadVerdict::Allowed {
            self.proven_reads.insert(op.into());
        }
        if has_value && read.verdict != ReadVerdict::Forgotten {
            self.values_compared += 1;
        }
        read.add_to(self.reads.entry((op, node)).or_default());
        if let Some(finding) = read.to_finding() {
            self.findings.add_finding(finding);
        }
    }
}

fn read_guarantee(
    operation: &Operation,
    read: &ReadContext<'_>,
    verdict: Option<ReadVerdict>,
) -> ReadGuarantee {
    let is_allowed_stale = read.is_new_leader && matches!(verdict, Some(ReadVerdict::Stale(_)));
    if operation.linearizable {
        ReadGuarantee::Linearizable
    } else if read.is_leader && !is_allowed_stale {
        ReadGuarantee::LinearizableIfLeader
    } else {
        ReadGuarantee::None
    }
}

/// Whether a read says anything about this run's writes. Other reads are not counted.
fn is_evidence(register: &KeyWriteHistory, verdict: ReadVerdict, found: ObservedValue) -> bool {
    match verdict {
        ReadVerdict::Allowed => found != ObservedValue::Present && register.has_ever_stored_value(),
        ReadVerdict::Rejected => true,
        _ => register.has_acknowledged_write(),
    }
}

impl CheckedRead<'_> {
    fn add_to(&self, counts: &mut ReadCheckCounts) {
        if self.verdict != ReadVerdict::Forgotten {
            counts.checked += 1;
        }
        match self.verdict {
            ReadVerdict::Allowed => {}
            ReadVerdict::Forgotten => counts.not_checked += 1,
            ReadVerdict::Foreign(_) => counts.foreign += 1,
            ReadVerdict::Rejected => counts.rejected += 1,
            ReadVerdict::Stale(by) => {
                counts.stale += 1;
                counts.stale_violations += u64::from(self.must_be_fresh);
                counts.stale_foreign += u64::from(self.is_foreign);
                counts.stale_sum_us += by.0;
                counts.stale_max_us = counts.stale_max_us.max(by.0);
            }
        }
    }

    /// `None` if the read was right, or can't be checked.
    fn to_finding(&self) -> Option<ConsistencyFinding> {
        let finding = |violation, description: String| ConsistencyFinding {
            violation,
            key: self.context.key.to_string(),
            op: self.context.op,
            node: self.context.node,
            client: Some(self.context.client),
            at_us: self.context.at_us,
            stale_us: None,
            description,
            acknowledged: self.acknowledged,
            is_allowed: false,
        };
        match self.verdict {
            ReadVerdict::Allowed | ReadVerdict::Forgotten => None,
            ReadVerdict::Stale(by) => {
                let found =
                    if self.found == ObservedValue::Absent { "nothing" } else { "an older value" };
                let description =
                    format!("found {found}, replaced at least {by} before the read began");
                Some(ConsistencyFinding {
                    stale_us: Some(by.0),
                    is_allowed: !self.must_be_fresh,
                    ..finding(ViolationKind::StaleRead, description)
                })
            }
            ReadVerdict::Foreign(_) => Some(finding(
                ViolationKind::ForeignRead,
                "found a value that this run did not write".into(),
            )),
            ReadVerdict::Rejected => Some(finding(
                ViolationKind::RefusedRead,
                "found a value whose write was refused".into(),
            )),
        }
    }
}
