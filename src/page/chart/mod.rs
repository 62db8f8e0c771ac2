//! Interactive charts: wraps any [`fwit_chart::figure::Chart`] with a legend, a cursor, a data
//! table and export buttons.
//!
//! `fwit_chart` computes the scene, `browser::canvas` paints it, and `fwit_view_model::document`
//! chooses the charts. However many signals change, only one frame is drawn. A pointer move
//! repaints only the overlay.
//!
//! The reducer, scenes and texts are tested natively in `fwit_chart`, the components in a browser.

mod canvases;
mod figure;
mod hidden_series;
mod input;
mod legend;
mod plot;
mod state;
mod table;
mod tooltip;

pub use self::figure::ChartFigure;
pub use self::hidden_series::HiddenSeries;
pub use self::state::SelectedRange;
