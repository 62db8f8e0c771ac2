//! Mirrors the page's state in the parts of the document that no view renders.

use fwit_view_model::page::route::Route;
use leptos::prelude::*;

use crate::browser::{document, prefs};
use crate::page::printing::watch_printing;
use crate::page::state::{CurrentRoute, EngineClient, EngineStatus, RunLibrary, ThemeSetting};

/// The title of the current view.
pub(super) fn current_view_title() -> Memo<String> {
    let route = expect_context::<CurrentRoute>();
    let library = expect_context::<RunLibrary>();
    Memo::new(move |_| match route.get() {
        Route::Plan(_) => "New run".to_string(),
        Route::Live | Route::Watch => "Run in progress".to_string(),
        Route::Published => "Published results".to_string(),
        Route::Library(_) => "Runs".to_string(),
        Route::Result(id) | Route::Experiment(Some(id)) => library
            .cards
            .with(|cards| cards.iter().flatten().find(|c| c.id == id).map(|c| c.name.clone()))
            .unwrap_or(id),
        Route::Experiment(None) => "Experiment".to_string(),
        Route::Compare(_) => "Comparison".to_string(),
        Route::Trend(_) => "Trend".to_string(),
        Route::Open { .. } => "Opening".to_string(),
        Route::Linked(_) => "From a link".to_string(),
        Route::Unknown(_) => "Not found".to_string(),
    })
}

/// Updates the document's title, theme and `data-fwit` when the state changes.
pub(super) fn sync_title_theme_and_status(view_title: Memo<String>) {
    let engine = expect_context::<EngineClient>();
    let ThemeSetting(theme) = expect_context();
    Effect::new(move |_| {
        document::set_root_data_attribute(
            "fwit",
            Some(engine.status.with(EngineStatus::data_attribute_value)),
        );
    });
    let is_printing = watch_printing();
    Effect::new(move |_| {
        let theme = theme.get().data_theme_value();
        // Paper is white, and a style for printing can't change the colours of a canvas.
        document::set_root_data_attribute(
            "theme",
            if is_printing.get() { Some("light") } else { theme },
        );
        prefs::set_preference("theme", theme);
    });
    let title = Memo::new(move |_| {
        let view_title = view_title.get();
        let running = engine.status.with(EngineStatus::is_busy);
        if running { format!("▶ {view_title} · fwit") } else { format!("{view_title} · fwit") }
    });
    Effect::new(move |_| document::set_title(&title.get()));
}
