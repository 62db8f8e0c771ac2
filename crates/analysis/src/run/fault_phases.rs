//! The figures of a run before, during and after each of its faults. Figures of the whole run would
//! blend these phases.

use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::Measure;
use fwit_quantities::statistic::Statistic;
use fwit_run_file::flows::FlowResult;
use fwit_run_file::format::RunFile;
use fwit_run_file::percentiles::{Percentile, PercentileVisibility, percentile_visibility};
use fwit_run_file::timeline::TimelineEventKind;
use fwit_stats::bounds::Bounds;
use fwit_stats::sparse::SparseHistogram;
use serde::{Deserialize, Serialize};

use super::measured_seconds::{end_of_complete_seconds, first_measured_second, seconds_between};
use super::outages::{Outage, find_outages};
use super::passes::sum_passes;
use super::second_histograms::LatencyHistograms;
use super::selection::RunSelection;

/// Later faults are not listed.
const MAX_FAULTS: usize = 100;

/// A fault, or several that overlap. Its phases are whole seconds, and end at the next fault.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct FaultPhases {
    pub description: String,
    /// Since the start of the run, s.
    pub at_s: f64,
    pub before: Option<Phase>,
    /// Until the fault and its outages have ended.
    pub during: Phase,
    pub after: Option<Phase>,
    /// The longest one.
    pub outage: Option<Outage>,
}

/// Those that begin and end in the selected seconds. Empty for a selection of nodes, and if a fault was
/// not injected, because its apparent effect would be coincidence.
pub fn list_fault_phases(file: &RunFile, selection: &RunSelection) -> Vec<FaultPhases> {
    let has_faults = file.timeline.iter().any(|event| event.kind == TimelineEventKind::Fault);
    let has_failed = file.faults.iter().any(|fault| fault.failed > 0);
    let were_all_injected = has_faults && !has_failed;
    let has_whole_series = selection.nodes.is_empty() && !file.series.seconds.is_empty();
    if !(were_all_injected && has_whole_series) {
        return Vec::new();
    }
    let (selected_from_s, selected_to_s) = selection.seconds.unwrap_or((0, u32::MAX));
    let start_s = first_measured_second(file).max(selected_from_s);
    let end_s = end_of_complete_seconds(file).min(selected_to_s);
    let ops = selection.selected_operations(file);
    let phase = |from_s: u32, to_s: u32| {
        let mut phase = Phase::new(file, ops.as_deref(), from_s.max(start_s), to_s.min(end_s))?;
        // The run's errors include the requests that failed after its last whole second.
        if phase.to_s == end_s && selection.seconds.is_none() {
            phase.total.errors += Section::new(file, ops.as_deref(), end_s, u32::MAX).errors;
        }
        Some(phase)
    };
    let spans = list_fault_spans(file);
    let phases_of = |(index, span): (usize, &FaultSpan)| {
        let previous_end_s = index.checked_sub(1).map_or(start_s, |previous| spans[previous].to_s);
        let next_start_s = spans.get(index + 1).map_or(end_s, |next| next.from_s);
        Some(FaultPhases {
            description: span.description.clone(),
            at_s: span.at_s,
            during: phase(span.from_s, span.to_s)?,
            before: phase(previous_end_s, span.from_s),
            after: phase(span.to_s, next_start_s),
            outage: span.outages.iter().max_by_key(|outage| outage.duration()).cloned(),
        })
    };
    let is_selected =
        |span: &FaultSpan| span.from_s >= selected_from_s && span.to_s <= selected_to_s;
    let selected = spans.iter().enumerate().filter(|(_, span)| is_selected(span));
    selected.filter_map(phases_of).take(MAX_FAULTS).collect()
}

/// A phase is divided into this many sections, whose spread shows its noise. If two phases have the
/// same distribution, their sections are disjoint in 3 % of the runs.
const SECTIONS: u32 = 4;

/// A phase of a run, divided into sections so that a change can be told from noise.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Phase {
    pub from_s: u32,
    pub to_s: u32,
    pub total: Section,
    sections: Vec<Section>,
}

impl Phase {
    fn new(file: &RunFile, ops: Option<&[String]>, from_s: u32, to_s: u32) -> Option<Phase> {
        Phase::from_sections(from_s, to_s, &|from_s, to_s| Section::new(file, ops, from_s, to_s))
    }

    /// `None` if it has no second.
    pub(super) fn from_sections(
        from_s: u32,
        to_s: u32,
        section: &dyn Fn(u32, u32) -> Section,
    ) -> Option<Phase> {
        let length_s = to_s.checked_sub(from_s).filter(|length_s| *length_s > 0)?;
        let edge = |index: u32| {
            from_s + (u64::from(length_s) * u64::from(index) / u64::from(SECTIONS)) as u32
        };
        let count = if length_s >= SECTIONS { SECTIONS } else { 0 };
        let sections = (0..count).map(|index| section(edge(index), edge(index + 1)));
        Some(Phase { from_s, to_s, total: section(from_s, to_s), sections: sections.collect() })
    }

    /// Empty if the phase is too short.
    pub(crate) fn sections(&self) -> &[Section] {
        &self.sections
    }
}

/// The requests or passes that ended in some seconds.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Section {
    pub successes: u64,
    pub errors: u64,
    length_s: u32,
    /// In the order of [`LATENCIES`].
    latencies: [SectionLatency; 4],
}

