//! Runs against a server whose slow requests have one known cause, or none, among attributes that
//! don't matter.

use std::cell::RefCell;

use fwit_analysis::run::summary::build_run_view;
use fwit_engine::environment::{
    Clock as _, ConcurrencyLimits, TimingAvailability, Transport, TransportError, TransportRequest,
    TransportResponse,
};
use fwit_engine::live_run::StopHandle;
use fwit_engine::sim::clock::VirtualClock;
use fwit_plan::plan::BaseUrl;
use fwit_plan::plan::serialization::parse_plan;
use fwit_plan::protocol::EventSubscription;
use fwit_quantities::sample::NetworkTiming;
use fwit_quantities::units::Micros;
use fwit_run_file::explanation::{Attribute, Explanation, Term, Test, TimePattern};
use fwit_run_file::format::RunFile;
use fwit_stats::random::RandomStream;
use serde_json::json;

use crate::rest_api::ScriptedEvents;
use crate::test_run::TestRun;

const KEY_COUNT: u32 = 25;
const SLOW_KEY_SUFFIX: &str = "-7";
/// So many stalls are in a run. Each takes a tenth of the time until the next.
const STALL_COUNT: f64 = 5.0;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Cause {
    Header,
    TwoHeaders,
    Node,
    Stall,
    StallOfNode,
    Size,
    Key,
    NewConnection,
    /// Random requests are slow.
    Chance,
    /// The latencies have one group with a long tail.
    LongTail,
    /// Random requests are slow, but more of them at some times.
    Bursts,
}

impl Cause {
    pub const PLANTED: [Cause; 8] = [
        Self::Header,
        Self::TwoHeaders,
        Self::Node,
        Self::Stall,
        Self::StallOfNode,
        Self::Size,
        Self::Key,
        Self::NewConnection,
    ];
    pub const ABSENT: [Cause; 3] = [Self::Chance, Self::LongTail, Self::Bursts];

    /// Whether the explanation of the run names this cause, and no other.
    pub fn is_named_in(self, file: &RunFile) -> bool {
        let slow = build_run_view(file).file.explanations.slow;
        let Explanation { mut condition, when, .. } = slow.map(|(_, it)| it).unwrap_or_default();
        condition.sort_by(|a, b| a.attribute.cmp(&b.attribute));
        let term =
            |attribute, value: &str| Term { attribute, test: Test::OneOf(vec![value.into()]) };
        let label = |name: &str, value| term(Attribute::Label(name.into()), value);
        let has_stalls = matches!(when, Some(TimePattern::Stalls { period_s: Some(_), .. }));
        let is_right = match (self, &condition[..]) {
            (Cause::Header, _) => condition == [label("x-cache", "MISS")],
            (Cause::TwoHeaders, _) => {
                condition == [label("x-cache", "MISS"), label("x-upstream", "app-2")]
            }
            (Cause::Node | Cause::StallOfNode, _) => condition == [term(Attribute::Node, "n2")],
            (
                Cause::Size,
                [Term { attribute: Attribute::ReceivedBytes, test: Test::AtLeast(bytes) }],
            ) => (80_000..100_000).contains(bytes),
            (Cause::Key, [Term { attribute: Attribute::Key, test: Test::OneOf(keys) }]) => {
                matches!(&keys[..], [key] if key.ends_with(SLOW_KEY_SUFFIX))
            }
            (Cause::Size | Cause::Key, _) => false,
            (Cause::NewConnection, _) => condition == [term(Attribute::NewConnection, "yes")],
            (Cause::Stall | Cause::Chance | Cause::LongTail | Cause::Bursts, _) => {
                condition.is_empty()
            }
        };
        is_right
            && if matches!(self, Cause::Stall | Cause::StallOfNode) {
                has_stalls
            } else {
                when.is_none()
            }
    }
}

