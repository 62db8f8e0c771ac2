//! A trend: saved runs in chronological order.
//!
//! Only library cards are read, not run files, so that hundreds of runs can be shown at once. No
//! line connects runs of different plans or tools, or a real run with a simulated one. A run that
//! measured nothing comparable keeps its place, but has no values.

use std::ops::Range;

use fwit_analysis::grouping::settings::is_generated_field;
use fwit_analysis::judgement::series::{
    JudgedStep, MIN_SERIES_LENGTH, RunSetup, judge_steps, split_into_series,
};
use fwit_analysis::judgement::{JudgedMetric, Metric, Outcome, Scope, Statistic};
use fwit_analysis::run::compare::diff_plan_json;
use fwit_analysis::run::view::{Measure, RunView};
use fwit_chart::annotations::{HighlightKind, HighlightedRange, TimeAnnotations};
use fwit_chart::axis::ChartAxis;
use fwit_chart::color::ColorName;
use fwit_chart::figure::ChartError;
use fwit_chart::line::{LineChart, LineSeries};
use fwit_chart::number::AxisQuantity;
use fwit_plan::plan::fields::{field_label, format_field_value};
use fwit_plan::plan::serialization::PlanFile;
use fwit_quantities::statistic::ValueUnit;

use super::card::{LibraryCard, LibraryCardKind};
use crate::charts::value_axis::{extent_of, latency_axis};
use crate::charts::{OptionalChart, some_chart};
use crate::comparison::change::capitalize_metric;
use crate::comparison::changes::commit_of;
use crate::run::endpoints::EndpointLabels;
use crate::run::import_source::has_start_time;
use crate::run::start_time::format_utc;

/// The bytes of `2026-12-18` and of `14:03:10` in [`LocalTime::text`].
const DAY_IN_TEXT: Range<usize> = 0..10;
const TIME_OF_DAY_IN_TEXT: Range<usize> = 11..19;
/// In units of the x axis, on which two runs are at least 1 apart.
const MARK_WIDTH: f64 = 0.01;
/// How far before its first run a step is marked, in the same units.
const STEP_MARK_OFFSET: f64 = 0.5;

/// A run is back if less than this share of a step remains.
const MAX_REMAINING_SHARE: f64 = 0.25;

/// Why a run has no values in a trend.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LeftOut {
    /// It was stopped in its warm-up, for example.
    NothingMeasured,
    /// Among runs with a steady load.
    CapacitySearch,
}

impl LeftOut {
    fn find(card: &LibraryCard, has_steady_runs: bool) -> Option<LeftOut> {
        if card.is_capacity_search && has_steady_runs {
            Some(LeftOut::CapacitySearch)
        } else {
            (!has_measurements(card)).then_some(LeftOut::NothingMeasured)
        }
    }
}

/// Another tool's file may have nothing but latencies.
fn has_measurements(card: &LibraryCard) -> bool {
    card.rate_per_s > 0.0 || card.errors > 0 || card.p50_us.or(card.p99_us).is_some()
}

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
    /// How the plan differs from the previous run's, as sentence fragments. Empty if it does not
    /// differ.
    pub plan_changes: Vec<String>,
    pub left_out: Option<LeftOut>,
    /// Its position on the x axis.
    x: f64,
    /// Runs with the same plan, tool and setting share it.
    group: usize,
}

impl TrendRun {
    /// Its name, with its commit if it is tagged with one.
    pub(crate) fn name_and_commit(&self) -> String {
        let name = &self.card.name;
        let commit = commit_of(&self.card.labels).filter(|commit| !name.contains(commit));
        commit.map_or_else(|| name.clone(), |commit| format!("{name} ({commit})"))
    }

    /// Its name and start time.
    fn label(&self) -> String {
        format!("{}, {}", self.name_and_commit(), self.start_time.text)
    }

