//! The load generator's check of itself: warnings that the browser, not the cluster, determined the
//! numbers.
//!
//! A warning (`signs`) means that the numbers are doubtful. An event that does not make them
//! doubtful, such as a hidden tab, is an annotation.

use std::collections::BTreeMap;

use hdrhistogram::Histogram;

use crate::littles_law;
use fwit_engine::environment::Room;
use fwit_engine::failover::Paused;
use fwit_engine::instrument::Instrument;
use fwit_engine::recorder::Recorder;
use fwit_engine::trust::Trust;
use fwit_model::plan::{Model, Node, Plan};
use fwit_model::protocol::Kind;
use fwit_quantities::sample::Outcome;
use fwit_quantities::units::{Micros, three_digits};
use fwit_run::counted::thousands;
use fwit_run::hist::short;
use fwit_run::measurements::{Counts, Window};
use fwit_run::verdict::{Annotation, Calibration, Disturbance, HealthFile, HealthVerdict};
use fwit_run::warning::{WarningKind, WarningLevel};

/// If more than this share of the clients wait, connections limit the load, not the cluster.
const WAITING_SHARE: f64 = 0.05;
/// There is a warning if more than this share of the service times come from the page's clock.
const PAGE_CLOCK_SHARE: f64 = 0.01;
/// A delay in the browser matters if its p50 is above this share of the service p50 …
const OF_SERVICE: f64 = 0.1;
/// … or its p99 above this share of the service p99. Delay and service time are independent: a
/// delay whose p99 is half of the service p99 increases the p99 of the sum by about a seventh. A
/// tenth of the p50 does the same to the p50 of the sum.
const OF_SERVICE_P99: f64 = 0.5;
/// A p50 and a p99 below these are the normal cost of timers and of starting a request, µs.
const DELAY_FLOOR: [u64; 2] = [5_000, 10_000];
/// A warning needs at least this many late heartbeats. A late heartbeat is counted once for each
/// one that was missed, so a single stall of 150 ms is 1 % of the first ten seconds, and every
/// machine has one now and then.
const LATE_BEATS: u64 = 3;
/// If more than this share of the requests open new connections, connections are not kept open.
const CONNECTIONS_SHARE: f64 = 0.01;
/// Up to this many new connections are normal, however few requests there are.
const CONNECTIONS_FLOOR: u64 = 20;
/// There is a warning if the CPU is under pressure for more than this share of the time. A busy
/// page alone causes a tenth.
const PRESSURE_SHARE: f64 = 0.25;
/// The same, if the page's timers were on time. A local cluster and the page alone cause a half.
const PRESSURE_SHARE_IN_TIME: f64 = 0.75;
/// There is a warning above this share of the browser's maximum rate.
const OF_CEILING: f64 = 0.5;
/// In the open model, the load may fall short of its rate by this share.
const OFFERED_SHARE: f64 = 0.01;
/// Tolerance for Little's law over the whole window, because clocks are rounded.
const LITTLES_LAW: f64 = 0.02;
/// Pauses are mentioned next to the result if they are at least this part of the measured time.
const PAUSED_SHARE: u64 = 20;
/// Fewest timers that say how late they usually were.
const DELAYS_MIN: u64 = 20;
/// Rates and shares are not judged before this much was measured.
const EARLY: Micros = Micros(3_000_000);

/// The data to judge.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Facts<'a> {
    pub plan: &'a Plan,
    pub recorder: &'a Recorder,
    pub instrument: &'a Instrument,
    pub now: Micros,
    /// Open model: arrivals due in the measured window.
    pub due: u64,
    /// Open model: arrivals of them that were dropped.
    pub dropped: u64,
    /// Service time of all answers, p50; 0 without answers.
    pub service_p50_us: u64,
    /// The same at the p99.
    pub service_p99_us: u64,
    pub calibration: Option<&'a Calibration>,
    pub trust: &'a Trust,
    /// Whether every request has ended and is recorded.
    pub over: bool,
    /// How many requests the transport can send at a time.
    pub room: Room,
    /// Whether a browser sends the requests. It may send a write twice.
    pub in_browser: bool,
    /// How many connections the load needed.
    pub needed: u32,
    /// What this machine lacked, and for how many requests.
    pub lacks: &'a BTreeMap<String, u64>,
    /// How long a client paused on average.
    pub paused: Paused,
}

