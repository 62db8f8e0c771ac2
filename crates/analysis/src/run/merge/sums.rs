//! Adds up runs: the parts of several browsers, or the periods of an experiment's variant.

use std::collections::BTreeMap;

use fwit_plan::plan::serialization::PlanFile;
use fwit_run_file::faults::{FaultResult, merge_fault_results};
use fwit_run_file::flows::{FlowResult, merge_flow_results};
use fwit_run_file::format::{ClientRecord, RunFile, WindowDurations};
use fwit_run_file::health::GeneratorHealth;
use fwit_run_file::latencies::EncodedHistogram;
use fwit_run_file::measurements::Measurements;
use fwit_run_file::subscribers::SubscriberStats;
use fwit_run_file::traffic::TrafficCounts;
use fwit_run_file::workload::{CleanupResult, CleanupSkipReason, LoginResult};
use fwit_stats::histogram::{canonical_histogram, new_latency_histogram};
use hdrhistogram::Histogram;

use super::arrangement::Arrangement;
use super::clients::ClientRange;
use super::concurrency::ConcurrencySums;
use super::findings::MergedErrorsAndViolations;
use super::nodes::MergedNodes;
use crate::run::summary::summarize_histogram;

/// What describes one load generator or one period, and has no sum.
#[derive(Debug)]
pub(crate) struct PartDetails {
    pub clients: Vec<ClientRecord>,
    pub subscribers: Vec<SubscriberStats>,
    pub health: GeneratorHealth,
    pub environment: BTreeMap<String, String>,
}

#[derive(Debug)]
pub(crate) struct RunSums {
    arrangement: Arrangement,
    window: WindowDurations,
    measurements: Measurements,
    nodes: MergedNodes,
    findings: MergedErrorsAndViolations,
    statuses: BTreeMap<u16, u64>,
    traffic: TrafficCounts,
    published: u64,
    deliveries: Histogram<u64>,
    concurrency: ConcurrencySums,
    /// Of each run that has them: mean and p99, µs.
    client_delays_us: Vec<[u64; 2]>,
    faults: Vec<FaultResult>,
    longest_outage_us: Option<u64>,
    longest_outage_with_pauses_us: Option<u64>,
    flows: Vec<FlowResult>,
    login: Option<LoginResult>,
    cleanup: Option<CleanupResult>,
}

impl RunSums {
    pub(crate) fn new(plan: &PlanFile, arrangement: Arrangement) -> RunSums {
        RunSums {
            arrangement,
            window: WindowDurations::default(),
            measurements: Measurements::default(),
            nodes: MergedNodes::new(plan, arrangement),
            findings: MergedErrorsAndViolations::default(),
            statuses: BTreeMap::new(),
            traffic: TrafficCounts::default(),
            published: 0,
            deliveries: new_latency_histogram(),
            concurrency: ConcurrencySums::default(),
            client_delays_us: Vec::new(),
            faults: Vec::new(),
            longest_outage_us: None,
            longest_outage_with_pauses_us: None,
            flows: Vec::new(),
            login: None,
            cleanup: None,
        }
    }

