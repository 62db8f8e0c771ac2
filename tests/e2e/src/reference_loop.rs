//! A reference load generator: a minimal JavaScript loop in a worker of the page. It shows what
//! this browser measures on this machine without the engine. Tests compare the engine's times with
//! the loop's, in alternating rounds.

use std::time::Duration;

use anyhow::{Context as _, Result};
use serde_json::{Value, json};

use crate::Browser;

/// Parameters of the loop.
#[derive(Debug, Clone)]
pub struct ReferenceLoopConfig {
    /// Base URLs, used in turn.
    pub base_urls: Vec<String>,
    /// Number of concurrent requests.
    pub concurrency: usize,
    /// Minimum think time after each response, and the maximum random addition, ms.
    pub think_ms: [f64; 2],
    /// Time before the measured window.
    pub warmup: Duration,
    /// Length of the measured window.
    pub measured: Duration,
    /// Use times from Resource Timing instead of the page's clock.
    pub use_resource_timing: bool,
    /// The body of POST requests.
    pub body: String,
    /// The fraction of POST requests. The others are GET requests.
    pub post_share: f64,
}

/// Results of the loop.
#[derive(Debug, Clone)]
pub struct ReferenceLoopResults {
    /// Duration of each request in the window, ms.
    pub times_ms: Vec<f64>,
    /// Time from issue to request start, ms, for each request with times from Resource Timing.
    pub browser_queue_ms: Vec<f64>,
    /// Time from the last byte to the loop's code, ms, for each request with times from Resource
    /// Timing.
    pub page_processing_ms: Vec<f64>,
    /// Number of all requests, including those outside the window.
    pub requests: u64,
}

/// Runs the loop in a worker of the open page.
pub fn run_loop(browser: &Browser, config: &ReferenceLoopConfig) -> Result<ReferenceLoopResults> {
    let results = run_in_worker(browser, LOOP_SCRIPT, config.to_json())?;
    let number =
        |name: &str| results[name].as_f64().with_context(|| format!("the loop told no {name}"));
    let list = |name: &str| -> Vec<f64> {
        results[name].as_array().into_iter().flatten().filter_map(Value::as_f64).collect()
    };
    anyhow::ensure!(!list("times").is_empty(), "the loop counted nothing");
    Ok(ReferenceLoopResults {
        times_ms: list("times"),
        browser_queue_ms: list("browser"),
        page_processing_ms: list("page"),
        requests: number("requests")? as u64,
    })
}

/// Starts the loop without waiting for it. It ends when the page is closed.
pub fn start_loop(browser: &Browser, config: &ReferenceLoopConfig) -> Result<()> {
    let begin = format!(
        "{START_WORKER_SCRIPT} window.bare = begin(...args).answer; window.bare.catch(() => {{}});"
    );
    browser.eval(&begin, &[json!(LOOP_SCRIPT), config.to_json()]).map(drop)
}

impl ReferenceLoopConfig {
    fn to_json(&self) -> Value {
        let ms = |time: Duration| time.as_secs_f64() * 1e3;
        let [think, jitter] = self.think_ms;
        json!({ "bases": self.base_urls, "concurrency": self.concurrency, "think_ms": think,
            "think_jitter_ms": jitter, "warmup_ms": ms(self.warmup), "measured_ms": ms(self.measured),
            "wire": self.use_resource_timing, "body": self.body,
            "post_share": self.post_share })
    }
}

const LOOP_SCRIPT: &str = include_str!("bare.js");

/// Starts a worker. Rejected promises are rethrown as errors, since a rejection in a worker does
/// not trigger the worker's `error` event.
const START_WORKER_SCRIPT: &str = "const begin = (source, told) => {
        const rejected = 'onunhandledrejection = (e) => setTimeout(() => { throw e.reason; });';
        const url = URL.createObjectURL(new Blob([rejected, source], { type: 'text/javascript' }));
        const worker = new Worker(url);
        const answer = new Promise((done, fail) => {
            const end = (act, what) => { worker.terminate(); URL.revokeObjectURL(url); act(what); };
            worker.onmessage = ({ data }) => end(done, data);
            worker.onerror = (error) => end(fail, new Error(error.message));
        });
        worker.postMessage(told);
        return { answer };
    };";

/// Starts a worker with this source, sends it one message, and returns its reply.
pub(crate) fn run_in_worker(browser: &Browser, source: &str, message: Value) -> Result<Value> {
    browser.eval(
        &format!("{START_WORKER_SCRIPT} return begin(...args).answer;"),
        &[json!(source), message],
    )
}
