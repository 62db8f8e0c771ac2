//! Builds the per-second series of a draft.

use std::collections::BTreeMap;

use fwit_plan::protocol::OperationKind;
use fwit_run_file::format::OperationSecondStats;

use super::{MAX_SERIES_SECONDS, MAX_USERS, RunDraft};

/// One second of the run.
#[derive(Clone, Debug, Default)]
pub(super) struct SecondBucket {
    pub ops: BTreeMap<usize, OperationSecondStats>,
    /// p50 and p99 as the tool reported them, µs.
    pub reported_us: Option<[u32; 2]>,
    /// Requests in flight, or users.
    pub in_flight: Option<f32>,
}

impl RunDraft {
    /// Extends the run to include this time range.
    pub(crate) fn extend_time_range(&mut self, from_us: i64, to_us: i64) {
        if self.base_us.is_none() {
            self.base_us = Some(from_us);
            self.first_us = from_us;
            self.last_us = to_us;
        }
        self.first_us = self.first_us.min(from_us);
        self.last_us = self.last_us.max(to_us);
    }

    /// The second that a timestamp falls in, counted from the first timestamp that was added.
    pub(super) fn second_index(&self, us: i64) -> i64 {
        us.saturating_sub(self.base_us.unwrap_or(us)).div_euclid(1_000_000)
    }

    pub(super) fn second_bucket_mut(&mut self, second: i64) -> Option<&mut SecondBucket> {
        if second.abs() > MAX_SERIES_SECONDS {
            self.warn("It is longer than a day: charts over time show the first day.");
            return None;
        }
        Some(self.seconds.entry(second).or_default())
    }

    /// Adds one second from a tool that reports aggregates: its start (µs, on the same clock as the
    /// samples), an operation's successes and errors, and the requests in flight or users.
    pub(crate) fn add_counts_to_second(
        &mut self,
        began_us: i64,
        op: (&str, Option<OperationKind>),
        successes: u64,
        errors: u64,
        in_flight: Option<f64>,
    ) {
        self.extend_time_range(began_us, began_us.saturating_add(1_000_000));
        let op = self.register_op(op.0, op.1);
        let second = self.second_index(began_us);
        if let Some(entry) = self.second_bucket_mut(second) {
            let sums = entry.ops.entry(op).or_default();
            let saturate = |n: u64| u32::try_from(n).unwrap_or(u32::MAX);
            sums.successes = sums.successes.saturating_add(saturate(successes));
            sums.errors = sums.errors.saturating_add(saturate(errors));
            if let Some(n) = in_flight.filter(|n| (0.0..=MAX_USERS).contains(n)) {
                entry.in_flight = Some(n as f32);
            }
        }
    }

    /// Adds `n` latencies of an operation to the second that began at `began_us`.
    pub(crate) fn add_latencies_to_second(
        &mut self,
        began_us: i64,
        op: (&str, Option<OperationKind>),
        us: u64,
        n: u32,
    ) {
        self.extend_time_range(began_us, began_us.saturating_add(1_000_000));
        let op = self.register_op(op.0, op.1);
        let second = self.second_index(began_us);
        if let Some(entry) = self.second_bucket_mut(second) {
            let bucket = fwit_stats::sparse::bucket_index(us);
            entry.ops.entry(op).or_default().cluster.add_to_bucket(bucket, n);
        }
    }

    /// Sets p50 and p99 of a second, µs, for tools that report only percentiles.
    pub(crate) fn set_percentiles_for_second(&mut self, began_us: i64, p50: u64, p99: u64) {
        let second = self.second_index(began_us);
        let saturate = |us: u64| u32::try_from(us).unwrap_or(u32::MAX);
        if let Some(entry) = self.second_bucket_mut(second) {
            entry.reported_us = Some([saturate(p50), saturate(p99)]);
        }
    }

    /// Sets the number of users at a timestamp (µs, on the same clock as the samples). A timestamp
    /// before the first sample, or more than a minute after the last, is ignored.
    pub(crate) fn set_users_at_time(&mut self, at_us: i64, n: f64) {
        let near = self.first_us..=self.last_us.saturating_add(60_000_000);
        if self.base_us.is_none() || !near.contains(&at_us) || !(0.0..=MAX_USERS).contains(&n) {
            return;
        }
        let second = self.second_index(at_us);
        if let Some(entry) = self.second_bucket_mut(second) {
            entry.in_flight = Some(n as f32);
        }
    }

    /// Sets the number of users, or of requests in flight, in the second that began at `began_us`.
    pub(crate) fn set_users_for_second(&mut self, began_us: i64, users: Option<f64>) {
        self.extend_time_range(began_us, began_us.saturating_add(1_000_000));
        let second = self.second_index(began_us);
        let users = users.filter(|n| n.is_finite() && *n >= 0.0);
        if let (Some(users), Some(entry)) = (users, self.second_bucket_mut(second)) {
            entry.in_flight = Some(users as f32);
        }
    }

    /// Whether any timestamp was added.
    pub(crate) fn has_time_range(&self) -> bool {
        self.base_us.is_some()
    }

    pub(crate) fn has_series(&self) -> bool {
        !self.seconds.is_empty()
    }

    /// Takes the users and percentiles of each second from another file of the same run, and also
    /// its counts if this draft has no series. Returns whether any percentiles were taken.
    pub(crate) fn merge_series(&mut self, other: &RunDraft) -> bool {
        let Some(base_us) = other.base_us else { return false };
        let needs_counts = !self.has_series();
        let mut has_percentiles = false;
        for (at, second) in &other.seconds {
            let began_us = base_us.saturating_add(at.saturating_mul(1_000_000));
            for (op, sums) in second.ops.iter().filter(|_| needs_counts) {
                if let Some(op) = other.ops.get(*op) {
                    let op = (op.name.as_str(), op.known_kind());
                    self.add_counts_to_second(
                        began_us,
                        op,
                        sums.successes.into(),
                        sums.errors.into(),
                        None,
                    );
                }
            }
            if !self.seconds.contains_key(&self.second_index(began_us)) {
                continue;
            }
            self.set_users_for_second(began_us, second.in_flight.map(f64::from));
            if let Some([p50, p99]) = second.reported_us {
                self.set_percentiles_for_second(began_us, p50.into(), p99.into());
                has_percentiles = true;
            }
        }
        has_percentiles
    }
}
