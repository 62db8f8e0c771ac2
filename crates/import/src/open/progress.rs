//! Reports how much of a file was read, and lets the user cancel.

use std::io::{Read, Seek, SeekFrom};

use crate::read_error::cancellation_error;

const PROGRESS_INTERVAL_BYTES: u64 = 1024 * 1024;

/// A reader that reports its progress.
pub(super) struct ProgressReader<'w, R> {
    inner: R,
    position: u64,
    reported: u64,
    on_progress: &'w mut dyn FnMut(u64) -> bool,
}

impl<'w, R> ProgressReader<'w, R> {
    /// `on_progress` gets the position in bytes, and returns `false` to cancel.
    pub(super) fn new(
        inner: R,
        on_progress: &'w mut dyn FnMut(u64) -> bool,
    ) -> ProgressReader<'w, R> {
        ProgressReader { inner, position: 0, reported: 0, on_progress }
    }
}

impl<R: Read> Read for ProgressReader<'_, R> {
    fn read(&mut self, out: &mut [u8]) -> std::io::Result<usize> {
        if self.position >= self.reported + PROGRESS_INTERVAL_BYTES {
            self.reported = self.position;
            if !(self.on_progress)(self.position) {
                return Err(cancellation_error());
            }
        }
        let read = self.inner.read(out)?;
        self.position += read as u64;
        Ok(read)
    }
}

impl<R: Seek> Seek for ProgressReader<'_, R> {
    fn seek(&mut self, to: SeekFrom) -> std::io::Result<u64> {
        let at = self.inner.seek(to)?;
        self.position = at;
        self.reported = self.reported.min(at);
        Ok(at)
    }
}
