//! Normalizes tables that were re-saved by a spreadsheet or a script back to the format that the
//! load tester writes. Such tables may have other delimiters, decimal commas, `404.0`, `WAHR`,
//! empty rows, or a title above the header.
//!
//! Invariant: a cell changes only if it is a number or a boolean in another notation.

mod assumptions;
mod booleans;
mod cells;
mod columns;
mod inference;
mod normalizer;
mod separator;

use std::io::Read;

use self::cells::NumberFormat;
use self::inference::NumberEvidence;
use crate::detection::detect_importer;
use crate::importer::Importer;
use crate::input::HEAD_BYTES;
use crate::overrides::ImportOverrides;

const MAX_LINES_BEFORE_HEADER: usize = 12;
/// The delimiters that are tried, in this order.
const DELIMITERS: [u8; 4] = [b',', b';', b'\t', b'|'];
/// A line with fewer columns is no header.
const MIN_HEADER_COLUMNS: usize = 3;

/// The delimiter, number format and leading lines of a re-saved table.
#[derive(Clone, Debug, Default)]
pub(crate) struct CsvStyle {
    pub lines_before_header: usize,
    /// Whether the lines before the header contain text.
    has_title: bool,
    delimiter: u8,
    number_format: NumberFormat,
}

impl CsvStyle {
    /// Detects how the table in a file is written. Returns `None` if it needs no normalization, or
    /// is not a table. `is_recognized` says that an importer recognizes the file as it is.
    pub(crate) fn detect(
        head: &[u8],
        is_recognized: bool,
        overrides: &ImportOverrides,
    ) -> Option<CsvStyle> {
        let max_skipped = if is_recognized { 0 } else { MAX_LINES_BEFORE_HEADER };
        let mut rest = head;
        let mut has_title = false;
        for lines_before_header in 0..=max_skipped {
            let line = rest.split(|b| *b == b'\n').next().unwrap_or_default();
            for delimiter in DELIMITERS {
                if line.split(|b| *b == delimiter).count() < MIN_HEADER_COLUMNS {
                    continue;
                }
                let evidence = NumberEvidence::collect(rest, delimiter);
                // The tools don't quote the first column name.
                let has_standard_cells = !evidence.is_nonstandard() && !line.starts_with(b"\"");
                if lines_before_header == 0 && delimiter == b',' && has_standard_cells {
                    continue;
                }
                let mut number_format = evidence.infer_format(delimiter);
                if let Some(decimal_comma) = overrides.decimal_comma() {
                    number_format.resolve_ambiguity(decimal_comma);
                }
                let style = CsvStyle { lines_before_header, has_title, delimiter, number_format };
                if style.yields_known_table(rest) {
                    return Some(style);
                }
            }
            // `sep=;` is a hint for spreadsheets, not a title.
            has_title |= !line.trim_ascii().is_empty() && !line.starts_with(b"sep=");
            rest = rest.get(line.len() + 1..)?;
        }
        None
    }

    /// Whether an importer recognizes the table once it is normalized.
    fn yields_known_table(&self, table: &[u8]) -> bool {
        let mut normalized = Vec::new();
        // The last row may be cut off here.
        let _ = self.normalizing_reader(table).take(HEAD_BYTES as u64).read_to_end(&mut normalized);
        detect_importer(&normalized).is_some_and(Importer::is_table)
    }
}

fn csv_reader<R: Read>(from: R, delimiter: u8) -> csv::Reader<R> {
    let mut builder = csv::ReaderBuilder::new();
    builder.flexible(true).has_headers(false).delimiter(delimiter).from_reader(from)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn normalizes_all_number_formats() {
        let comma = NumberFormat { decimal_comma: true, ..NumberFormat::default() };
        let point = NumberFormat::default();
        for (numbers, text, expected) in [
            (&point, "404.0", "404"),
            (&point, "1,234.5", "1234.5"),
            (&point, "2E+02", "200"),
            (&point, "1.79581E+12", "1.79581E+12"),
            (&point, "12 345", "12345"),
            (&point, "12'345.5", "12345.5"),
            (&point, "TRUE", "true"),
            (&point, "10.0.0.1", "10.0.0.1"),
            (&point, "2026-11-20", "2026-11-20"),
            (&point, "1,2", "1,2"),
            (&comma, "14,5", "14.5"),
            (&comma, "1.234,50", "1234.50"),
            (&comma, "1,79581E+12", "1.79581E+12"),
            (&comma, "20.11.2026 10:00", "20.11.2026 10:00"),
            (&comma, "-3,0", "-3"),
        ] {
            assert_eq!(numbers.normalize_cell(text), expected, "{text}");
        }
    }

    #[test]
    fn other_rows_resolve_ambiguous_separator() {
        let numbers = |cells: &str, delimiter: u8| {
            let text = cells.replace(' ', "\n");
            NumberEvidence::collect(format!("a\n{text}\n").as_bytes(), delimiter)
                .infer_format(delimiter)
        };
        for (cells, delimiter, comma) in [
            ("1,234 0,5", b';', true),
            ("1,234 1,234,567", b';', false),
            ("\"1,234\" 2.5", b',', false),
        ] {
            assert_eq!(
                numbers(cells, delimiter),
                NumberFormat { decimal_comma: comma, ..NumberFormat::default() }
            );
        }
        assert_eq!(numbers("1,234", b';').ambiguous_number.as_deref(), Some("1,234"));
        assert_eq!(numbers("1.234", b',').ambiguous_number, None);
    }

    #[test]
    fn integer_columns_reveal_thousands_separator() {
        for (cells, decimal_comma, ambiguous) in [
            ("850 1.200", true, None),
            ("850 1,200", false, None),
            ("1.200", true, Some("1.200")),
            ("1,200", false, Some("1,200")),
            // A script wrote fractions of a millisecond.
            ("12.5 1.200", false, None),
            ("1834 1.200", false, None),
            ("850.0 1200.0", false, None),
        ] {
            let text = format!("label;elapsed\na;{}\n", cells.replace(' ', "\na;"));
            let found = NumberEvidence::collect(text.as_bytes(), b';').infer_format(b';');
            assert_eq!(
                (found.decimal_comma, found.ambiguous_number.as_deref()),
                (decimal_comma, ambiguous),
                "{cells}"
            );
        }
    }
}
