//! `--log`: one CSV row per request. A thread writes the rows, so that a slow disk never slows the
//! load. Rows that don't fit into the buffer are counted and reported.

mod rows;

use std::fs::File;
use std::io::{self, Write};
use std::path::PathBuf;
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use anyhow::{Context as _, Result, anyhow};
use fwit_engine::environment::Clock as _;
use fwit_engine::load::request_log::{LoggedRequest, RequestLog};
use fwit_native_transport::clock::NativeClock;
use fwit_run_file::count_format::format_count_with_noun;

use self::rows::{HEADER, RowWriter};

/// About 300,000 rows. As many more may be in the middle of being written.
const MAX_BUFFERED_BYTES: usize = 32 << 20;
const WRITE_INTERVAL: Duration = Duration::from_millis(50);

/// The file of `--log`. It is created when the first load begins, and all loads of a command share it.
#[derive(Clone, Debug)]
pub struct RequestLogFile {
    pub path: PathBuf,
    writer: Arc<Mutex<Option<LogWriter>>>,
}

impl RequestLogFile {
    pub fn parse(text: &str) -> Result<RequestLogFile, &'static str> {
        if text == "-" {
            return Err("standard output has the result: name a file");
        }
        Ok(RequestLogFile { path: text.into(), writer: Arc::default() })
    }

    /// The log for a load with this clock.
    pub fn open(&self, clock: NativeClock) -> Result<Arc<dyn RequestLog + Send + Sync>> {
        let mut writer = lock(&self.writer);
        let writer = match &mut *writer {
            Some(writer) => writer,
            None => {
                let started = File::create(&self.path).and_then(LogWriter::start);
                writer.insert(
                    started
                        .with_context(|| format!("--log: cannot write {}", self.path.display()))?,
                )
            }
        };
        let clock_start_us = jiff::Timestamp::now().as_microsecond() - clock.now().0 as i64;
        Ok(Arc::new(LoadLog { buffer: writer.buffer.clone(), clock_start_us }))
    }

    /// Writes the last rows. Returns a warning if rows are missing because the file was too slow.
    ///
    /// # Errors
    /// If writing has failed.
    pub fn finish(&self) -> Result<Option<String>> {
        let Some(writer) = lock(&self.writer).take() else { return Ok(None) };
        let (missing, error) = writer.finish();
        let name = self.path.display();
        let rows = format_count_with_noun(missing, "row");
        match error {
            Some(error) => Err(anyhow!("--log: {name} lacks up to {rows}, because it can't be written: {error}")),
            None => Ok((missing > 0).then(|| {
                format!("Warning: {name} lacks {rows}, because it was written too slowly. The result counts all requests.")
            })),
        }
    }
}

/// A panic can't leave these values inconsistent.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The rows that wait to be written.
#[derive(Debug, Default)]
struct RowBuffer {
    bytes: Vec<u8>,
    rows: u64,
    missing_rows: u64,
    row_writer: RowWriter,
}

#[derive(Debug)]
struct LoadLog {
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
struct LogWriter {
    buffer: Arc<Mutex<RowBuffer>>,
    /// Dropping it ends the thread.
    running: Sender<()>,
    thread: JoinHandle<Option<io::Error>>,
}

impl LogWriter {
    fn start(mut file: impl Write + Send + 'static) -> io::Result<LogWriter> {
        file.write_all(HEADER.as_bytes())?;
        let buffer = Arc::<Mutex<RowBuffer>>::default();
        let (running, stop) = channel();
        let rows = buffer.clone();
        let thread =
            thread::Builder::new().spawn(move || write_until_stopped(file, &rows, &stop))?;
        Ok(LogWriter { buffer, running, thread })
    }

    /// The number of missing rows, and the first error.
    fn finish(self) -> (u64, Option<io::Error>) {
        drop(self.running);
        let error =
            self.thread.join().unwrap_or_else(|_| Some(io::Error::other("its thread has failed")));
        (lock(&self.buffer).missing_rows, error)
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

    use super::rows::tests::sample_request;
    use super::*;

    #[test]
    fn a_blocked_file_loses_counted_rows_instead_of_blocking_the_load() {
        const ROWS: u64 = 6_000;
        let (mut reader, pipe) = io::pipe().unwrap();
        let writer = LogWriter::start(pipe).unwrap();
        let log = LoadLog { buffer: writer.buffer.clone(), clock_start_us: 0 };
        let text = "x".repeat(8_000);
        (0..ROWS).for_each(|_| log.record(&sample_request(&text)));
        let reading = thread::spawn(move || {
            let mut written = String::new();
            reader.read_to_string(&mut written).unwrap();
            written.lines().count() as u64 - 1
        });
        let (missing, error) = writer.finish();
        assert!(missing > 0 && error.is_none());
        assert_eq!(reading.join().unwrap() + missing, ROWS);
    }
}
