//! `window.fwit`, the API for scripts, headless browsers and CI jobs. It performs the same actions
//! as the buttons. Its names and shapes are stable and documented in docs/reference/automation.md.

use std::rc::Rc;

use fwit_analysis::experiment::{self, ExperimentReadError};
use fwit_analysis::grouping::GroupingChoice;
use fwit_analysis::live_summary::LiveSummary;
use fwit_engine::cluster::addresses;
use fwit_engine::diagnostics::connection_check::NodeConnectionCheck;
use fwit_engine::load::controls::RunControl;
use fwit_plan::plan::{Plan, ValidationProblem, preset_plan, serialization};
use fwit_view_model::page::route::Route;
use js_sys::{Array, Error, Function, JSON, Object, Promise, Reflect};
use leptos::prelude::WithUntracked;
use leptos::prelude::*;
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::future_to_promise;

use super::actions::{PageActions, RunEndCallback};
use super::state::read_data_file;
use super::state::{
    EngineClient, EngineStatus, PlanFormState, RunLibrary, RunOutcome, RunStartOptions, navigate_to,
};
use crate::browser::files::InputFile;
use crate::page::actions::RunOptions;

/// Adds `fwit` to the window.
pub fn install_window_api() {
    let actions: PageActions = expect_context();
    let engine = expect_context();
    let library = expect_context();
    let plan_form = expect_context();
    let api = Object::new();
    let set = |name: &str, value: &JsValue| {
        // Setting a field of a fresh object can't fail.
        let _ = Reflect::set(&api, &name.into(), value);
    };
    set("version", &env!("CARGO_PKG_VERSION").into());
    set("preset", &unary_js_function(|name| preset_plan_to_js(&name)));
    set(
        "start",
        &binary_js_function(move |plan, options| {
            with_data_files(actions, options, move |options| start_run(actions, &plan, options))
                .into()
        }),
    );
    set(
        "experiment",
        &binary_js_function(move |experiment, options| {
            with_data_files(actions, options, move |options| {
                start_experiment(actions, &experiment, options)
            })
            .into()
        }),
    );
    set(
        "extend",
        &binary_js_function(move |id, options| {
            with_data_files(actions, options, move |options| {
                extend_experiment(actions, &id, options)
            })
            .into()
        }),
    );
    set("run", &unary_js_function(move |id| Ok(load_saved_run(library, id).into())));
    set("combine", &unary_js_function(move |ids| Ok(combine_experiments(actions, ids).into())));
    set(
        "stop",
        &unary_js_function(move |_| {
            EngineClient::stop(engine);
            Ok(JsValue::UNDEFINED)
        }),
    );
    let control = move |parse: fn(&JsValue) -> Option<RunControl>, error_message: &'static str| {
        unary_js_function(move |value| {
            let control =
                parse(&value).ok_or_else(|| JsValue::from(js_sys::Error::new(error_message)))?;
            engine.send_control(control);
            Ok(JsValue::UNDEFINED)
        })
    };
    let needs_text = "It takes a text.";
    set("live", &unary_js_function(move |_| live_summary_to_js(engine)));
    set(
        "kept",
        &unary_js_function(move |known| Ok(load_checkpoint(engine, library, &known).into())),
    );
    set("note", &control(|v| v.as_string().map(RunControl::Note), needs_text));
    set("act", &control(|v| v.as_string().map(RunControl::InjectFault), needs_text));
    set("level", &control(|v| v.as_f64().map(RunControl::SetLoad), "It takes a number."));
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

/// Returns a JavaScript error whose `problems` property lists objects with `field` and `message`.
fn js_error_from_problems(problems: &[ValidationProblem]) -> JsValue {
    let texts: Vec<_> = problems.iter().map(ToString::to_string).collect();
    let error = Error::new(&texts.join("\n"));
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

/// Returns the JSON text of a plan, which is given as an object or as text.
fn to_json_text(value: &JsValue) -> Result<String, JsValue> {
    if let Some(text) = value.as_string() {
        return Ok(text);
    }
    match JSON::stringify(value) {
        Ok(text) if !text.is_undefined() => Ok(text.into()),
        _ => Err(js_error_from_messages(&[
            "This is neither a plan object nor its JSON text.".to_string()
        ])),
    }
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
        actions.engine.set_script_files(Vec::new());
        return start(&options);
    }
    future_to_promise(async move {
        let mut files = Vec::new();
        for entry in entries.iter().map(|entry| Array::from(&entry)) {
            let name = entry.get(0).as_string().unwrap_or_default();
            let value = entry.get(1);
            let file = match value.as_string() {
                Some(text) => InputFile::from_text(&name, &text),
                None if value.is_instance_of::<web_sys::File>() => {
                    Some(value.unchecked_into::<web_sys::File>().into())
                }
                None => value.dyn_into().ok().map(|blob| InputFile::from_blob(&name, blob)),
            };
            let invalid = || {
                js_error_from_problems(&[ValidationProblem::new(
                    format!("data.{name}"),
                    "must be a File, a Blob or a text",
                )])
            };
            files.push(
                read_data_file(&name, &file.ok_or_else(invalid)?)
                    .await
                    .map_err(|message| js_error_from_messages(&[message]))?,
            );
        }
        actions.engine.set_script_files(files);
        start(&options).await
    })
}

