//! Normalizes tables that were re-saved by a spreadsheet or a script back to the format that the
//! load tester writes. Such tables may have other delimiters, decimal commas, `404.0`, `WAHR`,
//! empty rows, or a title above the header.
//!
//! Invariant: a cell changes only if it is a number or a boolean in another notation.

use std::borrow::Cow;
use std::io::{BufRead, Read};

use crate::csv_cells::{THOUSANDS_SEPARATORS, is_same_column_name, strip_thousands_separators};
use crate::csv_rows::{RecordBudgetHandle, RecordLimitedReader};
use crate::detection::detect_importer;
use crate::importer::Importer;
use crate::input::{ChunkReader, ChunkSource, HEAD_BYTES};
use crate::overrides::{ImportOverrides, ValueInterpretation};

const MAX_LINES_BEFORE_HEADER: usize = 12;
/// Rows that are examined to find out how a table writes its numbers.
const DETECTION_ROWS: usize = 200;
/// Columns that contain text: a name may look like a number.
const TEXT_COLUMNS: [&str; 12] = [
    "label",
    "name",
    "type",
    "method",
    "url",
    "threadName",
    "responseMessage",
    "failureMessage",
    "error",
    "group",
    "scenario",
    "metric_name",
];
/// Columns in which the tools write only integers, so `1.200` means 1200.
const INTEGER_COLUMNS: [&str; 13] = [
    "elapsed",
    "Latency",
    "Connect",
    "IdleTime",
    "bytes",
    "sentBytes",
    "grpThreads",
    "allThreads",
    "Request Count",
    "Failure Count",
    "Total Request Count",
    "Total Failure Count",
    "User Count",
];

/// The delimiter, number format and leading lines of a re-saved table.
#[derive(Clone, Debug, Default)]
pub(crate) struct CsvStyle {
    pub lines_before_header: usize,
    /// Whether the lines before the header contain text.
    has_title: bool,
    delimiter: u8,
    number_format: NumberFormat,
}

/// How numbers are written.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct NumberFormat {
    decimal_comma: bool,
    /// If set, `1.200` in an integer column is a fraction.
    integer_columns_have_fractions: bool,
    /// The first number whose decimal separator is ambiguous, if no other number resolves it.
    ambiguous_number: Option<String>,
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
        let mut from = head;
        let mut title = false;
        for above in 0..=max_skipped {
            let line = from.split(|b| *b == b'\n').next().unwrap_or_default();
            for delimiter in [b',', b';', b'\t', b'|'] {
                if line.iter().filter(|b| **b == delimiter).count() < 2 {
                    continue;
                }
                let (mut numbers, is_nonstandard) =
                    NumberFormat::infer_format_and_is_nonstandard(from, delimiter);
                // The tools don't quote the first column name.
                let is_nonstandard = is_nonstandard || line.starts_with(b"\"");
                if let (Some(number), Some(comma)) =
                    (&numbers.ambiguous_number, overrides.decimal_comma())
                {
                    numbers.integer_columns_have_fractions = number.contains(',') == comma;
                    numbers.decimal_comma = comma;
                }
                if (above, delimiter, is_nonstandard) == (0, b',', false) {
                    continue;
                }
                let table = CsvStyle {
                    lines_before_header: above,
                    has_title: title,
                    delimiter,
                    number_format: numbers,
                };
                let mut plain = Vec::new();
                // The last row may be cut off here.
                let _ =
                    table.normalizing_reader(from).take(HEAD_BYTES as u64).read_to_end(&mut plain);
                if detect_importer(&plain).is_some_and(Importer::is_table) {
                    return Some(table);
                }
            }
            // `sep=;` is a hint for spreadsheets, not a title.
            title |= !line.trim_ascii().is_empty() && !line.starts_with(b"sep=");
            from = from.get(line.len() + 1..)?;
        }
        None
    }

    /// Warnings about the table.
    pub(crate) fn warnings(&self) -> Vec<String> {
        let mut all = Vec::new();
        if self.has_title {
            all.push(format!("Lines above the table were left out: {}.", self.lines_before_header));
        }
        if let Some(number) = &self.number_format.ambiguous_number {
            let whole = strip_thousands_separators(number)
                .filter(|_| !self.number_format.integer_columns_have_fractions);
            let read =
                whole.or_else(|| self.number_format.normalize_number(number)).unwrap_or_default();
            all.push(format!(
                "“{number}” was read as {read}: no other number of the file shows what its \
                 separator means."
            ));
        }
        all
    }

    /// The decimal separator that was assumed for an ambiguous number.
    pub(crate) fn assumed_decimal_separator(&self) -> Option<ValueInterpretation> {
        let comma = ValueInterpretation::DecimalComma(self.number_format.decimal_comma);
        self.number_format.ambiguous_number.as_ref().map(|_| comma)
    }

    /// Wraps a reader so that it yields the table in the tool's own format, starting with the
    /// header.
    pub(crate) fn normalizing_reader<R: BufRead>(&self, from: R) -> ChunkReader<CsvNormalizer<R>> {
        let (from, budget) = RecordLimitedReader::new(from);
        ChunkReader::new(CsvNormalizer {
            rows: csv_reader(from, self.delimiter),
            budget,
            style: self.clone(),
            column_masks: None,
            row: csv::StringRecord::new(),
        })
    }
}

