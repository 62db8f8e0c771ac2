//! The figures of a comparison as numbers, for output that programs read.

use fwit_analysis::judgement::{Metric, Outcome};
use fwit_analysis::run::view::Measure;

#[derive(Clone, Debug)]
pub struct FigureList {
    /// The names of what tells the runs apart.
    pub dimensions: Vec<String>,
    /// Empty if the figures are of whole runs.
    pub filter: String,
    pub figures: Vec<Figure>,
}

/// One metric of one group of runs. Values have the unit of the metric.
#[derive(Clone, Debug)]
pub struct Figure {
    /// One for each of the list's dimensions.
    pub dimension_values: Vec<String>,
    pub group: String,
    pub run_count: usize,
    /// Those in which most requests failed.
    pub failed_runs: usize,
    /// Of all requests of the group. `None` unless it is exact.
    pub error_share: Option<f64>,
    pub metric: Metric,
    /// Which time a latency is of.
    pub measure: Measure,
    pub typical: Option<f64>,
    /// The lowest and the highest value of the repeats.
    pub range: Option<[f64; 2]>,
    pub is_lower_bound: bool,
    pub is_approximate: bool,
    /// Against the baseline. `None` unless both values are measured and comparable.
    pub change: Option<FigureChange>,
    /// `None` for a baseline, and for a median that the groups of clients replace.
    pub outcome: Option<Outcome>,
}

#[derive(Clone, Copy, Debug)]
pub struct FigureChange {
    pub ratio: f64,
    /// The 95 % confidence interval of the ratio.
    pub interval: Option<[f64; 2]>,
    /// `None` without a test of repeats.
    pub test: Option<ChangeTest>,
}

#[derive(Clone, Copy, Debug)]
pub struct ChangeTest {
    pub p: f64,
    pub is_significant: bool,
}
