//! Trends across runs: throughput, latency and errors in chronological order, with marks where the
//! plan changed.
//!
//! Only library cards are read, not run files, so that hundreds of runs can be shown at once. No
//! line connects runs of different plans or tools, or a real run with a simulated one.

use fwit_analysis::judgement::Outcome;
use fwit_analysis::judgement::series::{JudgedStep, judge_steps};
use fwit_analysis::run::compare::{diff_plan_json, run_letter};
use fwit_chart::annotations::{HighlightKind, HighlightedRange, LaneSegment, TimeAnnotations};
use fwit_chart::axis::ChartAxis;
use fwit_chart::color::ColorName;
use fwit_chart::figure::ChartError;
use fwit_chart::line::{LineChart, LineSeries};
use fwit_chart::number::AxisQuantity;

use crate::charts::{OptionalChart, some_chart};
use crate::library::{LibraryCard, LibraryCardKind};
use crate::run::import_source::has_start_time;
use fwit_plan::plan::field_labels::{field_label, format_field_value};

/// With more plan changes than this, their labels would be unreadable and are omitted.
const MAX_LABELLED_CHANGES: usize = 8;

/// A time in the user's time zone.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct LocalTime {
    /// Formatted for display: `2026-12-18 14:03:10`.
    pub text: String,
    /// Seconds since 1970, in that time zone.
    pub seconds: f64,
}

#[derive(Clone, Debug, PartialEq)]
pub struct TrendRun {
    pub card: LibraryCard,
    pub start_time: LocalTime,
    /// A letter shared by all runs with the same plan, tool and setting.
    pub plan_letter: String,
    /// How the plan differs from the previous run's, as sentence fragments. Empty if it does not
    /// differ.
    pub plan_changes: Vec<String>,
    /// Its position on the x axis.
    x: f64,
    /// The number that the letter stands for.
    group: usize,
}

impl TrendRun {
    /// Its name and start time.
    pub fn label(&self) -> String {
        format!("{}, {}", self.card.name, self.start_time.text)
    }

    /// What changed, in short: `Clients: 50 → 100 and 2 more`. Empty if nothing changed.
    pub fn summarize_plan_changes(&self) -> String {
        match self.plan_changes.as_slice() {
            [] => String::new(),
            [one] => one.clone(),
            [first, more @ ..] => format!("{first} and {} more", more.len()),
        }
    }
}

/// The steps among the runs of each plan, in the order of the runs.
fn find_steps(runs: &[TrendRun]) -> Vec<JudgedStep> {
    let mut steps = Vec::new();
    for group in 0..runs.iter().map(|run| run.group + 1).max().unwrap_or_default() {
        let members = Vec::from_iter((0..runs.len()).filter(|run| runs[*run].group == group));
        let figures = Vec::from_iter(members.iter().map(|run| &runs[*run].card.figures));
        steps.extend(judge_steps(&figures).into_iter().map(|step| JudgedStep {
            run_before: members[step.run_before],
            run_after: members[step.run_after],
            ..step
        }));
    }
    steps.sort_by_key(|step| step.run_after);
    steps
}

/// The names of [`card_metrics`].
const METRIC_NAMES: [&str; 5] = ["throughput", "p50", "p95", "p99", "errors"];

/// Runs in the order in which they began.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct RunTrend {
    /// The runs, oldest first.
    pub runs: Vec<TrendRun>,
    /// Number of runs that were left out because their files have no start time.
    pub without_time: usize,
    /// Sorted by their runs.
    pub steps: Vec<JudgedStep>,
    by_time: bool,
}