/// Judges a run up to `now`.
pub(crate) fn judge(facts: &Facts) -> HealthFile {
    let Facts { recorder, now, .. } = *facts;
    let mut health = HealthFile {
        annotations: annotations(facts),
        calibration: facts.calibration.cloned(),
        own_delay_us: own_delay(facts.instrument.lag()),
        ..HealthFile::default()
    };
    let (start, from, _) = recorder.windows();
    if now <= from || from < start {
        health.verdict = HealthVerdict::NotJudged;
        return health;
    }
    let counts = recorder.counts_of(Window::Measured);
    if counts.issued + counts.completed == 0 {
        health.verdict = HealthVerdict::NotJudged;
        return health;
    }
    for (why, count) in facts.lacks {
        let count = thousands(*count);
        let text =
            format!("{count} requests count as aborted, and not as the cluster's errors: {why}.");
        health.warn(WarningLevel::Limit, WarningKind::ResourceLimit, text);
    }
    if let Some(text) = slots(facts) {
        health.warn(WarningLevel::Limit, WarningKind::ConnectionLimit, text);
    }
    // In the order of importance.
    let warnings = [
        (WarningKind::UntrustedLeader, stranger(facts)),
        (WarningKind::DroppedRequests, dropped(facts)),
        (WarningKind::RateNotSustained, offered(facts)),
        (WarningKind::PageClock, sources(facts)),
        (WarningKind::Suspended, stood_still(facts)),
        (WarningKind::LateTimers, lag(facts)),
        (WarningKind::SendDelay, stall(facts)),
        (WarningKind::NewConnections, connections(facts)),
        (WarningKind::CachedResponses, cached(facts)),
        (WarningKind::BrowserOverhead, ceiling(facts)),
        (WarningKind::LittlesLaw, littles_law_sign(facts, &health.annotations)),
        (WarningKind::CpuPressure, pressure(facts)),
    ];
    for (kind, text) in warnings {
        text.into_iter().for_each(|text| health.warn(WarningLevel::Warning, kind, text));
    }
    health.verdict = health.verdict_of_warnings();
    health.facts = figures(facts);
    if pauses(facts).iter().any(|(time, _)| time.0 * PAUSED_SHARE >= facts.measured().0) {
        health.hint(WarningKind::ClientsPaused, paused(facts));
    }
    if let Some(text) = repeated(facts) {
        health.hint(WarningKind::RepeatedWrites, text);
    }
    if let Some(second) = recorder.full_from_s() {
        let text = format!(
            "From second {second} on, the run was too long to keep latencies second by second. \
             Those of the whole run are complete."
        );
        health.hint(WarningKind::SeriesTruncated, text);
    }
    if facts.is_early() && facts.now >= recorder.windows().2 {
        let text = "Less than 3 s were measured: too little to judge the measurement.";
        health.hint(WarningKind::TooShort, text);
    }
    health
}

impl Facts<'_> {
    /// The counts of the measured window.
    fn counts(&self) -> Counts {
        self.recorder.counts_of(Window::Measured)
    }

    fn window(&self) -> (Micros, Micros) {
        let (_, from, to) = self.recorder.windows();
        (from, self.now.min(to))
    }

    fn measured(&self) -> Micros {
        let (from, to) = self.window();
        to.since(from)
    }

    /// The share of the measured window so far during which there was such a disturbance.
    fn share_of(&self, trouble: Disturbance) -> f64 {
        let time = self.instrument.time_of(trouble, self.window(), self.now);
        time.as_secs() / self.measured().as_secs().max(1e-9)
    }

    fn is_early(&self) -> bool {
        self.measured() < EARLY
    }

    /// The p50 and p99 above which a delay in the browser matters, for these service times, µs.
    fn limits(&self) -> [u64; 2] {
        let scaled = |share: f64, us: u64| (share * us as f64) as u64;
        let limits =
            [scaled(OF_SERVICE, self.service_p50_us), scaled(OF_SERVICE_P99, self.service_p99_us)];
        std::array::from_fn(|i| limits[i].max(DELAY_FLOOR[i]))
    }

    /// Whether a delay matters.
    fn matters(&self, delay: &Histogram<u64>) -> bool {
        let [p50, p99] = self.limits();
        delay.value_at_quantile(0.5) > p50 || delay.value_at_quantile(0.99) > p99
    }
}

