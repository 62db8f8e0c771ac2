//! The nodes' vitals (CPU, memory, threads, open files) during a run, for files and views.

use serde::{Deserialize, Serialize};

/// The vitals of all nodes that reported any.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Vitals {
    /// When they were read, s since the start, rising.
    pub t_s: Vec<f64>,
    /// One entry per node. Its lists have a value, or null, for each time in `t_s`.
    pub nodes: Vec<NodeVitals>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct NodeVitals {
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
pub struct Growth {
    pub node: String,
    /// Change per minute, as a share of the mean: 0.03 for 3 %.
    pub per_minute: f64,
    /// First reading, bytes.
    pub from: f64,
    /// Last reading, bytes.
    pub to: f64,
}

/// Growth is reported only with at least this many readings over at least this time, s, if a
/// straight line fits them at least this well, and for at least this change per minute.
const READINGS_LEAST: usize = 10;
const LENGTH_LEAST_S: f64 = 45.0;
const R_SQUARED_LEAST: f64 = 0.8;
const GROWTH_LEAST: f64 = 0.01;

impl Vitals {
    /// Nodes whose memory grew or shrank steadily, by a least-squares line.
    pub fn growing(&self) -> Vec<Growth> {
        self.nodes.iter().filter_map(|node| growth(&self.t_s, node)).collect()
    }

    /// Whether all lists have the same length, and times rise.
    pub fn fits(&self) -> bool {
        let n = self.t_s.len();
        let lists = |v: &NodeVitals| {
            [&v.cpu, &v.memory_bytes, &v.tasks, &v.open_files].iter().all(|list| list.len() == n)
        };
        self.nodes.iter().all(lists)
            && self.t_s.iter().all(|t| t.is_finite())
            && self.t_s.windows(2).all(|w| w[0] < w[1])
    }
}

fn growth(t_s: &[f64], node: &NodeVitals) -> Option<Growth> {
    let points: Vec<(f64, f64)> =
        t_s.iter().zip(&node.memory_bytes).filter_map(|(t, v)| Some((*t, (*v)?))).collect();
    let (first, last) = (points.first()?, points.last()?);
    if points.len() < READINGS_LEAST || last.0 - first.0 < LENGTH_LEAST_S {
        return None;
    }
    let n = points.len() as f64;
    let mean = |value: fn(&(f64, f64)) -> f64| points.iter().map(value).sum::<f64>() / n;
    let (t, y) = (mean(|p| p.0), mean(|p| p.1));
    let sum = |value: &dyn Fn(f64, f64) -> f64| {
        points.iter().map(|p| value(p.0 - t, p.1 - y)).sum::<f64>()
    };
    let (tt, ty, yy) = (sum(&|a, _| a * a), sum(&|a, b| a * b), sum(&|_, b| b * b));
    if tt <= 0.0 || yy <= 0.0 || y <= 0.0 || ty * ty / (tt * yy) < R_SQUARED_LEAST {
        return None;
    }
    let per_minute = ty / tt * 60.0 / y;
    (per_minute.abs() >= GROWTH_LEAST).then(|| Growth {
        node: node.node.clone(),
        per_minute,
        from: first.1,
        to: last.1,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn vitals(memory: impl Fn(f64) -> f64) -> Vitals {
        let t_s: Vec<f64> = (0..31).map(|i| 2.0 * f64::from(i)).collect();
        let memory_bytes = t_s.iter().map(|t| Some(memory(*t))).collect();
        let none = vec![None; t_s.len()];
        let node = NodeVitals {
            node: "n2".into(),
            memory_bytes,
            cpu: none.clone(),
            tasks: none.clone(),
            open_files: none,
        };
        Vitals { t_s, nodes: vec![node] }
    }

    #[test]
    fn growth_is_told_where_it_is_one() {
        // 3 MB per minute, from 100 MB on.
        let growing = vitals(|t| 100e6 + t * 50e3).growing();
        assert!((growing[0].per_minute - 3e6 / 101.5e6).abs() < 1e-6, "{growing:?}");
        assert_eq!((growing[0].from, growing[0].to), (100e6, 103e6));
        assert!(vitals(|_| 100e6).growing().is_empty());
        assert!(vitals(|t| 100e6 + t * 100.0).growing().is_empty(), "0.006 % a minute");
        // A sawtooth pattern is not growth.
        assert!(vitals(|t| 100e6 + (t % 10.0) * 5e6).growing().is_empty());
    }

    #[test]
    fn lists_that_do_not_fit_are_seen() {
        let mut v = vitals(|_| 1.0);
        assert!(v.fits());
        v.nodes[0].cpu.pop();
        assert!(!v.fits());
        v = vitals(|_| 1.0);
        v.t_s[3] = 0.0;
        assert!(!v.fits());
    }
}
