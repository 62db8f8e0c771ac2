//! Small multiples: the same small chart for each operation or each node, with the same axes.

use std::sync::Arc;

use fwit_chart::axis::Axis;
use fwit_chart::colour::ColourName;
use fwit_chart::figure::{Chart, ChartError};
use fwit_chart::line::{LineChart, Series};
use fwit_chart::number::Quantity;
use fwit_report::run::view::{Measure, Row, RunView, Second};

use crate::charts::By;
use crate::over_time::{Marks, of_measure, over_time, whole};

/// Most charts that are shown at first; the others are collapsed.
pub const SHOWN: usize = 9;

/// What the small charts show.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Over {
    Latency,
    /// Answers and failures per second.
    Rate,
}

/// The small charts, slowest first.
#[derive(Clone, Default)]
#[allow(missing_debug_implementations, reason = "holds charts")]
pub struct Multiples {
    /// One chart per operation or node, with its name as the title.
    pub charts: Vec<Arc<dyn Chart>>,
    /// All their series in one chart, used for the table.
    pub all: Option<Arc<dyn Chart>>,
}

/// The data of one small chart: its name, its mean, and its lines.
struct Small<'a> {
    name: &'a str,
    mean_us: f64,
    lines: Vec<(&'static str, Vec<f64>)>,
}

/// Whether there are several operations or nodes with values over time.
pub fn has(run: &RunView, by: By) -> bool {
    match by {
        By::Operation => run.op_seconds.len() > 1,
        By::Node => run.node_seconds.len() > 1,
    }
}

/// The small charts.
///
/// # Errors
/// The seconds do not rise, or a series does not have the same ones.
pub fn multiples(
    run: &RunView,
    by: By,
    over: Over,
    measure: Measure,
) -> Result<Multiples, ChartError> {
    let seconds = whole(run);
    let mut list = match by {
        By::Operation => operations(run, seconds.len(), over, measure),
        By::Node => nodes(run, seconds.len(), over),
    };
    list.retain(|s| s.lines.iter().any(|(_, y)| y.iter().any(|v| *v > 0.0)));
    list.sort_by(|a, b| b.mean_us.total_cmp(&a.mean_us));
    let axis = || match over {
        Over::Latency => Axis::log("latency", Quantity::Micros),
        Over::Rate => Axis::linear("requests", Quantity::PerSecond),
    };
    let plain = Marks { annotations: &[], timeline: &[], ..Marks::of(run) };
    let mut all = over_time("Small charts", axis(), seconds, Marks::default())?;
    let mut charts = Vec::with_capacity(list.len());
    for small in &list {
        let mut chart = over_time(small.name, axis(), seconds, plain)?;
        for (i, (label, y)) in small.lines.iter().enumerate() {
            let y: Arc<[f64]> = y.as_slice().into();
            let series =
                Series { label: (*label).into(), colour: ColourName::series(i), y, band: None };
            all =
                all.with(Series { label: format!("{}: {label}", small.name), ..series.clone() })?;
            chart = chart.with(series)?;
        }
        charts.push(chart);
    }
    let span = all.span();
    let aligned = |chart: LineChart| Arc::new(chart.spanning(span)) as Arc<dyn Chart>;
    let charts: Vec<Arc<dyn Chart>> = charts.into_iter().map(aligned).collect();
    let all = (!charts.is_empty()).then(|| Arc::new(all) as Arc<dyn Chart>);
    Ok(Multiples { charts, all })
}

fn mean_of<'a>(mut rows: impl Iterator<Item = &'a Row>, measure: Measure) -> f64 {
    rows.next().map_or(0.0, |row| row.measure(measure).mean_us)
}