    /// `None` if cards lack the metric, or the run is left out.
    pub(crate) fn value_of(&self, metric: &Metric) -> Option<f64> {
        let card = self.left_out.is_none().then_some(&self.card)?;
        match metric.statistic {
            statistic if metric.scope == Scope::All => card.value_of(statistic),
            Statistic::Percentile(_) if metric.operation().is_some() => {
                card.figures.value_of(metric)
            }
            _ => None,
        }
    }

    /// What changed, in short: `Clients: 50 → 100 and 2 more`. Empty if nothing changed.
    pub(crate) fn summarize_plan_changes(&self) -> String {
        summarize_changes(&self.plan_changes)
    }
}

/// Runs in the order in which they began.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct RunTrend {
    /// The runs, oldest first.
    pub runs: Vec<TrendRun>,
    /// Number of runs that were left out because their files have no start time.
    pub without_time: usize,
    /// Sorted by their runs.
    pub steps: Vec<JudgedStep>,
    /// Of the operations that the steps name.
    pub(crate) labels: EndpointLabels,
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
        let has_steady_runs = cards.iter().any(|it| !it.is_capacity_search && has_measurements(it));
        for (n, card) in cards.iter().enumerate() {
            let left_out = LeftOut::find(card, has_steady_runs);
            let before = runs.iter().rfind(|run| run.left_out.is_none());
            let setting = (card.tool.as_str(), card.simulated, card.setting);
            let group = match left_out {
                Some(_) => before.map_or(0, |before| before.group),
                None => settings.iter().position(|s| *s == setting).unwrap_or_else(|| {
                    settings.push(setting);
                    settings.len() - 1
                }),
            };
            let start_time = to_local_time(&card.started_at);
            let last = runs.last().map_or(f64::NEG_INFINITY, |run| run.x);
            runs.push(TrendRun {
                // Runs that began in the same second get different positions.
                x: if by_time { start_time.seconds.max(last + 1.0) } else { n as f64 + 1.0 },
                plan_changes: match before.filter(|_| left_out.is_none()) {
                    Some(before) => describe_setup_changes(&before.card, card),
                    None => Vec::new(),
                },
                card: (*card).clone(),
                start_time,
                left_out,
                group,
            });
        }
        let steps = find_steps(&runs);
        let labels = endpoint_labels(&runs, &steps);
        RunTrend { steps, labels, runs, without_time: all - cards.len(), by_time }
    }

    /// Those that are not left out, oldest first.
    pub(crate) fn measured_runs(&self) -> impl DoubleEndedIterator<Item = &TrendRun> {
        self.runs.iter().filter(|run| run.left_out.is_none())
    }

    /// The index of the latest run in the series of `step`.
    fn end_of_series(&self, step: &JudgedStep) -> Option<usize> {
        list_series(&self.runs).into_iter().find(|runs| runs.contains(&step.run_after))?.pop()
    }

    /// The first finding of the last step and the latest run's value of it, if that run is back at
    /// the level before the step. A single run can't be a step of its own.
    pub(crate) fn return_of_latest_run(&self) -> Option<(&JudgedMetric, f64)> {
        let step = self.steps.last()?;
        let latest = &self.runs[self.end_of_series(step)?];
        let value_of = |judged: &JudgedMetric| latest.value_of(&judged.estimate.metric);
        let first = step.conclusion().claims().next()?;
        let mut findings = step.conclusion().claims();
        let are_back = findings.all(|it| value_of(it).is_none_or(|value| is_back(it, value)));
        Some((first, value_of(first)?)).filter(|_| are_back)
    }

    /// Whether the level after `step` is still that of the latest run.
    pub(crate) fn lasts(&self, step: &JudgedStep) -> bool {
        self.steps.last() == Some(step) && self.return_of_latest_run().is_none()
    }

    /// The indexes of each test's measured runs. A test continues if either its plan or its ID stays,
    /// because a run from the CLI has its ID from its name.
    pub(crate) fn tests(&self) -> Vec<Vec<usize>> {
        let mut tests = Vec::<Vec<usize>>::new();
        for (index, run) in self.runs.iter().enumerate().filter(|(_, run)| run.left_out.is_none()) {
            let is_related = |other: &usize| {
                let other = &self.runs[*other];
                other.group == run.group || other.card.test.id == run.card.test.id
            };
            let related = tests.extract_if(.., |test| test.iter().any(is_related));
            let mut test = Vec::from_iter(related.flatten().chain([index]));
            test.sort_unstable();
            tests.push(test);
        }
        tests.sort_unstable();
        tests
    }

    /// A test has the name of its `latest` run, unless another of the `tests` has that too.
    pub(crate) fn test_label(&self, latest: usize, tests: &[Vec<usize>]) -> String {
        let name = &self.runs[latest].card.name;
        let of_others = tests.iter().filter_map(|test| test.last()).filter(|run| **run != latest);
        let is_shared = of_others.map(|run| &self.runs[*run].card.name).any(|other| other == name);
        if is_shared { self.short_label(latest) } else { name.clone() }
    }

    /// Runs without a start time keep their order.
    pub(crate) fn from_compared_runs(runs: &[&RunView], names: &[String]) -> RunTrend {
        let card = |(index, (run, name)): (usize, (&&RunView, &String))| LibraryCard {
            id: format!("{index:06}"),
            name: name.clone(),
            ..LibraryCard::from_run(run, 0)
        };
        let cards = Vec::from_iter(runs.iter().zip(names).enumerate().map(card));
        let in_utc = |text: &str| LocalTime { text: format_utc(text), seconds: 0.0 };
        RunTrend::from_cards(&Vec::from_iter(&cards), false, in_utc)
    }

    /// The runs in series that are long enough to have a step.
    pub(crate) fn examined_run_count(&self) -> usize {
        list_series(&self.runs)
            .iter()
            .map(Vec::len)
            .filter(|length| *length >= MIN_SERIES_LENGTH)
            .sum()
    }

    /// `None` if both levels of the step have the same plan.
    pub(crate) fn plan_change_at(&self, step: &JudgedStep) -> Option<PlanChange> {
        let [before, after] = [step.run_before, step.run_after].map(|run| &self.runs[run].card);
        let changes = describe_setup_changes(before, after);
        // The runs between the levels lack the value that has stepped.
        let between = &self.runs[step.run_before + 1..step.run_after];
        let mut between = between.iter().filter(|run| run.left_out.is_none());
        let is_earlier = between.any(|run| describe_setup_changes(&run.card, after).is_empty());
        (!changes.is_empty()).then_some(PlanChange { changes, is_earlier })
    }

    /// A run's name. If another has the same, its commit, or else its name and start time.
    pub(crate) fn short_label(&self, run: usize) -> String {
        let name = &self.runs[run].card.name;
        let is_unique = self.runs.iter().filter(|other| other.card.name == *name).count() == 1;
        if is_unique {
            return name.clone();
        }
        let commit_at = |run: &TrendRun| commit_of(&run.card.labels);
        let commit = commit_at(&self.runs[run]);
        let is_own = self.runs.iter().filter(|other| commit_at(other) == commit).count() == 1;
        commit.filter(|_| is_own).unwrap_or_else(|| self.runs[run].label())
    }

    /// Number of different plans.
    pub(crate) fn distinct_plan_count(&self) -> usize {
        self.runs.iter().map(|run| run.group + 1).max().unwrap_or_default()
    }

    /// What tells the runs apart: their commits, days or times of day, or else their names.
    fn axis_names(&self) -> Vec<String> {
        let started = |run: &TrendRun, part: Range<usize>| {
            run.start_time
                .text
                .get(part)
                .filter(|_| has_start_time(&run.card.started_at))
                .map(String::from)
        };
        let commit = |run: &TrendRun| commit_of(&run.card.labels);
        let day = |run: &TrendRun| started(run, DAY_IN_TEXT);
        let time = |run: &TrendRun| started(run, TIME_OF_DAY_IN_TEXT);
        let varying_names = |name_of: &dyn Fn(&TrendRun) -> Option<String>| {
            let names: Vec<String> = self.runs.iter().map(name_of).collect::<Option<_>>()?;
            names.iter().any(|name| *name != names[0]).then_some(names)
        };
        let varying =
            varying_names(&commit).or_else(|| varying_names(&day)).or_else(|| varying_names(&time));
        varying.unwrap_or_else(|| self.runs.iter().map(|run| run.card.name.clone()).collect())
    }

    /// One metric from run to run, with a line for each test, and its steps. Runs with confidence intervals get error bars.
    pub(crate) fn metric_chart(&self, metric: &Metric) -> Result<OptionalChart, ChartError> {
        let values =
            Vec::from_iter(self.runs.iter().map(|run| run.value_of(metric).unwrap_or(f64::NAN)));
        let extent @ Some(_) = extent_of(values.iter().copied()) else { return Ok(None) };
        let x_axis = if self.by_time {
            ChartAxis::linear("began", AxisQuantity::Date)
        } else {
            ChartAxis {
                ticks: self.runs.iter().map(|run| run.x).collect(),
                tick_names: self.axis_names(),
                preferred_ticks: self.steps.iter().map(|step| step.run_after).collect(),
                ..ChartAxis::linear("runs", AxisQuantity::Count)
            }
        };
        let y_axis = match metric.unit {
            ValueUnit::Micros => latency_axis(extent),
            ValueUnit::Share => ChartAxis::linear("failed", AxisQuantity::Fraction),
            _ => ChartAxis::linear("requests", AxisQuantity::PerSecond),
        };
        let title = format!("{} from run to run", self.labels.apply_to(&capitalize_metric(metric)));
        let mut chart =
            LineChart::new(&title, x_axis, y_axis, self.runs.iter().map(|run| run.x).collect())?
                .with_y_from_zero(true)
                .with_x_labels(self.runs.iter().map(TrendRun::label).collect())?
                .with_annotations(self.marks(metric))
                .with_breaks(self.plan_change_points().map(|(n, _)| n).collect())
                .with_error_bars();
        let tests = self.tests();
        for (index, test) in tests.iter().enumerate() {
            let label = match test.last().filter(|_| tests.len() > 1) {
                Some(latest) => self.test_label(*latest, &tests),
                None => self.labels.apply_to(&metric.name),
            };
            chart = chart.with_series(self.series_of(
                test,
                metric,
                label,
                ColorName::for_series(index),
            ))?;
        }
        Ok(some_chart(chart))
    }

    /// The runs outside `test` are gaps.
    fn series_of(
        &self,
        test: &[usize],
        metric: &Metric,
        label: String,
        color: ColorName,
    ) -> LineSeries {
        let mut y = vec![f64::NAN; self.runs.len()];
        let [mut low, mut high] = [y.clone(), y.clone()];
        for &index in test {
            let run = &self.runs[index];
            y[index] = run.value_of(metric).unwrap_or(f64::NAN);
            let interval =
                run.card.interval_of(metric.statistic).filter(|_| metric.scope == Scope::All);
            [low[index], high[index]] = interval.unwrap_or([f64::NAN; 2]);
        }
        let band = low.iter().any(|end| end.is_finite()).then(|| [low.into(), high.into()]);
        LineSeries { label, color, y: y.into(), band }
    }

    /// A line between two runs where the plan changes, or where this metric steps.
    fn marks(&self, metric: &Metric) -> TimeAnnotations {
        let mark = |row, at: f64, label, color| HighlightedRange {
            from: at,
            to: at + MARK_WIDTH,
            row,
            label,
            kind: HighlightKind::Moment(color),
        };
        let changes = self
            .plan_change_points()
            .map(|(_, at)| mark("New plan", at, String::new(), ColorName::Muted));
        let steps = self.steps.iter().filter_map(|step| {
            let judged = step.judgement.all().find(|judged| judged.estimate.metric == *metric)?;
            let color = match judged.verdict.outcome() {
                Outcome::Worse => ColorName::Bad,
                Outcome::Better => ColorName::Good,
                _ => ColorName::Muted,
            };
            Some(mark(
                "Step",
                self.runs[step.run_after].x - STEP_MARK_OFFSET,
                self.labels.apply_to(&judged.describe("")),
                color,
            ))
        });
        TimeAnnotations { highlights: changes.chain(steps).collect() }
    }

    /// Where the plan changes: the index of the run, and the middle between its position and that
    /// of the run before.
    fn plan_change_points(&self) -> impl Iterator<Item = (usize, f64)> {
        let pairs = self.runs.iter().zip(self.runs.iter().skip(1)).enumerate();
        pairs
            .filter(|(_, (a, b))| a.group != b.group)
            .map(|(n, (a, b))| (n + 1, f64::midpoint(a.x, b.x)))
    }
}

