//! The entries of a chart's legend.

use crate::color::ColorName;
use crate::scene::{DashPattern, MarkerShape};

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

impl LegendEntry {
    /// Explains a colour, and toggles no series.
    pub fn patch(label: String, color: ColorName) -> Self {
        Self { label, color, symbol: LegendSymbol::Patch, series: None }
    }
}
