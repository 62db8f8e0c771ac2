//! Builds the merged run once all parts have been reported.

use fwit_plan::plan::serialization::to_plan_file;
use fwit_run_file::format::{OperationRecord, RunFile, TimeSeriesRecord};
use fwit_run_file::parts::JoinedParts;
use fwit_run_file::timestamp;

use super::RunMerger;
use crate::run::merge::error::MergeError;
use crate::run::merge::events::TimeRange;
use crate::run::merge::slots::PartResults;
use crate::run::merge::{evaluation, health, metadata};
use crate::run::view::SubscriberResults;

impl RunMerger {
    /// The merged run, with this id.
    pub fn into_merged_run(self, id: &str) -> Result<RunFile, MergeError> {
        self.into_run(id, None)
    }

    pub(in crate::run::merge) fn into_run(
        mut self,
        id: &str,
        joined: Option<JoinedParts>,
    ) -> Result<RunFile, MergeError> {
        if let Some(missing) = self.parts.pending().first() {
            return Err(MergeError::MissingPart(missing + 1));
        }
        let run_start_us = self.parts.starts_us().min().ok_or(MergeError::NoResults)?;
        let planned = (0..self.parts.count() as usize)
            .map(|index| self.share(index).share_of(self.plan.load.clients));
        let ranges = self.clients.client_number_ranges(planned);
        let PartResults { browsers, subscribers } = self.parts.into_results(run_start_us, &ranges);
        let unchecked = self.sums.findings().unverified_parts().clone();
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
            ..RunFile::new(to_plan_file(&self.plan))
        };
        self.sums.write_to_run(&mut file, run_start_us, &ranges);
        evaluation::evaluate_merged_run(&self.plan, &mut file);
        Ok(file)
    }
}
