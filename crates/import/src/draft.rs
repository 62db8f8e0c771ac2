//! What an importer has read of one run so far: counts, latencies, seconds, clients, errors.
//!
//! An importer adds samples or sums. [`Draft::finish`] makes the run's file from them.
//!
//! May not enter: any tool's format.
//! Invariant: memory is bounded. The numbers of operations, nodes, seconds, clients and error texts
//! have limits; what exceeds a limit is counted, and a warning reports it.
//! Tests: beside the code.

use std::collections::{BTreeMap, HashMap};

use fwit_model::protocol::Kind;
use fwit_quantities::sample::{Measure, Outcome};
use fwit_report::run::view::{ErrorGroup, ErrorSample, SubscribersFile, ThresholdResult};
use fwit_run::measurements::{Counts, Measurements, Place as Measured, Window};
use fwit_run::source::{Carries, Correction, GivenFile};
use fwit_run::wire::SecondOp;

use crate::planned::Planned;
use crate::reading::Reading;
pub use crate::request_rules::{failure_of, kind_of, origin, outcome_of};
use crate::slowest::Slowest;

/// Operations that a run keeps apart; the rest are counted as `(others)`.
pub const OPS_MAX: usize = 60;
/// Nodes that a run keeps apart.
pub const NODES_MAX: usize = 16;
/// Clients that a run keeps apart.
pub const CLIENTS_MAX: usize = 2_000;
/// Seconds of a run that are kept one by one: a day.
pub const SECONDS_MAX: i64 = 86_400;
/// Largest accepted number of users, or of requests in flight.
pub(crate) const USERS_MAX: f64 = 1e9;
/// Samples that are read before the start of the run is fixed.
const EARLY_MAX: usize = 10_000;
/// Most groups of errors.
const ERRORS_MAX: usize = 200;
/// The operation that counts everything beyond [`OPS_MAX`].
const OTHERS: &str = "(others)";

/// The tool and the file that a run comes from, and what its latencies are.
#[derive(Clone, Debug)]
pub struct About {
    /// `k6`, `Locust` …
    pub tool: &'static str,
    /// Which of its file formats: `summary`, `JSON lines` …
    pub form: &'static str,
    /// The unit of times in the file.
    pub unit: &'static str,
    /// What the file has of latencies: values, a distribution, means …
    pub carries: Carries,
    /// Whether latencies were corrected for coordinated omission.
    pub corrected: Correction,
    /// What the tool measures as latency: one sentence without its full stop, shown to the user.
    pub latency: &'static str,
}

/// One finished request, from a tool that lists each request.
#[derive(Clone, Debug)]
pub struct Sample<'a> {
    /// Its operation, by the tool's name for the request.
    pub op: &'a str,
    /// Whether it reads or writes.
    pub kind: Kind,
    /// Its address, of which only the origin is used. Empty if unknown.
    pub url: &'a str,
    /// When it began, µs since 1970 or since any other moment. `None` if unknown.
    pub began_us: Option<i64>,
    /// How long it took, µs. `None`: it is counted, but has no latency.
    pub latency_us: Option<u64>,
    /// How it ended.
    pub outcome: Outcome,
    /// Whether its answer was a redirect.
    pub redirected: bool,
    /// Which virtual user or thread sent it.
    pub client: Option<&'a str>,
    /// Its HTTP status; 0 if there is none.
    pub status: u16,
    /// The error message; empty if there was no error.
    pub error: &'a str,
}

/// What the counts by second need of a sample.
#[derive(Clone, Debug)]
struct Timed {
    began: i64,
    ended: i64,
    op: usize,
    outcome: Outcome,
    latency_us: Option<u64>,
}

/// An operation at a node, to which counts and latencies are added.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Place {
    pub(crate) op: usize,
    pub(crate) node: usize,
}

/// One second of the run.
#[derive(Clone, Debug, Default)]
pub(crate) struct Second {
    pub ops: BTreeMap<usize, SecondOp>,
    /// p50 and p99 as the tool reported them, µs.
    pub given_us: Option<[u32; 2]>,
    /// Requests in flight, or users.
    pub in_flight: Option<f32>,
}

