//! What an axis shows. The submodules lay out and draw axes.

mod grid;
mod layout;
mod overlay;
mod rows;
mod x_axis;
mod y_axis;

pub use layout::{PlotMargins, data_clip_rect, layout_xy_axes, plot_height};
pub use overlay::{cursor_line, draw_crosshair, draw_label_badge, draw_selection};
pub use rows::{RowDataArea, RowLayout, layout_rows};
pub(crate) use y_axis::{draw_y_grid, draw_y_labels, y_axis_ticks};

use crate::number::{AxisQuantity, format_time_range};
use crate::scale::ScaleKind;
use crate::ticks;

const TOP_MARGIN_PX: f64 = 8.0;
const BOTTOM_MARGIN_PX: f64 = 24.0;
pub(crate) const CAPTION_HEIGHT_PX: f64 = 16.0;
const RIGHT_MARGIN_PX: f64 = 6.0;
pub(crate) const LABEL_GAP_PX: f64 = 8.0;

/// What an axis shows.
#[derive(Clone, Debug, PartialEq)]
pub struct ChartAxis {
    /// What the numbers measure: `latency`, `requests`.
    pub title: String,
    /// The kind and unit of the values.
    pub quantity: AxisQuantity,
    /// The type of scale.
    pub kind: ScaleKind,
    /// Whole numbers that an x axis labels instead of round ones, if they fit.
    pub ticks: Vec<f64>,
    /// A text for each of `ticks`, in place of its number. As many are shown as fit.
    pub tick_names: Vec<String>,
    /// The indexes of the `tick_names` that get their room before all others.
    pub preferred_ticks: Vec<usize>,
    /// The value that a linear x axis labels as 0.
    pub origin: f64,
}

impl ChartAxis {
    /// A linear axis.
    pub fn linear(title: &str, quantity: AxisQuantity) -> Self {
        Self {
            title: title.to_owned(),
            quantity,
            kind: ScaleKind::Linear,
            ticks: Vec::new(),
            tick_names: Vec::new(),
            preferred_ticks: Vec::new(),
            origin: 0.0,
        }
    }

    /// A time axis in seconds, whose labels count from `origin_s`.
    pub fn time(origin_s: f64) -> Self {
        Self { origin: origin_s, ..Self::linear("time", AxisQuantity::Elapsed) }
    }

    /// A value as the axis labels it, with its unit.
    pub fn format_value(&self, value: f64) -> String {
        self.quantity.format_value(value - self.origin)
    }

    /// `18–28 s`, or `1:10–2:20`.
    pub fn format_range(&self, range: [f64; 2]) -> String {
        if self.quantity != AxisQuantity::Elapsed {
            return range.map(|value| self.format_value(value)).join(" to ");
        }
        format_time_range(range.map(|value| value - self.origin))
    }

    /// A logarithmic axis.
    pub fn log(title: &str, quantity: AxisQuantity) -> Self {
        Self { kind: ScaleKind::Log, ..Self::linear(title, quantity) }
    }

    /// What follows the number of the last tick: the unit, or the title of a count.
    fn last_tick_suffix(&self, unit: &str) -> String {
        match self.quantity {
            AxisQuantity::Plain | AxisQuantity::Count => format!(" {}", self.title),
            _ if unit.is_empty() || unit.starts_with('/') => unit.into(),
            _ => format!(" {unit}"),
        }
    }

    /// The line below an x axis whose ticks are not evenly spaced.
    fn caption(&self) -> Option<String> {
        match self.kind {
            ScaleKind::Log if self.ticks.is_empty() => Some(format!("{}, log scale", self.title)),
            ScaleKind::Percentile => Some(self.title.clone()),
            _ => None,
        }
    }

    fn top_margin_px(&self) -> f64 {
        TOP_MARGIN_PX + if self.kind == ScaleKind::Log { CAPTION_HEIGHT_PX } else { 0.0 }
    }

    fn bottom_margin_px(&self) -> f64 {
        BOTTOM_MARGIN_PX + self.caption().map_or(0.0, |_| CAPTION_HEIGHT_PX)
    }

    /// The title as a table column header. It has no unit, because the cells include it.
    pub fn column_header(&self) -> &str {
        &self.title
    }

    /// Extends a domain outward to whole tick steps. The number of steps depends on the plot's
    /// `height`.
    pub fn nice_domain(&self, domain: [f64; 2], height: f64) -> [f64; 2] {
        match self.kind {
            ScaleKind::Linear => {
                let steps = ticks::vertical_step_count(height);
                let [low, high] = ticks::nice_linear_domain(self.quantity, domain, steps);
                // Nothing falls by more than 100 %.
                [if self.quantity == AxisQuantity::Change { low.max(-1.0) } else { low }, high]
            }
            ScaleKind::Log => ticks::nice_log_domain(domain),
            ScaleKind::Percentile => domain,
        }
    }
}

/// Approximate bounds of a label in pixels: left, top, right, bottom. For the tests of all charts.
#[cfg(test)]
pub(crate) fn estimate_label_bounds(label: &crate::scene::TextLabel) -> [f64; 4] {
    let bounds = label.bounds(&crate::scene::estimate_text_width);
    [bounds.x, bounds.y, bounds.right(), bounds.bottom()]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn last_tick_has_the_unit_or_names_what_is_counted() {
        let suffix = |quantity, unit| ChartAxis::linear("clients", quantity).last_tick_suffix(unit);
        assert_eq!(suffix(AxisQuantity::Micros, "ms"), " ms");
        assert_eq!(suffix(AxisQuantity::PerSecond, "/s"), "/s");
        assert_eq!(suffix(AxisQuantity::Plain, ""), " clients");
    }
}
