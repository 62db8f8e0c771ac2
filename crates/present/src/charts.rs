//! Makes charts from a run's view: chooses series and axes, and marks what is excluded.
//!
//! If a run has nothing to draw, there is no chart. Invalid data returns the chart's error.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::compared_runs::Look;
pub use crate::over_time::{
    Marks, by_operation, concurrency, latency, littles_law_ratio, live, series_measure, throughput,
    whole,
};
use crate::over_time::{named, of_measure, op_colour};
use crate::shift::band;
pub use crate::strip::{latency_groups, strip};
use fwit_chart::axis::Axis;
use fwit_chart::colour::ColourName;
use fwit_chart::figure::{Chart, ChartError};
use fwit_chart::heatmap::{Grid, Heatmap, Line};
use fwit_chart::histogram::{Height, Histogram, Mark, Spread};
use fwit_chart::line::{LineChart, Series};
use fwit_chart::number::Quantity;
use fwit_chart::percentile::{Curve, PercentileChart, trusted};
use fwit_chart::scene::Dash;
use fwit_report::run::intervals::RunIntervals;
use fwit_report::run::select::Selected;
use fwit_report::run::view::{self, Measure, RunView, Second};

/// A chart to show; `None` if there is nothing to draw.
pub type Drawn = Option<Arc<dyn Chart>>;

pub(crate) fn drawn(chart: impl Chart + 'static) -> Drawn {
    Some(Arc::new(chart))
}

/// Samples that must be above a percentile for it to be drawn in full.
const SUPPORT: u64 = 10;

/// What each curve of a run represents.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum By {
    /// One curve per operation, and one for all.
    Operation,
    /// One curve per node.
    Node,
}

fn curve(label: &str, colour: ColourName, measured: &view::Curve) -> Curve {
    let (mut ranks, mut values) = (Vec::new(), Vec::<f64>::new());
    // The largest value has rank 1, which the axis does not reach, so it is drawn half a sample
    // before.
    let last = 1.0 - 0.5 / (measured.count.max(1) as f64);
    for (rank, value) in &measured.points {
        let rank = rank.clamp(0.0, last);
        if ranks.last().is_none_or(|before| *before < rank) {
            ranks.push(rank);
            values.push(*value as f64);
        } else if let Some(highest) = values.last_mut() {
            *highest = highest.max(*value as f64);
        }
    }
    Curve {
        label: label.into(),
        colour,
        ranks,
        values,
        band: None,
        trusted: trusted(measured.count, SUPPORT),
    }
}

fn curves_of(run: &RunView, measure: Measure) -> &[view::Curve] {
    if measure == Measure::Cluster { &run.cluster_curves } else { &run.response_curves }
}

/// Most nodes whose curves can be distinguished.
const NODES_MAX: usize = 8;
/// Number of nodes shown if there are more: the slowest.
const SLOWEST: usize = 5;

/// Latency by percentile. If there are many nodes, only the slowest are shown.
pub fn percentiles(run: &RunView, measure: Measure, by: By) -> Result<Drawn, ChartError> {
    let all = curves_of(run, measure).iter().filter(|c| c.count > 0);
    let title = named("Latency by percentile", run.source.is_some(), measure);
    if by == By::Operation {
        let wanted = all.filter(|c| c.node.is_none());
        return percentile_chart(&title, wanted.map(|c| (op_colour(run, c.op.as_deref()), c)));
    }
    let mut nodes: Vec<&view::Curve> = all.filter(|c| c.op.is_none() && c.node.is_some()).collect();
    let known = nodes.len();
    let mut title = title;
    if known > NODES_MAX {
        nodes.sort_by_key(|c| std::cmp::Reverse(median(c)));
        nodes.truncate(SLOWEST);
        title += &format!(", the {SLOWEST} slowest of {known} nodes");
    }
    let coloured = nodes.into_iter().enumerate().map(|(i, c)| (ColourName::series(i), c));
    percentile_chart(&title, coloured)
}

fn median(curve: &view::Curve) -> u64 {
    curve.points.iter().find(|(rank, _)| *rank >= 0.5).map_or(0, |(_, us)| *us)
}

