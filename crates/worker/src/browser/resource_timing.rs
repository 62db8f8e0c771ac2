//! Network times from the browser's Resource Timing entries, each matched to its request.
//!
//! `entry_matching` decides which request an entry belongs to.

use std::cell::RefCell;
use std::collections::{HashMap, HashSet};
use std::rc::Rc;

use fwit_quantities::sample::{HttpVersion, NetworkTiming};
use fwit_quantities::units::Micros;
use wasm_bindgen::prelude::*;
use wasm_bindgen::{JsCast, JsValue};
use web_sys::{
    Performance, PerformanceObserver, PerformanceObserverEntryList, PerformanceObserverInit,
    PerformanceResourceTiming, PerformanceServerTiming,
};

use crate::entry_matching::{EntryMatch, RegisteredRequest, TimingEntryMatcher};

/// Number of entries after which the browser's list is cleared. The browser keeps 250, then drops
/// new ones.
const CLEAR_AFTER_ENTRIES: u32 = 150;

/// Collects the browser's timing entries.
#[derive(Debug)]
pub struct ResourceTimingCollector {
    observer: PerformanceObserver,
    _callback: Closure<dyn FnMut(PerformanceObserverEntryList)>,
    state: Rc<RefCell<ResourceTimingState>>,
}

#[derive(Debug, Default)]
struct ResourceTimingState {
    next_ticket: u64,
    matcher: TimingEntryMatcher,
    finished: Vec<(u64, Option<NetworkTiming>)>,
    /// Tickets of requests in flight. Their timings are held back until the requests have ended.
    in_flight: HashSet<u64>,
    entries_since_clear: u32,
    entries: EntryReader,
}

/// A request in flight. Its name is unique until this is dropped.
#[derive(Debug)]
pub struct TrackedRequest {
    state: Rc<RefCell<ResourceTimingState>>,
    /// The URL to fetch, with its fragment.
    pub name: String,
    /// The ticket that identifies its timing.
    pub ticket: u64,
}

impl Drop for TrackedRequest {
    fn drop(&mut self) {
        let mut state = self.state.borrow_mut();
        state.in_flight.remove(&self.ticket);
        state.matcher.end_request(&self.name);
    }
}

impl ResourceTimingCollector {
    /// Starts to collect entries.
    ///
    /// # Errors
    /// When the browser has no Resource Timing in workers.
    pub fn observe(
        performance: &Performance,
        is_webkit: bool,
    ) -> Result<ResourceTimingCollector, JsValue> {
        let state = Rc::new(RefCell::new(ResourceTimingState {
            matcher: TimingEntryMatcher::new(is_webkit),
            entries: EntryReader::new(is_webkit),
            ..ResourceTimingState::default()
        }));
        let shared_state = state.clone();
        let list = performance.clone();
        let callback = Closure::<dyn FnMut(PerformanceObserverEntryList)>::new(
            move |entries: PerformanceObserverEntryList| {
                let mut state = shared_state.borrow_mut();
                for entry in entries.get_entries().iter() {
                    state.record_timing_entry(entry.unchecked_ref());
                }
                if state.entries_since_clear >= CLEAR_AFTER_ENTRIES {
                    state.entries_since_clear = 0;
                    list.clear_resource_timings();
                }
            },
        );
        let observer = PerformanceObserver::new(callback.as_ref().unchecked_ref())?;
        // `entryTypes` observes one kind of entry, without earlier entries.
        let options = PerformanceObserverInit::new(&js_sys::Array::of1(&"resource".into()));
        observer.observe(&options);
        Ok(ResourceTimingCollector { observer, _callback: callback, state })
    }

    /// Names a request that is about to be sent at `now_ms`. The name is its URL, with a fragment,
    /// or with the query parameter `parameter`, if a request with the same URL is in flight.
    pub fn track_request(
        &self,
        url: String,
        query_parameter: Option<&str>,
        now_ms: f64,
    ) -> TrackedRequest {
        let mut state = self.state.borrow_mut();
        if query_parameter.is_some() {
            state.entries.expect_cached_responses();
        }
        state.next_ticket += 1;
        let ticket = state.next_ticket;
        let RegisteredRequest { name, lost } =
            state.matcher.register_request_under_unique_url(url, query_parameter, ticket, now_ms);
        state.finished.extend(lost.into_iter().map(|lost| (lost, None)));
        state.in_flight.insert(ticket);
        TrackedRequest { state: self.state.clone(), name, ticket }
    }

