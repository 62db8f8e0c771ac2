//! The one model of a comparison: variants at one or more loads, with judged metrics.
//!
//! Each load is a row, and each variant a group of runs or periods. It is judged against the baseline
//! of its row. Only the evidence differs: [`runs`] estimates it, and [`pairs`] takes an experiment's.

mod pairs;
mod ranking;
mod runs;

use std::collections::BTreeMap;

use fwit_quantities::sample::error_share;
use fwit_quantities::sides::Sides;
use fwit_quantities::statistic::ValueUnit;
use fwit_stats::bounds::Bounds;
use fwit_stats::repeats::{find_disturbed_groups, geometric_mean};
use serde::Serialize;

use self::runs::{GroupEstimator, NoiseOfRuns};
use super::by_clients::VerdictsByClients;
use super::estimator::compare_together;
use super::evidence::{Basis, Role};
use super::failures::has_mostly_failed;
use super::judge::{Certainty, JudgedMetric, Judgement, Policy};
use super::metric::{Metric, RunValue};
use super::metric_choice::{self, ChosenMetric};
use super::profile::RunProfile;
use super::samples::Samples;
use super::statistic::{Statistic, ValueLimit};
use super::subject::Subject;
use crate::grouping::Grouping;
use crate::run::client_groups::{ClientGroup, ClientGroups};
use crate::run::intervals::ComparisonIntervals;
use crate::run::node_costs::NodeCosts;
use crate::run::view::{ErrorCount, Measure, Percentile, RunView};

/// docs/reference/automation.md describes its JSON.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Comparison<'a> {
    #[serde(flatten)]
    pub grouping: &'a Grouping,
    #[serde(serialize_with = "serialize_metrics")]
    pub metrics: Vec<Metric>,
    /// One for each metric.
    #[serde(skip)]
    roles: Vec<Role>,
    /// By row and group.
    pub cells: Vec<Vec<ComparisonCell>>,
    /// Of the latencies in tiles and charts: the selected percentile, or the mean if a file has no
    /// median.
    #[serde(skip)]
    pub displayed: Statistic,
    /// Whether the evidence is an experiment's pairs of periods.
    #[serde(skip)]
    pub is_of_pairs: bool,
    /// The same rows and groups of runs, with the latencies of each group of clients, and the spread.
    #[serde(
        rename = "client_groups",
        skip_serializing_if = "Option::is_none",
        serialize_with = "serialize_figures"
    )]
    pub by_clients: Option<Box<Comparison<'a>>>,
    /// The same rows and groups, with the further figures of an outage or of a flow's passes.
    #[serde(skip)]
    of_subject: Option<Box<Comparison<'a>>>,
    /// The same rows and groups, with what the nodes report about themselves.
    #[serde(
        rename = "node_metrics",
        skip_serializing_if = "Option::is_none",
        serialize_with = "serialize_figures"
    )]
    of_nodes: Option<Box<Comparison<'a>>>,
}

fn serialize_metrics<S: serde::Serializer>(metrics: &[Metric], to: S) -> Result<S::Ok, S::Error> {
    #[derive(Serialize)]
    struct Fields<'m> {
        name: &'m str,
        unit: ValueUnit,
        #[serde(skip_serializing_if = "Option::is_none")]
        clients: Option<&'m ClientGroup>,
    }
    to.collect_seq(metrics.iter().map(|Metric { name, unit, clients, .. }| Fields {
        name,
        unit: *unit,
        clients: clients.as_ref(),
    }))
}

#[allow(clippy::ref_option, reason = "serde asks so")]
fn serialize_figures<S: serde::Serializer>(
    table: &Option<Box<Comparison>>,
    to: S,
) -> Result<S::Ok, S::Error> {
    #[derive(Serialize)]
    struct Figures<'t> {
        #[serde(serialize_with = "serialize_metrics")]
        metrics: &'t [Metric],
        cells: &'t [Vec<ComparisonCell>],
    }
    table
        .as_ref()
        .map(|table| Figures { metrics: &table.metrics, cells: &table.cells })
        .serialize(to)
}