/// Number, mean and variance (Welford) of a client's answers to one operation.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct ClientOp {
    pub count: u64,
    pub mean_us: f64,
    pub m2: f64,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Client {
    pub ops: BTreeMap<usize, ClientOp>,
    pub errors: u64,
    pub home: Option<usize>,
}

/// One run, as far as it was read.
#[derive(Clone, Debug)]
pub struct Draft {
    /// The tool and the kind of file.
    pub about: About,
    /// The tool's version.
    pub version: Option<String>,
    /// The run's name. If empty, it is made from the name of the file.
    pub name: String,
    /// When the run began, µs since 1970, if the file states it apart from its samples.
    pub started_us: Option<i64>,
    /// How long the run took according to the tool, s. `None`: from the first sample to the last.
    pub duration_s: Option<f64>,
    /// Number of virtual users, connections or threads.
    pub clients_planned: Option<u32>,
    /// Requests per second that the tool was asked to send, if any.
    pub offered_per_s: Option<f64>,
    /// What the file says about browser, machine and command: label and text.
    pub facts: Vec<(String, String)>,
    /// Other ways to read what the file leaves open.
    pub readings: Vec<Reading>,
    /// Latencies of which there are only mean, maximum and percentiles.
    pub given: Vec<GivenFile>,
    /// The tool's thresholds.
    pub thresholds: Vec<ThresholdResult>,
    /// What subscribers received, if the tool has subscribers.
    pub subscribers: SubscribersFile,
    /// What only the results of a script exported by fwit contain.
    pub planned: Option<Box<Planned>>,
    pub(crate) ops: Vec<(String, Kind)>,
    /// Counts and latencies. Its nodes are addresses.
    pub(crate) measurements: Measurements,
    pub(crate) seconds: BTreeMap<i64, Second>,
    /// Start of the first second.
    pub(crate) base_us: Option<i64>,
    /// The first samples, kept until the start is fixed: many files are sorted by the end of the
    /// requests, so the first line may not be the request that began first.
    early: Vec<Timed>,
    pub(crate) first_us: i64,
    pub(crate) last_us: i64,
    pub(crate) clients: Vec<(String, Client)>,
    client_places: HashMap<String, usize>,
    pub(crate) slowest: Slowest,
    /// Groups of errors, each with its first and last moment, µs as in samples.
    pub(crate) errors: Vec<(ErrorGroup, [i64; 2])>,
    warnings: BTreeMap<String, u64>,
    known: HashMap<String, usize>,
    origins: HashMap<String, usize>,
}

impl Draft {
    /// A run without any data.
    pub fn new(about: About) -> Draft {
        Draft {
            about,
            version: None,
            name: String::new(),
            started_us: None,
            duration_s: None,
            clients_planned: None,
            offered_per_s: None,
            facts: Vec::new(),
            readings: Vec::new(),
            given: Vec::new(),
            thresholds: Vec::new(),
            subscribers: SubscribersFile::default(),
            planned: None,
            ops: Vec::new(),
            measurements: Measurements::default(),
            seconds: BTreeMap::new(),
            base_us: None,
            early: Vec::new(),
            first_us: 0,
            last_us: 0,
            clients: Vec::new(),
            client_places: HashMap::new(),
            slowest: Slowest::default(),
            errors: Vec::new(),
            warnings: BTreeMap::new(),
            known: HashMap::new(),
            origins: HashMap::new(),
        }
    }

    /// Adds a warning: a full sentence. A repeated warning is counted.
    pub fn warn(&mut self, text: impl Into<String>) {
        let text = text.into();
        let room = self.warnings.len() < 100;
        if let Some(times) = self.warnings.get_mut(&text) {
            *times += 1;
        } else if room {
            self.warnings.insert(text, 1);
        }
    }

    /// Removes a warning.
    pub(crate) fn retract(&mut self, text: &str) {
        self.warnings.remove(text);
    }

