//! Adds up the parts of a run, one after the other.

use std::collections::BTreeMap;

use hdrhistogram::Histogram;

use super::concurrency::Load;
use super::exact::seconds_since;
use super::part::{MergeError, Part};
use super::{check, events, findings, health, nodes, seconds};
use crate::run::summary;
use crate::run::view::{SubscriberFile, SubscribersFile, Summary};
use fwit_model::plan::Plan;
use fwit_model::plan::split::split;
use fwit_model::plan::wire::{PlanFile, to_file};
use fwit_quantities::sample::Measure;
use fwit_quantities::units::Micros;
use fwit_run::RunError;
use fwit_run::browsers::BrowserFile;
use fwit_run::faults::{FaultResult, merge_faults};
use fwit_run::hist::{self, short};
use fwit_run::latencies::Latencies;
use fwit_run::measurements::Measurements;
use fwit_run::moment;
use fwit_run::wire::{ClientFile, NodeCountsFile, OperationFile, RunFile, SeriesFile, WindowFile};
use fwit_stats::histogram::new_histogram;

/// Prefix of a client's name, before its number.
const CLIENT_NAME: &str = "entity-";

/// The sums of the parts so far.
#[derive(Debug)]
pub struct Merge {
    plan: Plan,
    /// The plan of each part, in file format.
    parts: Vec<PlanFile>,
    browsers: Vec<Option<BrowserFile>>,
    /// Properties that all parts must share with the first one.
    common: Option<check::Common>,
    measurements: Measurements,
    /// When each part began, µs since 1970, by the clock of the merging program.
    starts: Vec<Option<i64>>,
    ended_us: i64,
    window: WindowFile,
    seconds: seconds::Seconds,
    nodes: nodes::Nodes,
    clients: Clients,
    findings: findings::Findings,
    watched: events::MergedEvents,
    subscribers: Vec<(u32, Vec<SubscriberFile>)>,
    published: u64,
    faults: Vec<FaultResult>,
    deliveries: Histogram<u64>,
    /// Sums for the concurrency: requests in flight and waiting, each multiplied by the time, and
    /// arrivals that were due and dropped.
    load: Load,
}

impl Merge {
    /// Prepares merging the run of a plan that was split between this number of browsers.
    pub fn new(plan: &Plan, browsers: u32) -> Result<Merge, MergeError> {
        let plan = plan.clone().named();
        let parts: Vec<PlanFile> = split(&plan, browsers)?.parts.iter().map(to_file).collect();
        Ok(Merge {
            browsers: vec![None; parts.len()],
            common: None,
            measurements: Measurements::default(),
            starts: vec![None; parts.len()],
            ended_us: i64::MIN,
            window: WindowFile { warmup_s: 0.0, measured_s: 0.0 },
            seconds: seconds::Seconds::default(),
            nodes: nodes::Nodes::new(&to_file(&plan)),
            clients: Clients::default(),
            findings: findings::Findings::default(),
            watched: events::MergedEvents::default(),
            subscribers: Vec::new(),
            published: 0,
            faults: Vec::new(),
            deliveries: new_histogram(),
            load: Load::default(),
            parts,
            plan,
        })
    }

    /// The index of a part that has not been added yet.
    fn place(&self, number: u32) -> Result<usize, MergeError> {
        let parts = self.parts.len() as u32;
        let unwanted =
            |why| MergeError::Unwanted { number: number.saturating_add(1), of: parts, why };
        match self.browsers.get(number as usize) {
            None => Err(unwanted("there is no such part")),
            Some(Some(_)) => Err(unwanted("it was there before")),
            Some(None) => Ok(number as usize),
        }
    }

    /// Reports that a part has no result, and why.
    ///
    /// # Errors
    /// If there is no such part, or it was already added.
    pub fn lost(&mut self, number: u32, name: &str, why: &str) -> Result<(), MergeError> {
        let place = self.place(number)?;
        let clients = self.parts[place].load.clients;
        self.browsers[place] = Some(BrowserFile {
            name: name.into(),
            trouble: Some(why.into()),
            clients,
            ..BrowserFile::default()
        });
        Ok(())
    }

