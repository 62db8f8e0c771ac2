//! Requests over this machine's own network.

use std::cell::RefCell;
use std::collections::{BTreeSet, HashMap};
use std::rc::Rc;
use std::sync::Arc;

use bytes::Bytes;
use fwit_engine::environment::{
    BODY_MAX, Call, Clock as _, Faults, NoAnswer, Reply, Room, Transport, Wire,
};
use fwit_model::plan::{BaseUrl, Cluster};
use fwit_model::protocol::{self, HeaderSet, Method, Stream};
use fwit_model::secret::Redactor;
use fwit_quantities::sample::WireTiming;
use fwit_quantities::units::Micros;
use http_body_util::{BodyExt as _, Full};
use hyper::body::Incoming;
use hyper::header::{self, HeaderMap, HeaderValue};
use hyper::{Request, Response};
use rustls::ClientConfig;

use crate::body::{Kept, Limit, Memory, Text};
use crate::clock::NativeClock;
use crate::connection::{Channel, words};
use crate::events::NativeEvents;
use crate::lack::Lack;
use crate::origin::{Idle, Origin};
use crate::threads::Threads;
use crate::{headers, trace};

/// Most redirects that are followed.
const FOLLOWED_MAX: usize = 5;
/// After this time without a request, the runtime may not have noticed yet that the node has closed
/// a connection.
const UNWATCHED: Micros = Micros(1_000);
/// A connection is not used in the last second before the node closes it.
const CLOSES_SOON: Micros = Micros(1_000_000);

/// This machine's network. Clones share its connections.
#[derive(Clone, Debug)]
pub struct NativeTransport {
    inner: Rc<Inner>,
    /// Threads that send the requests; if `None`, they are sent on this thread.
    threads: Option<Rc<Threads>>,
    room: Room,
    faults: Option<Arc<dyn Faults + Send + Sync>>,
}

/// How requests are sent, and what causes faults.
#[derive(Clone, Debug)]
pub struct Network {
    /// The run's clock.
    pub clock: NativeClock,
    /// TLS settings, with the trusted certificates. `None` if no address uses https.
    pub tls: Option<Arc<ClientConfig>>,
    /// Most connections to an address. If `None`, there are as many as requests in flight.
    pub connections: Option<u32>,
    /// Most connections in all, because each one is an open file.
    pub files: Option<u32>,
    /// Number of threads that send requests; 0 to use the caller's thread.
    pub threads: usize,
    /// Causes faults that the protocol does not have.
    pub faults: Option<Arc<dyn Faults + Send + Sync>>,
}

/// What each thread needs.
#[derive(Clone, Debug)]
pub(crate) struct Settings {
    pub(crate) clock: NativeClock,
    pub(crate) tls: Option<Arc<ClientConfig>>,
    /// The same for WebSockets, which need HTTP/1.1.
    pub(crate) tls_for_sockets: Option<Arc<ClientConfig>>,
    /// Counts the responses that all threads keep.
    pub(crate) memory: Memory,
    /// Redacts the API key.
    pub(crate) redactor: Redactor,
    /// Name and value of the header that carries the API key.
    auth: Option<(String, String)>,
    /// Name of the header in which nodes name the leader.
    hint: Option<String>,
    /// Name of the header in which nodes return the request's id.
    id: String,
    /// Whether each request has a `traceparent` header.
    traceparent: bool,
    /// The plan's nodes, their extra addresses, and its trusted origins.
    allowed: BTreeSet<BaseUrl>,
}

/// The connections of a thread.
#[derive(Debug)]
pub(crate) struct Inner {
    pub(crate) settings: Settings,
    origins: RefCell<HashMap<String, Rc<Origin>>>,
}

/// One request, and where it goes.
struct Sent<'a> {
    origin: &'a Origin,
    /// Path and query, with the base's own path.
    path: String,
    request: &'a protocol::Request<'a>,
    with_key: bool,
    /// The header `traceparent`.
    trace: Option<HeaderValue>,
}

/// An answer whose body has not been read yet, with its times.
struct Begun {
    answer: Response<Incoming>,
    channel: Channel,
    connect: Option<Micros>,
    sent: Micros,
    first: Micros,
}

