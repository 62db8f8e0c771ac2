//! Runs an experiment in the worker, on the browser's network or on simulated clusters, and
//! analyses it.

use std::cell::Cell;

use super::calibrate::calibrate_browser;
use super::disturbance_watcher::DisturbanceWatcher;
use super::environment::{WorkerClock, WorkerTransport, run_simulation_in_slices};
use super::{PagePort, RunHandle};
use crate::browser::clock::BrowserClock;
use crate::browser::clock::now_rfc3339;
use crate::browser::transport::FetchTransport;
use fwit_analysis::experiment::format::PeriodRecord;
use fwit_analysis::experiment::{
    self, Experiment, ExperimentEvent, ExperimentMetadata, ExperimentOutcome,
};
use fwit_analysis::run::view::BrowserCalibration;
use fwit_engine::environment::Clock;
use fwit_engine::live_run::TICK_INTERVAL;
use fwit_engine::sim::clock::VirtualClock;
use fwit_engine::sim::variants::transports_for_variants;
use fwit_plan::plan::ClusterConfig;
use fwit_quantities::units::{Micros, format_three_significant_digits};
use fwit_runner::experiment::ExperimentEnvironment;
use fwit_worker_protocol::{FromWorker, OpenedExperiment, RunFailure, StartRequest};

/// Runs an experiment, and reports a failure to the page.
pub(super) async fn run_experiment_task(port: PagePort, start: StartRequest, running: RunHandle) {
    if let Err(failure) = execute_experiment(&port, start, &running).await {
        port.send_message(&FromWorker::Failed(failure));
    }
    running.stop.mark_run_finished();
}

async fn execute_experiment(
    port: &PagePort,
    start: StartRequest,
    running: &RunHandle,
) -> Result<(), RunFailure> {
    let (saved_file, mut experiment) =
        experiment::read_experiment(start.plan_json.as_bytes()).map_err(|e| e.to_string())?;
    super::check_browser_can_send(&experiment.plans())?;
    let inputs = std::sync::Arc::new(experiment.load_inputs(start.inputs)?);
    let performance = port.scope.performance().ok_or("This browser gives workers no clock.")?;
    let clock = BrowserClock::new(performance.clone());
    port.send_message(&FromWorker::Started { run_id: start.run_id.clone() });
    // An experiment that is continued began earlier.
    let ago_ms = js_sys::Date::now() - js_sys::Date::parse(&start.started_at);
    let since_start = Micros::from_millis(if ago_ms.is_finite() { ago_ms.max(0.0) } else { 0.0 });
    let mut about = ExperimentMetadata {
        id: start.run_id.clone(),
        started_at: start.started_at,
        environment: start.environment,
        ..ExperimentMetadata::default()
    };
    let so_far = ExperimentMetadata { finished_at: String::new(), ..about.clone() };
    let report_event = |event: ExperimentEvent<'_>| match event {
        ExperimentEvent::PeriodStarted(progress) => {
            port.send_message(&FromWorker::PeriodStarted(progress));
        }
        ExperimentEvent::Snapshot(live) => {
            port.send_message(&FromWorker::Snapshot(Box::new(live())));
        }
        ExperimentEvent::PairFinished(periods) => {
            send_experiment_checkpoint(port, &experiment, periods, &so_far);
        }
    };
    let sims: Vec<_> =
        experiment.variants.iter().filter_map(|a| a.plan.cluster.sim.as_ref()).collect();
    let outcome = if sims.is_empty() {
        about.environment.push(("clock step".into(), clock.measure_resolution().to_string()));
        let cluster = first_variant_cluster(&experiment).ok_or("It has no variants.")?;
        // All periods share one transport. So its connections stay open, and each variant has the
        // same number of them.
        let calibration = match (start.calibration, experiment.variants.first()) {
            (None, Some(variant)) => calibrate_browser(port, &variant.plan).await,
            (known, _) => known.ok_or_else(String::new),
        };
        about.calibration = describe_calibration(&calibration);
        let watcher = DisturbanceWatcher::new(&running.disturbances);
        let fetch = FetchTransport::new(performance, cluster, start.api_key.as_deref());
        let transport = WorkerTransport::Fetch(fetch);
        let environment = ExperimentEnvironment {
            transport: &|_| transport.clone(),
            clock: WorkerClock::Real(clock),
            api_key: start.api_key,
            inputs,
            stop: running.stop.clone(),
            id: start.run_id,
            calibration: calibration.ok(),
            on_tick: &|instrument, now| watcher.flush_to_monitor(instrument, now),
            finished_periods: saved_file.periods,
            since_start,
        };
        fwit_runner::experiment::run_experiment(&experiment, environment, &report_event).await?
    } else {
        about.environment.push(("cluster".into(), "simulated".into()));
        let virtual_clock = VirtualClock::default();
        let clusters = transports_for_variants(&sims, experiment.file.seed, &virtual_clock);
        let Some(first_cluster) = clusters.first() else {
            return Err("It has no variants.".into());
        };
        let environment = ExperimentEnvironment {
            transport: &|variant| {
                WorkerTransport::Simulated(clusters.get(variant).unwrap_or(first_cluster).clone())
            },
            clock: WorkerClock::Virtual(virtual_clock.clone()),
            api_key: None,
            inputs,
            stop: running.stop.clone(),
            id: start.run_id,
            calibration: None,
            on_tick: &|_, _| {},
            finished_periods: saved_file.periods,
            since_start,
        };
        // The page's clock decides when snapshots are sent. The simulation's clock is much faster.
        let last = Cell::new(clock.now());
        let report_throttled = |event: ExperimentEvent<'_>| {
            if clock.now().since(last.get()) >= TICK_INTERVAL {
                last.set(clock.now());
                report_event(event);
            } else if let ExperimentEvent::PeriodStarted(_) = event {
                report_event(event);
            }
            // Simulations are not saved in between, because they take only seconds.
        };
        let work =
            fwit_runner::experiment::run_experiment(&experiment, environment, &report_throttled);
        run_simulation_in_slices(&virtual_clock, &clock, work).await??
    };
    about.finished_at = now_rfc3339();
    let (file, view) = experiment::assemble_experiment_result(&experiment, outcome, about)
        .map_err(|e| e.to_string())?;
    let json = fwit_plan::json::to_compact_string(&file);
    port.send_message(&FromWorker::ExperimentFinished(Box::new(OpenedExperiment { json, view })));
    Ok(())
}

