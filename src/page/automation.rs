//! `window.fwit`, the API for scripts, headless browsers and CI jobs. It performs the same actions
//! as the buttons. Its names and shapes are stable and documented in docs/reference/automation.md.

use std::rc::Rc;

use fwit_analysis::experiment::{ExperimentReadError, read_experiment};
use fwit_analysis::live_summary::LiveSummary;
use fwit_analysis::run::view::BrowserCalibration;
use fwit_engine::cluster::addresses;
use fwit_engine::diagnostics::connection_check::NodeConnectionCheck;
use fwit_engine::load::controls::RunControl;
use fwit_plan::data::{SharedDraw, SuppliedFile};
use fwit_plan::plan::{Plan, PlanDraft, ValidationProblem, preset_plan, serialization};
use fwit_view_model::page::route::Route;
use js_sys::{Array, Error, Function, JSON, Object, Promise, Reflect};
use leptos::prelude::expect_context;
use leptos::prelude::*;
use wasm_bindgen::JsValue;
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::future_to_promise;

use super::actions::{PageActions, RunEndCallback, RunOptions, to_pair_count};
use super::result_code::ResultCodeLoader;
use super::state::{
    EngineClient, EngineStatus, PlanFormState, RunLibrary, RunOutcome, RunStartOptions,
    navigate_to, read_data_file,
};
use crate::browser::files::InputFile;

