//! A server that writes its responses frame by frame, so that it can break each rule of HTTP.

use std::io::Write as _;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use h2::Reason;
use h2::server::SendResponse;
use hyper::Response;
use hyper::body::Bytes;
use tokio::io::{
    AsyncBufReadExt as _, AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _, BufReader,
};
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::Runtime;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::HandshakeKind;

use super::certificates::Certificate;

pub const BODY_BYTES: usize = 3_000;
pub const SLOW: Duration = Duration::from_millis(300);
pub const STREAM_LIMIT: u32 = 2;
const SMALL_FRAMES: usize = 20_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reply {
    Status(u16),
    /// In chunks, or with trailers.
    WithoutLength,
    Gzip,
    ManyHeaders,
    LargeHeader,
    SmallFrames,
    /// HTTP/1.1: the end of the connection ends the body.
    UntilClose,
    /// The same without TLS's `close_notify`.
    UntilAbruptClose,
    /// The connection ends within a body that has a length, or has none.
    ClosedEarly {
        has_length: bool,
    },
    /// HTTP/2: the stream is reset within its body.
    Reset {
        has_length: bool,
        reason: Reason,
    },
    Nothing,
    /// After [`SLOW`], and with [`STREAM_LIMIT`].
    Slow,
    /// HTTP/2: `REFUSED_STREAM`.
    Refused,
}

/// What happens to connections. The first one is fwit's check before the load.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ConnectionFault {
    #[default]
    None,
    /// Each handshake takes [`SLOW`].
    SlowHandshakes,
    SecondHandshakeHangs,
    /// The second connection is neither read nor closed after its second request.
    SecondFreezes,
    /// HTTP/2: after the first connection, each one gets a GOAWAY that accepts no stream.
    AcceptsNoStream,
}

#[derive(Clone, Copy, Debug)]
pub struct ServerSetup {
    pub reply: Reply,
    pub is_http2: bool,
    pub fault: ConnectionFault,
}

#[derive(Debug, Default)]
pub struct ServerLog {
    pub connections: AtomicU64,
    pub resumed_handshakes: AtomicU64,
    /// The name of each TLS handshake.
    pub server_names: Mutex<Vec<String>>,
    /// The authority of each request, and whether it came over HTTP/2.
    pub requests: Mutex<Vec<(String, bool)>>,
}

pub struct WireServer {
    pub port: u16,
    pub log: Arc<ServerLog>,
    pub runtime: Runtime,
}

trait Stream: AsyncRead + AsyncWrite + Unpin + Send {}
impl<T: AsyncRead + AsyncWrite + Unpin + Send> Stream for T {}

impl WireServer {
    /// With TLS, a server for HTTP/2 also offers HTTP/1.1.
    pub fn start(setup: ServerSetup, certificate: Option<&Certificate>) -> WireServer {
        let runtime = tokio::runtime::Builder::new_multi_thread()
            .worker_threads(1)
            .enable_all()
            .build()
            .unwrap();
        let listener = runtime.block_on(TcpListener::bind("127.0.0.1:0")).unwrap();
        let port = listener.local_addr().unwrap().port();
        let log = Arc::<ServerLog>::default();
        let tls = certificate.map(|certificate| certificate.acceptor(setup.is_http2));
        let shared_log = log.clone();
        runtime.spawn(async move {
            while let Ok((socket, _)) = listener.accept().await {
                let number = shared_log.connections.fetch_add(1, Ordering::Relaxed) + 1;
                tokio::spawn(
                    Connection { setup, number, log: shared_log.clone() }
                        .serve(socket, tls.clone()),
                );
            }
        });
        WireServer { port, log, runtime }
    }

    pub fn request_count(&self) -> usize {
        self.log.requests.lock().unwrap().len()
    }
}

struct Connection {
    setup: ServerSetup,
    /// From 1.
    number: u64,
    log: Arc<ServerLog>,
}