    /// Adds the run with this number, which began at `start_us`.
    pub(crate) fn add(&mut self, number: u32, start_us: i64, mut run: RunFile) -> PartDetails {
        self.measurements.add_run(&run);
        self.nodes.add_part(number, &run);
        self.findings.add_part(number, start_us, &mut run);
        // Every field is named, so that a new one does not compile until it is merged.
        let RunFile {
            window,
            statuses,
            traffic,
            subscribers,
            deliveries,
            concurrency,
            faults,
            longest_outage_us,
            longest_outage_with_pauses_us,
            flows,
            login,
            cleanup,
            clients,
            health,
            environment,
            // Added above.
            time_sources: _,
            totals: _,
            warmup_totals: _,
            counts: _,
            latency: _,
            censored: _,
            parts: _,
            nodes: _,
            errors: _,
            slowest: _,
            verification: _,
            // These need a common time axis, which only `RunMerger` has.
            series: _,
            leadership: _,
            timeline: _,
            vitals: _,
            // The merged run has its own.
            format: _,
            version: _,
            id: _,
            name: _,
            labels: _,
            plan: _,
            operations: _,
            started_at: _,
            finished_at: _,
            ended: _,
            browsers: _,
            part_of: _,
            joined: _,
            // Evaluated again from the sums.
            checks: _,
            thresholds: _,
            // Capacity searches, imported runs and links are never merged.
            capacity: _,
            source: _,
            reported: _,
            left_out: _,
            shared_view: _,
            opened_from: _,
        } = run;
        self.window = WindowDurations {
            warmup_s: self.arrangement.combine_durations(self.window.warmup_s, window.warmup_s),
            measured_s: self
                .arrangement
                .combine_durations(self.window.measured_s, window.measured_s),
        };
        for (status, count) in statuses {
            let sum = self.statuses.entry(status).or_default();
            *sum = sum.saturating_add(count);
        }
        self.traffic.merge(traffic);
        self.published = self.published.saturating_add(subscribers.published);
        deliveries.unwrap_or_default().add_to(&mut self.deliveries);
        self.concurrency.add_part(&concurrency, window.measured_s);
        self.client_delays_us.extend(health.own_delay_us);
        merge_fault_results(&mut self.faults, &faults);
        self.longest_outage_us = self.longest_outage_us.max(longest_outage_us);
        self.longest_outage_with_pauses_us =
            self.longest_outage_with_pauses_us.max(longest_outage_with_pauses_us);
        merge_flow_results(&mut self.flows, flows);
        if let Some(login) = login {
            match self.arrangement {
                Arrangement::Concurrent => self.login.get_or_insert_default().merge(login),
                // Periods share their session, and each has the logins so far.
                Arrangement::Sequential => self.login = Some(login),
            }
        }
        if let Some(cleanup) = cleanup {
            self.cleanup.get_or_insert_default().merge(cleanup);
        }
        PartDetails { clients, subscribers: subscribers.list, health, environment }
    }

    /// For a part whose cleanup has no result.
    pub(super) fn mark_cleanup_interrupted(&mut self) {
        self.cleanup.get_or_insert_default().skipped = Some(CleanupSkipReason::Interrupted);
    }

    pub(super) fn findings(&self) -> &MergedErrorsAndViolations {
        &self.findings
    }

    /// Replaces the fields of `merged` that have sums. Times count from `start_us`. `client_ranges`
    /// has one entry per part, or none if the clients keep their numbers.
    pub(crate) fn write_to_run(
        mut self,
        merged: &mut RunFile,
        start_us: i64,
        client_ranges: &[ClientRange],
    ) {
        let measured_s = self.window.measured_s;
        merged.window = self.window;
        self.measurements.to_canonical().write_to_run(merged);
        merged.nodes = self.nodes.into_node_records(measured_s);
        merged.slowest = self.findings.take_slowest_requests(start_us, client_ranges);
        (merged.errors, merged.verification) =
            self.findings.into_errors_and_verification(start_us, client_ranges);
        merged.statuses = self.statuses;
        merged.traffic = self.traffic;
        merged.subscribers.published = self.published;
        merged.subscribers.delivery = summarize_histogram(&self.deliveries);
        merged.deliveries = (!self.deliveries.is_empty())
            .then(|| EncodedHistogram::from_histogram(&canonical_histogram(&self.deliveries)));
        merged.concurrency = self.concurrency.into_concurrency(&merged.plan, measured_s);
        merged.health.own_delay_us = mean_delays_us(&self.client_delays_us);
        merged.faults = self.faults;
        merged.longest_outage_us = self.longest_outage_us;
        merged.longest_outage_with_pauses_us = self.longest_outage_with_pauses_us;
        merged.flows = self.flows;
        merged.login = self.login;
        merged.cleanup = self.cleanup;
    }
}

fn mean_delays_us(delays_us: &[[u64; 2]]) -> Option<[u64; 2]> {
    let mean = |index: usize| {
        let sum = delays_us.iter().map(|delay| delay[index]).fold(0, u64::saturating_add);
        sum.checked_div(delays_us.len() as u64)
    };
    Some([mean(0)?, mean(1)?])
}
