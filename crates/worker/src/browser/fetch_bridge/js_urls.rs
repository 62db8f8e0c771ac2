//! Keeps URLs as JavaScript strings. Most URLs are used again, and finding one here is faster than
//! passing it to JavaScript.

use std::cell::RefCell;
use std::collections::HashMap;

use wasm_bindgen::JsValue;

/// Maximum number of cached URLs: a run has a thousand keys, nine operations and a few extra
/// addresses.
const MAX_CACHED_URLS: usize = 8_192;
const MAX_CACHED_URL_BYTES: usize = 300;

#[derive(Debug, Default)]
pub(super) struct JsUrlCache {
    urls: RefCell<HashMap<String, JsValue>>,
}

impl JsUrlCache {
    pub(super) fn get_or_create(&self, url: &str) -> JsValue {
        let mut urls = self.urls.borrow_mut();
        if let Some(known) = urls.get(url) {
            return known.clone();
        }
        // A long URL contains a value, and is not used again.
        if url.len() > MAX_CACHED_URL_BYTES {
            return JsValue::from_str(url);
        }
        if urls.len() >= MAX_CACHED_URLS {
            urls.clear();
        }
        let new = JsValue::from_str(url);
        urls.insert(url.to_string(), new.clone());
        new
    }
}