/// Latency by percentile, for a part of a run.
pub fn selected_percentiles(
    selected: &Selected,
    run: &RunView,
    measure: Measure,
) -> Result<Drawn, ChartError> {
    let curves = || curves_of(&selected.run, measure).iter().filter(|c| c.node.is_none());
    // With one operation, its curve is the same as that of all.
    let one_operation = curves().count() == 2;
    let wanted = curves().filter(|c| !one_operation || c.op.is_some());
    let title = named("Latency by percentile, of the selection", run.source.is_some(), measure);
    percentile_chart(&title, wanted.map(|c| (op_colour(run, c.op.as_deref()), c)))
}

fn percentile_chart<'a>(
    title: &str,
    wanted: impl Iterator<Item = (ColourName, &'a view::Curve)>,
) -> Result<Drawn, ChartError> {
    let curves: Vec<Curve> = wanted
        .map(|(colour, c)| curve(c.op.as_deref().or(c.node.as_deref()).unwrap_or("all"), colour, c))
        .collect();
    if curves.is_empty() {
        return Ok(None);
    }
    Ok(drawn(PercentileChart::new(title, Axis::log("latency", Quantity::Micros), curves)?))
}

/// Latency over time as a heat map.
pub fn heat(run: &RunView) -> Result<Drawn, ChartError> {
    let heat = &run.heat;
    let bins = heat.edges_us.len().saturating_sub(1);
    let (Some(&lowest), Some(&next)) = (heat.edges_us.first(), heat.edges_us.get(1)) else {
        return Ok(None);
    };
    if heat.counts.iter().all(|c| *c == 0) {
        return Ok(None);
    }
    let step = f64::from(heat.column_s.max(1));
    let grid = Grid {
        start: 0.0,
        step,
        columns: heat.counts.len() / bins,
        lowest,
        ratio: next / lowest,
        bins,
    };
    let (x, y) = (Axis::linear("time", Quantity::Elapsed), Axis::log("latency", Quantity::Micros));
    let line = |(i, label, dash): (usize, &str, Dash)| {
        let point = |s: &Second| Some([f64::from(s.t_s) + 0.5, f64::from(s.cluster_us?[i])]);
        Line { label: label.into(), dash, points: whole(run).iter().filter_map(point).collect() }
    };
    let chart = Heatmap::new("Latency over time", x, y, grid, heat.counts.clone())?
        .with_range_from(run.window.warmup_s)
        .with_line(line((0, "p50", Dash::Solid)))
        .with_line(line((1, "p99", Dash::Dashed)));
    Ok(drawn(chart.with_marks(Marks::of(run).drawn())))
}

/// The distribution of latencies, of all operations or of one, with its modes.
pub fn spread(run: &RunView, op: Option<&str>) -> Result<Drawn, ChartError> {
    let colour = if op.is_some() { op_colour(run, op) } else { ColourName::Muted };
    spread_of(run, op, colour, "How latencies are spread")
}

/// The distribution for the selection.
pub fn selected_spread(selected: &Selected) -> Result<Drawn, ChartError> {
    spread_of(&selected.run, None, ColourName::Muted, "How they are spread, of the selection")
}

fn spread_of(
    run: &RunView,
    op: Option<&str>,
    colour: ColourName,
    title: &str,
) -> Result<Drawn, ChartError> {
    let Some(h) = run.histograms.iter().find(|h| h.op.as_deref() == op) else { return Ok(None) };
    if h.counts.iter().all(|c| *c == 0) {
        return Ok(None);
    }
    let label = op.unwrap_or("all operations").to_string();
    let spreads = vec![Spread { label, colour, counts: h.counts.clone() }];
    let axis = Axis::log("latency", Quantity::Micros);
    let chart = Histogram::new(title, axis, h.edges_us.clone(), spreads, Height::Count)?;
    let mark = |bin: &u32| {
        let bin = *bin as usize;
        let at = (h.edges_us.get(bin)? * h.edges_us.get(bin + 1)?).sqrt();
        Some(Mark {
            at,
            label: format!("mode {}", Quantity::Micros.text(at)),
            colour: ColourName::Text,
        })
    };
    let marks = h.modes.iter().filter_map(mark);
    Ok(drawn(marks.fold(chart, Histogram::with_mark)))
}

