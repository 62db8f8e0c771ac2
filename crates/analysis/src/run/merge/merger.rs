//! Adds up the parts of a run, one after the other.

use fwit_plan::plan::Plan;
use fwit_plan::plan::serialization::to_plan_file;
use fwit_plan::plan::split::{
    PartIndex, PartKind, plan_for_part, split_plan, validate_native_split,
};
use fwit_quantities::sample::Measure;
use fwit_quantities::units::Micros;
use fwit_run_file::browsers::BrowserResult;
use fwit_run_file::format::{
    NodeCountsRecord, OperationRecord, RunFile, TimeSeriesRecord, WindowDurations,
};
use fwit_run_file::histogram_codec::round_to_three_decimals;
use fwit_run_file::latencies::EncodedHistogram;
use fwit_run_file::parts::JoinedParts;
use fwit_run_file::workload::CleanupSkipReason;
use fwit_run_file::{RunFileError, timestamp};

use super::arrangement::Arrangement;
use super::clients::MergedClients;
use super::error::MergeError;
use super::events::TimeRange;
use super::part::RunPart;
use super::run_time::seconds_since;
use super::sums::RunSums;
use super::{evaluation, events, health, metadata, seconds, validate};
use crate::run::summary;
use crate::run::view::{LatencySummary, SubscriberResults, SubscriberStats};

/// Merges the parts of a run, keeping the sums of the parts added so far.
#[derive(Debug)]
pub struct RunMerger {
    plan: Plan,
    kind: PartKind,
    browsers: Vec<Option<BrowserResult>>,
    /// Properties that all parts must share with the first one.
    common: Option<validate::SharedPartProperties>,
    sums: RunSums,
    /// When each part began, µs since 1970, by the clock of the merging program.
    starts: Vec<Option<i64>>,
    ended_us: i64,
    seconds: seconds::MergedSeconds,
    clients: MergedClients,
    events: events::MergedEvents,
    subscribers: Vec<(u32, Vec<SubscriberStats>)>,
}

impl RunMerger {
    /// Prepares merging the run of a plan that was split between this number of browsers.
    pub fn new(plan: &Plan, browsers: u32) -> Result<RunMerger, MergeError> {
        split_plan(plan, browsers)?;
        Ok(RunMerger::of_valid_split(plan, PartKind::Browser, browsers))
    }

    /// Like [`RunMerger::new`], for the parts of `fwit run --part`.
    pub(super) fn for_native_parts(plan: &Plan, count: u32) -> Result<RunMerger, MergeError> {
        validate_native_split(plan, count)?;
        Ok(RunMerger::of_valid_split(plan, PartKind::Native, count))
    }

    fn of_valid_split(plan: &Plan, kind: PartKind, count: u32) -> RunMerger {
        let plan = plan.clone().with_generated_name_if_unnamed();
        RunMerger {
            browsers: vec![None; count as usize],
            common: None,
            sums: RunSums::new(&to_plan_file(&plan), Arrangement::Concurrent),
            starts: vec![None; count as usize],
            ended_us: i64::MIN,
            seconds: seconds::MergedSeconds::default(),
            clients: MergedClients::default(),
            events: events::MergedEvents::default(),
            subscribers: Vec::new(),
            kind,
            plan,
        }
    }

    fn share(&self, index: usize) -> PartIndex {
        PartIndex { index: index as u32, count: self.browsers.len() as u32 }
    }

    fn plan_of_part(&self, index: usize) -> Plan {
        match (self.kind, self.browsers.len()) {
            (PartKind::Browser, 1) => self.plan.clone(),
            _ => plan_for_part(&self.plan, self.kind, self.share(index)),
        }
    }

    /// The parts that were added, in their order.
    pub(super) fn added_parts(&self) -> impl Iterator<Item = (&BrowserResult, i64)> {
        let parts = self.browsers.iter().zip(&self.starts);
        parts.filter_map(|(result, start_us)| result.as_ref().zip(*start_us))
    }

