//! Finds the request that a timing entry belongs to. An entry has the request's URL as its name,
//! and its start time.
//!
//! If several requests with the same URL are in flight, their names differ by a fragment (such as
//! `#1`), which is not sent, or by a query parameter that the nodes ignore. So only one request
//! with a given name is in flight, and an entry that starts between two requests of that name
//! belongs to the first. Fragments are added only when necessary, because Chromium's preflight
//! cache treats them as part of the URL.
//!
//! WebKit omits fragments from an entry's name, and its entries start up to 40 ms after the call to
//! `fetch`. Concurrent requests with the same URL can't be told apart there, so they get no entry
//! and are timed with the page's clock.
//!
//! This module makes no calls to the browser. It is outside `browser/`, so that it can be tested
//! natively.

use std::collections::{HashMap, VecDeque};

/// Maximum number of requests with the same URL that wait for their entry, besides those in flight.
/// If there are more, the browser is dropping entries.
const MAX_PENDING_PER_URL: usize = 256;
/// How much earlier than its request an entry may start, in ms. Both times are rounded to the same
/// steps of the clock.
const START_TOLERANCE_MS: f64 = 0.001;
/// The same for WebKit, whose entries come from another process with a clock resolution of 1 ms.
const WEBKIT_START_TOLERANCE_MS: f64 = 1.0;

/// The requests of each URL that are in flight or wait for their entry.
#[derive(Debug, Default)]
pub struct TimingEntryMatcher {
    urls: HashMap<String, RequestsForUrl>,
    is_webkit: bool,
    /// The query parameter in the names of requests, if any.
    parameter: String,
}

#[derive(Debug, Default)]
struct RequestsForUrl {
    /// Fragments in use; 0 is a name without one.
    in_flight: Vec<u32>,
    waiting: VecDeque<RequestAwaitingEntry>,
}

#[derive(Debug, Clone, Copy)]
struct RequestAwaitingEntry {
    ticket: u64,
    fragment: u32,
    issued_ms: f64,
}

/// A request that is about to be sent.
#[derive(Debug)]
pub struct RegisteredRequest {
    /// The URL to fetch. It is unique among the requests in flight.
    pub name: String,
    /// Tickets of requests that will get no entry.
    pub lost: Vec<u64>,
}

/// The request that an entry belongs to.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct EntryMatch {
    /// The ticket of the entry's request.
    pub ticket: Option<u64>,
    /// Tickets of earlier requests whose entries will not come any more.
    pub lost: Vec<u64>,
}

impl TimingEntryMatcher {
    pub fn new(is_webkit: bool) -> TimingEntryMatcher {
        TimingEntryMatcher { is_webkit, ..TimingEntryMatcher::default() }
    }

    /// Names a request to `url` that is sent at `now_ms`. If a request to the URL is in flight, the
    /// name has a fragment, or the query parameter `query_parameter`. Pass the name to
    /// [`end_request`](Self::end_request) when the request has ended.
    pub fn register_request_under_unique_url(
        &mut self,
        url: String,
        query_parameter: Option<&str>,
        ticket: u64,
        now_ms: f64,
    ) -> RegisteredRequest {
        let requests = self.urls.entry(url.clone()).or_default();
        let is_ambiguous =
            self.is_webkit && query_parameter.is_none() && !requests.in_flight.is_empty();
        let fragment = (0..).find(|turn| !requests.in_flight.contains(turn)).unwrap_or(0);
        requests.in_flight.push(fragment);
        requests.waiting.push_back(RequestAwaitingEntry { ticket, fragment, issued_ms: now_ms });
        let is_over_limit = requests.waiting.len() > MAX_PENDING_PER_URL + requests.in_flight.len();
        let lost_count =
            if is_ambiguous { requests.waiting.len() } else { usize::from(is_over_limit) };
        let lost = requests.waiting.drain(..lost_count).map(|lost| lost.ticket).collect();
        let name = match query_parameter {
            _ if fragment == 0 => url,
            None => format!("{url}#{fragment}"),
            Some(query_parameter) => {
                self.parameter = query_parameter.to_string();
                let mark = if url.contains('?') { '&' } else { '?' };
                format!("{url}{mark}{query_parameter}={fragment}")
            }
        };
        RegisteredRequest { name, lost }
    }

