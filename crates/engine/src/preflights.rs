//! CORS preflights: which requests need one. A model of the browser's preflight cache forecasts
//! them before a run, and counts them during it.
//!
//! A browser sends a preflight before a request that is not simple (Fetch standard): one with
//! another method than GET, HEAD or POST, with another content type than a form's or plain text, or
//! with a custom header such as the API key's. It caches the permission by the whole URL, including
//! the fragment, for as long as the node allows (`Access-Control-Max-Age`, by default 5 s). A page
//! can't see preflights, so tests compare this model with a server that counts them.

use std::cmp::Reverse;
use std::collections::{BinaryHeap, HashMap};

use super::choice::{Chooser, Chosen};
use super::environment::Room;
use fwit_model::plan::{Model, Plan};
use fwit_model::protocol::{Choice, Kind, Protocol};
use fwit_quantities::units::Micros;
use fwit_stats::random::Stream;

/// How long a permission is cached if the node does not send a time.
pub const MAX_AGE_DEFAULT: Micros = Micros(5_000_000);
/// The longest time for which Chromium caches a permission.
pub const MAX_AGE_MOST: Micros = Limits::CHROMIUM.age;
/// Most requests that a forecast simulates, because it is repeated at every edit of the plan. If
/// they end before the measured window, the second half of them counts instead.
const PLAYED_MAX: u64 = 20_000;
/// The response time in a forecast, if none is known.
pub const ANSWER_DEFAULT: Micros = Micros(20_000);

/// The limits of a browser's preflight cache.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// Most URLs.
    pub urls: usize,
    /// How many URLs it drops when the cache is full.
    pub dropped: usize,
    /// The longest time for which a permission is cached.
    pub age: Micros,
}

impl Limits {
    /// Chromium and browsers based on it.
    pub const CHROMIUM: Limits = Limits { urls: 1_024, dropped: 10, age: Micros(7_200_000_000) };
    pub const FIREFOX: Limits = Limits { urls: 100, dropped: 1, age: Micros(86_400_000_000) };
    /// Safari. The number of URLs is not limited.
    pub const SAFARI: Limits = Limits { urls: usize::MAX, dropped: 1, age: Micros(600_000_000) };

    /// The limits of the browser with this `navigator.userAgent`.
    pub fn of(user_agent: &str) -> Limits {
        if user_agent.contains("Firefox/") {
            Limits::FIREFOX
        } else if user_agent.contains("Safari/") && !user_agent.contains("Chrom") {
            Limits::SAFARI
        } else {
            Limits::CHROMIUM
        }
    }
}

impl Default for Limits {
    fn default() -> Self {
        Limits::CHROMIUM
    }
}

/// A model of the browser's preflight cache.
#[derive(Debug)]
pub struct PreflightCache {
    limits: Limits,
    until: HashMap<String, Micros>,
    random: Stream,
}

impl Default for PreflightCache {
    fn default() -> Self {
        PreflightCache::new(Limits::default())
    }
}

impl PreflightCache {
    /// An empty cache.
    pub fn new(limits: Limits) -> PreflightCache {
        PreflightCache {
            limits,
            until: HashMap::new(),
            random: Stream::new(0, "preflight cache", 0),
        }
    }

    /// Whether the browser sends a preflight before a request to `url` at `now` that is not simple.
    /// If so, the permission is cached for `max_age`.
    pub fn asks(&mut self, url: &str, now: Micros, max_age: Micros) -> bool {
        if self.until.get(url).is_some_and(|until| *until > now) {
            return false;
        }
        let Limits { urls: most, dropped, age } = self.limits;
        if !self.until.contains_key(url) && self.until.len() >= most {
            self.until.retain(|_, until| *until > now);
        }
        if self.until.len() >= most {
            let mut urls: Vec<String> = self.until.keys().cloned().collect();
            urls.sort_unstable();
            self.random.shuffle(&mut urls);
            urls.iter().take(dropped).for_each(|url| {
                self.until.remove(url);
            });
        }
        self.until.insert(url.to_string(), now + max_age.min(age));
        true
    }
}

