//! Locust's history: its figures over time.

use std::collections::BTreeMap;

use fwit_plan::protocol::OperationKind;

use super::rows::{AGGREGATE_NAME, LocustRowStats};
use crate::csv_rows::{CsvRowReader, is_same_column_name};
use crate::draft::{MAX_SERIES_SECONDS, MAX_USERS, RunDraft};
use crate::tools::even_share::even_share;
use crate::tools::timestamps;
use crate::units::epoch_secs_to_micros;

/// The requests that ended in one second.
struct SecondCounts {
    start_us: i64,
    successes: u64,
    failures: u64,
}

#[derive(Default)]
struct RequestSums {
    requests: u64,
    failures: u64,
}

struct WindowPercentiles {
    p50_us: u64,
    p99_us: u64,
}

/// Seconds of a history. The difference between a row and the one before is spread evenly over the
/// seconds between them.
#[derive(Default)]
pub(super) struct HistorySeries {
    /// Whether the file has rows for single names.
    is_full_history: bool,
    /// Whether a row's 100th percentile is below the maximum of the run so far, which shows that
    /// percentiles cover a sliding window.
    has_windowed_max: bool,
    from_us: Option<i64>,
    to_us: i64,
    /// The time of the rows before those at `to_us`.
    previous_us: Option<i64>,
    /// Requests and failures of all names per second, used if the file has no rows for single
    /// names.
    aggregate_counts: BTreeMap<i64, RequestSums>,
    users: BTreeMap<i64, f64>,
    peak_users: f64,
    percentiles: BTreeMap<i64, WindowPercentiles>,
}

impl HistorySeries {
    pub(super) fn add_aggregate_row(
        &mut self,
        draft: &mut RunDraft,
        at: i64,
        users: Option<f64>,
        before: &LocustRowStats,
        now: &LocustRowStats,
    ) {
        let longest = now.percentiles.iter().find(|(p, _)| *p >= 1.0).map(|(_, us)| *us);
        // Latencies from 100 ms on are rounded to two significant digits.
        let is_below = |(longest, max): (u64, u64)| longest < max - max / 10;
        self.has_windowed_max |= now.requests > 0 && longest.zip(now.max_us).is_some_and(is_below);
        let second = self.extend_range_and_get_second(at, now.requests > 0);
        if now.requests < before.requests {
            draft.warn(
                "Its counts decrease: Locust reset its statistics, and earlier requests are \
                     not counted.",
            );
        }
        if self.aggregate_counts.len() as i64 >= MAX_SERIES_SECONDS {
            return;
        }
        for SecondCounts { start_us: second, successes, failures } in
            self.spread_increase(second, before, now)
        {
            let RequestSums { requests: request_sum, failures: failure_sum } =
                self.aggregate_counts.entry(second).or_default();
            *request_sum = request_sum.saturating_add(successes + failures);
            *failure_sum = failure_sum.saturating_add(failures);
            if let Some(users) = users.filter(|users| *users <= MAX_USERS) {
                self.users.insert(second, users);
                self.peak_users = self.peak_users.max(users);
            }
            let at = |p: f64| now.percentiles.iter().find(|(known, _)| (known - p).abs() < 1e-9);
            if let (Some((_, p50)), Some((_, p99))) = (at(0.5), at(0.99))
                && *p99 > 0
            {
                self.percentiles.insert(second, WindowPercentiles { p50_us: *p50, p99_us: *p99 });
            }
        }
    }

    pub(super) fn add_operation_row(
        &mut self,
        draft: &mut RunDraft,
        row_time_us: i64,
        op: (&str, Option<OperationKind>),
        before: &LocustRowStats,
        now: &LocustRowStats,
    ) {
        self.is_full_history = true;
        let second = self.extend_range_and_get_second(row_time_us, now.requests > 0);
        for counts in self.spread_increase(second, before, now) {
            draft.add_counts_to_second(
                counts.start_us,
                op,
                counts.successes,
                counts.failures,
                None,
            );
        }
    }

