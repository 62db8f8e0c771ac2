//! The connection check: probes every address of a plan for the properties that a load test depends
//! on. The search for extra addresses sends fewer requests, and has a shorter timeout.

use std::cell::RefCell;
use std::collections::HashMap;

use futures_util::future::join_all;
use fwit_engine::diagnostics::connection_check::{AddressProbeResult, NodeConnectionCheck};
use fwit_engine::environment::RedirectMode;
use fwit_engine::environment::with_timeout;
use fwit_engine::environment::{Clock, TimingAvailability, Transport, TransportRequest};
use fwit_engine::identity::authenticator::with_api_key;
use fwit_plan::plan::{BaseUrl, Plan};
use fwit_plan::secret::SecretMask;
use fwit_quantities::sample::NetworkTiming;
use fwit_quantities::units::Micros;

use crate::TaskHost;

/// Timings of requests to any address, by ticket.
type TimingsByTicket = RefCell<HashMap<u64, Option<NetworkTiming>>>;

/// Maximum number of requests to an address. The shortest round trip is reported.
const MAX_PROBE_REQUESTS: usize = 5;
/// How long the search for extra addresses waits for an address.
const ADDRESS_SEARCH_TIMEOUT: Micros = Micros(1_000_000);
/// After a response that took this long, no more requests are sent.
const SLOW_RESPONSE_THRESHOLD: Micros = Micros(1_000_000);

/// How many requests an address gets, and how long each may take.
#[derive(Clone, Copy)]
struct ProbeOptions<'a> {
    api_key: Option<&'a str>,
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
        api_key: None,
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
        api_key: None,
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
        api_key: None,
        max_requests: 2,
        timeout: Micros(3_000_000),
        tries_no_cors: true,
    })
    .await
}

async fn probe_all_nodes(
    host: &impl TaskHost,
    plan_json: &str,
    mut api_key: Option<String>,
    options: impl Fn(&Plan) -> ProbeOptions<'static>,
) -> Result<Vec<NodeConnectionCheck>, String> {
    let mut plan = crate::parse_plan(plan_json)?;
    if plan.cluster.sim.is_some() {
        return Err("A simulated cluster is always there: nothing to check.".into());
    }
    let mut options = options(&plan);
    let transport = host.connect_plan(&mut plan, &mut api_key)?;
    let clock = host.clock();
    options.api_key = api_key.as_deref();
    // All addresses are checked at once and share the browser's timings. A check that reads the
    // timings saves them for the others.
    let timings = TimingsByTicket::default();
    let mut nodes = join_all(plan.cluster.nodes.iter().map(|node| async {
        let addresses = std::iter::once(&node.url)
            .chain(node.extra_addresses.iter().filter(|l| **l != node.url));
        let addresses = join_all(
            addresses
                .map(|url| probe_address(host, &plan, &transport, &clock, &timings, url, options)),
        )
        .await;
        NodeConnectionCheck { name: node.name.clone(), addresses }
    }))
    .await;
    let mask = SecretMask::for_api_key(api_key.as_deref());
    for facts in nodes.iter_mut().flat_map(|node| &mut node.addresses) {
        for text in
            [&mut facts.failure, &mut facts.redirects_to, &mut facts.node].into_iter().flatten()
        {
            *text = mask.apply(text);
        }
    }
    Ok(nodes)
}

async fn probe_address(
    host: &impl TaskHost,
    plan: &Plan,
    transport: &impl Transport,
    clock: &impl Clock,
    timings: &TimingsByTicket,
    url: &BaseUrl,
    options: ProbeOptions<'_>,
) -> AddressProbeResult {
    let page = host.page_origin().unwrap_or_default();
    let protocol = &plan.cluster.protocol;
    let mut facts = AddressProbeResult {
        url: url.to_string(),
        path: protocol.status_request().path.into_owned(),
        traceparent: plan.cluster.traceparent,
        has_login: protocol.login().is_some(),
        is_native: host.page_origin().is_none(),
        page_is_secure: page.starts_with("https:"),
        page_is_loopback: BaseUrl::parse(&page).is_ok_and(|p| p.is_loopback()),
        ..AddressProbeResult::default()
    };
    let timeout = options.timeout;
    let request = protocol.status_request();
    let key = options.api_key.filter(|key| protocol.auth_header(key).is_some());
    let headers = key.and_then(|key| with_api_key(protocol, &request.headers, key));
    let with_key = request.with_headers(headers.as_ref().unwrap_or(&request.headers));
    let base = url.to_string();
    let mut follow = false;
    for _ in 0..options.max_requests {
        let start = clock.now();
        let call = match follow {
            true => {
                TransportRequest::with_text(0, &base, &request).with_redirects(RedirectMode::Any)
            }
            false => TransportRequest::with_text(0, &base, &with_key),
        };
        let reply = match with_timeout(clock, timeout, transport.send(&call)).await {
            Some(Ok(reply)) => reply,
            Some(Err(error)) => {
                facts.failure = Some(error.to_string());
                break;
            }
            None => {
                facts.waited_us = Some(timeout.0);
                break;
            }
        };
        if reply.redirect {
            // The target of a redirect is visible only by following it. That is done without the
            // key.
            follow = true;
            facts.hidden_redirect = true;
            continue;
        }
        facts.hidden_redirect = false;
        let elapsed = clock.now().since(start);
        facts.round_trip_us =
            Some(facts.round_trip_us.map_or(elapsed.0, |min_us| min_us.min(elapsed.0)));
        facts.reachable = true;
        facts.readable = true;
        facts.status = Some(reply.status);
        facts.redirects_to = reply.final_url;
        let status = reply.text.as_deref().and_then(|t| protocol.parse_node_status(t));
        facts.protocol_fits = status.is_some()
            && !protocol.is_foreign_status_response(reply.status, reply.text.as_deref());
        // After a redirect, the status is that of another node.
        let status = status.filter(|_| facts.redirects_to.is_none());
        facts.node = status.as_ref().and_then(|s| s.name.clone());
        facts.role = status
            .and_then(|s| s.is_leader)
            .map(|leads| if leads { "leader" } else { "follower" }.into());
        let timing = match reply.network_timing {
            TimingAvailability::Known(timing) => Some(timing),
            TimingAvailability::Pending(ticket) => {
                wait_for_timing(transport, clock, timings, ticket).await
            }
            TimingAvailability::Absent => None,
        };
        if let Some(timing) = timing {
            facts.timing_header = true;
            facts.http_version = timing.http_version.label().into();
            let wire = timing.service_time().0;
            facts.round_trip_us = Some(facts.round_trip_us.map_or(wire, |min_us| min_us.min(wire)));
        }
        if facts.redirects_to.is_some() || elapsed > SLOW_RESPONSE_THRESHOLD {
            break;
        }
    }
    if !facts.readable && options.tries_no_cors {
        let status_url = format!("{base}{}", facts.path);
        let responds =
            with_timeout(clock, timeout, host.has_unreadable_response(&status_url)).await;
        facts.reachable = facts.hidden_redirect || responds == Some(true);
    }
    facts
}

/// Returns the timing of a request. Timings come a moment after the response.
async fn wait_for_timing(
    transport: &impl Transport,
    clock: &impl Clock,
    timings: &TimingsByTicket,
    ticket: u64,
) -> Option<NetworkTiming> {
    for _ in 0..20 {
        timings.borrow_mut().extend(transport.drain_resource_timings());
        if let Some(timing) = timings.borrow_mut().remove(&ticket) {
            return timing;
        }
        clock.sleep_until(clock.now() + Micros(5_000)).await;
    }
    None
}
