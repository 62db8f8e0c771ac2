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
    fn is_clear_of(&self, other: &MeasuredTick) -> bool {
        let distance = (other.tick.label_px - self.tick.label_px).abs();
        distance >= self.half_width + other.half_width + HORIZONTAL_LABEL_GAP_PX
    }
}

#[derive(Clone, Copy, Debug)]
pub struct NamedTicks<'a> {
    /// In ascending order.
    pub values: &'a [f64],
    /// One for each value.
    pub names: &'a [String],
    /// The indexes of those that get their room first.
    pub preferred: &'a [usize],
}

/// The preferred ticks, and evenly spaced others where their labels don't touch.
pub fn fit_named_ticks(
    scale: &AxisScale,
    NamedTicks { values, names, preferred }: NamedTicks<'_>,
    chart_width: f64,
    measure: MeasureText<'_>,
) -> Vec<Tick> {
    const MAX_NAME_WIDTH_PX: f64 = 90.0;
    let outermost = || names.first().into_iter().chain(names.last()).map(String::as_str);
    let measure_tick = |&index: &usize| {
        let max_width = MAX_NAME_WIDTH_PX.min(chart_width / 2.0);
        let label =
            truncate_distinctly(&names[index], outermost(), TextSize::Small, max_width, measure);
        let half_width = measure(&label, TextSize::Small) / 2.0;
        let px = scale.to_px(values[index]);
        let label_px = px.min(chart_width - half_width).max(half_width);
        MeasuredTick { tick: Tick { value: values[index], px, label, label_px }, half_width }
    };
    let indexes = 0..values.len().min(names.len());
    let visible = Vec::from_iter(indexes.filter(|index| scale.contains(values[*index])));
    let preferred = preferred.iter().filter(|index| visible.contains(index)).map(measure_tick);

    let mut placed = Vec::<MeasuredTick>::new();
    for tick in preferred.chain(evenly_spaced(&visible, scale.length_px(), measure_tick)) {
        if placed.iter().all(|other| tick.is_clear_of(other)) {
            placed.push(tick);
        }
    }
    placed.sort_by(|a, b| a.tick.value.total_cmp(&b.tick.value));
    placed.into_iter().map(|measured| measured.tick).collect()
}

/// Every n-th tick, counted from the last, with the smallest n for which no labels touch.
fn evenly_spaced(
    indexes: &[usize],
    axis_length_px: f64,
    measure_tick: impl Fn(&usize) -> MeasuredTick,
) -> Vec<MeasuredTick> {
    let least_stride =
        (indexes.len() as f64 * MIN_TICK_DISTANCE_PX / axis_length_px.max(1.0)) as usize;
    for stride in least_stride.max(1)..=indexes.len() {
        let ticks = Vec::from_iter(indexes.iter().rev().step_by(stride).map(&measure_tick));
        if ticks.windows(2).all(|pair| pair[0].is_clear_of(&pair[1])) {
            return ticks;
        }
    }
    Vec::new()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scale::ScaleKind;
    use crate::scene::estimate_text_width;

    #[test]
    fn a_preferred_name_is_shown_wherever_it_lies() {
        let values = Vec::from_iter((0..30).map(f64::from));
        let names = Vec::from_iter((0..30).map(|index| format!("c0ffe{index:02}")));
        let width = estimate_text_width(&names[0], TextSize::Small);
        let scale = AxisScale::new(ScaleKind::Linear, [0.0, 29.0], [30.0, 390.0]);
        for (index, name) in names.iter().enumerate() {
            let named = NamedTicks { values: &values, names: &names, preferred: &[index] };
            let ticks = fit_named_ticks(&scale, named, 400.0, &estimate_text_width);
            assert!(ticks.len() > 2 && ticks.iter().any(|tick| tick.label == *name), "{ticks:?}");
            assert!(ticks.windows(2).all(|pair| pair[1].label_px - pair[0].label_px > width));
        }
    }
}