/// At a step of a series.
#[derive(Clone, Debug)]
pub struct PlanChange {
    /// Each names a setting and its two values. There is at least one.
    pub changes: Vec<String>,
    /// Whether a run before the step already had them.
    pub is_earlier: bool,
}

/// Whether `value` is about that before the step of `judged`, or beyond it.
fn is_back(judged: &JudgedMetric, value: f64) -> bool {
    let levels = judged.estimate.values;
    // A share may be 0.
    let scale =
        |value: f64| if judged.estimate.metric.counts_failures() { value } else { value.ln() };
    let old = scale(levels.baseline);
    (scale(value) - old) / (scale(levels.candidate) - old) < MAX_REMAINING_SHARE
}

fn endpoint_labels(runs: &[TrendRun], steps: &[JudgedStep]) -> EndpointLabels {
    let names_operation = |step: &&JudgedStep| {
        step.judgement.all().any(|it| it.estimate.metric.operation().is_some())
    };
    let texts = steps.iter().filter(names_operation).map(|step| &runs[step.run_after].card.plan);
    let plans =
        texts.filter_map(|text| fwit_plan::json::parse_json::<PlanFile>(text.as_bytes()).ok());
    let plans = Vec::from_iter(plans.filter(|plan| !plan.has_leader()));
    EndpointLabels::from_plans(&Vec::from_iter(&plans))
}

