//! A line of a chart over time, in which repeats can be merged.

use std::collections::BTreeMap;
use std::sync::Arc;

use fwit_chart::color::ColorName;

pub(super) struct Line {
    pub label: String,
    pub color: ColorName,
    pub line_style: usize,
    pub is_secondary: bool,
    pub points: Points,
}

#[derive(Clone, Copy)]
pub(super) struct Point {
    pub value: f64,
    pub has_idle_second: bool,
}

impl Line {
    pub fn values(&self) -> impl Iterator<Item = f64> {
        self.points.values().map(|point| point.value)
    }

    /// NaN where there is no point, or no value of it.
    pub fn values_at(&self, times: &[u32], value_of: fn(&Point) -> Option<f64>) -> Arc<[f64]> {
        times.iter().map(|t| self.points.get(t).and_then(value_of).unwrap_or(f64::NAN)).collect()
    }

    /// The ends of bars down to 0, in the buckets in which a second had no success.
    pub fn idle_bars(&self, times: &[u32]) -> Option<[Arc<[f64]>; 2]> {
        if !self.points.values().any(|point| point.has_idle_second) {
            return None;
        }
        let lower = self.values_at(times, |point| point.has_idle_second.then_some(0.0));
        let upper = self.values_at(times, |point| point.has_idle_second.then_some(point.value));
        Some([lower, upper])
    }
}

/// Repeats have the same style. Their lines become one at the median.
pub(super) fn merge_repeats(lines: &[Line]) -> Vec<Line> {
    let is_alike = |a: &Line, b: &Line| (&a.label, a.color) == (&b.label, b.color);
    let mut merged = Vec::<Line>::new();
    for line in lines {
        if merged.iter().any(|known| is_alike(known, line)) {
            continue;
        }
        let repeats = lines.iter().filter(|other| is_alike(other, line));
        let points = median_points(&Vec::from_iter(repeats.map(|repeat| &repeat.points)));
        merged.push(Line { label: line.label.clone(), points, ..*line });
    }
    merged
}

/// By the start of the bucket on the time axis, s.
pub(super) type Points = BTreeMap<u32, Point>;

/// At each time, the median of the repeats that have a point there.
pub(super) fn median_points(repeats: &[&Points]) -> Points {
    let mut points = Points::new();
    for (t_s, point) in repeats.iter().flat_map(|repeat| repeat.iter()) {
        points.entry(*t_s).or_insert_with(|| {
            let mut values =
                Vec::from_iter(repeats.iter().filter_map(|repeat| Some(repeat.get(t_s)?.value)));
            values.sort_unstable_by(f64::total_cmp);
            let last = values.len() - 1;
            Point { value: f64::midpoint(values[last / 2], values[last.div_ceil(2)]), ..*point }
        });
    }
    points
}
