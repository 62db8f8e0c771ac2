//! Infers from the first rows of a table how it writes its numbers.

use std::collections::BTreeMap;

use super::booleans::normalize_boolean;
use super::cells::NumberFormat;
use super::columns::{ColumnKind, ColumnKinds};
use super::csv_reader;
use super::separator::{DecimalSeparator, decimal_separator_of_cell};
use crate::csv_cells::{THOUSANDS_SEPARATORS, strip_thousands_separators};

/// Rows that are examined, including the header.
const DETECTION_ROWS: usize = 200;

/// What the cells of a table reveal about its number format.
#[derive(Default)]
pub(super) struct NumberEvidence {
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
    pub(super) fn collect(table: &[u8], delimiter: u8) -> NumberEvidence {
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
    pub(super) fn is_nonstandard(&self) -> bool {
        self.has_nonstandard_cell || self.has_empty_row || self.first_ambiguous_integer().is_some()
    }

    fn first_ambiguous_integer(&self) -> Option<&str> {
        self.integer_columns.values().find_map(|column| column.ambiguous_number.as_deref())
    }

    /// Each clear number and each clear integer column is a vote for a decimal separator.
    pub(super) fn infer_format(&self, delimiter: u8) -> NumberFormat {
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
