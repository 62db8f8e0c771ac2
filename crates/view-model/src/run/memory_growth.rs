//! Describes the nodes whose memory grew during a run.

use fwit_analysis::run::memory_growth::{MemoryGrowth, find_memory_growth};
use fwit_analysis::run::view::ServerMetrics;

use crate::number_format::{format_bytes, format_percent};

/// One sentence for each node whose memory grew steadily.
pub fn describe_memory_growth(metrics: &ServerMetrics) -> Vec<String> {
    let describe = |growth: MemoryGrowth| {
        format!(
            "The memory of {} grew by {} a minute, from {} to {}.",
            growth.node,
            format_percent(growth.share_per_minute),
            format_bytes(growth.first_bytes as u64),
            format_bytes(growth.last_bytes as u64)
        )
    };
    find_memory_growth(metrics).into_iter().map(describe).collect()
}

#[cfg(test)]
mod tests {
    use fwit_analysis::run::view::NodeMetricSeries;

    use super::*;

    #[test]
    fn names_the_growth_per_minute() {
        let t_s: Vec<f64> = (0..40).map(f64::from).map(|i| 2.0 * i).collect();
        let n = t_s.len();
        let node = NodeMetricSeries {
            node: "n2".into(),
            cpu: vec![None; n],
            memory_bytes: t_s.iter().map(|t| Some(1e8 + 1e5 * t)).collect(),
            tasks: vec![None; n],
            open_files: vec![Some(7.0); n],
        };
        let notes = describe_memory_growth(&ServerMetrics { t_s, nodes: vec![node] });
        assert!(notes[0].starts_with("The memory of n2 grew by 5.77"), "{notes:?}");
    }
}
