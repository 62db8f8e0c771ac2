//! A key-value server with events and one defect. It runs in virtual time, or on a local port.

use std::collections::HashMap;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::{Duration, Instant};

use fwit_engine::environment::{
    Clock, EventStream, EventStreamItem, Transport, TransportError, TransportRequest,
    TransportResponse,
};
use fwit_engine::sim::clock::VirtualClock;
use fwit_plan::plan::BaseUrl;
use fwit_plan::protocol::EventSubscription;
use fwit_quantities::sample::NetworkTiming;
use fwit_quantities::units::Micros;
use serde_json::{Value, json};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ServerDefect {
    #[default]
    None,
    /// Responses take 50 ms.
    Slow,
    /// Responds with 503 while more than four requests are in progress.
    LowCapacity,
    /// Responds with 500 to `n` of 10 writes.
    WritesFail(u32),
    PublishFails,
    /// Acknowledges every third write without storing it.
    LosesWrites,
    ReadsFindNothing,
    WrongValues,
    /// Returns wrong values only in the first second.
    WrongValuesAtFirst,
    WritesConflict,
    /// Responds with 500 to reads of the key that was written first.
    UnreadableKeys,
    /// Acknowledges every `n`th event without delivering it.
    DropsEvents(u32),
    RefusesSubscribers,
    /// Closes each stream after five events.
    ClosesStreams,
    /// Closes streams too, and accepts a resume position but ignores it.
    IgnoresResume,
    FaultFails,
    UndoFails,
    /// The second node becomes leader after 10 s, and returns each key's oldest value between these
    /// seconds.
    StaleAtSecondLeader(u64, u64),
}

pub fn server_protocol_json() -> Value {
    let request = |method: &str, path: &str| json!({ "method": method, "path": path });
    let write = |path: &str| json!({ "method": "PUT", "path": path, "body": "${value}" });
    json!({
        "title": "Items",
        "operations": [
            { "name": "put", "kind": "write", "key": "any", "request": write("/items/${key}") },
            { "name": "get", "kind": "read", "key": "known", "value": {},
              "request": request("GET", "/items/${key}") },
            { "name": "publish", "kind": "publish", "key": "topic", "request": write("/publish/${key}") },
        ],
        "events": {
            "stream": "json", "path": "/events/${key}", "event": { "pointer": "/data" },
            "resume": { "position_at": "/n", "path": "/events/${key}?from=${version}" },
        },
        "faults": [{ "name": "cut", "request": request("POST", "/cut"), "undo": request("POST", "/undo") }],
    })
}

/// Interval at which a stream polls for new events.
const STREAM_POLL_INTERVAL: Micros = Micros(5_000);

#[derive(Default)]
struct ServerState {
    defect: ServerDefect,
    /// All values of each key, the oldest first.
    items: HashMap<String, Vec<String>>,
    /// Empty before the first write. Each run draws its own keys.
    first_key: String,
    /// `None` for an event that was dropped.
    events: Vec<Option<String>>,
    writes: u32,
    in_progress: u32,
}

#[derive(Clone, Default)]
pub struct BrokenServer(Arc<Mutex<ServerState>>);

impl BrokenServer {
    pub fn new(defect: ServerDefect) -> BrokenServer {
        BrokenServer(Arc::new(Mutex::new(ServerState { defect, ..ServerState::default() })))
    }

    /// Begins a request, and returns how long it takes.
    fn begin_request_and_get_latency(&self) -> Micros {
        let mut state = self.0.lock().unwrap();
        state.in_progress += 1;
        Micros(if state.defect == ServerDefect::Slow { 50_000 } else { 2_000 })
    }