    /// The counts of each second up to the one that begins at `last_us`.
    fn spread_increase(
        &self,
        last_us: i64,
        before: &LocustRowStats,
        now: &LocustRowStats,
    ) -> impl Iterator<Item = SecondCounts> + use<> {
        /// A longer time between rows is a pause between two runs.
        const MAX_INTERVAL_S: i64 = 600;
        let interval_s = self.previous_us.map(|us| (last_us - us) / 1_000_000 + 1);
        let seconds = interval_s.filter(|s| (1..=MAX_INTERVAL_S).contains(s)).unwrap_or(1);
        let failures = counter_increase(before.failures, now.failures);
        let successes = counter_increase(before.requests, now.requests).saturating_sub(failures);
        (0..seconds).map(move |index| {
            let part = |sum| even_share(sum, index, seconds);
            SecondCounts {
                start_us: last_us - (seconds - 1 - index) * 1_000_000,
                successes: part(successes),
                failures: part(failures),
            }
        })
    }

    /// The second that a row belongs to.
    fn extend_range_and_get_second(&mut self, row_time_us: i64, has_requests: bool) -> i64 {
        let second = row_time_us - 1_000_000;
        // If the first row has no requests, its time is the start of the run.
        let from = if has_requests { second } else { row_time_us };
        let known = self.from_us.get_or_insert(from);
        *known = (*known).min(from);
        if row_time_us > self.to_us {
            self.previous_us = Some(self.to_us).filter(|us| *us > 0);
            self.to_us = row_time_us;
        }
        second.max(*known)
    }

    pub(super) fn is_full_history(&self) -> bool {
        self.is_full_history
    }

    /// Whether percentiles are those of the last ten seconds, not of the run so far. In a short
    /// history, that depends on Locust's version.
    pub(super) fn has_windowed_percentiles(&self) -> bool {
        self.is_full_history || self.has_windowed_max
    }

    pub(super) fn write_to_draft(self, draft: &mut RunDraft) {
        let is_recent = self.has_windowed_percentiles();
        let Some(from) = self.from_us else { return };
        for (second, RequestSums { requests, failures }) in &self.aggregate_counts {
            let successes = requests.saturating_sub(*failures);
            let users = self.users.get(second).copied();
            match self.is_full_history {
                true => draft.set_users_for_second(*second, users),
                false => draft.add_counts_to_second(
                    *second,
                    (AGGREGATE_NAME, None),
                    successes,
                    *failures,
                    users,
                ),
            }
        }
        if is_recent {
            for (second, WindowPercentiles { p50_us, p99_us }) in &self.percentiles {
                draft.set_percentiles_for_second(*second, *p50_us, *p99_us);
            }
        }
        draft.clients_planned = (self.peak_users > 0.0).then_some(self.peak_users as u32);
        draft.started_us = Some(from);
        draft.duration_s = Some(self.to_us.saturating_sub(from) as f64 / 1e6);
    }
}

/// The increase since the row before. If the count fell, it was reset, and all of it is new.
fn counter_increase(before: u64, now: u64) -> u64 {
    now.checked_sub(before).unwrap_or(now)
}

/// Whether the first rows are the newest, after a spreadsheet sorted them.
pub(super) fn is_newest_first(head: &[u8]) -> bool {
    let mut rows = CsvRowReader::new(head, b',');
    let mut times = Vec::new();
    let mut column = None;
    while rows.advance_row().unwrap_or(false) {
        if column.is_none() {
            column =
                rows.all_cells().iter().position(|name| is_same_column_name(name, "Timestamp"));
            continue;
        }
        times.extend(parse_row_timestamp(&rows.cell_text(column)));
    }
    let falls = times.windows(2).filter(|pair| pair[1] < pair[0]).count();
    let rises = times.windows(2).filter(|pair| pair[1] > pair[0]).count();
    falls > rises
}

/// A row's time, µs since 1970.
pub(super) fn parse_row_timestamp(text: &str) -> Option<i64> {
    let date = || timestamps::parse_timestamp(text, None)?.epoch_us;
    text.parse().ok().and_then(epoch_secs_to_micros).or_else(date)
}

/// The same table with its rows in the other order.
pub(super) fn reverse_rows(text: &str) -> String {
    let (header, rows) = text.split_once('\n').unwrap_or((text, ""));
    let mut lines = vec![header];
    lines.extend(rows.lines().rev().filter(|line| !line.is_empty()));
    lines.join("\n") + "\n"
}
