//! The connection check: probes every address of a plan for the properties that a load test depends
//! on. The search for extra addresses sends fewer requests, and has a shorter timeout.

use std::cell::RefCell;
use std::collections::HashMap;

use futures_util::future::join_all;
use fwit_engine::diagnostics::connection_check::{AddressProbeResult, NodeConnectionCheck};
use fwit_engine::environment::{
    Clock, RedirectMode, TimingAvailability, Transport, TransportRequest, TransportResponse,
    with_timeout,
};
use fwit_engine::identity::authenticator::with_api_key;
use fwit_plan::plan::{BaseUrl, NodeConfig, Plan};
use fwit_plan::protocol::{NodeStatus, Protocol};
use fwit_plan::secret::{Redactor, fingerprint};
use fwit_quantities::sample::NetworkTiming;
use fwit_quantities::units::Micros;

use crate::TaskHost;

/// Maximum number of requests to an address. The shortest round trip is reported.
const MAX_PROBE_REQUESTS: usize = 5;
/// How long the search for extra addresses waits for an address.
const ADDRESS_SEARCH_TIMEOUT: Micros = Micros(1_000_000);
/// After a response that took this long, no more requests are sent.
const SLOW_RESPONSE_THRESHOLD: Micros = Micros(1_000_000);
/// How long the probe of a node's status waits for each response.
const STATUS_TIMEOUT: Micros = Micros(3_000_000);
/// A browser reports a timing a moment after the response. The check waits up to 100 ms for it.
const TIMING_POLL_INTERVAL: Micros = Micros(5_000);
const MAX_TIMING_POLLS: u32 = 20;

/// How many requests an address gets, and how long each may take.
#[derive(Clone, Copy)]
struct ProbeOptions {
    max_requests: usize,
    /// Timeout of each request.
    timeout: Micros,
    /// Whether an address whose responses can't be read gets a `no-cors` request, to see if it
    /// responds at all.
    tries_no_cors: bool,
}

/// Checks every address of a plan's nodes, all at the same time.
pub async fn check_connections(
    host: impl TaskHost,
    plan_json: String,
    api_key: Option<String>,
) -> Result<Vec<NodeConnectionCheck>, String> {
    // A request may take as long as in the run.
    let options = |plan: &Plan| ProbeOptions {
        max_requests: MAX_PROBE_REQUESTS,
        timeout: plan.load.timeout,
        tries_no_cors: true,
    };
    probe_all_nodes(&host, &plan_json, api_key, options).await
}

/// Sends one request to every address of a plan's nodes, all at the same time, for about a second.
/// If no requests can be sent, nothing is found.
pub async fn probe_extra_addresses(
    host: impl TaskHost,
    plan_json: String,
    api_key: Option<String>,
) -> Result<Vec<NodeConnectionCheck>, String> {
    let options = |_: &Plan| ProbeOptions {
        max_requests: 1,
        timeout: ADDRESS_SEARCH_TIMEOUT,
        tries_no_cors: false,
    };
    Ok(probe_all_nodes(&host, &plan_json, api_key, options).await.unwrap_or_default())
}

/// Requests a node's status twice, because the first round trip includes the connection setup.
pub async fn probe_node_status(
    host: impl TaskHost,
    plan_json: String,
    api_key: Option<String>,
) -> Result<Vec<NodeConnectionCheck>, String> {
    probe_all_nodes(&host, &plan_json, api_key, |_| ProbeOptions {
        max_requests: 2,
        timeout: STATUS_TIMEOUT,
        tries_no_cors: true,
    })
    .await
}

async fn probe_all_nodes(
    host: &impl TaskHost,
    plan_json: &str,
    mut api_key: Option<String>,
    options: impl Fn(&Plan) -> ProbeOptions,
) -> Result<Vec<NodeConnectionCheck>, String> {
    let mut plan = crate::parse_plan(plan_json)?;
    if plan.cluster.sim.is_some() {
        return Err("A simulated cluster is always there: nothing to check.".into());
    }
    if let Some(message) = plan.cluster.protocol.describe_missing_secrets() {
        return Err(message);
    }
    let options = options(&plan);
    let transport = host.connect_plan(&mut plan, &mut api_key)?;
    let clock = host.clock();
    let prober = Prober {
        host,
        plan: &plan,
        transport: &transport,
        clock: &clock,
        api_key: api_key.as_deref(),
        redactor: Redactor::for_api_key(api_key.as_deref()),
        options,
        timings: RefCell::default(),
    };
    let nodes = join_all(plan.cluster.nodes.iter().map(|node| prober.probe_node(node))).await;

    Ok(nodes)
}

/// What the probes of all addresses share.
struct Prober<'a, H: TaskHost> {
    host: &'a H,
    plan: &'a Plan,
    transport: &'a H::Transport,
    clock: &'a H::Clock,
    api_key: Option<&'a str>,
    redactor: Redactor,
    options: ProbeOptions,
    /// By ticket. All addresses are probed at once, so a probe that reads the browser's timings
    /// saves them for the others.
    timings: RefCell<HashMap<u64, Option<NetworkTiming>>>,
}