impl RunTrend {
    /// Experiments are skipped. With `by_time`, runs are positioned by their start time; otherwise
    /// they are evenly spaced. `to_local_time` converts an RFC 3339 timestamp to the user's time
    /// zone.
    pub fn from_cards(
        cards: &[&LibraryCard],
        by_time: bool,
        to_local_time: impl Fn(&str) -> LocalTime,
    ) -> RunTrend {
        let mut cards: Vec<&LibraryCard> =
            cards.iter().copied().filter(|card| card.kind == LibraryCardKind::Run).collect();
        cards.sort_by(|a, b| (&a.started_at, &a.id).cmp(&(&b.started_at, &b.id)));
        let all = cards.len();
        if by_time {
            cards.retain(|card| has_start_time(&card.started_at));
        }
        let mut settings: Vec<(&str, bool, u64)> = Vec::new();
        let mut runs: Vec<TrendRun> = Vec::with_capacity(cards.len());
        for (n, card) in cards.iter().enumerate() {
            let setting = (card.tool.as_str(), card.simulated, card.setting);
            let group = settings.iter().position(|s| *s == setting).unwrap_or_else(|| {
                settings.push(setting);
                settings.len() - 1
            });
            let start_time = to_local_time(&card.started_at);
            let last = runs.last().map_or(f64::NEG_INFINITY, |run| run.x);
            runs.push(TrendRun {
                // Runs that began in the same second get different positions.
                x: if by_time { start_time.seconds.max(last + 1.0) } else { n as f64 + 1.0 },
                plan_changes: match n.checked_sub(1).and_then(|before| cards.get(before)) {
                    Some(before) => describe_setup_changes(before, card),
                    None => Vec::new(),
                },
                card: (*card).clone(),
                start_time,
                plan_letter: run_letter(group),
                group,
            });
        }
        RunTrend { steps: find_steps(&runs), runs, without_time: all - cards.len(), by_time }
    }

    /// Number of different plans.
    pub fn distinct_plan_count(&self) -> usize {
        self.runs.iter().map(|run| run.group + 1).max().unwrap_or_default()
    }

    /// The number of runs and plans, and notes on them, one sentence each.
    pub fn summary_sentences(&self) -> Vec<String> {
        let (Some(first), Some(last)) = (self.runs.first(), self.runs.last()) else {
            return Vec::new();
        };
        let n = self.runs.len();
        let has_times = has_start_time(&first.card.started_at);
        let days = if has_times {
            format!(", from {} to {}", first.start_time.text, last.start_time.text)
        } else {
            String::new()
        };
        let mut lines = vec![match self.distinct_plan_count() {
            1 => format!("{n} runs of one plan{days}."),
            plans => format!(
                "{n} runs of {plans} plans{days}. A line ends where the plan changes, because the \
                 difference may come from the plan."
            ),
        }];
        if self.runs.iter().any(|run| !run.card.tool.is_empty()) {
            lines.push(
                "The settings of imported runs are unknown, so each tool counts as one plan."
                    .to_string(),
            );
        }
        match self.without_time {
            0 => {}
            1 => lines.push("One run is left out: its file does not say when it ran.".into()),
            n => {
                lines.push(format!("{n} runs are left out: their files do not say when they ran."));
            }
        }
        lines
    }

    /// Successful requests per second.
    pub fn throughput_chart(&self) -> Result<OptionalChart, ChartError> {
        let axis = ChartAxis::linear("requests", AxisQuantity::PerSecond);
        self.metrics_chart("Throughput", axis, &[("successful", 0)])
    }

    /// p50, p95 and p99 of the latency.
    pub fn latency_chart(&self) -> Result<OptionalChart, ChartError> {
        let axis = ChartAxis::log("latency", AxisQuantity::Micros);
        self.metrics_chart("Latency", axis, &[("p50", 1), ("p95", 2), ("p99", 3)])
    }

    /// The share of failed requests.
    pub fn error_share_chart(&self) -> Result<OptionalChart, ChartError> {
        self.metrics_chart(
            "Errors",
            ChartAxis::linear("failed", AxisQuantity::Fraction),
            &[("errors", 4)],
        )
    }

