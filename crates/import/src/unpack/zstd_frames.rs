//! Decompresses Zstandard. The library reads only one frame, and a file may have several.

use std::io::{BufRead, BufReader, Read};

use ruzstd::decoding::errors::{FrameDecoderError, ReadFrameHeaderError};

/// A read decodes blocks until this much is ready, however large its buffer is.
const MAX_DECODE_AHEAD_BYTES: usize = 1 << 16;

/// The frames of a Zstandard file, one after another.
pub(super) struct ZstdFrameReader<R: Read> {
    inner: BufReader<R>,
    frame: Option<Box<ruzstd::decoding::FrameDecoder>>,
}

impl<R: Read> ZstdFrameReader<R> {
    pub(super) fn new(inner: BufReader<R>) -> ZstdFrameReader<R> {
        ZstdFrameReader { inner, frame: None }
    }
}

impl<R: Read> Read for ZstdFrameReader<R> {
    fn read(&mut self, out: &mut [u8]) -> std::io::Result<usize> {
        loop {
            if self.frame.is_none() {
                if self.inner.fill_buf()?.is_empty() {
                    return Ok(0);
                }
                let mut frame = Box::new(ruzstd::decoding::FrameDecoder::new());
                match frame.reset(&mut self.inner) {
                    Ok(()) => self.frame = Some(frame),
                    Err(FrameDecoderError::ReadFrameHeaderError(
                        ReadFrameHeaderError::SkipFrame { length, .. },
                    )) => {
                        let mut skipped = self.inner.by_ref().take(u64::from(length));
                        std::io::copy(&mut skipped, &mut std::io::sink())?;
                    }
                    Err(error) => return Err(std::io::Error::other(error)),
                }
                continue;
            }
            let Some(frame) = &mut self.frame else { return Ok(0) };
            while !frame.is_finished()
                && frame.can_collect() < out.len().min(MAX_DECODE_AHEAD_BYTES)
            {
                let some = ruzstd::decoding::BlockDecodingStrategy::UptoBlocks(1);
                frame.decode_blocks(&mut self.inner, some).map_err(std::io::Error::other)?;
            }
            let read = frame.read(out)?;
            if read > 0 || out.is_empty() {
                return Ok(read);
            }
            self.frame = None;
        }
    }
}
