//! Compares the connection with hyper's, which gets the same bytes in the same parts, and with curl
//! where hyper is stricter than curl and Chromium.

use std::collections::VecDeque;
use std::io::{BufRead as _, BufReader, Write as _};
use std::process::Command;
use std::task::Waker;

use bytes::Bytes;
use futures_util::FutureExt as _;
use futures_util::future::join;
use http_body_util::{BodyExt as _, Empty};
use hyper_util::rt::TokioIo;
use proptest::prelude::*;
use proptest::sample::select;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};

use super::*;

/// Responds once it has been written to. Each read gets one part.
struct ScriptedSocket {
    parts: VecDeque<Vec<u8>>,
    closes: bool,
    has_request: bool,
}

impl ScriptedSocket {
    fn new(parts: &[&[u8]], closes: bool) -> ScriptedSocket {
        let parts = parts.iter().filter(|part| !part.is_empty()).map(|part| part.to_vec());
        ScriptedSocket { parts: parts.collect(), closes, has_request: false }
    }
}

impl AsyncRead for ScriptedSocket {
    fn poll_read(
        mut self: Pin<&mut Self>,
        _: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        if !self.has_request || self.parts.is_empty() && !self.closes {
            return Poll::Pending;
        }
        let mut part = self.parts.pop_front().unwrap_or_default();
        if part.len() > buffer.remaining() {
            self.parts.push_front(part.split_off(buffer.remaining()));
        }
        buffer.put_slice(&part);
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for ScriptedSocket {
    fn poll_write(
        mut self: Pin<&mut Self>,
        _: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.has_request = true;
        Poll::Ready(Ok(bytes.len()))
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }
}

#[derive(Debug, PartialEq, Eq)]
enum Outcome {
    Waits,
    Fails,
    /// The names of the headers are in lower case, and sorted.
    Ends {
        status: u16,
        headers: Vec<(String, Vec<u8>)>,
        body: Vec<u8>,
        is_reusable: bool,
    },
}

fn sorted<'a>(headers: impl Iterator<Item = (&'a str, &'a [u8])>) -> Vec<(String, Vec<u8>)> {
    let mut headers = Vec::from_iter(headers.map(|(name, it)| (name.to_lowercase(), it.to_vec())));
    // hyper hides a length that a transfer coding overrides. fwit shows captures what was sent.
    if headers.iter().any(|(name, _)| name == "transfer-encoding") {
        headers.retain(|(name, _)| name != "content-length");
    }
    headers.sort_by(|(a, _), (b, _)| a.cmp(b));
    headers
}

async fn exchange<S: SocketStream>(
    connection: &mut Http1Connection<S>,
    method: &str,
    request_body: &[u8],
) -> Result<Outcome, Http1Error> {
    connection.write_request_line(method, ["", "/"]);
    connection.write_body(request_body);
    let inspect = |head: &ResponseHead<'_>| {
        (head.status, sorted(head.headers.iter().map(|it| (it.name, it.value))))
    };
    let ((status, headers), mut body) = (connection.read_head(&inspect).await?, Vec::new());
    while let Some(chunk) = connection.next_chunk().await? {
        body.extend(chunk);
    }
    let is_reusable = connection.is_reusable() && connection.is_still_idle().await;
    Ok(Outcome::Ends { status, headers, body, is_reusable })
}

fn outcome_with_fwit(method: &str, socket: ScriptedSocket) -> Outcome {
    let ended = exchange(&mut Http1Connection::new(socket), method, &[]).now_or_never();
    ended.map_or(Outcome::Waits, |result| result.unwrap_or(Outcome::Fails))
}