    /// The indexes of the parts that were neither added nor reported as lost.
    pub(super) fn pending_parts(&self) -> Vec<u32> {
        let parts = (0..).zip(&self.browsers);
        parts.filter(|(_, result)| result.is_none()).map(|(index, _)| index).collect()
    }

    /// The index of a part that has not been added yet.
    fn pending_part_index(&self, part_number: u32) -> Result<usize, MergeError> {
        let parts = self.browsers.len() as u32;
        let unexpected = |reason| MergeError::UnexpectedPart {
            number: part_number.saturating_add(1),
            part_count: parts,
            reason,
        };
        match self.browsers.get(part_number as usize) {
            None => Err(unexpected("there is no such part")),
            Some(Some(_)) => Err(unexpected("it was there before")),
            Some(None) => Ok(part_number as usize),
        }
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
        let index = self.pending_part_index(part_number)?;
        let clients = self.share(index).share_of(self.plan.load.clients);
        if self.plan.cleanup {
            self.sums.cleanup.get_or_insert_default().skipped =
                Some(CleanupSkipReason::Interrupted);
        }
        self.browsers[index] = Some(BrowserResult {
            name: browser_name.into(),
            problem: Some(reason.into()),
            clients,
            ..BrowserResult::default()
        });
        Ok(())
    }

