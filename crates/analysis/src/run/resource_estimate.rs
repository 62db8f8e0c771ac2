//! Estimates, before a start, the file size and the memory that a plan needs.

use fwit_plan::plan::{LoadModel, Plan};
use fwit_run_file::format::MAX_SERIES_BUCKETS;

/// Size of an operation's second in the file, without its latencies, bytes.
const SECOND_BYTES: f64 = 75.0;
/// Size of a histogram bucket in the file, bytes: its distance from the previous one, and its
/// count.
const CELL_FILE_BYTES: f64 = 5.0;
/// Size of a bucket in memory, bytes.
const CELL_BYTES: f64 = 8.0;
/// Typical maximum number of buckets for the latencies of one second.
const TYPICAL_MAX_CELLS_PER_SECOND: f64 = 120.0;
/// Memory of a waiting arrival, bytes.
const ARRIVAL_BYTES: f64 = 1_000.0;

/// The typical maximum of the resources that a plan needs. The speed of its cluster is not known
/// beforehand.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct ResourceEstimate {
    /// Seconds in the file.
    pub seconds: f64,
    /// Size of the file, bytes.
    pub file_bytes: f64,
    /// Memory of page and worker together, bytes, including creating the file and reading it once.
    pub memory_bytes: f64,
}

pub fn estimate_resources(plan: &Plan) -> ResourceEstimate {
    let seconds = plan.load.total_duration().as_secs();
    let used = plan.mix.iter().filter(|(_, weight)| *weight > 0).count().max(1) as f64;
    let (rate, queue) = match plan.load.model {
        LoadModel::Open { rate_per_s, .. } => (rate_per_s, f64::from(plan.load.queue_max)),
        LoadModel::Closed { think, jitter } => {
            // Assume that every request takes a millisecond.
            let cycle = 0.001 + think.as_secs() + jitter.as_secs() / 2.0;
            (f64::from(plan.load.clients) / cycle, 0.0)
        }
    };
    // The queue can't hold more than all arrivals.
    let queue = queue.min(rate * seconds);
    // Two histograms: latency at the cluster, and response time.
    let cells = 2.0 * seconds * used * (rate / used).min(TYPICAL_MAX_CELLS_PER_SECOND);
    let cells = cells.min(MAX_SERIES_BUCKETS as f64);
    let file_bytes = 300_000.0 + cells * CELL_FILE_BYTES + seconds * used * SECOND_BYTES;
    let memory_bytes = cells * CELL_BYTES + queue * ARRIVAL_BYTES + 8.0 * file_bytes;
    ResourceEstimate { seconds, file_bytes, memory_bytes }
}

#[cfg(test)]
mod tests {
    use super::*;
    use fwit_plan::plan::preset_plan;
    use fwit_quantities::units::Micros;
    use fwit_run_file::MAX_RUN_FILE_BYTES;

    #[test]
    fn quick_plan_is_small_and_longest_plan_fits_the_file_limit() {
        let mut plan = preset_plan("quick").unwrap();
        assert!(
            estimate_resources(&plan).file_bytes < 1_000_000.0,
            "{:?}",
            estimate_resources(&plan)
        );
        plan.load.warmup = Micros::from_secs(86_400.0);
        plan.load.duration = Micros::from_secs(86_400.0);
        plan.load.clients = 10_000;
        let largest = estimate_resources(&plan);
        assert!(
            largest.file_bytes < MAX_RUN_FILE_BYTES as f64 && largest.file_bytes > 1e8,
            "{largest:?}"
        );
        plan.load.model = LoadModel::Open {
            rate_per_s: 0.01,
            arrivals: fwit_plan::plan::ArrivalDistribution::Poisson,
        };
        assert!(estimate_resources(&plan).memory_bytes < largest.memory_bytes);
    }
}
