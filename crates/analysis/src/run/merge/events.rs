//! Merges what the parts have recorded along the time axis.
//!
//! Leaders and server metrics are the same for all browsers, so they are taken from the browser
//! that polled most often. Times are in µs since 1970 until the run's start is known.

mod disturbances;
mod leadership;
mod ranked_report;
mod server_metrics;
mod time_range;
mod timeline;

use fwit_run_file::format::RunFile;

use self::disturbances::MergedDisturbances;
use self::leadership::MergedLeadership;
use self::server_metrics::MergedServerMetrics;
pub(super) use self::time_range::TimeRange;
use self::timeline::MergedTimeline;

/// The merged data so far.
#[derive(Debug, Default)]
pub(super) struct MergedEvents {
    pub leadership: MergedLeadership,
    pub server_metrics: MergedServerMetrics,
    pub timeline: MergedTimeline,
    pub disturbances: MergedDisturbances,
}

impl MergedEvents {
    /// Takes the events out of a part that ran during `load`.
    pub(super) fn add_part(&mut self, part: u32, load: TimeRange, run: &mut RunFile) {
        self.leadership.add_part(part, load, run);
        self.server_metrics.add_part(part, load.from_us, run);
        self.timeline.add_part(load.from_us, run);
        self.disturbances.add_part(part, load.from_us, run);
    }
}
