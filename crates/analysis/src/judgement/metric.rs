//! A figure that is compared.

use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::Micros;
use fwit_run_file::import_source::LATENCY_STEP_US;
use fwit_run_file::leadership::MIN_OUTAGE;
use fwit_stats::bounds::Bounds;
use serde::{Deserialize, Serialize};

use super::failures::{are_most_requests, has_mostly_failed};
use super::statistic::{BetterDirection, FaultFigure, Scope, Statistic, ValueLimit, ValueUnit};
use crate::run::client_groups::{ClientGroup, ClientGroups, Requests, Spread};
use crate::run::fault_phases::FaultPhases;
use crate::run::node_costs::{NodeCosts, NodeFigure};
use crate::run::view::{
    CapacityFinding, Measure, OperationKind, Percentile, PercentileVisibility, RunFile, RunView,
    StatsRow,
};

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Metric {
    /// `p50`, `write p50`, `throughput`.
    pub name: String,
    pub unit: ValueUnit,
    pub display_unit: DisplayUnit,
    pub statistic: Statistic,
    pub scope: Scope,
    /// `None` for all clients.
    pub clients: Option<ClientGroup>,
    /// The smallest ratio that matters, minus 1.
    pub margin: f64,
}

/// Whether they are the same figure. An experiment has its own names and margins for it.
impl PartialEq for Metric {
    fn eq(&self, other: &Metric) -> bool {
        self.statistic == other.statistic
            && self.scope == other.scope
            && self.clients == other.clients
            && (!self.is_known_by_name() || self.name == other.name)
    }
}

/// The unit in which the values of a metric are shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum DisplayUnit {
    Nanoseconds,
    Microseconds,
    Milliseconds,
    Seconds,
    PerSecond,
    Percent,
    Factor,
    None,
}

impl DisplayUnit {
    /// The one in which this time has one to three digits before the point.
    pub(crate) fn for_time(us: f64) -> DisplayUnit {
        match us {
            1e6.. => DisplayUnit::Seconds,
            1e3.. => DisplayUnit::Milliseconds,
            1.0.. => DisplayUnit::Microseconds,
            _ => DisplayUnit::Nanoseconds,
        }
    }

    /// From µs, from a share, or from a value that has this unit.
    pub fn convert(self, value: f64) -> f64 {
        match self {
            DisplayUnit::Nanoseconds => value * 1e3,
            DisplayUnit::Milliseconds => value / 1e3,
            DisplayUnit::Seconds => value / 1e6,
            DisplayUnit::Percent => value * 100.0,
            _ => value,
        }
    }

    pub fn label(self) -> &'static str {
        match self {
            DisplayUnit::Nanoseconds => "ns",
            DisplayUnit::Microseconds => "µs",
            DisplayUnit::Milliseconds => "ms",
            DisplayUnit::Seconds => "s",
            DisplayUnit::PerSecond => "/s",
            DisplayUnit::Percent => "%",
            DisplayUnit::Factor => "×",
            DisplayUnit::None => "",
        }
    }
}

impl Metric {
    /// With the default margin.
    pub fn new(statistic: Statistic, scope: Scope) -> Metric {
        let (name, unit) = (statistic.name(), statistic.unit());
        let name = match &scope {
            Scope::All => name,
            Scope::Kind(OperationKind::Read) => format!("read {name}"),
            Scope::Kind(_) => format!("write {name}"),
            Scope::Operation(op) => format!("“{op}” {name}"),
        };
        let display_unit = match (statistic, unit) {
            (Statistic::Fault(_), ValueUnit::Micros) => DisplayUnit::Seconds,
            (Statistic::Spread, _) => DisplayUnit::Factor,
            (_, ValueUnit::Micros) => DisplayUnit::Milliseconds,
            (_, ValueUnit::PerSecond) => DisplayUnit::PerSecond,
            (_, ValueUnit::Share) => DisplayUnit::Percent,
            (_, ValueUnit::Count) => DisplayUnit::None,
        };
        let margin = statistic.default_margin();
        Metric { name, unit, display_unit, statistic, scope, clients: None, margin }
    }

