//! Imports k6's real-time outputs, `--out json=FILE` and `--out csv=FILE`. Format:
//! <https://grafana.com/docs/k6/latest/results-output/real-time/json/> and `…/csv/`. Fixtures: `k6
//! run --out json=points.json --out csv=points.csv script.js`, version 1.1.0 (PyPI).
//!
//! - Imported: the points of `http_req_duration` (one per request) with their tags; `vus`,
//!   `vus_max` and `dropped_iterations`; the declared thresholds.
//! - Ignored: the phases of a request (blocked, connecting, sending, waiting, receiving), data sent
//!   and received, checks and custom metrics, which a run does not store; gRPC and WebSocket
//!   requests; `http_reqs`, which is redundant; `http_req_failed`, unless the duration lacks the
//!   tags `status` and `expected_response`.
//! - Timestamps: a point's time is the end of its request (wall clock). It has ns in JSON, and
//!   whole seconds in CSV unless a time format was set.
//! - Latency: from sending the request, without the wait for a connection.
//! - Not in the file: the results of thresholds. Those without tags are computed from the points.

mod collector;
mod csv_output;
mod json_output;
mod request;

use self::csv_output::parse_k6_csv;
use self::json_output::parse_k6_json_lines;
use super::csv_header::header_has_columns;
use super::{Importer, RecordLayout};

pub const JSON_IMPORTER: Importer = Importer {
    tool: "k6",
    format: "JSON lines",
    layout: RecordLayout::JsonLines,
    recognizes: |head| is_k6_json_lines(head),
    read: parse_k6_json_lines,
};
pub const CSV_IMPORTER: Importer = Importer {
    tool: "k6",
    format: "CSV",
    layout: RecordLayout::Table,
    recognizes: |head| header_has_columns(head, &["metric_name", "timestamp", "metric_value"]),
    read: parse_k6_csv,
};

/// Whether the first line declares a metric, or is a point.
pub(super) fn is_k6_json_lines(head: &[u8]) -> bool {
    let line = head.split(|b| *b == b'\n').next().unwrap_or_default();
    // Scripts may write spaces between names and values.
    let line: Vec<u8> = line.iter().copied().filter(|b| *b != b' ').collect();
    let has = |needle: &[u8]| line.windows(needle.len()).any(|w| w == needle);
    line.starts_with(b"{")
        && has(b"\"metric\":\"")
        && has(b"\"data\":{")
        && (has(b"\"type\":\"Point\"") || has(b"\"type\":\"Metric\""))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::input::ImportInput;

    #[test]
    fn repeated_metric_declaration_starts_next_run() {
        let run = "{\"type\":\"Metric\",\"metric\":\"http_req_duration\",\"data\":{}}\n\
                   {\"type\":\"Point\",\"metric\":\"http_req_duration\",\"data\":{\"time\":\
                   \"2026-11-27T21:25:21Z\",\"value\":5,\"tags\":{\"status\":\"200\"}}}\n";
        let text = run.repeat(3) + "{\"type\":\"Poi";
        let drafts =
            parse_k6_json_lines(&mut ImportInput::new("x", text.as_bytes()).unwrap()).unwrap();
        assert_eq!(drafts.len(), 3);
        assert!(drafts.last().unwrap().warnings().iter().any(|w| w.contains("cut off")));
    }
}