/// Assumptions of a forecast about the nodes and the browser.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Assumed {
    /// How long a permission is cached.
    pub max_age: Micros,
    /// The response time.
    pub answer: Micros,
    /// The limits of this browser's preflight cache.
    pub limits: Limits,
}

impl Default for Assumed {
    fn default() -> Self {
        let limits = Limits::default();
        Assumed { max_age: MAX_AGE_DEFAULT, answer: ANSWER_DEFAULT, limits }
    }
}

/// The preflights of one operation, in the measured window.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct OpForecast {
    pub op: String,
    /// Simulated requests, including every hop.
    pub requests: u64,
    /// Preflights before these requests.
    pub preflights: u64,
    /// The URL contains the value's key, so each key needs its own preflights.
    pub by_key: bool,
}

impl OpForecast {
    /// Preflights per request.
    pub fn share(&self) -> f64 {
        if self.requests == 0 { 0.0 } else { self.preflights as f64 / self.requests as f64 }
    }
}

/// The time of a client's next request, and the client's number.
type Turn = Reverse<(Micros, u32)>;

/// Simulates the plan's requests with its seed, and counts preflights. Operations without
/// preflights are omitted. This is for pages of another origin: a page that the nodes serve
/// themselves needs no preflights.
pub fn forecast(plan: &Plan, has_key: bool, assumed: Assumed) -> Vec<OpForecast> {
    let protocol = &*plan.cluster.protocol;
    // Both the key and `traceparent` are headers that a simple request can't have.
    let has_key = has_key || plan.cluster.traceparent;
    if plan.cluster.sim.is_some() || !any(protocol, plan, has_key) {
        return Vec::new();
    }
    let mut world = Forecast::new(plan, protocol, has_key, assumed);
    world.play();
    world.found.retain(|op| op.preflights > 0);
    world.found
}

/// Whether any operation of the mix needs a preflight.
fn any(protocol: &Protocol, plan: &Plan, has_key: bool) -> bool {
    let needs = |op| {
        let request = protocol.request(op, &Choice { key: "a", value: "\"v\"", version: "0" });
        has_key || !request.is_simple()
    };
    plan.mix.iter().enumerate().any(|(op, (_, weight))| *weight > 0 && needs(op))
}

struct Forecast<'a> {
    plan: &'a Plan,
    protocol: &'a Protocol,
    has_key: bool,
    assumed: Assumed,
    cache: PreflightCache,
    /// For each address, the time until which each of its slots is in use.
    slots: Vec<Vec<Micros>>,
    /// The addresses of each node.
    addresses: Vec<Vec<usize>>,
    /// For each URL, the time until which each of its numbered fragments is in use.
    names: HashMap<String, Vec<Micros>>,
    found: Vec<OpForecast>,
}