fn csv_reader<R: Read>(from: R, delimiter: u8) -> csv::Reader<R> {
    let mut builder = csv::ReaderBuilder::new();
    builder.flexible(true).has_headers(false).delimiter(delimiter).from_reader(from)
}

/// Which columns have one of these names.
fn column_mask(header: &csv::StringRecord, names: &[&str]) -> Vec<bool> {
    header.iter().map(|column| names.iter().any(|name| is_same_column_name(column, name))).collect()
}

/// What the cells of an integer column reveal about their separator.
#[derive(Clone, Debug, Default)]
struct IntegerColumnEvidence {
    /// The first number with a separator that is followed by three digits.
    ambiguous_number: Option<String>,
    /// Whether the column has numbers without a separator: `[below 1,000, at least 1,000]`.
    saw_unseparated: [bool; 2],
    /// Whether a number clearly has a decimal separator, such as `12.5`.
    saw_fraction: bool,
}

impl IntegerColumnEvidence {
    fn observe_cell(&mut self, cell: &str) {
        match decimal_separator_of_cell(cell) {
            Some(DecimalSeparator::Ambiguous) => {
                self.ambiguous_number.get_or_insert_with(|| cell.to_string());
            }
            // `404.0` is a whole number.
            Some(_) => self.saw_fraction |= !cell.ends_with(".0") && !cell.ends_with(",0"),
            None => {
                if let Ok(number) = cell.parse::<u64>() {
                    self.saw_unseparated[usize::from(number >= 1_000)] = true;
                }
            }
        }
    }

    /// The separator of the ambiguous numbers, as `(is a comma, is a decimal separator)`. `None` if
    /// there is no evidence.
    fn infer_is_comma_and_decimal(&self) -> Option<(bool, bool)> {
        let comma = self.ambiguous_number.as_ref()?.contains(',');
        match self.saw_unseparated {
            _ if self.saw_fraction => Some((comma, true)),
            [_, true] => Some((comma, true)),
            [true, false] => Some((comma, false)),
            [false, false] => None,
        }
    }
}

impl NumberFormat {
    /// Infers the number format from the first rows. Also returns whether any cell differs from
    /// what the tools write.
    fn infer_format_and_is_nonstandard(head: &[u8], delimiter: u8) -> (NumberFormat, bool) {
        let mut rows = csv_reader(head, delimiter);
        let mut row = csv::StringRecord::new();
        let mut names = None::<[Vec<bool>; 2]>;
        let mut whole = Vec::<IntegerColumnEvidence>::new();
        let mut points = 0_u32;
        let mut commas = 0_u32;
        let mut ambiguous = None;
        let mut is_nonstandard = false;
        for _ in 0..DETECTION_ROWS {
            if !rows.read_record(&mut row).unwrap_or(false) {
                break;
            }
            let [text_columns, integer_columns] = names.get_or_insert_with(|| {
                [&TEXT_COLUMNS[..], &INTEGER_COLUMNS].map(|names| column_mask(&row, names))
            });
            whole.resize_with(integer_columns.len(), IntegerColumnEvidence::default);
            for (i, cell) in row.iter().enumerate() {
                if text_columns.get(i) == Some(&true) {
                    continue;
                }
                if let (Some(true), Some(whole)) = (integer_columns.get(i), whole.get_mut(i)) {
                    whole.observe_cell(cell.trim());
                }
                match decimal_separator_of_cell(cell.trim()) {
                    Some(DecimalSeparator::Point) => points += 1,
                    Some(DecimalSeparator::Comma) => commas += 1,
                    Some(DecimalSeparator::Ambiguous) if cell.contains(',') => {
                        ambiguous.get_or_insert_with(|| cell.trim().to_string());
                    }
                    _ => {}
                }
                let separated = |c: char| c != '.' && THOUSANDS_SEPARATORS.contains(&c);
                is_nonstandard |= normalize_boolean(cell.trim()).is_some()
                    || cell.trim().ends_with(".0")
                    || (cell.contains(separated)
                        && (decimal_separator_of_cell(cell.trim()).is_some()
                            || strip_thousands_separators(cell.trim()).is_some()));
            }
            is_nonstandard |= row.iter().all(|cell| cell.trim().is_empty());
        }
        for separator in whole.iter().filter_map(IntegerColumnEvidence::infer_is_comma_and_decimal)
        {
            // The decimal separator is a comma if commas separate decimals, or if points separate
            // thousands.
            let (comma, is_decimal) = separator;
            if comma == is_decimal { commas += 1 } else { points += 1 }
        }
        let decided = points + commas > 0;
        let fractions =
            whole.iter().any(|whole| matches!(whole.infer_is_comma_and_decimal(), Some((_, true))));
        let first = whole.into_iter().find_map(|whole| whole.ambiguous_number);
        is_nonstandard |= first.is_some();
        let decimal_comma = match (&first, &ambiguous) {
            _ if decided => commas > points,
            (Some(number), _) => number.contains('.'),
            (None, Some(_)) => delimiter == b';',
            (None, None) => false,
        };
        let ambiguous = first.or(ambiguous).filter(|_| !decided);
        (
            NumberFormat {
                decimal_comma,
                integer_columns_have_fractions: fractions,
                ambiguous_number: ambiguous,
            },
            is_nonstandard,
        )
    }