impl<'a> Comparison<'a> {
    /// `runs` are the selected parts of the grouped runs. If each is compared with the first,
    /// `intervals` may have the noise within them.
    pub fn new(
        grouping: &'a Grouping,
        runs: &[&RunView],
        measure: Measure,
        percentile: Percentile,
        intervals: Option<&ComparisonIntervals>,
    ) -> Comparison<'a> {
        let profiles = list_profiles(runs, measure);
        let mix_differs = profiles
            .iter()
            .any(|other| Samples::new(profiles.first(), [other], measure).work().mix_differs);
        let displayed = metric_choice::displayed_statistic(runs, measure, percentile);
        let chosen = metric_choice::for_groups(runs, measure, displayed, mix_differs);
        let mut table = Comparison::build(grouping, runs, &profiles, measure, &chosen, intervals);
        if measure == Measure::Cluster {
            table.add_client_groups(runs, &profiles, &chosen, displayed);
        }
        let further = Subject::of(runs).metrics(displayed).into_iter();
        let further = further.filter(|metric| !table.metrics.contains(metric));
        let further = Vec::from_iter(further.map(ChosenMetric::from));
        if !further.is_empty() && !table.is_of_capacities() {
            let built = Comparison::build(grouping, runs, &profiles, measure, &further, intervals);
            table.of_subject = Some(Box::new(built));
        }
        let of_nodes =
            Metric::list_for_nodes(runs.iter().flat_map(|run| NodeCosts::figures_of_run(run)));
        if !of_nodes.is_empty() && !table.is_of_capacities() {
            let chosen = Vec::from_iter(of_nodes.into_iter().map(ChosenMetric::from));
            let built = Comparison::build(grouping, runs, &profiles, measure, &chosen, None);
            table.of_nodes = Some(Box::new(built));
        }
        Comparison {
            displayed: if table.is_of_capacities() { Statistic::Capacity } else { displayed },
            ..table
        }
    }

    /// A table of these metrics, of which there must be at least one.
    pub fn with_metrics(
        grouping: &'a Grouping,
        runs: &[&RunView],
        measure: Measure,
        metrics: Vec<Metric>,
        intervals: Option<&ComparisonIntervals>,
    ) -> Comparison<'a> {
        let chosen = Vec::from_iter(metrics.into_iter().map(ChosenMetric::from));
        Comparison::build(
            grouping,
            runs,
            &list_profiles(runs, measure),
            measure,
            &chosen,
            intervals,
        )
    }

    fn build(
        grouping: &'a Grouping,
        runs: &[&RunView],
        profiles: &[RunProfile],
        measure: Measure,
        chosen: &[ChosenMetric],
        intervals: Option<&ComparisonIntervals>,
    ) -> Comparison<'a> {
        let metrics = Vec::from_iter(chosen.iter().map(|chosen| chosen.metric.clone()));
        let cell = |group: &Vec<usize>| {
            let members = Vec::from_iter(group.iter().map(|run| runs[*run]));
            ComparisonCell::new(&members, &metrics, measure)
        };
        let mut cells: Vec<Vec<ComparisonCell>> =
            grouping.rows.iter().map(|row| row.runs.iter().map(cell).collect()).collect();

        let disturbed = find_disturbed_groups(&exact_values(&cells, 0));
        let intervals = intervals.filter(|_| grouping.is_by_single_run);
        let noise = NoiseOfRuns::new(runs, &metrics, &cells).with_intervals(intervals, measure);
        let judgements =
            compare_with_baselines(grouping, &cells, profiles, measure, chosen, &noise);

        for (cell, is_disturbed) in cells.iter_mut().flatten().zip(disturbed) {
            cell.is_disturbed = is_disturbed;
        }
        let candidates = cells.iter_mut().flat_map(|cells| cells.iter_mut().skip(1));
        for (cell, judgement) in candidates.zip(judgements) {
            cell.set_judgement(judgement, &metrics);
        }
        let roles = chosen.iter().map(|chosen| chosen.role).collect();
        Comparison {
            grouping,
            displayed: metrics[0].statistic,
            is_of_pairs: false,
            metrics,
            roles,
            cells,
            by_clients: None,
            of_subject: None,
            of_nodes: None,
        }
    }

    fn add_client_groups(
        &mut self,
        runs: &[&RunView],
        profiles: &[RunProfile],
        chosen: &[ChosenMetric],
        displayed: Statistic,
    ) {
        let members = self.grouping.rows.iter().flat_map(|row| &row.runs);
        for (cell, members) in self.cells.iter_mut().flatten().zip(members) {
            cell.clients = ClientGroups::from_repeats(&Vec::from_iter(
                members.iter().map(|run| &runs[*run].client_groups),
            ));
        }
        let groups = ClientGroups::common_groups(&Vec::from_iter(
            self.cells.iter().flatten().map(|cell| &cell.clients),
        ));
        if groups.is_empty() {
            return;
        }
        let chosen = metric_choice::for_client_groups(chosen, displayed, &groups);
        let by_clients =
            Comparison::build(self.grouping, runs, profiles, Measure::Cluster, &chosen, None);
        for (cells, of_groups) in self.cells.iter_mut().zip(&by_clients.cells) {
            let Some((baseline, others)) = cells.split_first_mut() else { continue };
            for (cell, of_groups) in others.iter_mut().zip(&of_groups[1..]) {
                let verdicts = VerdictsByClients {
                    of_all: &cell.judgement,
                    of_groups: &of_groups.judgement,
                    clients: Sides::new(&baseline.clients, &cell.clients),
                };
                cell.unblended = Some(verdicts.without_blended_medians());
            }
        }
        self.set_by_clients(by_clients);
    }

    fn set_by_clients(&mut self, by_clients: Comparison<'a>) {
        let cells = self.cells.iter_mut().flatten();
        for (cell, of_groups) in cells.zip(by_clients.cells.iter().flatten()) {
            for (metric, value) in by_clients.metrics.iter().zip(&of_groups.metrics) {
                metric.state_median_in(&mut cell.clients, value.typical);
            }
        }
        self.by_clients = Some(Box::new(by_clients));
    }

    /// Itself, and the lists of metrics that are tested apart from it.
    pub fn parts(&self) -> impl Iterator<Item = &Comparison<'a>> {
        let others = [&self.by_clients, &self.of_subject, &self.of_nodes];
        [self].into_iter().chain(others.into_iter().filter_map(Option::as_deref))
    }

    pub fn is_of_capacities(&self) -> bool {
        self.metrics.iter().any(|metric| metric.statistic == Statistic::Capacity)
    }

    /// One for each row.
    pub fn judgements_of(&self, group: usize) -> Vec<&Judgement> {
        self.cells.iter().map(|cells| cells[group].shown_judgement()).collect()
    }
}

