//! This process's limit of open files. Each connection needs one, and macOS allows 256 by default.

/// The most that macOS accepts if its hard limit is “unlimited” (`OPEN_MAX`).
#[cfg(unix)]
const OPEN_MAX: u64 = 10_240;

/// Raises the limit as far as the system allows, and returns it. `None` if there is no limit.
pub fn raise_open_file_limit() -> Option<u64> {
    #[cfg(unix)]
    {
        use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
        let limit = getrlimit(Resource::Nofile);
        for candidate in higher_limit_candidates(limit.current, limit.maximum) {
            if setrlimit(Resource::Nofile, Rlimit { current: candidate, ..limit }).is_ok() {
                break;
            }
        }
        getrlimit(Resource::Nofile).current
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
        assert!(raise_open_file_limit().is_some());
    }
}