fn outcome_with_hyper(method: &str, socket: ScriptedSocket) -> Outcome {
    // The socket is always ready, and each round passes on a part or a chunk.
    let rounds = socket.parts.iter().map(|part| 1 + part.len() / 1_000).sum::<usize>() + 10;
    let mut settings = hyper::client::conn::http1::Builder::new();
    settings.max_buf_size(320 * 1024).max_headers(2_000);
    let handshake = settings.handshake(TokioIo::new(socket));
    let (mut sender, task) = handshake.now_or_never().unwrap().unwrap();
    let request = http::Request::builder().method(method).body(Empty::<Bytes>::new()).unwrap();
    let sent = sender.send_request(request);
    let response = async {
        let (head, body) = sent.await?.into_parts();
        Ok::<_, hyper::Error>((head, body.collect().await?.to_bytes()))
    };

    let (mut task, mut response) = (Box::pin(task.fuse()), Box::pin(response.fuse()));
    let (context, mut ended) = (&mut Context::from_waker(Waker::noop()), None);
    for _ in 0..rounds {
        let _ = task.poll_unpin(context);
        if let Poll::Ready(result) = response.poll_unpin(context) {
            ended = Some(result);
        }
    }
    match ended {
        None => Outcome::Waits,
        Some(Err(_)) => Outcome::Fails,
        Some(Ok((head, body))) => Outcome::Ends {
            status: head.status.into(),
            headers: sorted(head.headers.iter().map(|(name, it)| (name.as_str(), it.as_bytes()))),
            body: body.into(),
            is_reusable: sender.is_ready(),
        },
    }
}

#[track_caller]
fn assert_same(method: &str, parts: &[&[u8]], closes: bool) -> Outcome {
    let outcome = outcome_with_fwit(method, ScriptedSocket::new(parts, closes));
    let shown =
        Vec::from_iter(parts.iter().map(|it| it[..it.len().min(400)].escape_ascii().to_string()));
    let expected = outcome_with_hyper(method, ScriptedSocket::new(parts, closes));
    assert_eq!(outcome, expected, "{method} {shown:?}, closes: {closes}");
    outcome
}

/// A header for the framing, and a body that is right for it or nearly so.
fn framed_body() -> impl Strategy<Value = (&'static str, &'static str)> {
    let lengths = select(
        &[
            "Content-Length: 5\r\n",
            "content-length:0\r\n",
            "CONTENT-LENGTH: 05 \r\n",
            "Content-Length: 4\r\n",
            "Content-Length: 5, 5\r\nContent-Length: 5\r\n",
            "Content-Length: 5\r\nContent-Length: 4\r\n",
            "Content-Length: 5, 6\r\n",
            "Content-Length: +5\r\n",
            "Content-Length: -5\r\n",
            "Content-Length:\r\n",
            "Content-Length: 99999999999999999999\r\n",
            "",
        ][..],
    );
    let encodings = select(
        &[
            "Transfer-Encoding: chunked\r\n",
            "transfer-encoding: gzip, Chunked\r\n",
            "Transfer-Encoding: gzip\r\nTransfer-Encoding: chunked\r\n",
            "Content-Length: 3\r\nTransfer-Encoding: chunked\r\n",
            "Transfer-Encoding: chunked\r\nContent-Length: x\r\n",
            "Transfer-Encoding: chunked, gzip\r\n",
        ][..],
    );
    let chunks = select(
        &[
            "0\r\n\r\n",
            "5\r\nhello\r\n0\r\n\r\n",
            "01\r\n\r\r\nA;name=\"a b\"\r\n0\r\n\r\n56789\r\n000\r\n\r\n",
            "5 \r\nhello\r\n0;last\r\nChecksum: 1\r\nOther: 2\r\n\r\n",
            "5\r\nhello\r\n0\r\n\r\nmore",
            "4\r\nhello\r\n0\r\n\r\n",
            "5\r\nhello\r\n\r\n\r\n",
            "x\r\nhello\r\n0\r\n\r\n",
            "10000000000000000\r\nhello",
        ][..],
    );
    prop_oneof![(lengths, select(&["hello", ""][..])), (encodings, chunks)]
}

