//! Normalizes tables that were re-saved by a spreadsheet or a script back to the format that the
//! load tester writes. Such tables may have other delimiters, decimal commas, `404.0`, `WAHR`,
//! empty rows, or a title above the header.
//!
//! Invariant: a cell changes only if it is a number or a boolean in another notation.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::io::{BufRead, Read};

use crate::csv_rows::{THOUSANDS_SEPARATORS, is_same_column_name, strip_thousands_separators};
use crate::detection::detect_importer;
use crate::draft::RunDraft;
use crate::importer::Importer;
use crate::input::{ChunkReader, ChunkSource, HEAD_BYTES, RecordBudgetHandle, RecordLimitedReader};
use crate::overrides::{ImportOverrides, ValueInterpretation};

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

    /// Wraps a reader so that it yields the table in the tool's own format, starting with the
    /// header.
    pub(crate) fn normalizing_reader<R: BufRead>(&self, from: R) -> ChunkReader<CsvNormalizer<R>> {
        let (from, budget) = RecordLimitedReader::new(from);
        ChunkReader::new(CsvNormalizer {
            rows: csv_reader(from, self.delimiter),
            budget,
            style: self.clone(),
            columns: None,
            row: csv::StringRecord::new(),
        })
    }

    /// Tells the user what was assumed about the table, and offers the alternatives.
    pub(crate) fn add_assumptions_to_draft(&self, draft: &mut RunDraft) {
        for warning in self.warnings() {
            draft.warn(warning);
        }
        if let Some(separator) = self.assumed_decimal_separator() {
            draft.alternatives.extend(separator.alternatives());
        }
    }

    /// Warnings about the table.
    fn warnings(&self) -> Vec<String> {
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
    fn assumed_decimal_separator(&self) -> Option<ValueInterpretation> {
        let comma = ValueInterpretation::DecimalComma(self.number_format.decimal_comma);
        self.number_format.ambiguous_number.as_ref().map(|_| comma)
    }
}

fn csv_reader<R: Read>(from: R, delimiter: u8) -> csv::Reader<R> {
    let mut builder = csv::ReaderBuilder::new();
    builder.flexible(true).has_headers(false).delimiter(delimiter).from_reader(from)
}

/// From this size on, a number may be a timestamp.
const MIN_TIMESTAMP: f64 = 1e9;

/// How numbers are written.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct NumberFormat {
    decimal_comma: bool,
    /// If set, `1.200` in an integer column is a fraction.
    integer_columns_have_fractions: bool,
    /// The first number whose decimal separator is ambiguous, if no other number resolves it.
    ambiguous_number: Option<String>,
}

impl NumberFormat {
    /// Applies the user's choice of the decimal separator, unless the file shows its own.
    fn resolve_ambiguity(&mut self, decimal_comma: bool) {
        if let Some(number) = &self.ambiguous_number {
            self.integer_columns_have_fractions = number.contains(',') == decimal_comma;
            self.decimal_comma = decimal_comma;
        }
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
            if value.abs() < MIN_TIMESTAMP {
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

/// Rows that are examined, including the header.
const DETECTION_ROWS: usize = 200;

/// What the cells of a table reveal about its number format.
#[derive(Default)]
struct NumberEvidence {
    /// By the column's index.
    integer_columns: BTreeMap<usize, IntegerColumnEvidence>,
    decimal_points: u32,
    decimal_commas: u32,
    /// The first number such as `1,234`, in any column.
    ambiguous_comma_number: Option<String>,
    has_nonstandard_cell: bool,
    has_empty_row: bool,
}

impl NumberEvidence {
    /// `table` begins with its header.
    fn collect(table: &[u8], delimiter: u8) -> NumberEvidence {
        let mut evidence = NumberEvidence::default();
        let mut rows = csv_reader(table, delimiter);
        let mut row = csv::StringRecord::new();
        let mut columns = None;
        for _ in 0..DETECTION_ROWS {
            if !rows.read_record(&mut row).unwrap_or(false) {
                break;
            }
            let columns = columns.get_or_insert_with(|| ColumnKinds::from_header(&row));
            evidence.observe_row(&row, columns);
        }
        evidence
    }

    fn observe_row(&mut self, row: &csv::StringRecord, columns: &ColumnKinds) {
        for (index, cell) in row.iter().enumerate() {
            match columns.kind_at(index) {
                ColumnKind::Text => continue,
                ColumnKind::Integer => {
                    self.integer_columns.entry(index).or_default().observe_cell(cell.trim());
                }
                ColumnKind::Other => {}
            }
            match decimal_separator_of_cell(cell.trim()) {
                Some(DecimalSeparator::Point) => self.decimal_points += 1,
                Some(DecimalSeparator::Comma) => self.decimal_commas += 1,
                Some(DecimalSeparator::Ambiguous) if cell.contains(',') => {
                    self.ambiguous_comma_number.get_or_insert_with(|| cell.trim().to_string());
                }
                _ => {}
            }
            self.has_nonstandard_cell |= is_nonstandard_cell(cell);
        }
        self.has_empty_row |= row.iter().all(|cell| cell.trim().is_empty());
    }

    /// Whether anything differs from what the tools write.
    fn is_nonstandard(&self) -> bool {
        self.has_nonstandard_cell || self.has_empty_row || self.first_ambiguous_integer().is_some()
    }

    fn first_ambiguous_integer(&self) -> Option<&str> {
        self.integer_columns.values().find_map(|column| column.ambiguous_number.as_deref())
    }

    /// Each clear number and each clear integer column is a vote for a decimal separator.
    fn infer_format(&self, delimiter: u8) -> NumberFormat {
        let mut point_votes = self.decimal_points;
        let mut comma_votes = self.decimal_commas;
        let mut integer_columns_have_fractions = false;
        for separator in
            self.integer_columns.values().filter_map(IntegerColumnEvidence::infer_separator)
        {
            integer_columns_have_fractions |= separator.is_decimal;
            // The decimal separator is a comma if commas separate decimals, or if points separate
            // thousands.
            if separator.is_comma == separator.is_decimal {
                comma_votes += 1;
            } else {
                point_votes += 1;
            }
        }

        let (decimal_comma, ambiguous_number) = if point_votes + comma_votes > 0 {
            (comma_votes > point_votes, None)
        } else if let Some(number) = self.first_ambiguous_integer() {
            // In an integer column, it is taken to separate thousands.
            (number.contains('.'), Some(number.to_string()))
        } else if let Some(number) = &self.ambiguous_comma_number {
            // Spreadsheets separate columns by semicolons where the comma is the decimal separator.
            (delimiter == b';', Some(number.clone()))
        } else {
            (false, None)
        };
        NumberFormat { decimal_comma, integer_columns_have_fractions, ambiguous_number }
    }
}

/// Whether a cell has a boolean or a number in a notation that no tool writes.
fn is_nonstandard_cell(cell: &str) -> bool {
    let text = cell.trim();
    if normalize_boolean(text).is_some() || text.ends_with(".0") {
        return true;
    }
    let has_other_separator =
        cell.contains(|c: char| c != '.' && THOUSANDS_SEPARATORS.contains(&c));
    has_other_separator
        && (decimal_separator_of_cell(text).is_some() || strip_thousands_separators(text).is_some())
}

/// What the cells of an integer column reveal about their separator.
#[derive(Default)]
struct IntegerColumnEvidence {
    /// The first number with a separator that is followed by three digits.
    ambiguous_number: Option<String>,
    /// The largest number without any separator.
    largest_plain_number: Option<u64>,
    /// Whether a number clearly has a decimal separator, such as `12.5`.
    saw_fraction: bool,
}

/// The separator in the ambiguous numbers of a column.
struct InferredSeparator {
    is_comma: bool,
    /// Otherwise it separates thousands.
    is_decimal: bool,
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
                self.largest_plain_number = self.largest_plain_number.max(cell.parse::<u64>().ok());
            }
        }
    }

