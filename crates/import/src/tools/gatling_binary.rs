//! Imports Gatling's binary `simulation.log` (version 3.13 and later). Format:
//! <https://github.com/gatling/gatling>, `LogFileDataWriter` and `LogFileReader`. The tests write
//! logs according to that source; none was produced by Gatling.
//!
//! A record starts with its type. Times are milliseconds since the start of the run.
//!
//! - Imported: every request with its start and end, and when users started and ended.
//! - Ignored: groups and their times, which are sums of requests and pauses; assertions; script
//!   errors.
//! - Not in the file: methods and URLs.

use std::io::BufRead;

use fwit_run_file::import_source::LatencyDetail;

use super::gatling::{
    LoggedRequest, gatling_source_info, operation_name, plausible_epoch_ms_to_us,
};
use super::gatling_records::{MAX_LIST_LENGTH, RecordError, RecordReader};
use super::{Importer, RecordLayout};
use crate::draft::RunDraft;
use crate::error::ImportError;
use crate::input::ImportInput;
use crate::read_error::convert_io_error;

pub const BINARY_LOG_IMPORTER: Importer = Importer {
    tool: "Gatling",
    format: "binary simulation.log",
    layout: RecordLayout::Whole,
    recognizes: is_binary_log,
    read: parse_binary_log,
};

/// The first byte of each kind of record.
const RUN_RECORD: u8 = 0;
const REQUEST_RECORD: u8 = 1;
const USER_RECORD: u8 = 2;
const GROUP_RECORD: u8 = 3;
const ERROR_RECORD: u8 = 4;
/// What follows a group's path: its start, its end, its summed latencies, and its status.
const GROUP_RESULT_BYTES: usize = 13;

fn is_binary_log(head: &[u8]) -> bool {
    // The record's kind, the length of the version, and the version.
    let length = head.get(1..5).and_then(|b| <[u8; 4]>::try_from(b).ok()).map(u32::from_be_bytes);
    let digit = head.get(5).is_some_and(u8::is_ascii_digit);
    head.first() == Some(&RUN_RECORD) && length.is_some_and(|n| (3..40).contains(&n)) && digit
}

/// What is known of the run apart from its requests.
#[derive(Default)]
struct RunStartAndUsers {
    /// ms since 1970.
    start_ms: i64,
    active_users: u32,
    peak_users: u32,
}

fn read_run_header<R: BufRead>(
    records: &mut RecordReader<R>,
    draft: &mut RunDraft,
) -> Result<RunStartAndUsers, RecordError> {
    let _record_kind = records.read_array::<1>()?;
    draft.version = Some(records.read_string()?);
    let class = records.read_string()?;
    let start = i64::from_be_bytes(records.read_array()?);
    let description = records.read_string()?;
    let name = if description.trim().is_empty() { &class } else { &description };
    draft.name = format!("Gatling: {}", name.trim());
    draft.started_us = plausible_epoch_ms_to_us(start);
    if draft.started_us.is_none() {
        return Err(RecordError::Invalid(format!("a start at {start}")));
    }
    // Skips the names of the scenarios, and then the assertions.
    for _ in 0..records.read_length(MAX_LIST_LENGTH)? {
        records.read_string()?;
    }
    for _ in 0..records.read_length(MAX_LIST_LENGTH)? {
        records.skip_bytes()?;
    }
    Ok(RunStartAndUsers { start_ms: start, ..RunStartAndUsers::default() })
}

/// Reads a record. Returns `false` at the end of the file.
fn read_record<R: BufRead>(
    records: &mut RecordReader<R>,
    run: &mut RunStartAndUsers,
    draft: &mut RunDraft,
) -> Result<bool, RecordError> {
    if records.is_at_end()? {
        return Ok(false);
    }
    match records.read_array::<1>()? {
        [REQUEST_RECORD] => read_request_record(records, run.start_ms, draft)?,
        [USER_RECORD] => {
            let _scenario = records.read_i32()?;
            let is_start = records.read_bool()?;
            run.active_users = if is_start {
                run.active_users.saturating_add(1)
            } else {
                run.active_users.saturating_sub(1)
            };
            run.peak_users = run.peak_users.max(run.active_users);
            let _time = records.read_i32()?;
        }
        [GROUP_RECORD] => {
            records.read_group_path()?;
            records.read_array::<GROUP_RESULT_BYTES>()?;
        }
        [ERROR_RECORD] => {
            // Later records may refer to the message.
            records.read_cached_string()?;
            let _time = records.read_i32()?;
        }
        [other] => {
            return Err(RecordError::Invalid(format!("a record of the unknown kind {other}")));
        }
    }
    Ok(true)
}

