//! Web Locks, used to find out what this browser's other tabs are doing. A lock is released when
//! its tab closes or crashes.
//!
//! Without Web Locks (outside a secure context), nothing is known about other tabs, and nothing
//! fails. The tests are in tests/e2e.

use js_sys::{Array, Function, Promise, Reflect};
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::JsFuture;

#[wasm_bindgen]
extern "C" {
    type LockManager;
    #[wasm_bindgen(method, catch)]
    fn request(this: &LockManager, name: &str, callback: &JsValue) -> Result<Promise, JsValue>;
    #[wasm_bindgen(method, catch)]
    fn query(this: &LockManager) -> Result<Promise, JsValue>;
}

fn lock_manager() -> Option<LockManager> {
    let navigator = web_sys::window()?.navigator();
    let locks = Reflect::get(&navigator, &"locks".into()).ok()?;
    (!locks.is_undefined()).then(|| locks.unchecked_into())
}

/// A lock that this tab holds. Dropping it releases the lock.
#[derive(Debug)]
pub struct WebLockGuard {
    release: Function,
}

impl Drop for WebLockGuard {
    fn drop(&mut self) {
        // Resolving a promise does not fail.
        let _ = self.release.call0(&JsValue::NULL);
    }
}

/// Requests a lock without waiting. It is acquired as soon as it is free. Returns `None` if the
/// browser has no Web Locks.
pub fn acquire_in_background(name: &str) -> Option<WebLockGuard> {
    request_lock(name, None)
}

/// Requests a lock and waits until it is acquired. Returns `None` if the browser has no Web Locks.
pub async fn acquire_lock(name: &str) -> Option<WebLockGuard> {
    let mut on_acquired = None;
    let acquired = Promise::new(&mut |resolve, _| on_acquired = Some(resolve));
    let guard = request_lock(name, on_acquired)?;
    JsFuture::from(acquired).await.ok()?;
    Some(guard)
}

fn request_lock(name: &str, on_acquired: Option<Function>) -> Option<WebLockGuard> {
    let manager = lock_manager()?;
    let mut release = None;
    // The lock is held until this promise is settled.
    let released = Promise::new(&mut |resolve, _| release = Some(resolve));
    let callback = Closure::once_into_js(move |_: JsValue| {
        if let Some(on_acquired) = on_acquired {
            // Resolving a promise does not fail.
            let _ = on_acquired.call0(&JsValue::NULL);
        }
        released
    });
    let _request_promise = manager.request(name, &callback).ok()?;
    Some(WebLockGuard { release: release? })
}

/// Returns the names of all locks that tabs of this page hold in this browser. `None` if the
/// browser does not report them.
pub async fn held_lock_names() -> Option<Vec<String>> {
    let snapshot = JsFuture::from(lock_manager()?.query().ok()?).await.ok()?;
    let list: Array = Reflect::get(&snapshot, &"held".into()).ok()?.dyn_into().ok()?;
    let name = |lock: JsValue| Reflect::get(&lock, &"name".into()).ok()?.as_string();
    Some(list.iter().filter_map(name).collect())
}
