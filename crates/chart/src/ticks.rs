//! Chooses the finest ticks whose labels fit on an axis.

use crate::number::{AxisQuantity, TickFormat};
use crate::scale::{AxisScale, ScaleKind};
use crate::scene::{MeasureText, TextSize};
use crate::truncation::truncate_distinctly;

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Tick {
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
pub(crate) struct AxisTicks {
    /// Ticks with labels, in ascending order. The labels do not overlap, and are within the bounds.
    pub major: Vec<Tick>,
    /// Unit for the last label. Empty if all labels have it.
    pub unit: &'static str,
}

/// The direction of an axis, and the range in pixels within which its labels must be.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum AxisOrientation {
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
pub(crate) fn vertical_step_count(height: f64) -> f64 {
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
pub(crate) fn fit_ticks(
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
pub(crate) fn fit_given_ticks(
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

/// The values of a possible set of ticks.
struct TickSet {
    values: Vec<f64>,
    /// The distance between neighbours; 0 if it varies.
    step: f64,
}

/// The sets to try, finest first.
fn candidate_tick_sets(
    scale: &AxisScale,
    quantity: AxisQuantity,
    max_ticks: usize,
) -> Vec<TickSet> {
    let mut sets = uneven_tick_sets(scale);
    // For less than a decade, or less than a nine, the steps of a linear axis are better.
    if sets.first().is_none_or(|finest| finest.values.len() < 3) {
        sets = even_tick_sets(scale.domain(), quantity, max_ticks);
    }
    sets.retain(|set| !set.values.is_empty());
    sets
}

/// Decades or nines, finest first. A linear scale has none.
fn uneven_tick_sets(scale: &AxisScale) -> Vec<TickSet> {
    let domain = scale.domain();
    let mut lists = Vec::new();
    match scale.kind() {
        ScaleKind::Log => {
            lists.push(log_tick_values(domain, &[1.0, 2.0, 5.0], 1));
            lists.push(log_tick_values(domain, &[1.0, 3.0], 1));
            lists.extend([1, 2, 3, 4, 6].map(|stride| log_tick_values(domain, &[1.0], stride)));
        }
        ScaleKind::Percentile => {
            lists.extend((0..5).map(|coarse| percentile_tick_values(domain, coarse)));
        }
        ScaleKind::Linear => {}
    }
    lists.into_iter().map(|values| TickSet { values, step: 0.0 }).collect()
}

/// Multiples of round steps, finest first.
fn even_tick_sets([low, high]: [f64; 2], quantity: AxisQuantity, max_ticks: usize) -> Vec<TickSet> {
    let mut sets: Vec<TickSet> = Vec::new();
    for step_count in (1..=max_ticks.max(1)).rev() {
        let step = nice_step(quantity, (high - low) / step_count as f64);
        if sets.last().is_none_or(|last| (last.step - step).abs() > step * TOLERANCE) {
            sets.push(TickSet { values: multiples_in_domain([low, high], step), step });
        }
    }
    sets
}

/// Multiples of `step` in the domain; at most 1,000.
fn multiples_in_domain([lo, hi]: [f64; 2], step: f64) -> Vec<f64> {
    let slack = step * 1e-6;
    let first = ((lo - slack) / step).ceil();
    let last = ((hi + slack) / step).floor();
    let n = ((last - first).max(-1.0) + 1.0).min(1000.0) as usize;
    (0..n)
        .map(|i| (first + i as f64) * step)
        .map(|v| if v.abs() < slack { 0.0 } else { v })
        .collect()
}

/// Powers of ten times the factors, within the domain. Only every `decade_stride`-th decade is
/// used.
fn log_tick_values([lo, hi]: [f64; 2], factors: &[f64], decade_stride: i32) -> Vec<f64> {
    let a = lo.log10().floor() as i32;
    let b = hi.log10().ceil() as i32;
    (a..=b)
        .filter(|k| k.rem_euclid(decade_stride) == 0)
        .flat_map(|k| factors.iter().map(move |f| f * 10f64.powi(k)))
        .filter(|v| *v >= lo * (1.0 - TOLERANCE) && *v <= hi * (1.0 + TOLERANCE))
        .collect()
}

/// Common percentiles in the domain: 0, 50, 75, 90, 95, 99, 99.5 … A higher `coarse` gives fewer.
fn percentile_tick_values([lo, hi]: [f64; 2], coarse: i32) -> Vec<f64> {
    let mut all = Vec::new();
    // If there is room for only one of them, the median is more useful than the minimum.
    if coarse <= 1 {
        all.push(0.0);
    }
    all.push(0.5);
    if coarse == 0 {
        all.push(0.75);
    }
    for nines in 1..=9i32 {
        if coarse <= 2 || nines % (coarse - 1) == 0 {
            all.push(1.0 - 10f64.powi(-nines));
        }
        if coarse == 0 {
            all.push(1.0 - 5.0 * 10f64.powi(-nines - 1));
        }
    }
    all.retain(|p| *p >= lo - 1e-12 && *p <= hi + 1e-12);
    all
}

const TIME_STEPS_S: [f64; 20] = [
    1.0, 2.0, 5.0, 10.0, 15.0, 30.0, 60.0, 120.0, 300.0, 600.0, 900.0, 1800.0, 3600.0, 7200.0,
    10_800.0, 21_600.0, 43_200.0, 86_400.0, 172_800.0, 604_800.0,
];

/// The smallest round step that is at least `raw`: 1, 2 or 5 times a power of ten. For times of a
/// second and more: 1, 2, 5, 10, 15 or 30 s, then the same in minutes, then hours and days.
fn nice_step(quantity: AxisQuantity, raw: f64) -> f64 {
    if !raw.is_finite() || raw <= 0.0 {
        return 1.0;
    }
    if matches!(quantity, AxisQuantity::Elapsed | AxisQuantity::Date)
        && raw > 0.5
        && let Some(s) = TIME_STEPS_S.into_iter().find(|s| *s >= raw * (1.0 - TOLERANCE))
    {
        return s;
    }
    let whole = quantity == AxisQuantity::Count && raw <= 1.0;
    if whole {
        return 1.0;
    }
    let p = 10f64.powf(raw.log10().floor());
    [1.0, 2.0, 5.0, 10.0]
        .map(|m| m * p)
        .into_iter()
        .find(|s| *s >= raw * (1.0 - TOLERANCE))
        .unwrap_or(10.0 * p)
}

/// Widens the domain to whole steps, about `step_count` of them, for a linear axis.
pub(crate) fn nice_linear_domain(
    quantity: AxisQuantity,
    [lo, hi]: [f64; 2],
    step_count: f64,
) -> [f64; 2] {
    let widened = |[lo, hi]: [f64; 2]| {
        let step = nice_step(quantity, (hi - lo) / step_count.max(1.0));
        [(lo / step + TOLERANCE).floor() * step, (hi / step - TOLERANCE).ceil() * step]
    };
    // Widening both ends may add a step, so that the ticks need the next larger one.
    widened(widened([lo, hi]))
}

/// Widens the domain to 1, 2 or 5 times a power of ten at both ends, for a log axis.
pub(crate) fn nice_log_domain([lo, hi]: [f64; 2]) -> [f64; 2] {
    if lo.is_nan() || lo <= 0.0 || !hi.is_finite() {
        return [lo, hi];
    }
    let near = |v: f64, up: bool| {
        let p = 10f64.powf(v.log10().floor());
        let steps = [1.0, 2.0, 5.0, 10.0].map(|m| m * p);
        if up {
            steps.into_iter().find(|s| *s >= v * (1.0 - TOLERANCE)).unwrap_or(v)
        } else {
            steps.into_iter().rev().find(|s| *s <= v * (1.0 + TOLERANCE)).unwrap_or(v)
        }
    };
    [near(lo, false), near(hi, true)]
}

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
pub(crate) struct NamedTicks<'a> {
    /// In ascending order.
    pub values: &'a [f64],
    /// One for each value.
    pub names: &'a [String],
    /// The indexes of those that get their room first.
    pub preferred: &'a [usize],
}

/// The preferred ticks, and evenly spaced others where their labels don't touch.
pub(crate) fn fit_named_ticks(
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
    use proptest::prelude::*;

    use super::*;
    use crate::scale::ScaleKind;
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

    #[test]
    fn a_domain_is_widened_to_whole_steps() {
        assert_eq!(nice_linear_domain(AxisQuantity::Micros, [130.0, 940.0], 5.0), [0.0, 1000.0]);
        assert_eq!(nice_log_domain([130.0, 9_400.0]), [100.0, 10_000.0]);
        assert_eq!(nice_log_domain([0.0, 5.0]), [0.0, 5.0]);
    }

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
