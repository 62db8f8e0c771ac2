//! Fits an axis to the values of a chart.

use fwit_chart::axis::ChartAxis;
use fwit_chart::number::AxisQuantity;

/// Above this ratio of the highest to the lowest latency, a linear axis would flatten most of them.
const MAX_LINEAR_LATENCY_RATIO: f64 = 20.0;

/// The lowest and the highest value.
pub(crate) fn extent_of(values: impl Iterator<Item = f64>) -> Option<[f64; 2]> {
    let finite = values.filter(|value| value.is_finite());
    finite
        .map(|value| [value; 2])
        .reduce(|[low, high], [value, _]| [low.min(value), high.max(value)])
}

/// A linear or logarithmic axis, whichever fits latencies with this extent.
pub(crate) fn latency_axis(extent_us: Option<[f64; 2]>) -> ChartAxis {
    // A log axis has no place for latencies that a tool has rounded to zero.
    let is_wide =
        extent_us.is_some_and(|[low, high]| low > 0.0 && high > MAX_LINEAR_LATENCY_RATIO * low);
    let axis = if is_wide { ChartAxis::log } else { ChartAxis::linear };
    axis("latency", AxisQuantity::Micros)
}

#[cfg(test)]
mod tests {
    use fwit_chart::scale::ScaleKind;

    use super::*;

    #[test]
    fn latencies_of_zero_get_a_linear_axis() {
        assert_eq!(latency_axis(Some([100.0, 50_000.0])).kind, ScaleKind::Log);
        assert_eq!(latency_axis(Some([0.0, 50_000.0])).kind, ScaleKind::Linear);
    }
}