    /// Rewrites a number as the tools write it. Returns `None` if the text is not a number, or
    /// needs no change.
    fn normalize_number(&self, text: &str) -> Option<String> {
        if !text.starts_with(|c: char| c.is_ascii_digit() || c == '-') {
            return None;
        }
        let (decimal, group) = if self.decimal_comma { (',', '.') } else { ('.', ',') };
        let compact: String = text
            .chars()
            .filter(|c| matches!(c, '.' | ',') || !THOUSANDS_SEPARATORS.contains(c))
            .collect();
        let (mantissa, exponent) = match compact.split_once(['e', 'E']) {
            Some((mantissa, exponent)) => (mantissa, exponent),
            None => (compact.as_str(), ""),
        };
        let (whole, fraction) = mantissa.split_once(decimal).unwrap_or((mantissa, ""));
        let mut groups = whole.trim_start_matches('-').split(group);
        let first = groups.next()?;
        let digits = |text: &str| text.bytes().all(|b| b.is_ascii_digit());
        let grouped = whole.contains(group);
        let valid = !first.is_empty()
            && digits(first)
            && (!grouped || first.len() <= 3)
            && groups.all(|part| part.len() == 3 && digits(part))
            && digits(fraction);
        if !valid {
            return None;
        }
        let whole = whole.replace(group, "");
        let fraction = if fraction.bytes().all(|b| b == b'0') { "" } else { fraction };
        let point = if fraction.is_empty() { "" } else { "." };
        let mut plain = format!("{whole}{point}{fraction}");
        if !exponent.is_empty() {
            plain = format!("{plain}E{exponent}");
            let value: f64 = plain.parse().ok()?;
            // Times with an exponent have lost digits. The exponent stays, so that importers can
            // detect this.
            if value.abs() < 1e9 {
                plain = value.to_string();
            }
        }
        (plain != text).then_some(plain)
    }

    fn normalize_integer_cell<'c>(&self, cell: &'c str) -> Cow<'c, str> {
        match strip_thousands_separators(cell.trim()) {
            None => self.normalize_cell(cell),
            Some(number) if !self.integer_columns_have_fractions => number.into(),
            Some(_) => match self.normalize_cell(cell) {
                // A fourth decimal keeps importers from taking the point for a thousands separator.
                number if number.contains('.') => format!("{number}0").into(),
                number => number,
            },
        }
    }

    fn normalize_cell<'c>(&self, cell: &'c str) -> Cow<'c, str> {
        let text = cell.trim();
        match (normalize_boolean(text), self.normalize_number(text)) {
            (Some(value), _) => value.into(),
            (None, Some(number)) => number.into(),
            (None, None) => text.into(),
        }
    }
}

enum DecimalSeparator {
    Point,
    Comma,
    /// `1,234` or `1.234`.
    Ambiguous,
}

fn decimal_separator_of_cell(text: &str) -> Option<DecimalSeparator> {
    let mantissa = text.split(['e', 'E']).next().unwrap_or_default().trim_start_matches('-');
    let known = |c: char| c.is_ascii_digit() || THOUSANDS_SEPARATORS.contains(&c);
    if !mantissa.starts_with(|c: char| c.is_ascii_digit()) || !mantissa.chars().all(known) {
        return None;
    }
    let count = |c: char| mantissa.matches(c).count();
    let sign_of =
        |c: char| if c == ',' { DecimalSeparator::Comma } else { DecimalSeparator::Point };
    match (count(','), count('.')) {
        (0, 0) => None,
        // If both separators occur, the last one is the decimal separator.
        (1.., 1..) => {
            mantissa.rfind([',', '.']).and_then(|at| mantissa[at..].chars().next()).map(sign_of)
        }
        (0, 2..) | (2.., 0) => {
            let separator = if count(',') > 0 { ',' } else { '.' };
            // The groups of an IP address have other lengths.
            let groups = mantissa.split(separator).skip(1).all(|part| part.len() == 3);
            groups.then(|| sign_of(if separator == ',' { '.' } else { ',' }))
        }
        (commas, _) => {
            let separator = if commas > 0 { ',' } else { '.' };
            let (whole, fraction) = mantissa.split_once(separator)?;
            let group = fraction.len() == 3 && whole.len() <= 3 && whole != "0";
            Some(if group { DecimalSeparator::Ambiguous } else { sign_of(separator) })
        }
    }
}

