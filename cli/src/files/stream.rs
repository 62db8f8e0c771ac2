//! Recognizes the paths that name a stream instead of a file.

use std::path::Path;

/// In place of a file: standard input or standard output.
pub const STDIO_PATH: &str = "-";

pub fn is_stdio(path: &Path) -> bool {
    path.as_os_str() == STDIO_PATH
}

/// Whether a path is `-`, a pipe or a device, which no other file can replace. A standard stream is
/// one even if the shell has redirected it to a file.
pub fn is_stream(path: &Path) -> bool {
    let is_standard =
        ["/dev/stdout", "/dev/stderr", "/dev/fd"].iter().any(|name| path.starts_with(name));
    let is_pipe_or_device = || path.exists() && !path.is_file() && !path.is_dir();
    is_stdio(path) || is_standard || is_pipe_or_device()
}
