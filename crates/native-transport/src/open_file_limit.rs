//! Divides this process's limit of open files between sender threads and connections.

/// File descriptors that are reserved for events, results, name lookups and the machine's CPU
/// usage, and those reserved per thread.
const RESERVED_FILES: u64 = 24;
const FILES_PER_THREAD: u64 = 4;
/// Threads get at most the free files divided by this number, so that the connections keep the rest.
const THREAD_SHARE_DIVISOR: u64 = 16;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OpenFileBudget {
    pub sender_threads: usize,
    /// `None` if there is no limit.
    pub connections: Option<u32>,
}

impl OpenFileBudget {
    /// Raises the limit as far as the system allows, and divides it.
    pub fn raise_limit(wanted_threads: usize) -> OpenFileBudget {
        let Some(limit) = fwit_process::raise_open_file_limit() else {
            return OpenFileBudget { sender_threads: wanted_threads, connections: None };
        };
        let open = std::fs::read_dir("/dev/fd").map_or(0, Iterator::count) as u64;
        OpenFileBudget::divide(limit.saturating_sub(open + RESERVED_FILES), wanted_threads)
    }

    fn divide(free_files: u64, wanted_threads: usize) -> OpenFileBudget {
        let max_threads = free_files / THREAD_SHARE_DIVISOR / FILES_PER_THREAD;
        let threads = max_threads.min(wanted_threads as u64);
        let connections = (free_files - threads * FILES_PER_THREAD).max(1);
        OpenFileBudget {
            sender_threads: threads as usize,
            connections: Some(u32::try_from(connections).unwrap_or(u32::MAX)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn threads_leave_most_files_to_the_connections() {
        for (free_files, threads, connections) in [(0, 0, 1), (220, 3, 208), (65_000, 63, 64_748)] {
            let budget = OpenFileBudget::divide(free_files, 63);
            assert_eq!((budget.sender_threads, budget.connections), (threads, Some(connections)));
        }
    }
}