    /// Ends a request to a node, and returns its status and body.
    fn respond(&self, node: usize, now: Micros, path: &str, body: &str) -> (u16, String) {
        let state = &mut *self.0.lock().unwrap();
        state.in_progress -= 1;
        let (path, _) = path.split_once('?').unwrap_or((path, ""));
        let (route, key) = path[1..].split_once('/').unwrap_or((&path[1..], ""));
        let error = (500, "broken".to_owned());
        let second = now.0 / 1_000_000;
        let body = match (route, state.defect) {
            (_, ServerDefect::LowCapacity) if state.in_progress >= 4 => {
                return (503, "busy".into());
            }
            ("cut", ServerDefect::FaultFails)
            | ("undo", ServerDefect::UndoFails)
            | ("publish", ServerDefect::PublishFails) => return error,
            ("status", _) => json!({ "leads": (second >= 10) == (node == 1) }).to_string(),
            ("publish", defect) => {
                let number = state.events.len() as u32 + 1;
                let is_dropped =
                    matches!(defect, ServerDefect::DropsEvents(n) if number.is_multiple_of(n));
                state.events.push((!is_dropped).then(|| body.to_owned()));
                "{}".into()
            }
            ("items", defect) if !body.is_empty() => {
                state.writes += 1;
                if state.writes == 1 {
                    state.first_key = key.into();
                }
                match defect {
                    ServerDefect::WritesFail(n) if state.writes % 10 < n => return error,
                    ServerDefect::WritesConflict => return (409, "{}".into()),
                    ServerDefect::LosesWrites if state.writes.is_multiple_of(3) => {}
                    _ => state.items.entry(key.into()).or_default().push(body.into()),
                }
                "{}".into()
            }
            ("items", defect) => match (state.items.get(key), defect) {
                (_, ServerDefect::UnreadableKeys) if key == state.first_key => return error,
                (None, _) | (_, ServerDefect::ReadsFindNothing) => return (404, "{}".into()),
                (_, ServerDefect::WrongValuesAtFirst) if second == 0 => "corrupted".into(),
                (_, ServerDefect::WrongValues) => "a value that nobody wrote".into(),
                (Some(values), ServerDefect::StaleAtSecondLeader(from, to))
                    if node == 1 && (from..to).contains(&second) =>
                {
                    values[0].clone()
                }
                (Some(values), _) => values[values.len() - 1].clone(),
            },
            _ => "{}".into(),
        };
        (200, body)
    }

    fn subscribe(&self, path: &str) -> Option<Subscription> {
        let state = self.0.lock().unwrap();
        let from = path.split_once("from=").filter(|_| state.defect != ServerDefect::IgnoresResume);
        let next = from.and_then(|(_, n)| n.split('&').next()?.parse().ok());
        let closes =
            matches!(state.defect, ServerDefect::ClosesStreams | ServerDefect::IgnoresResume);
        (state.defect != ServerDefect::RefusesSubscribers).then(|| Subscription {
            server: self.clone(),
            next: next.unwrap_or(state.events.len()),
            // A stream that catches up stays open, so that it can reach the end.
            remaining_events: if closes && next.is_none() { 5 } else { usize::MAX },
        })
    }

    /// Listens on a free port until the test program ends. Returns the URL.
    pub fn listen(self) -> String {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let start = Instant::now();
        thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let server = self.clone();
                thread::spawn(move || server.serve_connection(&stream, start));
            }
        });
        url
    }

    /// Serves a connection, until either side closes it.
    fn serve_connection(&self, mut stream: &TcpStream, start: Instant) -> Option<()> {
        let mut reader = BufReader::new(stream);
        loop {
            let lines = reader.by_ref().lines().map_while(Result::ok);
            let head: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
            let path = head.first()?.split(' ').nth(1)?;
            let length = head.iter().find_map(|line| {
                line.to_ascii_lowercase().strip_prefix("content-length: ")?.parse().ok()
            });
            let mut body = String::new();
            reader.by_ref().take(length.unwrap_or(0)).read_to_string(&mut body).ok()?;
            if path.starts_with("/events") {
                return self.subscribe(path)?.stream_events_to(stream);
            }
            thread::sleep(Duration::from_micros(self.begin_request_and_get_latency().0));
            let (status, body) =
                self.respond(0, Micros(start.elapsed().as_micros() as u64), path, &body);
            let response =
                format!("HTTP/1.1 {status} S\r\nContent-Length: {}\r\n\r\n{body}", body.len());
            stream.write_all(response.as_bytes()).ok()?;
        }
    }
}

