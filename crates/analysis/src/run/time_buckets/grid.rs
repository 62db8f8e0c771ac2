//! Chooses where time buckets begin, so that those of compared runs line up.

use std::collections::BTreeSet;

use fwit_run_file::format::RunFile;
use serde::{Deserialize, Serialize};

use crate::run::measured_seconds::end_of_complete_seconds;
use crate::run::selection::RunSelection;
use crate::run::time_axis::CommonTimeAxis;

/// More points than this overlap in a chart that is half as wide as the page.
pub const MAX_TIME_BUCKETS: u32 = 200;
const BUCKET_WIDTHS_S: [u32; 10] = [1, 2, 5, 10, 20, 30, 60, 120, 300, 600];

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct BucketGrid {
    pub width_s: u32,
    /// The buckets start again at each of these seconds, as the merged seconds of a link do.
    pub edges_s: BTreeSet<u32>,
}

impl BucketGrid {
    /// With the narrowest round width at which the selected seconds fit into [`MAX_TIME_BUCKETS`].
    pub fn for_run(file: &RunFile, selection: &RunSelection) -> BucketGrid {
        let resolution = file.series.resolution();
        let end = end_of_complete_seconds(file);
        let length = selection.seconds.map_or(end, |(from, to)| to.min(end).saturating_sub(from));
        let needed = length.div_ceil(MAX_TIME_BUCKETS).max(resolution.histogram_s);
        let fits = |width: &u32| *width >= needed && width.is_multiple_of(resolution.histogram_s);
        BucketGrid {
            width_s: BUCKET_WIDTHS_S.into_iter().find(fits).unwrap_or(needed),
            edges_s: resolution.edges_s.clone(),
        }
    }

    /// Its seconds and those of `selection` are on `axis`.
    pub fn for_comparison<'a>(
        files: impl Iterator<Item = &'a RunFile>,
        axis: &CommonTimeAxis,
        selection: &RunSelection,
    ) -> BucketGrid {
        let mut common = BucketGrid { width_s: 1, edges_s: BTreeSet::new() };
        for file in files {
            let origin_s = axis.origin_s(file);
            let own = BucketGrid::for_run(file, &selection.shifted_by(origin_s));
            common.width_s = common.width_s.max(own.width_s);
            common.edges_s.extend(own.edges_s.iter().filter_map(|edge| edge.checked_sub(origin_s)));
        }
        common
    }

    /// From a common time axis to the seconds of the run that has this origin.
    #[must_use]
    pub fn shifted_by(&self, origin_s: u32) -> BucketGrid {
        let edges_s = self.edges_s.iter().map(|edge| edge.saturating_add(origin_s)).collect();
        BucketGrid { edges_s, ..*self }
    }

    /// The end of the bucket that begins at `from_s`. Up to the first edge, buckets are aligned with
    /// `anchor_s`.
    pub(super) fn end_of_bucket_s(&self, from_s: u32, anchor_s: u32) -> u32 {
        let width_s = self.width_s.max(1);
        let anchor_s = self.edges_s.range(..=from_s).next_back().unwrap_or(&anchor_s) % width_s;
        let end_s = from_s + width_s - (from_s + width_s - anchor_s) % width_s;
        self.edges_s.range(from_s + 1..).next().map_or(end_s, |edge| end_s.min(*edge))
    }
}
