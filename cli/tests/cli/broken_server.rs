//! A key-value server with events and one defect. It runs in virtual time, or on a local port.

use std::collections::HashMap;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::{Duration, Instant};

use fwit_engine::environment::{Call, Clock, EventStream, NoAnswer, Reply, StreamItem, Transport};
use fwit_engine::sim::clock::VirtualClock;
use fwit_model::plan::BaseUrl;
use fwit_model::protocol::Stream;
use fwit_quantities::sample::WireTiming;
use fwit_quantities::units::Micros;
use serde_json::{Value, json};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Defect {
    #[default]
    None,
    /// Responses take 50 ms.
    Slow,
    /// Responds with 503 while more than four requests are in progress.
    Small,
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
    /// Responds with 500 to reads of keys that end with 7.
    UnreadableKeys,
    /// Acknowledges every `n`th event without delivering it.
    DropsEvents(u32),
    RefusesSubscribers,
    /// Closes each stream after five events.
    ClosesStreams,
    /// Also accepts a position to resume from, but ignores it.
    IgnoresResume,
    FaultFails,
    UndoFails,
    /// The second node leads after 10 s, and returns first values between these seconds.
    StaleAtSecondLeader(u64, u64),
}

/// The protocol of this server.
pub fn protocol() -> Value {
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

/// Interval at which a stream looks for new events.
const STREAM_POLL: Micros = Micros(5_000);

#[derive(Default)]
struct State {
    defect: Defect,
    /// All values of each key, the oldest first.
    items: HashMap<String, Vec<String>>,
    /// `None` for an event that was dropped.
    events: Vec<Option<String>>,
    writes: u32,
    in_progress: u32,
}

#[derive(Clone, Default)]
pub struct Server(Arc<Mutex<State>>);

impl Server {
    pub fn new(defect: Defect) -> Server {
        Server(Arc::new(Mutex::new(State { defect, ..State::default() })))
    }

    /// Begins a request, and returns how long it takes.
    fn begin(&self) -> Micros {
        let mut state = self.0.lock().unwrap();
        state.in_progress += 1;
        Micros(if state.defect == Defect::Slow { 50_000 } else { 2_000 })
    }

    /// Ends a request to a node, and returns its status and body.
    fn respond(&self, node: usize, now: Micros, path: &str, body: &str) -> (u16, String) {
        let state = &mut *self.0.lock().unwrap();
        state.in_progress -= 1;
        let (path, _) = path.split_once('?').unwrap_or((path, ""));
        let (route, key) = path[1..].split_once('/').unwrap_or((&path[1..], ""));
        let (error, second) = ((500, "broken".to_owned()), now.0 / 1_000_000);
        let body = match (route, state.defect) {
            (_, Defect::Small) if state.in_progress >= 4 => return (503, "busy".into()),
            ("cut", Defect::FaultFails)
            | ("undo", Defect::UndoFails)
            | ("publish", Defect::PublishFails) => return error,
            ("status", _) => json!({ "leads": (second >= 10) == (node == 1) }).to_string(),
            ("publish", defect) => {
                let number = state.events.len() as u32 + 1;
                let is_dropped =
                    matches!(defect, Defect::DropsEvents(n) if number.is_multiple_of(n));
                state.events.push((!is_dropped).then(|| body.to_owned()));
                "{}".into()
            }
            ("items", defect) if !body.is_empty() => {
                state.writes += 1;
                match defect {
                    Defect::WritesFail(n) if state.writes % 10 < n => return error,
                    Defect::WritesConflict => return (409, "{}".into()),
                    Defect::LosesWrites if state.writes.is_multiple_of(3) => {}
                    _ => state.items.entry(key.into()).or_default().push(body.into()),
                }
                "{}".into()
            }
            ("items", defect) => match (state.items.get(key), defect) {
                (_, Defect::UnreadableKeys) if key.ends_with('7') => return error,
                (None, _) | (_, Defect::ReadsFindNothing) => return (404, "{}".into()),
                (_, Defect::WrongValuesAtFirst) if second == 0 => "corrupted".into(),
                (_, Defect::WrongValues) => "a value that nobody wrote".into(),
                (Some(values), Defect::StaleAtSecondLeader(from, to))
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
        let from = path.split_once("from=").filter(|_| state.defect != Defect::IgnoresResume);
        let next = from.and_then(|(_, n)| n.split('&').next()?.parse().ok());
        let closes = matches!(state.defect, Defect::ClosesStreams | Defect::IgnoresResume);
        (state.defect != Defect::RefusesSubscribers).then(|| Subscription {
            server: self.clone(),
            next: next.unwrap_or(state.events.len()),
            // A stream that catches up stays open, so that it can reach the end.
            left: if closes && next.is_none() { 5 } else { usize::MAX },
        })
    }

    /// Listens on a free port until the test program ends. Returns the URL.
    pub fn listen(self) -> String {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let (url, start) = (format!("http://{}", listener.local_addr().unwrap()), Instant::now());
        thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let server = self.clone();
                thread::spawn(move || server.serve(&stream, start));
            }
        });
        url
    }

    /// Serves a connection, until either side closes it.
    fn serve(&self, mut stream: &TcpStream, start: Instant) -> Option<()> {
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
                return self.subscribe(path)?.write_to(stream);
            }
            thread::sleep(Duration::from_micros(self.begin().0));
            let (status, body) =
                self.respond(0, Micros(start.elapsed().as_micros() as u64), path, &body);
            let response =
                format!("HTTP/1.1 {status} S\r\nContent-Length: {}\r\n\r\n{body}", body.len());
            stream.write_all(response.as_bytes()).ok()?;
        }
    }
}

