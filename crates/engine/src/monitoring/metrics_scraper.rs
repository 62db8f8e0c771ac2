//! Scrapes the nodes' own metrics during a run.

use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use fwit_plan::plan::Plan;
use fwit_plan::protocol::{Protocol, ProtocolRequest};
use fwit_plan::secret::ForeignText;
use fwit_quantities::units::Micros;

use super::server_metrics::ServerMetricsSample;
use crate::cluster::node_probe::{NodeProbe, StatusConnection};
use crate::environment::{Clock, Transport, TransportRequest, with_timeout};
use crate::identity::authenticator::Authenticator;
use crate::run_state::{RecordingState, SharedRunState};

/// A short run is scraped this many times, so that it has a curve.
const WANTED_ROUNDS: u64 = 15;
const MIN_SCRAPE_INTERVAL: Micros = Micros(1_000_000);
/// The longest time between two rounds. The second applies if a node's response is longer than
/// [`LARGE_RESPONSE_BYTES`].
const SCRAPE_INTERVAL: Micros = Micros(2_000_000);
const LARGE_SCRAPE_INTERVAL: Micros = Micros(10_000_000);
const LARGE_RESPONSE_BYTES: u64 = 32_768;
const SCRAPE_TIMEOUT: Micros = Micros(2_000_000);

/// A node's metrics in the Prometheus format, and when they arrived.
struct Scrape {
    text: ForeignText,
    at: Micros,
}

#[derive(Debug)]
pub(crate) struct MetricsScraper<'a, T, C> {
    auth: Authenticator<'a, T, C>,
    plan: &'a Plan,
    protocol: &'a Protocol,
    clock: &'a C,
    recording: &'a RecordingState,
    probe: NodeProbe<'a, T, C>,
}

impl<'a, T: Transport, C: Clock> MetricsScraper<'a, T, C> {
    pub fn new(run: &'a SharedRunState<T, C>) -> Self {
        MetricsScraper {
            auth: run.auth(),
            plan: &run.plan,
            protocol: &run.protocol,
            clock: &run.clock,
            recording: &run.recording,
            probe: NodeProbe::new(run),
        }
    }

    /// Reads the nodes' metrics repeatedly. Returns only if the protocol has none, or the cluster
    /// is simulated.
    pub async fn poll_server_metrics(&self) {
        // A simulated node has no process.
        if self.plan.cluster.sim.is_some() {
            return;
        }
        let Some(request) = self.protocol.server_metrics_request() else { return };
        let selectors = self.protocol.server_metric_selectors();
        let start = self.clock.now();
        loop {
            let nodes = self.plan.cluster.nodes.len() as u16;
            let at = self.clock.now();
            let request = &request;
            let mut requests: FuturesUnordered<_> = (0..nodes)
                .filter(|node| self.recording.server_metrics.borrow().should_scrape(*node))
                .map(|node| async move { (node, self.scrape_node(node, request).await) })
                .collect();
            if requests.is_empty() {
                return;
            }

            let mut readings = Vec::new();
            let mut pause = SCRAPE_INTERVAL;
            while let Some((node, scrape)) = requests.next().await {
                let mut reading = None;
                if let Some(Scrape { text, at }) = scrape {
                    if text.unmasked().len() as u64 > LARGE_RESPONSE_BYTES {
                        pause = LARGE_SCRAPE_INTERVAL;
                    }
                    let values =
                        Vec::from_iter(selectors.iter().map(|it| it.read(text.unmasked())));
                    reading = values
                        .iter()
                        .any(Option::is_some)
                        .then_some(ServerMetricsSample { at, values });
                }
                readings.push((node, reading));
            }
            drop(requests);
            self.recording.server_metrics.borrow_mut().add_scrape_round(at, &readings);
            // The length of a run with a number of requests is not known in advance.
            let load = &self.plan.load;
            let length = if load.limit.is_some() { at.since(start) } else { load.duration };
            let pause = Micros(length.0 / WANTED_ROUNDS).clamp(MIN_SCRAPE_INTERVAL, pause);
            self.clock.sleep_until(at + pause).await;
        }
    }

    async fn scrape_node(&self, node: u16, request: &ProtocolRequest<'_>) -> Option<Scrape> {
        let response =
            with_timeout(self.clock, SCRAPE_TIMEOUT, self.fetch_metrics_text(node, request)).await;
        Some(Scrape { text: response.flatten()?, at: self.clock.now() })
    }

    async fn fetch_metrics_text(
        &self,
        node: u16,
        request: &ProtocolRequest<'_>,
    ) -> Option<ForeignText> {
        let StatusConnection { address, base, permit: _permit } =
            self.probe.connect_for_status(node).await?;
        let call = TransportRequest::with_text(address, &base, request);
        let reply = self.auth.send(&call).await.ok()?;
        reply.text.filter(|_| reply.status == 200)
    }
}
