//! Reads process statistics from `/proc`. Systems without it have no processes and no statistics.

use std::fs;
use std::path::Path;

/// Fields of `/proc/PID/stat`, or of a thread's `/proc/PID/task/TID/stat`. See proc(5).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ProcessStat {
    pub parent_id: u32,
    pub group_id: u32,
    /// CPU time in user and kernel mode, in clock ticks.
    pub cpu_ticks: u64,
    pub threads: u32,
    pub resident_pages: u32,
}

impl ProcessStat {
    /// Returns `None` if there is no such process.
    pub fn from_process_id(id: u32) -> Option<ProcessStat> {
        ProcessStat::from_file(Path::new(&format!("/proc/{id}/stat")))
    }

    pub fn from_file(path: &Path) -> Option<ProcessStat> {
        ProcessStat::parse(&fs::read_to_string(path).ok()?)
    }

    fn parse(text: &str) -> Option<ProcessStat> {
        // The name is in parentheses and may contain any characters. Field 3 follows it.
        let fields: Vec<&str> = text.rsplit_once(')')?.1.split_whitespace().collect();
        let field = |number: usize| fields.get(number - 3)?.parse::<u64>().ok();
        let small_field = |number| u32::try_from(field(number)?).ok();
        Some(ProcessStat {
            parent_id: small_field(4)?,
            group_id: small_field(5)?,
            cpu_ticks: field(14)?.saturating_add(field(15)?),
            threads: small_field(20)?,
            resident_pages: small_field(24)?,
        })
    }
}

/// The IDs of all running processes.
pub fn list_process_ids() -> impl Iterator<Item = u32> {
    let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
    entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_stat_whose_name_has_parentheses() {
        let text = "7 (a) 1 b) R 1 8 7 0 -1 4194304 99 0 0 0 12 30 0 0 20 0 9 0 5 6 77";
        let expected = ProcessStat {
            parent_id: 1,
            group_id: 8,
            cpu_ticks: 42,
            threads: 9,
            resident_pages: 77,
        };
        assert_eq!(ProcessStat::parse(text), Some(expected));
        assert_eq!(ProcessStat::parse("7 (a"), None);
        assert_eq!(ProcessStat::parse("7 (a) R 1 8"), None);
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn finds_this_process_and_its_parent() {
        let id = std::process::id();
        assert!(list_process_ids().any(|listed| listed == id));
        let stat = ProcessStat::from_process_id(id).unwrap();
        assert_eq!(stat.parent_id, std::os::unix::process::parent_id());
    }
}
