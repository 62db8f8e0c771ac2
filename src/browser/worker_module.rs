//! Loads the workers' WebAssembly module. The page downloads and compiles it once: when the first
//! worker needs it, or as soon as the page is idle.

use std::cell::{Cell, RefCell};

use gloo_net::http::Request;
use gloo_timers::future::TimeoutFuture;
use js_sys::{Array, Promise, WebAssembly};
use wasm_bindgen::JsValue;
use wasm_bindgen_futures::{JsFuture, future_to_promise};
use web_sys::{Event, Response, Url};

/// The names that Trunk gives these files.
const GLUE_FILE: &str = "fwit-worker.js";
const WASM_FILE: &str = "fwit-worker_bg.wasm";

/// Interval between checks whether the page is idle.
const IDLE_POLL_INTERVAL_MS: u32 = 200;

thread_local! {
    static COMPILE_PROMISE: RefCell<Option<Promise>> = const { RefCell::new(None) };
    static IS_LOADED: Cell<bool> = const { Cell::new(false) };
}

/// Returns the URL of a file in the folder of the page's glue code, which is found through the
/// `modulepreload` link in the head.
pub fn asset_url(name: &str) -> Result<String, JsValue> {
    let document = web_sys::window().and_then(|w| w.document()).ok_or("there is no document")?;
    let link = document.query_selector("link[rel=modulepreload]")?;
    let href = link
        .and_then(|link| link.get_attribute("href"))
        .ok_or("the page's head names no glue code")?;
    let glue = Url::new_with_base(&href, &document.base_uri()?.unwrap_or_default())?;
    Ok(Url::new_with_base(name, &glue.href())?.href())
}

pub fn is_loaded() -> bool {
    IS_LOADED.get()
}

/// Loads the module and returns the start message for a worker's loader: the glue code's URL and
/// the compiled module. After an error, the next call retries.
pub async fn load_module_as_start_message() -> Result<Array, JsValue> {
    let loading = COMPILE_PROMISE.with_borrow_mut(|loading| {
        loading.get_or_insert_with(|| future_to_promise(fetch_and_compile())).clone()
    });
    let module = JsFuture::from(loading).await.inspect_err(|_| COMPILE_PROMISE.set(None))?;
    IS_LOADED.set(true);
    Ok(Array::of2(&asset_url(GLUE_FILE)?.into(), &module))
}

async fn fetch_and_compile() -> Result<JsValue, JsValue> {
    let response =
        Request::get(&asset_url(WASM_FILE)?).send().await.map_err(|error| match error {
            gloo_net::Error::JsError(error) => error.message,
            other => other.to_string(),
        })?;
    if !response.ok() {
        return Err(format!("{WASM_FILE}: the host responded with {}", response.status()).into());
    }
    // Browsers compile during the download only if the host sends this type.
    let is_streamable =
        response.headers().get("content-type").as_deref() == Some("application/wasm");
    let response = Response::from(response);
    let compiled = if is_streamable {
        WebAssembly::compile_streaming(&Promise::resolve(&JsValue::from(response)))
    } else {
        WebAssembly::compile(&JsFuture::from(response.array_buffer()?).await?)
    };
    JsFuture::from(compiled).await
}

/// Loads the module once the first view is shown. Then dispatches `fwit-loaded`, which tells a
/// hosted page to fill its cache.
pub async fn load_when_idle() {
    let Some(document) = web_sys::window().and_then(|window| window.document()) else { return };
    TimeoutFuture::new(IDLE_POLL_INTERVAL_MS).await;
    while matches!(document.query_selector("main .busy"), Ok(Some(_))) {
        TimeoutFuture::new(IDLE_POLL_INTERVAL_MS).await;
    }
    // A failure is reported when the first worker starts.
    let _ = load_module_as_start_message().await;
    let _ = Event::new("fwit-loaded").and_then(|event| document.dispatch_event(&event));
}
