//! The functions of `window.fwit` that work on the results in the library.

use fwit_analysis::grouping::GroupingChoice;
use fwit_view_model::page::route::Route;
use js_sys::{JSON, Promise};
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::future_to_promise;

use super::convert::strings_from_js_array;
use super::errors::js_error;
use crate::page::actions::PageActions;
use crate::page::compare::group_runs;
use crate::page::state::{RunLibrary, navigate_to};
use crate::page::whole_comparison::compare_with_intervals;

/// Returns a promise of a saved run's or experiment's file, as an object.
pub(super) fn load_saved_run(library: RunLibrary, id: JsValue) -> Promise {
    future_to_promise(async move {
        let Some(id) = id.as_string() else {
            return Err(js_error("Give the id of a run.".to_string()));
        };
        library.ensure_cards_loaded().await;
        let item = library.open_item(&id).await.map_err(js_error)?;
        JSON::parse(item.file_json())
    })
}

/// Combines several experiments into one. Returns a promise of its id.
pub(super) fn combine_experiments(actions: PageActions, ids: JsValue) -> Promise {
    future_to_promise(async move {
        let ids = strings_from_js_array(&ids);
        if ids.len() < 2 {
            let text = "Give a list of two or more experiment ids.";
            return Err(js_error(text.to_string()));
        }
        let id = actions.combine_experiments(&ids).await.map_err(js_error)?;
        Ok(id.into())
    })
}

pub(super) fn compare_runs(library: RunLibrary, ids: JsValue) -> Promise {
    future_to_promise(async move {
        let ids = strings_from_js_array(&ids);
        if ids.len() < 2 {
            return Err(js_error("Give a list of two or more run ids.".to_string()));
        }
        let mut runs = Vec::new();
        for id in &ids {
            runs.push(library.open_run(id).await.map_err(js_error)?);
        }
        let mut grouping = group_runs(&runs, &GroupingChoice::default());
        let runs = grouping.keep_selected(runs);
        let views: Vec<_> = runs.iter().map(|run| &run.view).collect();
        let (comparison, _) =
            compare_with_intervals(library, &runs, &[]).await.map_err(js_error)?;
        navigate_to(&Route::Compare(ids.into()));
        JSON::parse(&fwit_view_model::comparison::json::comparison_json(
            &comparison,
            &views,
            &grouping,
        ))
    })
}
