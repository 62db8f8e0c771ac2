//! An ordinary REST API with CORS: `POST /login` returns a token that expires, and `POST /items`
//! returns an ID. It runs on a virtual clock or over HTTP, and records every request.

use std::collections::{BTreeMap, VecDeque};
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Instant;

use fwit_engine::environment::{
    Clock, ConcurrencyLimits, EventStream, EventStreamItem, Transport, TransportError,
    TransportRequest, TransportResponse,
};
use fwit_engine::sim::clock::VirtualClock;
use fwit_plan::plan::BaseUrl;
use fwit_plan::protocol::EventSubscription;
use fwit_quantities::sample::NetworkTiming;
use fwit_quantities::units::Micros;
use serde_json::{Value, json};

pub const CREDENTIALS: &str = "alice:correct-horse";
/// Every token begins with this.
pub const TOKEN_PREFIX: &str = "t0ken-";

const CORS_HEADERS: &str = "Access-Control-Allow-Origin: *\r\nAccess-Control-Allow-Methods: *\r\n\
    Access-Control-Allow-Headers: *, Authorization\r\nAccess-Control-Expose-Headers: Location\r\n\
    Timing-Allow-Origin: *\r\n";

/// A plan whose two clients read this path.
pub fn read_plan(url: &str, path: &str, seconds: u32) -> Value {
    let get = json!({ "name": "get", "kind": "read", "key": "any", "request": { "method": "GET", "path": path } });
    let protocol = json!({ "title": "API", "operations": [get] });
    json!({
        "cluster": { "dialect": "custom", "custom": protocol, "nodes": [{ "name": "n1", "url": url }] },
        "load": { "entities": 2, "warmup_s": 0, "duration_s": seconds },
    })
}

/// Log in, create, read and delete, as a user would write it. `url` is the server's.
pub fn curl_commands(url: &str) -> String {
    format!(
        r#"TOKEN=$(curl -s {url}/login --json '{{"username":"alice","password":"correct-horse"}}' | jq -r .token)
ID=$(curl -s -H "Authorization: Bearer $TOKEN" {url}/items --json '{{"text":"${{value}}"}}' | jq -r .id)
curl -H "Authorization: Bearer $TOKEN" {url}/items/$ID
curl -H "Authorization: Bearer $TOKEN" -X DELETE {url}/items/$ID"#
    )
}

#[derive(Clone, Debug, Default)]
pub struct ApiRequest {
    pub at: Micros,
    pub method: String,
    pub path: String,
    /// The names are in lower case.
    pub headers: BTreeMap<String, String>,
    pub body: Vec<u8>,
    /// The status of its response.
    pub status: u16,
}

impl ApiRequest {
    pub fn json(&self) -> Value {
        serde_json::from_slice(&self.body).unwrap_or_default()
    }
}

/// On the virtual clock, an [`Override`] with this status fails the connection.
pub const CONNECTION_REFUSED: u16 = 1;

/// Replaces the response to some requests. It may change the items. A string is sent as it is, and
/// the members `location`, `retry_after` and `cookies` (a list) also become headers. On the virtual
/// clock, the status 0 means that no response is sent, the member `delay_ms` delays the response,
/// and only a redirect to a path is visible.
pub type Override =
    Box<dyn FnMut(&ApiRequest, &mut BTreeMap<String, Value>) -> Option<(u16, Value)> + Send>;

#[allow(missing_debug_implementations, reason = "holds a closure")]
#[derive(Default)]
pub struct ApiState {
    /// By path: how much longer its responses take in virtual time.
    pub delays: BTreeMap<String, Micros>,
    /// `None`: requests need no token.
    pub token_lifetime: Option<Micros>,
    pub items: BTreeMap<String, Value>,
    pub requests: Vec<ApiRequest>,
    pub respond_instead: Option<Override>,
    pub omits_cors: bool,
    /// Otherwise, on the virtual clock, a client has the connections of a browser.
    pub has_unlimited_connections: bool,
    /// The time at which each token expires.
    tokens: BTreeMap<String, Micros>,
    last_id: u64,
}

impl ApiState {
    /// The requests with this method whose path begins with `path`.
    pub fn requests_to(&self, method: &str, path: &str) -> Vec<&ApiRequest> {
        self.requests
            .iter()
            .filter(|request| request.method == method && request.path.starts_with(path))
            .collect()
    }

    fn handle(&mut self, mut request: ApiRequest) -> (u16, Value) {
        let replaced =
            self.respond_instead.as_mut().and_then(|respond| respond(&request, &mut self.items));
        let (status, body) = replaced.unwrap_or_else(|| self.respond(&request));
        request.status = status;
        self.requests.push(request);
        (status, body)
    }