    /// The warnings so far.
    pub fn warnings(&self) -> Vec<String> {
        let warning = |(text, times): (&String, &u64)| match times {
            1 => text.clone(),
            n => format!("{text} ({n} times)"),
        };
        self.warnings.iter().map(warning).collect()
    }

    /// Whether it has no requests at all.
    pub fn is_empty(&self) -> bool {
        self.requests() == 0 && self.timed() == 0 && self.given.iter().all(|g| g.count == 0)
    }

    /// The place of an operation at a node. `url`: only its origin is used; empty if unknown.
    pub fn place(&mut self, op: &str, kind: Kind, url: &str) -> Place {
        let op = self.op(op, kind);
        Place { op, node: self.node(url) }
    }

    pub(crate) fn op(&mut self, name: &str, kind: Kind) -> usize {
        if let Some(at) = self.known.get(name) {
            return *at;
        }
        if self.ops.len() >= OPS_MAX && name != OTHERS {
            self.warn(format!(
                "It has more than {OPS_MAX} kinds of requests: the rest are one, “{OTHERS}”."
            ));
            // The number of names is limited, so further ones are not kept.
            return self.op(OTHERS, kind);
        }
        let shown = if name.is_empty() { "request".to_string() } else { crate::error::clip(name) };
        let at = self.ops.iter().position(|(n, _)| *n == shown).unwrap_or(self.ops.len());
        if at == self.ops.len() {
            self.measurements.operations.push(shown.clone());
            self.ops.push((shown, kind));
        }
        self.known.insert(name.to_string(), at);
        at
    }

    fn node(&mut self, url: &str) -> usize {
        let origin = origin(url);
        if let Some(at) = self.origins.get(origin) {
            return *at;
        }
        // Nodes are named by their hosts, so addresses that differ in scheme only are one node.
        let host = |origin: &str| origin.split_once("://").map_or(origin, |(_, h)| h).to_string();
        let nodes = &mut self.measurements.nodes;
        if let Some(at) = nodes.iter().position(|node| host(node) == host(origin)) {
            self.origins.insert(origin.to_string(), at);
            return at;
        }
        if nodes.len() >= NODES_MAX && origin != OTHERS {
            self.warn(format!("It has more than {NODES_MAX} addresses: the rest are one."));
            return self.node(OTHERS);
        }
        nodes.push(origin.to_string());
        self.origins.insert(origin.to_string(), nodes.len() - 1);
        nodes.len() - 1
    }

    fn measured(&mut self, place: Place) -> &mut Measured {
        self.measurements.place(place.op, place.node)
    }

    /// The counts of a place.
    pub(crate) fn counts(&mut self, place: Place) -> &mut Counts {
        self.measured(place).counts(Window::Measured)
    }

    /// Adds `n` requests with this outcome.
    pub fn count(&mut self, place: Place, outcome: Outcome, n: u64) {
        self.counts(place).add(outcome, n);
    }

    /// Adds a request of the warm-up, of which only the outcome counts.
    pub(crate) fn warmed_up(&mut self, place: Place, outcome: Outcome) {
        self.measured(place).counts(Window::Warmup).add(outcome, 1);
    }

    /// Counts redirects among the requests of a place.
    pub fn redirected(&mut self, place: Place, n: u64) {
        let counts = self.counts(place);
        counts.redirected = counts.redirected.saturating_add(n);
    }

    /// Adds `n` latencies of `us` µs each.
    pub fn latency(&mut self, place: Place, us: u64, n: u64) {
        self.latency_of(place, Measure::Cluster, us, n);
    }

    /// The same for one of the latencies that only fwit knows.
    pub(crate) fn latency_of(&mut self, place: Place, measure: Measure, us: u64, n: u64) {
        self.measured(place).times(false).add_exact(measure, us, n);
    }

    /// The exact sum of the latencies of a place, µs.
    pub(crate) fn sum_us(&mut self, place: Place) -> &mut f64 {
        &mut self.measured(place).times(false).exact_mut(Measure::Cluster).0
    }

