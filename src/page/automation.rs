//! `window.fwit`, the API for scripts, headless browsers and CI jobs. It performs the same actions
//! as the buttons. Its names and shapes are stable and documented in docs/reference/automation.md.

mod calibrate;
mod convert;
mod data_files;
mod errors;
mod extra_addresses;
mod import;
mod library;
mod options;
mod progress;
mod runs;

use fwit_engine::load::controls::RunControl;
use fwit_plan::plan::{preset_plan, serialization};
use js_sys::{Error, Function, JSON, Object, Promise, Reflect};
use leptos::prelude::expect_context;
use wasm_bindgen::prelude::*;

use self::calibrate::calibrate_browser;
use self::data_files::with_data_files;
use self::extra_addresses::find_extra_addresses;
use self::import::{import_blob, open_fwit_file};
use self::library::{combine_experiments, compare_runs, load_saved_run};
use self::progress::{live_summary_to_js, load_checkpoint};
use self::runs::{extend_experiment, start_experiment, start_run};
use super::actions::PageActions;
use super::state::{EngineClient, RunLibrary};

/// Adds `fwit` to the window.
pub fn install_window_api() {
    let actions: PageActions = expect_context();
    let engine: EngineClient = expect_context();
    let library: RunLibrary = expect_context();
    let plan_form = expect_context();
    let api = Object::new();
    let set = |name: &str, value: &JsValue| {
        // Setting a field of a fresh object can't fail.
        let _ = Reflect::set(&api, &name.into(), value);
    };
    set("version", &env!("CARGO_PKG_VERSION").into());
    set("preset", &unary_js_function(|name| preset_plan_to_js(&name)));
    set("start", &starting_js_function(actions, start_run));
    set("experiment", &starting_js_function(actions, start_experiment));
    set("extend", &starting_js_function(actions, extend_experiment));
    set("run", &unary_js_function(move |id| Ok(load_saved_run(library, id).into())));
    set("combine", &unary_js_function(move |ids| Ok(combine_experiments(actions, ids).into())));
    set(
        "stop",
        &unary_js_function(move |_| {
            engine.stop();
            Ok(JsValue::UNDEFINED)
        }),
    );
    let needs_text = "It takes a text.";
    set("live", &unary_js_function(move |_| live_summary_to_js(engine)));
    set(
        "kept",
        &unary_js_function(move |known| Ok(load_checkpoint(engine, library, &known).into())),
    );
    set("note", &control_js_function(engine, |v| v.as_string().map(RunControl::Note), needs_text));
    set(
        "act",
        &control_js_function(engine, |v| v.as_string().map(RunControl::InjectFault), needs_text),
    );
    set(
        "level",
        &control_js_function(engine, |v| v.as_f64().map(RunControl::SetLoad), "It takes a number."),
    );
    set(
        "calibrate",
        &unary_js_function(move |plan| Ok(calibrate_browser(engine, plan_form, &plan).into())),
    );
    set(
        "findLanes",
        &binary_js_function(move |plan, options| {
            find_extra_addresses(engine, &plan, &options).into()
        }),
    );
    set("open", &unary_js_function(move |text| Ok(open_fwit_file(actions, text).into())));
    set(
        "import",
        &binary_js_function(move |blob, options| import_blob(actions, blob, &options).into()),
    );
    set("compare", &unary_js_function(move |ids| Ok(compare_runs(library, ids).into())));
    if let Some(window) = web_sys::window() {
        let _ = Reflect::set(&window, &"fwit".into(), &api);
    }
}

/// Wraps a function that starts a load. The data files of its options are read first, and an
/// invalid argument rejects the promise.
fn starting_js_function(
    actions: PageActions,
    start: fn(PageActions, &JsValue, &JsValue) -> Result<Promise, JsValue>,
) -> Function {
    binary_js_function(move |subject, options| {
        let start_or_reject = move |options: &JsValue| {
            start(actions, &subject, options).unwrap_or_else(|error| Promise::reject(&error))
        };
        with_data_files(actions, options, start_or_reject).into()
    })
}

/// Makes a function that controls the current run. It throws if `parse` rejects its argument.
fn control_js_function(
    engine: EngineClient,
    parse: fn(&JsValue) -> Option<RunControl>,
    error_message: &'static str,
) -> Function {
    unary_js_function(move |value| {
        let control = parse(&value).ok_or_else(|| JsValue::from(Error::new(error_message)))?;
        engine.send_control(control);
        Ok(JsValue::UNDEFINED)
    })
}

/// Wraps a one-argument closure as a JavaScript function that lives as long as the page.
fn unary_js_function(f: impl Fn(JsValue) -> Result<JsValue, JsValue> + 'static) -> Function {
    Closure::<dyn Fn(JsValue) -> Result<JsValue, JsValue>>::new(f).into_js_value().unchecked_into()
}

/// Like [`unary_js_function`], for two arguments.
fn binary_js_function(f: impl Fn(JsValue, JsValue) -> JsValue + 'static) -> Function {
    Closure::<dyn Fn(JsValue, JsValue) -> JsValue>::new(f).into_js_value().unchecked_into()
}

fn preset_plan_to_js(name: &JsValue) -> Result<JsValue, JsValue> {
    let plan = name.as_string().and_then(|name| preset_plan(&name)).ok_or_else(|| {
        let sims = fwit_plan::plan::SIM_PRESETS.iter().map(|p| p.name);
        let known: Vec<_> =
            fwit_plan::plan::PLAN_PRESETS.iter().map(|p| p.name).chain(sims).collect();
        JsValue::from(Error::new(&format!(
            "There is no such preset; there are: {}.",
            known.join(", ")
        )))
    })?;
    JSON::parse(&serialization::plan_to_json(&plan))
}
