//! Event streams that are interrupted and resumed: server-sent events with `Last-Event-ID`, and
//! long polling with the position in the body or in a header. Results are compared with the
//! server's own counts.

use std::io::{BufReader, Write as _};
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, Condvar, Mutex};
use std::time::Duration;

use fwit_analysis::run::view::SubscriberStats;
use fwit_e2e::{Browser, PageServer};
use serde_json::{Value, json};

use crate::support::plain_server::{PlainRequest, read_request};
use crate::support::runs::{RUN_TIMEOUT, start_run, wait_for_run};

/// The server closes its streams after this number of events, and rejects one of this number of
/// polls.
const DISCONNECT_EVERY: usize = 30;
/// Maximum time that the server delays the response to a poll.
const LONG_POLL_TIMEOUT: Duration = Duration::from_secs(2);
/// CORS headers of all responses.
const CORS_HEADERS: &str = "Access-Control-Allow-Origin: *\r\nAccess-Control-Allow-Headers: \
                    Last-Event-ID\r\nAccess-Control-Expose-Headers: X-Index\r\n";

#[derive(Default)]
struct FeedState {
    /// Published events, in order.
    events: Vec<String>,
    /// Number of events published while no stream was open.
    published_while_disconnected: u64,
    streams: Vec<TcpStream>,
    polls: usize,
    rejected_polls: u64,
    disconnects: u64,
}

#[derive(Default)]
struct EventServer {
    state: Mutex<FeedState>,
    event_published: Condvar,
}

impl EventServer {
    /// Starts the server, which runs until the tests end. Returns its URL.
    fn start() -> (String, Arc<EventServer>) {
        let feed = Arc::new(EventServer::default());
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let shared = feed.clone();
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let feed = shared.clone();
                // The thread ends when the client disconnects.
                std::thread::spawn(move || feed.handle_connection(stream).ok());
            }
        });
        (url, feed)
    }

    fn handle_connection(&self, mut stream: TcpStream) -> std::io::Result<()> {
        stream.set_nodelay(true)?;
        let mut reader = BufReader::new(stream.try_clone()?);
        while let Some(request) = read_request(&mut reader)? {
            if request.path.starts_with("/sse") && request.method == "GET" {
                return self.handle_sse(stream, &request);
            }
            let (status, index, body) = match request.path.split_once("/poll") {
                Some((_, query)) => self.handle_long_poll(query),
                None if request.method == "POST" => self.handle_publish(request.body),
                None => ("204 No Content", 0, String::new()),
            };
            write!(
                stream,
                "HTTP/1.1 {status}\r\nContent-Length: {}\r\n{CORS_HEADERS}X-Index: {index}\r\n\r\n{body}",
                body.len()
            )?;
        }
        Ok(())
    }

    fn handle_publish(&self, event: String) -> (&'static str, usize, String) {
        let mut state = self.state.lock().unwrap();
        state.events.push(event);
        let number = state.events.len();
        state.published_while_disconnected += u64::from(state.streams.is_empty());
        let text = format!("id: e{number}\ndata: {}\n\n", state.events[number - 1]);
        state.streams.retain_mut(|stream| stream.write_all(text.as_bytes()).is_ok());
        if number.is_multiple_of(DISCONNECT_EVERY) && !state.streams.is_empty() {
            state.disconnects += 1;
            state.streams.clear();
        }
        self.event_published.notify_all();
        ("201 Created", number, String::new())
    }

    /// Sends the events after the listener's `Last-Event-ID`, and then all new ones.
    fn handle_sse(&self, mut stream: TcpStream, request: &PlainRequest) -> std::io::Result<()> {
        let mut state = self.state.lock().unwrap();
        let last = request.last_event_id.as_deref().and_then(|id| id.strip_prefix('e'));
        let from = last.and_then(|id| id.parse().ok()).unwrap_or(state.events.len());
        write!(stream, "HTTP/1.1 200 OK\r\nConnection: close\r\n{CORS_HEADERS}\r\n: hello\n\n")?;
        for (i, event) in state.events.iter().enumerate().skip(from) {
            write!(stream, "id: e{}\ndata: {event}\n\n", i + 1)?;
        }
        state.streams.push(stream);
        Ok(())
    }

    /// Waits until there are events after the index, and returns them. Without an index, returns
    /// the current position.
    fn handle_long_poll(&self, query: &str) -> (&'static str, usize, String) {
        let mut state = self.state.lock().unwrap();
        state.polls += 1;
        if state.polls.is_multiple_of(DISCONNECT_EVERY) {
            state.rejected_polls += 1;
            return ("503 Service Unavailable", 0, String::new());
        }
        let index = query.strip_prefix("?index=").and_then(|text| text.parse::<usize>().ok());
        let from = index.unwrap_or(state.events.len());
        if index.is_some() {
            let wait = |state: &mut FeedState| state.events.len() <= from;
            state =
                self.event_published.wait_timeout_while(state, LONG_POLL_TIMEOUT, wait).unwrap().0;
        }
        let index = state.events.len();
        let new_events = state.events.get(from..).unwrap_or_default().join(",");
        ("200 OK", index, format!("{{\"index\":{index},\"events\":[{new_events}]}}"))
    }
}

