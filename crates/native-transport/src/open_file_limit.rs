//! This process's limit of open files, which limits its connections.
#![cfg_attr(not(unix), allow(unused, reason = "only Unix limits the number of open files"))]

/// File descriptors that are reserved for events, results, name lookups and the machine's CPU
/// usage, and those reserved per thread.
const RESERVED_FILES: u64 = 24;
const FILES_PER_THREAD: u64 = 4;
/// The most that macOS accepts if its hard limit is “unlimited” (`OPEN_MAX`).
const OPEN_MAX: u64 = 10_240;

/// Raises the limit of open files as far as the system allows, and returns how many connections fit
/// into it. `None` if there is no limit.
pub fn raise_and_get_connection_limit(threads: usize) -> Option<u32> {
    #[cfg(unix)]
    {
        use rustix::process::{Resource, getrlimit, setrlimit};
        let limit = getrlimit(Resource::Nofile);
        for candidate in higher_limit_candidates(limit.current, limit.maximum) {
            if setrlimit(Resource::Nofile, rustix::process::Rlimit { current: candidate, ..limit })
                .is_ok()
            {
                break;
            }
        }
        let open = std::fs::read_dir("/dev/fd").map_or(0, Iterator::count) as u64;
        let spare = open + RESERVED_FILES + FILES_PER_THREAD * threads as u64;
        let left = getrlimit(Resource::Nofile).current?.saturating_sub(spare).max(1);
        Some(left.min(u64::from(u32::MAX)) as u32)
    }
    #[cfg(not(unix))]
    None
}

/// The limits to try, the highest first. `None` is “unlimited”.
#[cfg(unix)]
fn higher_limit_candidates(current: Option<u64>, maximum: Option<u64>) -> Vec<Option<u64>> {
    let all = [maximum, Some(OPEN_MAX.min(maximum.unwrap_or(u64::MAX)))];
    let is_higher = |limit: &Option<u64>| match (limit, current) {
        (_, None) => false,
        (None, Some(_)) => true,
        (Some(limit), Some(current)) => *limit > current,
    };
    all.into_iter().filter(is_higher).collect()
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    #[test]
    fn the_limit_is_raised_and_never_lowered() {
        assert_eq!(
            higher_limit_candidates(Some(256), None),
            [None, Some(OPEN_MAX)],
            "macOS refuses the first"
        );
        assert_eq!(higher_limit_candidates(Some(1_024), Some(4_096)), [Some(4_096), Some(4_096)]);
        assert_eq!(higher_limit_candidates(Some(20_000), None), [None]);
        assert!(
            higher_limit_candidates(Some(60), Some(60)).is_empty()
                && higher_limit_candidates(None, None).is_empty()
        );
        assert!(raise_and_get_connection_limit(0).is_some());
    }
}