    /// Adds a part.
    ///
    /// # Errors
    /// If the part is damaged, or does not fit the plan or the earlier parts. Nothing has changed
    /// then: the part can be added again, or reported as lost.
    pub fn add(&mut self, part: Part) -> Result<(), MergeError> {
        let place = self.place(part.number)?;
        let common = check::part(&part, &self.parts[place], self.common.as_ref())?;
        let damaged = |error| MergeError::Damaged { browser: part.name.clone(), error };
        let broken = |place: &str, what: &str| {
            damaged(RunError::Broken { place: place.into(), what: what.into() })
        };
        let run = &part.run;
        let started = moment::rfc3339(&run.started_at);
        let started = started.ok_or_else(|| broken("started_at", "it is no time"))?;
        let ahead_us = (part.clock.ahead_s * 1e6) as i64;
        let start_us = started.saturating_sub(ahead_us);
        self.one_time(&part.name, start_us)?;
        let deliveries = run.deliveries.clone().unwrap_or_default();
        if deliveries.count() != run.subscribers.delivery.count {
            return Err(broken("deliveries", "they are not as many as the subscribers received"));
        }
        // From here on, nothing can fail.
        self.common = Some(common);
        self.starts[place] = Some(start_us);
        let service = run.latency.iter().filter(|entry| entry.measure == Measure::Service);
        let service = summary::summarize(&Latencies::sum(service.map(|entry| &entry.hist)));
        self.measurements.add(run);
        self.seconds.add(start_us, run);
        deliveries.add_to(&mut self.deliveries);
        self.take(part, start_us, service);
        Ok(())
    }

    /// Checks that a part ran together with the others.
    fn one_time(&self, name: &str, start_us: i64) -> Result<(), MergeError> {
        let length = self.plan.load.total();
        let apart = |other: &i64| start_us.abs_diff(*other) > length.0;
        match self.starts.iter().flatten().find(|other| apart(other)) {
            None => Ok(()),
            Some(other) => Err(MergeError::Contradicts {
                browser: name.into(),
                what: format!(
                    "it began {} from another that takes {length} in all; were the clocks compared?",
                    Micros(start_us.abs_diff(*other))
                ),
            }),
        }
    }

    /// Adds the remaining data of a valid part.
    fn take(&mut self, part: Part, start_us: i64, service: Summary) {
        let Part { number, name, clock, trouble, mut run } = part;
        let WindowFile { warmup_s, measured_s } = run.window;
        self.window.warmup_s = self.window.warmup_s.max(warmup_s);
        self.window.measured_s = self.window.measured_s.max(measured_s);
        let end_us = start_us.saturating_add(((warmup_s + measured_s) * 1e6) as i64);
        self.ended_us = self.ended_us.max(end_us);
        self.nodes.add(number, &run);
        self.findings.add(number, start_us, &mut run);
        self.watched.add(number, (start_us, end_us), &mut run);
        self.clients.add(number, std::mem::take(&mut run.clients));
        merge_faults(&mut self.faults, &run.faults);
        self.load.add(&run.concurrency, measured_s);
        self.published = self.published.saturating_add(run.subscribers.published);
        self.subscribers.push((number, run.subscribers.list));
        let sum = |count_of: fn(&NodeCountsFile) -> u64| {
            run.counts.iter().fold(0_u64, |sum, counts| sum.saturating_add(count_of(counts)))
        };
        self.browsers[number as usize] = Some(BrowserFile {
            name,
            ended: Some(run.ended),
            trouble,
            // Set when all parts have been added.
            started_s: 0.0,
            first_client: 0,
            clients: 0,
            clock_ahead_s: short(clock.ahead_s),
            clock_within_s: short(clock.within_s),
            measured_s,
            issued: sum(|c| c.counts.issued),
            completed: sum(NodeCountsFile::completed),
            errors: sum(|c| c.counts.errors()),
            in_flight: run.concurrency.effective,
            waiting: run.concurrency.waiting,
            service,
            time_sources: run.time_sources,
            environment: run.environment,
            health: run.health,
        });
    }

