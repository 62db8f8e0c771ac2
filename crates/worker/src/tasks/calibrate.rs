//! The calibration: how fast this browser is against a server that does nothing, which is the
//! page's own.
//!
//! It uses the worker, the transport and the connections that a run has to one address. First it
//! sends one request at a time, to measure the cost of a request. Then it sends one on each of the
//! six connections, to measure the rate and the latency of six at a time. It runs only in a page
//! from this machine, because other hosts did not agree to the load.

use futures_util::future::join_all;
use hdrhistogram::Histogram;

use std::cell::RefCell;

use super::Port;
use crate::browser::clock::BrowserClock;
use crate::browser::clock::now_rfc3339;
use crate::browser::transport::FetchTransport;
use fwit_engine::environment::within;
use fwit_engine::environment::{Call, Clock, Room, Transport};
use fwit_model::plan::Plan;
use fwit_model::protocol::Request;
use fwit_present::browser_share;
use fwit_quantities::units::Micros;
use fwit_report::run::view::Calibration;
use fwit_stats::histogram::new_histogram;

/// How long the first requests are sent, to open connections and wake the machine up.
const SETTLE: Micros = Micros(300_000);
/// How long requests are sent one at a time.
const ALONE: Micros = Micros(1_200_000);
/// How long all connections are used.
const TOGETHER: Micros = Micros(2_500_000);
/// How late timing entries may come.
const ENTRIES: Micros = Micros(300_000);
/// How long one request may take.
const PATIENCE: Micros = Micros(2_000_000);

/// Runs the calibration with a plan that was not read yet.
pub(super) async fn measure(port: Port, plan_json: String) -> Result<Calibration, String> {
    calibrate(&port, &super::plan(&plan_json)?).await
}

/// Runs the calibration with the connections to one address, and with the requests of the plan's
/// protocol.
///
/// # Errors
/// When the page does not come from this machine, or its server does not answer.
pub(super) async fn calibrate(port: &Port, plan: &Plan) -> Result<Calibration, String> {
    browser_share::may_measure(&port.scope.location().host())?;
    let performance = port.scope.performance().ok_or("This browser gives workers no clock.")?;
    let clock = BrowserClock::new(performance.clone());
    // Without the API key, which is not for the page's own server.
    let transport = FetchTransport::new(performance, &plan.cluster, None);
    let (base, path) = target(port, &transport, &clock).await?;
    let request = Request::get(path.clone());
    let call =
        Call { address: 0, base: &base, request: &request, wants_text: &|_| false, follow: false };
    // Never fails, because the histogram grows with its values.
    let count = |into: &RefCell<Histogram<u64>>, us: Micros| into.borrow_mut().record(us.0).ok();
    // Service times from the timing entries.
    let entries = RefCell::new(new_histogram());
    let take = || {
        let timings = transport.take_wire().into_iter().filter_map(|(_, timing)| timing);
        timings.for_each(|timing| {
            count(&entries, timing.service());
        });
    };
    let ask = async |until: Micros, page: &RefCell<Histogram<u64>>| {
        while clock.now() < until {
            let start = clock.now();
            if !matches!(within(&clock, PATIENCE, transport.send(&call)).await, Some(Ok(_))) {
                break;
            }
            count(page, clock.now().since(start));
            take();
        }
    };
    let in_flight = Room::BROWSER.address;
    let together = async |length: Micros| {
        let (until, page) = (clock.now() + length, RefCell::new(new_histogram()));
        join_all((0..in_flight).map(|_| ask(until, &page))).await;
        page.into_inner()
    };
    // Waits for late entries. Only those of six requests at a time are used.
    let rest = async || {
        clock.sleep_until(clock.now() + ENTRIES).await;
        take();
    };
    together(SETTLE).await;
    let alone = RefCell::new(new_histogram());
    ask(clock.now() + ALONE, &alone).await;
    rest().await;
    entries.borrow_mut().reset();
    let start = clock.now();
    let page = together(TOGETHER).await;
    let seconds = clock.now().since(start).as_secs();
    rest().await;
    let (alone, entries) = (alone.into_inner(), entries.borrow());
    if alone.is_empty() || page.is_empty() || seconds < 0.5 {
        return Err("The page's own server stopped answering.".into());
    }
    Ok(Calibration {
        requests_per_s: (page.len() as f64 / seconds * 10.0).round() / 10.0,
        overhead_p50_us: alone.value_at_quantile(0.5),
        overhead_p99_us: alone.value_at_quantile(0.99),
        in_flight,
        // Browsers sometimes drop an entry.
        service_p50_us: (2 * entries.len() > page.len()).then(|| entries.value_at_quantile(0.5)),
        page_p50_us: Some(page.value_at_quantile(0.5)),
        url: format!("{base}{path}"),
        measured_at: now_rfc3339(),
    })
}

/// Returns base and path of a small file on the page's own origin: `/null` if the server has it,
/// otherwise the worker's own file.
async fn target(
    port: &Port,
    transport: &FetchTransport,
    clock: &BrowserClock,
) -> Result<(String, String), String> {
    let location = port.scope.location();
    let base = location.origin();
    for path in ["/null".to_string(), location.pathname()] {
        let request = Request::get(path.clone());
        let call = Call {
            address: 0,
            base: &base,
            request: &request,
            wants_text: &|_| false,
            follow: false,
        };
        if let Some(Ok(reply)) = within(clock, PATIENCE, transport.send(&call)).await
            && matches!(reply.status, 200 | 204)
            && reply.bytes <= 4_096
        {
            return Ok((base, path));
        }
    }
    Err("The page's own server does not answer, so there is nothing to measure against.".into())
}
