//! The tables of a document.

use fwit_analysis::run::view::PercentileVisibility;
use fwit_chart::color::ColorName;

use crate::latency_format::{FormattedValue, ROUGH_MARK, mark_as_rough};
use crate::number_format;
use crate::run::endpoints::EndpointLabels;
use crate::tone::ColorTone;

const HEADING_COLUMN: usize = 0;

/// The first cell of each row is the row's heading.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct DocumentTable {
    /// The name for screen readers, unique within the document.
    pub label: String,
    pub headers: Vec<ColumnHeader>,
    pub rows: Vec<Vec<TableCell>>,
    pub total: Option<Vec<TableCell>>,
    /// Row limit in Markdown and the terminal. With 0, they lack the table.
    pub max_brief_rows: Option<usize>,
}

impl DocumentTable {
    pub fn new(
        label: impl Into<String>,
        headers: Vec<ColumnHeader>,
        rows: Vec<Vec<TableCell>>,
    ) -> DocumentTable {
        DocumentTable { label: label.into(), headers, rows, ..DocumentTable::default() }
    }

    /// A column of names, then columns of numbers with these headings and units.
    pub(super) fn from_named_rows(
        label: &str,
        name_header: &str,
        headers: &[(&str, &'static str)],
        rows: Vec<(String, Vec<String>)>,
    ) -> DocumentTable {
        let headers = headers.iter().map(|(name, unit)| number_column(name).with_unit(unit));
        let rows = rows
            .into_iter()
            .map(|(name, cells)| [name].into_iter().chain(cells).map(TableCell::from).collect());
        DocumentTable::new(
            label,
            [text_column(name_header)].into_iter().chain(headers).collect(),
            rows.collect(),
        )
    }

    /// The rows that open and close together. Other rows are alone.
    pub fn row_groups(&self) -> impl Iterator<Item = &[Vec<TableCell>]> {
        self.rows.chunk_by(|_, next| next.first().is_some_and(|cell| cell.row == RowKind::Child))
    }

    /// Without the columns of numbers in which no row has a value.
    #[must_use]
    pub(super) fn without_empty_columns(self) -> DocumentTable {
        let is_kept = |column: &usize| *column == HEADING_COLUMN || self.has_value_in(*column);
        self.with_columns(&Vec::from_iter((0..self.headers.len()).filter(is_kept)))
    }

    fn has_value_in(&self, column: usize) -> bool {
        self.rows_with_total().filter_map(|row| row.get(column)).any(|cell| !cell.is_blank())
    }

    pub(super) fn rows_with_total(&self) -> impl Iterator<Item = &Vec<TableCell>> {
        self.rows.iter().chain(&self.total)
    }

    fn with_columns(&self, columns: &[usize]) -> DocumentTable {
        let pick = |row: &Vec<TableCell>| {
            columns.iter().filter_map(|column| row.get(*column).cloned()).collect()
        };
        DocumentTable {
            label: self.label.clone(),
            headers: columns.iter().map(|column| self.headers[*column].clone()).collect(),
            rows: self.rows.iter().map(pick).collect(),
            total: self.total.as_ref().map(pick),
            max_brief_rows: self.max_brief_rows,
        }
    }

    /// Sorts the rows by a column. Rows without a value come last in both directions.
    pub fn sort_by_column(&mut self, column: usize, descending: bool) {
        let key = |row: &Vec<TableCell>| {
            let value = row.get(column).and_then(|cell| cell.value);
            value.map_or(f64::INFINITY, |value| if descending { -value } else { value })
        };
        self.rows.sort_by(|a, b| key(a).total_cmp(&key(b)));
    }

    /// For Markdown and the terminal: one table for each group of columns, and a sentence about the
    /// rows that are omitted.
    pub fn to_text_tables(&self) -> (Vec<DocumentTable>, Option<String>) {
        let columns =
            Vec::from_iter((1..self.headers.len()).filter(|column| self.is_in_text(*column)));
        let groups = columns.chunk_by(|a, b| self.headers[*a].group == self.headers[*b].group);
        let shown = self.max_brief_rows.unwrap_or(usize::MAX).min(self.rows.len());
        let tables = groups.map(|group| self.text_table(group, shown)).collect();
        let omitted = self.rows.len() - shown;
        (tables, (omitted > 0).then(|| format!("{omitted} more are in the page.")))
    }

    fn is_in_text(&self, column: usize) -> bool {
        let mut cells = self.rows.iter().filter_map(|row| row.get(column));
        !self.headers[column].is_wide_only && cells.all(|cell| !cell.has_drawing())
    }

    /// The rows' headings and one group of columns. The group's title heads the first column.
    fn text_table(&self, group: &[usize], row_count: usize) -> DocumentTable {
        let mut table = self.with_columns(&[&[0], group].concat());
        if let Some((name, unit)) = &self.headers[group[0]].group {
            table.headers[0].text = format!("{name} {unit}");
        }
        for header in table.headers.iter_mut().filter(|header| !header.unit.is_empty()) {
            header.text = format!("{} {}", header.text, header.unit);
        }
        table.rows.truncate(row_count);
        for heading in table.rows.iter_mut().filter_map(|row| row.first_mut()) {
            if heading.row == RowKind::Child {
                heading.text.insert_str(0, "· ");
            }
        }
        table
    }
}

/// A row of anything that converts to cells.
macro_rules! table_row {
    ($($cell:expr),+ $(,)?) => { vec![$($crate::document::TableCell::from($cell)),+] };
}
pub(super) use table_row;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ColumnHeader {
    pub text: String,
    pub unit: &'static str,
    pub is_number: bool,
    pub is_sortable: bool,
    /// The name and the unit above it, which neighbouring columns share.
    pub group: Option<(String, String)>,
    /// Of the run whose values it has.
    pub color: Option<ColorName>,
    /// Whether the page shows it only on request.
    pub is_interval: bool,
    /// Whether only a wide window shows it. Text has no such columns.
    pub is_wide_only: bool,
    /// Whether the terminal keeps each of its texts on one line, even if that gets too long.
    pub is_never_cut: bool,
    /// A narrow terminal hides the column with the highest value first, and a phone hides all with
    /// a nonzero value. Columns with 0 are always shown.
    pub hide_priority: u8,
}

impl ColumnHeader {
    pub fn with_hide_priority(self, hide_priority: u8) -> ColumnHeader {
        ColumnHeader { hide_priority, ..self }
    }

    pub(super) fn with_unit(self, unit: &'static str) -> ColumnHeader {
        ColumnHeader { unit, ..self }
    }
}

pub(super) fn interval_column(text: &str) -> ColumnHeader {
    ColumnHeader { is_interval: true, hide_priority: 1, ..number_column(text) }
}

pub fn text_column(text: &str) -> ColumnHeader {
    ColumnHeader { text: text.into(), ..ColumnHeader::default() }
}

pub fn number_column(text: &str) -> ColumnHeader {
    ColumnHeader { is_number: true, ..text_column(text) }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum RowKind {
    #[default]
    Plain,
    /// The row whose figures the tiles show.
    Highlighted,
    /// Shows or hides the children that follow it.
    Parent {
        is_open: bool,
    },
    Child,
}

/// Positions from −1 to 1 across a cell, with no change at 0.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct IntervalPlot {
    pub estimate: f64,
    pub interval: [f64; 2],
    pub margin: f64,
}

/// The shares of a flow's passes that got through a step, and that failed at it.
#[derive(Clone, Debug, PartialEq)]
pub struct PassBar {
    pub passed: f64,
    pub failed: f64,
    /// Of the failed ones.
    pub label: String,
}

/// The time of a step within a pass of one run. Positions are from 0 to 1 across a cell.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct TimelineSpan {
    pub from: f64,
    pub length: f64,
    /// Zero-based index into the series colours.
    pub color: usize,
    pub is_pale: bool,
}

/// A cell of a table.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct TableCell {
    pub text: String,
    pub tone: ColorTone,
    pub tooltip: Option<String>,
    /// Only in the first cell of a row.
    pub row: RowKind,
    /// Keeps a child row visible while its parent is closed.
    pub is_pinned: bool,
    pub plot: Option<IntervalPlot>,
    pub pass_bar: Option<PassBar>,
    /// From top to bottom.
    pub spans: Vec<TimelineSpan>,
    /// Lines that the reader can expand.
    pub details: Vec<String>,
    /// An inline bar: its length from 0 to 1, and its colour index.
    pub bar: Option<(f64, usize)>,
    /// An HTTP URL or an address within the page, with more information about the cell.
    pub link: Option<String>,
    /// The row of grouped runs that a click opens in the page.
    pub opens_row: Option<usize>,
    /// The operation that a click selects in the page.
    pub selects_operation: Option<String>,
    /// Whether its text names a group of requests, which a click shows alone.
    pub selects_group: bool,
    /// The series whose colour its dots have.
    pub key: Option<usize>,
    /// The sort key.
    pub value: Option<f64>,
}