/// Sends the page the results so far, so that the experiment survives a reload and can continue.
fn send_experiment_checkpoint(
    port: &PagePort,
    experiment: &Experiment,
    periods: &[PeriodRecord],
    metadata: &ExperimentMetadata,
) {
    let outcome =
        ExperimentOutcome::interrupted(experiment, periods, "the page was closed or reloaded");
    let mut metadata = metadata.clone();
    metadata.finished_at = now_rfc3339();
    if let Ok((file, view)) = experiment::assemble_experiment_result(experiment, outcome, metadata)
    {
        let json = fwit_plan::json::to_compact_string(&file);
        port.send_message(&FromWorker::ExperimentCheckpoint(Box::new(OpenedExperiment {
            json,
            view,
        })));
    }
}

fn first_variant_cluster(experiment: &Experiment) -> Option<&ClusterConfig> {
    experiment.variants.first().map(|variant| &variant.plan.cluster)
}

/// Returns a calibration for the experiment's file, as labels and values.
fn describe_calibration(calibration: &Result<BrowserCalibration, String>) -> Vec<(String, String)> {
    let mut list = match calibration {
        Ok(c) => vec![
            (
                "most requests a second".to_string(),
                format_three_significant_digits(c.requests_per_s),
            ),
            ("requests at a time".into(), c.in_flight.to_string()),
            ("one request alone, p50".into(), Micros(c.overhead_p50_us).to_string()),
            ("one request alone, p99".into(), Micros(c.overhead_p99_us).to_string()),
            ("asked".into(), c.url.clone()),
            ("measured at".into(), c.measured_at.clone()),
        ],
        Err(reason) => vec![("not measured".into(), reason.clone())],
    };
    if let Some(us) = calibration.as_ref().ok().and_then(|c| c.service_p50_us) {
        list.insert(2, ("service time with so many, p50".into(), Micros(us).to_string()));
    }
    list.into_iter().map(|(label, text)| (format!("this browser: {label}"), text)).collect()
}
