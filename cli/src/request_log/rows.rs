//! The CSV rows of `--log`. docs/reference/request-log.md describes the columns.

use std::io::Write as _;

use fwit_engine::load::request_log::LoggedRequest;
use fwit_export::text_cell;

pub(super) const HEADER: &str = "time,client,operation,node,status,outcome,latency_ms,warmup,\
                                 response_ms,responding_node,bytes,request_id,error,run\r\n";

/// Appends rows to a buffer. It runs on the engine's thread, so it avoids `format!`.
#[derive(Debug, Default)]
pub(super) struct RowWriter {
    /// The Unix time of the last row, in whole seconds.
    second: i64,
    /// That time as text, which most rows reuse.
    second_text: Vec<u8>,
}

impl RowWriter {
    pub fn write_row(&mut self, out: &mut Vec<u8>, request: &LoggedRequest<'_>, unix_time_us: i64) {
        self.write_time(out, unix_time_us);
        write_count(out, Some(request.client.into()));
        write_text(out, request.operation);
        write_text(out, request.node);
        write_count(out, request.response.status.map(u64::from));
        write_text(out, request.outcome.name());
        write_millis(out, request.latency.0);
        write_text(out, if request.is_warmup { "true" } else { "false" });
        write_millis(out, request.response_time.0);
        write_text(out, request.responding_node.unwrap_or_default());
        write_count(out, request.transferred_bytes);
        write_text(out, request.response.request_id.unwrap_or_default());
        write_text(out, request.response.error.unwrap_or_default());
        write_text(out, request.run_id);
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
    let cell = text_cell(text);
    if !cell.bytes().any(|byte| matches!(byte, b',' | b';' | b'"' | b'\t' | b'\r' | b'\n')) {
        return out.extend_from_slice(cell.as_bytes());
    }
    out.push(b'"');
    out.extend_from_slice(cell.replace('"', "\"\"").as_bytes());
    out.push(b'"');
}

#[cfg(test)]
pub(super) mod tests {
    use fwit_engine::load::request_log::ResponseDetails;
    use fwit_quantities::sample::RequestOutcome;
    use fwit_quantities::units::Micros;
    use proptest::prelude::*;

    use super::*;

    pub fn sample_request(text: &str) -> LoggedRequest<'_> {
        LoggedRequest {
            run_id: "r",
            issued: Micros::ZERO,
            is_warmup: false,
            client: 7,
            operation: "get",
            node: text,
            responding_node: None,
            outcome: RequestOutcome::Timeout,
            latency: Micros(12_005),
            response_time: Micros(40),
            transferred_bytes: None,
            response: ResponseDetails { status: None, request_id: None, error: Some(text) },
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
                ["2027-01-01T00:00:00.000042Z", "7", "get", cell, "", "timeout", "12.005", "false", "0.040", "", "", "", cell, "r"];
            prop_assert_eq!(&rows[..], [csv::StringRecord::from(&expected[..])]);
            prop_assert!(cell.trim_start_matches('\'') == text && !cell.trim_start().starts_with(['=', '+', '-', '@']) || cell.starts_with('\''));
        }
    }
}
