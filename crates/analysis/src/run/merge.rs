//! Merges the runs of several browsers or processes, each of which ran one part of a plan. The result is the
//! same as if a single recorder had recorded all requests.
//!
//! [`RunMerger`] adds one part at a time to its sums. Only the clients and the per-browser data
//! take more memory with more browsers. The parts are those of [`fwit_plan::plan::split`]. The
//! caller provides the offset of each browser's clock.
//!
//! The periods of an experiment are added up by the same `RunSums`.
//!
//! Invariants:
//! - The order of the parts does not matter.
//! - `issued` is always the sum of the outcomes.
//! - A rejected part changes nothing.
//!
//! The tests are in crates/runner/tests/merge/.

mod events;
mod findings;
mod join;
mod sums;
mod time_range;
mod validate;
mod write_gaps;

use std::collections::BTreeMap;

use fwit_plan::plan::Plan;
use fwit_plan::plan::serialization::to_result_plan_file;
use fwit_plan::plan::split::{
    PartIndex, PartKind, PlanSplitError, plan_for_part, split_plan, validate_native_split,
};
use fwit_quantities::sample::Measure;
use fwit_quantities::statistic::Statistic;
use fwit_quantities::units::Micros;
use fwit_run_file::browsers::BrowserResult;
use fwit_run_file::format::{
    ClientRecord, NodeCountsRecord, NodeRecord, OperationRecord, RunFile, TimeSeriesRecord,
    WindowDurations,
};
use fwit_run_file::histogram_codec::round_to_three_decimals;
use fwit_run_file::latencies::EncodedHistogram;
use fwit_run_file::parts::JoinedParts;
use fwit_run_file::warning::WarningKind;
use fwit_run_file::{RunFileError, timestamp};

use self::time_range::TimeRange;
use super::view::{SubscriberResults, SubscriberStats};
use super::{summary, threshold, warmup_check};
use crate::checks;

pub use self::join::PartJoiner;
pub(crate) use self::sums::RunSums;

/// Merges the parts of a run, keeping the sums of the parts added so far.
#[derive(Debug)]
pub struct RunMerger {
    plan: Plan,
    kind: PartKind,
    parts: PartSlots,
    /// Properties that all parts must share with the first one.
    common: Option<validate::SharedPartProperties>,
    sums: RunSums,
    /// When the last part ended, µs since 1970, by the clock of the merging program.
    ended_us: i64,
    seconds: sums::MergedSeconds,
    clients: MergedClients,
    events: events::MergedEvents,
}

impl RunMerger {
    /// Prepares merging the run of a plan that was split between this number of browsers.
    pub fn new(plan: &Plan, browsers: u32) -> Result<RunMerger, MergeError> {
        split_plan(plan, browsers)?;
        Ok(RunMerger::of_valid_split(plan, PartKind::Browser, browsers))
    }

    /// Like [`RunMerger::new`], for the parts of `fwit run --part`.
    fn for_native_parts(plan: &Plan, count: u32) -> Result<RunMerger, MergeError> {
        validate_native_split(plan, count)?;
        Ok(RunMerger::of_valid_split(plan, PartKind::Native, count))
    }

    fn of_valid_split(plan: &Plan, kind: PartKind, count: u32) -> RunMerger {
        let plan = plan.clone().with_generated_name_if_unnamed();
        RunMerger {
            parts: PartSlots::new(count),
            common: None,
            sums: RunSums::new(&to_result_plan_file(&plan), Arrangement::Concurrent),
            ended_us: i64::MIN,
            seconds: sums::MergedSeconds::default(),
            clients: MergedClients::default(),
            events: events::MergedEvents::default(),
            kind,
            plan,
        }
    }

    fn share(&self, index: usize) -> PartIndex {
        PartIndex { index: index as u32, count: self.parts.count() }
    }

    fn plan_of_part(&self, index: usize) -> Plan {
        match (self.kind, self.parts.count()) {
            (PartKind::Browser, 1) => self.plan.clone(),
            _ => plan_for_part(&self.plan, self.kind, self.share(index)),
        }
    }

    fn parts(&self) -> &PartSlots {
        &self.parts
    }