fn start_run(actions: PageActions, plan: &JsValue, options: &JsValue) -> Promise {
    let plan = to_json_text(plan)
        .and_then(|json| serialization::parse_plan(&json).map_err(|p| js_error_from_problems(&p)));
    let parsed = plan.and_then(|mut plan| {
        let ScriptOptions { api_key, trusted_origins: trusted, allow_concurrent, begin_at_ms } =
            parse_script_options(options)?;
        plan.cluster.add_trusted_origins(&trusted).map_err(|p| js_error_from_problems(&p))?;
        actions.engine.confirm_origins(&trusted);
        Ok((plan, api_key, allow_concurrent, begin_at_ms))
    });
    let (plan, api_key, allow_concurrent, start_time_ms) = match parsed {
        Ok(parsed) => parsed,
        Err(error) => return Promise::reject(&error),
    };
    promise_of_result_file(&move |on_end| {
        let options = RunOptions {
            api_key: api_key.clone(),
            engine: RunStartOptions { begin_at_ms: start_time_ms, ..RunStartOptions::default() },
            on_end: Some(on_end),
            allows_other_tabs: allow_concurrent,
        };
        actions.start_run(plan.clone(), options)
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
        let Some(checkpoint) = checkpoint.map_err(|m| js_error_from_messages(&[m]))? else {
            return Ok(JsValue::NULL);
        };
        let object = Object::new();
        let parts: Array = checkpoint.parts.iter().map(|part| JsValue::from_str(part)).collect();
        Reflect::set(&object, &"head".into(), &checkpoint.head.as_str().into())?;
        Reflect::set(&object, &"parts".into(), &parts)?;
        Ok(object.into())
    })
}

fn start_experiment(actions: PageActions, experiment: &JsValue, options: &JsValue) -> Promise {
    let read = to_json_text(experiment).and_then(|json| {
        experiment::read_experiment(json.as_bytes()).map_err(|error| match error {
            ExperimentReadError::Invalid(problems) => js_error_from_problems(&problems),
            other => js_error_from_messages(&[other.to_string()]),
        })
    });
    let parsed = read.and_then(|(_, experiment)| {
        let ScriptOptions { api_key, trusted_origins: trusted, allow_concurrent, .. } =
            parse_script_options(options)?;
        actions.engine.confirm_origins(&trusted);
        Ok((
            experiment.with_trusted_origins(&trusted).map_err(|p| js_error_from_problems(&p))?,
            api_key,
            allow_concurrent,
        ))
    });
    let (experiment, api_key, allow_concurrent) = match parsed {
        Ok(parsed) => parsed,
        Err(error) => return Promise::reject(&error),
    };
    promise_of_result_file(&move |on_end| {
        let options = RunOptions {
            on_end: Some(on_end),
            allows_other_tabs: allow_concurrent,
            ..RunOptions::with_key(api_key.clone())
        };
        actions.start_experiment(&experiment, options)
    })
}