struct Subscription {
    server: BrokenServer,
    /// Index of the next event.
    next: usize,
    /// Events until the server closes the stream.
    remaining_events: usize,
}

impl Subscription {
    /// The next message, if there is one yet.
    fn next_message(&mut self) -> Option<String> {
        let state = self.server.0.lock().unwrap();
        let mut rest = state.events.iter().enumerate().skip(self.next);
        let (index, event) = rest.find_map(|(index, event)| Some((index, event.as_ref()?)))?;
        (self.next, self.remaining_events) = (index + 1, self.remaining_events - 1);
        Some(format!("{{\"n\":{index},\"data\":{event}}}\n"))
    }

    fn stream_events_to(mut self, mut stream: &TcpStream) -> Option<()> {
        stream.write_all(b"HTTP/1.1 200 S\r\nConnection: close\r\n\r\n").ok()?;
        stream.set_read_timeout(Some(Duration::from_micros(STREAM_POLL_INTERVAL.0))).ok()?;
        while self.remaining_events > 0 {
            match self.next_message() {
                Some(message) => stream.write_all(message.as_bytes()).ok()?,
                // The read waits for the interval, unless the client has closed the connection.
                None if matches!(stream.read(&mut [0]), Ok(0)) => return None,
                None => {}
            }
        }
        Some(())
    }
}

/// The server in virtual time. A node's URL ends with its index.
#[derive(Clone)]
pub struct VirtualTimeServer(pub BrokenServer, pub VirtualClock);

impl Transport for VirtualTimeServer {
    type Events = VirtualEventStream;

    async fn send(&self, call: &TransportRequest<'_>) -> Result<TransportResponse, TransportError> {
        let VirtualTimeServer(server, clock) = self;
        clock.sleep_until(clock.now() + server.begin_request_and_get_latency()).await;
        let node = usize::from(call.base.ends_with('1'));
        let request = call.request;
        let (status, text) = server.respond(node, clock.now(), &request.path, &request.body);
        Ok(TransportResponse {
            status,
            bytes: text.len() as u64,
            text: Some(text.into()),
            ..TransportResponse::default()
        })
    }

    fn drain_resource_timings(&self) -> Vec<(u64, Option<NetworkTiming>)> {
        Vec::new()
    }

    fn subscribe(&self, _: &BaseUrl, stream: &EventSubscription) -> VirtualEventStream {
        let subscription = self.0.subscribe(&stream.path);
        VirtualEventStream { subscription, clock: self.1.clone(), is_open: false }
    }

    fn concurrency_limits(&self) -> fwit_engine::environment::ConcurrencyLimits {
        fwit_engine::environment::ConcurrencyLimits::UNBOUNDED
    }
}

pub struct VirtualEventStream {
    subscription: Option<Subscription>,
    clock: VirtualClock,
    is_open: bool,
}

impl EventStream for VirtualEventStream {
    async fn next(&mut self) -> Result<EventStreamItem, TransportError> {
        let subscription = self.subscription.as_mut().filter(|open| open.remaining_events > 0);
        let subscription = subscription.ok_or_else(|| TransportError::Network("closed".into()))?;
        if !std::mem::replace(&mut self.is_open, true) {
            return Ok(EventStreamItem::Open);
        }
        loop {
            if let Some(message) = subscription.next_message() {
                return Ok(EventStreamItem::Message(message.into(), self.clock.now()));
            }
            self.clock.sleep_until(self.clock.now() + STREAM_POLL_INTERVAL).await;
        }
    }
}
