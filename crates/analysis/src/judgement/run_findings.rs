//! What the headline of a single run may report, as types. `fwit-view-model` words them.

mod failing_nodes;
mod latency_explanation;
mod latency_shift;

use fwit_quantities::units::Micros;

pub use self::failing_nodes::{FailingNodes, is_unresponsive};
pub use self::latency_explanation::{DistantLeader, LatencyExplanation, RoundTripShare};
pub use self::latency_shift::LatencyShift;
use crate::run::view::{
    LatencySummary, OperationKind, Percentile, PercentileVisibility, RunView, percentile_visibility,
};

/// From this ratio of their medians on, reads and writes are reported separately.
const MIN_READ_WRITE_RATIO: f64 = 1.03;

/// The medians of the `cluster` latency.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Medians {
    /// Reads or writes have no median of their own.
    OfAll(Micros),
    SameForBothKinds(Micros),
    ByKind {
        read: Micros,
        write: Micros,
    },
}

impl Medians {
    pub fn find(run: &RunView) -> Option<Medians> {
        if run.latencies_include_failures() {
            return None;
        }
        let of_all = reliable_median(&run.total.cluster);
        let by_kind = median_of(run, OperationKind::Read).zip(median_of(run, OperationKind::Write));
        match by_kind {
            None => of_all.map(Medians::OfAll),
            Some((read, write)) if ratio(read, write) >= MIN_READ_WRITE_RATIO => {
                Some(Medians::ByKind { read, write })
            }
            Some(_) => of_all.map(Medians::SameForBothKinds),
        }
    }
}

fn median_of(run: &RunView, kind: OperationKind) -> Option<Micros> {
    let (_, latency) = run.by_kind.iter().find(|(known, _)| *known == kind)?;
    reliable_median(latency)
}

fn reliable_median(summary: &LatencySummary) -> Option<Micros> {
    let visibility = percentile_visibility(0.5, summary.count_including_censored());
    let is_reliable = visibility != PercentileVisibility::Hidden
        && summary.has_percentile(Percentile::P50)
        && !summary.is_percentile_lower_bound(Percentile::P50);
    is_reliable.then(|| Micros(summary.at_us[Percentile::P50]))
}

/// At least 1.
fn ratio(a: Micros, b: Micros) -> f64 {
    a.max(b).0 as f64 / a.min(b).0.max(1) as f64
}
