//! Adds up the measurements of several runs.

use fwit_run_file::format::RunFile;
use fwit_run_file::measurements::Measurements;

/// The last of these runs, with the requests and the events of all.
pub fn merge_run_measurements<'a>(
    mut runs: impl DoubleEndedIterator<Item = &'a RunFile>,
) -> Option<RunFile> {
    let mut sum = runs.next_back()?.clone();
    let mut measurements = Measurements::from_run(&sum);
    for run in runs {
        measurements.add_run(run);
        sum.subscribers.list.extend_from_slice(&run.subscribers.list);
    }
    measurements.write_to_run(&mut sum);
    Some(sum)
}
