//! An HTTP proxy that needs a password, and connects every name to 127.0.0.1.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader, copy_bidirectional};
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::Runtime;

pub const PASSWORD: &str = "open-sesame";
/// `me:open-sesame`
const AUTHORIZATION: &str = "Basic bWU6b3Blbi1zZXNhbWU=";

pub struct TestProxy {
    pub port: u16,
    /// The connections that it has passed on.
    pub passed: Arc<AtomicU64>,
}

impl TestProxy {
    /// It refuses all connections after `limit`.
    pub fn start(runtime: &Runtime, limit: u64) -> TestProxy {
        let listener = runtime.block_on(TcpListener::bind("127.0.0.1:0")).unwrap();
        let proxy =
            TestProxy { port: listener.local_addr().unwrap().port(), passed: Arc::default() };
        let passed = proxy.passed.clone();
        runtime.spawn(async move {
            while let Ok((socket, _)) = listener.accept().await {
                tokio::spawn(serve(socket, passed.clone(), limit));
            }
        });
        proxy
    }

    pub fn url(&self) -> String {
        format!("http://me:{PASSWORD}@127.0.0.1:{}", self.port)
    }
}

async fn serve(socket: TcpStream, passed: Arc<AtomicU64>, limit: u64) -> Option<()> {
    let mut client = BufReader::new(socket);
    let mut head = String::new();
    while !head.ends_with("\r\n\r\n") {
        client.read_line(&mut head).await.ok().filter(|length| *length > 0)?;
    }
    let refusal = match () {
        () if !head.contains(AUTHORIZATION) => Some("407 Who\r\n"),
        () if passed.load(Ordering::Relaxed) >= limit => {
            Some("503 Full\r\nproxy-status: p; error=connection_limit_reached\r\n")
        }
        () => None,
    };
    if let Some(refusal) = refusal {
        let response = format!("HTTP/1.1 {refusal}connection: close\r\ncontent-length: 0\r\n\r\n");
        return client.write_all(response.as_bytes()).await.ok();
    }
    passed.fetch_add(1, Ordering::Relaxed);
    let (method, rest) = head.split_once(' ')?;
    let target = if method == "CONNECT" { rest } else { rest.strip_prefix("http://")? };
    let port: u16 = target.split([' ', '/']).next()?.rsplit(':').next()?.parse().ok()?;
    let mut node = TcpStream::connect(("127.0.0.1", port)).await.ok()?;
    match method {
        "CONNECT" => client.write_all(b"HTTP/1.1 200 OK\r\n\r\n").await.ok()?,
        _ => node.write_all(head.as_bytes()).await.ok()?,
    }
    copy_bidirectional(&mut client, &mut node).await.ok().map(drop)
}