/// The reported leader is at an address to which the API key may not be sent, so fwit itself let
/// requests fail.
fn stranger(f: &Facts) -> Option<String> {
    let origins: Vec<_> = f.trust.strangers().iter().map(|s| s.origin.as_str()).collect();
    (f.trust.failed > 0).then(|| {
        format!(
            "Nodes name a leader at {}, which the plan does not name: the API key was not \
             sent there ({} requests failed as not leader). Add the node, or trust its origin{}.",
            origins.join(", "),
            f.trust.failed,
            if f.in_browser { "" } else { " (--trust)" }
        )
    })
}

/// Closed model: clients that wait for connections.
fn slots(f: &Facts) -> Option<String> {
    let (effective, waiting) = f.recorder.concurrency(f.now);
    let active = f.recorder.active(f.now);
    (active > 0.0 && waiting > WAITING_SHARE * active).then(|| {
        let (limit, remedy) = match f.plan.cluster.sim {
            Some(_) => ("the simulation's limit of connections", "Raise it"),
            None if f.room == Room::BROWSER => {
                ("the browser's connections", "Give the nodes extra addresses")
            }
            None if f.room.address == Room::UNBOUNDED.address => {
                ("this machine's limit of open files", "Raise it (`ulimit -n`)")
            }
            None => ("the limit of connections", "Raise it"),
        };
        // If clients are added or removed during the run, their average is not a whole number.
        let whole = (active - active.round()).abs() < 0.05;
        let all = if whole { format!("{active:.0}") } else { three_digits(active) };
        format!(
            "{} of {all} clients waited for a connection on average: {limit} limited the load. The load was {} \
             requests at a time. {remedy}, or take the wait into account.",
            three_digits(waiting),
            three_digits(effective),
        )
    })
}

/// Open model: requests that were dropped because the queue was full.
fn dropped(f: &Facts) -> Option<String> {
    (f.dropped > 0).then(|| {
        format!(
            "{} of {} requests were dropped when they were due: {} waited for a connection already. \
             They are in no latency. Lower the rate, or raise the queue.",
            f.dropped, f.due, f.plan.load.queue_max
        )
    })
}

/// Open model: compares the requests that were due with those that ended.
fn offered(f: &Facts) -> Option<String> {
    let seconds = f.measured().as_secs();
    if !matches!(f.plan.load.model, Model::Open { .. }) || f.is_early() {
        return None;
    }
    let ended = f.counts().completed + f.counts().errors();
    let (due, missing) = (f.due as f64, f.due.saturating_sub(ended) as f64);
    // Requests that are in flight now have not ended yet. Their number in a healthy cluster is
    // allowed for. Requests that were in flight when the window began have ended in it.
    let under_way = due / seconds * f.service_p50_us as f64 / 1e6 + 1.0;
    let (effective, waiting) = f.recorder.concurrency(f.now);
    (missing > OFFERED_SHARE * due + under_way).then(|| {
        let why = if waiting > effective && f.plan.cluster.sim.is_some() {
            "Requests waited for the simulation's connections."
        } else if waiting > effective && f.room == Room::BROWSER {
            "Requests waited for the browser's connections: give the nodes extra addresses."
        } else if waiting > effective {
            "Requests waited for a connection: allow more."
        } else {
            "The cluster could not answer more."
        };
        format!(
            "Offered {}/s, reached {}/s: the rate was not sustained. {why} Response times grow \
             with the length of such a run.",
            three_digits(due / seconds),
            three_digits(ended as f64 / seconds),
        )
    })
}

/// Browsers lose a timing entry now and then. For a node without the header, there are none at all.
fn sources(f: &Facts) -> Option<String> {
    let sources = f.recorder.measurements().time_sources;
    let all = sources.page_clock + sources.wire;
    (sources.page_clock as f64 > PAGE_CLOCK_SHARE * all as f64).then(|| {
        format!(
            "{} of {all} service times come from the page's clock: they \
             include what the browser itself costs. Let every node send “Timing-Allow-Origin: *”.",
            sources.page_clock,
        )
    })
}

