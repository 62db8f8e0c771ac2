//! The bridge to `fetch.js`, which sends the requests. Each request in flight uses a slot of a
//! table, from the call that sends it to the call that delivers its response.
//!
//! Invariant: a slot has one request at a time. A late response to an earlier request is ignored,
//! because its generation differs from the slot's.
//!
//! Tested in tests/e2e/tests/engine.rs.

use std::cell::RefCell;
use std::collections::HashMap;
use std::future::Future;
use std::pin::Pin;
use std::rc::Rc;
use std::task::{Context, Poll, Waker, ready};

use fwit_engine::environment::{HeaderDemand, PartialResponse, ResponseProgress};
use fwit_plan::plan::ClusterConfig;
use wasm_bindgen::JsValue;
use wasm_bindgen::prelude::*;
use web_sys::Headers;

#[wasm_bindgen(module = "/src/browser/fetch.js")]
extern "C" {
    #[derive(Debug)]
    type JsFetchClient;
    #[wasm_bindgen(constructor)]
    fn new(
        done: &JsValue,
        hint_header: Option<&str>,
        id_header: &str,
        traces: bool,
    ) -> JsFetchClient;
    #[allow(clippy::too_many_arguments, reason = "one call to JavaScript instead of ten")]
    #[wasm_bindgen(method)]
    fn send(
        this: &JsFetchClient,
        slot: u32,
        generation: u32,
        url: &JsValue,
        method: u8,
        headers: Option<&Headers>,
        body: Option<&str>,
        extras: Option<js_sys::Array>,
        min_status_needing_text: u16,
        follow_redirects: bool,
        allows_caching: bool,
        lists_headers_from_ms: f64,
        lists_headers_for_error: bool,
    );
    #[wasm_bindgen(method)]
    fn abort(this: &JsFetchClient, slot: u32);

    #[wasm_bindgen(method)]
    fn status(this: &JsFetchClient, slot: u32) -> u16;
    #[wasm_bindgen(method)]
    fn close(this: &JsFetchClient);
}

#[wasm_bindgen]
extern "C" {
    /// Data that only some responses have.
    type ResponseDetails;
    #[wasm_bindgen(method, getter)]
    fn text(this: &ResponseDetails) -> Option<String>;
    #[wasm_bindgen(method, getter)]
    fn redirect(this: &ResponseDetails) -> Option<bool>;
    #[wasm_bindgen(method, getter, js_name = tooLong)]
    fn too_long(this: &ResponseDetails) -> Option<bool>;
    #[wasm_bindgen(method, getter)]
    fn url(this: &ResponseDetails) -> Option<String>;
    #[wasm_bindgen(method, getter, js_name = servedBy)]
    fn served_by(this: &ResponseDetails) -> Option<String>;
    #[wasm_bindgen(method, getter)]
    fn leader(this: &ResponseDetails) -> Option<String>;
    #[wasm_bindgen(method, getter, js_name = replacedRedirect)]
    fn replaced_redirect(this: &ResponseDetails) -> Option<String>;
    #[wasm_bindgen(method, getter)]
    fn hint(this: &ResponseDetails) -> Option<String>;
    #[wasm_bindgen(method, getter)]
    fn id(this: &ResponseDetails) -> Option<String>;
    #[wasm_bindgen(method, getter)]
    fn captured(this: &ResponseDetails) -> Option<Vec<String>>;
    #[wasm_bindgen(method, getter)]
    fn headers(this: &ResponseDetails) -> Option<String>;
    #[wasm_bindgen(method, getter, js_name = maxAge)]
    fn max_age(this: &ResponseDetails) -> Option<String>;
    #[wasm_bindgen(method, getter, js_name = retryAfter)]
    fn retry_after(this: &ResponseDetails) -> Option<String>;
}

type ResponseCallback = Closure<dyn FnMut(u32, u32, u16, f64, Option<ResponseDetails>)>;

