//! Finds nodes whose memory grew steadily during a run, as it does with a leak.

use fwit_run_file::server_metrics::{NodeMetricSeries, ServerMetrics};

const MIN_READINGS: usize = 10;
const MIN_DURATION_S: f64 = 45.0;
/// The sawtooth of a garbage collector fits a straight line worse than this.
const MIN_R_SQUARED: f64 = 0.8;
const MIN_SHARE_PER_MINUTE: f64 = 0.01;

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct MemoryGrowth<'a> {
    pub node: &'a str,
    /// The slope of a least-squares line, as a share of the mean: 0.03 for 3 %.
    pub share_per_minute: f64,
    pub first_bytes: f64,
    pub last_bytes: f64,
}

struct Reading {
    at_s: f64,
    bytes: f64,
}

pub fn find_memory_growth(metrics: &ServerMetrics) -> Vec<MemoryGrowth<'_>> {
    metrics.nodes.iter().filter_map(|node| fit_growth(&metrics.t_s, node)).collect()
}

fn fit_growth<'a>(times_s: &[f64], node: &'a NodeMetricSeries) -> Option<MemoryGrowth<'a>> {
    let known = times_s.iter().zip(&node.memory_bytes);
    let readings = Vec::from_iter(
        known.filter_map(|(at_s, bytes)| Some(Reading { at_s: *at_s, bytes: (*bytes)? })),
    );
    let first = readings.first()?;
    let last = readings.last()?;
    if readings.len() < MIN_READINGS || last.at_s - first.at_s < MIN_DURATION_S {
        return None;
    }
    let count = readings.len() as f64;
    let mean_s = readings.iter().map(|reading| reading.at_s).sum::<f64>() / count;
    let mean_bytes = readings.iter().map(|reading| reading.bytes).sum::<f64>() / count;
    let mut time_squares = 0.0;
    let mut byte_squares = 0.0;
    let mut products = 0.0;
    for reading in &readings {
        let seconds = reading.at_s - mean_s;
        let bytes = reading.bytes - mean_bytes;
        time_squares += seconds * seconds;
        byte_squares += bytes * bytes;
        products += seconds * bytes;
    }
    let r_squared = products * products / (time_squares * byte_squares);
    let share_per_minute = 60.0 * products / time_squares / mean_bytes;
    // Constant readings give NaN, which fails the comparison.
    let is_steady = r_squared >= MIN_R_SQUARED && share_per_minute >= MIN_SHARE_PER_MINUTE;
    is_steady.then_some(MemoryGrowth {
        node: &node.node,
        share_per_minute,
        first_bytes: first.bytes,
        last_bytes: last.bytes,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// For one minute of readings.
    fn share_per_minute(bytes_at: fn(f64) -> f64) -> Option<f64> {
        let t_s = Vec::from_iter((0..=30).map(|index| 2.0 * f64::from(index)));
        let memory_bytes = t_s.iter().map(|at_s| Some(bytes_at(*at_s))).collect();
        let node = NodeMetricSeries { memory_bytes, ..NodeMetricSeries::default() };
        let metrics = ServerMetrics { t_s, nodes: vec![node] };
        find_memory_growth(&metrics).first().map(|growth| growth.share_per_minute)
    }

    #[test]
    fn only_steady_growth_is_reported() {
        let share = share_per_minute(|at_s| 100e6 + at_s * 50e3).unwrap();
        assert!((share - 3e6 / 101.5e6).abs() < 1e-6, "{share}");
        assert_eq!(share_per_minute(|_| 100e6), None);
        assert_eq!(share_per_minute(|at_s| 100e6 + at_s * 100.0), None);
        assert_eq!(share_per_minute(|at_s| 100e6 - at_s * 50e3), None);
        assert_eq!(share_per_minute(|at_s| 100e6 + (at_s % 10.0) * 5e6), None);
    }
}
