//! Describes the browser that makes a run.

use js_sys::Reflect;

pub fn user_agent() -> String {
    web_sys::window().and_then(|w| w.navigator().user_agent().ok()).unwrap_or_default()
}

/// Returns `(label, value)` pairs that describe the browser and the machine, for the run file.
pub fn describe_environment() -> Vec<(String, String)> {
    let mut list = Vec::new();
    let mut add = |label: &str, value: Option<String>| {
        if let Some(value) = value.filter(|v| !v.is_empty()) {
            list.push((label.to_string(), value));
        }
    };
    let Some(window) = web_sys::window() else { return list };
    let navigator = window.navigator();
    add("Browser", Some(user_agent()));
    add("Cores", Some(navigator.hardware_concurrency().to_string()));
    let memory = Reflect::get(&navigator, &"deviceMemory".into()).ok().and_then(|m| m.as_f64());
    add("Memory", memory.map(|gb| format!("{gb} GB or more")));
    add("Page", window.location().origin().ok());
    let isolated =
        Reflect::get(&window, &"crossOriginIsolated".into()).ok().and_then(|v| v.as_bool());
    add("Isolated (fine clock)", isolated.map(|yes| if yes { "yes" } else { "no" }.to_string()));
    add("fwit", Some(env!("CARGO_PKG_VERSION").to_string()));
    list
}
