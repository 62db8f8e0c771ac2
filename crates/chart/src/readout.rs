//! What a chart shows beside its plot: the legend, and the values at the cursor.

use super::color::ColorName;
use super::scene::{DashPattern, MarkerShape};

/// The symbol of a series in a legend.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum LegendSymbol {
    Line(DashPattern),
    LineWithMarker(DashPattern, MarkerShape),
    Marker(MarkerShape),
    /// A patch of colour.
    Patch,
    /// Slanted lines.
    Hatch,
}

#[derive(Clone, Debug, PartialEq)]
pub struct LegendEntry {
    pub label: String,
    pub color: ColorName,
    pub symbol: LegendSymbol,
    /// The series that this entry toggles; `None` if the entry is only explanatory.
    pub series: Option<usize>,
}

/// A value at the cursor.
#[derive(Clone, Debug, PartialEq)]
pub struct ReadoutValue {
    /// The series it belongs to; `None` if it belongs to none.
    pub series: Option<usize>,
    /// What it measures.
    pub label: String,
    /// The value with its unit.
    pub value: String,
}

/// All values at the cursor.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct CursorReadout {
    /// The cursor's position, formatted for display.
    pub position_label: String,
    /// The values at this position.
    pub values: Vec<ReadoutValue>,
}

impl CursorReadout {
    /// Formats the readout for screen readers. Empty if there is no cursor.
    pub fn screen_reader_text(&self) -> String {
        if self.values.is_empty() {
            return self.position_label.clone();
        }
        let values: Vec<String> =
            self.values.iter().map(|v| format!("{} {}", v.label, v.value)).collect();
        format!("{}: {}", self.position_label, values.join(", "))
    }

    #[cfg(test)]
    pub(crate) fn value_for_series(&self, series: usize) -> Option<&str> {
        self.values.iter().find(|v| v.series == Some(series)).map(|v| v.value.as_str())
    }
}