impl TableCell {
    pub fn with_tone(text: impl Into<String>, tone: ColorTone) -> TableCell {
        TableCell { text: text.into(), tone, ..TableCell::default() }
    }

    pub(super) fn heading(text: impl Into<String>, row: RowKind) -> TableCell {
        TableCell { text: text.into(), row, ..TableCell::default() }
    }

    /// The heading of an endpoint's row. Its tooltip has the name that thresholds use.
    pub(super) fn endpoint(operation: &str, labels: &EndpointLabels) -> TableCell {
        let label = labels.of(operation);
        TableCell {
            tooltip: (label != operation).then(|| format!("Operation “{operation}”")),
            selects_operation: Some(operation.into()),
            ..label.into()
        }
    }

    pub(super) fn passed_if(has_passed: bool) -> TableCell {
        let (text, tone) = if has_passed {
            ("✓ passed", ColorTone::Good)
        } else {
            ("✗ failed", ColorTone::Bad)
        };
        TableCell::with_tone(text, tone)
    }

    /// A count that is highlighted unless it is zero.
    pub(super) fn from_failure_count(n: u64) -> TableCell {
        TableCell::with_tone(
            number_format::format_integer(n),
            if n > 0 { ColorTone::Bad } else { ColorTone::Plain },
        )
    }

