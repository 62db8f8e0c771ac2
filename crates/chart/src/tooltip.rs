//! The table that is shown beside the cursor.

use crate::color::ColorName;
use crate::legend::{LegendEntry, LegendSymbol};
use crate::readout::{CursorReadout, ReadoutValue};

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Tooltip {
    /// The cursor's position.
    pub heading: String,
    /// The names of the columns. Empty if there is only one.
    pub columns: Vec<String>,
    pub rows: Vec<TooltipRow>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct TooltipRow {
    /// Of the series that the row is about.
    pub key: Option<SeriesKey>,
    pub label: String,
    pub cells: Vec<TooltipCell>,
}

/// The symbol by which the legend identifies a series.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct SeriesKey {
    pub symbol: LegendSymbol,
    pub color: ColorName,
}

#[derive(Clone, Debug, PartialEq)]
pub struct TooltipCell {
    pub text: String,
    pub color: ColorName,
}

impl TooltipCell {
    /// A cell in the colour of ordinary text.
    pub fn plain(text: String) -> Self {
        Self { text, color: ColorName::Text }
    }
}

impl Tooltip {
    pub(crate) fn from_readout(readout: CursorReadout, legend: &[LegendEntry]) -> Tooltip {
        let row = |ReadoutValue { series, label, value }| {
            let entry = legend.iter().find(|entry| series.is_some() && entry.series == series);
            let key = entry.map(|entry| SeriesKey { symbol: entry.symbol, color: entry.color });
            TooltipRow { key, label, cells: vec![TooltipCell::plain(value)] }
        };
        let rows = readout.values.into_iter().map(row).collect();
        Tooltip { heading: readout.position_label, columns: Vec::new(), rows }
    }

    /// The same values for screen readers: `sticky p50 455 ms, p99 540 ms`.
    pub(crate) fn to_readout(&self) -> CursorReadout {
        let values = self.rows.iter().map(|row| ReadoutValue {
            series: None,
            label: row.label.clone(),
            value: self.join_cells(row),
        });
        CursorReadout { position_label: self.heading.clone(), values: values.collect() }
    }

    /// If the row has a cell for each column, each text follows the name of its column.
    fn join_cells(&self, row: &TooltipRow) -> String {
        let has_all_columns = row.cells.len() == self.columns.len();
        let mut texts = Vec::new();
        for (column, TooltipCell { text, .. }) in row.cells.iter().enumerate() {
            if has_all_columns {
                texts.push(format!("{} {text}", self.columns[column]));
            } else {
                texts.push(text.clone());
            }
        }
        texts.join(", ")
    }
}