fn list_profiles(runs: &[&RunView], measure: Measure) -> Vec<RunProfile> {
    runs.iter().map(|run| RunProfile::from_run(run, measure)).collect()
}

/// One for each cell that is no baseline, row by row.
fn compare_with_baselines(
    grouping: &Grouping,
    cells: &[Vec<ComparisonCell>],
    profiles: &[RunProfile],
    measure: Measure,
    chosen: &[ChosenMetric],
    noise: &NoiseOfRuns,
) -> Vec<Judgement> {
    let mut pairs = Vec::new();
    for (row, cells) in grouping.rows.iter().zip(cells) {
        for (group, cell) in row.runs.iter().zip(cells).skip(1) {
            let groups = Sides::new(&row.runs[0][..], group);
            let Sides { baseline, candidate } =
                groups.map(|group| group.iter().map(|run| &profiles[*run]));
            let cells = Sides::new(&cells[0], cell);
            let estimator = GroupEstimator { noise, groups, cells, candidate_count: 1 };
            pairs.push((Samples::new(baseline, candidate, measure), estimator));
        }
    }
    let pairs = Vec::from_iter(pairs.iter().map(|(samples, estimator)| (samples, estimator)));
    compare_together(&pairs, chosen, Policy::Report)
}

/// The values of each cell's repeats.
fn exact_values(cells: &[Vec<ComparisonCell>], metric: usize) -> Vec<&[f64]> {
    cells.iter().flatten().map(|cell| cell.metrics[metric].exact_values()).collect()
}