impl Section {
    pub(super) fn new(file: &RunFile, ops: Option<&[String]>, from_s: u32, to_s: u32) -> Section {
        let seconds = seconds_between(file, from_s, to_s);
        let histograms = LatencyHistograms::from_seconds(file, seconds, ops);
        let latencies = LATENCIES.map(|(measure, kind)| {
            SectionLatency::new(&SparseHistogram::sum(histograms.parts(measure, kind).iter()))
        });
        let mut section = Section { successes: 0, errors: 0, length_s: to_s - from_s, latencies };
        for (name, stats) in seconds.iter().flat_map(|second| &second.ops) {
            if ops.is_none_or(|ops| ops.contains(name)) {
                section.successes += u64::from(stats.successes);
                section.errors += u64::from(stats.errors);
            }
        }
        section
    }

    /// The duration of the passes stands for every kind of latency.
    pub(super) fn from_passes(
        file: &RunFile,
        flow: &FlowResult,
        from_s: u32,
        to_s: u32,
    ) -> Section {
        let passes = sum_passes(flow, seconds_between(file, from_s, to_s));
        Section {
            successes: passes.completed(),
            errors: passes.failed(),
            length_s: to_s - from_s,
            latencies: [SectionLatency::new(&passes.durations); 4],
        }
    }

    /// Of successful requests, and of both kinds without a `kind`. `None` with too few samples, and
    /// unless it is the throughput or a percentile.
    pub(crate) fn value(
        &self,
        statistic: Statistic,
        measure: Measure,
        kind: Option<OperationKind>,
    ) -> Option<FigureValue> {
        if statistic == Statistic::Throughput {
            let length_s = f64::from(self.length_s);
            let (value, is_rough) = (self.successes as f64 / length_s, false);
            let bounds = Bounds::from_rate(self.successes, length_s);
            return Some(FigureValue { value, bounds, is_rough });
        }
        let percentile = Percentile::from_statistic(statistic)?;
        let latency =
            self.latencies[LATENCIES.iter().position(|known| *known == (measure, kind))?];
        let visibility = percentile_visibility(percentile.quantile(), latency.count);
        let is_rough = visibility == PercentileVisibility::Greyed;
        let (value, bounds) = (latency.at_us[percentile] as f64, latency.bounds_us[percentile]?);
        (visibility != PercentileVisibility::Hidden).then_some(FigureValue {
            value,
            bounds,
            is_rough,
        })
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
struct SectionLatency {
    count: u64,
    at_us: [u64; 5],
    bounds_us: [Option<Bounds>; 5],
}

impl SectionLatency {
    fn new(times: &SparseHistogram) -> SectionLatency {
        let at_us =
            Percentile::ALL.map(|p| times.value_at_quantile(p.quantile()).unwrap_or_default());
        let count = times.count();
        let bounds_us = Percentile::ALL
            .map(|p| Bounds::from_quantile(p.quantile(), count, |p| times.value_at_quantile(p)));
        SectionLatency { count, at_us, bounds_us }
    }
}

const LATENCIES: [(Measure, Option<OperationKind>); 4] = [
    (Measure::Cluster, None),
    (Measure::Cluster, Some(OperationKind::Read)),
    (Measure::Cluster, Some(OperationKind::Write)),
    (Measure::Response, None),
];

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct FigureValue {
    /// In the unit of its statistic.
    pub value: f64,
    pub bounds: Bounds,
    /// Whether it rests on few samples.
    pub is_rough: bool,
}

/// An outage belongs to a fault if it begins at most this long after the fault's end.
pub const MAX_FAULT_EFFECT_DELAY_S: f64 = 2.0;
/// Timers fire a little late, which must not add a second to a fault.
const TIMER_TOLERANCE_S: f64 = 0.05;

/// The seconds in which a fault or its outages lasted.
struct FaultSpan {
    description: String,
    at_s: f64,
    from_s: u32,
    to_s: u32,
    outages: Vec<Outage>,
}

/// In order, and without overlaps.
fn list_fault_spans(file: &RunFile) -> Vec<FaultSpan> {
    let outages = find_outages(file);
    let mut faults =
        Vec::from_iter(file.timeline.iter().filter(|event| event.kind == TimelineEventKind::Fault));
    faults.sort_by(|a, b| a.at_s.total_cmp(&b.at_s));
    let mut spans = Vec::<FaultSpan>::new();
    for fault in faults {
        let is_caused = |outage: &&Outage| {
            outage.until_s >= fault.at_s
                && outage.from_s <= fault.until_s + MAX_FAULT_EFFECT_DELAY_S
        };
        let own = Vec::from_iter(outages.iter().filter(is_caused).cloned());
        let from_s = own.iter().map(|outage| outage.from_s).fold(fault.at_s, f64::min);
        let until_s = own.iter().map(|outage| outage.until_s).fold(fault.until_s, f64::max);
        let from_s = (from_s + TIMER_TOLERANCE_S) as u32;
        let to_s = ((until_s - TIMER_TOLERANCE_S).ceil() as u32).max(from_s.saturating_add(1));
        match spans.last_mut().filter(|last| from_s < last.to_s) {
            Some(last) => {
                last.description += &format!(" and {}", fault.description);
                last.to_s = last.to_s.max(to_s);
                last.outages.extend(own);
            }
            None => {
                let description = fault.description.clone();
                spans.push(FaultSpan { description, at_s: fault.at_s, from_s, to_s, outages: own });
            }
        }
    }
    spans
}