pub(crate) fn summarize_changes(changes: &[String]) -> String {
    match changes {
        [] => String::new(),
        [one] => one.clone(),
        [first, more @ ..] => format!("{first} and {} more", more.len()),
    }
}

/// The differences between two runs that are not due to chance or the cluster.
pub(super) fn describe_setup_changes(before: &LibraryCard, card: &LibraryCard) -> Vec<String> {
    let mut changes = Vec::new();
    if measured_by(before) != measured_by(card) {
        changes.push(format!("Measured by: {} → {}", measured_by(before), measured_by(card)));
    }
    let has_plans = before.imported_from().is_none() && card.imported_from().is_none();
    // An imported run has no plan, but may have a number of clients.
    let has_other_clients = before.clients != card.clients && before.clients.min(card.clients) > 0;
    if !has_plans && has_other_clients {
        changes.push(format!("Clients: {} → {}", before.clients, card.clients));
    }
    if has_plans && before.setting != card.setting {
        for difference in diff_plan_json(&[&before.plan, &card.plan]) {
            let field = &difference.field;
            if field != "seed" && !is_generated_field(field) {
                let values = difference.values.iter().map(|value| format_field_value(value));
                changes.push(format!(
                    "{}: {}",
                    field_label(field),
                    Vec::from_iter(values).join(" → ")
                ));
            }
        }
    }
    changes
}