    /// Charts metrics over the runs. Each series is a label and an index into [`card_metrics`].
    /// Runs with confidence intervals get error bars.
    fn metrics_chart(
        &self,
        title: &str,
        y: ChartAxis,
        series: &[(&str, usize)],
    ) -> Result<OptionalChart, ChartError> {
        if self.runs.is_empty() {
            return Ok(None);
        }
        let x = self.runs.iter().map(|run| run.x).collect();
        let x_axis = if self.by_time {
            ChartAxis::linear("began", AxisQuantity::Date)
        } else {
            ChartAxis::linear("run", AxisQuantity::Count)
        };
        let mut marks = self.plan_change_marks();
        let charted = Vec::from_iter(series.iter().map(|(_, metric)| METRIC_NAMES[*metric]));
        let changes = self
            .steps
            .iter()
            .flat_map(|step| step.judgement.all().map(move |judged| (step, judged)));
        let changes =
            changes.filter(|(_, judged)| charted.contains(&judged.estimate.metric.name.as_str()));
        marks.highlights.extend(changes.map(|(step, judged)| {
            let (before, at) = (self.runs[step.run_before].x, self.runs[step.run_after].x);
            let color = match judged.verdict.outcome() {
                Outcome::Worse => ColorName::Bad,
                Outcome::Better => ColorName::Good,
                _ => ColorName::Muted,
            };
            // The mark is just before the run, so that it is visible for the last run too.
            let from = at - (at - before) / 100.0;
            HighlightedRange {
                from,
                to: at + (at - before) / 100.0,
                label: judged.estimate.describe(""),
                kind: HighlightKind::Moment(color),
            }
        }));
        let mut chart = LineChart::new(title, x_axis, y, x)?
            .with_y_from_zero(true)
            .with_x_labels(self.runs.iter().map(TrendRun::label).collect())?
            .with_annotations(marks)
            .with_breaks(self.plan_change_points().map(|(n, _, _)| n).collect())
            .with_error_bars();
        for (index, (label, metric)) in series.iter().enumerate() {
            let value = |run: &TrendRun| card_metrics(&run.card)[*metric].unwrap_or(f64::NAN);
            let ends = |run: &TrendRun| run.card.intervals.get(*metric).copied().flatten();
            let has_intervals = self.runs.iter().any(|run| ends(run).is_some());
            let edge = |i: usize| {
                self.runs.iter().map(|run| ends(run).map_or(f64::NAN, |ends| ends[i])).collect()
            };
            chart = chart.with_series(LineSeries {
                label: (*label).to_string(),
                color: ColorName::for_series(index),
                y: self.runs.iter().map(value).collect(),
                band: has_intervals.then(|| [edge(0), edge(1)]),
            })?;
        }
        Ok(some_chart(chart))
    }

    /// Where the plan changes: the index of the run, the middle between its position and that of
    /// the run before, and the run.
    fn plan_change_points(&self) -> impl Iterator<Item = (usize, f64, &TrendRun)> {
        let pairs = self.runs.iter().zip(self.runs.iter().skip(1)).enumerate();
        pairs
            .filter(|(_, (a, b))| a.group != b.group)
            .map(|(n, (a, b))| (n + 1, f64::midpoint(a.x, b.x), b))
    }

    /// Marks for the charts: a line with a label at each change, and a lane that shows which plan
    /// was run.
    fn plan_change_marks(&self) -> TimeAnnotations {
        let (Some(first), Some(last)) = (self.runs.first(), self.runs.last()) else {
            return TimeAnnotations::default();
        };
        let count = self.plan_change_points().count();
        if count == 0 {
            return TimeAnnotations::default();
        }
        let half_width = (last.x - first.x) * 0.001;
        let region = |(_, at, run): (usize, f64, &TrendRun)| HighlightedRange {
            from: at - half_width,
            to: at + half_width,
            label: if count <= MAX_LABELLED_CHANGES {
                run.summarize_plan_changes()
            } else {
                String::new()
            },
            kind: HighlightKind::Event,
        };
        let starts =
            std::iter::once((first.x, first)).chain(self.plan_change_points().map(|c| (c.1, c.2)));
        let ends = self.plan_change_points().map(|c| c.1).chain([last.x]);
        let plan_span = |((from, run), to): ((f64, &TrendRun), f64)| LaneSegment {
            from,
            to,
            label: run.plan_letter.clone(),
            color: Some(ColorName::for_series(run.group)),
        };
        let lane = starts.zip(ends).map(plan_span).collect();
        TimeAnnotations {
            highlights: self.plan_change_points().map(region).collect(),
            lane: ("plan".into(), lane),
        }
    }
}

/// Rate, p50, p95, p99 and error share; `None` where the run lacks the metric.
fn card_metrics(card: &LibraryCard) -> [Option<f64>; 5] {
    let us = |us: Option<u64>| us.map(|us| us as f64);
    let ran = card.rate_per_s > 0.0 || card.errors > 0;
    [
        Some(card.rate_per_s),
        us(card.p50_us),
        us(card.p95_us),
        us(card.p99_us),
        ran.then_some(card.error_share),
    ]
}

/// The differences between two runs that are not due to chance or the cluster.
fn describe_setup_changes(before: &LibraryCard, card: &LibraryCard) -> Vec<String> {
    let mut list = Vec::new();
    let tool = |card: &LibraryCard| match (card.tool.as_str(), card.simulated) {
        ("", true) => "simulated".to_string(),
        ("", false) => "fwit".to_string(),
        (tool, _) => tool.to_string(),
    };
    if tool(before) != tool(card) {
        list.push(format!("Measured by: {} → {}", tool(before), tool(card)));
    }
    if before.setting != card.setting && before.tool.is_empty() && card.tool.is_empty() {
        let of_plan = diff_plan_json(&[&before.plan, &card.plan]);
        list.extend(
            of_plan
                .iter()
                .filter(|d| {
                    d.field != "seed"
                        && !fwit_analysis::grouping::settings::is_generated_field(&d.field)
                })
                .map(|d| {
                    let values: Vec<String> =
                        d.values.iter().map(|v| format_field_value(&d.field, v)).collect();
                    format!("{}: {}", field_label(&d.field), values.join(" → "))
                }),
        );
    }
    list
}

