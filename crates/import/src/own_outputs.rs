//! Recognizes the files that fwit writes for other programs and for people. They have no run, but
//! may resemble or quote the results of another tool.

use crate::error::ImportError;

const OPEN_THE_RUN: &str = "Open the saved run, which -o or “Save JSON” writes.";

/// Each has these texts in its first line. No delimiter is among them, which a spreadsheet may change.
const TABLES: [(&str, &[&str]); 4] = [
    ("a request log (--log)", &["latency_ms", "warmup", "responding_node"]),
    ("a summary table", &["run_id", "started_at", "scope", "operation"]),
    ("a table of seconds", &["second", "time_utc", "phase", "scope"]),
    ("the table of a comparison", &["failed_runs", "error_share", "ratio_low"]),
];

/// Each begins with the first text, and contains the second.
const DOCUMENTS: [(&str, [&str; 2]); 4] = [
    ("a Markdown report", ["### ", " written by fwit "]),
    ("an OpenMetrics export", ["# ", "# TYPE fwit_"]),
    ("a k6 script", ["// ", "a plan of fwit as a k6 script"]),
    ("a JUnit report", ["<?xml", "<testsuites "]),
];

/// Every object that `--json` prints has this field among its first.
const SUMMARY_KEY: &[u8] = b"answer";

/// The error that names such a file. `None` for any other file.
pub(crate) fn refuse_own_output(head: &[u8]) -> Option<ImportError> {
    let text = String::from_utf8_lossy(head);
    let first_line = text.lines().next()?;
    let name = if text.starts_with('{') {
        let keys = fwit_plan::json::top_level_keys(head);
        keys.contains(&SUMMARY_KEY).then_some("a summary (--json)")?
    } else if let Some((name, _)) =
        TABLES.iter().find(|(_, columns)| columns.iter().all(|column| first_line.contains(column)))
    {
        name
    } else {
        DOCUMENTS
            .iter()
            .find(|(_, [start, mark])| text.starts_with(start) && text.contains(mark))?
            .0
    };
    Some(ImportError::Unrelated(format!("This is {name}, such as fwit writes. {OPEN_THE_RUN}")))
}
