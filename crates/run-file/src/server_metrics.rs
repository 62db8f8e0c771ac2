//! The nodes' metrics (CPU, memory and others) during a run, for files and views.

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
    /// The protocol's further metrics that it has reported.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub metrics: Vec<NamedMetricSeries>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NamedMetricSeries {
    pub name: String,
    /// Otherwise it is a gauge.
    pub is_counter: bool,
    /// For a counter, its increase per second since the previous reading.
    pub values: Vec<Option<f64>>,
}

impl ServerMetrics {
    /// Whether all lists have the same length, and times rise.
    pub(crate) fn is_well_formed(&self) -> bool {
        let n = self.t_s.len();
        let lists = |v: &NodeMetricSeries| {
            [&v.cpu, &v.memory_bytes, &v.tasks, &v.open_files].iter().all(|list| list.len() == n)
                && v.metrics.iter().all(|metric| metric.values.len() == n)
        };
        self.nodes.iter().all(lists)
            && self.t_s.iter().all(|t| t.is_finite())
            && self.t_s.windows(2).all(|w| w[0] < w[1])
    }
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
            metrics: Vec::new(),
        };
        ServerMetrics { t_s, nodes: vec![node] }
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
