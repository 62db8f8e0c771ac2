//! Interprets the names of an experiment's metrics.
//!
//! An experiment's view lists a metric only by its name and unit, and a benchmark command may
//! report any name.

use fwit_analysis::run::view::Percentile;
use fwit_quantities::units::capitalize;

use crate::page::view_state::percentile_label;

/// The percentile that a name such as `read p50` ends with.
pub(super) fn percentile_of(metric_name: &str) -> Option<Percentile> {
    Percentile::ALL
        .into_iter()
        .find(|percentile| metric_name.rsplit(' ').next() == Some(&percentile_label(*percentile)))
}

pub(super) struct TileTitle<'a> {
    pub name: String,
    pub qualifier: &'a str,
}

/// `read p50` becomes `Reads` and `p50`, as on the board of a run. Other names stay whole.
pub(super) fn tile_title(metric_name: &str) -> TileTitle<'_> {
    let is_percentile = percentile_of(metric_name).is_some();
    match metric_name.rsplit_once(' ') {
        Some((kind @ ("read" | "write"), qualifier)) if is_percentile => {
            TileTitle { name: capitalize(kind) + "s", qualifier }
        }
        None if is_percentile => TileTitle { name: "Latency".into(), qualifier: metric_name },
        _ => TileTitle { name: capitalize(metric_name), qualifier: "" },
    }
}
