//! Writes CSV (RFC 4180) that is safe from formula injection in spreadsheets.

use std::borrow::Cow;

use fwit_analysis::run::view::MissingFailures;

use crate::error::ExportError;

/// A name or message as a cell. Spreadsheets read cells that begin with `=`, `+`, `-`, `@`, a tab
/// or a line break as formulas, also in quotes. An apostrophe before them prevents that.
pub(crate) fn escape_formula(name: &str) -> String {
    text_cell(name).into_owned()
}

/// Like [`escape_formula`], without copying an ordinary text.
pub fn text_cell(name: &str) -> Cow<'_, str> {
    // Some spreadsheets skip leading blanks, and some accept full-width characters.
    let first = name.trim_start_matches([' ', '\u{a0}', '\u{feff}']).chars().next();
    let formula = ['=', '+', '-', '@', '\t', '\r', '\n', '＝', '＋', '－', '＠'];
    if first.is_some_and(|c| formula.contains(&c)) {
        format!("'{name}").into()
    } else {
        name.into()
    }
}

/// Writes rows as CSV, with CRLF line endings.
pub(crate) fn rows_to_csv_text(
    header: &[&str],
    rows: impl IntoIterator<Item = Vec<String>>,
) -> Result<String, ExportError> {
    let to_error = |e: &dyn std::fmt::Display| ExportError::Csv(e.to_string());
    let mut writer =
        csv::WriterBuilder::new().terminator(csv::Terminator::CRLF).from_writer(Vec::new());
    writer.write_record(header).map_err(|e| to_error(&e))?;
    for row in rows {
        writer.write_record(row).map_err(|e| to_error(&e))?;
    }
    let bytes = writer.into_inner().map_err(|e| to_error(&e))?;
    String::from_utf8(bytes).map_err(|e| to_error(&e))
}

/// A machine-readable number, rounded to six decimals. Empty if the value is not finite.
pub(crate) fn format_csv_number(value: f64) -> String {
    if !value.is_finite() {
        return String::new();
    }
    let text = format!("{value:.6}");
    let text = text.trim_end_matches('0').trim_end_matches('.');
    if text == "-0" { "0".into() } else { text.into() }
}

/// The columns of a table that has a line for each `L`. Each is defined with its cells, so that a
/// heading can't get out of step with them.
pub(crate) struct Columns<'a, L> {
    list: Vec<Column<'a, L>>,
}

struct Column<'a, L> {
    name: String,
    cell: Box<dyn Fn(&L) -> String + 'a>,
}

impl<'a, L> Columns<'a, L> {
    pub fn new() -> Columns<'a, L> {
        Columns { list: Vec::new() }
    }

    /// Adds a column on the right.
    pub fn add(&mut self, name: &str, cell: impl Fn(&L) -> String + 'a) {
        self.list.push(Column { name: name.into(), cell: Box::new(cell) });
    }

    pub fn to_csv_text(&self, lines: &[L]) -> Result<String, ExportError> {
        let header = Vec::from_iter(self.list.iter().map(|column| column.name.as_str()));
        let cells = |line: &L| Vec::from_iter(self.list.iter().map(|column| (column.cell)(line)));
        rows_to_csv_text(&header, lines.iter().map(cells))
    }
}

/// Empty if the count is only a lower bound, which a cell can't show.
pub(crate) fn failures_cell(counted: impl Into<u64>, missing: Option<MissingFailures>) -> String {
    if missing.is_none() { counted.into().to_string() } else { String::new() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_name_becomes_a_formula() {
        for (name, cell) in [
            ("get", "get"),
            ("=1+1", "'=1+1"),
            ("+cmd", "'+cmd"),
            ("-2", "'-2"),
            ("@SUM(A1)", "'@SUM(A1)"),
            ("\t=1", "'\t=1"),
            ("  =1", "'  =1"),
            ("＝1", "'＝1"),
            ("", ""),
            ("a=b", "a=b"),
        ] {
            assert_eq!(escape_formula(name), cell);
        }
    }

    #[test]
    fn quotes_commas_and_lines_stay_within_their_cell() {
        let rows = [vec![escape_formula("a \"b\", c\r\nd"), "1".into()]];
        assert_eq!(
            rows_to_csv_text(&["x", "y"], rows).unwrap(),
            "x,y\r\n\"a \"\"b\"\", c\r\nd\",1\r\n"
        );
        assert!(
            rows_to_csv_text(&["x", "y"], [vec!["1".to_string()]]).is_err(),
            "a row that is too short"
        );
    }

    #[test]
    fn formats_numbers_without_exponent_or_trailing_zeros() {
        assert_eq!(
            [1.0, 0.5, 1e-9, -0.0, 1_234_567.25, f64::NAN].map(format_csv_number),
            ["1", "0.5", "0", "0", "1234567.25", ""]
        );
    }
}
