//! The nodes' metrics (CPU, memory, threads, open files) during a run, for files and views.

use serde::{Deserialize, Serialize};

/// The metrics of all nodes that reported any.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ServerMetrics {
    /// When they were read, s since the start, ascending.
    pub t_s: Vec<f64>,
    /// One entry per node. Its lists have a value, or null, for each time in `t_s`.
    pub nodes: Vec<NodeMetricSeries>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct NodeMetricSeries {
    pub node: String,
    /// CPU cores in use, on average since the previous reading.
    pub cpu: Vec<Option<f64>>,
    /// Resident memory, bytes.
    pub memory_bytes: Vec<Option<f64>>,
    /// Threads or goroutines.
    pub tasks: Vec<Option<f64>>,
    /// Open files, including sockets.
    pub open_files: Vec<Option<f64>>,
}

/// A steady change of a node's memory.
#[derive(Clone, Debug, PartialEq)]
pub struct MemoryTrend {
    pub node: String,
    /// Change per minute, as a share of the mean: 0.03 for 3 %.
    pub per_minute: f64,
    /// First reading, bytes.
    pub from: f64,
    /// Last reading, bytes.
    pub to: f64,
}

/// A trend is reported only if the readings are numerous enough, span enough time, fit a straight
/// line well enough, and change by a large enough fraction per minute.
const MIN_READINGS: usize = 10;
const MIN_DURATION_S: f64 = 45.0;
const MIN_R_SQUARED: f64 = 0.8;
const MIN_CHANGE_PER_MINUTE: f64 = 0.01;

impl ServerMetrics {
    /// Nodes whose memory grew or shrank steadily, by a least-squares line.
    pub fn memory_trends(&self) -> Vec<MemoryTrend> {
        self.nodes.iter().filter_map(|node| fit_memory_trend(&self.t_s, node)).collect()
    }

    /// Whether all lists have the same length, and times rise.
    pub fn is_well_formed(&self) -> bool {
        let n = self.t_s.len();
        let lists = |v: &NodeMetricSeries| {
            [&v.cpu, &v.memory_bytes, &v.tasks, &v.open_files].iter().all(|list| list.len() == n)
        };
        self.nodes.iter().all(lists)
            && self.t_s.iter().all(|t| t.is_finite())
            && self.t_s.windows(2).all(|w| w[0] < w[1])
    }
}

fn fit_memory_trend(t_s: &[f64], node: &NodeMetricSeries) -> Option<MemoryTrend> {
    let points: Vec<(f64, f64)> =
        t_s.iter().zip(&node.memory_bytes).filter_map(|(t, v)| Some((*t, (*v)?))).collect();
    let (first, last) = (points.first()?, points.last()?);
    if points.len() < MIN_READINGS || last.0 - first.0 < MIN_DURATION_S {
        return None;
    }
    let n = points.len() as f64;
    let mean = |value: fn(&(f64, f64)) -> f64| points.iter().map(value).sum::<f64>() / n;
    let (t, y) = (mean(|p| p.0), mean(|p| p.1));
    let sum = |value: &dyn Fn(f64, f64) -> f64| {
        points.iter().map(|p| value(p.0 - t, p.1 - y)).sum::<f64>()
    };
    let (tt, ty, yy) = (sum(&|a, _| a * a), sum(&|a, b| a * b), sum(&|_, b| b * b));
    if tt <= 0.0 || yy <= 0.0 || y <= 0.0 || ty * ty / (tt * yy) < MIN_R_SQUARED {
        return None;
    }
    let per_minute = ty / tt * 60.0 / y;
    (per_minute.abs() >= MIN_CHANGE_PER_MINUTE).then(|| MemoryTrend {
        node: node.node.clone(),
        per_minute,
        from: first.1,
        to: last.1,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn metrics_with_memory(memory: impl Fn(f64) -> f64) -> ServerMetrics {
        let t_s: Vec<f64> = (0..31).map(|i| 2.0 * f64::from(i)).collect();
        let memory_bytes = t_s.iter().map(|t| Some(memory(*t))).collect();
        let none = vec![None; t_s.len()];
        let node = NodeMetricSeries {
            node: "n2".into(),
            memory_bytes,
            cpu: none.clone(),
            tasks: none.clone(),
            open_files: none,
        };
        ServerMetrics { t_s, nodes: vec![node] }
    }

    #[test]
    fn reports_only_steady_memory_growth() {
        // 3 MB per minute, from 100 MB on.
        let growing = metrics_with_memory(|t| 100e6 + t * 50e3).memory_trends();
        assert!((growing[0].per_minute - 3e6 / 101.5e6).abs() < 1e-6, "{growing:?}");
        assert_eq!((growing[0].from, growing[0].to), (100e6, 103e6));
        assert!(metrics_with_memory(|_| 100e6).memory_trends().is_empty());
        assert!(
            metrics_with_memory(|t| 100e6 + t * 100.0).memory_trends().is_empty(),
            "0.006 % a minute"
        );
        // A sawtooth pattern is not growth.
        assert!(metrics_with_memory(|t| 100e6 + (t % 10.0) * 5e6).memory_trends().is_empty());
    }

    #[test]
    fn detects_malformed_series() {
        let mut v = metrics_with_memory(|_| 1.0);
        assert!(v.is_well_formed());
        v.nodes[0].cpu.pop();
        assert!(!v.is_well_formed());
        v = metrics_with_memory(|_| 1.0);
        v.t_s[3] = 0.0;
        assert!(!v.is_well_formed());
    }
}