/// Converts a boolean from Python or a localized spreadsheet to `true` or `false`.
fn normalize_boolean(text: &str) -> Option<&'static str> {
    const TRUE_SPELLINGS: [&str; 18] = [
        "TRUE",
        "WAHR",
        "VRAI",
        "VERO",
        "VERDADERO",
        "VERDADEIRO",
        "WAAR",
        "PRAWDA",
        "PRAVDA",
        "ИСТИНА",
        "ІСТИНА",
        "IGAZ",
        "DOĞRU",
        "SANT",
        "SANN",
        "SAND",
        "TOSI",
        "ADEVĂRAT",
    ];
    const FALSE_SPELLINGS: [&str; 16] = [
        "FALSE",
        "FALSCH",
        "FAUX",
        "FALSO",
        "ONWAAR",
        "FAŁSZ",
        "NEPRAVDA",
        "ЛОЖЬ",
        "ХИБНІСТЬ",
        "HAMIS",
        "YANLIŞ",
        "FALSKT",
        "USANN",
        "FALSK",
        "EPÄTOSI",
        "FALS",
    ];
    let word = text.len() <= 20 && text.starts_with(char::is_alphabetic);
    if !word || matches!(text, "true" | "false") {
        return None;
    }
    let text = text.to_uppercase();
    let one_of = |spellings: &[&str]| spellings.contains(&text.as_str());
    one_of(&TRUE_SPELLINGS).then_some("true").or(one_of(&FALSE_SPELLINGS).then_some("false"))
}

/// Converts a table, row by row, to the format that its tool writes.
pub(crate) struct CsvNormalizer<R: BufRead> {
    rows: csv::Reader<RecordLimitedReader<R>>,
    budget: RecordBudgetHandle,
    style: CsvStyle,
    /// Masks of the text columns and of the integer columns.
    column_masks: Option<[Vec<bool>; 2]>,
    row: csv::StringRecord,
}

impl<R: BufRead> ChunkSource for CsvNormalizer<R> {
    fn next_chunk(&mut self, out: &mut Vec<u8>) -> std::io::Result<bool> {
        self.budget.reset();
        let more =
            self.rows.read_record(&mut self.row).map_err(|error| match error.into_kind() {
                csv::ErrorKind::Io(error) => error,
                other => std::io::Error::other(format!("{other:?}")),
            })?;
        if !more {
            return Ok(false);
        }
        if self.row.iter().all(|cell| cell.trim().is_empty()) {
            return Ok(true);
        }
        let header = self.column_masks.is_none();
        let [text_columns, integer_columns] = self.column_masks.get_or_insert_with(|| {
            [&TEXT_COLUMNS[..], &INTEGER_COLUMNS].map(|n| column_mask(&self.row, n))
        });
        let numbers = &self.style.number_format;
        let cells = self.row.iter().enumerate().map(|(i, cell)| match text_columns.get(i) {
            Some(true) if !header => Cow::Borrowed(cell),
            _ if !header && integer_columns.get(i) == Some(&true) => {
                numbers.normalize_integer_cell(cell)
            }
            // Also `99,9%` in a header.
            _ => match cell.trim().strip_suffix('%') {
                Some(number) => Cow::Owned(format!("{}%", numbers.normalize_cell(number))),
                None => numbers.normalize_cell(cell),
            },
        });
        let mut writer = csv::Writer::from_writer(out);
        let written = writer.write_record(cells.map(|cell| cell.into_owned()));
        written.and_then(|()| writer.flush().map_err(Into::into)).map_err(std::io::Error::other)?;
        Ok(true)
    }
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
            NumberFormat::infer_format_and_is_nonstandard(
                format!("a\n{text}\n").as_bytes(),
                delimiter,
            )
            .0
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
            let found = NumberFormat::infer_format_and_is_nonstandard(text.as_bytes(), b';').0;
            assert_eq!(
                (found.decimal_comma, found.ambiguous_number.as_deref()),
                (decimal_comma, ambiguous),
                "{cells}"
            );
        }
    }
}