fn stood_still(f: &Facts) -> Option<String> {
    let window = f.window();
    let frozen = f.instrument.time_of(Disturbance::Frozen, window, f.now);
    let stood = f.instrument.time_of(Disturbance::StoodStill, window, f.now).max(frozen);
    let step =
        f.instrument.spans(f.now).into_iter().any(|s| {
            s.trouble == Disturbance::ClockStep && (window.0..=window.1).contains(&s.from)
        });
    if stood > Micros::ZERO {
        Some(format!(
            "fwit was frozen for {stood}, or the machine slept. \
             Requests that were under way then look slow, but were not."
        ))
    } else if step {
        Some(
            "The machine's clock was set, or it slept, during the run: see the marked times."
                .into(),
        )
    } else {
        None
    }
}

/// Missed heartbeats are included, so a p99 above the limit means that for 1 % of the time a timer
/// would have been late by more than the limit.
fn lag(f: &Facts) -> Option<String> {
    let lag = f.instrument.lag();
    let again = f.instrument.late_beats(Micros(f.limits()[0])) >= LATE_BEATS;
    (lag.len() >= 100 && again && f.matters(lag)).then(|| {
        // Clients that wait for answers send less if these come late.
        let rate = match f.plan.load.model {
            Model::Closed { .. } => ", and the throughput too low",
            Model::Open { .. } => "",
        };
        format!(
            "The sending machine was busy: latencies can be {} too long (p50), or {} (p99){rate}. fwit's own \
             timers were late by that, and by {} at most. Close other programs and run again.",
            Micros(lag.value_at_quantile(0.5)),
            Micros(lag.value_at_quantile(0.99)),
            Micros(lag.max())
        )
    })
}

/// How late timers were: mean and p99, without the part that is always there, µs.
fn own_delay(lag: &Histogram<u64>) -> Option<[u64; 2]> {
    let delays = [lag.mean() as u64, lag.value_at_quantile(0.99)];
    (lag.len() >= DELAYS_MIN).then(|| delays.map(|us| us.saturating_sub(lag.min())))
}

fn stall(f: &Facts) -> Option<String> {
    let (stall, _, _) = f.recorder.wire_histograms();
    let proxy = proxy(&f.plan.cluster.nodes);
    (stall.len() >= 300 && f.matters(stall)).then(|| {
        if !f.in_browser {
            return format!(
                "Requests waited for a new connection or a busy machine before they were sent: p50 \
                 {}, p99 {}. Service times do not include this wait.",
                Micros(stall.value_at_quantile(0.5)),
                Micros(stall.value_at_quantile(0.99))
            );
        }
        format!(
            "Requests waited inside the browser before they were sent: p50 {}, p99 {}. The cause \
             is the browser's own queue, a preflight or a busy machine. Service times do not \
             include this wait, but it lowers the rate.{proxy}",
            Micros(stall.value_at_quantile(0.5)),
            Micros(stall.value_at_quantile(0.99))
        )
    })
}

/// Chromium opens 32 connections through a proxy, over all nodes.
fn proxy(nodes: &[Node]) -> &'static str {
    let remote = nodes.iter().filter(|n| !n.url.is_loopback());
    if remote.map(|n| 6 * n.address_urls().count()).sum::<usize>() > 32 {
        " Through a proxy, the browser opens only 32 connections: let it reach the nodes directly."
    } else {
        ""
    }
}

/// Answers from the cache are always a warning, however few there are.
fn cached(f: &Facts) -> Option<String> {
    let cached: u64 = f.recorder.nodes().iter().map(|n| n.cached).sum();
    (cached > 0).then(|| {
        format!(
            "{cached} answers came out of the browser's cache and not from the nodes: with an API \
             key the browser may cache answers. Send “Cache-Control: no-store”."
        )
    })
}