    fn respond(&mut self, request: &ApiRequest) -> (u16, Value) {
        let method = request.method.as_str();
        let path = request.path.as_str();
        let body = request.json();
        if (method, path) == ("POST", "/login") {
            if body != json!({ "username": "alice", "password": "correct-horse" }) {
                return (403, json!({ "error": format!("wrong credentials: {body}") }));
            }
            let token = format!("{TOKEN_PREFIX}{}", self.tokens.len());
            self.tokens.insert(
                format!("Bearer {token}"),
                request.at + self.token_lifetime.unwrap_or_default(),
            );
            return (200, json!({ "token": token }));
        }
        let token = request.headers.get("authorization").cloned().unwrap_or_default();
        if self.token_lifetime.is_some()
            && self.tokens.get(&token).is_none_or(|expiry| *expiry <= request.at)
        {
            return (401, json!({ "error": format!("{token} has expired") }));
        }
        match (method, path, path.strip_prefix("/items/")) {
            ("POST", "/items", _) => {
                self.last_id += 1;
                let item = json!({ "id": self.last_id, "text": body["text"], "lease": format!("lease-{}", self.last_id) });
                self.items.insert(self.last_id.to_string(), item.clone());
                (201, item)
            }
            ("GET", "/items", _) => (200, self.items.values().cloned().collect()),
            ("PUT", _, Some(id)) => {
                self.items.insert(id.into(), json!({ "id": id, "text": body["text"] }));
                (200, self.items[id].clone())
            }
            (_, _, Some(id)) => {
                let item = if method == "DELETE" {
                    self.items.remove(id)
                } else {
                    self.items.get(id).cloned()
                };
                item.map_or((404, json!({ "error": "not found" })), |item| (200, item))
            }
            _ => (200, json!({})),
        }
    }
}

/// The API. As a transport, it responds after 2 ms on its virtual clock. Clones share its state.
#[allow(missing_debug_implementations, reason = "holds a closure")]
#[derive(Clone, Default)]
pub struct RestApi {
    state: Arc<Mutex<ApiState>>,
    pub clock: VirtualClock,
}

impl RestApi {
    pub fn with_tokens_for(seconds: f64) -> RestApi {
        let api = RestApi::default();
        api.state().token_lifetime = Some(Micros::from_secs(seconds));
        api
    }

    pub fn state(&self) -> MutexGuard<'_, ApiState> {
        self.state.lock().unwrap()
    }

    pub fn respond_instead(
        &self,
        respond: impl FnMut(&ApiRequest, &mut BTreeMap<String, Value>) -> Option<(u16, Value)>
        + Send
        + 'static,
    ) {
        self.state().respond_instead = Some(Box::new(respond));
    }

    /// Serves the API on a free port until the process ends. Returns its URL.
    #[allow(clippy::disallowed_methods, reason = "a native test server on the real clock")]
    pub fn serve(&self) -> String {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let state = self.state.clone();
        let start = Instant::now();
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let state = state.clone();
                std::thread::spawn(move || serve_connection(&stream, &state, start));
            }
        });
        url
    }
}

fn location_of(status: u16, body: &Value) -> Option<String> {
    let stated = body["location"].as_str().map(Into::into);
    stated.or_else(|| (status == 201).then(|| format!("/items/{}", body["id"])))
}

fn cookies_of(body: &Value) -> impl Iterator<Item = &str> {
    body["cookies"].as_array().into_iter().flatten().filter_map(Value::as_str)
}

fn body_text(body: &Value) -> String {
    body.as_str().map_or_else(|| body.to_string(), Into::into)
}

fn serve_connection(mut stream: &TcpStream, state: &Mutex<ApiState>, start: Instant) -> Option<()> {
    stream.set_nodelay(true).ok()?;
    let mut reader = BufReader::new(stream);
    loop {
        let mut lines =
            reader.by_ref().lines().map_while(Result::ok).take_while(|line| !line.is_empty());
        let first = lines.next()?;
        let header = |line: String| {
            line.split_once(": ").map(|(name, value)| (name.to_lowercase(), value.into()))
        };
        let headers: BTreeMap<String, String> = lines.filter_map(header).collect();
        let mut body =
            vec![0; headers.get("content-length").map_or(Ok(0), |length| length.parse()).ok()?];
        reader.read_exact(&mut body).ok()?;
        let mut words = first.split(' ').map(String::from);
        let at = Micros(start.elapsed().as_micros() as u64);
        let request =
            ApiRequest { at, method: words.next()?, path: words.next()?, headers, body, status: 0 };
        let is_preflight = request.headers.contains_key("access-control-request-method");
        let (status, body) =
            if is_preflight { (200, Value::Null) } else { state.lock().unwrap().handle(request) };
        // The status 0 closes the connection.
        (status > 0).then_some(())?;
        let location = location_of(status, &body)
            .map(|path| format!("Location: {path}\r\n"))
            .unwrap_or_default();
        let cookies = cookies_of(&body).map(|cookie| format!("Set-Cookie: {cookie}\r\n"));
        let further = body["headers"].as_array().into_iter().flatten().filter_map(Value::as_str);
        let headers = String::from_iter(cookies.chain(further.map(|line| format!("{line}\r\n"))));
        let retry_after = body["retry_after"].as_u64();
        let retry_after = retry_after.map(|s| format!("Retry-After: {s}\r\n")).unwrap_or_default();
        let body = body_text(&body);
        let cors = if state.lock().unwrap().omits_cors { "" } else { CORS_HEADERS };
        let response = format!(
            "HTTP/1.1 {status} S\r\nContent-Length: {}\r\n{location}{retry_after}{headers}{cors}\r\n{body}",
            body.len()
        );
        stream.write_all(response.as_bytes()).ok()?;
    }
}

