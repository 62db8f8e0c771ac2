//! Keeps the per-second histograms of recently opened runs, within a memory limit.

use std::collections::VecDeque;
use std::rc::Rc;

use fwit_analysis::run::intervals::PerSecondLatencies;
use fwit_analysis::run::view::Measure;
use fwit_run_file::format::RunFile;
use fwit_worker_protocol::RunKey;

/// Maximum number of cached cells of histograms, 8 bytes each: two dozen runs of ten minutes.
const MAX_CACHED_CELLS: usize = 16_000_000;

/// A run's per-second histograms, for both kinds of latency that can be compared.
#[derive(Clone, Debug)]
pub(crate) struct PerSecondLatenciesByMeasure {
    cluster: Rc<PerSecondLatencies>,
    response: Rc<PerSecondLatencies>,
}

impl PerSecondLatenciesByMeasure {
    pub(super) fn from_run(file: &RunFile) -> PerSecondLatenciesByMeasure {
        PerSecondLatenciesByMeasure {
            cluster: Rc::new(PerSecondLatencies::from_run(file, Measure::Cluster)),
            response: Rc::new(PerSecondLatencies::from_run(file, Measure::Response)),
        }
    }

    pub(super) fn for_measure(&self, measure: Measure) -> Rc<PerSecondLatencies> {
        Rc::clone(if measure == Measure::Cluster { &self.cluster } else { &self.response })
    }

    fn stored_cell_count(&self) -> usize {
        self.cluster.stored_cell_count() + self.response.stored_cell_count()
    }
}

/// The oldest run comes first, and is the first to be dropped. The newest one is always kept.
#[derive(Debug, Default)]
pub(super) struct LatencyCache {
    runs: VecDeque<(RunKey, PerSecondLatenciesByMeasure)>,
}

impl LatencyCache {
    pub(super) fn get(&self, key: &RunKey) -> Option<PerSecondLatenciesByMeasure> {
        let (_, seconds) = self.runs.iter().find(|(cached, _)| cached == key)?;
        Some(seconds.clone())
    }

    pub(super) fn insert(&mut self, key: RunKey, seconds: PerSecondLatenciesByMeasure) {
        self.runs.retain(|(other, _)| *other != key);
        self.runs.push_back((key, seconds));
        while self.runs.len() > 1 && self.cell_count() > MAX_CACHED_CELLS {
            self.runs.pop_front();
        }
    }

    fn cell_count(&self) -> usize {
        self.runs.iter().map(|(_, seconds)| seconds.stored_cell_count()).sum()
    }
}