/// More new connections than the load needed, and than requests without an answer have cost.
fn connections(f: &Facts) -> Option<String> {
    let new: u64 = f.recorder.nodes().iter().map(|n| n.new_connections).sum();
    let timed = f.recorder.measurements().time_sources.wire;
    let unanswered = [Outcome::Timeout, Outcome::Network, Outcome::Aborted];
    let unanswered: u64 = unanswered.map(|o| f.counts().outcomes[o.index()]).iter().sum();
    let closed = new.saturating_sub(u64::from(f.needed) + unanswered);
    (closed > CONNECTIONS_FLOOR && closed as f64 > CONNECTIONS_SHARE * timed as f64).then(|| {
        format!(
            "{new} of {timed} requests opened a new connection: something closes them (keep-alive \
             off or short, a proxy). Each one costs a round trip or more."
        )
    })
}

/// How long a client paused on average, and why.
fn pauses(f: &Facts) -> Vec<(Micros, &'static str)> {
    let Paused { after_failures, asked } = f.paused;
    let all = [(after_failures, "after failed connections"), (asked, "because nodes asked for it")];
    all.into_iter().filter(|(time, _)| *time > Micros::ZERO).collect()
}

fn paused(f: &Facts) -> String {
    let all: Vec<String> = pauses(f).iter().map(|(time, why)| format!("{time} {why}")).collect();
    format!("On average, each client paused for {}.", all.join(", and for "))
}

/// Chromium repeats a POST if its reused connection was reset before the answer. A page can't
/// detect that.
fn repeated(f: &Facts) -> Option<String> {
    let operations = f.plan.cluster.protocol.operations();
    let writes = |op: u8| operations.get(usize::from(op)).is_some_and(|o| o.kind != Kind::Read);
    let broken = f.recorder.errors.sorted().into_iter();
    let broken = broken.filter(|(key, _)| key.outcome == Outcome::Network && writes(key.op));
    let count: u64 = broken.map(|(_, tally)| tally.count).sum();
    (count > 0 && f.in_browser).then(|| {
        format!(
            "{count} writes broke off with their connection. When a connection that it used \
             before is reset, Chromium sends a POST again by itself: the cluster may have done \
             more writes than were issued."
        )
    })
}

/// Compares the run with the calibration of the same browser, against a server that does nothing.
fn ceiling(f: &Facts) -> Option<String> {
    let calibration = f.calibration?;
    if f.is_early() || calibration.requests_per_s <= 0.0 {
        return None;
    }
    let rate = (f.counts().answers() + f.counts().errors()) as f64 / f.measured().as_secs();
    let overhead = calibration.overhead_p50_us;
    if rate > OF_CEILING * calibration.requests_per_s {
        Some(format!(
            "{}/s is more than half of what this browser reaches against a server that does \
             nothing ({}/s): the browser itself may be the limit.",
            three_digits(rate),
            three_digits(calibration.requests_per_s)
        ))
    } else if f.service_p50_us > 0 && overhead as f64 > OF_SERVICE * f.service_p50_us as f64 {
        Some(format!(
            "A request to a server that does nothing takes {} here, against a service p50 of {}: \
             a good part of the time may be the browser's.",
            Micros(overhead),
            Micros(f.service_p50_us)
        ))
    } else {
        None
    }
}

fn littles_law_sign(f: &Facts, annotations: &[Annotation]) -> Option<String> {
    let failing = annotations.iter().filter(|a| a.kind == Disturbance::NotClosed).count();
    let ratio = f.recorder.littles_law_ratio(f.now).filter(|_| f.over && !f.is_early());
    let whole = ratio.filter(|ratio| (ratio - 1.0).abs() > LITTLES_LAW);
    match (whole, failing) {
        (Some(littles_law_ratio), _) => Some(format!(
            "Little's law does not hold: the recorded times make {littles_law_ratio:.2} of the time that \
             requests were counted as under way, instead of 1. Time was lost, by a suspended tab \
             for example."
        )),
        (None, 1..) => Some(format!(
            "Little's law does not hold in {failing} intervals of 5 s: time or requests were lost \
             there. See the marked times."
        )),
        _ => None,
    }
}

