//! Describes what one browser has to run.

use std::time::Duration;

use fwit_analysis::experiment::Experiment;
use fwit_plan::data::{SharedDraw, SuppliedFile};
use fwit_plan::plan::Plan;
use serde_json::{Value, json};

use crate::settings::BrowserSettings;

/// Time that a run may take in addition to its load: for the start, the last requests, the check of
/// all writes, and the file.
const RUN_TIME_ALLOWANCE: Duration = Duration::from_secs(300);
/// Further time for a plan that preloads, cleans up or tears down.
const CLEANUP_TIME_ALLOWANCE: Duration = Duration::from_secs(900);
/// Time that an experiment may take in addition to its periods: for calibration at the start, and
/// analysis at the end.
const EXPERIMENT_TIME_ALLOWANCE: Duration = Duration::from_secs(600);

#[derive(Clone, Copy, Debug)]
pub(crate) enum JobKind {
    Run,
    Experiment,
}

/// Its options contain the API key, so it must never be printed.
pub(crate) struct JobRequest<'a> {
    pub(crate) kind: JobKind,
    /// The plan's or the experiment's file.
    pub(crate) file_json: String,
    pub(crate) options: Value,
    pub(crate) data_files: &'a [SuppliedFile],
    /// Extra time for the requests before and after the load, also after a stop.
    pub(crate) cleanup_time: Duration,
    /// Time limit. A job that takes longer has failed.
    pub(crate) timeout: Duration,
}

impl<'a> JobRequest<'a> {
    /// `begin_ms` is when the load begins, by the browser's clock; `None` is as soon as possible.
    pub(crate) fn for_plan(
        plan: &Plan,
        settings: &'a BrowserSettings,
        begin_ms: Option<f64>,
        draw: &SharedDraw,
    ) -> JobRequest<'a> {
        let mut options = page_options(settings);
        options["beginAt"] = json!(begin_ms);
        options["draw"] = json!(draw);
        JobRequest {
            kind: JobKind::Run,
            file_json: plan.to_source_json(),
            options,
            data_files: &settings.data_files,
            cleanup_time: cleanup_allowance(plan),
            timeout: Duration::from_micros(plan.load.total_duration().0 + plan.load.timeout.0)
                + RUN_TIME_ALLOWANCE,
        }
    }

    pub(crate) fn for_experiment(
        experiment: &Experiment,
        settings: &'a BrowserSettings,
    ) -> JobRequest<'a> {
        let plans = experiment.variants.iter().map(|variant| &variant.plan);
        JobRequest {
            kind: JobKind::Experiment,
            file_json: fwit_plan::json::to_compact_string(&experiment.file),
            options: page_options(settings),
            data_files: &settings.data_files,
            cleanup_time: plans.map(cleanup_allowance).sum(),
            // Each pair may have to be repeated.
            timeout: Duration::from_micros(experiment.estimated_duration().0.saturating_mul(2))
                + EXPERIMENT_TIME_ALLOWANCE,
        }
    }
}

/// How long the preloading, or the cleanup and the teardown, may take.
fn cleanup_allowance(plan: &Plan) -> Duration {
    if plan.has_cleanup_or_teardown() || plan.keys.preload {
        CLEANUP_TIME_ALLOWANCE
    } else {
        Duration::ZERO
    }
}

/// The options that a page gets with the plan.
pub(crate) fn page_options(settings: &BrowserSettings) -> Value {
    json!({
        "apiKey": settings.api_key,
        "trustedOrigins": settings.trusted_origins,
        // The browser was just started, so no other load can be running in it.
        "beside": true,
    })
}