fn operations(run: &RunView, length: usize, over: Over, measure: Measure) -> Vec<Small<'_>> {
    let lines = |series: &'_ fwit_report::run::view::OpSeries| {
        let values = |value_of: &dyn Fn(&Second) -> Option<u32>| -> Vec<f64> {
            let all = series.seconds.iter().take(length);
            all.map(|s| value_of(s).map_or(f64::NAN, f64::from)).collect()
        };
        let at = |i: usize| values(&|s| of_measure(s, measure)?.get(i).copied());
        match over {
            Over::Latency => vec![("p50", at(0)), ("p99", at(1))],
            Over::Rate => {
                vec![
                    ("answers", values(&|s| Some(s.answers))),
                    ("errors", values(&|s| Some(s.errors))),
                ]
            }
        }
    };
    let all = run.op_seconds.iter().map(|series| {
        let rows = run.by_op.iter().filter(|row| row.op.as_ref() == Some(&series.op));
        Small { name: &series.op, mean_us: mean_of(rows, measure), lines: lines(series) }
    });
    all.collect()
}

/// For single nodes, files have counts and means by second, but no percentiles.
fn nodes(run: &RunView, length: usize, over: Over) -> Vec<Small<'_>> {
    let small = |series: &'_ fwit_report::run::view::NodeSeries| {
        let values = |value_of: &dyn Fn([u32; 3]) -> f64| -> Vec<f64> {
            series.seconds.iter().take(length).map(|s| value_of(*s)).collect()
        };
        match over {
            Over::Latency => {
                let mean = |[n, _, us]: [u32; 3]| if n > 0 { f64::from(us) } else { f64::NAN };
                vec![("mean", values(&mean))]
            }
            Over::Rate => vec![
                ("answers", values(&|[n, ..]| f64::from(n))),
                ("errors", values(&|[_, n, _]| f64::from(n))),
            ],
        }
    };
    let named = |series: &'_ fwit_report::run::view::NodeSeries| {
        let rows = run.by_node.iter().filter(|row| row.node.as_ref() == Some(&series.node));
        mean_of(rows, Measure::Cluster)
    };
    let all = run.node_seconds.iter();
    all.map(|s| Small { name: &s.node, mean_us: named(s), lines: small(s) }).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use fwit_report::run::sample::sample;
    use fwit_report::run::view::{NodeSeries, OpSeries, Summary};

    #[test]
    fn the_slowest_come_first_on_one_scale() {
        let mut run = sample("a", 1.0);
        let second = |t_s, us| Second { t_s, cluster_us: Some([us, 2 * us]), ..Second::default() };
        run.seconds = (0..5).map(|t| second(t, 10)).collect();
        let series = |op: &str, us| OpSeries {
            op: op.into(),
            seconds: (0..5).map(|t| second(t, us)).collect(),
        };
        run.op_seconds = vec![series("fast", 100), series("slow", 9_000), series("none", 0)];
        let row = |op: &str, mean_us| {
            let cluster = Summary { count: 5, mean_us, ..Summary::default() };
            Row { op: Some(op.into()), cluster, ..Row::default() }
        };
        run.by_op = vec![row("fast", 100.0), row("slow", 9_000.0)];
        let multiples = multiples(&run, By::Operation, Over::Latency, Measure::Cluster).unwrap();
        let titles: Vec<&str> = multiples.charts.iter().map(|c| c.title()).collect();
        assert_eq!(titles, ["slow", "fast"]);
        let size = fwit_chart::scene::Size::new(300.0, 120.0);
        let domain = |i: usize| {
            let (view, measure) = (Default::default(), &fwit_chart::scene::rough_width);
            multiples.charts[i].draw(&view, size, measure).frame.y.domain()
        };
        assert_eq!(domain(0), domain(1));
        assert_eq!(multiples.all.unwrap().table().headers.len(), 5);
    }

    #[test]
    fn a_node_without_an_answer_has_a_gap_not_a_zero() {
        let mut run = sample("a", 1.0);
        run.seconds = (0..3).map(|t_s| Second { t_s, ..Second::default() }).collect();
        let seconds = vec![[4, 0, 500], [0, 7, 0], [1, 0, 900]];
        run.node_seconds = vec![NodeSeries { node: "n1".into(), seconds }];
        let multiples = multiples(&run, By::Node, Over::Latency, Measure::Cluster).unwrap();
        let rows: Vec<_> = multiples.all.as_ref().unwrap().table().rows(0, 3).collect();
        assert_eq!(rows[1][1], "–");
        assert!(!has(&run, By::Node));
    }
}
