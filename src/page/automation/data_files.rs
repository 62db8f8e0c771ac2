//! Reads the data files that a script passes along with a plan or an experiment.

use fwit_plan::data::SuppliedFile;
use js_sys::{Array, Object, Promise, Reflect};
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::future_to_promise;

use super::errors::{js_error, js_field_error};
use crate::browser::files::InputFile;
use crate::page::actions::PageActions;
use crate::page::state::read_data_file;

/// Reads the files of `options.data`, and then calls `start`. Without files it is called at once,
/// so that a script sees the run immediately.
pub(super) fn with_data_files(
    actions: PageActions,
    options: JsValue,
    start: impl FnOnce(&JsValue) -> Promise + 'static,
) -> Promise {
    let data =
        Reflect::get(&options, &"data".into()).ok().and_then(|data| data.dyn_into::<Object>().ok());
    let entries = data.map(|data| Object::entries(&data)).unwrap_or_default();
    if entries.length() == 0 {
        actions.engine.set_script_files(Vec::new());
        return start(&options);
    }
    future_to_promise(async move {
        let mut files = Vec::new();
        for entry in entries.iter().map(|entry| Array::from(&entry)) {
            let name = entry.get(0).as_string().unwrap_or_default();
            files.push(read_script_file(&name, entry.get(1)).await?);
        }
        actions.engine.set_script_files(files);
        start(&options).await
    })
}

async fn read_script_file(name: &str, value: JsValue) -> Result<SuppliedFile, JsValue> {
    let file = match value.as_string() {
        Some(text) => InputFile::from_text(name, &text),
        None if value.is_instance_of::<web_sys::File>() => {
            Some(value.unchecked_into::<web_sys::File>().into())
        }
        None => value.dyn_into().ok().map(|blob| InputFile::from_blob(name, blob)),
    };
    let Some(file) = file else {
        return Err(js_field_error(&format!("data.{name}"), "must be a File, a Blob or a text"));
    };
    read_data_file(name, &file).await.map_err(js_error)
}
