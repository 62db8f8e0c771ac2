//! The charts of requests per second over time.

use fwit_analysis::run::time_buckets::TimeBucket;
use fwit_chart::axis::ChartAxis;
use fwit_chart::color::ColorName;
use fwit_chart::number::AxisQuantity;

use super::line::Line;
use super::{ChartedQuantity, TimeCharts};
use crate::charts::{ChartWithNote, some_chart};

pub(super) const THROUGHPUT_TITLE: &str = "Throughput";
pub(super) const ERRORS_TITLE: &str = "Errors per second";

impl TimeCharts<'_> {
    pub fn throughput(&self) -> ChartWithNote {
        self.rate_chart(THROUGHPUT_TITLE, ChartedQuantity::Throughput, &self.throughput_lines())
    }

    /// Successful requests per second. A single run also has its failed and its planned requests.
    pub(super) fn throughput_lines(&self) -> Vec<Line> {
        let successes = |run, label| self.line(run, label, &|bucket| Some(bucket.successes_per_s));
        let [run] = &self.runs[..] else {
            let lines = self.runs.iter().map(|run| successes(run, &run.style.name));
            return lines.collect();
        };
        let mut lines = vec![successes(run, "successful")];
        let errors = self.line(run, "errors", &|bucket| Some(bucket.errors_per_s));
        if errors.values().any(|per_s| per_s > 0.0) {
            lines.push(Line { color: ColorName::Bad, ..errors });
        }
        if run.whole.file.plan.load.is_open() && run.selected.total.issued == run.whole.total.issued
        {
            let target = |bucket: &TimeBucket| {
                let middle_s = bucket.from_s + bucket.length_s / 2;
                let index =
                    run.whole.seconds.binary_search_by_key(&middle_s, |second| second.t_s).ok()?;
                run.whole.seconds[index].target.map(f64::from)
            };
            let planned = Line {
                color: ColorName::Muted,
                is_secondary: true,
                ..self.line(run, "planned", &target)
            };
            lines.extend(Some(planned).filter(|line| !line.points.is_empty()));
        }
        lines
    }

    pub fn errors(&self) -> ChartWithNote {
        self.rate_chart(ERRORS_TITLE, ChartedQuantity::Errors, &self.error_lines())
    }

    pub(super) fn error_lines(&self) -> Vec<Line> {
        let lines = self
            .runs
            .iter()
            .map(|run| self.line(run, &run.style.name, &|bucket| Some(bucket.errors_per_s)));
        lines.collect()
    }

    fn rate_chart(&self, title: &str, quantity: ChartedQuantity, lines: &[Line]) -> ChartWithNote {
        if lines.iter().all(|line| line.points.is_empty()) {
            return ChartWithNote::missing("No complete second was measured.");
        }
        let axis = ChartAxis::linear("requests", AxisQuantity::PerSecond);
        let chart = self.build_chart(title, quantity, axis, lines);
        ChartWithNote::new(chart.map(some_chart), self.ignored_filter_notes().join(" "))
    }
}
