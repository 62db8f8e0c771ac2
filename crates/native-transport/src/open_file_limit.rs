//! The number of connections that fit into this process's limit of open files.

/// File descriptors that are reserved for events, results, name lookups and the machine's CPU
/// usage, and those reserved per thread.
const RESERVED_FILES: u64 = 24;
const FILES_PER_THREAD: u64 = 4;

/// Raises the limit of open files as far as the system allows, and returns how many connections fit
/// into it. `None` if there is no limit.
pub fn raise_and_get_connection_limit(threads: usize) -> Option<u32> {
    let limit = fwit_process::raise_open_file_limit()?;
    let open = std::fs::read_dir("/dev/fd").map_or(0, Iterator::count) as u64;
    let spare = open + RESERVED_FILES + FILES_PER_THREAD * threads as u64;
    Some(u32::try_from(limit.saturating_sub(spare).max(1)).unwrap_or(u32::MAX))
}
