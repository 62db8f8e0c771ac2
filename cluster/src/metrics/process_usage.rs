//! The resource usage of this process.

/// Resource usage of this process.
pub(super) struct ProcessUsage {
    pub(super) cpu_s: f64,
    pub(super) memory_bytes: i64,
    pub(super) threads: i64,
    pub(super) open_files: i64,
}

/// Reads /proc/self/stat and /proc/self/fd, see proc(5). `None` without /proc.
#[cfg(unix)]
pub(super) fn read_process_usage() -> Option<ProcessUsage> {
    let stat = fwit_process::ProcessStat::from_file("/proc/self/stat".as_ref())?;
    let per_second = f64::from(u32::try_from(rustix::param::clock_ticks_per_second()).ok()?);
    let open_files = std::fs::read_dir("/proc/self/fd").ok()?.count();
    Some(ProcessUsage {
        cpu_s: stat.cpu_ticks as f64 / per_second,
        memory_bytes: i64::from(stat.resident_pages)
            * i64::try_from(rustix::param::page_size()).ok()?,
        threads: i64::from(stat.threads),
        open_files: i64::try_from(open_files).ok()?,
    })
}

#[cfg(not(unix))]
pub(super) fn read_process_usage() -> Option<ProcessUsage> {
    None
}