    /// `None` if there is no evidence.
    fn infer_separator(&self) -> Option<InferredSeparator> {
        let is_comma = self.ambiguous_number.as_ref()?.contains(',');
        // A plain number of four digits shows that the column does not separate thousands.
        let is_decimal = self.saw_fraction || self.largest_plain_number? >= 1_000;
        Some(InferredSeparator { is_comma, is_decimal })
    }
}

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

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ColumnKind {
    Text,
    Integer,
    Other,
}

/// The kind of each column of a table.
struct ColumnKinds(Vec<ColumnKind>);

impl ColumnKinds {
    fn from_header(header: &csv::StringRecord) -> ColumnKinds {
        ColumnKinds(header.iter().map(classify_column).collect())
    }

    fn kind_at(&self, index: usize) -> ColumnKind {
        self.0.get(index).copied().unwrap_or(ColumnKind::Other)
    }
}

fn classify_column(title: &str) -> ColumnKind {
    let is_one_of = |names: &[&str]| names.iter().any(|name| is_same_column_name(title, name));
    if is_one_of(&TEXT_COLUMNS) {
        ColumnKind::Text
    } else if is_one_of(&INTEGER_COLUMNS) {
        ColumnKind::Integer
    } else {
        ColumnKind::Other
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

/// No spelling of a boolean is longer.
const MAX_BOOLEAN_BYTES: usize = 20;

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
    let is_word = text.len() <= MAX_BOOLEAN_BYTES && text.starts_with(char::is_alphabetic);
    if !is_word || matches!(text, "true" | "false") {
        return None;
    }
    let text = text.to_uppercase();
    if TRUE_SPELLINGS.contains(&text.as_str()) {
        Some("true")
    } else if FALSE_SPELLINGS.contains(&text.as_str()) {
        Some("false")
    } else {
        None
    }
}

/// Converts a table, row by row, to the format that its tool writes.
pub(crate) struct CsvNormalizer<R: BufRead> {
    rows: csv::Reader<RecordLimitedReader<R>>,
    budget: RecordBudgetHandle,
    style: CsvStyle,
    /// `None` until the header is read.
    columns: Option<ColumnKinds>,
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
        let is_header = self.columns.is_none();
        let columns = self.columns.get_or_insert_with(|| ColumnKinds::from_header(&self.row));
        let numbers = &self.style.number_format;
        let cells = self.row.iter().enumerate().map(|(index, cell)| {
            let kind = if is_header { ColumnKind::Other } else { columns.kind_at(index) };
            normalize_by_kind(numbers, kind, cell)
        });
        let mut writer = csv::Writer::from_writer(out);
        let written = writer.write_record(cells.map(|cell| cell.into_owned()));
        written.and_then(|()| writer.flush().map_err(Into::into)).map_err(std::io::Error::other)?;
        Ok(true)
    }
}

fn normalize_by_kind<'c>(numbers: &NumberFormat, kind: ColumnKind, cell: &'c str) -> Cow<'c, str> {
    match kind {
        ColumnKind::Text => Cow::Borrowed(cell),
        ColumnKind::Integer => numbers.normalize_integer_cell(cell),
        // Also `99,9%` in a header.
        ColumnKind::Other => match cell.trim().strip_suffix('%') {
            Some(number) => Cow::Owned(format!("{}%", numbers.normalize_cell(number))),
            None => numbers.normalize_cell(cell),
        },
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