/// A run of about so many requests. The seed chooses the load, the latencies, and how many of the
/// requests with the cause are slow.
pub fn run_with_cause(cause: Cause, request_count: u32, seed: u64) -> RunFile {
    let mut random = RandomStream::new(seed, "case", 0);
    let median_us = random.lognormal(8_000.0, 0.5).clamp(4_000.0, 20_000.0);
    let duration_s = f64::from(20 + random.uniform_below(40));
    let rate = f64::from(request_count) / duration_s;
    let mut load = json!({ "warmup_s": 0, "duration_s": duration_s });
    // A closed load hides stalls.
    if random.bernoulli(0.5) || matches!(cause, Cause::Stall | Cause::StallOfNode) {
        (load["model"], load["rate_per_s"], load["clients"]) =
            (json!("open"), json!(rate), json!(30));
    } else {
        let clients = (rate * median_us / 1e5).clamp(30.0, 900.0).round();
        (load["clients"], load["think_ms"]) =
            (json!(clients as u32), json!((1e3 * clients / rate - median_us / 500.0).max(0.0)));
        load["think_jitter_ms"] = json!(load["think_ms"].as_f64().unwrap() / 2.0);
    }
    let request = json!({ "method": "GET", "path": "/kv/${key}?page=${int(1,4)}" });
    let protocol = json!({ "version": 3, "title": "API", "operations": [{ "name": "get", "kind": "read", "key": "any", "request": request }] });
    let nodes = ["http://a.test", "http://b.test", "http://c.test"];
    let plan = json!({
        "cluster": { "protocol": "custom", "custom": protocol, "nodes": nodes },
        "load": load, "keys": { "space": KEY_COUNT }, "seed": seed % 1_000_000,
    });
    let clock = VirtualClock::default();
    let server = PlantedServer {
        cause,
        median_us,
        sigma: if cause == Cause::LongTail { 1.2 } else { 0.1 + 0.3 * random.uniform_unit() },
        slowdown: 10.0 + 40.0 * random.uniform_unit(),
        slow_share: if cause == Cause::Key || random.bernoulli(0.5) {
            1.0
        } else {
            0.3 + 0.7 * random.uniform_unit()
        },
        stall_period_s: duration_s / STALL_COUNT,
        clock: clock.clone(),
        random: RefCell::new(random),
    };
    let plan = parse_plan(&plan.to_string()).unwrap();
    let run = TestRun::new(
        plan,
        server,
        clock.clone(),
        format!("run{seed}"),
        None,
        StopHandle::default(),
    );
    let ended = clock.block_on(run.execute(|_| ())).unwrap().unwrap();
    run.to_run_file(ended, &Default::default())
}

struct PlantedServer {
    cause: Cause,
    median_us: f64,
    /// Of the logarithms of the latencies.
    sigma: f64,
    slowdown: f64,
    /// Of the requests that have the cause.
    slow_share: f64,
    stall_period_s: f64,
    clock: VirtualClock,
    random: RefCell<RandomStream>,
}

impl PlantedServer {
    fn respond(&self, call: &TransportRequest<'_>) -> (Micros, TransportResponse) {
        let random = &mut *self.random.borrow_mut();
        let (now, is_at_n2) = (self.clock.now(), call.base.contains("b.test"));
        let [is_miss, new_connection] = [0.3, 0.08].map(|share| random.bernoulli(share));
        let [upstream, shard, bytes] = [3, 12, 100_000].map(|count| random.uniform_below(count));
        let phase = now.as_secs() / self.stall_period_s % 1.0;
        let has_cause = match self.cause {
            Cause::Header => is_miss,
            Cause::TwoHeaders => is_miss && upstream == 2,
            Cause::Node => is_at_n2,
            Cause::Size => bytes >= 90_000,
            Cause::Key => call.request.path.contains(&format!("{SLOW_KEY_SUFFIX}?")),
            Cause::NewConnection => new_connection,
            Cause::Chance => random.bernoulli(0.08),
            Cause::Bursts => random.bernoulli(if phase < 0.3 { 0.25 } else { 0.01 }),
            Cause::Stall | Cause::StallOfNode | Cause::LongTail => false,
        };
        let factor =
            if has_cause && random.bernoulli(self.slow_share) { self.slowdown } else { 1.0 };
        let stalls = self.cause == Cause::Stall || self.cause == Cause::StallOfNode && is_at_n2;
        let stall_s = if stalls && (0.5..0.6).contains(&phase) {
            (0.6 - phase) * self.stall_period_s
        } else {
            0.0
        };
        let end = now
            + Micros::from_secs(stall_s)
            + Micros((factor * random.lognormal(self.median_us, self.sigma)) as u64);

        // The last four follow the time or the latency.
        let (cache, end_s) = (if is_miss { "MISS" } else { "HIT" }, end.as_secs());
        let headers = format!(
            "Server:test\nX-Cache:{cache}\nX-Upstream:app-{upstream}\nX-Shard:s{shard}\nDate:{}\nX-Epoch:{}\nX-Version:v{}\nX-Runtime:{:.1}\n",
            (end_s / 4.0) as u32,
            u8::from(phase < 0.3),
            u8::from(end_s > 2.0 * self.stall_period_s),
            end.since(now).as_secs(),
        );
        let timing = NetworkTiming {
            request_start: now,
            response_end: end,
            new_connection,
            ..NetworkTiming::default()
        };
        let response = TransportResponse {
            status: 200,
            bytes: bytes.into(),
            all_headers: call.header_demand.applies(200, end).then(|| headers.into()),
            network_timing: TimingAvailability::Known(timing),
            ..TransportResponse::default()
        };
        (end, response)
    }
}

impl Transport for PlantedServer {
    type Events = ScriptedEvents;

    async fn send(&self, call: &TransportRequest<'_>) -> Result<TransportResponse, TransportError> {
        let (end, response) = self.respond(call);
        self.clock.sleep_until(end).await;
        Ok(response)
    }

    fn concurrency_limits(&self) -> ConcurrencyLimits {
        ConcurrencyLimits::UNBOUNDED
    }

    fn drain_resource_timings(&self) -> Vec<(u64, Option<NetworkTiming>)> {
        Vec::new()
    }

    fn subscribe(&self, _: &BaseUrl, _: &EventSubscription) -> ScriptedEvents {
        ScriptedEvents::default()
    }
}