fn pressure(f: &Facts) -> Option<String> {
    let share = f.share_of(Disturbance::Pressure);
    let lag = f.instrument.lag();
    // If timers were hardly late, the page itself kept up.
    let in_time = lag.len() >= 100 && !f.matters(lag);
    let most = if in_time { PRESSURE_SHARE_IN_TIME } else { PRESSURE_SHARE };
    (share > most && !f.is_early()).then(|| {
        format!(
            "The computer that sends the load was busy for {}% of the time: latencies can be too long. \
             Close other programs and run again.",
            three_digits(100.0 * share)
        )
    })
}

/// The disturbances, with their times in seconds since the start.
fn annotations(f: &Facts) -> Vec<Annotation> {
    let (start, _, to) = f.recorder.windows();
    let end = f.now.min(to);
    let mut list: Vec<Annotation> = Vec::new();
    for span in f.instrument.spans(f.now) {
        let (from, until) = (span.from.max(start), span.until.min(end));
        if from <= until && span.until >= start {
            list.push(Annotation {
                at_s: short(from.since(start).as_secs()),
                until_s: short(until.since(start).as_secs()),
                kind: span.trouble,
                words: span.trouble.label().into(),
            });
        }
    }
    let failing = if f.over { littles_law::failing(f.recorder, f.now) } else { Vec::new() };
    for (second, littles_law_ratio) in failing {
        list.push(Annotation {
            at_s: second as f64,
            until_s: (second + littles_law::INTERVAL) as f64,
            kind: Disturbance::NotClosed,
            words: format!("{}: {littles_law_ratio:.2}", Disturbance::NotClosed.label()),
        });
    }
    list
}

/// Figures to display.
fn figures(f: &Facts) -> Vec<(String, String)> {
    let (stall, server, redirect) = f.recorder.wire_histograms();
    let two = |h: &Histogram<u64>| {
        format!(
            "p50 {}, p99 {}",
            Micros(h.value_at_quantile(0.5)),
            Micros(h.value_at_quantile(0.99))
        )
    };
    let mut list = Vec::new();
    for (label, histogram) in [
        (if f.in_browser { "stall in the browser" } else { "wait for new connections" }, stall),
        ("time by the nodes' own word (Server-Timing)", server),
        ("cost of redirects", redirect),
        ("lateness of the engine's heartbeat", f.instrument.lag()),
    ] {
        if !histogram.is_empty() {
            list.push((label.into(), two(histogram)));
        }
    }
    list.extend(
        pauses(f)
            .into_iter()
            .map(|(time, why)| (format!("pauses of a client {why}"), time.to_string())),
    );
    let connections: u64 = f.recorder.nodes().iter().map(|n| n.new_connections).sum();
    list.push(("new connections in the measured window".into(), connections.to_string()));
    let Counts { redirected, preflights, .. } = f.counts();
    list.push(("redirected requests".into(), redirected.to_string()));
    if preflights > 0 {
        let text = format!("{preflights}, which the nodes served too");
        list.push(("CORS preflights in the measured window".into(), text));
    }
    if f.instrument.knows_pressure {
        let share =
            format!("{}% of the time", three_digits(100.0 * f.share_of(Disturbance::Pressure)));
        list.push(("CPU under critical pressure".into(), share));
    }
    if let Some(c) = f.calibration {
        let service = c.service_p50_us.map(|us| format!(" (service p50 {})", Micros(us)));
        let text = format!(
            "{}/s with {} at a time{}; one alone p50 {}, p99 {}",
            three_digits(c.requests_per_s),
            c.in_flight,
            service.unwrap_or_default(),
            Micros(c.overhead_p50_us),
            Micros(c.overhead_p99_us)
        );
        list.push(("this browser against a server that does nothing".into(), text));
    }
    list
}

#[cfg(test)]
mod tests {
    use fwit_model::plan::BaseUrl;

    use super::*;

    #[test]
    fn a_proxy_is_named_where_the_plan_wants_more_connections_than_it_gets() {
        let nodes = |host: &str, count: usize| -> Vec<Node> {
            let url = BaseUrl::parse(&format!("http://{host}")).unwrap();
            vec![Node { name: "n1".into(), url, extra_addresses: Vec::new() }; count]
        };
        assert!(proxy(&nodes("db.example", 6)).contains("32 connections"));
        assert_eq!(proxy(&nodes("db.example", 5)), "");
        assert_eq!(proxy(&nodes("127.0.0.1:7101", 20)), "");
    }
}
