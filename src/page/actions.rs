//! User actions that involve more than one state context.
//!
//! An action on a single context is a method of that context. The tests are in tests/e2e.

mod checkpoint;
mod compare;
mod confirm;
mod delete;
mod experiment_setup;
mod experiments;
mod export;
mod import;
mod keep_linked;
mod plan_link;
mod reconnect;
mod recover;
mod report;
mod rerun;
mod run;
mod run_end;
mod run_options;
mod save_item;
mod saved_experiments;
mod sweep;
mod tag;

use std::sync::Arc;

use leptos::prelude::*;

pub use self::compare::open_embedded_run;
pub use self::rerun::PendingBaseline;
pub use self::run_options::{RunEndCallback, RunOptions};
pub use self::saved_experiments::to_pair_count;
use self::sweep::RunningSweep;
use super::state::{
    CurrentRoute, EngineClient, ImportQueue, LibraryListState, NoticeQueue, PlanFormState,
    RunLibrary,
};
use crate::browser::prefs;

/// The session storage key of the experiment that is being set up.
const EXPERIMENT_KEY: &str = "experiment";

/// Retries a run that failed to start, now trusting these origins. It outlives the view that
/// started the run.
type RetryWithTrustedOrigins = Arc<dyn Fn(&[String]) + Send + Sync>;

/// The page's actions, and the state contexts that they change.
#[derive(Clone, Copy)]
pub struct PageActions {
    route: CurrentRoute,
    pub(super) engine: EngineClient,
    library: RunLibrary,
    list: LibraryListState,
    pub(super) plan_form: PlanFormState,
    /// The file of the experiment that is being set up.
    pub(super) experiment_text: RwSignal<String>,
    pub(super) notices: NoticeQueue,
    pub(super) imports: ImportQueue,
    pub pending_baseline: RwSignal<Option<PendingBaseline>>,
    pub sweep: RwSignal<Option<RunningSweep>>,
    /// Whether to download the run in progress when its next full checkpoint arrives.
    download_requested: StoredValue<bool>,
    /// Number of library exports started so far.
    export_count: StoredValue<u32>,
}

impl PageActions {
    pub fn from_context() -> PageActions {
        let experiment_text =
            RwSignal::new(prefs::get_session_value(EXPERIMENT_KEY).unwrap_or_default());
        Effect::new(move |_| prefs::set_session_value(EXPERIMENT_KEY, &experiment_text.read()));
        PageActions {
            route: expect_context(),
            engine: expect_context(),
            library: expect_context(),
            plan_form: expect_context(),
            list: expect_context(),
            experiment_text,
            notices: expect_context(),
            imports: expect_context(),
            pending_baseline: RwSignal::new(None),
            sweep: RwSignal::new(None),
            download_requested: StoredValue::new(false),
            export_count: StoredValue::new(0),
        }
    }
}