    /// Ends the request with this name. Its entry may still come.
    pub fn end_request(&mut self, name: &str) {
        let (url, fragment) = self.split_entry_name(name);
        if let Some(requests) = self.urls.get_mut(url) {
            requests.in_flight.retain(|used| *used != fragment);
        }
        self.remove_url_if_unused(url);
    }

    /// Finds the request of an entry by the entry's name and its start (ms).
    pub fn match_entry(&mut self, name: &str, start_ms: f64) -> EntryMatch {
        let (url, fragment) = self.split_entry_name(name);
        let Some(requests) = self.urls.get_mut(url) else { return EntryMatch::default() };
        let mut found = EntryMatch::default();
        // The entry belongs to the last request before its start. Earlier requests never got an
        // entry.
        requests.waiting.retain(|waiting| {
            let earlier =
                waiting.fragment == fragment && waiting.issued_ms <= start_ms + START_TOLERANCE_MS;
            if earlier {
                found.lost.extend(found.ticket.replace(waiting.ticket));
            }
            !earlier
        });
        if found.ticket.is_none() && self.is_webkit {
            let index = requests.waiting.iter().position(|waiting| {
                waiting.fragment == fragment
                    && waiting.issued_ms <= start_ms + WEBKIT_START_TOLERANCE_MS
            });
            found.ticket = index
                .and_then(|index| requests.waiting.remove(index))
                .map(|waiting| waiting.ticket);
        }
        self.remove_url_if_unused(url);
        found
    }

