//! `--log`: one CSV row per request, in a file that all loads of a command share.

mod rows;
mod writer;

use std::fs::File;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use anyhow::{Context as _, Result, anyhow};
use fwit_engine::environment::Clock as _;
use fwit_engine::load::request_log::RequestLog;
use fwit_native_transport::clock::NativeClock;
use fwit_run_file::text_format::format_count_with_noun;

use self::writer::{LogEnd, LogWriter};
use crate::files::STDIO_PATH;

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
                let started = File::create(&self.path).and_then(LogWriter::start);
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
