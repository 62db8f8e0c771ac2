//! Adds up runs: the parts of several browsers, or the periods of an experiment's variant.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use fwit_plan::plan::LoadConfig;
use fwit_plan::plan::serialization::PlanFile;
use fwit_plan::plan::split::PartKind;
use fwit_quantities::sample::HttpVersion;
use fwit_quantities::units::{Micros, capitalize};
use fwit_run_file::browsers::BrowserResult;
use fwit_run_file::faults::{FaultResult, merge_fault_results};
use fwit_run_file::flows::{FlowResult, merge_flow_results};
use fwit_run_file::format::{
    ClientRecord, ConcurrencyStats, EstimatedValues, FlowSecondStats, HomeRecord, NodeRecord,
    NodeSecondStats, OperationSecondStats, PerSecondRecord, RunFile, WindowDurations,
};
use fwit_run_file::health::{GeneratorHealth, HealthVerdict};
use fwit_run_file::histogram_codec::round_to_three_decimals;
use fwit_run_file::latencies::EncodedHistogram;
use fwit_run_file::latency_breakdown::LatencyBreakdownSums;
use fwit_run_file::measurements::Measurements;
use fwit_run_file::slowest::SlowestRequestOfSecond;
use fwit_run_file::subscribers::SubscriberStats;
use fwit_run_file::traffic::TrafficCounts;
use fwit_run_file::warning::{RunWarning, WarningKind, WarningLevel};
use fwit_run_file::workload::{CleanupResult, CleanupSkipReason, LoginResult};
use fwit_stats::histogram::{canonical_histogram, new_latency_histogram};
use hdrhistogram::Histogram;

use super::findings::MergedErrorsAndViolations;
use super::{Arrangement, ClientRange, time_weighted_mean, to_thousandths};
use crate::judgement::caveat::Cause;
use crate::run::summary::summarize_histogram;
use crate::run::view::RunEndReason;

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
    /// All parts and periods have the same.
    value_seed: Option<u32>,
    estimated: std::collections::BTreeSet<EstimatedValues>,
    window: WindowDurations,
    measurements: Measurements,
    homes: Vec<HomeRecord>,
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
    longest_observed_outage_us: Option<u64>,
    flows: Vec<FlowResult>,
    login: Option<LoginResult>,
    cleanup: Option<CleanupResult>,
}