    /// Reports that a part has no result, and why.
    ///
    /// # Errors
    /// If there is no such part, or it was already added.
    pub fn mark_part_lost(
        &mut self,
        part_number: u32,
        browser_name: &str,
        reason: &str,
    ) -> Result<(), MergeError> {
        let index = self.parts.pending_index(part_number)?;
        let clients = self.share(index).clients_of(&self.plan).len() as u32;
        if self.plan.has_cleanup() {
            self.sums.mark_cleanup_interrupted();
        }
        let result = BrowserResult {
            name: browser_name.into(),
            problem: Some(reason.into()),
            clients,
            ..BrowserResult::default()
        };
        self.parts.set_lost(index, result);
        Ok(())
    }

    /// Adds a part.
    ///
    /// # Errors
    /// If the part is damaged, or does not fit the plan or the earlier parts. Nothing has changed
    /// then: the part can be added again, or reported as lost.
    pub fn add_part(&mut self, part: RunPart) -> Result<(), MergeError> {
        let index = self.parts.pending_index(part.number)?;
        let planned = to_result_plan_file(&self.plan_of_part(index));
        let common = validate::validate_part(&part, &planned, self.common.as_ref())?;
        let damaged = |error| MergeError::Damaged { browser: part.name.clone(), error };
        let broken = |location: &str, reason: &str| {
            damaged(RunFileError::Corrupt { location: location.into(), message: reason.into() })
        };
        let run = &part.run;
        let started = timestamp::parse_rfc3339_to_epoch_us(&run.started_at);
        let started = started.ok_or_else(|| broken("started_at", "it is not a valid time"))?;
        let ahead_us = (part.clock.ahead_s * 1e6) as i64;
        let start_us = started.saturating_sub(ahead_us);
        self.validate_start_time(&part.name, start_us)?;
        let deliveries = run.deliveries.as_ref().map_or(0, EncodedHistogram::count);
        if deliveries != run.subscribers.delivery.count {
            return Err(broken("deliveries", "they are not as many as the subscribers received"));
        }
        // From here on, nothing can fail.
        self.common = Some(common);
        self.merge_validated_part(index, part, start_us);
        Ok(())
    }

    /// Checks that a part ran at the same time as the others.
    fn validate_start_time(&self, name: &str, start_us: i64) -> Result<(), MergeError> {
        let length = self.plan.load.total_duration();
        match self.parts.starts_us().find(|other| start_us.abs_diff(*other) > length.0) {
            None => Ok(()),
            Some(other) => Err(MergeError::Mismatch {
                browser: name.into(),
                reason: format!(
                    "it began {} from another that takes {length} in all. Check that the clocks are synchronized",
                    Micros(start_us.abs_diff(other))
                ),
            }),
        }
    }

    fn merge_validated_part(&mut self, index: usize, part: RunPart, start_us: i64) {
        let result = summarize_part(&part);
        let RunPart { number, mut run, .. } = part;
        self.seconds.add_part(start_us, &run);
        let WindowDurations { warmup_s, measured_s } = run.window;
        let end_us = start_us.saturating_add(((warmup_s + measured_s) * 1e6) as i64);
        self.ended_us = self.ended_us.max(end_us);
        self.events.add_part(number, TimeRange { from_us: start_us, until_us: end_us }, &mut run);
        let details = self.sums.add(number, start_us, run);
        self.clients.add_part(number, details.clients);
        let result =
            BrowserResult { environment: details.environment, health: details.health, ..result };
        self.parts.set_added(index, result, start_us, details.subscribers);
    }

    /// The merged run, with this id.
    pub fn into_merged_run(self, id: &str) -> Result<RunFile, MergeError> {
        self.into_run(id, None)
    }

