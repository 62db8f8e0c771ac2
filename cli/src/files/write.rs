//! Writes files and standard output. A half-written file never replaces a complete one.

use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};

use super::stream::{STDIO_PATH, is_stdio, is_stream};

/// Writes to the file of an `--output` flag, or else to standard output.
pub fn write_to_file_or_stdout(path: Option<&Path>, text: &str) -> Result<()> {
    write_output(path.unwrap_or(Path::new(STDIO_PATH)), text)
}

/// Like [`write_output`], for a measurement that exists nowhere else. So a closed pipe is an error.
pub fn write_result(path: &Path, text: &str) -> Result<()> {
    if !is_stdio(path) {
        return write_output(path, text);
    }
    write_stdout(text).context("cannot write to standard output")
}

fn write_stdout(text: &str) -> io::Result<()> {
    let mut out = io::stdout().lock();
    out.write_all(text.as_bytes()).and_then(|()| out.flush())
}

/// Writes a text to a file, which keeps its permissions, or to standard output for `-`.
pub fn write_output(path: &Path, text: &str) -> Result<()> {
    if is_stdio(path) {
        return match write_stdout(text) {
            Err(error) if error.kind() != io::ErrorKind::BrokenPipe => Err(error.into()),
            _ => Ok(()),
        };
    }
    if is_stream(path) {
        let stream = File::options().append(true).open(path);
        return stream
            .and_then(|mut stream| stream.write_all(text.as_bytes()))
            .with_context(|| format!("cannot write {}", path.display()));
    }
    let temporary = temporary_path(path);
    let written = File::create(&temporary).and_then(|mut file| {
        if let Ok(replaced) = fs::metadata(path) {
            file.set_permissions(replaced.permissions())?;
        }
        file.write_all(text.as_bytes())
    });
    let written = written.and_then(|()| fs::rename(&temporary, path));
    if written.is_err() {
        // Remove the partial file, which would keep a full disk full.
        let _ = fs::remove_file(&temporary);
    }
    written.with_context(|| format!("cannot write {}", path.display()))
}

/// Checks that the path can be written later, so that a missing folder is noticed before hours of
/// measuring.
pub fn check_writable(path: &Path) -> Result<()> {
    ensure!(!path.is_dir(), "{} is a folder: name a file in it", path.display());
    if is_stream(path) {
        return Ok(());
    }
    let temporary = temporary_path(path);
    File::create(&temporary)
        .and_then(|_| fs::remove_file(&temporary))
        .with_context(|| format!("nothing can be written to {}", path.display()))
}

/// The path that a file has until it is complete. It includes the process id, because several
/// processes may write the same file.
fn temporary_path(path: &Path) -> PathBuf {
    let mut temporary = path.as_os_str().to_owned();
    temporary.push(format!(".{}.part", std::process::id()));
    PathBuf::from(temporary)
}
