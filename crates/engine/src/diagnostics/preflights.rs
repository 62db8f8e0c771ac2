//! CORS preflights: which requests need one. A model of the browser's preflight cache forecasts
//! them before a run, and counts them during it.
//!
//! A browser sends a preflight before any request that is not simple (Fetch standard): one with a
//! method other than GET, HEAD or POST, with a content type other than a form's or plain text, or
//! with a custom header such as the API key's. It caches the result by the whole URL, including the
//! fragment, for as long as the node allows (`Access-Control-Max-Age`, by default 5 s). A page
//! can't see preflights, so tests compare this model with a server that counts them.

use std::cmp::Reverse;
use std::collections::{BinaryHeap, HashMap};

use crate::environment::ConcurrencyLimits;
use crate::load::request_generator::{GeneratedRequest, RequestGenerator};
use fwit_plan::plan::{LoadModel, Plan};
use fwit_plan::protocol::{OperationArgs, OperationKind, Protocol};
use fwit_quantities::units::Micros;
use fwit_stats::random::RandomStream;

/// How long a preflight is cached if the node does not send `Access-Control-Max-Age`.
pub const DEFAULT_PREFLIGHT_AGE: Micros = Micros(5_000_000);
/// The longest time for which Chromium caches a preflight.
#[cfg(test)]
pub(crate) const MAX_PREFLIGHT_AGE: Micros = PreflightCacheLimits::CHROMIUM.max_age;
/// Maximum number of requests that a forecast simulates, because it is repeated at every edit of
/// the plan. If they end before the measured window, the second half of them counts instead.
const MAX_SIMULATED_REQUESTS: u64 = 20_000;
/// The response time in a forecast, if none is known.
pub const DEFAULT_RESPONSE_TIME: Micros = Micros(20_000);

/// The limits of a browser's preflight cache.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PreflightCacheLimits {
    /// Maximum number of cached URLs.
    pub max_urls: usize,
    /// How many URLs are evicted when the cache is full.
    pub eviction_batch: usize,
    /// The longest time for which a preflight is cached.
    pub max_age: Micros,
}

/// Whether a `navigator.userAgent` is that of Safari, or of another browser with its engine.
pub fn is_webkit(user_agent: &str) -> bool {
    user_agent.contains("Safari/") && !user_agent.contains("Chrom")
}

impl PreflightCacheLimits {
    /// Chromium and browsers based on it.
    pub const CHROMIUM: PreflightCacheLimits = PreflightCacheLimits {
        max_urls: 1_024,
        eviction_batch: 10,
        max_age: Micros(7_200_000_000),
    };
    pub const FIREFOX: PreflightCacheLimits =
        PreflightCacheLimits { max_urls: 100, eviction_batch: 1, max_age: Micros(86_400_000_000) };
    /// Safari. The number of URLs is not limited.
    pub const SAFARI: PreflightCacheLimits = PreflightCacheLimits {
        max_urls: usize::MAX,
        eviction_batch: 1,
        max_age: Micros(600_000_000),
    };

    /// The limits of the browser with this `navigator.userAgent`.
    pub fn from_user_agent(user_agent: &str) -> PreflightCacheLimits {
        if user_agent.contains("Firefox/") {
            PreflightCacheLimits::FIREFOX
        } else if is_webkit(user_agent) {
            PreflightCacheLimits::SAFARI
        } else {
            PreflightCacheLimits::CHROMIUM
        }
    }
}

impl Default for PreflightCacheLimits {
    fn default() -> Self {
        PreflightCacheLimits::CHROMIUM
    }
}

/// A model of the browser's preflight cache.
#[derive(Debug)]
pub struct PreflightCache {
    limits: PreflightCacheLimits,
    expires_at: HashMap<String, Micros>,
    random: RandomStream,
}

impl Default for PreflightCache {
    fn default() -> Self {
        PreflightCache::new(PreflightCacheLimits::default())
    }
}