impl RunSums {
    pub(crate) fn new(plan: &PlanFile, arrangement: Arrangement) -> RunSums {
        RunSums {
            arrangement,
            value_seed: None,
            estimated: std::collections::BTreeSet::new(),
            window: WindowDurations::default(),
            measurements: Measurements::default(),
            homes: Vec::new(),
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
            longest_observed_outage_us: None,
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
            value_seed,
            estimated,
            window,
            statuses,
            traffic,
            subscribers,
            deliveries,
            concurrency,
            faults,
            longest_outage_us,
            longest_outage_with_pauses_us,
            longest_observed_outage_us,
            flows,
            login,
            cleanup,
            clients,
            homes,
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
            sample: _,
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
            edited: _,
            test: _,
            sweep: _,
            active_faults: _,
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
            explanations: _,
            opened_from: _,
            plan_source: _,
        } = run;
        self.value_seed = self.value_seed.or(value_seed);
        self.estimated.extend(estimated);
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
        homes.iter().for_each(|home| home.add_to(&mut self.homes));
        self.published = self.published.saturating_add(subscribers.published);
        deliveries.unwrap_or_default().add_to(&mut self.deliveries);
        self.concurrency.add_part(&concurrency, window.measured_s);
        self.client_delays_us.extend(health.own_delay_us);
        merge_fault_results(&mut self.faults, &faults);
        self.longest_outage_us = self.longest_outage_us.max(longest_outage_us);
        self.longest_observed_outage_us =
            self.longest_observed_outage_us.max(longest_observed_outage_us.or(longest_outage_us));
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
        merged.value_seed = self.value_seed;
        merged.estimated = self.estimated;
        merged.window = self.window;
        self.measurements.to_canonical().write_to_run(merged);
        merged.nodes = self.nodes.into_node_records(measured_s);
        merged.slowest = self.findings.take_slowest_requests(start_us, client_ranges);
        merged.sample = self.findings.take_sample(start_us, client_ranges);
        (merged.errors, merged.verification) =
            self.findings.into_errors_and_verification(start_us, client_ranges);
        merged.statuses = self.statuses;
        merged.homes = self.homes;
        merged.traffic = self.traffic;
        merged.subscribers.published = self.published;
        merged.subscribers.delivery = summarize_histogram(&self.deliveries);
        merged.deliveries = (!self.deliveries.is_empty())
            .then(|| EncodedHistogram::from_histogram(&canonical_histogram(&self.deliveries)));
        merged.concurrency = self.concurrency.into_concurrency(&merged.plan, measured_s);
        merged.health.own_delay_us = mean_delays_us(&self.client_delays_us);
        merged.faults = self.faults;
        merged.longest_outage_us = self.longest_outage_us;
        merged.longest_observed_outage_us =
            self.longest_observed_outage_us.filter(|us| Some(*us) < self.longest_outage_us);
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

/// Decides whose report on the leader is used: that of the browser that polled most often, with
/// ties going to the first part.
type LeaderReportRank = (u64, Reverse<u32>);

#[derive(Debug)]
struct MergedNode {
    file: NodeRecord,
    /// Requests in flight, multiplied by the time in seconds, in millionths.
    in_flight: u64,
    http_versions: BTreeSet<String>,
    leads_rank: Option<LeaderReportRank>,
}

/// The plan's nodes in its order, then those that were discovered.
#[derive(Debug)]
struct MergedNodes {
    list: Vec<MergedNode>,
    arrangement: Arrangement,
}

impl MergedNodes {
    /// The plan's nodes, without data.
    fn new(plan: &PlanFile, arrangement: Arrangement) -> MergedNodes {
        let nodes = plan.cluster.nodes.iter();
        let list = nodes.map(|n| MergedNode::new(n.name.clone(), n.url.clone(), false)).collect();
        MergedNodes { list, arrangement }
    }

    /// Adds the data of a part.
    fn add_part(&mut self, part: u32, run: &RunFile) {
        let polls = run.leadership.as_ref().map_or(0, |leadership| leadership.polls);
        for file in &run.nodes {
            let index =
                self.list.iter().position(|n| n.file.name == file.name).unwrap_or(self.list.len());
            if index == self.list.len() {
                self.list.push(MergedNode::new(
                    file.name.clone(),
                    file.url.clone(),
                    file.discovered,
                ));
            }
            if let Some(node) = self.list.get_mut(index) {
                node.merge_node_record(file, (polls, Reverse(part)), run.window.measured_s);
                node.file.slots = match self.arrangement {
                    Arrangement::Concurrent => node.file.slots.saturating_add(file.slots),
                    Arrangement::Sequential => node.file.slots.max(file.slots),
                };
            }
        }
    }

    /// The entries for the merged file, for a measured window of this length.
    fn into_node_records(mut self, measured_s: f64) -> Vec<NodeRecord> {
        // The plan's nodes keep their order, because the sort is stable.
        self.list.sort_by_key(|n| n.file.discovered.then(|| n.file.name.clone()));
        let node_file = |node: MergedNode| {
            let seen: Vec<String> = node.http_versions.into_iter().collect();
            let unknown = || HttpVersion::Unknown.label().to_string();
            NodeRecord {
                in_flight: time_weighted_mean(node.in_flight, measured_s),
                http_version: if seen.is_empty() { unknown() } else { seen.join(", ") },
                ..node.file
            }
        };
        self.list.into_iter().map(node_file).collect()
    }
}

impl MergedNode {
    fn new(name: String, url: String, discovered: bool) -> MergedNode {
        let file = NodeRecord { name, url, discovered, ..NodeRecord::default() };
        MergedNode { file, in_flight: 0, http_versions: BTreeSet::new(), leads_rank: None }
    }

    fn merge_node_record(&mut self, more: &NodeRecord, rank: LeaderReportRank, measured_s: f64) {
        let file = &mut self.file;
        for address in &more.addresses {
            if !file.addresses.contains(address) {
                file.addresses.push(address.clone());
            }
        }
        file.addresses.sort_unstable();
        if self.leads_rank.is_none_or(|known| rank > known) {
            self.leads_rank = Some(rank);
            file.leads = more.leads;
        }
        if more.http_version != HttpVersion::Unknown.label() {
            self.http_versions.insert(more.http_version.clone());
        }
        file.timing_header = match (file.timing_header, more.timing_header) {
            (Some(a), Some(b)) => Some(a && b),
            (a, b) => a.or(b),
        };
        file.new_connections = file.new_connections.saturating_add(more.new_connections);
        file.hops = file.hops.saturating_add(more.hops);
        file.members = file.members.max(more.members);
        file.status_requests = file.status_requests.saturating_add(more.status_requests);
        file.rtt_us = file.rtt_us.into_iter().chain(more.rtt_us).min();
        let time = to_thousandths(round_to_three_decimals(more.in_flight))
            .saturating_mul(to_thousandths(measured_s));
        self.in_flight = self.in_flight.saturating_add(time);
    }
}

/// Sums over the measured windows. All but `due` and `dropped` are a mean times its seconds, in
/// millionths, because the sum of whole numbers does not depend on the order.
#[derive(Clone, Copy, Debug, Default)]
struct ConcurrencySums {
    in_flight: u64,
    waiting: u64,
    /// For Little's law: the recorded time.
    recorded: u64,
    /// For Little's law: the counted time in the system, for parts that report the ratio.
    counted: u64,
    due: u64,
    dropped: u64,
    offered: u64,
}

impl ConcurrencySums {
    fn add_part(&mut self, part: &ConcurrencyStats, measured_s: f64) {
        let integrate = |mean: f64| to_thousandths(mean).saturating_mul(to_thousandths(measured_s));
        let in_flight = integrate(part.effective);
        let waiting = integrate(part.waiting);
        let counted = in_flight.saturating_add(waiting) / 1_000;
        if let Some(ratio) = part.littles_law_ratio {
            self.recorded =
                self.recorded.saturating_add(counted.saturating_mul(to_thousandths(ratio)));
            self.counted = self.counted.saturating_add(counted.saturating_mul(1_000));
        }
        for (sum, more) in [
            (&mut self.in_flight, in_flight),
            (&mut self.waiting, waiting),
            (&mut self.due, part.due.unwrap_or_default()),
            (&mut self.dropped, part.dropped),
            (&mut self.offered, integrate(part.offered_per_s.unwrap_or_default())),
        ] {
            *sum = sum.saturating_add(more);
        }
    }

    fn into_concurrency(self, plan: &PlanFile, measured_s: f64) -> ConcurrencyStats {
        let open = plan.load.is_open();
        let ratio = || round_to_three_decimals(self.recorded as f64 / self.counted as f64);
        ConcurrencyStats {
            clients: plan.load.total_clients(),
            effective: time_weighted_mean(self.in_flight, measured_s),
            waiting: time_weighted_mean(self.waiting, measured_s),
            littles_law_ratio: (self.counted > 0).then(ratio),
            due: open.then_some(self.due),
            dropped: self.dropped,
            offered_per_s: open.then(|| time_weighted_mean(self.offered, measured_s)),
        }
    }
}

/// Parts that began within the same tenth of a second are aligned together, µs. The final position
/// of a second is known only when all parts have been added.
const START_ALIGNMENT_US: i64 = 100_000;
/// Number of seconds over which Little's law is computed.
const LITTLES_LAW_WINDOW_S: usize = 5;

/// Sums of a second. Values that are not counts are in thousandths, because the sum of whole
/// numbers does not depend on the order.
#[derive(Clone, Debug, Default)]
struct PerSecondSums {
    in_flight: u64,
    waiting: u64,
    /// The numerator and the denominator of the ratio of Little's law, in millionths.
    recorded_time: u64,
    counted_time: u64,
    ops: BTreeMap<String, OperationSecondStats>,
    flows: BTreeMap<String, FlowSecondStats>,
    nodes: BTreeMap<String, NodeSecondStats>,
    parts: LatencyBreakdownSums,
    slowest: Option<SlowestRequestOfSecond>,
}

/// Adds up the seconds of all parts.
///
/// The data of a second can't be divided. So parts are aligned by whole seconds, with an error of
/// up to half a second.
///
/// The sums so far, by the start of their parts.
#[derive(Debug, Default)]
pub(super) struct MergedSeconds(BTreeMap<i64, BTreeMap<u32, PerSecondSums>>);

/// The sums of one second of a part. `window` is the seconds over which its ratio of Little's law
/// was computed, which weight that ratio.
fn per_second_sums(second: &PerSecondRecord, window: &[PerSecondRecord]) -> PerSecondSums {
    let mut sums = PerSecondSums {
        in_flight: to_thousandths(f64::from(second.in_flight)),
        waiting: to_thousandths(f64::from(second.waiting)),
        ops: second.ops.clone(),
        flows: second.flows.clone(),
        parts: LatencyBreakdownSums::from_array(second.parts),
        slowest: second.slowest.clone(),
        ..PerSecondSums::default()
    };
    for (name, node) in &second.nodes {
        sums.nodes.insert(name.clone(), NodeSecondStats::from_array(*node));
    }
    if let Some(ratio) = second.littles_law_ratio {
        let in_system =
            |s: &PerSecondRecord| to_thousandths(f64::from(s.in_flight) + f64::from(s.waiting));
        let counted = window.iter().map(in_system).fold(0_u64, u64::saturating_add);
        sums.recorded_time = counted.saturating_mul(to_thousandths(f64::from(ratio)));
        sums.counted_time = counted.saturating_mul(to_thousandths(1.0));
    }
    sums
}

impl MergedSeconds {
    /// Adds the seconds of a part that began at this time.
    pub(super) fn add_part(&mut self, start_us: i64, run: &RunFile) {
        let sums = self.0.entry(start_us.div_euclid(START_ALIGNMENT_US)).or_default();
        let seconds = &run.series.seconds;
        for (index, second) in seconds.iter().enumerate() {
            let window = &seconds[(index + 1).saturating_sub(LITTLES_LAW_WINDOW_S)..=index];
            sums.entry(second.t_s).or_default().merge(per_second_sums(second, window));
        }
    }

    /// All seconds, from the start of the first part on.
    pub(super) fn into_per_second_records(self, load: &LoadConfig) -> Vec<PerSecondRecord> {
        let mut all: BTreeMap<u32, PerSecondSums> = BTreeMap::new();
        let first = self.0.keys().next().copied().unwrap_or_default();
        for (began, seconds) in self.0 {
            let offset_s = ((began - first) * START_ALIGNMENT_US + 500_000) / 1_000_000;
            let offset_s = u32::try_from(offset_s).unwrap_or(u32::MAX);
            for (t_s, second) in seconds {
                all.entry(t_s.saturating_add(offset_s)).or_default().merge(second);
            }
        }
        all.into_iter().map(|(t_s, second)| second.into_per_second_record(t_s, load)).collect()
    }
}

impl PerSecondSums {
    fn merge(&mut self, more: PerSecondSums) {
        self.in_flight = self.in_flight.saturating_add(more.in_flight);
        self.waiting = self.waiting.saturating_add(more.waiting);
        self.recorded_time = self.recorded_time.saturating_add(more.recorded_time);
        self.counted_time = self.counted_time.saturating_add(more.counted_time);
        for (name, op) in more.ops {
            self.ops.entry(name).or_default().merge(&op);
        }
        for (name, flow) in more.flows {
            self.flows.entry(name).or_default().merge(&flow);
        }
        for (name, node) in more.nodes {
            self.nodes.entry(name).or_default().merge(node);
        }
        self.parts.merge(&more.parts);
        let took = |slowest: &Option<SlowestRequestOfSecond>| slowest.as_ref().map(|(.., us)| *us);
        if took(&more.slowest) > took(&self.slowest) {
            self.slowest = more.slowest;
        }
    }

    fn into_per_second_record(self, t_s: u32, load: &LoadConfig) -> PerSecondRecord {
        let middle = Micros(u64::from(t_s) * 1_000_000 + 500_000);
        let ratio = self.recorded_time as f64 / self.counted_time as f64;
        PerSecondRecord {
            t_s,
            flows: self.flows,
            in_flight: (self.in_flight as f64 / 1e3) as f32,
            waiting: (self.waiting as f64 / 1e3) as f32,
            littles_law_ratio: (self.counted_time > 0)
                .then(|| round_to_three_decimals(ratio) as f32),
            target: (!load.stages.is_empty())
                .then(|| round_to_three_decimals(load.target_load_at(middle)) as f32),
            ops: self.ops,
            nodes: self.nodes.into_iter().map(|(name, node)| (name, node.to_array())).collect(),
            parts: self.parts.to_array(),
            slowest: self.slowest,
            ..PerSecondRecord::default()
        }
    }
}

/// If the browsers with a warning sent at most this share of the requests, they do not affect
/// percentiles up to the p99. The warning becomes a hint then.
const NEGLIGIBLE_REQUEST_SHARE: f64 = 0.01;
/// Differences of starts and clocks are reported above this value, s. Smaller ones do not matter,
/// because data is aligned by whole seconds.
const MAX_UNREPORTED_SKEW_S: f64 = 0.5;

/// Combines the browsers' warnings into one health verdict.
pub(super) fn merge_browser_health(browsers: &[BrowserResult], kind: PartKind) -> GeneratorHealth {
    let mut health = GeneratorHealth::default();
    for level in [WarningLevel::Limit, WarningLevel::Warning, WarningLevel::Hint] {
        merge_warnings(browsers, kind.noun(), level, &mut health);
    }
    let has_requests = browsers.iter().any(|b| b.issued + b.completed > 0);
    health.verdict =
        if has_requests { health.verdict_from_warnings() } else { HealthVerdict::NotJudged };
    health
}

/// Hints on the browsers' starts and clocks, and on browsers whose writes were not checked.
/// `unverified_parts` is `None` if the plan asks for no checks.
pub(super) fn add_sync_and_verification_hints(
    health: &mut GeneratorHealth,
    browsers: &[BrowserResult],
    kind: PartKind,
    unverified_parts: Option<&BTreeSet<u32>>,
) {
    let noun = kind.noun();
    let max_of =
        |value_of: fn(&BrowserResult) -> f64| browsers.iter().map(value_of).fold(0.0, f64::max);
    let start_skew_s = max_of(|b| b.started_s);
    let clock_uncertainty_s = max_of(|b| b.clock_within_s);
    if start_skew_s > MAX_UNREPORTED_SKEW_S {
        health.add_hint(WarningKind::BrowserStartSkew, format!(
            "The {noun}s began up to {start_skew_s:.1} s apart: in the first and the last seconds the load \
             was less."
        ));
    }
    if clock_uncertainty_s > MAX_UNREPORTED_SKEW_S {
        health.add_hint(
            WarningKind::BrowserClockSkew,
            format!(
                "The browsers' clocks are synchronized only to within {clock_uncertainty_s:.1} s: \
             their per-second data may be misaligned."
            ),
        );
    }
    let lost = (0..).zip(browsers).filter(|(part, browser)| {
        unverified_parts.is_some_and(|list| browser.ended.is_none() || list.contains(part))
    });
    let lost: Vec<&str> = lost.map(|(_, browser)| browser.name.as_str()).collect();
    if let Some(first) = lost.first() {
        let more =
            if lost.len() > 1 { format!(" and {} more", lost.len() - 1) } else { String::new() };
        health.add_hint(
            WarningKind::NotReadBack,
            format!("What {first}{more} wrote was not read back."),
        );
    }
}

/// Adds one warning for each kind that the browsers have at this level, with their number. Hints
/// without a caveat concern only their own browser, and are left out.
fn merge_warnings(
    browsers: &[BrowserResult],
    noun: &str,
    level: WarningLevel,
    health: &mut GeneratorHealth,
) {
    let is_merged = |warning: &&RunWarning| {
        warning.level == level
            && (level != WarningLevel::Hint || Cause::from_warning(warning.kind).is_some())
    };
    let mut kinds: BTreeMap<WarningKind, Vec<(&BrowserResult, String)>> = BTreeMap::new();
    for browser in browsers {
        let mut texts: BTreeMap<WarningKind, Vec<&str>> = BTreeMap::new();
        for warning in browser.health.warnings.iter().filter(is_merged) {
            texts.entry(warning.kind).or_default().push(&warning.text);
        }
        for (kind, texts) in texts {
            kinds.entry(kind).or_default().push((browser, texts.join(" ")));
        }
    }
    let all = browsers.iter().map(|b| b.issued as f64).sum::<f64>();
    let mut list: Vec<_> = kinds.into_iter().collect();
    list.sort_by_key(|(_, reports)| std::cmp::Reverse(reports.len()));
    for (kind, reports) in list {
        let share = reports.iter().map(|(b, _)| b.issued as f64).sum::<f64>() / all.max(1.0);
        let Some((browser, text)) = reports.first() else { continue };
        let text = match reports.len() {
            1 => format!("{}: {text}", browser.name),
            n => format!("{n} of {} {noun}s, {} first: {text}", browsers.len(), browser.name),
        };
        health.add_warning(
            if share > NEGLIGIBLE_REQUEST_SHARE { level } else { WarningLevel::Hint },
            kind,
            text,
        );
    }
}

/// How the merged run ended: like the browser that got furthest.
pub(super) fn merged_end_reason(browsers: &[BrowserResult]) -> RunEndReason {
    let any = |ended| browsers.iter().any(|b| b.ended == Some(ended));
    [RunEndReason::Completed, RunEndReason::Stopped]
        .into_iter()
        .find(|ended| any(*ended))
        .unwrap_or(RunEndReason::Recovered)
}

/// The environment that all browsers have in common. Each browser's own is saved with that browser.
pub(super) fn common_environment(
    browsers: &[BrowserResult],
    kind: PartKind,
) -> BTreeMap<String, String> {
    let mut environments = browsers.iter().filter(|b| b.ended.is_some()).map(|b| &b.environment);
    let mut common = environments.next().cloned().unwrap_or_default();
    environments.for_each(|other| common.retain(|label, text| other.get(label) == Some(text)));
    common.insert(format!("{}s", capitalize(kind.noun())), browsers.len().to_string());
    common
}

#[cfg(test)]
mod tests {
    use super::*;

    fn browser_with_warnings(name: &str, issued: u64, warnings: &[&str]) -> BrowserResult {
        let mut health = GeneratorHealth::default();
        for (kind, text) in
            [WarningKind::LateTimers, WarningKind::CachedResponses].iter().zip(warnings)
        {
            health.add_warning(WarningLevel::Warning, *kind, *text);
        }
        BrowserResult { name: name.into(), issued, health, ..BrowserResult::default() }
    }

    #[test]
    fn merges_warnings_of_the_same_kind_across_browsers() {
        let late =
            ["Timers were late: p99 12.3 ms, at most 4.10 s.", "The same kind in other words."];
        let health = merge_browser_health(
            &[
                browser_with_warnings("browser 1", 1_000, &[]),
                browser_with_warnings("browser 2", 900, &late[..1]),
                browser_with_warnings("browser 3", 900, &late[1..]),
            ],
            PartKind::Browser,
        );
        assert_eq!(health.verdict, HealthVerdict::Doubtful);
        assert_eq!(
            health.timing_warnings(),
            ["2 of 3 browsers, browser 2 first: Timers were late: p99 12.3 ms, at most 4.10 s."]
        );
    }

    #[test]
    fn keeps_all_hints_that_have_a_caveat() {
        let mut part = browser_with_warnings("part 2", 10, &[]);
        part.health.add_hint(WarningKind::TooShort, "Too short.");
        for text in ["DELETE /a was not sent.", "DELETE /b was not sent."] {
            part.health.add_hint(WarningKind::RequestsWithheld, text);
        }
        let parts = [browser_with_warnings("part 1", 10, &[]), part];
        let health = merge_browser_health(&parts, PartKind::Native);
        assert_eq!(health.verdict, HealthVerdict::Healthy);
        assert_eq!(health.hints(), ["part 2: DELETE /a was not sent. DELETE /b was not sent."]);
    }

    #[test]
    fn one_browser_in_a_thousand_does_not_affect_the_verdict() {
        let mut browsers = vec![browser_with_warnings("browser 1", 5, &["Late.", "Cached."])];
        browsers
            .extend((2..=1_000).map(|n| browser_with_warnings(&format!("browser {n}"), 5, &[])));
        let health = merge_browser_health(&browsers, PartKind::Browser);
        assert_eq!((health.verdict, health.timing_warnings().len()), (HealthVerdict::Healthy, 0));
        assert_eq!(health.hints(), ["browser 1: Late.", "browser 1: Cached."]);
        assert_eq!(
            super::merge_browser_health(&[], PartKind::Browser).verdict,
            HealthVerdict::NotJudged
        );
    }
}