fn response() -> impl Strategy<Value = String> {
    let informational =
        select(&["", "", "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 103 \r\nLink: </a>\r\n\r\n"][..]);
    let version = prop_oneof![8 => Just("HTTP/1.1"), 2 => Just("HTTP/1.0"), 1 => Just("HTTP/4")];
    let status = prop_oneof![
        3 => Just("200 OK"),
        2 => select(&["204 No Content", "304 ", "404", "101 Switching", "999 é", "099 X", "20 OK"][..]),
    ];
    let header = select(
        &[
            "",
            "Connection: close\r\n",
            "connection: Upgrade, Keep-Alive\r\n",
            "Connection: keep-alive\r\nConnection: Close\r\n",
            "Set-Cookie: a=1\r\nEmpty:\r\nset-cookie: \t b=é \r\n",
            "Bare: line feed\n",
        ][..],
    );
    (informational, version, status, header, framed_body()).prop_map(
        |(informational, version, status, header, (framing, body))| {
            format!("{informational}{version} {status}\r\n{header}{framing}\r\n{body}")
        },
    )
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(400))]

    #[test]
    fn agrees_with_hyper_wherever_a_response_is_cut(
        response in response(),
        method in select(&["GET", "GET", "GET", "HEAD"][..]),
    ) {
        let bytes = response.as_bytes();
        for cut in 0..=bytes.len() {
            let (first, rest) = bytes.split_at(cut);
            assert_same(method, &[first, rest], false);
            assert_same(method, &[first], true);
        }
        assert_same(method, &Vec::from_iter(bytes.chunks(1)), true);
    }
}

#[test]
fn agrees_with_hyper_on_large_heads_and_bodies() {
    let long_header = |kib: usize| format!("Long: {}\r\n", "x".repeat(kib * 1024));
    let body = String::from_iter((0..200_000).map(|number| format!("{number},")));
    let chunks = body
        .as_bytes()
        .chunks(3_001)
        .map(|it| format!("{:x}\r\n{}\r\n", it.len(), it.escape_ascii()));
    let chunked = format!("Transfer-Encoding: chunked\r\n\r\n{}0\r\n", String::from_iter(chunks));
    for (rest, is_valid) in [
        (long_header(300), true),
        (long_header(700), false),
        ("A: b\r\n".repeat(2_000), true),
        ("A: b\r\n".repeat(2_001), false),
        (format!("Content-Length: {}\r\n\r\n{body}", body.len() + 2), true),
        (chunked, true),
    ] {
        let response = format!("HTTP/1.1 200 OK\r\n{rest}\r\n");
        for size in [1_460, 1 << 20] {
            let parts = Vec::from_iter(response.as_bytes().chunks(size));
            assert_eq!(assert_same("GET", &parts, true) != Outcome::Fails, is_valid);
        }
    }
}

/// The status and the body that curl reads. `None` if it refuses the response, and an error if it
/// is not installed.
fn outcome_with_curl(response: &str) -> io::Result<Option<String>> {
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let curl = Command::new("curl")
        .args(["--disable", "--silent", "--noproxy", "*", "--write-out", " %{http_code}"])
        .arg(format!("http://{}", listener.local_addr().unwrap()))
        .stdout(std::process::Stdio::piped())
        .spawn()?;
    let (mut socket, _) = listener.accept().unwrap();
    BufReader::new(&socket).lines().find(|line| line.as_ref().unwrap().is_empty());
    socket.write_all(response.as_bytes()).unwrap();
    drop(socket);
    let output = curl.wait_with_output().unwrap();
    Ok(output.status.success().then(|| String::from_utf8(output.stdout).unwrap()))
}

/// The outcome, which must not depend on how the response is split.
fn outcome_at_any_cut(response: &str) -> Outcome {
    let outcomes = (0..response.len()).map(|cut| {
        let (first, rest) = response.as_bytes().split_at(cut);
        outcome_with_fwit("GET", ScriptedSocket::new(&[first, rest], false))
    });
    let same = |a, b| {
        assert_eq!(a, b, "{response:?}");
        a
    };
    outcomes.reduce(same).unwrap()
}