    /// Splits a name into its URL and the number of its fragment or parameter.
    fn split_entry_name<'a>(&self, name: &'a str) -> (&'a str, u32) {
        let numbered = |(url, number): (&'a str, &str)| Some((url, number.parse().ok()?));
        let by_parameter = || {
            let (url, number) = name.rsplit_once('=')?;
            let url = url.strip_suffix(self.parameter.as_str()).filter(|u| u.len() < url.len())?;
            numbered((url.strip_suffix(['?', '&'])?, number))
        };
        name.split_once('#').and_then(numbered).or_else(by_parameter).unwrap_or((name, 0))
    }

    /// Removes a URL without requests, because there may be as many URLs as requests.
    fn remove_url_if_unused(&mut self, url: &str) {
        if self.urls.get(url).is_some_and(|r| r.in_flight.is_empty() && r.waiting.is_empty()) {
            self.urls.remove(url);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const URL: &str = "http://n1/set";

    fn register_test_request(matcher: &mut TimingEntryMatcher, ticket: u64, now_ms: f64) -> String {
        matcher.register_request_under_unique_url(URL.into(), None, ticket, now_ms).name
    }

    fn matched_ticket(matcher: &mut TimingEntryMatcher, name: &str, start_ms: f64) -> Option<u64> {
        matcher.match_entry(name, start_ms).ticket
    }

    #[test]
    fn concurrent_requests_to_one_url_get_distinct_names() {
        let mut matcher = TimingEntryMatcher::default();
        let names =
            [1, 2, 3].map(|ticket| register_test_request(&mut matcher, ticket, ticket as f64));
        assert_eq!(names, [URL, "http://n1/set#1", "http://n1/set#2"]);
        matcher.end_request(&names[1]);
        assert_eq!(register_test_request(&mut matcher, 4, 4.0), names[1]);
        // Entries come in any order, also those with a name that is in use again.
        assert_eq!(matched_ticket(&mut matcher, &names[2], 3.1), Some(3));
        assert_eq!(matched_ticket(&mut matcher, &names[1], 2.1), Some(2));
        assert_eq!(matched_ticket(&mut matcher, &names[0], 1.1), Some(1));
        assert_eq!(matched_ticket(&mut matcher, &names[1], 4.1), Some(4));
        assert_eq!(matched_ticket(&mut matcher, &names[1], 4.1), None);
        [0, 2, 1].into_iter().for_each(|index: usize| matcher.end_request(&names[index]));
        assert!(matcher.urls.is_empty(), "nothing is kept of what is over");
    }

    #[test]
    fn query_parameter_also_distinguishes_requests() {
        let mut matcher = TimingEntryMatcher::default();
        for url in ["http://n1/get?key=a%26fwit=7", "http://n1/ping"] {
            let names = [1, 2].map(|t| {
                matcher
                    .register_request_under_unique_url(url.into(), Some("fwit"), t, t as f64)
                    .name
            });
            let mark = if url.contains('?') { '&' } else { '?' };
            assert_eq!(names, [url.to_string(), format!("{url}{mark}fwit=1")]);
            assert_eq!(matched_ticket(&mut matcher, &names[1], 2.1), Some(2));
            assert_eq!(matched_ticket(&mut matcher, &names[0], 1.1), Some(1));
            names.iter().for_each(|name| matcher.end_request(name));
            assert!(matcher.urls.is_empty());
        }
    }

    #[test]
    fn missing_entry_is_reported_lost_when_next_entry_arrives() {
        let mut matcher = TimingEntryMatcher::default();
        for ticket in 1..=2 {
            let name = register_test_request(&mut matcher, ticket, ticket as f64);
            matcher.end_request(&name);
        }
        let other =
            matcher.register_request_under_unique_url("http://n1/get".into(), None, 3, 1.0).name;
        assert_eq!(matcher.match_entry(URL, 2.0), EntryMatch { ticket: Some(2), lost: vec![1] });
        assert_eq!(matched_ticket(&mut matcher, &other, 1.0), Some(3));
        assert_eq!(matcher.match_entry("http://elsewhere/", 9.0), EntryMatch::default());
    }

    #[test]
    fn entry_that_starts_before_its_request_does_not_match() {
        let mut matcher = TimingEntryMatcher::default();
        let first = register_test_request(&mut matcher, 1, 5.0);
        let second = register_test_request(&mut matcher, 2, 6.0);
        assert_eq!(matched_ticket(&mut matcher, &second, 6.1), Some(2));
        // Fragments are preserved, so this entry belongs to a request of some other code.
        assert_eq!(matched_ticket(&mut matcher, &first, 4.9), None);
        assert_eq!(matched_ticket(&mut matcher, &first, 5.0), Some(1));
    }

    #[test]
    fn concurrent_requests_to_one_url_get_no_entry_in_webkit() {
        let mut matcher = TimingEntryMatcher::new(true);
        let [first, second] = [(1, 21.0), (2, 22.0)].map(|(ticket, now)| {
            matcher.register_request_under_unique_url(URL.into(), None, ticket, now)
        });
        assert_eq!((first.lost, second.lost), (vec![], vec![1, 2]));
        // The second request is still in flight, although its name is the only one in use.
        matcher.end_request(&first.name);
        let third = matcher.register_request_under_unique_url(URL.into(), None, 3, 400.0);
        assert_eq!(third.lost, [3]);
        [second.name, third.name].iter().for_each(|name| matcher.end_request(name));
        let name = register_test_request(&mut matcher, 4, 900.0);
        for late_entry_start in [23.0, 25.0, 402.0] {
            assert_eq!(matcher.match_entry(URL, late_entry_start), EntryMatch::default());
        }
        // WebKit's clock may round down to a lower value than the page's clock.
        assert_eq!(matched_ticket(&mut matcher, URL, 899.0), Some(4));
        matcher.end_request(&name);
        assert!(matcher.urls.is_empty());
    }

    /// A server that was paused responds to a hundred requests at once (HTTP/2). A hundred more are
    /// sent before the browser reports the first entry.
    #[test]
    fn a_burst_loses_no_entry() {
        let mut matcher = TimingEntryMatcher::default();
        for round in 0..2_u64 {
            let now = (1_000 * round) as f64;
            let names: Vec<_> = (0..100)
                .map(|i| {
                    matcher.register_request_under_unique_url(
                        URL.into(),
                        None,
                        100 * round + i,
                        now,
                    )
                })
                .collect();
            assert!(names.iter().all(|request| request.lost.is_empty()));
            names.iter().for_each(|request| matcher.end_request(&request.name));
        }
        for i in (0..100).rev() {
            let name = if i == 0 { URL.to_string() } else { format!("{URL}#{i}") };
            assert_eq!(matched_ticket(&mut matcher, &name, 1.0), Some(i));
            assert_eq!(matched_ticket(&mut matcher, &name, 1_001.0), Some(100 + i));
        }
    }

    #[test]
    fn oldest_requests_are_dropped_when_entries_never_arrive() {
        let mut matcher = TimingEntryMatcher::default();
        for ticket in 0..1_000 {
            let RegisteredRequest { name, lost } =
                matcher.register_request_under_unique_url(URL.into(), None, ticket, ticket as f64);
            matcher.end_request(&name);
            let limit = MAX_PENDING_PER_URL as u64 + 1;
            assert_eq!(lost, Vec::from_iter(ticket.checked_sub(limit)), "{ticket}");
        }
    }
}
