//! Rewrites a single cell as the tools write it.

use std::borrow::Cow;

use super::booleans::normalize_boolean;
use crate::csv_cells::{THOUSANDS_SEPARATORS, strip_thousands_separators};

/// From this size on, a number may be a timestamp.
const MIN_TIMESTAMP: f64 = 1e9;

/// How numbers are written.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct NumberFormat {
    pub(super) decimal_comma: bool,
    /// If set, `1.200` in an integer column is a fraction.
    pub(super) integer_columns_have_fractions: bool,
    /// The first number whose decimal separator is ambiguous, if no other number resolves it.
    pub(super) ambiguous_number: Option<String>,
}

impl NumberFormat {
    /// Applies the user's choice of the decimal separator, unless the file shows its own.
    pub(super) fn resolve_ambiguity(&mut self, decimal_comma: bool) {
        if let Some(number) = &self.ambiguous_number {
            self.integer_columns_have_fractions = number.contains(',') == decimal_comma;
            self.decimal_comma = decimal_comma;
        }
    }

    /// Rewrites a number as the tools write it. Returns `None` if the text is not a number, or
    /// needs no change.
    pub(super) fn normalize_number(&self, text: &str) -> Option<String> {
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

    pub(super) fn normalize_integer_cell<'c>(&self, cell: &'c str) -> Cow<'c, str> {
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

    pub(super) fn normalize_cell<'c>(&self, cell: &'c str) -> Cow<'c, str> {
        let text = cell.trim();
        match (normalize_boolean(text), self.normalize_number(text)) {
            (Some(value), _) => value.into(),
            (None, Some(number)) => number.into(),
            (None, None) => text.into(),
        }
    }
}
