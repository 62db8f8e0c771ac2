//! Chooses the y domain that fits the visible part of some lines.

use crate::axis::ChartAxis;
use crate::scale::{ScaleKind, sanitize_domain};

/// The range of the values that a y axis has to show.
pub(crate) struct ValueExtent<'a> {
    axis: &'a ChartAxis,
    /// The lowest and the highest value so far.
    ends: Option<[f64; 2]>,
}

impl<'a> ValueExtent<'a> {
    /// `initial` are values that the axis shows in any case.
    pub fn new(axis: &'a ChartAxis, initial: Option<[f64; 2]>) -> Self {
        Self { axis, ends: initial }
    }

    fn is_log(&self) -> bool {
        self.axis.kind == ScaleKind::Log
    }

    /// Includes the values of `y` at the positions of the ascending `x` that are in `from..=to`,
    /// unless the axis can't show them.
    pub fn include_line(&mut self, x: &[f64], y: &[f64], [from, to]: [f64; 2]) {
        let x = &x[..x.len().min(y.len())];
        let visible = x.partition_point(|v| *v < from)..x.partition_point(|v| *v <= to);
        self.include(y.get(visible).unwrap_or_default());
    }

    pub fn include(&mut self, values: &[f64]) {
        for &value in values {
            if self.axis.kind.can_show(value) {
                let [low, high] = self.ends.unwrap_or([value, value]);
                self.ends = Some([low.min(value), high.max(value)]);
            }
        }
    }

    /// The domain in whole tick steps, for a plot of this height. `from_zero` applies only to a
    /// linear axis.
    pub fn to_domain(&self, from_zero: bool, height: f64) -> [f64; 2] {
        let [low, high] = self.ends.unwrap_or(if self.is_log() { [1.0, 10.0] } else { [0.0, 1.0] });
        let low = if from_zero && !self.is_log() { low.min(0.0) } else { low };
        self.axis.nice_domain(sanitize_domain(self.axis.kind, [low, high]), height)
    }
}