/// The curves of several runs, of all operations or of one, with their intervals if known.
pub fn compared_percentiles(
    runs: &[&RunView],
    looks: &[Look],
    measure: Measure,
    op: Option<&str>,
    intervals: Option<&RunIntervals>,
) -> Result<Drawn, ChartError> {
    let intervals = intervals.filter(|c| c.measure == series_measure(measure));
    let spreads = intervals.and_then(|c| c.scope(op));
    let (curves, signs): (Vec<Curve>, Vec<usize>) = runs
        .iter()
        .zip(looks)
        .enumerate()
        .filter_map(|(i, (run, look))| {
            let measured = curves_of(run, measure)
                .iter()
                .find(|c| c.node.is_none() && c.op.as_deref() == op)?;
            let mut curve =
                (measured.count > 0).then(|| curve(&look.name, look.colour(), measured))?;
            let spread = spreads.and_then(|s| s.runs.get(i)).and_then(Option::as_ref);
            curve.band = spread.map(|run| band(&curve.ranks, &curve.values, run));
            Some((curve, look.sign))
        })
        .unzip();
    if curves.is_empty() {
        return Ok(None);
    }
    let foreign = runs.iter().any(|run| run.source.is_some());
    let title = named("Latency by percentile", foreign, measure);
    let axis = Axis::log("latency", Quantity::Micros);
    Ok(drawn(PercentileChart::new(&title, axis, curves)?.with_signs(signs)))
}

/// The value that is compared over time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Over {
    /// Answers per second.
    Throughput,
    /// p50 or p99 (0 or 1) of a latency.
    Latency(usize, Measure),
}

/// One value of several runs over time, from the start of each measured window.
pub fn compared_series(runs: &[&RunView], looks: &[Look], over: Over) -> Result<Drawn, ChartError> {
    let value = |s: &Second| match over {
        Over::Throughput => Some(f64::from(s.answers)),
        Over::Latency(i, measure) => {
            of_measure(s, measure).and_then(|l| l.get(i).map(|v| f64::from(*v)))
        }
    };
    let measured = |run: &RunView| -> BTreeMap<u32, Option<f64>> {
        let first = run.window.warmup_s.ceil() as u32;
        let seconds = whole(run).iter().filter(|s| s.t_s >= first);
        seconds.map(|s| (s.t_s - first, value(s))).collect()
    };
    let series: Vec<BTreeMap<u32, Option<f64>>> = runs.iter().map(|run| measured(run)).collect();
    // Files of other tools may lack seconds.
    let times: BTreeSet<u32> = series.iter().flat_map(|s| s.keys().copied()).collect();
    let Some(last) = times.last() else { return Ok(None) };
    let end = f64::from(*last) + 1.0;
    let (title, axis) = match over {
        Over::Throughput => {
            ("Throughput".to_string(), Axis::linear("answers", Quantity::PerSecond))
        }
        Over::Latency(i, measure) => {
            let name = if i == 0 { "p50" } else { "p99" };
            let foreign = runs.iter().any(|run| run.source.is_some());
            let title = named(&format!("{name} over time"), foreign, measure);
            (title, Axis::linear("latency", Quantity::Micros))
        }
    };
    let x = times.iter().map(|t| f64::from(*t)).collect();
    let time = Axis::linear("time measured", Quantity::Elapsed);
    let mut chart = LineChart::new(&title, time, axis, x)?.until(end).from_zero(true);
    for (values, look) in series.into_iter().zip(looks) {
        let at = |t: &u32| values.get(t).copied().flatten().unwrap_or(f64::NAN);
        let y = times.iter().map(at).collect();
        chart = chart.with(Series {
            label: look.name.clone(),
            colour: look.colour(),
            y,
            band: None,
        })?;
    }
    Ok(drawn(chart.with_signs(looks.iter().map(|look| look.sign).collect())))
}

#[cfg(test)]
mod tests {
    use super::*;
    use fwit_chart::figure::Sign;
    use fwit_chart::scene::Shape;
    use fwit_report::run::sample::sample;
    use fwit_report::run::view::{ClientOp, ClientView, HeatMap, LogHistogram};