    /// The merged run, with this id.
    pub fn finish(mut self, id: &str) -> Result<RunFile, MergeError> {
        if let Some(missing) = self.browsers.iter().position(Option::is_none) {
            return Err(MergeError::Missing(missing as u32 + 1));
        }
        let run_us = *self.starts.iter().flatten().min().ok_or(MergeError::Nothing)?;
        let ranges = self.clients.ranges(&self.parts);
        let mut browsers: Vec<BrowserFile> = self.browsers.into_iter().flatten().collect();
        for ((browser, start), range) in browsers.iter_mut().zip(&self.starts).zip(&ranges) {
            browser.started_s = start.map_or(0.0, |start| seconds_since(run_us, start));
            (browser.first_client, browser.clients) = *range;
        }
        let WindowFile { measured_s, .. } = self.window;
        let unchecked = self.findings.unchecked().clone();
        let slowest = self.findings.slowest(run_us, &ranges);
        let (errors, verification) = self.findings.finish(run_us, &ranges);
        self.subscribers.sort_by_key(|(part, _)| *part);
        let names: Vec<String> = browsers.iter().map(|b| b.name.clone()).collect();
        let mut health = health::health(&browsers);
        health.annotations = self.watched.annotations(run_us, &names);
        health::add_hints(&mut health, &browsers, self.plan.verify.then_some(&unchecked));
        let operations = self.plan.cluster.protocol.operations().iter();
        let mut file = RunFile {
            id: id.into(),
            started_at: moment::to_rfc3339(run_us),
            finished_at: moment::to_rfc3339(self.ended_us),
            ended: health::ended(&browsers),
            window: self.window,
            environment: health::environment(&browsers),
            operations: operations
                .map(|o| OperationFile { name: o.name.clone(), kind: o.kind })
                .collect(),
            nodes: self.nodes.finish(measured_s),
            series: SeriesFile { interval_s: 1, seconds: self.seconds.finish(&self.plan.load) },
            clients: self.clients.finish(&ranges),
            subscribers: SubscribersFile {
                list: self.subscribers.into_iter().flat_map(|(_, list)| list).collect(),
                published: self.published,
                delivery: summary::summarize(&self.deliveries),
            },
            deliveries: (!self.deliveries.is_empty())
                .then(|| Latencies::of(&hist::canonical(&self.deliveries))),
            errors,
            slowest,
            concurrency: self.load.finish(&self.plan, measured_s),
            health,
            verification,
            faults: self.faults,
            leadership: self.watched.leadership((run_us, self.ended_us)),
            timeline: self.watched.timeline(run_us),
            vitals: self.watched.vitals(run_us),
            browsers,
            ..RunFile::new(to_file(&self.plan))
        };
        self.measurements.canonical().write(&mut file);
        health::whole(&self.plan, &mut file);
        Ok(file)
    }
}

/// The clients of each part, with their numbers in that part.
#[derive(Debug, Default)]
struct Clients(BTreeMap<u32, Vec<(u32, ClientFile)>>);

impl Clients {
    /// Adds the clients of a part.
    fn add(&mut self, part: u32, list: Vec<ClientFile>) {
        let most = list.len() as u32 + 10_000;
        let number = |(place, client): (u32, ClientFile)| {
            let parsed = client.name.strip_prefix(CLIENT_NAME).and_then(|n| n.parse().ok());
            (parsed.filter(|n| *n < most).unwrap_or(place), client)
        };
        self.0.insert(part, (0..).zip(list).map(number).collect());
    }

    /// For each part, the first number and the count of its clients, including those that the user
    /// added during the run.
    fn ranges(&self, plans: &[PlanFile]) -> Vec<(u32, u32)> {
        let mut next = 0;
        let range = |(part, plan): (u32, &PlanFile)| {
            let clients = self.0.get(&part).into_iter().flatten();
            let count = clients.map(|(number, _)| number + 1).fold(plan.load.clients, u32::max);
            let first = next;
            next += count;
            (first, count)
        };
        (0..).zip(plans).map(range).collect()
    }

    /// All clients, with their new numbers from these ranges.
    fn finish(self, ranges: &[(u32, u32)]) -> Vec<ClientFile> {
        let mut all = Vec::new();
        for (part, list) in self.0 {
            let (first, _) = ranges.get(part as usize).copied().unwrap_or_default();
            all.extend(list.into_iter().map(|(number, client)| ClientFile {
                name: format!("{CLIENT_NAME}{}", first + number),
                ..client
            }));
        }
        all
    }
}
