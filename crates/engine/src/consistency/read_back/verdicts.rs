//! Compares what the nodes return for one key or counter with the acknowledged writes.

use futures_util::future::join_all;
use fwit_plan::protocol::KeyPool;
use fwit_run_file::verification::{UncheckedCount, UncheckedReason, ViolationKind};

use super::{ReadBackItem, parse_counter_value, values_differ};
use crate::consistency::history::CounterHistory;
use crate::consistency::key_reader::{KeyReadResult, KeyReader};
use crate::consistency::register::{ObservedValue, ReadVerdict};
use crate::consistency::results::{ConsistencyFinding, ReadBackResult};
use crate::environment::{Clock, Transport};
use crate::run_state::{RecordingState, RoutingState, SharedRunState};

/// The result for an item.
pub(super) enum ItemVerdict {
    /// It matches the acknowledged writes.
    Correct(ObservedValue),
    Unknown(UncheckedReason),
    /// This node has something else.
    Wrong {
        node: u16,
        violation: ViolationKind,
        description: String,
    },
    /// A counter is wrong by `difference` increments: missing if negative.
    CounterMismatch {
        node: u16,
        difference: i64,
        description: String,
    },
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Severity {
    Correct,
    Unknown,
    Wrong,
}

impl ItemVerdict {
    pub(super) fn is_wrong(&self) -> bool {
        self.severity() == Severity::Wrong
    }

    fn severity(&self) -> Severity {
        match self {
            ItemVerdict::Correct(_) => Severity::Correct,
            ItemVerdict::Unknown(_) => Severity::Unknown,
            ItemVerdict::Wrong { .. } | ItemVerdict::CounterMismatch { .. } => Severity::Wrong,
        }
    }
}

#[derive(Debug)]
pub(super) struct ItemVerifier<'a, T, C> {
    clock: &'a C,
    routing: &'a RoutingState,
    recording: &'a RecordingState,
    reader: KeyReader<'a, T, C>,
}

impl<'a, T: Transport, C: Clock> ItemVerifier<'a, T, C> {
    pub fn new(run: &'a SharedRunState<T, C>) -> Self {
        ItemVerifier {
            clock: &run.clock,
            routing: &run.routing,
            recording: &run.recording,
            reader: KeyReader::new(run),
        }
    }

    /// Compares an item with the acknowledged writes, at all these nodes. Also returns how many of
    /// them responded.
    ///
    /// # Errors
    /// When none of them returned a valid response.
    pub async fn verify_item(
        &self,
        nodes: &[u16],
        item: &ReadBackItem,
    ) -> Result<(ItemVerdict, usize), String> {
        let (pool, key) = item.pool_and_key();
        let reads = join_all(nodes.iter().map(|node| self.reader.read_key(*node, pool, key))).await;
        let mut responses = Vec::<KeyReadResult>::new();
        let mut last_error = String::new();
        for read in reads {
            match read {
                // Several nodes may redirect to the same one.
                Ok(read) if responses.iter().any(|other| other.node == read.node) => {}
                Ok(read) => responses.push(read),
                Err(error) => last_error = error,
            }
        }

        let verdicts = responses.iter().map(|read| match item {
            ReadBackItem::Key(..) | ReadBackItem::Unstored(..) => {
                self.evaluate_key(pool, key, read)
            }
            ReadBackItem::Counter(_, counter) => evaluate_counter(*counter, read),
        });
        let verdict = if self.reader.replica_read_index(pool).is_some() {
            // Any of these nodes may be the leader. The comparison of replicas reports the others.
            verdicts.min_by_key(ItemVerdict::severity)
        } else {
            self.combine_verdicts(verdicts.collect(), &responses)
        };
        Ok((verdict.ok_or(last_error)?, responses.len()))
    }

    /// The most serious verdict. But if one node has the write, it is not lost: the nodes disagree.
    /// There is one verdict for each response.
    fn combine_verdicts(
        &self,
        verdicts: Vec<ItemVerdict>,
        responses: &[KeyReadResult],
    ) -> Option<ItemVerdict> {
        let correct = verdicts.iter().position(|verdict| verdict.severity() == Severity::Correct);
        // Of equally serious ones, this selects the first.
        let worst =
            verdicts.into_iter().min_by_key(|verdict| std::cmp::Reverse(verdict.severity()))?;
        let Some(correct) = correct.map(|index| &responses[index]) else { return Some(worst) };

        let differing = responses.iter().find(|read| values_differ(read.found, correct.found));
        let (node, difference) = match (&worst, differing) {
            (ItemVerdict::Wrong { node, violation: ViolationKind::Missing, .. }, _) => {
                (*node, "lacks the key that")
            }
            (ItemVerdict::Wrong { node, violation: ViolationKind::Outdated, .. }, _) => {
                (*node, "has an older value than")
            }
            (ItemVerdict::Correct(_), Some(read)) => (read.node, "has another value than"),
            _ => return Some(worst),
        };
        let description = format!(
            "{} {difference} {} has",
            self.routing.node_name(node),
            self.routing.node_name(correct.node)
        );
        Some(ItemVerdict::Wrong { node, violation: ViolationKind::Differs, description })
    }

