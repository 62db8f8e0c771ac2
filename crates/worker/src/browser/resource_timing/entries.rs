//! Reads the network times of one Resource Timing entry.

use std::collections::HashMap;

use fwit_quantities::sample::{HttpVersion, NetworkTiming};
use fwit_quantities::units::Micros;
use wasm_bindgen::JsCast as _;
use web_sys::{PerformanceResourceTiming, PerformanceServerTiming};

#[derive(Debug, Default)]
pub(super) struct EntryReader {
    /// Whether the browser may serve some requests from its cache.
    may_be_cached: bool,
    /// WebKit reports a size of 0 for all responses from other origins.
    reports_transfer_size: bool,
    /// The last protocol of a connection to each origin.
    http_versions: HashMap<String, HttpVersion>,
}

impl EntryReader {
    pub(super) fn new(is_webkit: bool) -> EntryReader {
        EntryReader { reports_transfer_size: !is_webkit, ..EntryReader::default() }
    }

    /// From now on, an entry without transferred bytes counts as served from the cache.
    pub(super) fn expect_cached_responses(&mut self) {
        self.may_be_cached = true;
    }

    /// Returns the timing. It has no details if the node sends no `Timing-Allow-Origin`, and for a
    /// redirect that was not followed.
    pub(super) fn timing_from_entry(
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
