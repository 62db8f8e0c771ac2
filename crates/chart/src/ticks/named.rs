//! Chooses the ticks of an axis whose positions have names.

use super::{HORIZONTAL_LABEL_GAP_PX, Tick};
use crate::scale::AxisScale;
use crate::scene::{MeasureText, TextSize};
use crate::truncation::truncate_distinctly;

/// Denser ticks are not tried, because their names would not fit.
const MIN_TICK_DISTANCE_PX: f64 = 20.0;

struct MeasuredTick {
    tick: Tick,
    /// Half the width of its label, px.
    half_width: f64,
}

impl MeasuredTick {
    fn has_room_before(&self, next: &MeasuredTick) -> bool {
        let distance = next.tick.label_px - self.tick.label_px;
        distance >= self.half_width + next.half_width + HORIZONTAL_LABEL_GAP_PX
    }
}

/// Every n-th of these named values, counted from the last, so that their labels don't touch.
pub fn fit_named_ticks(
    scale: &AxisScale,
    values: &[f64],
    names: &[String],
    chart_width: f64,
    measure: MeasureText<'_>,
) -> Vec<Tick> {
    const MAX_NAME_WIDTH_PX: f64 = 90.0;
    let outermost = || names.first().into_iter().chain(names.last()).map(String::as_str);
    let tick = |(value, name): (&f64, &String)| {
        let max_width = MAX_NAME_WIDTH_PX.min(chart_width / 2.0);
        let label = truncate_distinctly(name, outermost(), TextSize::Small, max_width, measure);
        let half_width = measure(&label, TextSize::Small) / 2.0;
        let px = scale.to_px(*value);
        let label_px = px.min(chart_width - half_width).max(half_width);
        MeasuredTick { tick: Tick { value: *value, px, label, label_px }, half_width }
    };
    let visible =
        Vec::from_iter(values.iter().zip(names).filter(|(value, _)| scale.contains(**value)));
    let least_stride =
        (visible.len() as f64 * MIN_TICK_DISTANCE_PX / scale.length_px().max(1.0)) as usize;
    for stride in least_stride.max(1)..=visible.len() {
        let mut ticks = Vec::from_iter(visible.iter().copied().rev().step_by(stride).map(tick));
        ticks.reverse();
        if ticks.windows(2).all(|pair| pair[0].has_room_before(&pair[1])) {
            return ticks.into_iter().map(|measured| measured.tick).collect();
        }
    }
    Vec::new()
}
