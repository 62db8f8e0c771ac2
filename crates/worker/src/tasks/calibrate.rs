//! The calibration: how fast this browser is against a server that does nothing, which is the
//! page's own.
//!
//! It uses the worker, the transport and the connections that a run has to one address. First it
//! sends one request at a time, to measure the cost of a request. Then it sends one on each of the
//! six connections, to measure the rate and the latency of six at a time. It runs only in a page
//! from this machine, because other hosts did not agree to the load.

use std::cell::RefCell;

use futures_util::future::join_all;
use fwit_analysis::run::view::BrowserCalibration;
use fwit_engine::environment::{
    Clock as _, ConcurrencyLimits, Transport as _, TransportRequest, with_timeout,
};
use fwit_plan::plan::Plan;
use fwit_plan::protocol::ProtocolRequest;
use fwit_quantities::sample::NetworkTiming;
use fwit_quantities::units::{Micros, format_three_significant_digits};
use fwit_stats::histogram::new_latency_histogram;
use fwit_view_model::run::browser;
use hdrhistogram::Histogram;

use super::PagePort;
use crate::browser::clock::{BrowserClock, now_rfc3339};
use crate::browser::transport::FetchTransport;

/// How long the first requests are sent, to open connections and wake the machine up.
const WARM_UP_DURATION: Micros = Micros(300_000);
/// How long requests are sent one at a time.
const SEQUENTIAL_DURATION: Micros = Micros(1_200_000);
/// How long all connections are used.
const CONCURRENT_DURATION: Micros = Micros(2_500_000);
/// How late timing entries may come.
const TIMING_ENTRY_DELAY: Micros = Micros(300_000);
const REQUEST_TIMEOUT: Micros = Micros(2_000_000);
/// If the concurrent requests end sooner, the server has failed, and their rate means nothing.
const MIN_CONCURRENT_S: f64 = 0.5;
/// A larger response would add the time of its transfer to the browser's overhead.
const MAX_RESPONSE_BYTES: u64 = 4_096;
/// One request on each connection to an address.
const CONCURRENT_REQUESTS: u32 = ConcurrencyLimits::BROWSER.per_address;

/// Sends the same request again and again.
struct CalibrationLoad<'a> {
    clock: &'a BrowserClock,
    transport: &'a FetchTransport,
    call: TransportRequest<'a>,
    /// From the browser's timing entries, µs.
    service_times: RefCell<Histogram<u64>>,
}

impl CalibrationLoad<'_> {
    /// Uses all connections. Returns the latencies by the page's clock, µs.
    async fn send_concurrently(&self, duration: Micros) -> Histogram<u64> {
        let until = self.clock.now() + duration;
        let latencies = RefCell::new(new_latency_histogram());
        join_all((0..CONCURRENT_REQUESTS).map(|_| self.send_until(until, &latencies))).await;
        latencies.into_inner()
    }

    /// Ends early if a request fails.
    async fn send_until(&self, until: Micros, latencies: &RefCell<Histogram<u64>>) {
        while self.clock.now() < until {
            let start = self.clock.now();
            let response =
                with_timeout(self.clock, REQUEST_TIMEOUT, self.transport.send(&self.call));
            if !matches!(response.await, Some(Ok(_))) {
                break;
            }
            record(latencies, self.clock.now().since(start));
            self.collect_entries();
        }
    }

    fn collect_entries(&self) {
        let timings =
            self.transport.drain_resource_timings().into_iter().filter_map(|(_, timing)| timing);
        for timing in timings.filter(NetworkTiming::is_detailed) {
            record(&self.service_times, timing.service_time());
        }
    }

    async fn collect_late_entries(&self) {
        self.clock.sleep_until(self.clock.now() + TIMING_ENTRY_DELAY).await;
        self.collect_entries();
    }
}

fn record(histogram: &RefCell<Histogram<u64>>, latency: Micros) {
    // Never fails, because the histogram grows with its values.
    let _ = histogram.borrow_mut().record(latency.0);
}

/// Parses a plan, and runs the calibration with it.
pub(super) async fn calibrate_from_plan_json(
    port: PagePort,
    plan_json: String,
) -> Result<BrowserCalibration, String> {
    calibrate_browser(&port, &fwit_tasks::parse_plan(&plan_json)?).await
}

