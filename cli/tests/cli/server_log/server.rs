//! A server for HTTP/1.1 and HTTP/2 that misbehaves in one way, and logs every request.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use http_body_util::{BodyExt as _, Full};
use hyper::body::{Bytes, Incoming};
use hyper::service::service_fn;
use hyper::{Request, Response};
use hyper_util::rt::{TokioExecutor, TokioIo};
use hyper_util::server::conn::auto::Builder;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpListener;
use tokio::runtime::Runtime;
use tokio::sync::Notify;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::pki_types::PrivatePkcs8KeyDer;
use tokio_rustls::rustls::{ServerConfig, crypto};

const WORK_TIME: Duration = Duration::from_millis(5);
const IDLE_TIMEOUT: Duration = Duration::from_millis(150);
const REQUESTS_PER_CONNECTION: u64 = 5;
/// More than fwit reads of a body that it needs.
const LARGE_BODY_BYTES: usize = 17 << 20;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Behavior {
    Responds,
    Stalls,
    Resets,
    /// With HTTP/2, it refuses the stream.
    ClosesBeforeWork,
    ClosesAfterWork,
    Recycles,
    ClosesIdle,
    RateLimits,
    /// The status, and the `Location` with `ORIGIN` and `HOST` for the server's.
    Redirects(u16, &'static str),
    SendsLargeBody,
    /// It accepts one request at a time on a connection of HTTP/2.
    LimitsStreams,
}

#[derive(Clone, Debug)]
pub struct LogEntry {
    /// Path and query.
    pub target: String,
    /// `None` if there was no response.
    pub status: Option<u16>,
    pub duration: Duration,
    /// How long its connection had been idle.
    pub idle_time: Duration,
    pub is_reused: bool,
}

pub struct LoggingServer {
    pub origin: String,
    behavior: Behavior,
    is_http2: bool,
    pub log: Mutex<Vec<LogEntry>>,
    pub connections: AtomicU64,
}

struct Connection {
    requests: AtomicU64,
    last_active: Mutex<Instant>,
    closing: Notify,
}

impl LoggingServer {
    /// It serves until the runtime is dropped.
    pub fn start(behavior: Behavior, is_http2: bool) -> (Arc<LoggingServer>, Runtime) {
        let runtime = tokio::runtime::Builder::new_multi_thread()
            .worker_threads(1)
            .enable_all()
            .build()
            .unwrap();
        let listener = runtime.block_on(TcpListener::bind("127.0.0.1:0")).unwrap();
        let scheme = if is_http2 { "https" } else { "http" };
        let origin = format!("{scheme}://{}", listener.local_addr().unwrap());
        let server = Arc::new(LoggingServer {
            origin,
            behavior,
            is_http2,
            log: Mutex::default(),
            connections: AtomicU64::new(0),
        });
        runtime.spawn(server.clone().accept(listener));
        (server, runtime)
    }

    async fn accept(self: Arc<Self>, listener: TcpListener) {
        let tls = http2_acceptor();
        while let Ok((socket, _)) = listener.accept().await {
            socket.set_nodelay(true).unwrap();
            if self.behavior == Behavior::Resets {
                socket.set_zero_linger().unwrap();
            }
            let server = self.clone();
            let tls = tls.clone();
            tokio::spawn(async move {
                if !server.is_http2 {
                    server.serve(socket).await;
                } else if let Ok(stream) = tls.accept(socket).await {
                    server.serve(stream).await;
                }
            });
        }
    }

    async fn serve(self: Arc<Self>, stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static) {
        let state = Arc::new(Connection {
            requests: AtomicU64::new(0),
            last_active: Mutex::new(Instant::now()),
            closing: Notify::new(),
        });
        let server = self.clone();
        let connection = state.clone();
        let service =
            service_fn(move |request| server.clone().respond(connection.clone(), request));
        let mut builder = Builder::new(TokioExecutor::new());
        if self.behavior == Behavior::LimitsStreams {
            builder.http2().max_concurrent_streams(1);
        }
        let mut served = Box::pin(builder.serve_connection(TokioIo::new(stream), service));
        loop {
            let idle_at = *state.last_active.lock().unwrap() + IDLE_TIMEOUT;
            tokio::select! {
                _ = served.as_mut() => return,
                () = state.closing.notified() => served.as_mut().graceful_shutdown(),
                () = tokio::time::sleep_until(idle_at.into()), if self.behavior == Behavior::ClosesIdle => {
                    if state.last_active.lock().unwrap().elapsed() >= IDLE_TIMEOUT {
                        served.as_mut().graceful_shutdown();
                        break;
                    }
                }
            }
        }
        let _closed = served.await;
    }

    async fn respond(
        self: Arc<Self>,
        connection: Arc<Connection>,
        request: Request<Incoming>,
    ) -> Result<Response<Full<Bytes>>, h2::Error> {
        let arrived = Instant::now();
        let target = request.uri().path_and_query().unwrap().to_string();
        let is_load = target.starts_with("/load/") && !target.contains("moved");
        let idle_time =
            std::mem::replace(&mut *connection.last_active.lock().unwrap(), arrived).elapsed();
        let served = connection.requests.fetch_add(1, Ordering::Relaxed) + 1;
        let index = {
            let mut log = self.log.lock().unwrap();
            log.push(LogEntry {
                target,
                status: None,
                duration: Duration::ZERO,
                idle_time,
                is_reused: served > 1,
            });
            log.len() - 1
        };
        self.connections.fetch_add(u64::from(served == 1), Ordering::Relaxed);
        let _body = request.into_body().collect().await;
        let behavior = match self.behavior {
            _ if !is_load => Behavior::Responds,
            Behavior::Stalls | Behavior::SendsLargeBody if index != 5 && index != 9 => {
                Behavior::Responds
            }
            Behavior::Recycles if served < REQUESTS_PER_CONNECTION => Behavior::Responds,
            Behavior::Resets
            | Behavior::ClosesBeforeWork
            | Behavior::ClosesAfterWork
            | Behavior::RateLimits
                if index % 7 != 3 =>
            {
                Behavior::Responds
            }
            behavior => behavior,
        };
        let mut response = Response::builder();
        let mut body = Bytes::from_static(b"ok");
        match behavior {
            Behavior::Stalls => std::future::pending().await,
            Behavior::Resets => return Err(h2::Reason::INTERNAL_ERROR.into()),
            Behavior::ClosesBeforeWork => return Err(h2::Reason::REFUSED_STREAM.into()),
            Behavior::Recycles if self.is_http2 => connection.closing.notify_one(),
            Behavior::Recycles => response = response.header("connection", "close"),
            Behavior::RateLimits => response = response.status(429),
            Behavior::Redirects(status, location) => {
                let host = self.origin.split_once("//").unwrap().1;
                let location = location.replace("ORIGIN", &self.origin).replace("HOST", host);
                response = response.status(status).header("location", location);
            }
            Behavior::SendsLargeBody => body = vec![b'x'; LARGE_BODY_BYTES].into(),
            Behavior::Responds
            | Behavior::LimitsStreams
            | Behavior::ClosesIdle
            | Behavior::ClosesAfterWork => {}
        }
        tokio::time::sleep(WORK_TIME).await;
        if behavior == Behavior::ClosesAfterWork {
            return Err(h2::Reason::CANCEL.into());
        }
        let response = response.body(Full::new(body)).unwrap();
        let entry = &mut self.log.lock().unwrap()[index];
        entry.status = Some(response.status().as_u16());
        entry.duration = arrived.elapsed();
        *connection.last_active.lock().unwrap() = Instant::now();
        Ok(response)
    }
}

fn http2_acceptor() -> TlsAcceptor {
    let certified = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
    let key = PrivatePkcs8KeyDer::from(certified.signing_key.serialize_der());
    #[expect(deprecated, reason = "fwit uses ring")]
    let mut config =
        ServerConfig::builder_with_provider(Arc::new(crypto::ring::default_provider()))
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_no_client_auth()
            .with_single_cert(vec![certified.cert.der().clone()], key.into())
            .unwrap();
    config.alpn_protocols = vec![b"h2".to_vec()];
    TlsAcceptor::from(Arc::new(config))
}