    /// Whether it has the dash that formatters write for a missing value. Most cells are made from
    /// formatted text, so the text is all that tells.
    pub(super) fn is_dash(&self) -> bool {
        self.text == "–"
    }

    fn has_drawing(&self) -> bool {
        self.plot.is_some() || self.pass_bar.is_some() || !self.spans.is_empty()
    }

    /// Whether it has neither a value nor a plot.
    fn is_blank(&self) -> bool {
        !self.has_drawing() && (self.text.is_empty() || self.is_dash())
    }

    /// Whether the reader sees the mark of a rough value.
    pub(super) fn shows_rough_mark(&self) -> bool {
        self.text.starts_with(ROUGH_MARK)
    }
}

impl From<String> for TableCell {
    fn from(text: String) -> TableCell {
        TableCell::with_tone(text, ColorTone::Plain)
    }
}

impl From<&str> for TableCell {
    fn from(text: &str) -> TableCell {
        text.to_owned().into()
    }
}

impl From<&String> for TableCell {
    fn from(text: &String) -> TableCell {
        text.clone().into()
    }
}

impl From<FormattedValue> for TableCell {
    /// Prefixes an uncertain value with `≈`, so that colour is not the only cue.
    fn from(figure: FormattedValue) -> TableCell {
        let (text, tone) = match figure.visibility {
            PercentileVisibility::Full => (figure.text, ColorTone::Plain),
            PercentileVisibility::Greyed => (mark_as_rough(figure.text), ColorTone::Faint),
            PercentileVisibility::Hidden => (figure.text, ColorTone::Faint),
        };
        TableCell { tooltip: figure.caveat, ..TableCell::with_tone(text, tone) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sorts_rows_without_value_last_in_both_directions() {
        let rows = [Some(2.0), None, Some(10.0)]
            .map(|value| vec![TableCell { value, ..TableCell::default() }]);
        let mut table = DocumentTable::new("", Vec::new(), rows.into());
        for (descending, expected) in [(true, [10.0, 2.0]), (false, [2.0, 10.0])] {
            table.sort_by_column(0, descending);
            let values: Vec<_> = table.rows.iter().map(|row| row[0].value).collect();
            assert_eq!(values, [Some(expected[0]), Some(expected[1]), None]);
        }
    }
}