/// Runs the calibration with the connections to one address, and with the requests of the plan's
/// protocol.
///
/// # Errors
/// If the page does not come from this machine, or its server does not respond.
pub(super) async fn calibrate_browser(
    port: &PagePort,
    plan: &Plan,
) -> Result<BrowserCalibration, String> {
    browser::check_calibration_allowed(&port.scope.location().host())?;
    let performance = port.performance.clone();
    let clock = BrowserClock::new(performance.clone());
    // Without the API key, which is not for the page's own server.
    let transport = FetchTransport::new(performance, &plan.cluster);
    let base = port.scope.location().origin();
    let path = find_small_file(port, &base, &transport, &clock).await?;
    let request = ProtocolRequest::get(path.clone());
    let load = CalibrationLoad {
        clock: &clock,
        transport: &transport,
        call: TransportRequest::new(0, &base, &request),
        service_times: RefCell::new(new_latency_histogram()),
    };
    load.send_concurrently(WARM_UP_DURATION).await;

    let sequential = RefCell::new(new_latency_histogram());
    load.send_until(clock.now() + SEQUENTIAL_DURATION, &sequential).await;
    let sequential = sequential.into_inner();
    load.collect_late_entries().await;
    // Only the entries of the concurrent requests are used.
    load.service_times.borrow_mut().reset();

    let start = clock.now();
    let page = load.send_concurrently(CONCURRENT_DURATION).await;
    let seconds = clock.now().since(start).as_secs();
    load.collect_late_entries().await;

    let entries = load.service_times.borrow();
    if sequential.is_empty() || page.is_empty() || seconds < MIN_CONCURRENT_S {
        return Err("The page's own server stopped responding.".into());
    }
    Ok(BrowserCalibration {
        requests_per_s: (page.len() as f64 / seconds * 10.0).round() / 10.0,
        overhead_p50_us: sequential.value_at_quantile(0.5),
        overhead_p99_us: sequential.value_at_quantile(0.99),
        in_flight: CONCURRENT_REQUESTS,
        // Browsers sometimes drop an entry.
        service_p50_us: (2 * entries.len() > page.len()).then(|| entries.value_at_quantile(0.5)),
        page_p50_us: Some(page.value_at_quantile(0.5)),
        url: format!("{base}{path}"),
        measured_at: now_rfc3339(),
    })
}

/// Returns the path of a small file on the page's own origin: `/null` if the server has it,
/// otherwise the worker's own file.
async fn find_small_file(
    port: &PagePort,
    base: &str,
    transport: &FetchTransport,
    clock: &BrowserClock,
) -> Result<String, String> {
    for path in ["/null".to_string(), port.scope.location().pathname()] {
        let request = ProtocolRequest::get(path.clone());
        let call = TransportRequest::new(0, base, &request);
        if let Some(Ok(reply)) = with_timeout(clock, REQUEST_TIMEOUT, transport.send(&call)).await
            && matches!(reply.status, 200 | 204)
            && reply.bytes <= MAX_RESPONSE_BYTES
        {
            return Ok(path);
        }
    }
    Err("The page's own server does not respond, so there is nothing to measure against.".into())
}

/// Returns labels and values.
pub(super) fn describe_calibration(
    calibration: &Result<BrowserCalibration, String>,
) -> Vec<(String, String)> {
    let mut facts = Vec::new();
    let mut add = |label: &str, text: String| facts.push((format!("this browser: {label}"), text));
    match calibration {
        Ok(measured) => {
            add("most requests a second", format_three_significant_digits(measured.requests_per_s));
            add("requests at a time", measured.in_flight.to_string());
            if let Some(us) = measured.service_p50_us {
                add("service time with so many, p50", Micros(us).to_string());
            }
            add("one request alone, p50", Micros(measured.overhead_p50_us).to_string());
            add("one request alone, p99", Micros(measured.overhead_p99_us).to_string());
            add("asked", measured.url.clone());
            add("measured at", measured.measured_at.clone());
        }
        Err(reason) => add("not measured", reason.clone()),
    }
    facts
}