fn measured_by(card: &LibraryCard) -> &str {
    card.imported_from().unwrap_or(if card.simulated { "simulated" } else { "fwit" })
}

/// The indexes of the runs of each series.
fn list_series(runs: &[TrendRun]) -> Vec<Vec<usize>> {
    let measured = Vec::from_iter((0..runs.len()).filter(|run| runs[*run].left_out.is_none()));
    let setups = measured.iter().map(|run| &runs[*run].card).map(|card| RunSetup {
        tool: &card.tool,
        is_simulated: card.simulated,
        settings_hash: card.setting,
    });
    let mut series = split_into_series(&Vec::from_iter(setups));
    series.iter_mut().flatten().for_each(|run| *run = measured[*run]);
    series
}

/// The steps of all series, in the order of the runs.
fn find_steps(runs: &[TrendRun]) -> Vec<JudgedStep> {
    let mut steps = Vec::new();
    for members in list_series(runs) {
        let figures = Vec::from_iter(members.iter().map(|run| &runs[*run].card.figures));
        steps.extend(judge_steps(&figures, Measure::Cluster).into_iter().map(|step| JudgedStep {
            run_before: members[step.run_before],
            run_after: members[step.run_after],
            ..step
        }));
    }
    steps.sort_by_key(|step| step.run_after);
    steps
}