/// An answer that was read.
#[derive(Debug)]
pub(crate) struct Answered {
    pub(crate) reply: Reply,
    /// Counts the text as kept.
    _kept: Option<Kept>,
    /// There was no memory for the text.
    lacks_text: bool,
}

impl NativeTransport {
    /// A transport for requests to this cluster, with this API key.
    pub fn new(cluster: &Cluster, network: &Network, api_key: Option<&str>) -> NativeTransport {
        let protocol = &cluster.protocol;
        let auth = api_key.and_then(|key| protocol.auth_header(key));
        let tls_for_sockets = network.tls.as_deref().cloned().map(|mut tls| {
            tls.alpn_protocols = vec![b"http/1.1".to_vec()];
            Arc::new(tls)
        });
        let settings = Settings {
            clock: network.clock,
            tls: network.tls.clone(),
            tls_for_sockets,
            memory: Memory::default(),
            redactor: Redactor::new(api_key),
            auth: auth.map(|(name, value)| (name.to_owned(), value)),
            hint: protocol.hint_header().map(ToOwned::to_owned),
            id: protocol.id_header().to_owned(),
            traceparent: cluster.traceparent,
            allowed: cluster.key_origins(),
        };
        let threads = Threads::start(network.threads, &settings).map(Rc::new);
        let room = Room {
            address: network.connections.unwrap_or(Room::UNBOUNDED.address),
            total: network.files.unwrap_or(Room::UNBOUNDED.total),
        };
        NativeTransport {
            inner: Rc::new(Inner::new(settings)),
            threads,
            room,
            faults: network.faults.clone(),
        }
    }
}

impl Inner {
    pub(crate) fn new(settings: Settings) -> Inner {
        Inner { settings, origins: RefCell::default() }
    }

    /// The origin for a base URL.
    pub(crate) fn origin(&self, base: &str) -> Result<Rc<Origin>, NoAnswer> {
        if let Some(known) = self.origins.borrow().get(base) {
            return Ok(known.clone());
        }
        let origin = Rc::new(Origin::new(base)?);
        if !self.settings.allowed.contains(&origin.base.root()) {
            return Err(NoAnswer(format!(
                "nothing is sent to {}: the plan does not name it. Add the node, or trust its origin",
                origin.root
            )));
        }
        self.origins.borrow_mut().insert(base.to_owned(), origin.clone());
        Ok(origin)
    }

    /// The headers of a protocol's set.
    pub(crate) fn headers(
        &self,
        origin: &Origin,
        set: &HeaderSet,
        with_key: bool,
    ) -> Result<HeaderMap, NoAnswer> {
        let place = (set.index, with_key);
        if let Some(known) = origin.headers.borrow().get(&place) {
            return Ok(known.clone());
        }
        let auth = self.settings.auth.as_ref().filter(|_| with_key);
        let new = headers::for_request(set, &origin.base, &origin.authority, auth)?;
        origin.headers.borrow_mut().insert(place, new.clone());
        Ok(new)
    }

    /// The request as HTTP has it.
    fn message(&self, sent: &Sent<'_>) -> Result<Request<Full<Bytes>>, NoAnswer> {
        let protocol::Request { method, body, headers, .. } = sent.request;
        let mut request = Request::new(Full::new(Bytes::copy_from_slice(body.as_bytes())));
        *request.method_mut() = match method {
            Method::Get => hyper::Method::GET,
            Method::Post => hyper::Method::POST,
            Method::Put => hyper::Method::PUT,
            Method::Delete => hyper::Method::DELETE,
            Method::Patch => hyper::Method::PATCH,
            Method::Head => hyper::Method::HEAD,
        };
        *request.headers_mut() = self.headers(sent.origin, headers, sent.with_key)?;
        if let Some(trace) = &sent.trace {
            request.headers_mut().insert("traceparent", trace.clone());
        }
        if !body.is_empty() {
            request.headers_mut().entry(header::CONTENT_TYPE).or_insert(headers::TEXT);
        } else if matches!(method, Method::Post | Method::Put | Method::Patch) {
            request.headers_mut().insert(header::CONTENT_LENGTH, HeaderValue::from_static("0"));
        }
        Ok(request)
    }