/// Chromium 156 and curl 7.88 read all of these. Later versions of curl refuse a few.
#[test]
fn agrees_with_curl_on_malformed_responses() {
    let heads = [
        "HTTP/1.1  200  OK",
        "HTTP/1.1 200\tOK",
        "HTTP/1.1 200OK",
        "HTTP/1.1 200 O\x01K",
        "http/1.1 200 OK",
        "HTTP/2 200",
        "HTTP/1.1 200 OK\r\nFolded: a\r\n b",
        "HTTP/1.1 200 OK\r\nSpace : a",
        "HTTP/1.1 200 OK\r\nTwo words: a\r\né: b\r\n: c",
        "HTTP/1.1 200 OK\r\nControl: a\x01b",
        "HTTP/1.1 200 OK\r\nReturn: a\rb\r",
    ];
    let bodies = [
        "chunked\r\n\r\n2\nhe\n3;a\nllo\n0\n\n",
        "chunked\r\n\r\n5\r\nhello\r\n0\r\nSpace : a\r\n\r\n",
        "chunked, identity\r\n\r\n5\r\nhello\r\n0\r\n\r\n",
    ];
    let responses = Vec::from_iter(
        (heads.iter().map(|head| format!("{head}\r\nContent-Length: 5\r\n\r\nhello")))
            .chain(bodies.map(|body| format!("HTTP/1.1 200 OK\r\nTransfer-Encoding: {body}"))),
    );
    let mut refused_by_curl = 0;
    for response in &responses {
        let Outcome::Ends { status, body, is_reusable: true, .. } = outcome_at_any_cut(response)
        else {
            panic!("{response:?}")
        };
        let read = format!("{} {status}", body.escape_ascii());
        assert_eq!(read, "hello 200", "{response:?}");
        match outcome_with_curl(response) {
            Ok(Some(expected)) => assert_eq!(read, expected, "{response:?}"),
            Ok(None) => refused_by_curl += 1,
            Err(error) => {
                assert!(std::env::var_os("CI").is_none(), "the test needs curl: {error}");
                eprintln!("SKIPPED: a comparison with curl, because it is not installed");
            }
        }
    }
    assert!(refused_by_curl < responses.len() / 2, "{refused_by_curl}");
}

#[test]
fn a_folded_header_has_one_value() {
    let response = "HTTP/1.1 204 \r\nA: 1;\r\n\t 2\r\nB :\r\n 3\r\n\r\n";
    let Outcome::Ends { headers, .. } = outcome_at_any_cut(response) else { panic!() };
    assert_eq!(headers, [("a".into(), b"1; 2".into()), ("b".into(), b"3".into())]);
}

/// curl and Chromium find different bodies in these, or one of them refuses.
#[test]
fn ambiguous_framing_is_refused() {
    for head in [
        "HTTP/1.1 200 OK\r\nContent-Length : 3",
        "HTTP/1.1 200 OK\r\nContent-Length:\r\n 3",
        "HTTP/1.1 200 OK\r\nContent-Length: 3\x01",
        "HTTP/1.1 200 OK\r\nA: b\rContent-Length: 3",
        "HTTP/1.1 200 OK\r\nA : b\r\nContent-Length: 3\r\nContent-Length: 4",
        "HTTP/1.1 200 OK\r\nTransfer-Encoding : chunked",
        "HTTP/1.0 200 OK\r\nTransfer-Encoding: chunked",
    ] {
        let response = format!("{head}\r\n\r\n5\r\nhello\r\n0\r\n\r\n");
        assert_eq!(outcome_at_any_cut(&response), Outcome::Fails, "{head:?}");
    }
}

#[tokio::test]
async fn a_server_may_respond_before_it_has_read_the_request() {
    let upload = vec![b'x'; 100_000];
    for (status, reads_on) in [(200, true), (413, false)] {
        let (client, mut server) = tokio::io::duplex(1_000);
        let mut connection = Http1Connection::new(client);
        let serve = async {
            let response =
                format!("HTTP/1.1 {status} X\r\nContent-Length: 5000\r\n\r\n{:5000}", "");
            server.write_all(response.as_bytes()).await.unwrap();
            if reads_on {
                server
                    .read_exact(&mut vec![0; upload.len() + "POST / HTTP/1.1\r\n\r\n".len()])
                    .await
                    .unwrap();
            }
        };
        let (outcome, ()) = join(exchange(&mut connection, "POST", &upload), serve).await;
        let Outcome::Ends { status: received, is_reusable, .. } = outcome.unwrap() else {
            panic!()
        };
        assert_eq!((received, is_reusable), (status, reads_on));
    }
}

#[tokio::test]
async fn a_busy_task_still_notices_a_closed_connection() {
    let (client, server) = tokio::io::duplex(1_000);
    let mut connection = Http1Connection::new(client);
    assert!(connection.is_still_idle().await);
    drop(server);
    while tokio::task::coop::has_budget_remaining() {
        tokio::task::coop::consume_budget().await;
    }
    assert!(!connection.is_still_idle().await);
}