    fn into_run(mut self, id: &str, joined: Option<JoinedParts>) -> Result<RunFile, MergeError> {
        if let Some(missing) = self.parts.pending().first() {
            return Err(MergeError::MissingPart(missing + 1));
        }
        let run_start_us = self.parts.starts_us().min().ok_or(MergeError::NoResults)?;
        let planned = (0..self.parts.count() as usize)
            .map(|index| self.share(index).clients_of(&self.plan).len() as u32);
        let ranges = self.clients.client_number_ranges(planned);
        let PartResults { browsers, subscribers } = self.parts.into_results(run_start_us, &ranges);
        let unchecked = self.sums.findings().unverified_parts().clone();
        let names: Vec<String> = browsers.iter().map(|b| b.name.clone()).collect();
        let mut health = sums::merge_browser_health(&browsers, self.kind);
        health.annotations = self.events.disturbances.take_disturbance_spans(run_start_us, &names);
        sums::add_sync_and_verification_hints(
            &mut health,
            &browsers,
            self.kind,
            self.plan.switches.verify.then_some(&unchecked),
        );
        let whole_run = TimeRange { from_us: run_start_us, until_us: self.ended_us };
        let operations = self.plan.cluster.protocol.operations().iter();
        let mut file = RunFile {
            id: id.into(),
            started_at: timestamp::format_rfc3339(run_start_us),
            finished_at: timestamp::format_rfc3339(self.ended_us),
            ended: sums::merged_end_reason(&browsers),
            environment: sums::common_environment(&browsers, self.kind),
            operations: operations.map(|o| OperationRecord::new(o.name.clone(), o.kind)).collect(),
            series: TimeSeriesRecord {
                coarse: None,
                interval_s: 1,
                seconds: self.seconds.into_per_second_records(&self.plan.load),
            },
            clients: self.clients.into_renumbered(&ranges),
            subscribers: SubscriberResults { list: subscribers, ..SubscriberResults::default() },
            health,
            leadership: self.events.leadership.take_leadership(whole_run),
            timeline: self.events.timeline.take_timeline(run_start_us),
            vitals: self.events.server_metrics.take_server_metrics(run_start_us),
            browsers,
            joined,
            ..RunFile::new(to_result_plan_file(&self.plan))
        };
        self.sums.write_to_run(&mut file, run_start_us, &ranges);
        evaluate_merged_run(&self.plan, &mut file);
        Ok(file)
    }
}

#[derive(Debug)]
struct ReportedPart {
    result: BrowserResult,
    /// When it began, µs since 1970, by the clock of the merging program. `None` if it was lost.
    start_us: Option<i64>,
    subscribers: Vec<SubscriberStats>,
}

/// One slot per part, in the order of the parts. A slot is filled once, at an index from
/// [`PartSlots::pending_index`].
#[derive(Debug)]
struct PartSlots(Vec<Option<ReportedPart>>);

/// Both lists are in the order of the parts.
#[derive(Default)]
struct PartResults {
    browsers: Vec<BrowserResult>,
    subscribers: Vec<SubscriberStats>,
}

impl PartSlots {
    fn new(count: u32) -> PartSlots {
        PartSlots((0..count).map(|_| None).collect())
    }

    fn count(&self) -> u32 {
        self.0.len() as u32
    }

    /// The parts that were added, each with its start.
    fn added(&self) -> impl Iterator<Item = (&BrowserResult, i64)> {
        self.0.iter().flatten().filter_map(|part| Some((&part.result, part.start_us?)))
    }

    fn starts_us(&self) -> impl Iterator<Item = i64> {
        self.added().map(|(_, start_us)| start_us)
    }

    /// The indexes of the parts that were neither added nor reported as lost.
    fn pending(&self) -> Vec<u32> {
        (0..).zip(&self.0).filter(|(_, slot)| slot.is_none()).map(|(index, _)| index).collect()
    }

    /// The index of a part that has not been reported yet.
    fn pending_index(&self, part_number: u32) -> Result<usize, MergeError> {
        let unexpected = |reason| MergeError::UnexpectedPart {
            number: part_number.saturating_add(1),
            part_count: self.count(),
            reason,
        };
        match self.0.get(part_number as usize) {
            None => Err(unexpected("there is no such part")),
            Some(Some(_)) => Err(unexpected("it was there before")),
            Some(None) => Ok(part_number as usize),
        }
    }

    fn set_lost(&mut self, index: usize, result: BrowserResult) {
        self.0[index] = Some(ReportedPart { result, start_us: None, subscribers: Vec::new() });
    }

    fn set_added(
        &mut self,
        index: usize,
        result: BrowserResult,
        start_us: i64,
        subscribers: Vec<SubscriberStats>,
    ) {
        self.0[index] = Some(ReportedPart { result, start_us: Some(start_us), subscribers });
    }

    /// No part may be pending. `ranges` has one entry per part.
    fn into_results(self, run_start_us: i64, ranges: &[ClientRange]) -> PartResults {
        let mut results = PartResults::default();
        for (part, range) in self.0.into_iter().flatten().zip(ranges) {
            results.browsers.push(BrowserResult {
                started_s: part.start_us.map_or(0.0, |start| seconds_since(run_start_us, start)),
                first_client: range.first,
                clients: range.count,
                ..part.result
            });
            results.subscribers.extend(part.subscribers);
        }
        results
    }
}