    /// An idle connection that the node has not closed, as far as is known.
    async fn idle(&self, origin: &Origin) -> Option<Channel> {
        loop {
            let Idle { mut channel, since, until } = origin.idle.borrow_mut().pop()?;
            let now = self.settings.clock.now();
            if now >= until {
                continue;
            }
            if now.since(since) > UNWATCHED {
                // The runtime looks at all connections before this continues.
                tokio::task::yield_now().await;
            }
            if channel.is_ready().await {
                return Some(channel);
            }
        }
    }

    /// Opens a connection. If this machine allows no more, idle ones are closed for it.
    async fn open(&self, origin: &Origin) -> Result<Channel, NoAnswer> {
        let tls = self.settings.tls.as_ref();
        match Channel::open(origin, tls).await {
            Err(why) if Lack::caused(&why) && self.close_idle() => {
                tokio::task::yield_now().await;
                Channel::open(origin, tls).await
            }
            opened => opened,
        }
    }

    /// Returns whether there were idle connections.
    fn close_idle(&self) -> bool {
        let origins: Vec<Rc<Origin>> = self.origins.borrow().values().cloned().collect();
        let closed = origins.iter().map(|origin| origin.idle.take().len());
        closed.sum::<usize>() > 0
    }

    /// Sends a request on an idle or a new connection, and waits for the first byte of the answer.
    /// If the node closes an idle connection at that moment, the request is sent again on another
    /// one, unless the node may already have done a write.
    async fn begin(&self, sent: &Sent<'_>) -> Result<Begun, NoAnswer> {
        let mut reuses = true;
        loop {
            let idle = if reuses { self.idle(sent.origin).await } else { None };
            let (mut channel, connect) = match idle {
                Some(idle) => (idle, None),
                None => {
                    let began = self.settings.clock.now();
                    let new = self.open(sent.origin).await?;
                    (new, Some(self.settings.clock.now().since(began)))
                }
            };
            let mut request = self.message(sent)?;
            channel.direct(&mut request, sent.origin, &sent.path)?;
            let at = self.settings.clock.now();
            match channel.send(request).await {
                Ok(answer) => {
                    let first = self.settings.clock.now();
                    return Ok(Begun { answer, channel, connect, sent: at, first });
                }
                Err(unsent) if connect.is_none() && (!unsent.was_sent || sent.request.safe) => {
                    reuses = !unsent.was_sent;
                }
                Err(unsent) => return Err(unsent.why),
            }
        }
    }

    /// Reads an answer to its last byte. Its connection is idle afterwards.
    async fn finish(
        &self,
        begun: Begun,
        origin: &Origin,
        wants_text: bool,
    ) -> Result<Answered, NoAnswer> {
        let Begun { answer, channel, connect, sent, first } = begun;
        let (head, mut body) = answer.into_parts();
        let mut text = wants_text.then(|| Text::new(&head.headers, &self.settings.memory));
        let mut bytes = 0_u64;
        while let Some(frame) = body.frame().await {
            let frame = frame.map_err(|why| NoAnswer(words(&why)))?;
            let Ok(data) = frame.into_data() else { continue };
            bytes += data.len() as u64;
            if bytes > BODY_MAX {
                break;
            }
            if let Some(text) = &mut text {
                text.push(&data)?;
            }
        }
        let is_whole = bytes <= BODY_MAX;
        let timing = WireTiming {
            request_start: sent,
            response_start: Some(first),
            response_end: self.settings.clock.now(),
            connect: connect.unwrap_or_default(),
            new_connection: connect.is_some(),
            from_cache: false,
            server: headers::server_time(&head.headers),
            http_version: channel.http_version(),
        };
        if is_whole {
            let since = timing.response_end;
            let until = headers::kept_open(&head.headers)
                .map_or(Micros::MAX, |open| since + open - CLOSES_SOON.min(Micros(open.0 / 2)));
            origin.idle.borrow_mut().push(Idle { channel, since, until });
        }
        let (mut decoded, mut full) = (None, None);
        if let Some(mut text) = text.filter(|_| is_whole) {
            text.end()?;
            full = text.full();
            decoded = full.is_none().then(|| text.take());
        }
        let clean = |text: String| self.settings.redactor.cleaned(text);
        let status = head.status.as_u16();
        let header_text = |name: &str| headers::text(&head.headers, name).map(clean);
        let (text, kept) = decoded.unzip();
        let text = text.map(|text| match String::from_utf8(text) {
            Ok(text) => clean(text),
            Err(odd) => clean(String::from_utf8_lossy(odd.as_bytes()).into_owned()),
        });
        let reply = Reply {
            status,
            bytes: text.as_ref().map_or(bytes, |text| text.len() as u64),
            text,
            too_long: !is_whole || full == Some(Limit::TooLong),
            leader: if status >= 400 { header_text("fwit-leader") } else { None },
            hint: self.settings.hint.as_deref().and_then(header_text),
            retry_after: if matches!(status, 429 | 503) {
                headers::retry_after(&head.headers)
            } else {
                None
            },
            served_by: header_text("x-served-by"),
            id: header_text(&self.settings.id),
            wire: Wire::Known(timing),
            ..Reply::default()
        };
        Ok(Answered { reply, _kept: kept, lacks_text: full == Some(Limit::Memory) })
    }

