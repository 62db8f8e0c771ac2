//! Stops a file that decompresses to an excessive size.

use std::io::Read;

/// Maximum unpacked size of one file.
const MAX_UNPACKED_BYTES: u64 = 16 * 1024 * 1024 * 1024;

/// A reader that fails once it has returned more than [`MAX_UNPACKED_BYTES`].
pub(super) struct SizeLimitedReader<R> {
    inner: R,
    remaining: u64,
}

impl<R> SizeLimitedReader<R> {
    pub(super) fn new(inner: R) -> SizeLimitedReader<R> {
        SizeLimitedReader { inner, remaining: MAX_UNPACKED_BYTES }
    }
}

impl<R: Read> Read for SizeLimitedReader<R> {
    fn read(&mut self, out: &mut [u8]) -> std::io::Result<usize> {
        let read = self.inner.read(out)?;
        self.remaining = self.remaining.checked_sub(read as u64).ok_or_else(|| {
            let gigabytes = MAX_UNPACKED_BYTES >> 30;
            std::io::Error::other(format!("it decompresses to more than {gigabytes} GB"))
        })?;
        Ok(read)
    }
}