/// Adds pairs to an experiment. `options` is their number, or an object with `pairs` and `apiKey`.
/// Without pairs, runs the missing pairs of the experiment.
fn extend_experiment(actions: PageActions, id: &JsValue, options: &JsValue) -> Promise {
    let get = |name: &str| Reflect::get(options, &name.into()).unwrap_or_default();
    let pairs = options.as_f64().or_else(|| get("pairs").as_f64()).unwrap_or(0.0);
    let key = if options.is_object() { get("apiKey").as_string() } else { None };
    let allow_concurrent = options.is_object() && get("beside").is_truthy();
    let Some(id) = id.as_string() else {
        return Promise::reject(&js_error_from_messages(&["Give the id of an experiment.".into()]));
    };
    if pairs.fract() != 0.0 || !(0.0..1e6).contains(&pairs) {
        let text = "must be a whole number, 0 or more";
        return Promise::reject(&js_error_from_problems(&[ValidationProblem::new("pairs", text)]));
    }
    Promise::new(&mut |resolve, reject| {
        let id = id.clone();
        let reject_start = reject.clone();
        let on_end: RunEndCallback = Rc::new(move |end| settle_promise(end, &resolve, &reject));
        let options = RunOptions {
            on_end: Some(on_end),
            allows_other_tabs: allow_concurrent,
            ..RunOptions::with_key(key.clone())
        };
        leptos::task::spawn_local(async move {
            if let Err(message) = actions.extend_experiment(&id, pairs as u32, options).await {
                let _ = reject_start.call1(&JsValue::NULL, &js_error_from_messages(&[message]));
            }
        });
    })
}

/// Resolves a promise with the run's or experiment's file as an object, or rejects it with the
/// failure.
fn settle_promise(outcome: RunOutcome, resolve: &Function, reject: &Function) {
    let file = outcome
        .map_err(|f| js_error_from_messages(&f.messages))
        .and_then(|item| JSON::parse(item.file_json()));
    let _ = match file {
        Ok(file) => resolve.call1(&JsValue::NULL, &file),
        Err(error) => reject.call1(&JsValue::NULL, &error),
    };
}

/// The options that a script passes along with the plan.
struct ScriptOptions {
    api_key: Option<String>,
    /// Origins that the key may be sent to, besides the plan's own.
    trusted_origins: Vec<String>,
    /// Start even if another tab is running a load.
    allow_concurrent: bool,
    /// When the load starts, in milliseconds since the Unix epoch.
    begin_at_ms: Option<f64>,
}

fn parse_script_options(options: &JsValue) -> Result<ScriptOptions, JsValue> {
    let get = |name: &str| Reflect::get(options, &name.into()).unwrap_or_default();
    let trusted = get("trustedOrigins");
    let list = trusted.dyn_ref::<Array>().map(|list| list.iter().map(|o| o.as_string()).collect());
    let trusted = match list {
        None if trusted.is_undefined() || trusted.is_null() => Some(Vec::new()),
        list => list.flatten(),
    };
    let trusted = trusted.ok_or_else(|| {
        let text = "must be a list of texts, such as [\"http://10.0.0.9:7101\"]";
        js_error_from_problems(&[ValidationProblem::new("trustedOrigins", text)])
    })?;
    let allow_concurrent = get("beside").is_truthy();
    let begin_at_ms = get("beginAt").as_f64();
    Ok(ScriptOptions {
        api_key: get("apiKey").as_string(),
        trusted_origins: trusted,
        allow_concurrent,
        begin_at_ms,
    })
}

/// Calls `start` to start a run or experiment. Returns a promise of its file, as an object.
fn promise_of_result_file(start: &dyn Fn(RunEndCallback) -> Result<(), String>) -> Promise {
    Promise::new(&mut |resolve, reject| {
        let reject_start = reject.clone();
        let on_end = Rc::new(move |end| settle_promise(end, &resolve, &reject));
        if let Err(message) = start(on_end) {
            let _ = reject_start.call1(&JsValue::NULL, &js_error_from_messages(&[message]));
        }
    })
}

/// Measures how fast this browser is. Without a plan, uses the one in the plan form.
fn calibrate_browser(engine: EngineClient, plan_form: PlanFormState, plan: &JsValue) -> Promise {
    let parsed = if plan.is_undefined() || plan.is_null() {
        plan_form
            .draft
            .with_untracked(fwit_plan::plan::PlanDraft::to_plan)
            .map_err(|p| js_error_from_problems(&p))
    } else {
        to_json_text(plan).and_then(|json| {
            serialization::parse_plan(&json).map_err(|p| js_error_from_problems(&p))
        })
    };
    let plan = match parsed {
        Ok(plan) => plan,
        Err(error) => return Promise::reject(&error),
    };
    Promise::new(&mut move |resolve, reject| {
        let on_done = Box::new(
            move |result: Result<fwit_analysis::run::view::BrowserCalibration, String>| {
                let value = result
                    .map(|c| fwit_plan::json::to_compact_string(&c))
                    .map_err(|m| js_error_from_messages(&[m]))
                    .and_then(|json| JSON::parse(&json));
                let _ = match value {
                    Ok(value) => resolve.call1(&JsValue::NULL, &value),
                    Err(error) => reject.call1(&JsValue::NULL, &error),
                };
            },
        );
        engine.calibrate(&plan, on_done);
    })
}

