//! The heat map of a run's latency over time.

use fwit_analysis::run::view::RunView;
use fwit_chart::axis::ChartAxis;
use fwit_chart::figure::ChartError;
use fwit_chart::heatmap::{Heatmap, HeatmapGrid, HeatmapLine};
use fwit_chart::number::AxisQuantity;
use fwit_chart::scene::DashPattern;

use super::time_series::without_partial_last_second;
use super::timeline_marks::TimelineMarks;
use super::{OptionalChart, some_chart};

/// Latency over time as a heat map.
pub fn latency_heatmap(run: &RunView, marks: TimelineMarks) -> Result<OptionalChart, ChartError> {
    let heat = &run.heat;
    let bins = heat.edges_us.len().saturating_sub(1);
    let (Some(&lowest), Some(&next)) = (heat.edges_us.first(), heat.edges_us.get(1)) else {
        return Ok(None);
    };
    let column_s = heat.column_s.max(1);
    let first_column = marks.from_s / column_s;
    let counts = heat.counts.get(first_column as usize * bins..).unwrap_or_default();
    if counts.iter().all(|c| *c == 0) {
        return Ok(None);
    }
    let grid = HeatmapGrid {
        start: f64::from(first_column * column_s),
        step: f64::from(column_s),
        columns: counts.len() / bins,
        lowest,
        ratio: next / lowest,
        bins,
    };
    let x = marks.time_axis();
    let y = ChartAxis::log("latency", AxisQuantity::Micros);
    let mut medians = Vec::new();
    let mut tails = Vec::new();
    for second in marks.drawn_seconds(without_partial_last_second(run)) {
        let Some([p50_us, p99_us]) = second.cluster_us else { continue };
        let middle_s = f64::from(second.t_s) + 0.5;
        medians.push([middle_s, f64::from(p50_us)]);
        tails.push([middle_s, f64::from(p99_us)]);
    }
    let chart = Heatmap::new("Latency heat map", x, y, grid, counts.to_vec())?
        .with_y_range_from_counts_after(run.file.window.warmup_s)
        .with_line(HeatmapLine { label: "p50".into(), dash: DashPattern::Solid, points: medians })
        .with_line(HeatmapLine { label: "p99".into(), dash: DashPattern::Dashed, points: tails });
    Ok(some_chart(chart.with_annotations(marks.to_time_annotations())))
}
