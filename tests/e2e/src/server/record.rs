//! The test server's records of all requests, with which tests compare the page's numbers.

use std::time::Duration;

/// One request. Instants are relative to the server's start.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RequestRecord {
    /// When its headers were read.
    pub arrived: Duration,
    /// When its response was passed on for sending.
    pub responded: Duration,
}

impl RequestRecord {
    pub fn response_time(&self) -> Duration {
        self.responded - self.arrived
    }
}

/// The requests of a load, in the order of their responses.
#[derive(Debug, Clone, Default)]
pub struct RequestRecords(pub Vec<RequestRecord>);

impl RequestRecords {
    /// Requests that arrived within `length`, beginning `skip` after the first request. As in the
    /// engine, they count even if their response comes later: those are often the slowest.
    pub fn arrived_in_window(&self, skip: Duration, length: Duration) -> Self {
        let Some(first) = self.0.iter().map(|r| r.arrived).min() else { return Self::default() };
        let from = first + skip;
        Self(
            self.0
                .iter()
                .filter(|r| r.arrived >= from && r.arrived < from + length)
                .copied()
                .collect(),
        )
    }

    /// The `count` requests that arrived last.
    pub fn last_arrivals(&self, count: usize) -> Self {
        let mut records = self.0.clone();
        records.sort_by_key(|r| r.arrived);
        Self(records.split_off(records.len().saturating_sub(count)))
    }

    /// A percentile (0 to 1) of the server's response time by the nearest-rank method, in
    /// milliseconds; 0 without requests.
    pub fn percentile_ms(&self, p: f64) -> f64 {
        let mut times: Vec<Duration> = self.0.iter().map(RequestRecord::response_time).collect();
        times.sort_unstable();
        let rank = (p * times.len() as f64).ceil() as usize;
        times.get(rank.saturating_sub(1)).map_or(0.0, |t| t.as_secs_f64() * 1e3)
    }

    /// The mean of the server's response time, in milliseconds; 0 without requests.
    pub fn mean_ms(&self) -> f64 {
        let sum: f64 = self.0.iter().map(|r| r.response_time().as_secs_f64() * 1e3).sum();
        sum / self.0.len().max(1) as f64
    }

    /// Mean number of concurrent requests at the server over `length`, beginning `skip` after the
    /// first request.
    pub fn mean_concurrency(&self, skip: Duration, length: Duration) -> f64 {
        let Some(first) = self.0.iter().map(|r| r.arrived).min() else { return 0.0 };
        let from = first + skip;
        let to = first + skip + length;
        let inside = |r: &RequestRecord| {
            r.responded.min(to).saturating_sub(r.arrived.max(from)).as_secs_f64()
        };
        self.0.iter().map(inside).sum::<f64>() / length.as_secs_f64()
    }

    /// The fraction of requests that took longer than `ms`.
    pub fn fraction_slower_than(&self, ms: f64) -> f64 {
        let above = self.0.iter().filter(|r| r.response_time().as_secs_f64() * 1e3 > ms).count();
        above as f64 / self.0.len().max(1) as f64
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn computes_statistics_and_windows_of_records() {
        let record = |arrived, took| RequestRecord {
            arrived: Duration::from_millis(arrived),
            responded: Duration::from_millis(arrived + took),
        };
        let records = RequestRecords(vec![
            record(100, 10),
            record(100, 20),
            record(110, 30),
            record(140, 60),
        ]);
        assert!((records.percentile_ms(0.5) - 20.0).abs() < 1e-9);
        assert!((records.percentile_ms(0.99) - 60.0).abs() < 1e-9);
        assert!((records.mean_ms() - 30.0).abs() < 1e-9);
        let whole = records.mean_concurrency(Duration::ZERO, Duration::from_millis(100));
        let middle = records.mean_concurrency(Duration::from_millis(10), Duration::from_millis(20));
        assert!((whole - 1.2).abs() < 1e-9 && (middle - 1.5).abs() < 1e-9, "{whole}, {middle}");
        assert!((records.fraction_slower_than(25.0) - 0.5).abs() < 1e-9);
        let window =
            records.arrived_in_window(Duration::from_millis(10), Duration::from_millis(30));
        assert_eq!(window.0, [record(110, 30)]);
        assert_eq!(records.last_arrivals(2).0, [record(110, 30), record(140, 60)]);
        assert!(RequestRecords::default().percentile_ms(0.5).abs() < 1e-9);
    }
}
