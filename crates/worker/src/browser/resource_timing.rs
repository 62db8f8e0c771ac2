//! Network times from the browser's Resource Timing entries, each matched to its request.
//!
//! `entry_matching` decides which request an entry belongs to.

mod entries;

use std::cell::RefCell;
use std::collections::HashSet;
use std::rc::Rc;

use fwit_quantities::sample::NetworkTiming;
use wasm_bindgen::prelude::*;
use wasm_bindgen::{JsCast, JsValue};
use web_sys::{
    Performance, PerformanceObserver, PerformanceObserverEntryList, PerformanceObserverInit,
    PerformanceResourceTiming,
};

use self::entries::EntryReader;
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