/// How a request ended, as the browser reports it.
#[derive(Debug, Default)]
pub(super) struct FetchResponse {
    /// The HTTP status. It is 0 for a redirect, and when there was no response: `text` then says
    /// why.
    pub(super) status: u16,
    /// A redirect that was not followed.
    pub(super) redirect: bool,
    /// The length of a body that was not read as text.
    pub(super) bytes: u64,
    /// The body was not read to its end, because it is too long.
    pub(super) too_long: bool,
    pub(super) text: Option<String>,
    /// `Access-Control-Max-Age`, if the response has it and the page may read it.
    pub(super) max_age: Option<String>,
    /// The final URL and the name of its node, if redirects were followed.
    pub(super) final_url: Option<String>,
    pub(super) served_by: Option<String>,
    /// The leader that a node redirects to, as reported by fwit-gateway.
    pub(super) leader: Option<String>,
    /// The status and the URL of that redirect.
    pub(super) replaced_redirect: Option<String>,
    /// The header that names the leader in the plan's protocol.
    pub(super) leader_hint: Option<String>,
    pub(super) id: Option<String>,
    /// The values of the request's captured headers, in their order; empty where one is missing.
    pub(super) captured_headers: Vec<String>,
    pub(super) all_headers: Option<String>,
    /// The header `Retry-After`, for statuses that may have it.
    pub(super) retry_after: Option<String>,
}

/// A request to send.
pub(super) struct FetchRequest<'a> {
    pub(super) url: &'a str,
    /// An index into the list of `fetch.js`.
    pub(super) method: u8,
    pub(super) headers: Option<&'a Headers>,
    /// Empty for none.
    pub(super) body: &'a str,
    /// Sent instead of `body`.
    pub(super) binary_body: Option<&'a [u8]>,
    pub(super) captured_headers: &'a [String],
    /// The lowest status whose body is read as text.
    pub(super) min_status_needing_text: u16,
    /// Whether redirects are followed.
    pub(super) follow: bool,
    /// Whether the browser may cache the preflight, and the response to a GET as far as the node
    /// allows.
    pub(super) allows_caching: bool,
    pub(super) header_demand: HeaderDemand,
}

#[derive(Debug)]
pub(super) struct FetchBridge {
    sender: JsFetchClient,
    _on_response: ResponseCallback,
    slots: Rc<RefCell<RequestSlots>>,
    urls: JsUrlCache,
}

impl FetchBridge {
    /// Prepares requests to the nodes of this cluster.
    pub(super) fn new(cluster: &ClusterConfig) -> FetchBridge {
        let slots = Rc::new(RefCell::new(RequestSlots::default()));
        let shared_slots = slots.clone();
        let on_response: ResponseCallback = Closure::new(
            move |slot, generation, status, bytes: f64, extra: Option<ResponseDetails>| {
                let mut response =
                    FetchResponse { status, bytes: bytes as u64, ..FetchResponse::default() };
                if let Some(extra) = extra {
                    response.redirect = extra.redirect().unwrap_or_default();
                    response.replaced_redirect = extra.replaced_redirect();
                    response.too_long = extra.too_long().unwrap_or_default();
                    response.max_age = extra.max_age();
                    response.leader = extra.leader();
                    response.leader_hint = extra.hint();
                    response.id = extra.id();
                    response.captured_headers = extra.captured().unwrap_or_default();
                    response.all_headers = extra.headers();
                    response.text = extra.text();
                    response.final_url = extra.url();
                    response.served_by = extra.served_by();
                    response.retry_after = extra.retry_after();
                }
                let waker = RequestSlots::store_response(
                    &mut shared_slots.borrow_mut(),
                    slot,
                    generation,
                    response,
                );
                if let Some(waker) = waker {
                    waker.wake();
                }
            },
        );
        FetchBridge {
            sender: JsFetchClient::new(
                on_response.as_ref(),
                cluster.protocol.leader_hint_header(),
                cluster.protocol.request_id_header(),
                cluster.traceparent,
            ),
            _on_response: on_response,
            slots,
            urls: JsUrlCache::default(),
        }
    }

    /// Sends a request at once. Dropping the returned future aborts it.
    pub(super) fn send<'a>(
        &'a self,
        request: &FetchRequest,
        progress: Option<&'a ResponseProgress>,
    ) -> FetchFuture<'a> {
        let SlotClaim { slot, generation } = self.slots.borrow_mut().allocate_slot();
        let body = Some(request.body).filter(|body| !body.is_empty());
        let url = self.urls.get_or_create(request.url);
        let extras =
            (request.binary_body.is_some() || !request.captured_headers.is_empty()).then(|| {
                let bytes = request
                    .binary_body
                    .map_or(JsValue::UNDEFINED, |bytes| js_sys::Uint8Array::from(bytes).into());
                std::iter::once(bytes)
                    .chain(request.captured_headers.iter().map(JsValue::from))
                    .collect()
            });
        self.sender.send(
            slot,
            generation,
            &url,
            request.method,
            request.headers,
            body,
            extras,
            request.min_status_needing_text,
            request.follow,
            request.allows_caching,
            request.header_demand.from.0 as f64 / 1e3,
            request.header_demand.for_error,
        );
        FetchFuture { bridge: self, slot, is_finished: false, progress }
    }
}