    fn filled(id: &str) -> RunView {
        let mut run = sample(id, 1.0);
        run.seconds = (0..30)
            .map(|t_s| Second {
                t_s,
                answers: 100 + t_s,
                cluster_us: Some([t_s + 1, t_s + 9]),
                ..Second::default()
            })
            .collect();
        let points = vec![(0.0, 100), (0.5, 200), (0.9, 400), (1.0, 900), (1.0, 950)];
        let curve = |op: Option<&str>, node: Option<&str>| view::Curve {
            op: op.map(Into::into),
            node: node.map(Into::into),
            count: 1_000,
            points: points.clone(),
        };
        run.cluster_curves =
            vec![curve(None, None), curve(Some("get"), None), curve(None, Some("n1"))];
        run.clients = ["n1", "n2"]
            .map(|home| ClientView {
                name: format!("of {home}"),
                home: home.into(),
                ops: vec![ClientOp { count: 3, mean_us: 5.0, sd_us: 1.0 }],
                ..ClientView::default()
            })
            .to_vec();
        run.heat = HeatMap { column_s: 1, edges_us: vec![1.0, 2.0, 4.0], counts: vec![1, 0, 2, 3] };
        run.histograms = vec![LogHistogram {
            op: None,
            edges_us: vec![1.0, 2.0, 4.0],
            counts: vec![5, 6],
            modes: vec![1],
        }];
        run
    }

    #[test]
    fn a_run_without_data_has_no_charts_and_no_errors() {
        let run = sample("a", 1.0);
        assert!(throughput(&run.seconds, Marks::of(&run)).unwrap().is_none());
        assert!(latency(&run.seconds, Marks::of(&run), Measure::Cluster).unwrap().is_none());
        assert!(by_operation(&run, Measure::Cluster).unwrap().is_none());
        assert!(percentiles(&run, Measure::Cluster, By::Operation).unwrap().is_none());
        assert!(heat(&run).unwrap().is_none() && spread(&run, None).unwrap().is_none());
        assert!(latency_groups(&run).unwrap().is_none());
    }

    #[test]
    fn each_chart_names_its_series() {
        let run = filled("a");
        let legend =
            |d: Drawn| d.unwrap().legend().into_iter().map(|e| e.label).collect::<Vec<_>>();
        assert_eq!(legend(throughput(&run.seconds, Marks::of(&run)).unwrap())[..1], ["answers"]);
        assert_eq!(
            legend(latency(&run.seconds, Marks::of(&run), Measure::Cluster).unwrap())[..2],
            ["p50", "p99"]
        );
        assert_eq!(
            legend(percentiles(&run, Measure::Cluster, By::Operation).unwrap())[..2],
            ["all", "get"]
        );
        assert_eq!(legend(percentiles(&run, Measure::Cluster, By::Node).unwrap())[..1], ["n1"]);
        assert_eq!(legend(latency_groups(&run).unwrap())[..2], ["at n1", "at n2"]);
        assert!(heat(&run).unwrap().is_some() && spread(&run, None).unwrap().is_some());
    }

    #[test]
    fn the_largest_value_stays_on_the_curve() {
        let run = filled("a");
        let c = curve("all", ColourName::Text, &run.cluster_curves[0]);
        assert_eq!(c.values.last(), Some(&950.0));
        assert!(c.ranks.last().is_some_and(|r| *r < 1.0 && *r > 0.999));
        assert!(c.ranks.windows(2).all(|w| w[0] < w[1]));
    }

    #[test]
    fn runs_of_different_length_are_laid_over_each_other() {
        let (a, mut b) = (filled("a"), filled("b"));
        b.seconds.truncate(12);
        let looks = [Look::of_place(0), Look { sign: 4, ..Look::of_place(6) }];
        let chart = compared_series(&[&a, &b], &looks, Over::Throughput).unwrap().unwrap();
        // The warm-up takes 2 s, and the measured window 20 s. Answers after its end are not drawn.
        assert_eq!(chart.table().len, 20);
        // A run must have the same colour and sign in every chart.
        let curves = compared_percentiles(&[&a, &b], &looks, Measure::Cluster, None, None);
        for entry in [chart.legend().remove(1), curves.unwrap().unwrap().legend().remove(1)] {
            assert_eq!((entry.label.as_str(), entry.colour), ("G", ColourName::series(6)));
            assert!(matches!(entry.sign, Sign::Marked(_, shape) if shape == Shape::of_series(4)));
        }
        assert_eq!((whole(&a).len(), whole(&b).len()), (22, 12));
        assert!(
            compared_percentiles(&[&a, &b], &looks, Measure::Cluster, Some("get"), None)
                .unwrap()
                .is_some()
        );
        assert!(
            compared_percentiles(&[&a, &b], &looks, Measure::Cluster, Some("set"), None)
                .unwrap()
                .is_none()
        );
    }
}