/// Why parts can't be merged.
#[derive(Clone, Debug, PartialEq, thiserror::Error)]
pub enum MergeError {
    /// The plan can't be split into this number of parts.
    #[error(transparent)]
    Split(#[from] PlanSplitError),
    /// There is no such part, or it was already added.
    #[error("Part {number} of {part_count} is not wanted: {reason}.")]
    UnexpectedPart {
        /// Its number, from 1.
        number: u32,
        /// Number of parts.
        part_count: u32,
        /// `it was there before`, `there is no such part`.
        reason: &'static str,
    },
    /// The part does not belong to this run: plan, build, nodes or time differ.
    #[error("{browser} did not take part in this run: {reason}.")]
    Mismatch {
        /// The browser's name.
        browser: String,
        /// What differs, with both values.
        reason: String,
    },
    /// The part's file is damaged.
    #[error("What {browser} wrote can't be used. {error}")]
    Damaged {
        /// The browser's name.
        browser: String,
        /// What is wrong with it.
        error: RunFileError,
    },
    /// A part was neither added nor reported as lost.
    #[error("Part {0} is missing: add its run, or say that it is lost.")]
    MissingPart(u32),
    /// All parts are lost.
    #[error("No part of the run has a result.")]
    NoResults,
}

/// Prefix of a client's name, before its number.
const CLIENT_NAME_PREFIX: &str = "entity-";
/// A name's number may exceed the count of its part's clients by less than this. That keeps the
/// numbers of a damaged file from overflowing.
const MAX_NUMBER_GAP: u32 = 10_000;

/// The numbers of a part's clients in the merged run.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ClientRange {
    first: u32,
    count: u32,
}

/// Converts the number of a part's client to its number in the merged run. A part without a range
/// keeps its numbers.
fn merged_client_number(ranges: &[ClientRange], part: u32, number: u32) -> u32 {
    ranges.get(part as usize).map_or(0, |range| range.first).saturating_add(number)
}

/// The clients of each part, with their numbers in that part.
#[derive(Debug, Default)]
struct MergedClients {
    by_part: BTreeMap<u32, Vec<(u32, ClientRecord)>>,
}

impl MergedClients {
    fn add_part(&mut self, part: u32, list: Vec<ClientRecord>) {
        let number_limit = list.len() as u32 + MAX_NUMBER_GAP;
        let with_number = |(index, client): (u32, ClientRecord)| {
            let parsed = client.name.strip_prefix(CLIENT_NAME_PREFIX).and_then(|n| n.parse().ok());
            (parsed.filter(|n| *n < number_limit).unwrap_or(index), client)
        };
        self.by_part.insert(part, (0..).zip(list).map(with_number).collect());
    }

    /// One for each part. It includes the clients that the user added during the run.
    fn client_number_ranges(&self, planned_counts: impl Iterator<Item = u32>) -> Vec<ClientRange> {
        let mut ranges = Vec::new();
        let mut first = 0;
        for (part, planned) in (0_u32..).zip(planned_counts) {
            let clients = self.by_part.get(&part).into_iter().flatten();
            let count = clients.map(|(number, _)| number + 1).fold(planned, u32::max);
            ranges.push(ClientRange { first, count });
            first += count;
        }
        ranges
    }

    /// All clients, with their new numbers from these ranges.
    fn into_renumbered(self, ranges: &[ClientRange]) -> Vec<ClientRecord> {
        let mut all = Vec::new();
        for (part, list) in self.by_part {
            for (number, client) in list {
                let number = merged_client_number(ranges, part, number);
                all.push(ClientRecord { name: format!("{CLIENT_NAME_PREFIX}{number}"), ..client });
            }
        }
        all
    }
}

/// Converts a time to µs since the run's start.
fn micros_since(run_start_us: i64, at_us: i64) -> u64 {
    u64::try_from(at_us.saturating_sub(run_start_us)).unwrap_or_default()
}

/// Converts a time to s since the run's start.
fn seconds_since(run_start_us: i64, at_us: i64) -> f64 {
    round_to_three_decimals(micros_since(run_start_us, at_us) as f64 / 1e6)
}

/// When the merged runs took place.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Arrangement {
    Concurrent,
    Sequential,
}

impl Arrangement {
    fn combine_durations(self, a_s: f64, b_s: f64) -> f64 {
        match self {
            Arrangement::Concurrent => a_s.max(b_s),
            Arrangement::Sequential => a_s + b_s,
        }
    }
}