struct Subscription {
    server: Server,
    /// Index of the next event.
    next: usize,
    /// Events until the server closes the stream.
    left: usize,
}

impl Subscription {
    /// The next message, if there is one yet.
    fn poll(&mut self) -> Option<String> {
        let state = self.server.0.lock().unwrap();
        let mut rest = state.events.iter().enumerate().skip(self.next);
        let (index, event) = rest.find_map(|(index, event)| Some((index, event.as_ref()?)))?;
        (self.next, self.left) = (index + 1, self.left - 1);
        Some(format!("{{\"n\":{index},\"data\":{event}}}\n"))
    }

    fn write_to(mut self, mut stream: &TcpStream) -> Option<()> {
        stream.write_all(b"HTTP/1.1 200 S\r\nConnection: close\r\n\r\n").ok()?;
        stream.set_read_timeout(Some(Duration::from_micros(STREAM_POLL.0))).ok()?;
        while self.left > 0 {
            match self.poll() {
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
pub struct VirtualServer(pub Server, pub VirtualClock);

impl Transport for VirtualServer {
    type Events = VirtualStream;

    async fn send(&self, call: &Call<'_>) -> Result<Reply, NoAnswer> {
        let VirtualServer(server, clock) = self;
        clock.sleep_until(clock.now() + server.begin()).await;
        let (node, request) = (usize::from(call.base.ends_with('1')), call.request);
        let (status, text) = server.respond(node, clock.now(), &request.path, &request.body);
        Ok(Reply { status, bytes: text.len() as u64, text: Some(text), ..Reply::default() })
    }

    fn take_wire(&self) -> Vec<(u64, Option<WireTiming>)> {
        Vec::new()
    }

    fn subscribe(&self, _: &BaseUrl, stream: &Stream) -> VirtualStream {
        let subscription = self.0.subscribe(&stream.path);
        VirtualStream { subscription, clock: self.1.clone(), is_open: false }
    }

    fn room(&self) -> fwit_engine::environment::Room {
        fwit_engine::environment::Room::UNBOUNDED
    }
}

pub struct VirtualStream {
    subscription: Option<Subscription>,
    clock: VirtualClock,
    is_open: bool,
}

impl EventStream for VirtualStream {
    async fn next(&mut self) -> Result<StreamItem, NoAnswer> {
        let subscription = self.subscription.as_mut().filter(|open| open.left > 0);
        let subscription = subscription.ok_or_else(|| NoAnswer("closed".into()))?;
        if !std::mem::replace(&mut self.is_open, true) {
            return Ok(StreamItem::Open);
        }
        loop {
            if let Some(message) = subscription.poll() {
                return Ok(StreamItem::Message(message, self.clock.now()));
            }
            self.clock.sleep_until(self.clock.now() + STREAM_POLL).await;
        }
    }
}