impl Connection {
    async fn serve(self, socket: TcpStream, tls: Option<TlsAcceptor>) -> Option<()> {
        socket.set_nodelay(true).unwrap();
        match self.setup.fault {
            ConnectionFault::SlowHandshakes => tokio::time::sleep(SLOW).await,
            ConnectionFault::SecondHandshakeHangs if self.number == 2 => {
                std::future::pending::<()>().await;
            }
            _ => {}
        }
        let (stream, is_http2): (Box<dyn Stream>, _) = match tls {
            None => (Box::new(socket), self.setup.is_http2),
            Some(tls) => {
                let stream = tls.accept(socket).await.ok()?;
                let session = stream.get_ref().1;
                let is_resumed = session.handshake_kind() == Some(HandshakeKind::Resumed);
                self.log.resumed_handshakes.fetch_add(is_resumed.into(), Ordering::Relaxed);
                self.log
                    .server_names
                    .lock()
                    .unwrap()
                    .push(session.server_name().unwrap_or_default().into());
                let is_http2 = session.alpn_protocol() == Some(b"h2");
                (Box::new(stream), is_http2)
            }
        };
        if is_http2 { self.serve_http2(stream).await } else { self.serve_http1(stream).await }
    }

    async fn serve_http1(self, stream: Box<dyn Stream>) -> Option<()> {
        let mut stream = BufReader::new(stream);
        loop {
            let mut head = String::new();
            while !head.ends_with("\r\n\r\n") {
                stream.read_line(&mut head).await.ok().filter(|length| *length > 0)?;
            }
            let head = head.to_lowercase();
            let header = |name: &str| head.lines().find_map(|line| line.strip_prefix(name));
            let length = header("content-length: ").map_or(0, |length| length.parse().unwrap());
            stream.read_exact(&mut vec![0; length]).await.ok()?;
            self.log.requests.lock().unwrap().push((header("host: ")?.into(), false));
            stream.write_all(&http1_response(self.setup.reply)).await.ok()?;
            stream.flush().await.ok()?;
            match self.setup.reply {
                Reply::UntilClose => return stream.shutdown().await.ok(),
                Reply::UntilAbruptClose | Reply::ClosedEarly { .. } | Reply::Nothing => {
                    return None;
                }
                _ => {}
            }
        }
    }

    async fn serve_http2(self, mut stream: Box<dyn Stream>) -> Option<()> {
        if self.setup.fault == ConnectionFault::AcceptsNoStream && self.number > 1 {
            const SETTINGS_AND_GOAWAY: [u8; 26] =
                [0, 0, 0, 4, 0, 0, 0, 0, 0, 0, 0, 8, 7, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0];
            tokio::time::sleep(Duration::from_millis(20)).await;
            stream.write_all(&SETTINGS_AND_GOAWAY).await.ok()?;
            stream.flush().await.ok()?;
            return stream.read_to_end(&mut Vec::new()).await.ok().map(drop);
        }
        let mut settings = h2::server::Builder::new();
        settings.max_concurrent_streams(if self.setup.reply == Reply::Slow {
            STREAM_LIMIT
        } else {
            100
        });
        let mut connection = settings.handshake::<_, Bytes>(stream).await.ok()?;
        for served in 1.. {
            let (request, sender) = connection.accept().await?.ok()?;
            self.log.requests.lock().unwrap().push((request.uri().authority()?.to_string(), true));
            if self.setup.fault == ConnectionFault::SecondFreezes && (self.number, served) == (2, 3)
            {
                std::future::pending::<()>().await;
            }
            let reply = self.setup.reply;
            let responding = tokio::spawn(async move {
                let mut body = request.into_body();
                while let Some(Ok(_)) = body.data().await {}
                send_http2_response(reply, sender).await
            });
            if matches!(reply, Reply::ClosedEarly { .. } | Reply::Nothing) {
                // The connection must run until the first part is written.
                let _ = tokio::time::timeout(Duration::from_millis(100), connection.accept()).await;
                drop(connection);
                responding.abort();
                break;
            }
        }
        None
    }
}

