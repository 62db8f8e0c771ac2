//! Adds up the parts of a run, one after the other.

mod finish;

use fwit_plan::plan::Plan;
use fwit_plan::plan::serialization::to_plan_file;
use fwit_plan::plan::split::{
    PartIndex, PartKind, plan_for_part, split_plan, validate_native_split,
};
use fwit_quantities::units::Micros;
use fwit_run_file::browsers::BrowserResult;
use fwit_run_file::format::WindowDurations;
use fwit_run_file::latencies::EncodedHistogram;
use fwit_run_file::{RunFileError, timestamp};

use super::arrangement::Arrangement;
use super::browser_result::summarize_part;
use super::clients::MergedClients;
use super::error::MergeError;
use super::events::TimeRange;
use super::part::RunPart;
use super::slots::PartSlots;
use super::sums::RunSums;
use super::{events, seconds, validate};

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
    seconds: seconds::MergedSeconds,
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
    pub(super) fn for_native_parts(plan: &Plan, count: u32) -> Result<RunMerger, MergeError> {
        validate_native_split(plan, count)?;
        Ok(RunMerger::of_valid_split(plan, PartKind::Native, count))
    }

    fn of_valid_split(plan: &Plan, kind: PartKind, count: u32) -> RunMerger {
        let plan = plan.clone().with_generated_name_if_unnamed();
        RunMerger {
            parts: PartSlots::new(count),
            common: None,
            sums: RunSums::new(&to_plan_file(&plan), Arrangement::Concurrent),
            ended_us: i64::MIN,
            seconds: seconds::MergedSeconds::default(),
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

    pub(super) fn parts(&self) -> &PartSlots {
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
        let clients = self.share(index).share_of(self.plan.load.clients);
        if self.plan.cleanup {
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
        let planned = to_plan_file(&self.plan_of_part(index));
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
}