    /// Adds a part.
    ///
    /// # Errors
    /// If the part is damaged, or does not fit the plan or the earlier parts. Nothing has changed
    /// then: the part can be added again, or reported as lost.
    pub fn add_part(&mut self, part: RunPart) -> Result<(), MergeError> {
        let index = self.pending_part_index(part.number)?;
        let planned = to_plan_file(&self.plan_of_part(index));
        let common = validate::validate_part(&part, &planned, self.common.as_ref())?;
        let damaged = |error| MergeError::Damaged { browser: part.name.clone(), error };
        let broken = |index: &str, reason: &str| {
            damaged(RunFileError::Corrupt { location: index.into(), message: reason.into() })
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
        self.starts[index] = Some(start_us);
        let service = run.latency.iter().filter(|entry| entry.measure == Measure::Service);
        let service = summary::summarize_histogram(&EncodedHistogram::sum_histograms(
            service.map(|entry| &entry.hist),
        ));
        self.seconds.add_part(start_us, run);
        self.merge_validated_part(part, start_us, service);
        Ok(())
    }

    /// Checks that a part ran at the same time as the others.
    fn validate_start_time(&self, name: &str, start_us: i64) -> Result<(), MergeError> {
        let length = self.plan.load.total_duration();
        let is_too_far = |other: &i64| start_us.abs_diff(*other) > length.0;
        match self.starts.iter().flatten().find(|other| is_too_far(other)) {
            None => Ok(()),
            Some(other) => Err(MergeError::Mismatch {
                browser: name.into(),
                reason: format!(
                    "it began {} from another that takes {length} in all. Check that the clocks are synchronized",
                    Micros(start_us.abs_diff(*other))
                ),
            }),
        }
    }

    /// Adds the remaining data of a valid part.
    fn merge_validated_part(&mut self, part: RunPart, start_us: i64, service: LatencySummary) {
        let RunPart { number, name, clock, error: problem, mut run } = part;
        let WindowDurations { warmup_s, measured_s } = run.window;
        let end_us = start_us.saturating_add(((warmup_s + measured_s) * 1e6) as i64);
        self.ended_us = self.ended_us.max(end_us);
        self.events.add_part(number, TimeRange { from_us: start_us, until_us: end_us }, &mut run);
        let sum = |count_of: fn(&NodeCountsRecord) -> u64| {
            run.counts.iter().fold(0_u64, |sum, counts| sum.saturating_add(count_of(counts)))
        };
        let browser = BrowserResult {
            name,
            ended: Some(run.ended),
            problem,
            // Set when all parts have been added.
            started_s: 0.0,
            first_client: 0,
            clients: 0,
            clock_ahead_s: round_to_three_decimals(clock.ahead_s),
            clock_within_s: round_to_three_decimals(clock.uncertainty_s),
            measured_s,
            issued: sum(|c| c.counts.issued),
            completed: sum(NodeCountsRecord::successes_for_rate),
            errors: sum(|c| c.counts.errors()),
            in_flight: run.concurrency.effective,
            waiting: run.concurrency.waiting,
            service,
            time_sources: run.time_sources,
            ..BrowserResult::default()
        };
        let details = self.sums.add(number, start_us, run);
        self.clients.add_part(number, details.clients);
        self.subscribers.push((number, details.subscribers));
        self.browsers[number as usize] = Some(BrowserResult {
            environment: details.environment,
            health: details.health,
            ..browser
        });
    }

    /// The merged run, with this id.
    pub fn into_merged_run(self, id: &str) -> Result<RunFile, MergeError> {
        self.into_run(id, None)
    }

    pub(super) fn into_run(
        mut self,
        id: &str,
        joined: Option<JoinedParts>,
    ) -> Result<RunFile, MergeError> {
        if let Some(missing) = self.browsers.iter().position(Option::is_none) {
            return Err(MergeError::MissingPart(missing as u32 + 1));
        }
        let run_start_us = *self.starts.iter().flatten().min().ok_or(MergeError::NoResults)?;
        let planned = (0..self.browsers.len())
            .map(|index| self.share(index).share_of(self.plan.load.clients));
        let ranges = self.clients.client_number_ranges(planned);
        let mut browsers: Vec<BrowserResult> = self.browsers.into_iter().flatten().collect();
        for ((browser, start), range) in browsers.iter_mut().zip(&self.starts).zip(&ranges) {
            browser.started_s = start.map_or(0.0, |start| seconds_since(run_start_us, start));
            browser.first_client = range.first;
            browser.clients = range.count;
        }
        let unchecked = self.sums.findings.unverified_parts().clone();
        self.subscribers.sort_by_key(|(part, _)| *part);
        let names: Vec<String> = browsers.iter().map(|b| b.name.clone()).collect();
        let mut health = health::merge_browser_health(&browsers, self.kind);
        health.annotations = self.events.disturbances.take_disturbance_spans(run_start_us, &names);
        health::add_sync_and_verification_hints(
            &mut health,
            &browsers,
            self.kind,
            self.plan.verify.then_some(&unchecked),
        );
        let whole_run = TimeRange { from_us: run_start_us, until_us: self.ended_us };
        let operations = self.plan.cluster.protocol.operations().iter();
        let mut file = RunFile {
            id: id.into(),
            started_at: timestamp::format_rfc3339(run_start_us),
            finished_at: timestamp::format_rfc3339(self.ended_us),
            ended: metadata::merged_end_reason(&browsers),
            environment: metadata::common_environment(&browsers, self.kind),
            operations: operations
                .map(|o| OperationRecord { name: o.name.clone(), kind: o.kind })
                .collect(),
            series: TimeSeriesRecord {
                coarse: None,
                interval_s: 1,
                seconds: self.seconds.into_per_second_records(&self.plan.load),
            },
            clients: self.clients.into_renumbered(&ranges),
            subscribers: SubscriberResults {
                list: self.subscribers.into_iter().flat_map(|(_, list)| list).collect(),
                ..SubscriberResults::default()
            },
            health,
            leadership: self.events.leadership.take_leadership(whole_run),
            timeline: self.events.timeline.take_timeline(run_start_us),
            vitals: self.events.server_metrics.take_server_metrics(run_start_us),
            browsers,
            joined,
            ..RunFile::new(to_plan_file(&self.plan))
        };
        self.sums.write_to_run(&mut file, run_start_us, &ranges);
        evaluation::evaluate_merged_run(&self.plan, &mut file);
        Ok(file)
    }
}