/// Publishes events with one subscriber. Returns the subscriber's counts, and the number of
/// published events.
fn run_with_one_subscriber(page: &PageServer, url: &str, events: &Value) -> (SubscriberStats, u64) {
    let browser = Browser::from_pool().unwrap();
    browser.open(&page.url("#/runs")).unwrap();
    browser.wait_for("window.fwit", RUN_TIMEOUT).unwrap();
    let plan = json!({
        "format": "fwit-plan", "name": "streams",
        "cluster": { "dialect": "custom", "nodes": [{ "name": "n1", "url": url }], "custom": {
            "title": "a feed",
            "operations": [{ "name": "say", "kind": "publish", "key": "topic",
                "request": { "method": "POST", "path": "/say/${key}", "body": "${value}" } }],
            "events": events,
        } },
        "load": { "entities": 3, "think_ms": 20, "warmup_s": 1, "duration_s": 8 },
        "mix": { "say": 1 }, "subscribers": 1,
    });
    start_run(&browser, &plan);
    let (_, _, view) = wait_for_run(&browser);
    println!("{:?}", view.file.subscribers);
    (view.file.subscribers.list[0].clone(), view.file.subscribers.published)
}

#[test]
fn sse_subscriber_resumes_after_the_last_event() {
    let page = PageServer::serve().unwrap();
    let (url, feed) = EventServer::start();
    let mut events =
        json!({ "stream": "sse", "path": "/sse/${key}", "event": { "pointer": "" }, "resume": {} });
    let (subscriber, published) = run_with_one_subscriber(&page, &url, &events);
    let disconnects = std::mem::take(&mut *feed.state.lock().unwrap()).disconnects;
    assert!(
        disconnects > 1 && u64::from(subscriber.disconnects) >= disconnects - 1,
        "{disconnects} cut, {subscriber:?}"
    );
    assert_eq!(
        (subscriber.lost, subscriber.duplicates, subscriber.reordered),
        (0, 0, 0),
        "{subscriber:?}"
    );
    assert!(subscriber.received >= published && published > 50, "{published} {subscriber:?}");
    // For comparison: without `resume`, events published during an interruption are lost and
    // reported.
    events.as_object_mut().unwrap().remove("resume");
    let (subscriber, _) = run_with_one_subscriber(&page, &url, &events);
    let unheard = feed.state.lock().unwrap().published_while_disconnected;
    assert!(subscriber.lost > 0 && subscriber.lost <= unheard, "{unheard} unheard, {subscriber:?}");
    // Except for at most one event per interruption, sent at its very beginning, all lost events
    // were published while the stream was closed.
    let disconnects = feed.state.lock().unwrap().disconnects;
    assert!(
        subscriber.lost - subscriber.missed <= disconnects && subscriber.duplicates == 0,
        "{disconnects} cut, {subscriber:?}"
    );
}

#[test]
#[ignore = "slow: `cargo xtask prove slow` runs it"]
fn slow_long_polling_loses_nothing_with_the_position_in_the_body_or_a_header() {
    let page = PageServer::serve().unwrap();
    let assert_lossless = |resume: Value| {
        let (url, feed) = EventServer::start();
        let mut events =
            json!({ "stream": "poll", "path": "/poll", "event": { "pointer": "/events/*" } });
        events["resume"] = resume;
        let (subscriber, published) = run_with_one_subscriber(&page, &url, &events);
        let state = std::mem::take(&mut *feed.state.lock().unwrap());
        println!("{} polls, {} refused", state.polls, state.rejected_polls);
        // If the first poll is refused, it does not count as a disconnect, since the listener has
        // no stream yet.
        assert!(
            state.rejected_polls > 0
                && u64::from(subscriber.disconnects) >= state.rejected_polls - 1,
            "{subscriber:?}"
        );
        assert_eq!(
            (subscriber.lost, subscriber.duplicates, subscriber.reordered),
            (0, 0, 0),
            "{subscriber:?}"
        );
        assert!(subscriber.received >= published && published > 50, "{published} {subscriber:?}");
    };
    let path = "/poll?index=${position}";
    assert_lossless(json!({ "position_at": "/index", "path": path }));
    assert_lossless(json!({ "position_header": "X-Index", "path": path }));
}
