//! Code shared by the studies in `src/bin/`, which produce the figures of docs/dev/evidence.md and
//! docs/performance.md.

mod paired_times;
mod parallel;
mod proportion;

pub use paired_times::{format_paired_times, measure_alternately};
pub use parallel::run_in_parallel;
pub use proportion::format_proportion_with_interval;
