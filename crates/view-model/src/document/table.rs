//! The tables of a document.

use fwit_analysis::run::view::PercentileVisibility;
use fwit_chart::color::ColorName;
use fwit_chart::figure::LegendSymbol;

use super::Block;
use crate::number_format;
use crate::tone::ColorTone;

/// The first cell of each row is the row's heading.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct DocumentTable {
    /// The name for screen readers, unique within the document.
    pub label: String,
    pub headers: Vec<ColumnHeader>,
    pub rows: Vec<Vec<TableCell>>,
    pub total: Option<Vec<TableCell>>,
    /// Row limit in Markdown and the terminal.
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
    pub fn from_named_rows(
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

    pub fn into_block(self) -> Block {
        Block::Table(self)
    }

    /// The rows for Markdown and the terminal, and a sentence about those that are omitted.
    pub fn truncated_rows_and_note(&self) -> (&[Vec<TableCell>], Option<String>) {
        let visible_count = self.max_brief_rows.unwrap_or(usize::MAX).min(self.rows.len());
        let more = self.rows.len() - visible_count;
        (&self.rows[..visible_count], (more > 0).then(|| format!("{more} more are in the page.")))
    }

    /// Sorts the rows by a column. Rows without a value come last in both directions.
    pub fn sort_by_column(&mut self, column: usize, descending: bool) {
        let key = |row: &Vec<TableCell>| {
            let value = row.get(column).and_then(|cell| cell.value);
            value.map_or(f64::INFINITY, |value| if descending { -value } else { value })
        };
        self.rows.sort_by(|a, b| key(a).total_cmp(&key(b)));
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ColumnHeader {
    pub text: String,
    pub unit: &'static str,
    pub is_number: bool,
    pub is_sortable: bool,
    /// A narrow terminal hides the column with the highest value first, and a phone hides all with
    /// a nonzero value. Columns with 0 are always shown.
    pub hide_priority: u8,
}

impl ColumnHeader {
    pub fn with_hide_priority(self, hide_priority: u8) -> ColumnHeader {
        ColumnHeader { hide_priority, ..self }
    }

    pub fn with_unit(self, unit: &'static str) -> ColumnHeader {
        ColumnHeader { unit, ..self }
    }
}

pub fn text_column(text: &str) -> ColumnHeader {
    ColumnHeader { text: text.into(), ..ColumnHeader::default() }
}

pub fn number_column(text: &str) -> ColumnHeader {
    ColumnHeader { is_number: true, ..text_column(text) }
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct TableCell {
    pub text: String,
    pub tone: ColorTone,
    pub tooltip: Option<String>,
    /// How the value differs from another one.
    pub change: Option<(ColorTone, String)>,
    /// The 95 % confidence interval of the change.
    pub interval: Option<String>,
    /// Lines that the reader can expand.
    pub details: Vec<String>,
    /// An inline bar: its length from 0 to 1, and its colour index.
    pub bar: Option<(f64, usize)>,
    /// The symbol of a series, as in the charts.
    pub legend_symbol: Option<(LegendSymbol, ColorName)>,
    /// An HTTP URL with more information about the cell.
    pub link: Option<String>,
    /// The row of grouped runs that a click opens in the page.
    pub opens_row: Option<usize>,
    /// The sort key.
    pub value: Option<f64>,
}

impl TableCell {
    pub fn with_tone(text: impl Into<String>, tone: ColorTone) -> TableCell {
        TableCell { text: text.into(), tone, ..TableCell::default() }
    }

    /// A count that is highlighted unless it is zero.
    pub fn from_failure_count(n: u64) -> TableCell {
        TableCell::with_tone(
            number_format::format_integer(n),
            if n > 0 { ColorTone::Bad } else { ColorTone::Plain },
        )
    }

    /// The text, followed by the change and confidence interval if present.
    pub fn text_lines(&self) -> impl Iterator<Item = (ColorTone, &str)> {
        let change = self.change.iter().map(|(tone, text)| (*tone, text.as_str()));
        let interval = self.interval.iter().map(|text| (ColorTone::Faint, text.as_str()));
        [(self.tone, self.text.as_str())].into_iter().chain(change).chain(interval)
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

impl From<number_format::FormattedValue> for TableCell {
    /// Prefixes an uncertain value with `≈`, so that colour is not the only cue.
    fn from(figure: number_format::FormattedValue) -> TableCell {
        let (text, tone) = match figure.visibility {
            PercentileVisibility::Full => (figure.text, ColorTone::Plain),
            PercentileVisibility::Greyed => (format!("≈{}", figure.text), ColorTone::Faint),
            PercentileVisibility::Hidden => (figure.text, ColorTone::Faint),
        };
        TableCell { tooltip: figure.caveat, ..TableCell::with_tone(text, tone) }
    }
}

/// A row of anything that converts to cells.
macro_rules! table_row {
    ($($cell:expr),+ $(,)?) => { vec![$($crate::document::TableCell::from($cell)),+] };
}
pub(super) use table_row;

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
