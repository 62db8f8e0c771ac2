//! Bounds the memory that response bodies take.

use std::io::{self, Write};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use fwit_engine::environment::MAX_BODY_BYTES;

/// Maximum number of response bytes that all threads buffer at a time.
pub(super) const MAX_BUFFERED_BYTES: u64 = 256 * 1024 * 1024;

/// Counts the bytes of all buffered responses. Clones share the count.
#[derive(Clone, Debug, Default)]
pub(crate) struct BodyMemoryBudget(Arc<AtomicU64>);

impl BodyMemoryBudget {
    /// Counts more bytes, unless they exceed [`MAX_BUFFERED_BYTES`].
    fn reserve(&self, bytes: u64) -> Result<(), ExceededBodyLimit> {
        if self.0.fetch_add(bytes, Ordering::Relaxed) + bytes > MAX_BUFFERED_BYTES {
            self.release(bytes);
            return Err(ExceededBodyLimit::Memory);
        }
        Ok(())
    }

    #[cfg(test)]
    pub(super) fn reserved_bytes(&self) -> u64 {
        self.0.load(Ordering::Relaxed)
    }

    fn release(&self, bytes: u64) {
        self.0.fetch_sub(bytes, Ordering::Relaxed);
    }
}

/// Why a body was truncated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ExceededBodyLimit {
    /// It is longer than [`MAX_BODY_BYTES`].
    TooLong,
    /// All bodies together need more than [`MAX_BUFFERED_BYTES`].
    Memory,
}

/// A buffer that counts against the memory budget until it is dropped.
#[derive(Debug)]
pub(crate) struct BudgetedBuffer {
    bytes: Vec<u8>,
    reserved_bytes: u64,
    memory: BodyMemoryBudget,
    exceeded_limit: Option<ExceededBodyLimit>,
}

/// The content of a buffer.
pub(crate) struct DecodedBytes {
    pub(crate) bytes: Vec<u8>,
    /// Counts the bytes against the budget until it is dropped.
    pub(crate) memory_guard: BudgetedBuffer,
}

impl BudgetedBuffer {
    pub(super) fn new(memory: &BodyMemoryBudget) -> BudgetedBuffer {
        BudgetedBuffer {
            bytes: Vec::new(),
            reserved_bytes: 0,
            memory: memory.clone(),
            exceeded_limit: None,
        }
    }

    pub(super) fn bytes(&self) -> &[u8] {
        &self.bytes
    }

    /// The limit for which a write has failed, if any.
    pub(super) fn exceeded_limit(&self) -> Option<ExceededBodyLimit> {
        self.exceeded_limit
    }

    pub(super) fn into_decoded(mut self) -> DecodedBytes {
        DecodedBytes { bytes: std::mem::take(&mut self.bytes), memory_guard: self }
    }

    /// Reserves space for more bytes.
    fn reserve(&mut self, additional: usize) -> Result<(), ExceededBodyLimit> {
        let needed = self.bytes.len() + additional;
        if needed as u64 > MAX_BODY_BYTES {
            return Err(ExceededBodyLimit::TooLong);
        }
        if needed > self.bytes.capacity() {
            let size = needed.max((2 * self.bytes.capacity()).min(MAX_BODY_BYTES as usize));
            let growth = size as u64 - self.reserved_bytes;
            self.memory.reserve(growth)?;
            self.reserved_bytes += growth;
            self.bytes.reserve_exact(size - self.bytes.len());
        }
        Ok(())
    }

    pub(super) fn clear(&mut self) {
        self.bytes = Vec::new();
        if self.reserved_bytes > 0 {
            self.memory.release(std::mem::take(&mut self.reserved_bytes));
        }
    }
}

impl Drop for BudgetedBuffer {
    fn drop(&mut self) {
        self.clear();
    }
}

impl Write for BudgetedBuffer {
    fn write(&mut self, data: &[u8]) -> io::Result<usize> {
        if let Err(exceeded_limit) = self.reserve(data.len()) {
            self.exceeded_limit = Some(exceeded_limit);
            return Err(io::ErrorKind::OutOfMemory.into());
        }
        self.bytes.extend_from_slice(data);
        Ok(data.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