    /// Sets the exact mean and maximum of all latencies of a place, if the tool reports them.
    pub fn exact(&mut self, place: Place, mean_us: Option<f64>, max_us: Option<u64>) {
        let times = self.measured(place).times(false);
        let count = times.answers_mut(Measure::Cluster).len();
        let exact = times.exact_mut(Measure::Cluster);
        exact.0 = mean_us.map_or(exact.0, |mean| mean * count as f64);
        exact.1 = max_us.unwrap_or(exact.1);
    }

    /// Adds one request.
    pub fn sample(&mut self, s: &Sample<'_>) {
        let place = self.place(s.op, s.kind, s.url);
        self.count(place, s.outcome, 1);
        if s.redirected {
            self.redirected(place, 1);
        }
        if let Some(us) = s.latency_us {
            self.latency(place, us, 1);
        }
        let took = s.latency_us.unwrap_or_default();
        let ended = s.began_us.map(|began| began.saturating_add_unsigned(took));
        if let (Some(began), Some(ended)) = (s.began_us, ended) {
            let timed =
                Timed { began, ended, op: place.op, outcome: s.outcome, latency_us: s.latency_us };
            if self.base_us.is_some() {
                self.timed_sample(&timed);
            } else {
                self.early.push(timed);
                if self.early.len() >= EARLY_MAX {
                    self.settle();
                }
            }
        }
        let number = s.client.and_then(|name| self.client_sample(name, place, s));
        self.slowest.add(place, s, number);
        if s.outcome.is_error() {
            self.error(place, s, ended, number);
        }
    }

    /// Sets the start of the run to the earliest sample so far.
    pub(crate) fn settle(&mut self) {
        let early = std::mem::take(&mut self.early);
        if let Some(first) = early.iter().min_by_key(|timed| timed.began) {
            self.spans(first.began, first.ended);
        }
        early.iter().for_each(|timed| self.timed_sample(timed));
    }

    fn timed_sample(&mut self, timed: &Timed) {
        self.spans(timed.began, timed.ended);
        let second = self.second_of(timed.ended);
        if let Some(cell) = self.second(second) {
            let op = cell.ops.entry(timed.op).or_default();
            op.answers = op.answers.saturating_add(timed.outcome.is_answer().into());
            op.errors = op.errors.saturating_add(timed.outcome.is_error().into());
            if let Some(us) = timed.latency_us {
                op.cluster.record(us);
            }
        }
    }

    /// The client with this name; `None` if there are too many.
    fn client(&mut self, name: &str) -> Option<(u32, &mut Client)> {
        let at = match self.client_places.get(name) {
            Some(at) => *at,
            None if self.clients.len() >= CLIENTS_MAX => {
                self.warn(format!(
                    "It has more than {CLIENTS_MAX} clients: the chart shows the first of them."
                ));
                return None;
            }
            None => {
                self.clients.push((crate::error::clip(name), Client::default()));
                self.client_places.insert(name.to_string(), self.clients.len() - 1);
                self.clients.len() - 1
            }
        };
        let client = self.clients.get_mut(at)?;
        Some((u32::try_from(at).unwrap_or(u32::MAX), &mut client.1))
    }

    fn client_sample(&mut self, name: &str, place: Place, s: &Sample<'_>) -> Option<u32> {
        let (number, client) = self.client(name)?;
        client.errors += u64::from(s.outcome.is_error());
        if let (Some(us), true) = (s.latency_us, s.outcome.is_answer()) {
            let op = client.ops.entry(place.op).or_default();
            op.count += 1;
            let off = us as f64 - op.mean_us;
            op.mean_us += off / op.count as f64;
            op.m2 += off * (us as f64 - op.mean_us);
            client.home = match client.home {
                None => Some(place.node),
                Some(home) if home == place.node => Some(home),
                // It sent requests to several nodes, so it has no home node.
                Some(_) => Some(usize::MAX),
            };
        }
        Some(number)
    }

    /// Adds a client's number of answers and their mean latency for one operation, from a tool that
    /// reports only these.
    pub fn client_sums(&mut self, name: &str, op: (&str, Kind), count: u64, mean_us: f64) {
        let op = self.op(op.0, op.1);
        if let Some((_, client)) = self.client(name) {
            client.ops.insert(op, ClientOp { count, mean_us, m2: 0.0 });
        }
    }

