//! `--metrics`: serves live metrics to Prometheus.

use std::net::SocketAddr;
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use anyhow::{Context as _, Result};
use axum::Router;
use axum::http::header::CONTENT_TYPE;
use axum::routing::get;
use fwit_analysis::experiment::format::{PeriodRecord, VariantSpec};
use fwit_export::openmetrics::CurrentLoad;
use fwit_export::{ExportFormat, openmetrics};
use fwit_http_server::listen;
use fwit_run_file::format::RunFile;
use tokio::runtime::{Builder, Runtime};

use crate::run_totals::merge_run_measurements;
use crate::terminal;

/// How long to wait for a scrape of the final metrics.
const FINAL_SCRAPE_TIMEOUT: Duration = Duration::from_secs(30);
/// Time for the last response to be sent.
const FLUSH_DELAY: Duration = Duration::from_millis(250);

#[derive(Debug, Default)]
struct PublishedMetrics {
    text: String,
    was_scraped: bool,
}

#[derive(Debug, Default)]
struct ScrapeState {
    latest: Mutex<PublishedMetrics>,
    scraped: Condvar,
}

impl ScrapeState {
    fn lock_latest(&self) -> MutexGuard<'_, PublishedMetrics> {
        self.latest.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn publish(&self, text: String) {
        *self.lock_latest() = PublishedMetrics { text, was_scraped: false };
    }

    fn scrape(&self) -> String {
        let mut latest = self.lock_latest();
        latest.was_scraped = true;
        self.scraped.notify_all();
        latest.text.clone()
    }

    fn wait_for_scrape(&self, timeout: Duration) {
        let is_waiting = |latest: &mut PublishedMetrics| !latest.was_scraped;
        drop(self.scraped.wait_timeout_while(self.lock_latest(), timeout, is_waiting));
    }
}

/// The Prometheus endpoint. Without an address, it does nothing and costs nothing.
#[derive(Debug, Default)]
pub struct MetricsServer(Option<RunningServer>);

#[derive(Debug)]
struct RunningServer {
    state: Arc<ScrapeState>,
    /// Dropping it stops the server.
    _runtime: Runtime,
}

impl MetricsServer {
    pub fn serve(address: Option<SocketAddr>) -> Result<MetricsServer> {
        let Some(address) = address else { return Ok(MetricsServer(None)) };
        let runtime = Builder::new_multi_thread().worker_threads(1).enable_all().build()?;
        let listener =
            runtime.block_on(listen::bind_address(address, "--metrics")).context("--metrics")?;
        terminal::print_stderr_line(&format!(
            "Metrics are at http://{}/metrics",
            listener.local_addr()?
        ));

        let state = Arc::new(ScrapeState::default());
        state.publish(openmetrics::format_runs_for_scrape(&[], None));
        let served = state.clone();
        let scrape = async move || {
            ([(CONTENT_TYPE, ExportFormat::OpenMetrics.mime_type())], served.scrape())
        };
        runtime.spawn(listen::serve_http(listener, Router::new().route("/metrics", get(scrape))));
        Ok(MetricsServer(Some(RunningServer { state, _runtime: runtime })))
    }

    pub fn publish(&self, text: impl FnOnce() -> String) {
        if let Some(server) = &self.0 {
            server.state.publish(text());
        }
    }

    pub fn publish_run(&self, load: CurrentLoad, run: impl FnOnce() -> Option<RunFile>) {
        self.publish(|| {
            let run = run().map(|run| (String::new(), run));
            openmetrics::format_runs_for_scrape(run.as_slice(), Some(load))
        });
    }

    pub fn publish_finished_run(&self, run: &RunFile) {
        self.publish_run(CurrentLoad::default(), || Some(run.clone()));
    }

    /// Publishes the sum of each variant's finished periods.
    pub fn publish_variant_totals(&self, variants: &[VariantSpec], periods: &[PeriodRecord]) {
        let variant = |(i, variant): (u32, &VariantSpec)| {
            let runs = || periods.iter().filter(move |p| p.variant == i).map(|p| &p.run);
            let mut run = merge_run_measurements(runs())?;
            run.window.measured_s = runs().map(|run| run.window.measured_s).sum();
            Some((variant.name.clone(), run))
        };
        self.publish(|| {
            openmetrics::format_runs_for_scrape(
                &(0..).zip(variants).filter_map(variant).collect::<Vec<_>>(),
                None,
            )
        });
    }

    /// Waits until the latest numbers were scraped, for [`FINAL_SCRAPE_TIMEOUT`] at most.
    pub fn wait_for_final_scrape(&self) {
        let Some(server) = &self.0 else { return };
        terminal::print_stderr_line(&format!(
            "Waiting up to {} s for a scrape of the final numbers.",
            FINAL_SCRAPE_TIMEOUT.as_secs()
        ));
        server.state.wait_for_scrape(FINAL_SCRAPE_TIMEOUT);
        std::thread::sleep(FLUSH_DELAY);
    }
}