impl Drop for FetchBridge {
    fn drop(&mut self) {
        // Aborted requests end after this. They must not call the closure, which no longer exists.
        self.sender.close();
    }
}

/// A request in flight. Resolves to its response.
#[derive(Debug)]
pub(super) struct FetchFuture<'a> {
    bridge: &'a FetchBridge,
    slot: u32,
    is_finished: bool,
    /// `None` once the whole response has arrived.
    progress: Option<&'a ResponseProgress>,
}

impl Future for FetchFuture<'_> {
    type Output = FetchResponse;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<FetchResponse> {
        let response = ready!(self.bridge.slots.borrow_mut().poll_response(self.slot, cx));
        self.is_finished = true;
        if response.status > 0 {
            self.progress = None;
        }
        Poll::Ready(response)
    }
}

impl Drop for FetchFuture<'_> {
    fn drop(&mut self) {
        if let Some(progress) = self.progress {
            progress
                .set(PartialResponse { status: self.bridge.sender.status(self.slot), bytes: 0 });
        }
        if !self.is_finished {
            self.bridge.sender.abort(self.slot);
        }
        self.bridge.slots.borrow_mut().release_slot(self.slot);
    }
}

/// The table that takes each response from `fetch.js` to the future that waits for it.
#[derive(Debug, Default)]
struct RequestSlots {
    list: Vec<RequestSlot>,
    free: Vec<u32>,
}

#[derive(Debug, Default)]
struct RequestSlot {
    /// Number of the slot's current request. It shows which request a response belongs to.
    generation: u32,
    waker: Option<Waker>,
    response: Option<FetchResponse>,
}

/// Identifies a request to `fetch.js`, which returns both numbers with the response.
struct SlotClaim {
    slot: u32,
    generation: u32,
}

impl RequestSlots {
    fn allocate_slot(&mut self) -> SlotClaim {
        let slot = self.free.pop().unwrap_or_else(|| {
            self.list.push(RequestSlot::default());
            (self.list.len() - 1) as u32
        });
        let Some(entry) = self.list.get_mut(slot as usize) else {
            return SlotClaim { slot, generation: 0 };
        };
        entry.generation = entry.generation.wrapping_add(1);
        SlotClaim { slot, generation: entry.generation }
    }

    fn store_response(
        &mut self,
        slot: u32,
        generation: u32,
        response: FetchResponse,
    ) -> Option<Waker> {
        let entry =
            self.list.get_mut(slot as usize).filter(|entry| entry.generation == generation)?;
        entry.response = Some(response);
        entry.waker.take()
    }

    fn poll_response(&mut self, slot: u32, cx: &Context<'_>) -> Poll<FetchResponse> {
        let Some(entry) = self.list.get_mut(slot as usize) else { return Poll::Pending };
        if let Some(response) = entry.response.take() {
            return Poll::Ready(response);
        }
        match &mut entry.waker {
            Some(waker) => waker.clone_from(cx.waker()),
            none => *none = Some(cx.waker().clone()),
        }
        Poll::Pending
    }

    fn release_slot(&mut self, slot: u32) {
        if let Some(entry) = self.list.get_mut(slot as usize) {
            // An aborted request may still get a response. The new generation makes it invalid.
            entry.generation = entry.generation.wrapping_add(1);
            entry.waker = None;
            entry.response = None;
        }
        self.free.push(slot);
    }
}

/// Maximum number of cached URLs: a run has a thousand keys, nine operations and a few extra
/// addresses.
const MAX_CACHED_URLS: usize = 8_192;
const MAX_CACHED_URL_BYTES: usize = 300;

/// Keeps URLs as JavaScript strings. Most URLs are used again, and finding one here is faster than
/// passing it to JavaScript.
#[derive(Debug, Default)]
struct JsUrlCache {
    urls: RefCell<HashMap<String, JsValue>>,
}

impl JsUrlCache {
    fn get_or_create(&self, url: &str) -> JsValue {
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
