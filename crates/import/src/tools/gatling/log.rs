//! Imports Gatling's `simulation.log`, in its text and binary formats.

use std::collections::HashMap;
use std::io::{BufRead, ErrorKind, Read};

use fwit_run_file::import_source::LatencyDetail;

use super::{LoggedRequest, gatling_source_info, operation_name, plausible_epoch_ms_to_us};
use crate::draft::RunDraft;
use crate::error::{ImportError, convert_io_error};
use crate::input::ImportInput;
use crate::tools::{Importer, RecordLayout};

/// Imports Gatling's binary `simulation.log` (version 3.13 and later). Format:
/// <https://github.com/gatling/gatling>, `LogFileDataWriter` and `LogFileReader`. The tests write
/// logs according to that source; none was produced by Gatling.
///
/// A record starts with its type. Times are milliseconds since the start of the run.
///
/// - Imported: every request with its start and end, and when users started and ended.
/// - Ignored: groups and their times, which are sums of requests and pauses; assertions; script
///   errors.
/// - Not in the file: methods and URLs.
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
    draft.version = Some(records.read_string()?.into());
    let class = records.read_string()?;
    let start = i64::from_be_bytes(records.read_array()?);
    let description = records.read_string()?;
    let name = if description.trim().is_empty() { &class } else { &description };
    draft.name = format!("Gatling: {}", name.trim()).into();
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
                draft.warn_of_loss("The file is cut off: what it has until then was read.");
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

const MAX_STRING_BYTES: u32 = 16 * 1024 * 1024;
/// Maximum number of nested groups, scenarios or assertions.
const MAX_LIST_LENGTH: u32 = 100_000;

/// Why a record was not read.
enum RecordError {
    /// The file ends inside the record.
    Truncated,
    Invalid(String),
    Io(std::io::Error),
}

impl From<std::io::Error> for RecordError {
    fn from(error: std::io::Error) -> RecordError {
        if error.kind() == ErrorKind::UnexpectedEof {
            RecordError::Truncated
        } else {
            RecordError::Io(error)
        }
    }
}

/// Decodes the values in the records of Gatling's binary log.
///
/// Numbers are big-endian. A string is its length, its bytes, and 0 for Latin-1 or 1 for UTF-16.
/// Most strings are written once with a number, and later referred to by the negative of that
/// number.
struct RecordReader<R> {
    inner: R,
    /// Texts by their numbers.
    cached_strings: HashMap<i32, String>,
}

impl<R: BufRead> RecordReader<R> {
    fn new(inner: R) -> RecordReader<R> {
        RecordReader { inner, cached_strings: HashMap::new() }
    }

    fn is_at_end(&mut self) -> Result<bool, RecordError> {
        Ok(self.inner.fill_buf()?.is_empty())
    }

    /// Skips a length, and that many bytes.
    fn skip_bytes(&mut self) -> Result<(), RecordError> {
        let length = u64::from(self.read_length(MAX_STRING_BYTES)?);
        std::io::copy(&mut (&mut self.inner).take(length), &mut std::io::sink())?;
        Ok(())
    }

    fn read_array<const N: usize>(&mut self) -> Result<[u8; N], RecordError> {
        let mut bytes = [0; N];
        self.inner.read_exact(&mut bytes)?;
        Ok(bytes)
    }

    fn read_i32(&mut self) -> Result<i32, RecordError> {
        self.read_array().map(i32::from_be_bytes)
    }

    fn read_bool(&mut self) -> Result<bool, RecordError> {
        Ok(self.read_array::<1>()? != [0])
    }

    /// Reads a length or a count, which must not exceed `max`.
    fn read_length(&mut self, max: u32) -> Result<u32, RecordError> {
        let size = self.read_i32()?;
        let fits = u32::try_from(size).ok().filter(|size| *size <= max);
        fits.ok_or_else(|| RecordError::Invalid(format!("a length of {size}")))
    }

    fn read_string(&mut self) -> Result<String, RecordError> {
        let length = self.read_length(MAX_STRING_BYTES)?;
        if length == 0 {
            return Ok(String::new());
        }
        let mut bytes = Vec::new();
        let read = (&mut self.inner).take(u64::from(length)).read_to_end(&mut bytes)?;
        if read < length as usize {
            return Err(RecordError::Truncated);
        }
        let text = match self.read_array::<1>()? {
            [0] => bytes.iter().copied().map(char::from).collect(),
            // In the byte order of the machine that wrote the log: x86 and ARM are little-endian.
            [1] => {
                let units =
                    bytes.chunks_exact(2).map(|pair| u16::from(pair[0]) | u16::from(pair[1]) << 8);
                String::from_utf16_lossy(&units.collect::<Vec<_>>())
            }
            [other] => {
                return Err(RecordError::Invalid(format!(
                    "a text in the unknown encoding {other}"
                )));
            }
        };
        Ok(text.replace(['\n', '\r', '\t'], " "))
    }