/// The figures of one group in one row.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct ComparisonCell {
    pub metrics: Vec<MetricValue>,
    /// Of the requests of all repeats. `None` without requests.
    pub error_share: Option<f64>,
    #[serde(rename = "errors_known", serialize_with = "serialize_is_exact")]
    pub errors: ErrorCount,
    /// For each operation and flow, the share of its ended requests or passes that failed.
    #[serde(skip)]
    pub failed_shares: BTreeMap<String, f64>,
    /// The runs in which most requests failed. They count only in `error_share`.
    pub failed_runs: usize,
    /// Whether the repeats differ far more in the first metric than those of other cells.
    #[serde(skip)]
    pub is_disturbed: bool,
    /// Empty for a baseline.
    #[serde(rename = "work_difference", serialize_with = "serialize_work")]
    pub judgement: Judgement,
    #[serde(skip)]
    pub clients: ClientGroups,
    /// `None` if the table has no groups of clients.
    #[serde(skip)]
    unblended: Option<Judgement>,
}

fn serialize_is_exact<S: serde::Serializer>(errors: &ErrorCount, to: S) -> Result<S::Ok, S::Error> {
    to.serialize_bool(errors.is_exact())
}

fn serialize_work<S: serde::Serializer>(judgement: &Judgement, to: S) -> Result<S::Ok, S::Error> {
    judgement.work.to_json().serialize(to)
}

/// A capacity search overloads the cluster on purpose.
fn has_load(runs: &[&RunView]) -> bool {
    runs.iter().any(|run| run.total.issued > 0 && run.file.capacity.is_none())
}

fn failed_shares(runs: &[&RunView]) -> BTreeMap<String, f64> {
    let mut counts = BTreeMap::<&String, (f64, f64)>::new();
    for row in runs.iter().flat_map(|run| &run.by_op) {
        let Some(Some(name)) = row.error_count().unless_unknown(&row.op) else { continue };
        let (failed, completed) = counts.entry(name).or_default();
        *failed += row.errors() as f64;
        *completed += row.successes() as f64;
    }
    for flow in runs.iter().flat_map(|run| &run.file.flows) {
        let (failed, completed) = counts.entry(&flow.name).or_default();
        *failed += flow.failed() as f64;
        *completed += flow.completed as f64;
    }
    let ended = counts.into_iter().filter(|(_, (failed, completed))| failed + completed > 0.0);
    ended.map(|(name, (failed, completed))| (name.clone(), failed / (failed + completed))).collect()
}

impl ComparisonCell {
    fn new(runs: &[&RunView], metrics: &[Metric], measure: Measure) -> ComparisonCell {
        let errors = runs.iter().map(|run| run.total.errors()).fold(0, u64::saturating_add);
        let successes = runs.iter().map(|run| run.total.successes()).fold(0, u64::saturating_add);
        ComparisonCell {
            metrics: metrics.iter().map(|metric| MetricValue::new(metric, runs, measure)).collect(),
            error_share: has_load(runs).then(|| error_share(errors, successes)),
            errors: ErrorCount::new(errors, runs.iter().find_map(|run| run.total.missing_failures)),
            failed_shares: failed_shares(runs),
            failed_runs: runs.iter().filter(|run| has_mostly_failed(run)).count(),
            is_disturbed: false,
            judgement: Judgement::default(),
            clients: ClientGroups::default(),
            unblended: None,
        }
    }

