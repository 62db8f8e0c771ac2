//! The functions of `window.fwit` for saved results: open, import, load, combine and compare.

use fwit_analysis::grouping::GroupingChoice;
use fwit_view_model::page::route::Route;
use js_sys::{Array, JSON, Promise, Reflect};
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::future_to_promise;

use super::convert::{js_error, js_error_from_messages, strings_from_js_array, to_json_text};
use crate::browser::files::InputFile;
use crate::page::actions::PageActions;
use crate::page::compare::group_runs;
use crate::page::intervals::compare_with_intervals;
use crate::page::state::{RunLibrary, navigate_to};

pub(super) fn open_fwit_file(actions: PageActions, text: JsValue) -> Promise {
    future_to_promise(async move {
        let text = to_json_text(&text)?;
        let route = actions.open_fwit_file("file", text.into_bytes()).await.map_err(js_error)?;
        navigate_to(&route);
        Ok(match route {
            Route::Result(id) | Route::Experiment(Some(id)) => id.into(),
            _ => JsValue::UNDEFINED,
        })
    })
}

/// Imports a file from any supported tool, compressed or not. Returns a promise of the ids of its
/// runs and experiments. If anything could not be imported, the promise is rejected with an error
/// that has `problems`, and the `ids` of the rest.
pub(super) fn import_blob(actions: PageActions, blob: JsValue, options: &JsValue) -> Promise {
    let name = Reflect::get(options, &"name".into()).ok().and_then(|name| name.as_string());
    let import_options = Reflect::get(options, &"readAs".into()).ok().filter(JsValue::is_truthy);
    let import_options: Vec<String> = import_options.map_or_else(Vec::new, |list| {
        Array::from(&list).iter().filter_map(|name| name.as_string()).collect()
    });
    let file = match blob.dyn_into::<web_sys::Blob>() {
        Ok(blob) => {
            let file_name = blob.dyn_ref::<web_sys::File>().map(web_sys::File::name);
            InputFile::from_blob(&name.or(file_name).unwrap_or_else(|| "file".into()), blob)
        }
        Err(_) => {
            return Promise::reject(&js_error("Give a Blob or a File.".to_string()));
        }
    };
    future_to_promise(async move {
        let opened = actions.import_files(vec![file], &[], &import_options).await;
        let ids: Array = opened
            .routes
            .iter()
            .filter_map(|route| match route {
                Route::Result(id) | Route::Experiment(Some(id)) => Some(JsValue::from(id.as_str())),
                _ => None,
            })
            .collect();
        if opened.errors.is_empty() && !opened.cancelled {
            return Ok(ids.into());
        }
        let line = |(name, error): (String, String)| format!("“{name}” was not opened. {error}");
        let mut texts: Vec<String> = opened.errors.into_iter().map(line).collect();
        if opened.cancelled {
            texts.push("The opening was cancelled.".to_string());
        }
        let error = js_error_from_messages(&texts);
        let _ = Reflect::set(&error, &"ids".into(), &ids);
        Err(error)
    })
}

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
