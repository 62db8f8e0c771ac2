//! Chooses the finest ticks whose labels fit on an axis.

mod candidates;
mod named;
mod round;

pub use named::{NamedTicks, fit_named_ticks};
pub use round::{nice_linear_domain, nice_log_domain, nice_step};

use self::candidates::{TickSet, candidate_tick_sets};
use crate::number::{AxisQuantity, TickFormat};
use crate::scale::{AxisScale, ScaleKind};
use crate::scene::{MeasureText, TextSize};

#[derive(Clone, Debug, PartialEq)]
pub struct Tick {
    pub value: f64,
    /// Its position along the axis, px.
    pub px: f64,
    /// Its text.
    pub label: String,
    /// Centre of the label along the axis, px. It differs from `px` if the label would be cut off
    /// at the edge.
    pub label_px: f64,
}

/// The ticks of an axis.
#[derive(Clone, Debug, PartialEq)]
pub struct AxisTicks {
    /// Ticks with labels, in ascending order. The labels do not overlap, and are within the bounds.
    pub major: Vec<Tick>,
    /// Unit for the last label. Empty if all labels have it.
    pub unit: &'static str,
}

/// The direction of an axis, and the range in pixels within which its labels must be.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum AxisOrientation {
    /// From left to right.
    Horizontal([f64; 2]),
    /// From bottom to top.
    Vertical([f64; 2]),
}

const HORIZONTAL_LABEL_GAP_PX: f64 = 10.0;
const VERTICAL_LABEL_GAP_PX: f64 = 6.0;
const TEXT_HEIGHT_PX: f64 = 12.0;
/// A horizontal axis is divided into steps of at least about this length.
const MIN_HORIZONTAL_STEP_PX: f64 = 48.0;
/// The relative difference below which two values are equal, apart from rounding errors.
const TOLERANCE: f64 = 1e-9;

/// The most steps of a vertical axis of this height, px.
pub fn vertical_step_count(height: f64) -> f64 {
    (height / 20.0).floor().clamp(2.0, 8.0)
}

struct TickLayout {
    ticks: Vec<Tick>,
    /// Whether no labels overlap.
    fits: bool,
}

fn layout_ticks(
    scale: &AxisScale,
    orientation: AxisOrientation,
    values: &[f64],
    notation: &TickFormat,
    measure: MeasureText<'_>,
) -> TickLayout {
    let mut fits = true;
    let mut end: Option<f64> = None;
    let mut ticks = Vec::with_capacity(values.len());
    for &value in values {
        let px = scale.to_px(value);
        let label = notation.format_tick(value);
        let width = measure(&label, TextSize::Small);
        let (extent, gap, bounds) = match orientation {
            AxisOrientation::Horizontal(b) => (width, HORIZONTAL_LABEL_GAP_PX, b),
            AxisOrientation::Vertical(b) => (TEXT_HEIGHT_PX, VERTICAL_LABEL_GAP_PX, b),
        };
        let lo = bounds[0] + extent / 2.0;
        let hi = bounds[1] - extent / 2.0;
        let label_px =
            if lo <= hi { px.clamp(lo, hi) } else { f64::midpoint(bounds[0], bounds[1]) };
        fits &= lo <= hi;
        // On a vertical axis, pixels fall while values rise.
        let (near, far) = match orientation {
            AxisOrientation::Horizontal(_) => (label_px - extent / 2.0, label_px + extent / 2.0),
            AxisOrientation::Vertical(_) => (-label_px - extent / 2.0, -label_px + extent / 2.0),
        };
        fits &= end.is_none_or(|e| near - e >= gap);
        end = Some(far);
        ticks.push(Tick { value, px, label, label_px });
    }
    TickLayout { ticks, fits }
}