/// One browser's run of its part of the plan.
#[derive(Clone, Debug)]
pub struct RunPart {
    /// Index of the part in [`fwit_plan::plan::split::PlanSplit::parts`].
    pub number: u32,
    /// Name of the browser: `browser 3`, with its host if there are several.
    pub name: String,
    /// Offset of its clock from the clock of the merging program.
    pub clock: ClockOffset,
    /// What went wrong with the browser, as text. Its part is used as far as it got.
    pub error: Option<String>,
    /// Its run. An interrupted run has to be recovered first, with
    /// [`super::recovery::recover_run`].
    pub run: RunFile,
}

/// The offset of a browser's clock.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct ClockOffset {
    /// How far it is ahead, s; negative if it is behind.
    pub ahead_s: f64,
    /// Uncertainty of `ahead_s`, ± s. If the browser's clock was queried, this is half a round
    /// trip.
    pub uncertainty_s: f64,
}

/// Its start and its clients are left at 0, because they depend on the other parts. Its health and
/// its environment are left for the caller to move in.
fn summarize_part(part: &RunPart) -> BrowserResult {
    let RunPart { name, clock, error, run, .. } = part;
    let sum = |count_of: fn(&NodeCountsRecord) -> u64| {
        run.counts.iter().fold(0_u64, |sum, counts| sum.saturating_add(count_of(counts)))
    };
    let service = run.latency.iter().filter(|entry| entry.measure == Measure::Service);
    let service = EncodedHistogram::sum_histograms(service.map(|entry| &entry.hist));
    BrowserResult {
        name: name.clone(),
        ended: Some(run.ended),
        problem: error.clone(),
        clock_ahead_s: round_to_three_decimals(clock.ahead_s),
        clock_within_s: round_to_three_decimals(clock.uncertainty_s),
        measured_s: run.window.measured_s,
        issued: sum(|c| c.counts.issued),
        completed: sum(NodeCountsRecord::successes_for_rate),
        errors: sum(|c| c.counts.errors()),
        in_flight: run.concurrency.effective,
        waiting: run.concurrency.waiting,
        service: summary::summarize_histogram(&service),
        time_sources: run.time_sources,
        ..BrowserResult::default()
    }
}

/// Evaluates what depends on the merged data: thresholds, checks, and whether the warm-up was long
/// enough.
fn evaluate_merged_run(plan: &Plan, file: &mut RunFile) {
    let view = summary::build_run_view(file);
    file.thresholds =
        plan.thresholds.iter().map(|t| threshold::evaluate_threshold(t, (&view).into())).collect();
    if file.joined.as_ref().is_some_and(|joined| !joined.problems.is_empty()) {
        for (result, threshold) in file.thresholds.iter_mut().zip(&plan.thresholds) {
            // Another load than the planned one proves no pass, and may explain a rate.
            if result.pass == Some(true) || threshold.statistic == Statistic::Throughput {
                result.pass = None;
                result.value_text += ", but the parts are not the planned load";
            }
        }
    }
    file.checks = checks::planned_checks(plan);
    file.checks = checks::evaluate_checks(file);
    let sum =
        |count_of: fn(&NodeRecord) -> u64| file.nodes.iter().map(count_of).sum::<u64>().to_string();
    file.health.facts = vec![
        ("new connections in the measured window".into(), sum(|node| node.new_connections)),
        ("redirected requests".into(), view.total.redirected.to_string()),
    ];
    if plan.load.stages.is_empty() {
        let end_s = file.window.warmup_s + file.window.measured_s;
        let whole = view.seconds.iter().filter(|s| f64::from(s.t_s) + 1.0 <= end_s + 1e-6).cloned();
        if let Some(hint) =
            warmup_check::short_warmup_hint(&Vec::from_iter(whole), file.window.warmup_s)
        {
            file.health.add_hint(WarningKind::NotSettled, hint);
        }
    }
}

/// Converts a value to whole thousandths. Sums of whole numbers do not depend on their order.
fn to_thousandths(value: f64) -> u64 {
    (value * 1e3).round() as u64
}

/// Converts a sum in millionths, over the parts' windows, to a mean over the whole window.
fn time_weighted_mean(sum_millionths: u64, measured_s: f64) -> f64 {
    if measured_s > 0.0 {
        round_to_three_decimals(sum_millionths as f64 / 1e6 / measured_s)
    } else {
        0.0
    }
}