    /// `metrics` are those that the cell has values of.
    fn set_judgement(&mut self, judgement: Judgement, metrics: &[Metric]) {
        self.judgement = judgement;
        for (index, metric) in metrics.iter().enumerate() {
            let with_ratio = self.judged(metric).filter(|judged| !judged.estimate.is_lower_bound);
            self.metrics[index].change = with_ratio.map(ReportedChange::new);
        }
    }

    pub fn judged(&self, metric: &Metric) -> Option<&JudgedMetric> {
        let mut all = self.judgement.all().chain(self.unblended.iter().flat_map(Judgement::all));
        all.find(|judged| judged.estimate.metric == *metric)
    }

    /// What a headline may state. It has no median that hides a group of clients.
    pub fn shown_judgement(&self) -> &Judgement {
        self.unblended.as_ref().unwrap_or(&self.judgement)
    }
}

/// One metric of a group.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct MetricValue {
    /// The geometric mean.
    pub typical: Option<f64>,
    /// Of the repeats that have the metric, ascending.
    pub values: Vec<f64>,
    pub is_lower_bound: bool,
    #[serde(skip)]
    pub is_approximate: bool,
    #[serde(skip)]
    pub has_enough_samples: bool,
    /// Of the typical value. `None` unless all repeats have some.
    #[serde(skip)]
    pub bounds: Option<Bounds>,
    /// Whether there is no typical value because all repeats have 0.
    #[serde(skip)]
    pub is_rounded_to_zero: bool,
    /// Like `values`, with the tool's resolution in place of 0.
    #[serde(skip)]
    pub positive_values: Vec<f64>,
    pub change: Option<ReportedChange>,
    /// Without a typical value: that of the runs in which most requests failed. It is shown, but
    /// not judged.
    #[serde(skip)]
    pub of_failed_runs: Option<f64>,
}

impl MetricValue {
    fn new(metric: &Metric, runs: &[&RunView], measure: Measure) -> MetricValue {
        let found = Vec::from_iter(runs.iter().filter_map(|run| metric.value_in(run, measure)));
        let mut positive_values = Vec::from_iter(found.iter().map(|found| found.value));
        positive_values.sort_by(f64::total_cmp);
        let reported = found
            .iter()
            .map(|found| if found.limit == ValueLimit::AtMost { 0.0 } else { found.value });
        let mut values = Vec::from_iter(reported);
        values.sort_by(f64::total_cmp);
        let is_rounded_to_zero = values.last() == Some(&0.0);
        let of_failures =
            if found.is_empty() { values_of_failures(metric, runs, measure) } else { Vec::new() };
        let shown = if found.is_empty() { &of_failures } else { &found };
        let reliable = shown.iter().filter(|value| value.has_enough_samples).count();
        MetricValue {
            of_failed_runs: typical_of_failures(metric, &of_failures),
            typical: geometric_mean(&positive_values).filter(|_| !is_rounded_to_zero),
            values,
            positive_values,
            is_lower_bound: shown.iter().any(|found| found.limit == ValueLimit::AtLeast),
            is_approximate: shown.iter().any(|found| found.is_approximate),
            has_enough_samples: 2 * reliable > shown.len(),
            bounds: typical_bounds(&found),
            is_rounded_to_zero,
            change: None,
        }
    }

    fn limit(&self) -> ValueLimit {
        match self.values.first() {
            _ if self.is_lower_bound => ValueLimit::AtLeast,
            Some(0.0) => ValueLimit::AtMost,
            _ => ValueLimit::Exact,
        }
    }