impl PreflightCache {
    pub fn new(limits: PreflightCacheLimits) -> PreflightCache {
        PreflightCache {
            limits,
            expires_at: HashMap::new(),
            random: RandomStream::new(0, "preflight cache", 0),
        }
    }

    /// Records a non-simple request to `url` at `now`, and returns whether the browser sends a
    /// preflight first. If so, the preflight is cached for `max_age`.
    pub fn record_request_and_check_miss(
        &mut self,
        url: &str,
        now: Micros,
        max_age: Micros,
    ) -> bool {
        if self.expires_at.get(url).is_some_and(|until| *until > now) {
            return false;
        }
        let PreflightCacheLimits { max_urls, eviction_batch: dropped, max_age: age } = self.limits;
        if !self.expires_at.contains_key(url) && self.expires_at.len() >= max_urls {
            self.expires_at.retain(|_, until| *until > now);
        }
        if self.expires_at.len() >= max_urls {
            let mut urls: Vec<String> = self.expires_at.keys().cloned().collect();
            urls.sort_unstable();
            self.random.shuffle(&mut urls);
            urls.iter().take(dropped).for_each(|url| {
                self.expires_at.remove(url);
            });
        }
        self.expires_at.insert(url.to_string(), now + max_age.min(age));
        true
    }
}

/// Assumptions of a forecast about the nodes and the browser.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ForecastAssumptions {
    /// How long a preflight is cached.
    pub max_age: Micros,
    pub response_time: Micros,
    /// The limits of this browser's preflight cache.
    pub limits: PreflightCacheLimits,
}

impl Default for ForecastAssumptions {
    fn default() -> Self {
        let limits = PreflightCacheLimits::default();
        ForecastAssumptions {
            max_age: DEFAULT_PREFLIGHT_AGE,
            response_time: DEFAULT_RESPONSE_TIME,
            limits,
        }
    }
}

/// The preflights of one operation, in the measured window.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct OperationPreflights {
    pub op: String,
    /// Simulated requests, including every hop.
    pub requests: u64,
    /// Preflights before these requests.
    pub preflights: u64,
    /// The URL contains the value's key, so each key needs its own preflights.
    pub url_contains_key: bool,
}

impl OperationPreflights {
    pub fn preflights_per_request(&self) -> f64 {
        if self.requests == 0 { 0.0 } else { self.preflights as f64 / self.requests as f64 }
    }
}

/// The time of a client's next request, and the client's number.
type ScheduledRequest = Reverse<(Micros, u32)>;

/// Simulates the plan's requests with its seed, and counts preflights. Operations without
/// preflights are omitted. This is for pages of another origin: a page that the nodes serve
/// themselves needs no preflights.
pub fn forecast_preflights(
    plan: &Plan,
    has_api_key: bool,
    assumptions: ForecastAssumptions,
) -> Vec<OperationPreflights> {
    let protocol = &*plan.cluster.protocol;
    // Both the key and `traceparent` are headers that a simple request can't have.
    let has_api_key = has_api_key || plan.cluster.traceparent || protocol.login().is_some();
    if plan.cluster.sim.is_some() || !mix_needs_preflight(protocol, plan, has_api_key) {
        return Vec::new();
    }
    let mut simulation = PreflightSimulation::new(plan, protocol, has_api_key, assumptions);
    simulation.simulate_requests();
    simulation.results.retain(|op| op.preflights > 0);
    simulation.results
}

/// Whether any operation of the mix needs a preflight.
fn mix_needs_preflight(protocol: &Protocol, plan: &Plan, has_api_key: bool) -> bool {
    let needs = |op| {
        let request =
            protocol.build_request(op, &OperationArgs { key: "a", value: "\"v\"", version: "0" });
        has_api_key || !request.is_cors_simple()
    };
    plan.mix.iter().enumerate().any(|(op, (_, weight))| *weight > 0 && needs(op))
}

