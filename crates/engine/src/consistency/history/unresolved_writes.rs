//! Carries writes with an unknown outcome from one period of an experiment to the next.

use fwit_plan::protocol::KeyPool;
use fwit_quantities::units::Micros;

use super::OperationHistory;
use crate::consistency::register::KeyWriteHistory;

/// Inherited writes have the start time zero, and all others a later one.
const MIN_OWN_WRITE_START: Micros = Micros(1);

/// Writes without a clear result. The cluster may apply them at any later time.
#[derive(Clone, Debug, Default)]
pub struct UnresolvedWrites {
    pub(super) writes: Vec<UnresolvedWrite>,
    /// The number of increments of each counter.
    increments: Vec<(String, u64)>,
}

#[derive(Clone, Debug)]
pub(super) struct UnresolvedWrite {
    pool: KeyPool,
    key: String,
    /// The hash of its value. `None` for a delete.
    value: Option<u64>,
}

impl OperationHistory {
    /// The writes of this run whose outcome is unknown, without those that it inherited.
    pub fn unresolved_writes(&self) -> UnresolvedWrites {
        let of_key = |(pool, key, register): (KeyPool, &String, &KeyWriteHistory)| {
            let values = register.unacknowledged_values(MIN_OWN_WRITE_START);
            values
                .map(|value| UnresolvedWrite { pool, key: key.clone(), value })
                .collect::<Vec<_>>()
        };
        let open = self.counters.iter().filter(|(_, counter)| counter.unacknowledged > 0);
        UnresolvedWrites {
            writes: self.iter_key_histories().flat_map(of_key).collect(),
            increments: open.map(|(key, counter)| (key.clone(), counter.unacknowledged)).collect(),
        }
    }

    /// Takes over writes of an earlier period, which may still take effect in this one.
    pub fn inherit_unresolved_writes(&mut self, pending: UnresolvedWrites) {
        for UnresolvedWrite { pool, key, value } in pending.writes {
            let number = self.next_write_number;
            self.next_write_number = self.next_write_number.wrapping_add(1);
            if let Some(registers) = self.key_histories_mut(pool) {
                let delta = registers.entry(key).or_default().record_write_start(
                    number,
                    0,
                    value,
                    Micros::ZERO,
                );
                self.tracked_writes = self.tracked_writes.saturating_add_signed(delta);
            }
        }
        for (key, count) in pending.increments {
            self.counters.entry(key).or_default().inherited = count;
        }
    }
}