    /// Reads a string that is written once, and later referred to by its number.
    fn read_cached_string(&mut self) -> Result<String, RecordError> {
        let number = self.read_i32()?;
        if number > 0 {
            let text = self.read_string()?;
            self.cached_strings.insert(number, text.clone());
            return Ok(text);
        }
        let known = number.checked_neg().and_then(|number| self.cached_strings.get(&number));
        known
            .cloned()
            .ok_or_else(|| RecordError::Invalid(format!("a text with the unknown number {number}")))
    }

    fn read_group_path(&mut self) -> Result<Vec<String>, RecordError> {
        (0..self.read_length(MAX_LIST_LENGTH)?).map(|_| self.read_cached_string()).collect()
    }
}

/// Imports the text form of Gatling's `simulation.log` (up to version 3.12). Format:
/// <https://github.com/gatling/gatling>, `LogFileDataWriter`. The fixtures are synthetic, modeled
/// on `gatling.sh -s Simulation`, version 3.9.
///
/// - Imported: every request, and when users started and ended.
/// - Ignored: groups and their times, which are sums of requests and pauses.
/// - Timestamps: the start and end of each request, in ms since 1970.
/// - Not in the file: methods and URLs.
pub const TEXT_LOG_IMPORTER: Importer = Importer {
    tool: "Gatling",
    format: "simulation.log",
    layout: RecordLayout::Whole,
    recognizes: is_text_log,
    read: parse_text_log,
};

/// Where a request's status may be among the fields of its line, depending on the version.
const MIN_STATUS_POSITION: usize = 4;
const MAX_STATUS_POSITION: usize = 9;

fn is_text_log(head: &[u8]) -> bool {
    let line = |l: &[u8]| {
        let mut fields = l.split(|b| *b == b'\t');
        // Up to version 2.0, the simulation's class and name come before it.
        let is_run = fields.next() == Some(&b"RUN"[..]) || fields.nth(1) == Some(&b"RUN"[..]);
        is_run && l.iter().filter(|b| **b == b'\t').count() >= 4
    };
    head.split(|b| *b == b'\n').take(100).any(line)
}

fn parse_text_log(input: &mut ImportInput<'_>) -> Result<Vec<RunDraft>, ImportError> {
    let mut draft = RunDraft::new(gatling_source_info("simulation.log", LatencyDetail::Samples));
    let (mut users, mut peak_users) = (0_u32, 0_u32);
    let mut malformed_lines = 0_u64;
    let mut first_malformed_line = None;
    let mut line_number = 0;
    while let Some(line) = input.next_line()? {
        line_number += 1;
        let mut fields: Vec<&str> = line.split('\t').collect();
        if matches!(fields.get(2), Some(&("RUN" | "REQUEST" | "USER" | "GROUP"))) {
            // Up to version 2.0, a line has the scenario, the user, and then its kind.
            if let Some(first) = fields.get_mut(..3) {
                first.rotate_right(1);
            }
        }
        let read = match fields.first() {
            Some(&"RUN") => parse_run_record(&mut draft, &fields),
            Some(&"REQUEST") => parse_request_record(&mut draft, &fields),
            Some(&"USER") => {
                if fields.contains(&"START") {
                    users = users.saturating_add(1);
                } else if fields.contains(&"END") {
                    users = users.saturating_sub(1);
                }
                peak_users = peak_users.max(users);
                Some(())
            }
            // Other lines are groups, assertions, and errors of the script.
            _ => Some(()),
        };
        if read.is_none() {
            malformed_lines += 1;
            first_malformed_line.get_or_insert(line_number);
        }
    }
    if let Some(first) = first_malformed_line {
        draft.warn_of_loss(format!(
            "Lines that can't be read were left out: {malformed_lines}, the first is line {first}. The file \
             may be cut off."
        ));
    }
    draft.clients_planned = (peak_users > 0).then_some(peak_users);
    Ok(vec![draft])
}

/// A time, ms since 1970, as µs.
fn parse_epoch_ms_to_us(text: &str) -> Option<i64> {
    plausible_epoch_ms_to_us(text.parse().ok()?)
}

