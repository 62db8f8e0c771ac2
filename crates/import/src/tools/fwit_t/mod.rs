//! Imports the terminal output of fwit-t, insi's stress tester. Format: its source,
//! <https://github.com/InsulaLabs/insi>, `cmd/fwit-t/main.go`. Fixtures: `./fwit-t --config-file
//! FILE --entities 50 --duration 10m`; the tool has no version number.
//!
//! A text may contain several runs, mixed with prompts, log lines, Markdown and colour codes. Any
//! part of a run may be missing.
//!
//! - Imported: the command line, the start line, the client table with its totals, the subscribers,
//!   the failures, and the timestamps of log lines.
//! - Ignored: the subscribers' total, which is the sum of their counts.
//! - Timestamps: the start comes from log lines (wall clock with time zone); failures have whole
//!   seconds.
//! - Not in the file: values over time, and the latency distribution. The text has only means.

mod ansi_codes;
mod cells;
mod command_line;
mod error_text;
mod failures;
mod lines;
mod log_line;
mod operations;
mod parser;
mod redaction;
mod run;
mod subscribers;
mod table;
mod timing;

use fwit_run_file::import_source::file_stem;

use self::ansi_codes::strip_ansi_codes;
use self::parser::OutputParser;
use super::{Importer, MAX_RUNS_TO_PARSE, RecordLayout};
use crate::draft::RunDraft;
use crate::error::ImportError;
use crate::input::ImportInput;

pub const LOG_IMPORTER: Importer = Importer {
    tool: "fwit-t",
    format: "text",
    layout: RecordLayout::Whole,
    recognizes: is_fwit_t_output,
    read: parse_fwit_t_output,
};

const FORMAT_NAME: &str = "fwit-t text";

fn is_fwit_t_output(head: &[u8]) -> bool {
    let head = String::from_utf8_lossy(head);
    let has = |needle: &str| head.contains(needle);
    let table = has("Entity") && has("| Sets") && has("| Failures");
    let started = has("Stress test started! Duration: ") && has("Chaos Monkey");
    let sections = (has("Subscriber Summary ---") && has("(listening to "))
        || (has("Detailed Error Log ---") && has("] Entity '"));
    table || started || sections || has("\"service\":\"fwit-t\"")
}

fn parse_fwit_t_output(input: &mut ImportInput<'_>) -> Result<Vec<RunDraft>, ImportError> {
    let mut parser = OutputParser::default();
    let name = file_stem(input.name()).to_string();
    let mut line_number = 0;
    while let Some(line) = input.next_line()? {
        line_number += 1;
        let line = strip_ansi_codes(&line).into_owned();
        parser.parse_line(&line, line_number, input.is_line_terminated());
        if parser.finished_run_count() >= MAX_RUNS_TO_PARSE {
            break;
        }
    }
    let mut runs = parser.into_drafts();
    let several = runs.len() > 1;
    for (i, run) in runs.iter_mut().enumerate() {
        if several && run.name.is_empty() {
            run.name = format!("fwit-t: {name}, run {}", i + 1);
        }
    }
    if runs.is_empty() {
        return Err(ImportError::no_requests(FORMAT_NAME, "there is no table of clients in it"));
    }
    Ok(runs)
}