/// `start_ms` is the start of the run, since 1970.
fn read_request_record<R: BufRead>(
    records: &mut RecordReader<R>,
    start_ms: i64,
    draft: &mut RunDraft,
) -> Result<(), RecordError> {
    let groups = records.read_group_path()?;
    let name = records.read_cached_string()?;
    let op = &operation_name(groups.iter().map(String::as_str), &name);
    let began = records.read_i32()?;
    let ended = records.read_i32()?;
    let ok = records.read_bool()?;
    let message = records.read_cached_string()?;
    // A request that was never sent, only received, has no valid end.
    if let Ok(took_ms) = u32::try_from(i64::from(ended) - i64::from(began)) {
        let began_us = (start_ms + i64::from(began)) * 1_000;
        let request = LoggedRequest { op, began_us, took_ms, ok };
        request.add_to_draft(draft, message.trim());
    }
    Ok(())
}

fn parse_binary_log(input: &mut ImportInput<'_>) -> Result<Vec<RunDraft>, ImportError> {
    let format = "Gatling simulation.log";
    let mut draft = RunDraft::new(gatling_source_info("simulation.log", LatencyDetail::Samples));
    let mut records = RecordReader::new(input.reader_mut());
    let mut run = read_run_header(&mut records, &mut draft).map_err(|stop| match stop {
        RecordError::Truncated => ImportError::malformed(format, "its beginning", "it is cut off"),
        RecordError::Invalid(reason) => {
            ImportError::malformed(format, "its beginning", format!("it has {reason}"))
        }
        RecordError::Io(error) => convert_io_error(&error),
    })?;
    let mut count = 1_u64;
    loop {
        count += 1;
        match read_record(&mut records, &mut run, &mut draft) {
            Ok(true) => {}
            Ok(false) => break,
            Err(RecordError::Truncated) => {
                draft.warn("The file is cut off: what it has until then was read.");
                break;
            }
            Err(RecordError::Invalid(reason)) => {
                return Err(ImportError::malformed(
                    format,
                    format!("record {count}"),
                    format!("it has {reason}"),
                ));
            }
            Err(RecordError::Io(error)) => return Err(convert_io_error(&error)),
        }
    }
    draft.clients_planned = (run.peak_users > 0).then_some(run.peak_users);
    Ok(vec![draft])
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// Writes a log like Gatling.
    #[derive(Default)]
    struct LogBuilder(Vec<u8>, Vec<String>);

    impl LogBuilder {
        fn write_i32(&mut self, n: i32) -> &mut LogBuilder {
            self.0.extend(n.to_be_bytes());
            self
        }

        fn write_string(&mut self, text: &str) -> &mut LogBuilder {
            let latin = text.chars().all(|c| u32::from(c) < 256);
            let bytes: Vec<u8> = if latin {
                text.chars().map(|c| u32::from(c) as u8).collect()
            } else {
                text.encode_utf16().flat_map(u16::to_le_bytes).collect()
            };
            self.write_i32(bytes.len() as i32);
            if !bytes.is_empty() {
                self.0.extend(bytes);
                self.0.push(u8::from(!latin));
            }
            self
        }

        fn write_cached_string(&mut self, text: &str) -> &mut LogBuilder {
            if let Some(i) = self.1.iter().position(|known| known == text) {
                return self.write_i32(-(i as i32 + 1));
            }
            self.1.push(text.into());
            self.write_i32(self.1.len() as i32).write_string(text)
        }

        fn write_run_header(&mut self) -> &mut LogBuilder {
            self.0.push(0);
            self.write_string("3.14.9").write_string("shop.Basket");
            self.0.extend(1_766_350_000_000_i64.to_be_bytes());
            self.write_string("").write_i32(1).write_string("buyers").write_i32(1).write_i32(3);
            self.0.extend([9, 9, 9]);
            self
        }

        fn write_request(
            &mut self,
            groups: &[&str],
            name: &str,
            start_end_ms: [i32; 2],
            error: &str,
        ) -> &mut LogBuilder {
            self.0.push(1);
            self.write_i32(groups.len() as i32);
            for group in groups {
                self.write_cached_string(group);
            }
            self.write_cached_string(name).write_i32(start_end_ms[0]).write_i32(start_end_ms[1]);
            self.0.push(u8::from(error.is_empty()));
            self.write_cached_string(error)
        }

        fn write_user_event(&mut self, is_start: bool) -> &mut LogBuilder {
            self.0.push(2);
            self.write_i32(0).0.push(u8::from(is_start));
            self.write_i32(5)
        }
    }

    fn sample_log() -> LogBuilder {
        let mut log = LogBuilder::default();
        log.write_run_header().write_user_event(true).write_user_event(true);
        log.write_request(&[], "GET café", [10, 35], "").write_request(
            &["Päy", "買"],
            "POST b",
            [20, 620],
            "",
        );
        log.write_request(&[], "GET café", [40, 90], "status.find.in(200), found 503");
        log.0.push(3);
        log.write_i32(1)
            .write_cached_string("Päy")
            .write_i32(10)
            .write_i32(900)
            .write_i32(800)
            .0
            .push(1);
        log.0.push(4);
        log.write_cached_string("no such attribute")
            .write_i32(7)
            .write_user_event(false)
            .write_user_event(false);
        log.write_request(&[], "GET café", [700, i32::MIN], "");
        log
    }

    fn parse_log_bytes(bytes: &[u8]) -> Result<Vec<RunDraft>, ImportError> {
        parse_binary_log(&mut ImportInput::new("simulation.log", bytes).unwrap())
    }

    #[test]
    fn requests_users_and_failures_are_read() {
        let log = sample_log().0;
        assert!(
            is_binary_log(&log)
                && !is_binary_log(b"\0\0\0\0\x01x")
                && !is_binary_log(b"PK\x03\x04")
        );
        let draft = parse_log_bytes(&log).unwrap().remove(0);
        assert_eq!((draft.version.as_deref(), draft.clients_planned), (Some("3.14.9"), Some(2)));
        let run = draft.into_run_file("x").unwrap();
        assert_eq!((run.name.as_str(), run.totals.len()), ("Gatling: shop.Basket", 2));
        let shop = &run.totals["GET café"];
        assert_eq!((shop.issued, shop.ok, shop.unavailable), (2, 1, 1));
        assert_eq!(run.totals["Päy / 買 / POST b"].ok, 1);
        assert_eq!(run.latency.iter().map(|l| l.max_us).max(), Some(600_000));
    }

    #[test]
    fn errors_name_the_malformed_record() {
        let log = sample_log().0;
        // The log is read up to its last whole record.
        let draft = parse_log_bytes(&log[..log.len() - 2]).unwrap().remove(0);
        assert!(
            draft
                .into_run_file("x")
                .unwrap()
                .source
                .unwrap()
                .warnings
                .join(" ")
                .contains("cut off")
        );
        let message = |bytes: &[u8]| parse_log_bytes(bytes).map(|_| ()).unwrap_err().to_string();
        assert!(message(&log[..30]).contains("beginning"));
        let mut wrong = log;
        wrong.push(77);
        let text = message(&wrong);
        assert!(text.contains("record 12") && text.contains("unknown kind 77"), "{text}");
    }

    proptest! {
        #[test]
        fn never_panics_on_arbitrary_bytes(bytes in proptest::collection::vec(any::<u8>(), 0..200), at in 0..400_usize) {
            let mut log = sample_log().0;
            let at = at.min(log.len());
            log.splice(at.., bytes);
            if let Ok(drafts) = parse_log_bytes(&log) {
                drafts.into_iter().for_each(|draft| drop(draft.into_run_file("x")));
            }
        }
    }
}