struct PreflightSimulation<'a> {
    plan: &'a Plan,
    protocol: &'a Protocol,
    has_key: bool,
    assumed: ForecastAssumptions,
    cache: PreflightCache,
    /// For each address, the time until which each of its connections is in use.
    connections: Vec<Vec<Micros>>,
    /// The addresses of each node.
    addresses: Vec<Vec<usize>>,
    /// For each URL, the time until which each of its numbered fragments is in use.
    fragments: HashMap<String, Vec<Micros>>,
    results: Vec<OperationPreflights>,
}

impl<'a> PreflightSimulation<'a> {
    fn new(
        plan: &'a Plan,
        protocol: &'a Protocol,
        has_api_key: bool,
        assumptions: ForecastAssumptions,
    ) -> PreflightSimulation<'a> {
        let mut addresses = Vec::new();
        let mut count = 0;
        for node in &plan.cluster.nodes {
            let url_count = node.request_target_urls().count();
            addresses.push((count..count + url_count).collect());
            count += url_count;
        }
        let by_key = |op: usize| {
            let path = |key: &str| {
                protocol
                    .build_request(op, &OperationArgs { key, value: "\"v\"", version: "0" })
                    .path
                    .into_owned()
            };
            path("a") != path("b")
        };
        let operations = protocol.operations().iter().enumerate();
        let results = operations.map(|(op, operation)| OperationPreflights {
            op: operation.name.clone(),
            url_contains_key: by_key(op),
            ..OperationPreflights::default()
        });
        PreflightSimulation {
            plan,
            protocol,
            has_key: has_api_key,
            assumed: assumptions,
            cache: PreflightCache::new(assumptions.limits),
            connections: vec![
                vec![Micros::ZERO; ConcurrencyLimits::BROWSER.per_address as usize];
                count
            ],
            addresses,
            fragments: HashMap::new(),
            results: results.collect(),
        }
    }

    fn simulate_requests(&mut self) {
        let load = &self.plan.load;
        let mut generators: Vec<RequestGenerator> = (0..load.clients)
            .map(|client| RequestGenerator::new(self.plan, client, "forecast"))
            .collect();
        let homes = self.plan.cluster.nodes.len() as u32;
        let home = |client: u32| {
            RandomStream::new(self.plan.seed, "home", u64::from(client)).uniform_below(homes.max(1))
                as usize
        };
        let mut queue: BinaryHeap<ScheduledRequest> = BinaryHeap::new();
        let gap = match load.model {
            LoadModel::Open { rate_per_s, .. } => {
                Some(Micros::from_secs(f64::from(load.clients) / rate_per_s.max(1e-3)))
            }
            LoadModel::Closed { .. } => None,
        };
        for (client, chooser) in generators.iter_mut().enumerate() {
            let spread =
                |gap: Micros| Micros(gap.0 * client as u64 / u64::from(load.clients.max(1)));
            queue.push(Reverse((
                gap.map_or_else(|| chooser.initial_delay(Micros::ZERO), spread),
                client as u32,
            )));
        }
        let operations = self.protocol.operations();
        let mut chosen = GeneratedRequest::default();
        let mut simulated = 0;
        while let Some(Reverse((due, client))) = queue.pop() {
            simulated += 1;
            let in_window = due >= load.warmup || simulated > MAX_SIMULATED_REQUESTS / 2;
            if due >= load.total_duration() || simulated > MAX_SIMULATED_REQUESTS {
                break;
            }
            let Some(chooser) = generators.get_mut(client as usize) else { break };
            chosen.op = chooser.pick_operation(operations);
            chooser.fill_key_and_value(operations, "fwit-forecast", due, &mut chosen);
            let writes = operations.get(chosen.op).is_some_and(|o| o.kind != OperationKind::Read);
            // The leader is not known before the run, so this assumes the first node.
            let sticky = !self.plan.disable_leader_stickiness;
            let first = if sticky { 0 } else { home(client) };
            let mut done = self.simulate_hop(first, client, &chosen, due, in_window);
            if writes && first != 0 {
                done = self.simulate_hop(0, client, &chosen, done, in_window);
            }
            chooser.remember_key_after_success(operations, &chosen, None);
            let next = gap.map_or_else(|| done + chooser.next_think_time(), |gap| due + gap);
            queue.push(Reverse((next, client)));
        }
    }

    /// Simulates a hop at a node, with the first free connection of the client's address and a free
    /// fragment. Returns the time at which it ends.
    fn simulate_hop(
        &mut self,
        node: usize,
        client: u32,
        chosen: &GeneratedRequest,
        due: Micros,
        is_measured: bool,
    ) -> Micros {
        let addresses = self.addresses.get(node).map_or(&[][..], Vec::as_slice);
        let Some(&address) = addresses.get(client as usize % addresses.len().max(1)) else {
            return due;
        };
        let Some(connection) = self.connections.get_mut(address).and_then(|s| s.iter_mut().min())
        else {
            return due;
        };
        let sent = due.max(*connection);
        let done = sent + self.assumed.response_time;
        *connection = done;
        let choice = chosen.as_operation_args();
        let request = self.protocol.build_request(chosen.op, &choice);
        let url = format!("{address}{}", request.path);
        let fragments = self.fragments.entry(url.clone()).or_default();
        let free = fragments.iter().position(|until| *until <= sent).unwrap_or(fragments.len());
        match fragments.get_mut(free) {
            Some(fragment) => *fragment = done,
            None => fragments.push(done),
        }
        let sends_preflight = (self.has_key || !request.is_cors_simple())
            && self.cache.record_request_and_check_miss(
                &format!("{url}#{free}"),
                sent,
                self.assumed.max_age,
            );
        if let Some(result) = self.results.get_mut(chosen.op).filter(|_| is_measured) {
            result.requests += 1;
            result.preflights += u64::from(sends_preflight);
        }
        done
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn firefox_and_safari_have_their_own_cache_limits() {
        let chrome = "Mozilla/5.0 (X11) AppleWebKit/537.36 Chrome/148.0.0.0 Safari/537.36";
        let safari = "Mozilla/5.0 (Macintosh) AppleWebKit/605.1.15 Version/26.0 Safari/605.1.15";
        assert_eq!(PreflightCacheLimits::from_user_agent(chrome), PreflightCacheLimits::CHROMIUM);
        let count_preflights = |browser: &str, urls: u64| {
            let mut cache = PreflightCache::new(PreflightCacheLimits::from_user_agent(browser));
            let needs_preflight = |i: u64| {
                cache.record_request_and_check_miss(
                    &format!("/{}", i % urls),
                    Micros(i),
                    MAX_PREFLIGHT_AGE,
                )
            };
            (0..10 * urls).map(needs_preflight).filter(|count_preflights| *count_preflights).count()
                as u64
        };
        let firefox = "Mozilla/5.0 (X11; rv:145.0) Gecko/20100101 Firefox/145.0";
        assert_eq!(count_preflights(firefox, 100), 100);
        assert!(count_preflights(firefox, 300) > 5 * 300);
        assert_eq!((count_preflights(chrome, 300), count_preflights(safari, 3_000)), (300, 3_000));
        let mut cache = PreflightCache::new(PreflightCacheLimits::from_user_agent(safari));
        let at = |minutes: u64| Micros(minutes * 60_000_000);
        assert!(
            cache.record_request_and_check_miss("/", at(0), MAX_PREFLIGHT_AGE)
                && !cache.record_request_and_check_miss("/", at(9), MAX_PREFLIGHT_AGE)
        );
        assert!(cache.record_request_and_check_miss("/", at(11), MAX_PREFLIGHT_AGE));
    }
    use fwit_plan::plan::preset_plan;

    #[test]
    fn preflight_is_cached_by_url_until_it_expires() {
        let mut cache = PreflightCache::default();
        let age = Micros(100);
        assert!(
            cache.record_request_and_check_miss("a", Micros(0), age)
                && !cache.record_request_and_check_miss("a", Micros(99), age)
        );
        assert!(
            cache.record_request_and_check_miss("a#1", Micros(0), age),
            "a fragment is part of the URL"
        );
        assert!(cache.record_request_and_check_miss("a", Micros(100), age));
        assert!(cache.record_request_and_check_miss("a", Micros::from_secs(8_000.0), Micros::MAX));
        assert!(
            cache.record_request_and_check_miss("a", Micros::from_secs(16_000.0), Micros::MAX),
            "two hours at most"
        );
    }

    #[test]
    fn full_cache_causes_repeated_preflights() {
        let mut cache = PreflightCache::default();
        let mut preflights = 0;
        for n in 0..20_000_u64 {
            let url = (n * 7_919 % 2_048).to_string();
            preflights +=
                u64::from(cache.record_request_and_check_miss(&url, Micros(n), MAX_PREFLIGHT_AGE));
        }
        // Half of the URLs fit into the cache, and some of them are dropped before they are used
        // again.
        assert!((8_000..20_000).contains(&preflights), "{preflights}");
        assert!(cache.expires_at.len() <= PreflightCacheLimits::CHROMIUM.max_urls);
    }

    fn plan_with_only_operation(op: &str) -> Plan {
        let mut plan = preset_plan("quick").unwrap();
        plan.mix.iter_mut().for_each(|(name, w)| *w = u32::from(name == op));
        plan
    }

    #[test]
    fn api_key_causes_preflights_but_simple_requests_do_not() {
        assert_eq!(
            forecast_preflights(
                &preset_plan("quick").unwrap(),
                false,
                ForecastAssumptions::default()
            ),
            Vec::new()
        );
        let long_max_age =
            ForecastAssumptions { max_age: MAX_PREFLIGHT_AGE, ..ForecastAssumptions::default() };
        // The six connections of a URL need one preflight each, before the measured window.
        assert_eq!(
            forecast_preflights(&plan_with_only_operation("set"), true, long_max_age),
            Vec::new()
        );
        // Without Max-Age, there are new preflights every 5 s: 6 for about 1,500 requests.
        let sets = forecast_preflights(
            &plan_with_only_operation("set"),
            true,
            ForecastAssumptions::default(),
        );
        assert_eq!(sets.len(), 1);
        assert!(
            (0.002..0.006).contains(&sets[0].preflights_per_request()) && !sets[0].url_contains_key,
            "{sets:?}"
        );
    }

    #[test]
    fn long_warm_up_is_not_fully_simulated() {
        let mut plan = plan_with_only_operation("get");
        plan.load.warmup = Micros::from_secs(86_400.0);
        let day = forecast_preflights(&plan, true, ForecastAssumptions::default());
        assert!(day[0].requests <= MAX_SIMULATED_REQUESTS / 2, "{day:?}");
        plan.load.warmup = Micros::from_secs(2.0);
        let soon = forecast_preflights(&plan, true, ForecastAssumptions::default());
        assert!(
            (day[0].preflights_per_request() - soon[0].preflights_per_request()).abs() < 0.02,
            "{day:?} {soon:?}"
        );
    }

    #[test]
    fn keys_in_urls_need_a_preflight_each() {
        let long_max_age =
            ForecastAssumptions { max_age: MAX_PREFLIGHT_AGE, ..ForecastAssumptions::default() };
        let gets = forecast_preflights(&plan_with_only_operation("get"), true, long_max_age);
        let requests = gets[0].requests;
        assert!(gets[0].url_contains_key && gets[0].preflights < 1_000, "{gets:?}");
        assert!(requests > 5_000);
        // With more keys than the browser can cache, most requests need a preflight.
        let mut many = plan_with_only_operation("get");
        many.keys.space = 100_000;
        let share = forecast_preflights(&many, true, long_max_age)[0].preflights_per_request();
        assert!(share > 0.9, "{share}");
    }
}