    /// Whether only its name says what it is, as for a number that a benchmark prints.
    pub fn is_known_by_name(&self) -> bool {
        matches!(self.statistic, Statistic::Failures | Statistic::Other(_) | Statistic::OfNodes(_))
    }

    /// The distinct metrics of these figures.
    pub(crate) fn list_for_nodes(figures: impl IntoIterator<Item = NodeFigure>) -> Vec<Metric> {
        let mut metrics = Vec::new();
        for NodeFigure { statistic, name, .. } in figures {
            let metric = Metric { name, ..Metric::new(Statistic::OfNodes(statistic), Scope::All) };
            if !metrics.contains(&metric) {
                metrics.push(metric);
            }
        }
        metrics
    }

    pub(crate) fn value_among(&self, figures: &[NodeFigure]) -> Option<f64> {
        let mut own =
            figures.iter().filter(|it| Statistic::OfNodes(it.statistic) == self.statistic);
        own.find(|it| it.name == self.name).map(|it| it.value)
    }

    pub fn spread() -> Metric {
        Metric::new(Statistic::Spread, Scope::All)
    }

    /// The same latency of only these clients.
    #[must_use]
    pub fn for_clients(&self, group: &ClientGroup) -> Metric {
        Metric {
            name: format!("{} on {}", self.name, group.place),
            clients: Some(group.clone()),
            ..self.clone()
        }
    }

    /// Whether it is a median of all clients, which says little if they fall into groups.
    pub fn is_median_of_all_clients(&self) -> bool {
        self.statistic == Statistic::Percentile(0.5) && self.clients.is_none()
    }

    /// Whether it is `whole` for a group of clients.
    pub fn is_part_of(&self, whole: &Metric) -> bool {
        self.clients.is_some() && self.statistic == whole.statistic && self.scope == whole.scope
    }

    /// Whether it is a group's median of reads, or of all requests if those are not split by kind.
    pub(super) fn is_of_spread(&self) -> bool {
        self.clients.is_some()
            && !self.is_tail()
            && matches!(self.scope, Scope::All | Scope::Kind(OperationKind::Read))
    }

    /// For the spread, or the percentile of a group.
    pub(crate) fn value_by_home(&self, clients: &ClientGroups) -> Option<RunValue> {
        let found = |value, has_enough_samples, is_approximate| RunValue {
            is_approximate,
            has_enough_samples,
            bounds: has_enough_samples.then_some(Bounds::exact(value)),
            ..RunValue::new(value, ValueLimit::Exact)
        };
        let Statistic::Percentile(quantile) = self.statistic else {
            let spread = Spread::find(clients.homes(), Requests::READS).ok()?;
            return Some(found(spread.ratio, spread.reliable_ratio().is_ok(), false));
        };
        let sample = clients.sample_of(self.clients.as_ref()?, self.scope.requests());
        let visibility = sample.visibility(quantile);
        if self.is_tail() && visibility == PercentileVisibility::Hidden {
            return None;
        }
        Some(found(
            sample.quantile_us(quantile)?,
            visibility == PercentileVisibility::Full,
            clients.is_approximate(quantile),
        ))
    }

    /// The margin as a log ratio.
    pub fn log_margin(&self) -> f64 {
        libm::log1p(self.margin)
    }

    pub fn is_latency(&self) -> bool {
        self.unit == ValueUnit::Micros && !self.is_duration_of_fault()
    }

    /// Such a time is given in seconds, and is longer or shorter.
    pub fn is_duration_of_fault(&self) -> bool {
        self.unit == ValueUnit::Micros && matches!(self.statistic, Statistic::Fault(_))
    }

    pub fn of_fault(figure: FaultFigure) -> Metric {
        Metric::new(Statistic::Fault(figure), Scope::All)
    }

    pub fn is_tail(&self) -> bool {
        matches!(self.statistic, Statistic::Percentile(p) if p > 0.5)
    }

    pub fn counts_failures(&self) -> bool {
        matches!(self.statistic, Statistic::Share(_) | Statistic::Failures)
    }