#[cfg(test)]
mod tests {
    use fwit_analysis::judgement::{Scope, Statistic};
    use fwit_analysis::run::intervals::{IntervalEstimate, RunIntervalEstimates};
    use fwit_analysis::run::sample::sample_run_view;
    use fwit_run_file::membership::TestMembership;

    use super::*;

    /// A run on the n-th day with this number of clients.
    fn card_for_day(day: usize, clients: usize) -> LibraryCard {
        let mut view = sample_run_view(&format!("r{day}"), 1.0 + day as f64 / 10.0);
        view.file.started_at = format!("2026-11-{:02}T10:00:00Z", day + 1);
        view.file.test = Some(TestMembership::new("nightly".into()));
        view.file.plan.name = day.to_string();
        view.file.plan.seed = day as u64;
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
        let plans = Vec::from_iter(trend.runs.iter().map(|run| run.group));
        assert_eq!(plans, [0, 0, 1, 1, 0], "seed and name are no plan");
        assert_eq!(trend.runs[2].summarize_plan_changes(), "Clients: 50 → 100");
        let chart = trend.metric_chart(&throughput()).unwrap().unwrap();
        let table = chart.data_table();
        let row = table.rows(2, 1).next().unwrap();
        assert_eq!(row, ["run r2, 2026-11-03", "83.3/s", "80.0/s", "99.0/s"]);
    }

    fn throughput() -> Metric {
        Metric::new(Statistic::Throughput, Scope::All)
    }

    #[test]
    fn positions_runs_evenly_or_by_start_time() {
        let mut cards = [card_for_day(0, 50), card_for_day(1, 50), card_for_day(6, 50)];
        cards[1].started_at = cards[0].started_at.clone();
        let positions = |trend: &RunTrend| trend.runs.iter().map(|run| run.x).collect::<Vec<_>>();
        assert_eq!(positions(&build_trend(&cards, false)), [1.0, 2.0, 3.0]);
        let spread = build_trend(&cards, true);
        assert!(spread.runs[2].x > 86_400.0 * 5.0, "{:?}", positions(&spread));
        assert!(spread.metric_chart(&throughput()).unwrap().is_some());
        cards[0].started_at = "1970-01-01T00:00:00Z".into();
        assert_eq!(build_trend(&cards, true).without_time, 1);
        assert_eq!(build_trend(&[], true).metric_chart(&throughput()).unwrap().map(|_| ()), None);
    }

    #[test]
    fn names_a_change_of_load_between_imported_runs() {
        let cards = [(0, 10), (1, 20)].map(|(day, clients)| LibraryCard {
            tool: "k6".into(),
            setting: 0,
            clients,
            ..card_for_day(day, 1)
        });
        assert_eq!(build_trend(&cards, false).runs[1].plan_changes, ["Clients: 10 → 20"]);
    }

    #[test]
    fn treats_another_tool_as_another_plan() {
        let k6 = LibraryCard { tool: "k6".into(), setting: 0, ..card_for_day(1, 50) };
        let trend = build_trend(&[card_for_day(0, 50), k6], false);
        assert_eq!(trend.runs[1].plan_changes, ["Measured by: fwit → k6"]);
        assert_eq!(trend.distinct_plan_count(), 2);
    }
}
