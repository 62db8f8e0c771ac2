//! Reads a file or blob in a worker, chunk by chunk, with `FileReaderSync`.

use std::io::{Error, Read, Seek, SeekFrom};

use js_sys::Uint8Array;
use web_sys::{Blob, FileReaderSync};

/// Bytes that are read at a time.
const CHUNK_BYTES: u64 = 1024 * 1024;

/// Implements `Read` and `Seek` for a blob, with one chunk in memory.
#[derive(Debug)]
pub struct BlobReader {
    blob: Blob,
    reader: FileReaderSync,
    size: u64,
    position: u64,
    /// The chunk in memory, and its offset in the blob.
    chunk: Vec<u8>,
    chunk_start: u64,
}

impl BlobReader {
    /// Prepares to read the blob, and reads nothing yet.
    pub fn new(blob: &Blob) -> Result<BlobReader, String> {
        let reader = FileReaderSync::new().map_err(|error| super::js_error_message(&error))?;
        let size = blob.size() as u64;
        Ok(BlobReader {
            blob: blob.clone(),
            reader,
            size,
            position: 0,
            chunk: Vec::new(),
            chunk_start: 0,
        })
    }

    fn load_chunk(&mut self) -> std::io::Result<()> {
        let end = self.position.saturating_add(CHUNK_BYTES).min(self.size);
        let read_error = |error| {
            let reason = super::js_error_message(&error);
            Error::other(format!("the browser refused ({reason}); was it moved or changed?"))
        };
        let slice = self
            .blob
            .slice_with_f64_and_f64(self.position as f64, end as f64)
            .map_err(read_error)?;
        let buffer = self.reader.read_as_array_buffer(&slice).map_err(read_error)?;
        self.chunk = Uint8Array::new(&buffer).to_vec();
        self.chunk_start = self.position;
        Ok(())
    }
}

impl Read for BlobReader {
    fn read(&mut self, out: &mut [u8]) -> std::io::Result<usize> {
        let loaded = self.chunk_start..self.chunk_start + self.chunk.len() as u64;
        if !loaded.contains(&self.position) {
            if self.position >= self.size {
                return Ok(0);
            }
            self.load_chunk()?;
        }
        let from = (self.position - self.chunk_start) as usize;
        let rest = self.chunk.get(from..).unwrap_or_default();
        let n = rest.len().min(out.len());
        if let (Some(to), Some(bytes)) = (out.get_mut(..n), rest.get(..n)) {
            to.copy_from_slice(bytes);
        }
        self.position += n as u64;
        Ok(n)
    }
}

impl Seek for BlobReader {
    fn seek(&mut self, to: SeekFrom) -> std::io::Result<u64> {
        let at = match to {
            SeekFrom::Start(at) => Some(at),
            SeekFrom::End(off) => self.size.checked_add_signed(off),
            SeekFrom::Current(off) => self.position.checked_add_signed(off),
        };
        self.position = at.ok_or_else(|| Error::other("before the beginning of the file"))?;
        Ok(self.position)
    }
}