#[derive(Debug, Default)]
pub struct ScriptedEvents(VecDeque<EventStreamItem>);

impl EventStream for ScriptedEvents {
    async fn next(&mut self) -> Result<EventStreamItem, TransportError> {
        self.0.pop_front().ok_or_else(|| TransportError::Network("closed".into()))
    }
}

impl Transport for RestApi {
    type Events = ScriptedEvents;

    fn concurrency_limits(&self) -> ConcurrencyLimits {
        match self.state().has_unlimited_connections {
            true => ConcurrencyLimits::UNBOUNDED,
            false => ConcurrencyLimits::BROWSER,
        }
    }

    async fn send(&self, call: &TransportRequest<'_>) -> Result<TransportResponse, TransportError> {
        let one_way = || self.clock.sleep_until(self.clock.now() + Micros(1_000));
        one_way().await;
        let request = call.request;
        let mut headers: BTreeMap<_, _> = request
            .headers
            .list
            .iter()
            .map(|(name, value)| (name.to_lowercase(), value.clone()))
            .collect();
        headers.insert("host".into(), call.base.into());
        let method = request.method.name().into();
        let path = request.path.to_string();
        let delay = self.state().delays.get(&path).copied();
        if let Some(delay) = delay {
            self.clock.sleep_until(self.clock.now() + delay).await;
        }
        let body = request.body_bytes().into();
        let (status, body) = self.state().handle(ApiRequest {
            at: self.clock.now(),
            method,
            path,
            headers,
            body,
            status: 0,
        });
        if status == 0 {
            return std::future::pending().await;
        }
        if let Some(ms) = body["delay_ms"].as_u64() {
            self.clock.sleep_until(self.clock.now() + Micros(1_000 * ms)).await;
        }
        if status == CONNECTION_REFUSED {
            return Err(TransportError::Network("connection refused".into()));
        }
        let redirect = (300..400).contains(&status);
        one_way().await;
        let location = location_of(status, &body)
            .filter(|_| request.headers.captured.iter().any(|name| name == "Location"));
        let location = location.map(|path| ("Location".to_owned(), path));
        let cookies = cookies_of(&body).map(|cookie| ("Set-Cookie".to_owned(), cookie.to_owned()));
        let target = location_of(status, &body).filter(|_| redirect);
        let path = target.as_ref().filter(|target| target.starts_with('/'));
        Ok(TransportResponse {
            status,
            location: path.map(|path| format!("{}{path}", call.base)).map(Into::into),
            bytes: body_text(&body).len() as u64,
            text: call.text_statuses.contains(status).then(|| body_text(&body)).map(Into::into),
            redirect,
            leader: target.clone().filter(|_| path.is_none()).map(Into::into),
            retry_after: body["retry_after"].as_f64().map(Micros::from_secs),
            headers: Vec::from_iter(location.into_iter().chain(cookies)).into(),
            ..TransportResponse::default()
        })
    }

    fn drain_resource_timings(&self) -> Vec<(u64, Option<NetworkTiming>)> {
        Vec::new()
    }

    /// The response is a list of messages, after which the stream ends.
    fn subscribe(&self, _: &BaseUrl, stream: &EventSubscription) -> ScriptedEvents {
        let at = self.clock.now();
        let (_, body) = self.state().handle(ApiRequest {
            at,
            method: "WATCH".into(),
            path: stream.path.clone(),
            ..Default::default()
        });
        let messages = body
            .as_array()
            .into_iter()
            .flatten()
            .map(|message| EventStreamItem::Message(message.to_string().into(), at));
        ScriptedEvents([EventStreamItem::Open].into_iter().chain(messages).collect())
    }
}
