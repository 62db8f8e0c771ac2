//! Reads small runs on the main thread, so that a link shows its result before the workers' module
//! has loaded.

use std::sync::atomic::{AtomicBool, Ordering};

use fwit_worker_protocol::{OpenedItem, OpenedRun};

use crate::browser::worker_module;

/// The largest file that the page parses on the main thread. It blocks the page for a few tenths of
/// a second.
pub const MAX_MAIN_THREAD_FILE_BYTES: usize = 3_000_000;
/// The limit for a filter, which parses the file again after each change.
const MAX_FILTERED_FILE_BYTES: usize = MAX_MAIN_THREAD_FILE_BYTES / 6;
/// Gzip makes a run up to this many times smaller.
const MAX_GZIP_RATIO: usize = 5;

/// Only one run may block the page. A folder of many would freeze it.
static WAS_USED: AtomicBool = AtomicBool::new(false);

/// Opens the first run on the main thread if the workers' module has not loaded yet. Returns `None`
/// for what is left to a worker: later files, errors, and parts that must be joined.
pub fn open_first_run_without_worker(bytes: &[u8]) -> Option<OpenedItem> {
    let is_compressed = !bytes.starts_with(b"{");
    let size = if is_compressed { bytes.len() * MAX_GZIP_RATIO } else { bytes.len() };
    if size > MAX_MAIN_THREAD_FILE_BYTES
        || worker_module::is_loaded()
        || WAS_USED.swap(true, Ordering::Relaxed)
    {
        return None;
    }
    let (file, view) = fwit_analysis::run::read_run_with_view(bytes).ok()?;
    if file.part_of.is_some() {
        return None;
    }
    Some(OpenedItem::Run(Box::new(OpenedRun::new(fwit_plan::json::to_compact_string(&file), view))))
}

/// Lets a link's filter apply before the workers' module has been downloaded. `None` once it has,
/// and for files that would block the page.
pub(super) fn parse_small_run_without_worker(
    run: &OpenedRun,
) -> Option<fwit_run_file::format::RunFile> {
    if run.json.len() > MAX_FILTERED_FILE_BYTES || worker_module::is_loaded() {
        return None;
    }
    fwit_run_file::read_run_file(run.json.as_bytes()).ok()
}
