//! Imports vegeta's results as JSON lines (`vegeta encode --to json`). See [`super::vegeta`] for
//! the fields.

use super::json_document::is_json_object_containing;
use super::vegeta::{VegetaRequestRecord, VegetaResultCollector};
use super::{Importer, RecordLayout};
use crate::draft::RunDraft;
use crate::error::ImportError;
use crate::input::ImportInput;
use crate::units::parse_rfc3339_to_epoch_us;

pub const JSON_LINES_IMPORTER: Importer = Importer {
    tool: "vegeta",
    format: "JSON lines",
    layout: RecordLayout::JsonLines,
    recognizes: is_vegeta_json_lines,
    read: parse_vegeta_json_lines,
};

fn is_vegeta_json_lines(head: &[u8]) -> bool {
    let first = head.split(|b| *b == b'\n').next().unwrap_or_default();
    let keys = ["\"attack\":", "\"seq\":", "\"code\":", "\"timestamp\":", "\"latency\":"];
    is_json_object_containing(first, &keys) && is_json_object_containing(first, &["\"bytes_out\":"])
}

fn parse_vegeta_json_lines(input: &mut ImportInput<'_>) -> Result<Vec<RunDraft>, ImportError> {
    let mut collector = VegetaResultCollector::new("JSON lines");
    let mut is_truncated = false;
    loop {
        let line_number = input.line_number() + 1;
        let Some(text) = input.next_line()? else { break };
        if text.trim().is_empty() {
            continue;
        }
        is_truncated = false;
        match serde_json::from_str::<VegetaRequestRecord<'_>>(&text) {
            Ok(line) => {
                collector.add_result(
                    parse_rfc3339_to_epoch_us(&line.timestamp),
                    &line,
                    line_number,
                );
            }
            Err(error) => {
                is_truncated = error.is_eof();
                collector.record_invalid_line(line_number);
            }
        }
    }
    Ok(collector.into_drafts(is_truncated))
}