/// The ticks of a scale: the finest set whose labels fit without touching each other.
pub fn fit_ticks(
    scale: &AxisScale,
    quantity: AxisQuantity,
    orientation: AxisOrientation,
    measure: MeasureText<'_>,
) -> AxisTicks {
    let max_ticks = match orientation {
        AxisOrientation::Horizontal(_) => {
            (scale.length_px() / MIN_HORIZONTAL_STEP_PX).floor().clamp(1.0, 12.0)
        }
        AxisOrientation::Vertical(_) => vertical_step_count(scale.length_px()),
    } as usize;
    let mut ticks = AxisTicks { major: Vec::new(), unit: "" };
    let found = candidate_tick_sets(scale, quantity, max_ticks);
    for (i, TickSet { values, step }) in found.iter().enumerate() {
        // Percentile axes with even steps cover a small range, so they use the format of linear
        // axes.
        let even = *step > 0.0 && scale.kind() == ScaleKind::Percentile;
        let kind = if even { ScaleKind::Linear } else { scale.kind() };
        let notation = TickFormat::new(quantity, kind, scale.domain(), *step);
        let TickLayout { ticks: major, fits } =
            layout_ticks(scale, orientation, values, &notation, measure);
        let is_vertical = matches!(orientation, AxisOrientation::Vertical(_));
        let too_many = major.len() > if is_vertical { max_ticks + 2 } else { 2 * max_ticks + 2 };
        let is_acceptable = fits && !too_many;
        let is_coarsest = i + 1 == found.len();
        if is_acceptable || is_coarsest {
            ticks.unit = notation.unit();
            ticks.major = if fits {
                major
            } else {
                thin_until_labels_fit(major, scale, orientation, &notation, measure)
            };
            break;
        }
    }
    // If values are too small for the unit's decimals, several labels are equal. Only one is kept.
    ticks.major.dedup_by(|a, b| a.label == b.label);
    ticks
}

/// Ticks at these ascending whole numbers. `None` if their labels would touch.
pub fn fit_given_ticks(
    scale: &AxisScale,
    quantity: AxisQuantity,
    orientation: AxisOrientation,
    values: &[f64],
    measure: MeasureText<'_>,
) -> Option<AxisTicks> {
    let [low, high] = scale.domain();
    let is_usable = |value: &f64| value.fract() == 0.0 && (low..=high).contains(value);
    if values.len() < 2 || !values.iter().all(is_usable) {
        return None;
    }
    let notation = TickFormat::new(quantity, ScaleKind::Linear, scale.domain(), 1.0);
    let TickLayout { ticks: major, fits } =
        layout_ticks(scale, orientation, values, &notation, measure);
    fits.then(|| AxisTicks { major, unit: notation.unit() })
}

