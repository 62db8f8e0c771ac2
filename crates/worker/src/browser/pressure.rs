//! Compute Pressure: whether the CPU is under critical pressure. Chromium supports it in secure
//! pages.
//!
//! The state “serious” is not a disturbance, because the machine still has spare capacity then.
//! Late timers and requests that wait in the browser show whether it did harm.
//!
//! The API is accessed by name, because web-sys has it only as an unstable API.

use js_sys::{Array, Function, Reflect};
use wasm_bindgen::prelude::*;

/// Observes the CPU's pressure until it is dropped.
pub struct CpuPressureObserver {
    observer: JsValue,
    _callback: Closure<dyn FnMut(JsValue)>,
}

impl std::fmt::Debug for CpuPressureObserver {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("CpuPressureObserver").finish_non_exhaustive()
    }
}

fn get_js_method(object: &JsValue, name: &str) -> Option<Function> {
    Reflect::get(object, &name.into()).ok()?.dyn_into().ok()
}

impl CpuPressureObserver {
    /// Calls `on_change` with whether the pressure is critical, and when (ms of this thread's
    /// clock), about once per second while it changes. Returns `None` if the browser does not
    /// report it.
    pub fn observe(mut on_change: impl FnMut(bool, f64) + 'static) -> Option<CpuPressureObserver> {
        let global = js_sys::global();
        let class = get_js_method(&global, "PressureObserver")?;
        let performance = Reflect::get(&global, &"performance".into()).ok()?;
        let now = get_js_method(&performance, "now")?;
        let callback = Closure::<dyn FnMut(JsValue)>::new(move |records: JsValue| {
            let last = Array::from(&records).pop();
            let state = Reflect::get(&last, &"state".into()).ok().and_then(|s| s.as_string());
            if let Some(state) = state {
                let at = now.call0(&performance).ok().and_then(|t| t.as_f64()).unwrap_or_default();
                on_change(state == "critical", at);
            }
        });
        let observer = Reflect::construct(&class, &Array::of1(callback.as_ref())).ok()?;
        let options = js_sys::Object::new();
        Reflect::set(&options, &"sampleInterval".into(), &1_000.into()).ok()?;
        let promise =
            get_js_method(&observer, "observe")?.call2(&observer, &"cpu".into(), &options).ok()?;
        // Without this handler, a refusal would be an unhandled rejection. It may come after the
        // observer was dropped, because disconnecting before the observation began rejects the
        // promise.
        let ignore_rejection = Closure::once_into_js(|_: JsValue| {});
        if let Some(catch) = get_js_method(&promise, "catch") {
            let _ = catch.call1(&promise, &ignore_rejection);
        }
        Some(CpuPressureObserver { observer, _callback: callback })
    }
}

impl Drop for CpuPressureObserver {
    fn drop(&mut self) {
        if let Some(disconnect) = get_js_method(&self.observer, "disconnect") {
            let _ = disconnect.call0(&self.observer);
        }
    }
}