    /// Gives the groups the value that a table has, if this is the median of one of them.
    pub(crate) fn state_median_in(&self, groups: &mut ClientGroups, us: Option<f64>) {
        if let (Some(group), Some(us)) = (&self.clients, us)
            && self.statistic == Statistic::Percentile(0.5)
        {
            groups.state_median(group, self.scope.clone(), us);
        }
    }

    pub fn is_higher_better(&self) -> bool {
        self.statistic.better_direction() == BetterDirection::Higher
    }

    pub fn operation(&self) -> Option<&str> {
        self.scope.operation()
    }

    /// Always positive, so that it has a ratio.
    pub(super) fn value_in(&self, run: &RunView, measure: Measure) -> Option<RunValue> {
        /// The coarsest resolution of tools that don't state theirs.
        const WHOLE_MILLISECONDS_US: f64 = 1_000.0;
        let found = self.reported_value_in(run, measure).filter(|found| !found.is_of_failures)?;
        if found.value > 0.0 {
            return Some(found);
        }
        let resolution = match self.is_latency() {
            _ if matches!(self.statistic, Statistic::OfNodes(_)) => return None,
            _ if self.is_duration_of_fault() => MIN_OUTAGE.0 as f64,
            true => latency_step_us(&run.file).unwrap_or(WHOLE_MILLISECONDS_US),
            // Less than one request in the whole run.
            false => 1.0 / run.file.window.measured_s,
        };
        let has_resolution = resolution.is_finite() && resolution > 0.0;
        let bounds = found.bounds.map(|it| Bounds { low: 0.0, high: it.high.max(resolution) });
        let rounded = RunValue { value: resolution, limit: ValueLimit::AtMost, bounds, ..found };
        has_resolution.then_some(rounded)
    }

    pub(super) fn reported_value_in(&self, run: &RunView, measure: Measure) -> Option<RunValue> {
        let of_row = |row: &StatsRow| {
            let is_lower_bound = row.is_lower_bound(self.statistic, measure);
            let limit = if is_lower_bound { ValueLimit::AtLeast } else { ValueLimit::Exact };
            let found = RunValue::new(row.value(self.statistic, measure)?, limit);
            let has_enough_samples = row.has_enough_samples(self.statistic, measure);
            let bounds = match Percentile::from_statistic(self.statistic) {
                _ if has_enough_samples => found.bounds,
                Some(percentile) => {
                    let rough = run.rough_percentiles.bounds_us(&self.scope, measure, percentile);
                    rough.map(|it| if is_lower_bound { Bounds::at_least(it.low) } else { it })
                }
                None => None,
            };
            Some(RunValue {
                is_approximate: row.latency(measure).is_approximate,
                has_enough_samples,
                bounds,
                is_of_failures: has_mostly_failed(run)
                    || is_lower_bound && has_mostly_untimed_errors(run, &self.scope),
                ..found
            })
        };
        let found = match &self.scope {
            // Shares are compared as counts, in `work`.
            _ if self.counts_failures() => None,
            _ if self.statistic == Statistic::Capacity => capacity_of(run),
            _ if matches!(self.statistic, Statistic::OfNodes(_)) => self
                .value_among(&NodeCosts::figures_of_run(run))
                .map(|value| RunValue::new(value, ValueLimit::Exact)),
            _ if let Statistic::Fault(figure) = self.statistic => fault_value(run, figure),
            _ if self.statistic == Statistic::Spread || self.clients.is_some() => {
                self.value_by_home(&run.client_groups).filter(|_| !has_mostly_failed(run))
            }
            Scope::All => of_row(&run.total),
            Scope::Kind(kind) => of_row(&StatsRow {
                cluster: run.by_kind.iter().find(|(known, _)| known == kind)?.1,
                ..StatsRow::default()
            }),
            // Its figures can't be compared with those of a step that counts once.
            Scope::Operation(op) if run.file.counts_each_try_of(op) => None,
            Scope::Operation(op) => of_row(run.row(Some(op))?),
        };
        found.filter(|found| found.value.is_finite())
    }
}

