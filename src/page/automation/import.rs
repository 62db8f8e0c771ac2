//! The functions of `window.fwit` that add files to the library.

use fwit_view_model::page::route::Route;
use js_sys::{Array, Promise, Reflect};
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::future_to_promise;

use super::convert::to_json_text;
use super::errors::{js_error, js_error_from_messages};
use crate::browser::files::InputFile;
use crate::page::actions::PageActions;
use crate::page::state::navigate_to;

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
        // Setting a field of a fresh object can't fail.
        let _ = Reflect::set(&error, &"ids".into(), &ids);
        Err(error)
    })
}