    /// Adds failures of a client.
    pub fn client_errors(&mut self, name: &str, errors: u64) {
        if let Some((_, client)) = self.client(name) {
            client.errors = client.errors.saturating_add(errors);
        }
    }

    fn error(&mut self, place: Place, s: &Sample<'_>, ended: Option<i64>, client: Option<u32>) {
        let text = match (s.error.trim(), s.status) {
            ("", 0) => s.outcome.label().to_string(),
            ("", status) => format!("HTTP {status}"),
            (text, 0) => text.to_string(),
            (text, status) if text.starts_with(&status.to_string()) => text.to_string(),
            (text, status) => format!("HTTP {status}: {text}"),
        };
        let at = ended.unwrap_or_default();
        let took = s.latency_us.unwrap_or_default();
        let sample = ended.map(|at| ErrorSample {
            at_us: at.max(0).unsigned_abs(),
            client: client.unwrap_or_default(),
            status: s.status,
            took_us: took,
        });
        self.error_group(place, s.outcome, &text, 1, Some((at, at)), sample);
    }

    /// Adds failures with the same text that the tool counted, and their first and last moment if
    /// it reports them.
    pub fn errors(
        &mut self,
        place: Place,
        outcome: Outcome,
        text: &str,
        count: u64,
        span_us: Option<(i64, i64)>,
    ) {
        self.error_group(place, outcome, text, count, span_us, None);
    }

    fn error_group(
        &mut self,
        place: Place,
        outcome: Outcome,
        text: &str,
        count: u64,
        span_us: Option<(i64, i64)>,
        sample: Option<ErrorSample>,
    ) {
        let op = self.ops.get(place.op).map(|o| o.0.clone()).unwrap_or_default();
        let node = self.node_name(place.node);
        let mut text = crate::error::clip(text);
        let same = |g: &ErrorGroup, text: &str| {
            g.outcome == outcome && g.op == op && g.node == node && g.text == text
        };
        let mut at = self.errors.iter().position(|(g, _)| same(g, &text));
        if at.is_none() && self.errors.len() >= ERRORS_MAX {
            text = "other texts".to_string();
            at = self.errors.iter().position(|(g, _)| same(g, &text));
        }
        let (first, last) = span_us.unwrap_or_default();
        let at = at.unwrap_or_else(|| {
            let group = ErrorGroup {
                outcome,
                op: op.clone(),
                node: node.clone(),
                text: text.clone(),
                count: 0,
                first_us: 0,
                last_us: 0,
                samples: Vec::new(),
            };
            self.errors.push((group, [first, last]));
            self.errors.len() - 1
        });
        let (group, [from, to]) = &mut self.errors[at];
        (*from, *to) = ((*from).min(first), (*to).max(last));
        group.count = group.count.saturating_add(count);
        if group.samples.len() < 5 {
            group.samples.extend(sample);
        }
    }

    pub(crate) fn node_name(&self, node: usize) -> String {
        match self.measurements.nodes.get(node).map(String::as_str) {
            None | Some("") => "unknown".to_string(),
            Some(origin) => origin.split_once("://").map_or(origin, |(_, host)| host).to_string(),
        }
    }

    /// The displayed name of a place's operation.
    pub(crate) fn op_name(&self, place: Place) -> String {
        self.ops.get(place.op).map(|o| o.0.clone()).unwrap_or_default()
    }

    /// Number of requests so far.
    pub(crate) fn requests(&self) -> u64 {
        self.measurements.counts(Window::Measured, &|_, _| true).issued
    }

    /// Number of latencies so far.
    pub(crate) fn timed(&self) -> u64 {
        self.measurements.answers(Measure::Cluster, &|_, _| true).len()
    }

    /// Number of latencies of a place so far.
    pub(crate) fn timed_at(&mut self, place: Place) -> u64 {
        self.measured(place).times(false).answers_mut(Measure::Cluster).len()
    }
}