impl<H: TaskHost> Prober<'_, H> {
    async fn probe_node(&self, node: &NodeConfig) -> NodeConnectionCheck {
        let extra = node.extra_addresses.iter().filter(|url| **url != node.url);
        let urls = std::iter::once(&node.url).chain(extra);
        let addresses = join_all(urls.map(|url| self.probe_address(url))).await;
        NodeConnectionCheck { name: node.name.clone(), addresses }
    }

    async fn probe_address(&self, url: &BaseUrl) -> AddressProbeResult {
        let page = self.host.page_origin().unwrap_or_default();
        let protocol = &self.plan.cluster.protocol;
        let mut facts = AddressProbeResult {
            url: url.to_string(),
            path: protocol.status_request().path.into_owned(),
            traceparent: self.plan.cluster.traceparent,
            page_origin: page.clone(),
            has_login: protocol.login().is_some(),
            is_native: self.host.page_origin().is_none(),
            page_is_secure: page.starts_with("https:"),
            page_is_loopback: BaseUrl::parse(&page).is_ok_and(|page| page.is_loopback()),
            ..AddressProbeResult::default()
        };
        self.send_status_requests(&url.to_string(), &mut facts).await;

        if !facts.readable && self.options.tries_no_cors {
            let status_url = format!("{url}{}", facts.path);
            let request = self.host.has_unreadable_response(&status_url);
            let responds = with_timeout(self.clock, self.options.timeout, request).await;
            facts.reachable = facts.hidden_redirect || responds == Some(true);
        }
        facts
    }

    /// Ends early after a failure, a followed redirect or a slow response.
    async fn send_status_requests(&self, base: &str, facts: &mut AddressProbeResult) {
        let protocol = &self.plan.cluster.protocol;
        let request = protocol.status_request();
        let key = self.api_key.filter(|key| protocol.auth_header(key).is_some());
        let headers = key.and_then(|key| with_api_key(protocol, &request.headers, key));
        let with_key = request.with_headers(headers.as_ref().unwrap_or(&request.headers));
        let mut call = TransportRequest::with_text(0, base, &with_key);
        for _ in 0..self.options.max_requests {
            let start = self.clock.now();
            let response =
                with_timeout(self.clock, self.options.timeout, self.transport.send(&call)).await;
            let reply = match response {
                Some(Ok(reply)) => reply,
                Some(Err(error)) => {
                    facts.failure = Some(self.redactor.redact(&error.message()));
                    return;
                }
                None => {
                    facts.waited_us = Some(self.options.timeout.0);
                    return;
                }
            };
            facts.hidden_redirect = reply.redirect;
            if reply.redirect {
                // The target of a redirect is visible only by following it. That is done without
                // the key.
                call = TransportRequest::with_text(0, base, &request)
                    .with_redirects(RedirectMode::Any);
                continue;
            }

            let elapsed = self.clock.now().since(start);
            record_round_trip(facts, elapsed);
            record_response(facts, protocol, &reply, &self.redactor);
            if let Some(timing) = self.wait_for_timing(reply.network_timing).await {
                facts.timing_header = true;
                facts.http_version = timing.http_version.label().into();
                record_round_trip(facts, timing.service_time());
            }
            if facts.redirects_to.is_some() || elapsed > SLOW_RESPONSE_THRESHOLD {
                return;
            }
        }
    }

    async fn wait_for_timing(&self, timing: TimingAvailability) -> Option<NetworkTiming> {
        let TimingAvailability::Pending(ticket) = timing else { return timing.known().copied() };
        for _ in 0..MAX_TIMING_POLLS {
            self.timings.borrow_mut().extend(self.transport.drain_resource_timings());
            if let Some(timing) = self.timings.borrow_mut().remove(&ticket) {
                return timing;
            }
            self.clock.sleep_until(self.clock.now() + TIMING_POLL_INTERVAL).await;
        }
        None
    }
}

/// Keeps the shortest one.
fn record_round_trip(facts: &mut AddressProbeResult, time: Micros) {
    facts.round_trip_us = Some(facts.round_trip_us.map_or(time.0, |min_us| min_us.min(time.0)));
}

fn record_response(
    facts: &mut AddressProbeResult,
    protocol: &Protocol,
    reply: &TransportResponse,
    redactor: &Redactor,
) {
    facts.reachable = true;
    facts.readable = true;
    facts.status = Some(reply.status);
    facts.redirects_to = reply.final_url.as_ref().map(|url| redactor.redact(url));

    let text = reply.unmasked_text();
    let status = text.and_then(|text| protocol.parse_node_status(text));
    facts.protocol_fits =
        status.is_some() && !protocol.is_foreign_status_response(reply.status, text);
    facts.knows_leader = status.as_ref().is_some_and(NodeStatus::shows_a_leader);
    // After a redirect, the status is that of another node.
    let status = status.filter(|_| facts.redirects_to.is_none()).unwrap_or_default();
    facts.node = status.name.map(|name| redactor.redact(&name.into()));
    facts.cluster = status.cluster_id.as_deref().map(fingerprint);
    facts.role = status.is_leader.map(|leads| if leads { "leader" } else { "follower" }.into());
}