    /// Sends a request, and returns its answer and where it is redirected to.
    async fn hop(
        &self,
        origin: &Origin,
        path: String,
        call: &Call<'_>,
    ) -> Result<(Answered, Option<String>), NoAnswer> {
        let trace = self.settings.traceparent.then(trace::new);
        let (id, trace) = trace.unzip();
        let sent = Sent { origin, path, request: call.request, with_key: !call.follow, trace };
        let begun = self.begin(&sent).await?;
        let status = begun.answer.status().as_u16();
        let to = begun.answer.headers().get(header::LOCATION).and_then(|to| to.to_str().ok());
        let to = to.filter(|_| matches!(status, 301 | 302 | 303 | 307 | 308));
        let to = to.map(|to| absolute(to, origin, &sent.path));
        let mut answered = self.finish(begun, origin, (call.wants_text)(status)).await?;
        if id.is_some() {
            answered.reply.id = id;
        }
        Ok((answered, to))
    }

    /// Sends a request, and reads the answer to its last byte.
    pub(crate) async fn send(&self, call: &Call<'_>) -> Result<Answered, NoAnswer> {
        let mut origin = self.origin(call.base)?;
        let path = format!("{}{}", origin.path, call.request.path);
        let (mut answered, mut to) = self.hop(&origin, path, call).await?;
        for _ in 0..FOLLOWED_MAX {
            let Some(next) = &to else { return Ok(answered) };
            let (root, path) = parted(next).ok_or_else(|| NoAnswer(format!("no URL: {next}")))?;
            let path = path.to_owned();
            if call.follow {
                let next = next.clone();
                origin = self.origin(root)?;
                (answered, to) = self.hop(&origin, path, call).await?;
                answered.reply.final_url = Some(next);
            } else if moved(next, answered.reply.status, &origin, call.request) {
                (answered, to) = self.hop(&origin, path, call).await?;
            } else {
                break;
            }
        }
        match to {
            Some(_) if call.follow => {
                Err(NoAnswer(format!("redirected more than {FOLLOWED_MAX} times")))
            }
            Some(to) => {
                let node = BaseUrl::before(&to, &call.request.path).ok().flatten();
                let node = node.map(|node| node.to_string());
                let root = || parted(&to).map(|(root, _)| root.to_owned());
                answered.reply.leader = node.or_else(root);
                answered.reply.redirect = true;
                Ok(answered)
            }
            None => Ok(answered),
        }
    }
}

