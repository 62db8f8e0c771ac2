//! `--log`: one CSV row per request, in a file that all loads of a command share.

use std::io::{self, Write};
use std::path::PathBuf;
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use anyhow::{Context as _, Result, anyhow};
use fwit_engine::environment::Clock as _;
use fwit_engine::load::request_log::{LoggedRequest, RequestLog, RequestOrigin};
use fwit_export::{control_characters_to_symbols, text_cell};
use fwit_native_transport::clock::NativeClock;
use fwit_run_file::text_format::format_count_with_noun;

use crate::files::{STDIO_PATH, create_file};

/// The file of `--log`. It is created when the first load begins, and all loads of a command share it.
#[derive(Clone, Debug)]
pub struct RequestLogFile {
    pub path: PathBuf,
    writer: Arc<Mutex<Option<LogWriter>>>,
}

impl RequestLogFile {
    pub fn parse(text: &str) -> Result<RequestLogFile, &'static str> {
        if text == STDIO_PATH {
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
                let started = create_file(&self.path).and_then(LogWriter::start);
                writer.insert(
                    started
                        .with_context(|| format!("--log: cannot write {}", self.path.display()))?,
                )
            }
        };
        let clock_start_us = jiff::Timestamp::now().as_microsecond() - clock.now().0 as i64;
        Ok(Arc::new(writer.log_for_load(clock_start_us)))
    }

    /// Writes the last rows. Returns a warning if rows are missing because the file was too slow.
    ///
    /// # Errors
    /// If writing has failed.
    pub fn finish(&self) -> Result<Option<String>> {
        let Some(writer) = lock(&self.writer).take() else { return Ok(None) };
        let LogEnd { missing, error } = writer.finish();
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

/// Writes the rows on a thread, so that a slow disk never slows the load. Rows that don't fit into
/// the buffer are counted.
#[derive(Debug)]
struct LogWriter {
    buffer: Arc<Mutex<RowBuffer>>,
    /// Dropping it ends the thread.
    running: Sender<()>,
    thread: JoinHandle<Option<io::Error>>,
}

struct LogEnd {
    /// The number of rows that the file lacks.
    missing: u64,
    /// The first error in writing.
    error: Option<io::Error>,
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

    /// `clock_start_us` is the Unix time at which the load's clock was zero.
    fn log_for_load(&self, clock_start_us: i64) -> LoadLog {
        LoadLog { buffer: self.buffer.clone(), clock_start_us }
    }

    fn finish(self) -> LogEnd {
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

const HEADER: &str = "time,client,operation,node,status,outcome,latency_ms,warmup,\
                                 response_ms,responding_node,bytes,request_id,error,run,data_file,data_line,purpose,variant\r\n";

/// Appends rows to a buffer. It runs on the engine's thread, so it avoids `format!`.
/// docs/reference/export.md describes the columns.
#[derive(Debug, Default)]
struct RowWriter {
    /// The Unix time of the last row, in whole seconds.
    second: i64,
    /// That time as text, which most rows reuse.
    second_text: Vec<u8>,
}

impl RowWriter {
    fn write_row(&mut self, out: &mut Vec<u8>, request: &LoggedRequest<'_>, unix_time_us: i64) {
        self.write_time(out, unix_time_us);
        let (client, is_warmup, purpose) = match request.origin {
            RequestOrigin::Load { client, is_warmup } => {
                (Some(client.into()), if is_warmup { "true" } else { "false" }, "load")
            }
            RequestOrigin::Added(purpose) => (None, "", purpose.name()),
        };
        write_count(out, client);
        write_text(out, request.operation);
        write_text(out, request.node);
        write_count(out, request.response.status.map(u64::from));
        write_text(out, request.outcome.name());
        write_millis(out, request.latency.0);
        write_text(out, is_warmup);
        write_millis(out, request.response_time.0);
        write_text(out, request.responding_node.unwrap_or_default());
        write_count(out, request.transferred_bytes);
        write_text(out, request.response.request_id.unwrap_or_default());
        write_text(out, request.response.error.unwrap_or_default());
        write_text(out, request.run_id);
        let rows = request.response.data_lines;
        write_text(out, &Vec::from_iter(rows.iter().map(|row| row.file.as_str())).join(" "));
        write_text(out, &Vec::from_iter(rows.iter().map(|row| row.line.to_string())).join(" "));
        write_text(out, purpose);
        write_text(out, request.variant);
        out.extend_from_slice(b"\r\n");
    }

    /// RFC 3339, in UTC and with microseconds.
    fn write_time(&mut self, out: &mut Vec<u8>, unix_time_us: i64) {
        let RowWriter { second, second_text: text } = self;
        if text.is_empty() || *second != unix_time_us.div_euclid(1_000_000) {
            *second = unix_time_us.div_euclid(1_000_000);
            let time = jiff::Timestamp::from_second(*second).unwrap_or_default();
            text.clear();
            // Writing to a vector can't fail.
            let _ = write!(text, "{}.", time.strftime("%Y-%m-%dT%H:%M:%S"));
        }
        out.extend_from_slice(text);
        let micros = unix_time_us.rem_euclid(1_000_000).unsigned_abs();
        write_three_digits(out, micros / 1_000);
        write_three_digits(out, micros % 1_000);
        out.push(b'Z');
    }
}

fn write_three_digits(out: &mut Vec<u8>, number: u64) {
    out.extend_from_slice(
        &[number / 100, number / 10 % 10, number % 10].map(|digit| b'0' + digit as u8),
    );
}

fn write_count(out: &mut Vec<u8>, count: Option<u64>) {
    out.push(b',');
    if let Some(count) = count {
        out.extend_from_slice(itoa::Buffer::new().format(count).as_bytes());
    }
}

fn write_millis(out: &mut Vec<u8>, us: u64) {
    write_count(out, Some(us / 1_000));
    out.push(b'.');
    write_three_digits(out, us % 1_000);
}

/// As RFC 4180 says. Semicolons and tabs are quoted too, because some spreadsheets split at them.
fn write_text(out: &mut Vec<u8>, text: &str) {
    out.push(b',');
    if text.is_empty() {
        return;
    }
    let printable = text.contains(char::is_control).then(|| control_characters_to_symbols(text));
    let cell = text_cell(printable.as_deref().unwrap_or(text));
    if !cell.bytes().any(|byte| matches!(byte, b',' | b';' | b'"' | b'\t' | b'\r' | b'\n')) {
        return out.extend_from_slice(cell.as_bytes());
    }
    out.push(b'"');
    out.extend_from_slice(cell.replace('"', "\"\"").as_bytes());
    out.push(b'"');
}

#[cfg(test)]
mod tests {
    use std::io::Read as _;

    use fwit_engine::load::request_log::ResponseDetails;
    use fwit_quantities::sample::RequestOutcome;
    use fwit_quantities::units::Micros;
    use proptest::prelude::*;

    use super::*;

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

    pub fn sample_request(text: &str) -> LoggedRequest<'_> {
        LoggedRequest {
            run_id: "r",
            variant: "v",
            issued: Micros::ZERO,
            origin: RequestOrigin::Load { client: 7, is_warmup: false },
            operation: "get",
            node: text,
            responding_node: None,
            outcome: RequestOutcome::Timeout,
            latency: Micros(12_005),
            response_time: Micros(40),
            transferred_bytes: None,
            response: ResponseDetails { error: Some(text), ..ResponseDetails::default() },
        }
    }

    proptest! {
        #[test]
        fn any_text_stays_in_its_cell_and_is_no_formula(text in "[=+@a,;\"\r\n é-]{0,6}") {
            let mut out = Vec::from(HEADER);
            RowWriter::default().write_row(&mut out, &sample_request(&text), 1_798_761_600_000_042);
            let rows: Vec<_> = csv::Reader::from_reader(&out[..]).records().map(Result::unwrap).collect();
            let cell = &rows[0][3];
            let expected =
                ["2027-01-01T00:00:00.000042Z", "7", "get", cell, "", "timeout", "12.005", "false", "0.040", "", "", "", cell, "r", "", "", "load", "v"];
            prop_assert_eq!(&rows[..], [csv::StringRecord::from(&expected[..])]);
            prop_assert!(cell.trim_start_matches('\'') == text && !cell.trim_start().starts_with(['=', '+', '-', '@']) || cell.starts_with('\''));
        }
    }
}