    /// Returns the timings since the last call.
    pub fn drain_timings(&self) -> Vec<(u64, Option<NetworkTiming>)> {
        let mut state = self.state.borrow_mut();
        let done = std::mem::take(&mut state.finished);
        let (held, ready) =
            done.into_iter().partition(|(ticket, _)| state.in_flight.contains(ticket));
        state.finished = held;
        ready
    }
}

impl Drop for ResourceTimingCollector {
    fn drop(&mut self) {
        self.observer.disconnect();
    }
}

impl ResourceTimingState {
    fn record_timing_entry(&mut self, entry: &PerformanceResourceTiming) {
        self.entries_since_clear += 1;
        let name = entry.name();
        let EntryMatch { ticket, lost } = self.matcher.match_entry(&name, entry.start_time());
        self.finished.extend(lost.into_iter().map(|lost| (lost, None)));
        if let Some(ticket) = ticket {
            let timing = self.entries.timing_from_entry(entry, &name);
            self.finished.push((ticket, timing));
        }
    }
}

/// Reads the network times of one Resource Timing entry.
#[derive(Debug, Default)]
struct EntryReader {
    /// Whether the browser may serve some requests from its cache.
    may_be_cached: bool,
    /// WebKit reports a size of 0 for all responses from other origins.
    reports_transfer_size: bool,
    /// The last protocol of a connection to each origin.
    http_versions: HashMap<String, HttpVersion>,
}

impl EntryReader {
    fn new(is_webkit: bool) -> EntryReader {
        EntryReader { reports_transfer_size: !is_webkit, ..EntryReader::default() }
    }

    /// From now on, an entry without transferred bytes counts as served from the cache.
    fn expect_cached_responses(&mut self) {
        self.may_be_cached = true;
    }

    /// Returns the timing. It has no details if the node sends no `Timing-Allow-Origin`, and for a
    /// redirect that was not followed.
    fn timing_from_entry(
        &mut self,
        entry: &PerformanceResourceTiming,
        name: &str,
    ) -> Option<NetworkTiming> {
        let request = entry.request_start();
        if request <= 0.0 {
            let start = entry.start_time();
            let end = entry.response_end();
            return (end > start).then(|| NetworkTiming {
                request_start: Micros::from_millis(start),
                response_end: Micros::from_millis(end),
                ..NetworkTiming::default()
            });
        }
        let fetch = entry.fetch_start();
        let connect_start = entry.connect_start();
        let connect_end = entry.connect_end();
        let new_connection = connect_end > connect_start && connect_end > fetch;
        let connect = if new_connection {
            Micros::from_millis(connect_end - entry.domain_lookup_start())
        } else {
            Micros::ZERO
        };
        let origin = origin_of(name);
        let http_version = match self.http_versions.get(origin) {
            // Reading the protocol makes a string each time, and only a new connection can change
            // it.
            Some(known) if !new_connection => *known,
            _ => {
                let http_version = HttpVersion::from_alpn(&entry.next_hop_protocol());
                self.http_versions.insert(origin.to_string(), http_version);
                http_version
            }
        };
        Some(NetworkTiming {
            request_start: Micros::from_millis(request),
            response_start: Some(Micros::from_millis(entry.response_start())),
            response_end: Micros::from_millis(entry.response_end()),
            connect,
            queue: Micros::ZERO,
            new_connection,
            from_cache: self.may_be_cached
                && self.reports_transfer_size
                && entry.transfer_size() == 0.0,
            server: longest_server_timing(entry),
            http_version,
        })
    }
}

/// An entry's name is a URL, whose origin ends at its third slash.
fn origin_of(name: &str) -> &str {
    name.match_indices('/').nth(2).map_or(name, |(end, _)| &name[..end])
}

/// Returns the longest duration in the response's `Server-Timing` entries, which is that of the
/// whole handler.
fn longest_server_timing(entry: &PerformanceResourceTiming) -> Option<Micros> {
    let list = entry.server_timing();
    let durations = list.iter().map(|t| t.unchecked_into::<PerformanceServerTiming>().duration());
    durations.filter(|d| *d > 0.0).reduce(f64::max).map(Micros::from_millis)
}