    fn evaluate_key(&self, pool: KeyPool, key: &str, read: &KeyReadResult) -> ItemVerdict {
        let verdict = self.recording.history.borrow().classify_final_value(pool, key, read.found);
        let (violation, description) = match verdict {
            ReadVerdict::Allowed => return ItemVerdict::Correct(read.found),
            ReadVerdict::Forgotten => return ItemVerdict::Unknown(UncheckedReason::HistoryLimit),
            ReadVerdict::Stale(_) if read.found == ObservedValue::Absent => {
                (ViolationKind::Missing, "the key is absent")
            }
            ReadVerdict::Stale(_) => (ViolationKind::Outdated, "the key has an older value"),
            ReadVerdict::Foreign(_) => {
                (ViolationKind::Foreign, "the key has a value that this run did not write")
            }
            ReadVerdict::Rejected => {
                (ViolationKind::Refused, "the key has a value whose write was refused")
            }
        };
        ItemVerdict::Wrong { node: read.node, violation, description: description.to_string() }
    }

    /// Adds the final result of an item.
    pub fn record_item_verdict(
        &self,
        result: &mut ReadBackResult,
        item: &ReadBackItem,
        verdict: ItemVerdict,
    ) {
        let (node, violation, description) = match verdict {
            ItemVerdict::Correct(found) => return count_correct_item(result, item, found),
            ItemVerdict::Unknown(reason) => {
                return result.add_unchecked(item, UncheckedCount::new(reason, 1));
            }
            ItemVerdict::Wrong { node, violation, description } => {
                count_wrong_key(result, violation);
                (node, violation, description)
            }
            ItemVerdict::CounterMismatch { node, difference, description } if difference < 0 => {
                result.counters_low += 1;
                result.increments_lost += difference.unsigned_abs();
                (node, ViolationKind::CounterLow, description)
            }
            ItemVerdict::CounterMismatch { node, difference, description } => {
                result.counters_high += 1;
                result.increments_extra += difference.unsigned_abs();
                (node, ViolationKind::CounterHigh, description)
            }
        };
        let start = self.recording.windows.get().start;
        let (pool, key) = item.pool_and_key();
        let op = self.reader.read_back_operation(pool);
        let mut history = self.recording.history.borrow_mut();
        let acknowledged = match violation {
            ViolationKind::Refused => None,
            _ => history.last_acknowledged_write(pool, key),
        };
        history.findings.add_finding(ConsistencyFinding {
            violation,
            key: key.to_string(),
            op: op.unwrap_or_default() as u8,
            node,
            client: None,
            at_us: self.clock.now().since(start).0,
            stale_us: None,
            description,
            acknowledged,
            is_allowed: false,
        });
    }
}

/// Compares a counter with the increments of the run.
fn evaluate_counter(counter: CounterHistory, read: &KeyReadResult) -> ItemVerdict {
    let value = parse_counter_value(read.found, read.text.as_deref());
    let (Some(before), Some(now)) = (counter.before, value) else {
        return ItemVerdict::Unknown(UncheckedReason::NotANumber);
    };
    let increase = now.saturating_sub(before);
    let min_increase = i64::try_from(counter.acknowledged).unwrap_or(i64::MAX);
    let uncertain = counter.unacknowledged.saturating_add(counter.inherited);
    let max_increase = min_increase.saturating_add(i64::try_from(uncertain).unwrap_or(i64::MAX));
    let difference = increase - increase.clamp(min_increase, max_increase);
    if difference == 0 {
        return ItemVerdict::Correct(read.found);
    }
    let unacknowledged_note = if counter.unacknowledged > 0 {
        format!(", {} more were sent without a response", counter.unacknowledged)
    } else {
        String::new()
    };
    let description = format!(
        "rose by {increase}; {} increments were acknowledged{unacknowledged_note}",
        counter.acknowledged
    );
    ItemVerdict::CounterMismatch { node: read.node, difference, description }
}

fn count_correct_item(result: &mut ReadBackResult, item: &ReadBackItem, found: ObservedValue) {
    match item {
        ReadBackItem::Key(..) => {
            result.present += 1;
            result.not_compared += u64::from(found == ObservedValue::Present);
            result.values_compared += u64::from(matches!(found, ObservedValue::Value(_)));
        }
        ReadBackItem::Counter(..) => result.counters_right += 1,
        ReadBackItem::Unstored(..) => {}
    }
}

fn count_wrong_key(result: &mut ReadBackResult, violation: ViolationKind) {
    match violation {
        ViolationKind::Missing => result.missing += 1,
        ViolationKind::Outdated => result.outdated += 1,
        ViolationKind::Refused => result.rejected += 1,
        ViolationKind::Differs => result.differs += 1,
        _ => result.foreign += 1,
    }
}