/// Searches for extra addresses of a plan's nodes. Returns a promise of the plan with the addresses
/// that were found.
fn find_extra_addresses(engine: EngineClient, plan: &JsValue, options: &JsValue) -> Promise {
    let read = to_json_text(plan)
        .and_then(|json| serialization::parse_plan(&json).map_err(|p| js_error_from_problems(&p)));
    let (plan, api_key) =
        match read.and_then(|plan| Ok((plan, parse_script_options(options)?.api_key))) {
            Ok(parsed) => parsed,
            Err(error) => return Promise::reject(&error),
        };
    if engine.status.with_untracked(EngineStatus::is_busy) {
        let message = "A run is in progress: it would measure the search for addresses as well.";
        return Promise::reject(&js_error_from_messages(&[message.into()]));
    }
    Promise::new(&mut move |resolve, _| {
        let Some(probe_plan) =
            addresses::address_probe_plan(&plan, |node| node.extra_addresses.is_empty())
                .filter(|_| !engine.runs_natively(&plan))
        else {
            let _ = resolve.call1(&JsValue::NULL, &plan_to_js(&plan));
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
            let _ = resolve.call1(&JsValue::NULL, &plan_to_js(&plan));
        };
        engine.search_extra_addresses(&probe_plan, api_key.clone(), Box::new(on_done));
    })
}

/// Returns a plan as a JavaScript object.
fn plan_to_js(plan: &Plan) -> JsValue {
    // fwit always writes valid JSON.
    JSON::parse(&serialization::plan_to_json(plan)).unwrap_or(JsValue::UNDEFINED)
}

fn open_fwit_file(actions: PageActions, text: JsValue) -> Promise {
    future_to_promise(async move {
        let text = to_json_text(&text)?;
        let route = actions
            .open_fwit_file("file", text.into_bytes())
            .await
            .map_err(|m| js_error_from_messages(&[m]))?;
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
            return Promise::reject(&js_error_from_messages(&[
                "Give a Blob or a File.".to_string()
            ]));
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
fn load_saved_run(library: RunLibrary, id: JsValue) -> Promise {
    future_to_promise(async move {
        let Some(id) = id.as_string() else {
            return Err(js_error_from_messages(&["Give the id of a run.".to_string()]));
        };
        library.ensure_cards_loaded().await;
        let item = library.open_item(&id).await.map_err(|m| js_error_from_messages(&[m]))?;
        JSON::parse(item.file_json())
    })
}

/// Combines several experiments into one. Returns a promise of its id.
fn combine_experiments(actions: PageActions, ids: JsValue) -> Promise {
    future_to_promise(async move {
        let ids = strings_from_js_array(&ids);
        if ids.len() < 2 {
            let text = "Give a list of two or more experiment ids.";
            return Err(js_error_from_messages(&[text.to_string()]));
        }
        let id =
            actions.combine_experiments(&ids).await.map_err(|m| js_error_from_messages(&[m]))?;
        Ok(id.into())
    })
}

/// Returns the strings in a JavaScript array. Empty if the value is not an array.
fn strings_from_js_array(value: &JsValue) -> Vec<String> {
    let list = value.dyn_ref::<Array>().map(Array::iter);
    list.into_iter().flatten().filter_map(|text| text.as_string()).collect()
}

fn compare_runs(library: RunLibrary, ids: JsValue) -> Promise {
    future_to_promise(async move {
        let ids = strings_from_js_array(&ids);
        if ids.len() < 2 {
            return Err(js_error_from_messages(&[
                "Give a list of two or more run ids.".to_string()
            ]));
        }
        let mut runs = Vec::new();
        for id in &ids {
            runs.push(library.open_run(id).await.map_err(|m| js_error_from_messages(&[m]))?);
        }
        let mut grouping = super::compare::group_runs(&runs, &GroupingChoice::default());
        let runs = grouping.keep_selected(runs);
        let views: Vec<_> = runs.iter().map(|run| &run.view).collect();
        let (comparison, _) = super::intervals::compare_with_intervals(library, &runs, &[])
            .await
            .map_err(|m| js_error_from_messages(&[m]))?;
        navigate_to(&Route::Compare(ids.into()));
        JSON::parse(&fwit_view_model::comparison::json::comparison_json(
            &comparison,
            &views,
            &grouping,
        ))
    })
}