fn parse_run_record(draft: &mut RunDraft, fields: &[&str]) -> Option<()> {
    let at = fields.iter().position(|f| parse_epoch_ms_to_us(f).is_some())?;
    draft.started_us = fields.get(at).and_then(|f| parse_epoch_ms_to_us(f));
    let text = |field: Option<&&str>| field.map(|f| f.trim().to_string()).filter(|f| !f.is_empty());
    draft.version = text(fields.get(at + 2)).map(Into::into);
    let title = text(fields.get(at + 1)).or_else(|| text(fields.get(1)));
    draft.name = title.map(|title| format!("Gatling: {title}")).unwrap_or_default().into();
    Some(())
}

/// Reads the fields of a request: `REQUEST`, in old versions the scenario and the user, then
/// groups, name, start, end, status, message.
fn parse_request_record(draft: &mut RunDraft, fields: &[&str]) -> Option<()> {
    let is_time = |field: &&str| parse_epoch_ms_to_us(field).is_some();
    let status_at = (MIN_STATUS_POSITION..=MAX_STATUS_POSITION).find(|at| {
        matches!(fields.get(*at), Some(&("OK" | "KO"))) && fields[at - 2..*at].iter().all(is_time)
    })?;
    // Old versions write four timestamps: start and end of the request, and of the response.
    let has_four_times = fields[status_at - 4..status_at].iter().all(is_time);
    let start_at = if has_four_times { status_at - 4 } else { status_at - 2 };
    let began_us = parse_epoch_ms_to_us(fields[start_at])?;
    let ended_us = parse_epoch_ms_to_us(fields[status_at - 1])?;
    let took_ms = u32::try_from(ended_us.checked_sub(began_us)? / 1_000).ok()?;

    let (groups, name) = match fields[..start_at] {
        [_, .., groups, name] => (groups, name),
        [.., name] => ("", name),
        [] => return None,
    };
    let op = &operation_name(groups.split(','), name);
    let ok = fields[status_at] == "OK";
    let message = fields.get(status_at + 1).map_or("", |m| m.trim());
    LoggedRequest { op, began_us, took_ms, ok }.add_to_draft(draft, message);
    Some(())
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
        assert_eq!(
            (draft.version.clone(), draft.clients_planned),
            (Some("3.14.9".into()), Some(2))
        );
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

    #[test]
    fn unnamed_requests_get_default_name() {
        let log = "RUN\tshop.Basket\tbasket\t1793613600120\t \t3.9.5\n\
            REQUEST\t\t\t1793613600320\t1793613600327\tOK\t \n\
            REQUEST\tPay\t\t1793613600330\t1793613600350\tOK\t \n\
            REQUEST\t\tGET a\t1793613600355\t1793613600361\tOK\t \n";
        let draft =
            parse_text_log(&mut ImportInput::new("x", log.as_bytes()).unwrap()).unwrap().remove(0);
        assert_eq!(draft.warnings(), Vec::<String>::new());
        let run = draft.into_run_file("x").unwrap();
        let issued: Vec<_> = run.totals.iter().map(|(op, c)| (op.as_str(), c.issued)).collect();
        assert_eq!(issued, [("GET a", 1), ("Pay / request", 1), ("request", 1)]);
    }

    #[test]
    fn parses_version_2_0_log_with_record_type_in_third_field() {
        let log = "shop.Basket\tbasket\tRUN\t1448309155252\t \t2.0\n\
            B\t1-0\tUSER\tSTART\t1448309155266\t0\n\
            B\t1-0\tREQUEST\t\tGET a\t1448309155292\t1448309155293\t1448309155604\t1448309155604\tOK\t \n\
            B\t1-0\tREQUEST\tPay\tPOST b\t1448309155633\t1448309155634\t1448309155963\t1448309155964\tKO\t\
            status.find.is(201), but actually found 500\n\
            B\t1-0\tREQUEST\t\tGET a\t1448309155692\t1448309155693\t1448309155704\t1448309155704\tKO\t\
            jsonPath($.x).find.exists, found nothing\n";
        assert!(is_text_log(log.as_bytes()));
        let draft =
            parse_text_log(&mut ImportInput::new("x", log.as_bytes()).unwrap()).unwrap().remove(0);
        let run = draft.into_run_file("x").unwrap();
        assert_eq!(run.totals["GET a"].rejected, 1);
        assert_eq!(run.totals["Pay / POST b"].unavailable, 1);
        assert_eq!(
            run.latency.iter().map(|l| l.max_us).max(),
            Some(312_000),
            "failures have no latency"
        );
    }
}