/// Adds `fwit` to the window.
pub fn install_window_api() {
    let actions: PageActions = expect_context();
    let engine: EngineClient = expect_context();
    let library: RunLibrary = expect_context();
    let plan_form = expect_context();
    let loader = expect_context();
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
    set("compare", &unary_js_function(move |ids| Ok(compare_runs(library, loader, ids).into())));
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

fn start_run(actions: PageActions, plan: &JsValue, options: &JsValue) -> Result<Promise, JsValue> {
    let mut plan = plan_from_js(plan)?;
    let script = ScriptOptions::parse(options)?;
    plan.cluster
        .add_trusted_origins(&script.trusted_origins)
        .map_err(|problems| js_error_from_problems(&problems))?;
    actions.engine.inputs.update(|inputs| inputs.confirm_origins(&script.trusted_origins));
    Ok(promise_of_result_file(&|on_end| {
        let options = RunOptions {
            api_key: script.api_key.clone(),
            engine: RunStartOptions {
                begin_at_ms: script.begin_at_ms,
                shared_draw: script.shared_draw.clone(),
                ..RunStartOptions::default()
            },
            on_end: Some(on_end),
            allows_other_tabs: script.allows_other_tabs,
        };
        actions.start_run(plan.clone(), options)
    }))
}

fn start_experiment(
    actions: PageActions,
    experiment: &JsValue,
    options: &JsValue,
) -> Result<Promise, JsValue> {
    let json = to_json_text(experiment)?;
    let (_, experiment) = read_experiment(json.as_bytes()).map_err(|error| match error {
        ExperimentReadError::Invalid(problems) => js_error_from_problems(&problems),
        other => js_error(other.to_string()),
    })?;
    let script = ScriptOptions::parse(options)?;
    actions.engine.inputs.update(|inputs| inputs.confirm_origins(&script.trusted_origins));
    let experiment = experiment
        .with_trusted_origins(&script.trusted_origins)
        .map_err(|problems| js_error_from_problems(&problems))?;
    Ok(promise_of_result_file(&|on_end| {
        let options = RunOptions {
            on_end: Some(on_end),
            allows_other_tabs: script.allows_other_tabs,
            ..RunOptions::with_key(script.api_key.clone())
        };
        actions.start_experiment(&experiment, options)
    }))
}

/// Adds pairs to an experiment. `options` is their number, or an object with `pairs` and `apiKey`.
/// Without pairs, runs the missing pairs of the experiment.
fn extend_experiment(
    actions: PageActions,
    id: &JsValue,
    options: &JsValue,
) -> Result<Promise, JsValue> {
    let get = |name: &str| Reflect::get(options, &name.into()).unwrap_or_default();
    let pairs = options.as_f64().or_else(|| get("pairs").as_f64()).unwrap_or(0.0);
    let key = if options.is_object() { get("apiKey").as_string() } else { None };
    let allows_other_tabs = options.is_object() && get("beside").is_truthy();
    let id = id.as_string().ok_or_else(|| js_error("Give the id of an experiment.".into()))?;
    let pairs = to_pair_count(pairs)
        .ok_or_else(|| js_field_error("pairs", "must be a whole number, 0 or more"))?;
    Ok(Promise::new(&mut |resolve, reject| {
        let id = id.clone();
        let reject_start = reject.clone();
        let on_end: RunEndCallback = Rc::new(move |end| settle_promise(end, &resolve, &reject));
        let options = RunOptions {
            on_end: Some(on_end),
            allows_other_tabs,
            ..RunOptions::with_key(key.clone())
        };
        leptos::task::spawn_local(async move {
            if let Err(message) = actions.extend_experiment(&id, pairs, options).await {
                reject_with_message(&reject_start, message);
            }
        });
    }))
}

/// Calls `start` to start a run or experiment. Returns a promise of its file, as an object.
fn promise_of_result_file(start: &dyn Fn(RunEndCallback) -> Result<(), String>) -> Promise {
    Promise::new(&mut |resolve, reject| {
        let reject_start = reject.clone();
        let on_end = Rc::new(move |end| settle_promise(end, &resolve, &reject));
        if let Err(message) = start(on_end) {
            reject_with_message(&reject_start, message);
        }
    })
}

/// Resolves a promise with the run's or experiment's file as an object, or rejects it with the
/// failure.
fn settle_promise(outcome: RunOutcome, resolve: &Function, reject: &Function) {
    let item = outcome.map_err(|failure| js_error_from_messages(&failure.messages));
    settle(item.and_then(|item| JSON::parse(item.file_json())), resolve, reject);
}

fn reject_with_message(reject: &Function, message: String) {
    // The functions of a promise never throw.
    let _ = reject.call1(&JsValue::NULL, &js_error(message));
}

/// The options that a script passes along with a plan or an experiment.
struct ScriptOptions {
    api_key: Option<String>,
    /// Origins that the key may be sent to, besides the plan's own.
    trusted_origins: Vec<String>,
    /// Start even if another tab is running a load.
    allows_other_tabs: bool,
    /// When the load starts, in milliseconds since the Unix epoch.
    begin_at_ms: Option<f64>,
    /// From the CLI, if it divides a run among browsers.
    shared_draw: Option<SharedDraw>,
}

impl ScriptOptions {
    fn parse(options: &JsValue) -> Result<ScriptOptions, JsValue> {
        let get = |name: &str| Reflect::get(options, &name.into()).unwrap_or_default();
        let trusted_origins = parse_optional_strings(&get("trustedOrigins")).ok_or_else(|| {
            let text = "must be a list of texts, such as [\"http://10.0.0.9:7101\"]";
            js_field_error("trustedOrigins", text)
        })?;
        Ok(ScriptOptions {
            trusted_origins,
            allows_other_tabs: get("beside").is_truthy(),
            begin_at_ms: get("beginAt").as_f64(),
            shared_draw: parse_shared_draw(&get("draw")),
            api_key: get("apiKey").as_string(),
        })
    }
}

fn parse_shared_draw(draw: &JsValue) -> Option<SharedDraw> {
    let text = JSON::stringify(draw).ok()?.as_string()?;
    fwit_plan::json::parse_json(text.as_bytes()).ok()
}

/// A missing list is empty. `None` for anything else that is not a list of strings.
fn parse_optional_strings(list: &JsValue) -> Option<Vec<String>> {
    if list.is_undefined() || list.is_null() {
        return Some(Vec::new());
    }
    list.dyn_ref::<Array>()?.iter().map(|item| item.as_string()).collect()
}

/// Returns a promise of a saved run's or experiment's file, as an object.
fn load_saved_run(library: RunLibrary, id: JsValue) -> Promise {
    future_to_promise(async move {
        let Some(id) = id.as_string() else {
            return Err(js_error("Give the id of a run.".to_string()));
        };
        library.ensure_cards_loaded().await;
        let item = library.open_item(&id).await.map_err(js_error)?;
        JSON::parse(&fwit_plan::secret::redact_secrets_in_json_text(item.file_json()))
    })
}

/// Combines several experiments into one. Returns a promise of its id.
fn combine_experiments(actions: PageActions, ids: JsValue) -> Promise {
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

/// Shows the comparison of saved runs. The promise resolves to its JSON.
fn compare_runs(library: RunLibrary, loader: ResultCodeLoader, ids: JsValue) -> Promise {
    future_to_promise(async move {
        let ids = strings_from_js_array(&ids);
        if ids.len() < 2 {
            return Err(js_error("Give a list of two or more run ids.".to_string()));
        }
        let code = loader.0().await.map_err(js_error)?;
        let json = (code.compare_as_json)(library, ids.clone()).await.map_err(js_error)?;
        navigate_to(&Route::Compare(ids.into()));
        JSON::parse(&json)
    })
}

/// Returns the current run's live metrics as an object, or null if no run is in progress.
fn live_summary_to_js(engine: EngineClient) -> Result<JsValue, JsValue> {
    if !engine.status.with_untracked(EngineStatus::is_busy) {
        return Ok(JsValue::NULL);
    }
    let period = engine.experiment.with_untracked(|e| e.as_ref().and_then(|e| e.progress.clone()));
    let summary = engine
        .live
        .with_untracked(|live| LiveSummary::from_snapshot(engine.run_id(), live, period));
    JSON::parse(&fwit_plan::json::to_compact_string(&summary))
}

/// Returns a promise of the current run's checkpoint: its head, and its parts after the first
/// `parts_to_skip`. Resolves to null if there is no checkpoint.
fn load_checkpoint(engine: EngineClient, library: RunLibrary, parts_to_skip: &JsValue) -> Promise {
    let parts_to_skip = parts_to_skip.as_f64().unwrap_or(0.0) as u32;
    future_to_promise(async move {
        let checkpoint = library.load_checkpoint(&engine.run_id(), parts_to_skip).await;
        let Some(checkpoint) = checkpoint.map_err(js_error)? else {
            return Ok(JsValue::NULL);
        };
        let object = Object::new();
        let parts: Array = checkpoint.parts.iter().map(|part| JsValue::from_str(part)).collect();
        Reflect::set(&object, &"head".into(), &checkpoint.head.as_str().into())?;
        Reflect::set(&object, &"parts".into(), &parts)?;
        Ok(object.into())
    })
}

/// Measures how fast this browser is. Without a plan, uses the one in the plan form.
fn calibrate_browser(engine: EngineClient, plan_form: PlanFormState, plan: &JsValue) -> Promise {
    let parsed = if plan.is_undefined() || plan.is_null() {
        plan_form.draft.with_untracked(PlanDraft::to_plan).map_err(|p| js_error_from_problems(&p))
    } else {
        plan_from_js(plan)
    };
    let plan = match parsed {
        Ok(plan) => plan,
        Err(error) => return Promise::reject(&error),
    };
    Promise::new(&mut move |resolve, reject| {
        let on_done = move |result: Result<BrowserCalibration, String>| {
            let json = result.map(|calibration| fwit_plan::json::to_compact_string(&calibration));
            settle(json.map_err(js_error).and_then(|json| JSON::parse(&json)), &resolve, &reject);
        };
        engine.calibrate(&plan, Box::new(on_done));
    })
}

/// Searches for extra addresses of a plan's nodes. Returns a promise of the plan with the addresses
/// that were found.
fn find_extra_addresses(engine: EngineClient, plan: &JsValue, options: &JsValue) -> Promise {
    let parsed = plan_from_js(plan).and_then(|plan| Ok((plan, ScriptOptions::parse(options)?)));
    let (plan, ScriptOptions { api_key, .. }) = match parsed {
        Ok(parsed) => parsed,
        Err(error) => return Promise::reject(&error),
    };
    if engine.status.with_untracked(EngineStatus::is_busy) {
        let message = "A run is in progress: it would measure the search for addresses as well.";
        return Promise::reject(&js_error(message.into()));
    }
    Promise::new(&mut move |resolve, reject| {
        let Some(probe_plan) =
            addresses::address_probe_plan(&plan, |node| node.extra_addresses.is_empty())
                .filter(|_| !engine.runs_natively(&plan))
        else {
            settle(Ok(plan_to_js(&plan)), &resolve, &reject);
            return;
        };
        let mut plan = plan.clone();
        let on_done = move |checks: &[NodeConnectionCheck]| {
            for found in addresses::address_search_results(&plan, checks) {
                let node = plan.cluster.nodes.iter_mut().find(|n| n.url == found.url);
                if let (Some(node), Ok(addresses)) = (node, found.extra_addresses) {
                    node.extra_addresses = addresses;
                }
            }
            settle(Ok(plan_to_js(&plan)), &resolve, &reject);
        };
        engine.search_extra_addresses(&probe_plan, api_key.clone(), Box::new(on_done));
    })
}

fn open_fwit_file(actions: PageActions, text: JsValue) -> Promise {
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
fn import_blob(actions: PageActions, blob: JsValue, options: &JsValue) -> Promise {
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
        actions.library.refresh_cards().await;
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

/// Returns the JSON text of a plan, which is given as an object or as text.
fn to_json_text(value: &JsValue) -> Result<String, JsValue> {
    if let Some(text) = value.as_string() {
        return Ok(text);
    }
    match JSON::stringify(value) {
        Ok(text) if !text.is_undefined() => Ok(text.into()),
        _ => Err(js_error("This is neither a plan object nor its JSON text.".to_string())),
    }
}

/// Returns a plan as a JavaScript object.
fn plan_to_js(plan: &Plan) -> JsValue {
    // fwit always writes valid JSON.
    JSON::parse(&serialization::plan_to_json(plan)).unwrap_or(JsValue::UNDEFINED)
}

/// Returns the strings in a JavaScript array. Empty if the value is not an array.
fn strings_from_js_array(value: &JsValue) -> Vec<String> {
    let list = value.dyn_ref::<Array>().map(Array::iter);
    list.into_iter().flatten().filter_map(|text| text.as_string()).collect()
}

fn plan_from_js(plan: &JsValue) -> Result<Plan, JsValue> {
    serialization::parse_plan(&to_json_text(plan)?)
        .map_err(|problems| js_error_from_problems(&problems))
}

/// Reads the files of `options.data`, and then calls `start`. Without files it is called at once,
/// so that a script sees the run immediately.
fn with_data_files(
    actions: PageActions,
    options: JsValue,
    start: impl FnOnce(&JsValue) -> Promise + 'static,
) -> Promise {
    let data =
        Reflect::get(&options, &"data".into()).ok().and_then(|data| data.dyn_into::<Object>().ok());
    let entries = data.map(|data| Object::entries(&data)).unwrap_or_default();
    if entries.length() == 0 {
        actions.engine.inputs.update(|inputs| inputs.set_script_files(Vec::new()));
        return start(&options);
    }
    future_to_promise(async move {
        let mut files = Vec::new();
        for entry in entries.iter().map(|entry| Array::from(&entry)) {
            let name = entry.get(0).as_string().unwrap_or_default();
            files.push(read_script_file(&name, entry.get(1)).await?);
        }
        actions.engine.inputs.update(|inputs| inputs.set_script_files(files));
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

/// Returns a JavaScript error whose `problems` property lists objects with `field` and `message`.
fn js_error_from_problems(problems: &[ValidationProblem]) -> JsValue {
    let texts: Vec<_> = problems.iter().map(ToString::to_string).collect();
    let error = Error::new(&texts.join("\n"));
    // Setting a field of a fresh object can't fail.
    let list: Array = problems
        .iter()
        .map(|p| {
            let object = Object::new();
            let _ = Reflect::set(&object, &"field".into(), &p.field.as_str().into());
            let _ = Reflect::set(&object, &"message".into(), &p.message.as_str().into());
            object
        })
        .collect();
    let _ = Reflect::set(&error, &"problems".into(), &list);
    error.into()
}

fn js_error_from_messages(messages: &[String]) -> JsValue {
    js_error_from_problems(
        &messages.iter().map(|m| ValidationProblem::new("", m.as_str())).collect::<Vec<_>>(),
    )
}

fn js_error(message: String) -> JsValue {
    js_error_from_messages(&[message])
}

fn js_field_error(field: &str, message: &str) -> JsValue {
    js_error_from_problems(&[ValidationProblem::new(field, message)])
}

/// Resolves or rejects a promise, given its two functions.
fn settle(result: Result<JsValue, JsValue>, resolve: &Function, reject: &Function) {
    // These functions never throw.
    let _ = match result {
        Ok(value) => resolve.call1(&JsValue::NULL, &value),
        Err(error) => reject.call1(&JsValue::NULL, &error),
    };
}
