//! Charts in the page: a figure with legend, cursor, table and export around any
//! [`fwit_chart::figure::Chart`].
//!
//! Does not contain: arithmetic on data (in `chart`), painting (in `browser::canvas`), the choice
//! of charts (in `fwit_present::document`).
//! Invariant: only one frame is drawn, however many signals change. A pointer move repaints only
//! the overlay.
//! Tests: the reducer, scenes and texts natively in `chart`; the components in a browser.

mod figure;
mod hidden;
mod legend;
mod plot;
mod slot;
mod table;

pub use figure::ChartFigure;
pub use hidden::HiddenSeries;
pub use slot::ChartOrPlaceholder;
pub use table::ChartDataTable;
