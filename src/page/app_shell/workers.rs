//! Prepares the workers before the user needs them.

use fwit_view_model::page::route::Route;
use leptos::prelude::*;

use crate::browser::worker_module;
use crate::page::state::{CurrentRoute, EngineClient, EngineStatus};

/// Loads the workers' module when the page is idle. From then on, the engine's worker is ready
/// while a form is shown from which a load can be started.
pub(super) fn prepare_workers_when_idle(route: CurrentRoute, engine: EngineClient) {
    let is_loaded = RwSignal::new(false);
    leptos::task::spawn_local(async move {
        worker_module::load_when_idle().await;
        is_loaded.set(worker_module::is_loaded());
    });
    Effect::new(move |_| {
        let shows_form =
            matches!(route.get(), Route::Plan(_) | Route::Published | Route::Experiment(None));
        if is_loaded.get()
            && shows_form
            && !engine.sends_natively()
            && !engine.status.with(EngineStatus::is_busy)
        {
            engine.prestart_worker();
        }
    });
}