/// Whether a redirect leads to another path at the same node, as from servers that add a slash. It
/// does not name a leader then. A browser would repeat the request there with the same method.
fn moved(to: &str, status: u16, from: &Origin, request: &protocol::Request<'_>) -> bool {
    let is_here = parted(to).is_some_and(|(root, _)| root == from.root);
    let names_base = BaseUrl::before(to, &request.path).is_ok_and(|base| base.is_some());
    let keeps_method = match status {
        307 | 308 => true,
        301 | 302 => request.method != Method::Post,
        _ => matches!(request.method, Method::Get | Method::Head),
    };
    is_here && !names_base && keeps_method
}

/// The absolute URL for the `Location` header of a request's answer.
fn absolute(to: &str, from: &Origin, path: &str) -> String {
    if to.starts_with("http://") || to.starts_with("https://") {
        return to.to_owned();
    }
    let root = &from.root;
    if to.starts_with("//") {
        let scheme = root.split_once("//").map_or("", |(scheme, _)| scheme);
        return format!("{scheme}{to}");
    }
    if to.starts_with('/') {
        return format!("{root}{to}");
    }
    let path = path.split('?').next().unwrap_or_default();
    let folder = path.rfind('/').map_or("/", |end| &path[..=end]);
    format!("{root}{folder}{to}")
}

/// A URL's origin, and its path with the query.
fn parted(url: &str) -> Option<(&str, &str)> {
    let host = url.find("://")? + 3;
    let end = url[host..].find('/').map_or(url.len(), |at| host + at);
    Some((&url[..end], if end == url.len() { "/" } else { &url[end..] }))
}

impl Transport for NativeTransport {
    type Events = NativeEvents;

    async fn send(&self, call: &Call<'_>) -> Result<Reply, NoAnswer> {
        let answered = match &self.threads {
            Some(threads) => threads.send(call).await,
            None => self.inner.send(call).await,
        };
        if answered.is_err() {
            // It may have failed without any wait.
            tokio::task::yield_now().await;
        }
        let answered = answered?;
        if answered.lacks_text && (call.wants_text)(answered.reply.status) {
            return Err(Lack::Memory.failure());
        }
        Ok(answered.reply)
    }

    fn is_own(&self, why: &NoAnswer) -> bool {
        Lack::caused(why)
    }

    fn take_wire(&self) -> Vec<(u64, Option<WireTiming>)> {
        Vec::new()
    }

    fn subscribe(&self, base: &BaseUrl, stream: &Stream) -> NativeEvents {
        NativeEvents::open(self.inner.clone(), base.to_string(), stream.clone())
    }

    fn room(&self) -> Room {
        self.room
    }

    fn stays(&self) -> bool {
        true
    }

    fn resends(&self) -> bool {
        false
    }

    fn faults(&self) -> Option<&dyn Faults> {
        Some(&**self.faults.as_ref()?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_location_is_taken_as_a_browser_takes_it() {
        let from = Origin::new("http://a:1/base").unwrap();
        let to = |location| absolute(location, &from, "/base/k?v=/");
        assert_eq!(to("/x?y"), "http://a:1/x?y");
        assert_eq!(to("https://b/x"), "https://b/x");
        assert_eq!((to("//b/x"), to("k/")), ("http://b/x".into(), "http://a:1/base/k/".into()));
        assert_eq!(parted("http://b:2/x?y=/"), Some(("http://b:2", "/x?y=/")));
        assert_eq!(parted("http://b"), Some(("http://b", "/")));
    }

    #[test]
    fn only_a_new_path_at_the_same_node_is_followed() {
        let from = Origin::new("http://a:1/n1").unwrap();
        let is_moved = |to, status, method| {
            let request = protocol::Request { method, ..protocol::Request::get("/items/k?v=1") };
            moved(to, status, &from, &request)
        };
        assert!(is_moved("http://a:1/n1/items/k/?v=1", 308, Method::Post));
        assert!(is_moved("http://a:1/n1/items/k/", 301, Method::Put));
        assert!(!is_moved("http://a:1/n1/items/k/", 301, Method::Post), "it becomes a GET");
        assert!(!is_moved("http://a:1/n1/done", 303, Method::Put));
        assert!(!is_moved("http://b:1/n1/items/k/", 308, Method::Get));
        assert!(!is_moved("http://a:1/n2/items/k?v=1", 307, Method::Get), "it names a leader");
    }
}
