//! The user that this process runs as.

/// Whether this process runs as root. Always false on Windows.
pub fn is_root() -> bool {
    #[cfg(unix)]
    return rustix::process::geteuid().is_root();
    #[cfg(not(unix))]
    false
}