/// Removes every second tick until the labels fit. Empty if not even one fits.
fn thin_until_labels_fit(
    major: Vec<Tick>,
    scale: &AxisScale,
    orientation: AxisOrientation,
    notation: &TickFormat,
    measure: MeasureText<'_>,
) -> Vec<Tick> {
    let mut values: Vec<f64> = major.into_iter().map(|t| t.value).collect();
    while values.len() > 1 {
        values = values.into_iter().step_by(2).collect();
        let TickLayout { ticks, fits, .. } =
            layout_ticks(scale, orientation, &values, notation, measure);
        if fits {
            return ticks;
        }
    }
    let TickLayout { ticks, fits, .. } =
        layout_ticks(scale, orientation, &values, notation, measure);
    if fits { ticks } else { Vec::new() }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::scene::estimate_text_width;

    fn tick_labels(t: &AxisTicks) -> Vec<&str> {
        t.major.iter().map(|t| t.label.as_str()).collect()
    }

    fn horizontal_ticks(kind: ScaleKind, q: AxisQuantity, d: [f64; 2], w: f64) -> AxisTicks {
        fit_ticks(
            &AxisScale::new(kind, d, [40.0, w]),
            q,
            AxisOrientation::Horizontal([0.0, w + 12.0]),
            &estimate_text_width,
        )
    }

    #[test]
    fn time_axis_uses_round_time_steps() {
        let steps: Vec<f64> = [0.03, 0.7, 1.5, 4.0, 7.0, 20.0, 45.0, 250.0, 4000.0]
            .map(|raw| nice_step(AxisQuantity::Elapsed, raw))
            .into();
        assert_eq!(steps, [0.05, 1.0, 2.0, 5.0, 10.0, 30.0, 60.0, 300.0, 7200.0]);
        let t = horizontal_ticks(ScaleKind::Linear, AxisQuantity::Elapsed, [0.0, 600.0], 600.0);
        assert_eq!(tick_labels(&t)[..3], ["0:00", "1:00", "2:00"]);
    }

    #[test]
    fn log_axis_has_units() {
        let t = horizontal_ticks(ScaleKind::Log, AxisQuantity::Micros, [100.0, 1e6], 300.0);
        assert_eq!(tick_labels(&t), ["100 µs", "1 ms", "10 ms", "100 ms", "1 s"]);
    }

    #[test]
    fn percentile_axis_has_ticks_at_nines() {
        let t = horizontal_ticks(ScaleKind::Percentile, AxisQuantity::Rank, [0.0, 0.9999], 640.0);
        assert_eq!(tick_labels(&t), ["0%", "50%", "90%", "99%", "99.9%", "99.99%"]);
    }

    #[test]
    fn count_axis_has_only_integer_ticks() {
        let t = horizontal_ticks(ScaleKind::Linear, AxisQuantity::Count, [0.0, 3.0], 900.0);
        assert_eq!(tick_labels(&t), ["0", "1", "2", "3"]);
    }

    fn any_scale() -> impl Strategy<Value = (ScaleKind, AxisQuantity, [f64; 2])> {
        let quantity = prop::sample::select(vec![
            AxisQuantity::Micros,
            AxisQuantity::Elapsed,
            AxisQuantity::PerSecond,
            AxisQuantity::Count,
            AxisQuantity::Fraction,
            AxisQuantity::Plain,
        ]);
        (quantity, -6.0..9.0f64, 0.001..8.0f64, prop::sample::select(vec![0, 1, 2, 3])).prop_map(
            |(q, lo, span, kind)| {
                let lo = 10f64.powf(lo);
                match kind {
                    0 => (ScaleKind::Log, q, [lo, lo * 10f64.powf(span)]),
                    1 => {
                        (ScaleKind::Percentile, AxisQuantity::Rank, [0.0, 1.0 - 10f64.powf(-span)])
                    }
                    2 => (ScaleKind::Linear, q, [-lo, lo * 10f64.powf(span)]),
                    _ => (ScaleKind::Linear, q, [lo, lo * (1.0 + span)]),
                }
            },
        )
    }

    proptest! {
        #[test]
        fn labels_neither_overlap_nor_leave_the_edge((kind, q, d) in any_scale(), w in 60.0..2000.0f64) {
            let t = horizontal_ticks(kind, q, d, w);
            let mut end = f64::NEG_INFINITY;
            for tick in &t.major {
                let half = estimate_text_width(&tick.label, TextSize::Small) / 2.0;
                prop_assert!(tick.label_px - half >= end + HORIZONTAL_LABEL_GAP_PX - 1e-6 || end == f64::NEG_INFINITY, "{:?}", t);
                prop_assert!(tick.label_px - half >= -1e-6 && tick.label_px + half <= w + 12.0 + 1e-6);
                end = tick.label_px + half;
            }
        }

        #[test]
        fn ticks_cover_the_range_and_differ((kind, q, d) in any_scale(), w in 300.0..2000.0f64) {
            let scale = AxisScale::new(kind, d, [40.0, w]);
            let t = horizontal_ticks(kind, q, d, w);
            prop_assert!(!t.major.is_empty() || q == AxisQuantity::Count);
            for pair in t.major.windows(2) {
                prop_assert!(pair[0].label != pair[1].label, "{:?}", tick_labels(&t));
                prop_assert!(pair[0].value < pair[1].value);
            }
            for tick in &t.major {
                prop_assert!(scale.to_px(tick.value) >= 40.0 - 0.01 && scale.to_px(tick.value) <= w + 0.01);
            }
            if t.major.len() > 2 && kind == ScaleKind::Linear {
                let step = t.major[1].value - t.major[0].value;
                let [lo, hi] = scale.domain();
                prop_assert!(t.major[0].value - lo < step * 1.001);
                prop_assert!(hi - t.major[t.major.len() - 1].value < step * 1.001);
            }
        }

        #[test]
        fn vertical_axis_labels_do_not_overlap((kind, q, d) in any_scale(), h in 40.0..900.0f64) {
            let s = AxisScale::new(kind, d, [h, 10.0]);
            let t = fit_ticks(&s, q, AxisOrientation::Vertical([0.0, h + 10.0]), &estimate_text_width);
            for pair in t.major.windows(2) {
                prop_assert!(pair[0].label_px - pair[1].label_px >= TEXT_HEIGHT_PX);
            }
        }
    }
}
