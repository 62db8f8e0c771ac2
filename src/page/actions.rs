//! User actions that involve more than one state context: starting a run, importing, opening,
//! deleting and sharing.
//!
//! An action on a single context is a method of that context. The tests are in tests/e2e.

mod compare;
mod confirm;
mod experiments;
mod import;
mod library;
mod reconnect;
mod recover;
mod report;
mod rerun;
mod run;
mod run_end;
mod sweep;

use std::rc::Rc;
use std::sync::Arc;

use fwit_plan::plan::{Plan, encode_plan_link};
use fwit_plan::secret::invalid_api_key_message;
use leptos::prelude::*;

pub use self::compare::open_embedded_run;
pub use self::rerun::PendingBaseline;
use self::sweep::RunningSweep;
use super::state::{
    CurrentRoute, EngineClient, ImportQueue, LibraryListState, NativeStart, NoticeQueue,
    PlanFormState, RunLibrary, RunOutcome, RunStartOptions,
};
use crate::browser::{clipboard, document, prefs};

/// The session storage key of the experiment that is being set up.
const EXPERIMENT_KEY: &str = "experiment";

/// Called with the result of a run.
pub type RunEndCallback = Rc<dyn Fn(RunOutcome)>;

/// How a run or an experiment is started.
#[derive(Clone, Default)]
pub struct RunOptions {
    pub api_key: Option<String>,
    pub engine: RunStartOptions,
    pub on_end: Option<RunEndCallback>,
    /// Otherwise, if another tab is running a load, a user must confirm the start, and a script gets
    /// an error.
    pub allows_other_tabs: bool,
}

impl RunOptions {
    pub fn with_key(api_key: Option<String>) -> RunOptions {
        RunOptions { api_key, ..RunOptions::default() }
    }

    /// Shows a load that the native engine has begun, and starts none.
    fn following(run_id: &str) -> RunOptions {
        let native = NativeStart::Follow(run_id.into());
        RunOptions {
            engine: RunStartOptions { native, ..RunStartOptions::default() },
            ..RunOptions::default()
        }
    }
}

/// Retries a run that failed to start, now trusting these origins. It outlives the view that
/// started the run.
type RetryWithTrustedOrigins = Arc<dyn Fn(&[String]) + Send + Sync>;

/// Rejects an API key that cannot be sent in a header.
fn validate_api_key(key: Option<&str>) -> Result<(), String> {
    match key.and_then(invalid_api_key_message) {
        Some(problem) => Err(format!("The API key {problem}.")),
        None => Ok(()),
    }
}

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

    /// Copies a link to a plan to the clipboard.
    pub fn copy_plan_link(self, plan: &Plan) {
        let link = format!("{}#/?plan={}", document::url_without_hash(), encode_plan_link(plan));
        leptos::task::spawn_local(async move {
            if self.notices.ok_or_show_error(clipboard::copy_text(&link).await).is_some() {
                self.notices
                    .show_success("The plan's link is on the clipboard. It contains no API key.");
            }
        });
    }
}