#[cfg(test)]
mod tests {
    use super::*;
    use fwit_analysis::run::intervals::{IntervalEstimate, RunIntervalEstimates};
    use fwit_analysis::run::sample::sample_run_view;

    /// A run on the n-th day with this number of clients.
    fn card_for_day(day: usize, clients: usize) -> LibraryCard {
        let mut view = sample_run_view(&format!("r{day}"), 1.0 + day as f64 / 10.0);
        view.file.started_at = format!("2026-11-{:02}T10:00:00Z", day + 1);
        (view.file.plan.name, view.file.plan.seed) = (day.to_string(), day as u64);
        view.file.plan.load.clients = clients as u32;
        let rate = Some(IntervalEstimate { value: 90.0, low: 80.0, high: 99.0 });
        view.intervals =
            (day == 2).then(|| RunIntervalEstimates { rate, ..RunIntervalEstimates::default() });
        LibraryCard::from_run(&view, 1)
    }

    fn build_trend(cards: &[LibraryCard], by_time: bool) -> RunTrend {
        let day = |text: &str| text.get(8..10).and_then(|d| d.parse::<f64>().ok());
        let to_local_time = |text: &str| LocalTime {
            text: text.chars().take(10).collect(),
            seconds: day(text).unwrap_or_default() * 86_400.0,
        };
        RunTrend::from_cards(&cards.iter().rev().collect::<Vec<_>>(), by_time, to_local_time)
    }

    #[test]
    fn marks_plan_changes_between_runs() {
        let cards = [
            card_for_day(0, 50),
            card_for_day(1, 50),
            card_for_day(2, 100),
            card_for_day(3, 100),
            card_for_day(6, 50),
        ];
        let trend = build_trend(&cards, false);
        let plans: String = trend.runs.iter().map(|run| run.plan_letter.as_str()).collect();
        assert_eq!(plans, "AABBA", "seed and name are no plan");
        assert_eq!(trend.runs[2].summarize_plan_changes(), "Clients: 50 → 100");
        assert!(
            trend.summary_sentences()[0]
                .starts_with("5 runs of 2 plans, from 2026-11-01 to 2026-11-07")
        );
        let chart = trend.throughput_chart().unwrap().unwrap();
        assert!(chart.summary_text().contains("Clients: 50 → 100"), "{}", chart.summary_text());
        let table = chart.data_table();
        let row = table.rows(2, 1).next().unwrap();
        assert_eq!(row, ["run r2, 2026-11-03", "83.3/s", "80.0/s", "99.0/s"]);
    }

    #[test]
    fn positions_runs_evenly_or_by_start_time() {
        let mut cards = [card_for_day(0, 50), card_for_day(1, 50), card_for_day(6, 50)];
        cards[1].started_at = cards[0].started_at.clone();
        let positions = |trend: &RunTrend| trend.runs.iter().map(|run| run.x).collect::<Vec<_>>();
        assert_eq!(positions(&build_trend(&cards, false)), [1.0, 2.0, 3.0]);
        let spread = build_trend(&cards, true);
        assert!(spread.runs[2].x > 86_400.0 * 5.0, "{:?}", positions(&spread));
        assert!(
            spread.latency_chart().unwrap().is_some()
                && spread.error_share_chart().unwrap().is_some()
        );
        cards[0].started_at = "1970-01-01T00:00:00Z".into();
        assert_eq!(build_trend(&cards, true).without_time, 1);
        assert_eq!(build_trend(&[], true).latency_chart().unwrap().map(|_| ()), None);
    }

    #[test]
    fn treats_another_tool_as_another_plan() {
        let k6 = LibraryCard { tool: "k6".into(), setting: 0, ..card_for_day(1, 50) };
        let trend = build_trend(&[card_for_day(0, 50), k6], false);
        assert_eq!(trend.runs[1].plan_changes, ["Measured by: fwit → k6"]);
        assert_eq!(trend.distinct_plan_count(), 2);
    }
}