/// The status, the headers and the parts of the body.
fn response_parts(reply: Reply) -> (u16, Vec<(String, String)>, Vec<Vec<u8>>) {
    let plain = vec![b'x'; BODY_BYTES];
    let parts = match reply {
        Reply::Status(204 | 304) => Vec::new(),
        Reply::SmallFrames => vec![vec![b'x'; 40]; SMALL_FRAMES],
        Reply::Gzip => {
            let mut encoder =
                flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
            encoder.write_all(&plain).unwrap();
            vec![encoder.finish().unwrap()]
        }
        _ => vec![plain],
    };
    let sent: usize = parts.iter().map(Vec::len).sum();
    let mut headers = match reply {
        Reply::Gzip => vec![("content-encoding".into(), "gzip".into())],
        Reply::ManyHeaders => {
            Vec::from_iter((0..1_000).map(|index| (format!("x-{index}"), "1".into())))
        }
        Reply::LargeHeader => {
            Vec::from_iter((0..8).map(|index| (format!("x-{index}"), "1".repeat(10_000))))
        }
        _ => Vec::new(),
    };
    let length = match reply {
        Reply::ClosedEarly { has_length } | Reply::Reset { has_length, .. } => {
            has_length.then_some(2 * sent)
        }
        Reply::WithoutLength
        | Reply::SmallFrames
        | Reply::UntilClose
        | Reply::UntilAbruptClose
        | Reply::Status(204 | 304) => None,
        _ => Some(sent),
    };
    headers.extend(length.map(|length| ("content-length".into(), length.to_string())));
    (if let Reply::Status(status) = reply { status } else { 200 }, headers, parts)
}

fn http1_response(reply: Reply) -> Vec<u8> {
    if reply == Reply::Nothing {
        return Vec::new();
    }
    let (status, headers, parts) = response_parts(reply);
    let is_chunked = matches!(
        reply,
        Reply::WithoutLength | Reply::SmallFrames | Reply::ClosedEarly { has_length: false }
    );
    let mut out = Vec::from(format!("HTTP/1.1 {status} X\r\n"));
    for (name, value) in headers {
        write!(out, "{name}: {value}\r\n").unwrap();
    }
    if !is_chunked {
        return [out, b"\r\n".into(), parts.concat()].concat();
    }
    out.extend(b"transfer-encoding: chunked\r\n\r\n");
    for part in parts {
        write!(out, "{:x}\r\n{}\r\n", part.len(), String::from_utf8(part).unwrap()).unwrap();
    }
    if !matches!(reply, Reply::ClosedEarly { .. }) {
        out.extend(b"0\r\n\r\n");
    }
    out
}

async fn send_http2_response(reply: Reply, mut sender: SendResponse<Bytes>) -> Option<()> {
    match reply {
        Reply::Nothing => std::future::pending().await,
        Reply::Slow => tokio::time::sleep(SLOW).await,
        Reply::Refused => {
            sender.send_reset(Reason::REFUSED_STREAM);
            return None;
        }
        _ => {}
    }
    let (status, headers, parts) = response_parts(reply);
    let mut head = Response::builder().status(status);
    for (name, value) in headers {
        head = head.header(name, value);
    }
    let mut stream = sender.send_response(head.body(()).unwrap(), false).ok()?;
    for part in parts {
        stream.send_data(part.into(), false).ok()?;
    }
    // A reset discards the frames that are not written yet.
    let written = tokio::time::sleep(Duration::from_millis(50));
    match reply {
        Reply::ClosedEarly { .. } => std::future::pending().await,
        Reply::Reset { reason, .. } => {
            written.await;
            stream.send_reset(reason);
        }
        Reply::WithoutLength => {
            let trailers = [("x-sum".parse().unwrap(), "1".parse().unwrap())];
            stream
                .send_trailers(hyper::HeaderMap::from_iter::<[(hyper::header::HeaderName, _); 1]>(
                    trailers,
                ))
                .ok()?;
        }
        _ => stream.send_data(Bytes::new(), true).ok()?,
    }
    Some(())
}