    pub fn range(&self) -> Option<[f64; 2]> {
        Some([*self.values.first()?, *self.values.last()?])
    }

    fn exact_values(&self) -> &[f64] {
        if self.limit() == ValueLimit::Exact { &self.values } else { &[] }
    }
}

fn typical_bounds(found: &[RunValue]) -> Option<Bounds> {
    let each = found.iter().map(|found| found.bounds).collect::<Option<Vec<_>>>()?;
    let mean = |end: fn(&Bounds) -> f64| geometric_mean(&Vec::from_iter(each.iter().map(end)));
    Some(Bounds {
        low: mean(|it| it.low).unwrap_or(0.0),
        high: mean(|it| it.high).unwrap_or(f64::INFINITY),
    })
}

fn values_of_failures(metric: &Metric, runs: &[&RunView], measure: Measure) -> Vec<RunValue> {
    let reported = runs.iter().filter_map(|run| metric.reported_value_in(run, measure));
    reported.filter(|found| found.is_of_failures).collect()
}

fn typical_of_failures(metric: &Metric, found: &[RunValue]) -> Option<f64> {
    let values = Vec::from_iter(found.iter().map(|found| found.value));
    if values.is_empty() || values.iter().any(|value| *value != 0.0) {
        return geometric_mean(&values);
    }
    // A rate can be zero, but a latency of zero means that none was measured.
    if metric.is_latency() { None } else { Some(0.0) }
}

/// A verdict in the released fields.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct ReportedChange {
    pub ratio: f64,
    /// The 95 % confidence interval of this ratio alone, from the noise between repeats.
    pub interval: Option<[f64; 2]>,
    /// Corrected for all changes of the table.
    pub p: Option<f64>,
    pub significant: bool,
    pub comparable: bool,
}

impl ReportedChange {
    fn new(JudgedMetric { estimate, verdict }: &JudgedMetric) -> ReportedChange {
        let p = if let Basis::Repeats { p } = estimate.basis { Some(p) } else { None };
        ReportedChange {
            ratio: estimate.ratio,
            interval: p.and(estimate.interval),
            p,
            significant: p.is_some()
                && verdict.is_comparable()
                && verdict.certainty() == Certainty::BeyondNoise,
            comparable: verdict.is_comparable(),
        }
    }
}

impl Comparison<'_> {
    /// The rows in which a group has this finding's outcome in its metric.
    pub fn rows_with(&self, group: usize, finding: &JudgedMetric) -> Vec<usize> {
        let is_alike = |judged: &JudgedMetric| {
            judged.verdict.outcome() == finding.verdict.outcome()
                && judged.estimate.looks_better() == finding.estimate.looks_better()
        };
        let has_finding = |row: &usize| {
            self.cells[*row][group].judged(&finding.estimate.metric).is_some_and(is_alike)
        };
        (0..self.cells.len()).filter(has_finding).collect()
    }

    /// Whether “from N on” is proven: a change of the metric holds in these rows, which are all the
    /// higher ones, and the intervals of all lower rows exclude its first ratio.
    pub fn begins_at_first_row(&self, group: usize, metric: &Metric, rows: &[usize]) -> bool {
        let all = &self.grouping.rows;
        let Some(first) = rows.first().copied().filter(|first| *first > 0) else { return false };
        let Some(change) = self.cells[first][group].judged(metric) else { return false };
        let ratio = change.estimate.ratio;
        let excludes_change = |row: usize| {
            let lower = self.parts().find_map(|part| part.cells[row][group].judged(metric));
            let interval = lower.filter(|lower| lower.verdict.is_comparable());
            interval
                .and_then(|lower| lower.estimate.interval)
                .is_some_and(|[low, high]| if ratio > 1.0 { high < ratio } else { low > ratio })
        };
        first + rows.len() == all.len()
            && all.iter().all(|row| row.position.is_some() && row.facet.is_empty())
            && (0..first).all(excludes_change)
    }
}
