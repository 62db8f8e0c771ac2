//! Imports vegeta's results as CSV (`vegeta encode --to csv`): 12 columns, or nine in old versions.
//! See [`super::vegeta`] for the fields.

use std::borrow::Cow;

use super::vegeta::{VegetaRequestRecord, VegetaResultCollector};
use super::{Importer, RecordLayout};
use crate::draft::RunDraft;
use crate::error::ImportError;
use crate::input::ImportInput;

pub const CSV_IMPORTER: Importer = Importer {
    tool: "vegeta",
    format: "CSV",
    layout: RecordLayout::Table,
    recognizes: is_vegeta_csv,
    read: parse_vegeta_csv,
};

/// A CSV row may span several lines, because its error message may contain line breaks.
const MAX_LINES_PER_ROW: usize = 64;
/// Positions of the CSV columns that are read.
const TIMESTAMP_COLUMN: usize = 0;
const CODE_COLUMN: usize = 1;
const LATENCY_COLUMN: usize = 2;
const ERROR_COLUMN: usize = 5;
const ATTACK_COLUMN: usize = 7;
const SEQUENCE_COLUMN: usize = 8;
const METHOD_COLUMN: usize = 9;
const URL_COLUMN: usize = 10;
const HEADERS_COLUMN: usize = 11;

/// The columns are: Unix time in ns, code, latency in ns, bytes out and in, error, body in Base64,
/// attack, number, and in newer versions method, address and headers.
fn is_vegeta_csv(head: &[u8]) -> bool {
    let head = head.get(..head.len().min(4096)).unwrap_or_default();
    let fields: Vec<&[u8]> = head.split(|b| *b == b',').take(6).collect();
    let digits = |at: usize, min_len: usize, max_len: usize| {
        let field = fields.get(at).copied().unwrap_or_default();
        (min_len..=max_len).contains(&field.len()) && field.iter().all(u8::is_ascii_digit)
    };
    let is_complete = fields.len() == 6;
    is_complete && digits(0, 16, 20) && digits(1, 1, 3) && (2..5).all(|at| digits(at, 1, 20))
}

fn parse_vegeta_csv(input: &mut ImportInput<'_>) -> Result<Vec<RunDraft>, ImportError> {
    let mut collector = VegetaResultCollector::new("CSV");
    let mut is_truncated = false;
    let mut row = String::new();
    loop {
        let line_number = input.line_number() + 1;
        let Some(text) = input.next_line()? else { break };
        row.clear();
        row.push_str(&text);
        // A quoted field with a line break continues in the next line.
        let mut lines = 1;
        while has_unclosed_quote(&row)
            && lines < MAX_LINES_PER_ROW
            && row.len() < crate::input::MAX_LINE_BYTES
        {
            let Some(more) = input.next_line()? else { break };
            row.push(' ');
            row.push_str(&more);
            lines += 1;
        }
        if row.trim().is_empty() {
            continue;
        }
        let is_complete = add_csv_text(&mut collector, &row, line_number);
        if !is_complete {
            collector.record_invalid_line(line_number);
        }
        is_truncated = !is_complete;
    }
    Ok(collector.into_drafts(is_truncated))
}

/// Splits a row into its fields, and adds it. Returns `false` if it is not valid.
fn add_csv_text(collector: &mut VegetaResultCollector, row: &str, line_number: u64) -> bool {
    // Most rows have no quotes, and need no CSV parser.
    if !row.contains('"') {
        return add_csv_row(collector, &|at| row.split(',').nth(at), line_number);
    }
    let mut csv = csv::ReaderBuilder::new().has_headers(false).from_reader(row.as_bytes());
    let mut record = csv::StringRecord::new();
    let is_read = csv.read_record(&mut record).unwrap_or_default();
    is_read && !has_unclosed_quote(row) && add_csv_row(collector, &|at| record.get(at), line_number)
}

fn has_unclosed_quote(row: &str) -> bool {
    row.bytes().filter(|b| *b == b'"').count() % 2 == 1
}

/// Adds a row. Returns `false` if it is not valid.
fn add_csv_row<'r>(
    collector: &mut VegetaResultCollector,
    field: &dyn Fn(usize) -> Option<&'r str>,
    line_number: u64,
) -> bool {
    let text = |at: usize| Cow::Borrowed(field(at).unwrap_or_default().trim());
    let began_ns = text(TIMESTAMP_COLUMN).parse::<i64>().ok();
    let (Some(code), Some(latency)) =
        (text(CODE_COLUMN).parse().ok(), text(LATENCY_COLUMN).parse().ok())
    else {
        return false;
    };
    // The columns after the sequence number are either all there, or all missing.
    let has_valid_width = field(METHOD_COLUMN).is_none() || field(HEADERS_COLUMN).is_some();
    if text(SEQUENCE_COLUMN).parse::<u64>().is_err() || !has_valid_width {
        return false;
    }
    let line = VegetaRequestRecord {
        attack: text(ATTACK_COLUMN),
        code,
        timestamp: Cow::Borrowed(""),
        latency,
        error: text(ERROR_COLUMN),
        method: text(METHOD_COLUMN),
        url: text(URL_COLUMN),
    };
    collector.add_result(began_ns.map(|ns| ns / 1_000), &line, line_number);
    true
}

#[cfg(test)]
mod tests {
    use super::*;

    const ROW: &str =
        "1793613600000000001,200,9800000,3,7,,,run1,0,PUT,http://a:1/kv/a?x=1,aGVhZA==";

    fn parse_csv_draft(text: &str) -> RunDraft {
        let mut input = ImportInput::new("x", text.as_bytes()).unwrap();
        assert!(is_vegeta_csv(input.head()));
        parse_vegeta_csv(&mut input).unwrap().remove(0)
    }

    #[test]
    fn parses_nine_and_twelve_columns_and_quoted_line_breaks() {
        let quoted = ROW.replace(",,,run1", ",\"Put \"\"http://a?token\"\": one,\ntwo\",,run1");
        let quoted = quoted.replace(",200,", ",0,");
        let old = "1793613600000000001,200,9800000,3,7,,,run1,0";
        let draft = parse_csv_draft(&format!("{ROW}\n{quoted}\n{old}\n"));
        let run = draft.clone().into_run_file("x").unwrap();
        assert_eq!(draft.warnings(), Vec::<String>::new());
        assert_eq!(run.totals["PUT /kv/a"].issued, 2);
        assert_eq!(run.totals["request"].issued, 1);
        assert_eq!(run.errors[0].text, "one, two");
        assert!(!format!("{run:?}").contains("aGVhZA"));
    }

    #[test]
    fn warns_about_truncated_row_and_unclosed_quote() {
        for end in [&ROW[..40], &ROW[..ROW.len() - 15], "1793613600000000001,200,9,3,7,\"open"] {
            let draft = parse_csv_draft(&format!("{ROW}\n{end}"));
            let warnings = draft.warnings().join(" ");
            assert!(warnings.contains("cut off") && warnings.contains("line 2"), "{warnings}");
            assert_eq!(draft.into_run_file("x").unwrap().totals["PUT /kv/a"].issued, 1);
        }
    }
}