pub(crate) struct RunValue {
    pub value: f64,
    pub limit: ValueLimit,
    pub is_approximate: bool,
    pub has_enough_samples: bool,
    /// Of the true value, as far as few samples or a limit leave it open. `None` if they are unknown.
    pub bounds: Option<Bounds>,
    /// Whether so many requests failed that it says nothing about speed.
    pub is_of_failures: bool,
}

impl RunValue {
    fn new(value: f64, limit: ValueLimit) -> RunValue {
        let bounds = match limit {
            ValueLimit::Exact => Bounds::exact(value),
            ValueLimit::AtLeast => Bounds::at_least(value),
            ValueLimit::AtMost => Bounds { low: 0.0, high: value },
        };
        RunValue {
            value,
            limit,
            is_approximate: false,
            has_enough_samples: true,
            bounds: Some(bounds),
            is_of_failures: false,
        }
    }
}

/// These errors may have come at once, so a few slow requests would decide the percentiles.
fn has_mostly_untimed_errors(run: &RunView, scope: &Scope) -> bool {
    let rows = match scope {
        Scope::All => vec![&run.total],
        Scope::Kind(kind) => {
            let of_kind = run.ops.iter().filter(|(_, other)| other == kind);
            of_kind.filter_map(|(op, _)| run.row(Some(op))).collect()
        }
        Scope::Operation(op) => Vec::from_iter(run.row(Some(op))),
    };
    let mut untimed = 0.0;
    let mut issued = 0.0;
    for row in rows {
        untimed += row.errors() as f64 - row.outcomes[RequestOutcome::Timeout.index()] as f64;
        issued += row.issued as f64;
    }
    are_most_requests(untimed / issued)
}

fn fault_value(run: &RunView, figure: FaultFigure) -> Option<RunValue> {
    let fault = main_fault(run)?;
    let value = match figure {
        FaultFigure::Outage => match fault.outage {
            Some(outage) if !outage.is_exact || outage.is_ongoing => {
                let found = RunValue::new(outage.duration().0 as f64, ValueLimit::AtLeast);
                return Some(RunValue { bounds: Some(outage.bounds_us()), ..found });
            }
            outage => outage.map_or(0.0, |outage| outage.duration().0 as f64),
        },
        FaultFigure::Election => {
            let elections = run.file.leadership.iter().flat_map(|history| history.elections());
            let changes = elections.filter(|it| it.to.as_ref().is_some_and(|to| *to != it.from));
            let mut ends_s = changes.map(|election| election.at_s + election.no_leader_s);
            let end_s = ends_s
                .find(|end_s| (fault.at_s..f64::from(fault.during.to_s + 1)).contains(end_s))?;
            Micros::from_secs(end_s - fault.at_s).0 as f64
        }
        FaultFigure::LongestWait => {
            let has_timeouts = run.total.outcome_count(RequestOutcome::Timeout) > 0;
            let timeout_us = if has_timeouts { run.file.plan.load.timeout_ms * 1e3 } else { 0.0 };
            timeout_us.max(run.total.cluster.max_us as f64)
        }
        FaultFigure::ThroughputAfter => {
            fault.after.as_ref()?.total.value(Statistic::Throughput, Measure::Cluster, None)?.value
        }
    };
    Some(RunValue::new(value, ValueLimit::Exact))
}

fn capacity_of(run: &RunView) -> Option<RunValue> {
    let capacity = run.file.capacity.as_ref()?;
    let limit = match capacity.found {
        CapacityFinding::Between => ValueLimit::Exact,
        CapacityFinding::AtLeast => ValueLimit::AtLeast,
        _ => return None,
    };
    Some(RunValue::new(capacity.per_s, limit))
}

pub(super) fn latency_step_us(file: &RunFile) -> Option<f64> {
    file.environment.get(LATENCY_STEP_US)?.parse().ok()
}

/// The fault with the longest outage, or else the first.
fn main_fault(run: &RunView) -> Option<&FaultPhases> {
    run.faults.iter().rev().max_by_key(|fault| fault.outage.map(|outage| outage.duration()))
}