impl<'a> Forecast<'a> {
    fn new(
        plan: &'a Plan,
        protocol: &'a Protocol,
        has_key: bool,
        assumed: Assumed,
    ) -> Forecast<'a> {
        let mut addresses = Vec::new();
        let mut count = 0;
        for node in &plan.cluster.nodes {
            let url_count = node.address_urls().count();
            addresses.push((count..count + url_count).collect());
            count += url_count;
        }
        let by_key = |op: usize| {
            let path = |key: &str| {
                protocol
                    .request(op, &Choice { key, value: "\"v\"", version: "0" })
                    .path
                    .into_owned()
            };
            path("a") != path("b")
        };
        let operations = protocol.operations().iter().enumerate();
        let found = operations.map(|(op, operation)| OpForecast {
            op: operation.name.clone(),
            by_key: by_key(op),
            ..OpForecast::default()
        });
        Forecast {
            plan,
            protocol,
            has_key,
            assumed,
            cache: PreflightCache::new(assumed.limits),
            slots: vec![vec![Micros::ZERO; Room::BROWSER.address as usize]; count],
            addresses,
            names: HashMap::new(),
            found: found.collect(),
        }
    }

    fn play(&mut self) {
        let load = &self.plan.load;
        let mut choosers: Vec<Chooser> =
            (0..load.clients).map(|e| Chooser::new(self.plan, e, "forecast")).collect();
        let homes = self.plan.cluster.nodes.len() as u32;
        let home =
            |e: u32| Stream::new(self.plan.seed, "home", u64::from(e)).below(homes.max(1)) as usize;
        let mut turns: BinaryHeap<Turn> = BinaryHeap::new();
        let gap = match load.model {
            Model::Open { rate_per_s, .. } => {
                Some(Micros::from_secs(f64::from(load.clients) / rate_per_s.max(1e-3)))
            }
            Model::Closed { .. } => None,
        };
        for (e, chooser) in choosers.iter_mut().enumerate() {
            let spread = |gap: Micros| Micros(gap.0 * e as u64 / u64::from(load.clients.max(1)));
            turns
                .push(Reverse((gap.map_or_else(|| chooser.first(Micros::ZERO), spread), e as u32)));
        }
        let operations = self.protocol.operations();
        let mut chosen = Chosen::default();
        let mut played = 0;
        while let Some(Reverse((due, e))) = turns.pop() {
            played += 1;
            let in_window = due >= load.warmup || played > PLAYED_MAX / 2;
            if due >= load.total() || played > PLAYED_MAX {
                break;
            }
            let Some(chooser) = choosers.get_mut(e as usize) else { break };
            chosen.op = chooser.pick(operations);
            chooser.choose(operations, "fwit-forecast", due, &mut chosen);
            let writes = operations.get(chosen.op).is_some_and(|o| o.kind != Kind::Read);
            // The leader is not known before the run, so this assumes the first node.
            let sticky = !self.plan.disable_leader_stickiness;
            let first = if sticky { 0 } else { home(e) };
            let mut done = self.hop(first, e, &chosen, due, in_window);
            if writes && first != 0 {
                done = self.hop(0, e, &chosen, done, in_window);
            }
            chooser.succeeded(operations, &chosen, None);
            let next = gap.map_or_else(|| done + chooser.think(), |gap| due + gap);
            turns.push(Reverse((next, e)));
        }
    }

    /// Simulates a hop at a node, with the first free slot of the client's address and a free
    /// fragment. Returns when it ends.
    fn hop(&mut self, node: usize, e: u32, chosen: &Chosen, due: Micros, counts: bool) -> Micros {
        let addresses = self.addresses.get(node).map_or(&[][..], Vec::as_slice);
        let Some(&address) = addresses.get(e as usize % addresses.len().max(1)) else { return due };
        let Some(slot) = self.slots.get_mut(address).and_then(|s| s.iter_mut().min()) else {
            return due;
        };
        let sent = due.max(*slot);
        let done = sent + self.assumed.answer;
        *slot = done;
        let choice = chosen.choice();
        let request = self.protocol.request(chosen.op, &choice);
        let url = format!("{address}{}", request.path);
        let names = self.names.entry(url.clone()).or_default();
        let free = names.iter().position(|until| *until <= sent).unwrap_or(names.len());
        match names.get_mut(free) {
            Some(name) => *name = done,
            None => names.push(done),
        }
        let asks = (self.has_key || !request.is_simple())
            && self.cache.asks(&format!("{url}#{free}"), sent, self.assumed.max_age);
        if let Some(found) = self.found.get_mut(chosen.op).filter(|_| counts) {
            found.requests += 1;
            found.preflights += u64::from(asks);
        }
        done
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn firefox_and_safari_keep_less() {
        let chrome = "Mozilla/5.0 (X11) AppleWebKit/537.36 Chrome/148.0.0.0 Safari/537.36";
        let safari = "Mozilla/5.0 (Macintosh) AppleWebKit/605.1.15 Version/26.0 Safari/605.1.15";
        assert_eq!(Limits::of(chrome), Limits::CHROMIUM);
        let asked = |browser: &str, urls: u64| {
            let mut cache = PreflightCache::new(Limits::of(browser));
            let ask = |i: u64| cache.asks(&format!("/{}", i % urls), Micros(i), MAX_AGE_MOST);
            (0..10 * urls).map(ask).filter(|asked| *asked).count() as u64
        };
        let firefox = "Mozilla/5.0 (X11; rv:145.0) Gecko/20100101 Firefox/145.0";
        assert_eq!(asked(firefox, 100), 100);
        assert!(asked(firefox, 300) > 5 * 300);
        assert_eq!((asked(chrome, 300), asked(safari, 3_000)), (300, 3_000));
        let mut cache = PreflightCache::new(Limits::of(safari));
        let at = |minutes: u64| Micros(minutes * 60_000_000);
        assert!(cache.asks("/", at(0), MAX_AGE_MOST) && !cache.asks("/", at(9), MAX_AGE_MOST));
        assert!(cache.asks("/", at(11), MAX_AGE_MOST));
    }
    use fwit_model::plan::preset;

    #[test]
    fn leave_is_kept_by_url_until_it_is_over() {
        let mut cache = PreflightCache::default();
        let age = Micros(100);
        assert!(cache.asks("a", Micros(0), age) && !cache.asks("a", Micros(99), age));
        assert!(cache.asks("a#1", Micros(0), age), "a fragment is part of the URL");
        assert!(cache.asks("a", Micros(100), age));
        assert!(cache.asks("a", Micros::from_secs(8_000.0), Micros::MAX));
        assert!(cache.asks("a", Micros::from_secs(16_000.0), Micros::MAX), "two hours at most");
    }

    #[test]
    fn beyond_what_is_kept_it_asks_again_and_again() {
        let mut cache = PreflightCache::default();
        let mut asked = 0;
        for n in 0..20_000_u64 {
            let url = (n * 7_919 % 2_048).to_string();
            asked += u64::from(cache.asks(&url, Micros(n), MAX_AGE_MOST));
        }
        // Half of the URLs fit into the cache, and some of them are dropped before they are used
        // again.
        assert!((8_000..20_000).contains(&asked), "{asked}");
        assert!(cache.until.len() <= Limits::CHROMIUM.urls);
    }

    fn with_mix(op: &str) -> Plan {
        let mut plan = preset("quick").unwrap();
        plan.mix.iter_mut().for_each(|(name, w)| *w = u32::from(name == op));
        plan
    }

    #[test]
    fn simple_requests_make_none_and_a_key_makes_some() {
        assert_eq!(forecast(&preset("quick").unwrap(), false, Assumed::default()), Vec::new());
        let kept = Assumed { max_age: MAX_AGE_MOST, ..Assumed::default() };
        // The six slots of a URL need one preflight each, before the measured window.
        assert_eq!(forecast(&with_mix("set"), true, kept), Vec::new());
        // Without Max-Age, there are new preflights every 5 s: 6 for about 1,500 requests.
        let sets = forecast(&with_mix("set"), true, Assumed::default());
        assert_eq!(sets.len(), 1);
        assert!((0.002..0.006).contains(&sets[0].share()) && !sets[0].by_key, "{sets:?}");
    }

    #[test]
    fn a_day_of_warm_up_is_not_played_through() {
        let mut plan = with_mix("get");
        plan.load.warmup = Micros::from_secs(86_400.0);
        let day = forecast(&plan, true, Assumed::default());
        assert!(day[0].requests <= PLAYED_MAX / 2, "{day:?}");
        plan.load.warmup = Micros::from_secs(2.0);
        let soon = forecast(&plan, true, Assumed::default());
        assert!((day[0].share() - soon[0].share()).abs() < 0.02, "{day:?} {soon:?}");
    }

    #[test]
    fn keys_in_urls_ask_for_each() {
        let kept = Assumed { max_age: MAX_AGE_MOST, ..Assumed::default() };
        let gets = forecast(&with_mix("get"), true, kept);
        let requests = gets[0].requests;
        assert!(gets[0].by_key && gets[0].preflights < 1_000, "{gets:?}");
        assert!(requests > 5_000);
        // With more keys than the browser can cache, most requests need a preflight.
        let mut many = with_mix("get");
        many.keys.space = 100_000;
        let share = forecast(&many, true, kept)[0].share();
        assert!(share > 0.9, "{share}");
    }
}
