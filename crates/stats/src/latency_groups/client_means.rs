//! The mean latencies of a client, for each operation and pooled over several.

/// What an operation does to the data.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum DataAccessKind {
    /// Only reads.
    Read,
    Write,
    /// Neither (publish, ping).
    Other,
}

/// The mean latency of one operation of one client.
#[derive(Debug, Clone, PartialEq)]
pub struct OperationMeanLatency {
    /// Its name.
    pub op: String,
    /// What it does.
    pub kind: DataAccessKind,
    /// Finished requests.
    pub count: u64,
    /// Mean latency in microseconds.
    pub mean_us: f64,
    /// Standard deviation of single requests in microseconds; imported files often have none.
    pub sd_us: Option<f64>,
}

/// A client with its means, from a run or an imported file.
#[derive(Debug, Clone, PartialEq)]
pub struct ClientMeanLatencies {
    pub name: String,
    /// Its node, if known.
    pub node: Option<String>,
    /// Its operations. Those without finished requests may be missing.
    pub ops: Vec<OperationMeanLatency>,
}

/// A client's mean latency over some operations.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct PooledMeanLatency {
    /// Requests.
    pub count: u64,
    /// Mean in microseconds, with operations weighted by their requests.
    pub mean_us: f64,
    /// Standard deviation of single requests, within and between the operations. `None` if an
    /// operation has none.
    pub sd_us: Option<f64>,
}

impl ClientMeanLatencies {
    /// Mean over the operations for which `includes_operation` is true. `None` without finished
    /// requests, or if no mean is a valid number.
    pub fn pooled_mean(
        &self,
        includes_operation: impl Fn(&OperationMeanLatency) -> bool,
    ) -> Option<PooledMeanLatency> {
        let is_usable = |o: &&OperationMeanLatency| {
            includes_operation(o) && o.count > 0 && o.mean_us.is_finite() && o.mean_us >= 0.0
        };
        let ops: Vec<&OperationMeanLatency> = self.ops.iter().filter(is_usable).collect();
        let count: u64 = ops.iter().fold(0, |n, o| n.saturating_add(o.count));
        if count == 0 {
            return None;
        }
        let share = |o: &OperationMeanLatency| o.count as f64 / count as f64;
        let mean_us: f64 = ops.iter().map(|o| share(o) * o.mean_us).sum();
        let variance: Option<f64> = ops
            .iter()
            .map(|o| {
                let sd = o.sd_us.filter(|s| s.is_finite() && *s >= 0.0)?;
                let deviation = o.mean_us - mean_us;
                Some(share(o) * (sd * sd + deviation * deviation))
            })
            .sum();
        Some(PooledMeanLatency { count, mean_us, sd_us: variance.map(f64::sqrt) })
    }
}
