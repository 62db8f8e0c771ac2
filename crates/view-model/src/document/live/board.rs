//! The board of a run in progress. Its tiles have the whole run so far, so that they compare with
//! those of the previous run.

use fwit_analysis::judgement::Subject;
use fwit_analysis::run::view::{LiveRunPhase, LiveSnapshot, Percentile, RunView};
use fwit_chart::figure::ChartError;
use fwit_quantities::units::{capitalize, format_three_significant_digits};

use super::{LiveInput, leads_with_cluster};
use crate::charts::live::{LiveCharts, PreviousRun};
use crate::charts::timeline_marks::TimelineMarks;
use crate::charts::{ChartWithNote, OptionalChart};
use crate::document::block::kind_heading;
use crate::document::run::tiles::{errors_tile, percentile_tile};
use crate::document::{BoardColumn, ChartSync, MetricTile, traffic};
use crate::findings::live::{longest_outage, medians_us};
use crate::number_format::{format_integer, format_ms};
use crate::run::endpoints::EndpointLabels;
use crate::wording::live::format_medians;

pub(super) fn live_board(input: LiveInput) -> Vec<BoardColumn> {
    let run = &input.live.view;
    let previous = input.baseline.map(|(earlier, style)| PreviousRun {
        run: earlier,
        style,
        offset_s: run.file.plan.load.warmup_s.ceil() - earlier.file.plan.load.warmup_s.ceil(),
    });
    let charts = LiveCharts {
        run: Some(run),
        seconds: input.seconds,
        marks: TimelineMarks::from_live_run(run),
        total_s: input.total_s,
        style: input.style,
        previous,
    };
    let board = LiveBoard { input, charts };
    match Subject::of_live_run(run) {
        Subject::Passes(flow) => board.pass_columns(&flow),
        subject => {
            let mut columns = board.latency_columns();
            columns.push(board.throughput_column(subject == Subject::Outage));
            columns
        }
    }
}

struct LiveBoard<'a> {
    input: LiveInput<'a>,
    charts: LiveCharts<'a>,
}

impl LiveBoard<'_> {
    fn tile(
        &self,
        name: &str,
        qualifier: &str,
        unit: &str,
        value_of: &dyn Fn(&RunView) -> Option<String>,
    ) -> MetricTile {
        let value = value_of(&self.input.live.view).unwrap_or("–".into());
        MetricTile {
            before: self.charts.previous.and_then(|previous| value_of(previous.run)),
            ..MetricTile::new(name, qualifier, value, unit)
        }
    }

    fn column(
        &self,
        tiles: Vec<MetricTile>,
        chart: Result<OptionalChart, ChartError>,
        note: String,
    ) -> BoardColumn {
        let chart = if self.input.seconds.is_empty() {
            ChartWithNote::missing(describe_preparation(self.input.live))
        } else {
            ChartWithNote::new(chart, note)
        };
        BoardColumn::new(tiles, ChartSync::Time, chart)
    }

    fn latency_columns(&self) -> Vec<BoardColumn> {
        let mut columns = Vec::new();
        for kind in self.input.live_run().shown_kinds() {
            let name = kind.map_or("Latency", kind_heading);
            let median = self.tile(name, "p50 so far", "ms", &|run| {
                Some(format_medians(&medians_us(run, kind)?))
            });
            columns.push(self.column(vec![median], self.charts.latency(kind), String::new()));
        }
        // One slow endpoint hardly moves the median of all.
        if columns.len() == 1 {
            let p99 = self.tile("Latency", "p99 so far", "ms", &|run| {
                Some(percentile_tile("", Some(&run.total.cluster), Percentile::P99).value)
            });
            let chart = self.charts.tail_latency();
            let note = if matches!(chart, Ok(None)) { "Too few requests so far." } else { "" };
            columns.push(self.column(vec![p99], chart, note.into()));
        }
        columns
    }

    /// An outage takes the place of the rate, which it would blend.
    fn throughput_column(&self, has_outage: bool) -> BoardColumn {
        let run = &self.input.live.view;
        let mut tiles = vec![if has_outage {
            self.tile("Outage", "so far", "s", &|run| {
                Some(format_three_significant_digits(longest_outage(run)?.duration().as_secs()))
            })
        } else {
            self.tile("Throughput", "so far", "/s", &|run| {
                (run.total.issued > 0)
                    .then(|| format_three_significant_digits(run.total.rate_per_s))
            })
        }];
        tiles.extend((run.total.errors() > 0).then(|| errors_tile(run)));
        let has_picture = leads_with_cluster(&run.file.plan);
        let shares = if has_picture { String::new() } else { traffic::describe_node_shares(run) };
        self.column(tiles, self.charts.throughput(), shares)
    }

    fn pass_columns(&self, flow: &str) -> Vec<BoardColumn> {
        let run = &self.input.live.view;
        let median_tile = |name: &str, operation: &str| {
            self.tile(name, "p50 so far", "ms", &|run| median_us(run, operation).map(format_ms))
        };
        let labels = EndpointLabels::new(&[run]);
        let mut times = vec![median_tile("Time per pass", flow)];
        times.extend(self.notable_step(flow).map(|op| median_tile(labels.step_label_of(op), op)));

        let mut counts = vec![self.tile("Passes", "so far", "/s", &|run| {
            Some(format_three_significant_digits(run.row(Some(flow))?.rate_per_s))
        })];
        counts.extend(run.row(Some(flow)).filter(|passes| passes.errors() > 0).map(|passes| {
            let ended = format_integer(passes.errors() + passes.successes());
            MetricTile::from_failures("Failed passes", passes.errors(), &ended)
        }));
        vec![
            self.column(times, self.charts.time_per_pass(flow), String::new()),
            self.column(counts, self.charts.passes_per_second(flow), String::new()),
        ]
    }

    /// The operation of the step whose time differs most from the previous run's, or else of the
    /// slowest. `None` for a flow with one step.
    fn notable_step(&self, flow: &str) -> Option<&str> {
        let run = &self.input.live.view;
        let flow = run.file.flows.iter().find(|own| own.name == flow && own.steps.len() > 1)?;
        let sizes = flow.steps.iter().filter_map(|step| {
            let before_us = self.charts.previous.and_then(|it| median_us(it.run, &step.op));
            let size_us = (median_us(run, &step.op)? - before_us.unwrap_or_default()).abs();
            Some((step.op.as_str(), size_us))
        });
        sizes.max_by(|(_, a), (_, b)| a.total_cmp(b)).map(|(op, _)| op)
    }
}

/// Of an operation, or of the passes of a flow.
fn median_us(run: &RunView, name: &str) -> Option<f64> {
    Some(run.row(Some(name))?.cluster.percentile_us_if_enough_samples(Percentile::P50)? as f64)
}

/// What happens before the first second is complete.
fn describe_preparation(live: &LiveSnapshot) -> String {
    match (&live.progress, live.phase) {
        (Some(progress), _) => capitalize(progress),
        (None, LiveRunPhase::Starting) => "Connecting, and preparing the clients…".into(),
        (None, _) => "Sending the first requests…".into(),
    }
}
