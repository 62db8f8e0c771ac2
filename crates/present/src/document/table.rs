//! The tables of a document.

use fwit_chart::colour::ColourName;
use fwit_chart::figure::Sign;
use fwit_report::run::view::Shown;

use super::{Block, Tone};
use crate::figure;

/// The first cell of each row is the row's heading.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Table {
    /// Names it for screen readers. It is unique in its document.
    pub label: String,
    pub heads: Vec<Head>,
    pub rows: Vec<Vec<Cell>>,
    pub total: Option<Vec<Cell>>,
    /// The most rows in Markdown and the terminal.
    pub brief_rows: Option<usize>,
}

impl Table {
    pub fn new(label: impl Into<String>, heads: Vec<Head>, rows: Vec<Vec<Cell>>) -> Table {
        Table { label: label.into(), heads, rows, ..Table::default() }
    }

    /// A column of names, then columns of numbers with these headings and units.
    pub fn of_figures(
        label: &str,
        first: &str,
        heads: &[(&str, &'static str)],
        rows: Vec<(String, Vec<String>)>,
    ) -> Table {
        let heads = heads.iter().map(|(name, unit)| number(name).unit(unit));
        let rows = rows
            .into_iter()
            .map(|(name, cells)| [name].into_iter().chain(cells).map(Cell::from).collect());
        Table::new(label, [words(first)].into_iter().chain(heads).collect(), rows.collect())
    }

    pub fn block(self) -> Block {
        Block::Table(self)
    }

    /// The rows for Markdown and the terminal, and a sentence about those that are omitted.
    pub fn brief(&self) -> (&[Vec<Cell>], Option<String>) {
        let shown = self.brief_rows.unwrap_or(usize::MAX).min(self.rows.len());
        let more = self.rows.len() - shown;
        (&self.rows[..shown], (more > 0).then(|| format!("{more} more are in the page.")))
    }

    /// Sorts the rows by a column. Rows without a value come last in both directions.
    pub fn sort(&mut self, column: usize, falling: bool) {
        let key = |row: &Vec<Cell>| {
            let value = row.get(column).and_then(|cell| cell.value);
            value.map_or(f64::INFINITY, |value| if falling { -value } else { value })
        };
        self.rows.sort_by(|a, b| key(a).total_cmp(&key(b)));
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Head {
    pub text: String,
    pub unit: &'static str,
    pub is_number: bool,
    pub is_sortable: bool,
    /// A narrow terminal drops the highest number first, a phone all. Columns with 0 always stay.
    pub spare: u8,
}

impl Head {
    pub fn spare(self, spare: u8) -> Head {
        Head { spare, ..self }
    }

    pub fn unit(self, unit: &'static str) -> Head {
        Head { unit, ..self }
    }
}

/// A column of text.
pub fn words(text: &str) -> Head {
    Head { text: text.into(), ..Head::default() }
}

/// A column of numbers.
pub fn number(text: &str) -> Head {
    Head { is_number: true, ..words(text) }
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Cell {
    pub text: String,
    pub tone: Tone,
    /// A tooltip.
    pub why: Option<String>,
    /// How the value differs from another one.
    pub change: Option<(Tone, String)>,
    /// The 95 % interval of that change.
    pub interval: Option<String>,
    /// Lines that the reader can expand.
    pub details: Vec<String>,
    /// The length of a small bar, 0 to 1, and the number of its colour.
    pub bar: Option<(f64, usize)>,
    /// The sign of a series, as in the charts.
    pub sign: Option<(Sign, ColourName)>,
    /// An http address that explains the cell.
    pub link: Option<String>,
    /// What the column is sorted by.
    pub value: Option<f64>,
}

impl Cell {
    pub fn toned(text: impl Into<String>, tone: Tone) -> Cell {
        Cell { text: text.into(), tone, ..Cell::default() }
    }

    /// A count that should be zero.
    pub fn failures(n: u64) -> Cell {
        Cell::toned(figure::count(n), if n > 0 { Tone::Bad } else { Tone::Plain })
    }

    /// Its text, change and interval, as far as it has them.
    pub fn lines(&self) -> impl Iterator<Item = (Tone, &str)> {
        let change = self.change.iter().map(|(tone, text)| (*tone, text.as_str()));
        let interval = self.interval.iter().map(|text| (Tone::Faint, text.as_str()));
        [(self.tone, self.text.as_str())].into_iter().chain(change).chain(interval)
    }
}

impl From<String> for Cell {
    fn from(text: String) -> Cell {
        Cell::toned(text, Tone::Plain)
    }
}

impl From<&str> for Cell {
    fn from(text: &str) -> Cell {
        text.to_owned().into()
    }
}

impl From<&String> for Cell {
    fn from(text: &String) -> Cell {
        text.clone().into()
    }
}

impl From<figure::Cell> for Cell {
    /// An uncertain figure has a sign, so that colour is not its only mark.
    fn from(figure: figure::Cell) -> Cell {
        let (text, tone) = match figure.shown {
            Shown::Full => (figure.text, Tone::Plain),
            Shown::Greyed => (format!("≈{}", figure.text), Tone::Faint),
            Shown::Hidden => (figure.text, Tone::Faint),
        };
        Cell { why: figure.why, ..Cell::toned(text, tone) }
    }
}

/// A row of anything that converts to cells.
macro_rules! row {
    ($($cell:expr),+ $(,)?) => { vec![$($crate::document::Cell::from($cell)),+] };
}
pub(super) use row;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rows_without_a_value_come_last_in_both_directions() {
        let rows =
            [Some(2.0), None, Some(10.0)].map(|value| vec![Cell { value, ..Cell::default() }]);
        let mut table = Table::new("", Vec::new(), rows.into());
        for (falling, wanted) in [(true, [10.0, 2.0]), (false, [2.0, 10.0])] {
            table.sort(0, falling);
            let values: Vec<_> = table.rows.iter().map(|row| row[0].value).collect();
            assert_eq!(values, [Some(wanted[0]), Some(wanted[1]), None]);
        }
    }
}
