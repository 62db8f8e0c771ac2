//! Writes the rows on a thread, so that a slow disk never slows the load. Rows that don't fit into
//! the buffer are counted.

use std::io::{self, Write};
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::sync::{Arc, Mutex};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use fwit_engine::load::request_log::{LoggedRequest, RequestLog};

use super::lock;
use super::rows::{HEADER, RowWriter};

/// About 300,000 rows. As many more may be in the middle of being written.
const MAX_BUFFERED_BYTES: usize = 32 << 20;
const WRITE_INTERVAL: Duration = Duration::from_millis(50);

/// The rows that wait to be written.
#[derive(Debug, Default)]
struct RowBuffer {
    bytes: Vec<u8>,
    rows: u64,
    missing_rows: u64,
    row_writer: RowWriter,
}

#[derive(Debug)]
pub struct LoadLog {
    buffer: Arc<Mutex<RowBuffer>>,
    /// Unix time.
    clock_start_us: i64,
}

impl RequestLog for LoadLog {
    fn record(&self, request: &LoggedRequest<'_>) {
        let buffer = &mut *lock(&self.buffer);
        if buffer.bytes.len() >= MAX_BUFFERED_BYTES {
            buffer.missing_rows += 1;
            return;
        }
        buffer.row_writer.write_row(
            &mut buffer.bytes,
            request,
            self.clock_start_us + request.issued.0 as i64,
        );
        buffer.rows += 1;
    }
}

#[derive(Debug)]
pub struct LogWriter {
    buffer: Arc<Mutex<RowBuffer>>,
    /// Dropping it ends the thread.
    running: Sender<()>,
    thread: JoinHandle<Option<io::Error>>,
}

pub struct LogEnd {
    /// The number of rows that the file lacks.
    pub missing: u64,
    /// The first error in writing.
    pub error: Option<io::Error>,
}

impl LogWriter {
    pub fn start(mut file: impl Write + Send + 'static) -> io::Result<LogWriter> {
        file.write_all(HEADER.as_bytes())?;
        let buffer = Arc::<Mutex<RowBuffer>>::default();
        let (running, stop) = channel();
        let rows = buffer.clone();
        let thread =
            thread::Builder::new().spawn(move || write_until_stopped(file, &rows, &stop))?;
        Ok(LogWriter { buffer, running, thread })
    }

    /// `clock_start_us` is the Unix time at which the load's clock was zero.
    pub fn log_for_load(&self, clock_start_us: i64) -> LoadLog {
        LoadLog { buffer: self.buffer.clone(), clock_start_us }
    }

    pub fn finish(self) -> LogEnd {
        drop(self.running);
        let error =
            self.thread.join().unwrap_or_else(|_| Some(io::Error::other("its thread has failed")));
        LogEnd { missing: lock(&self.buffer).missing_rows, error }
    }
}

/// After an error, it only counts the rows, because the file may end in the middle of one.
fn write_until_stopped(
    mut file: impl Write,
    buffer: &Mutex<RowBuffer>,
    stop: &Receiver<()>,
) -> Option<io::Error> {
    let mut bytes = Vec::new();
    let mut error = None;
    loop {
        let is_last = stop.recv_timeout(WRITE_INTERVAL) != Err(RecvTimeoutError::Timeout);
        let rows = {
            let mut buffer = lock(buffer);
            std::mem::swap(&mut buffer.bytes, &mut bytes);
            std::mem::take(&mut buffer.rows)
        };
        error = error.or_else(|| file.write_all(&bytes).err());
        if error.is_some() {
            lock(buffer).missing_rows += rows;
        }
        bytes.clear();
        if is_last {
            return error;
        }
    }
}

#[cfg(test)]
mod tests {
    use std::io::Read as _;

    use super::*;
    use crate::request_log::rows::tests::sample_request;

    #[test]
    fn a_blocked_file_loses_counted_rows_instead_of_blocking_the_load() {
        const ROWS: u64 = 6_000;
        let (mut reader, pipe) = io::pipe().unwrap();
        let writer = LogWriter::start(pipe).unwrap();
        let log = writer.log_for_load(0);
        let text = "x".repeat(8_000);
        (0..ROWS).for_each(|_| log.record(&sample_request(&text)));
        let reading = thread::spawn(move || {
            let mut written = String::new();
            reader.read_to_string(&mut written).unwrap();
            written.lines().count() as u64 - 1
        });
        let LogEnd { missing, error } = writer.finish();
        assert!(missing > 0 && error.is_none());
        assert_eq!(reading.join().unwrap() + missing, ROWS);
    }
}
