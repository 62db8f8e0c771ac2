//! Adapts a converter that produces chunks of bytes to [`Read`].

use std::io::{Cursor, Read};

/// Produces a byte stream chunk by chunk.
pub(crate) trait ChunkSource {
    /// Appends the next chunk, which may be empty. Returns `false` at the end of the stream.
    fn next_chunk(&mut self, out: &mut Vec<u8>) -> std::io::Result<bool>;
}

/// Adapts a [`ChunkSource`] to [`Read`].
#[derive(Debug)]
pub(crate) struct ChunkReader<S> {
    source: S,
    ready: Cursor<Vec<u8>>,
}

impl<S: ChunkSource> ChunkReader<S> {
    pub(crate) fn new(source: S) -> ChunkReader<S> {
        ChunkReader { source, ready: Cursor::default() }
    }
}

impl<S: ChunkSource> Read for ChunkReader<S> {
    fn read(&mut self, out: &mut [u8]) -> std::io::Result<usize> {
        loop {
            let read = self.ready.read(out)?;
            if read > 0 || out.is_empty() {
                return Ok(read);
            }
            self.ready.set_position(0);
            self.ready.get_mut().clear();
            if !self.source.next_chunk(self.ready.get_mut())? {
                return Ok(0);
            }
        }
    }
}
