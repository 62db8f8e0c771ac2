//! An HTTP/1.1 server that stores items (`PUT` and `GET /items/KEY`), and has one configurable
//! fault.

use std::collections::HashMap;
use std::io::Write as _;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::{Instant, sleep, sleep_until, timeout};

#[derive(Clone, Debug)]
pub enum ServerFault {
    None,
    /// Closes a connection that was idle for this time; with a TCP reset if the flag is set.
    CloseWhenIdle(Duration, bool),
    /// Closes each connection after its response, with `Connection: close`.
    ConnectionClose,
    /// Closes each connection after this many responses, without notice.
    CloseAfterResponses(u32),
    /// Reads the second request of a connection, and closes the connection without responding.
    DropSecondRequest,
    /// Responds to one in this many requests, and closes the connections of the others.
    RespondToOneIn(u32),
    /// HTTP/1.0: the end of the connection is the end of the body.
    Http10,
    /// 204 and 304 with the length of a body that does not follow.
    Bodiless,
    /// 103 and 100 before each response.
    InformationalResponses,
    /// Always compresses bodies, whatever the client accepts, and sends them in chunks of 7 bytes.
    Gzip,
    /// Chunks with extensions, and a trailer.
    ChunkedWithTrailer,
    /// Closes the connection before the end of a body, which is chunked if the flag is set.
    TruncatedBody(bool),
    /// Bodies of reads never end.
    EndlessBody,
    /// 429 with this `Retry-After`.
    RetryAfter(&'static str),
    FixedBody(&'static str),
    /// 500 with control characters.
    ControlCharacters,
    /// Redirects to the same path with a slash, with this status.
    RedirectToTrailingSlash(u16),
    /// Redirects to this origin.
    RedirectToOrigin(String),
    /// From this request on, no response is sent for this time.
    Stall(u32, Duration),
    /// Each response takes this long.
    Slow(Duration),
    /// After this many requests, all connections are closed, and new ones are refused.
    ShutDownAfter(u32),
}

#[derive(Debug, Default)]
pub struct FaultyServerState {
    pub connections: AtomicU32,
    /// Connections that this server has closed.
    pub closed: AtomicU32,
    pub requests: AtomicU32,
    pub writes: AtomicU32,
    items: Mutex<HashMap<String, String>>,
    stalls_until: Mutex<Option<Instant>>,
}

impl FaultyServerState {
    pub fn read_counter(count: &AtomicU32) -> u32 {
        count.load(Ordering::SeqCst)
    }
}

/// Starts a server on a free port of this machine. Returns its URL.
pub async fn start_faulty_server(fault: ServerFault) -> (String, Arc<FaultyServerState>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let state = Arc::new(FaultyServerState::default());
    let server_state = state.clone();
    tokio::spawn(async move {
        loop {
            let accepted = match fault {
                ServerFault::ShutDownAfter(after)
                    if FaultyServerState::read_counter(&server_state.requests) >= after =>
                {
                    return;
                }
                ServerFault::ShutDownAfter(_) => {
                    match timeout(Duration::from_millis(5), listener.accept()).await {
                        Ok(accepted) => accepted,
                        Err(_) => continue,
                    }
                }
                _ => listener.accept().await,
            };
            let Ok((stream, _)) = accepted else { return };
            server_state.connections.fetch_add(1, Ordering::SeqCst);
            let fault = fault.clone();
            let state = server_state.clone();
            tokio::spawn(async move {
                handle_connection(stream, &fault, &state).await;
                state.closed.fetch_add(1, Ordering::SeqCst);
            });
        }
    });
    (url, state)
}

struct ParsedRequest {
    method: String,
    path: String,
    body: String,
}

/// Responds to the requests of a connection until either side closes it.
async fn handle_connection(mut stream: TcpStream, fault: &ServerFault, state: &FaultyServerState) {
    let _ = stream.set_nodelay(true);
    let mut buffer = Vec::new();
    for number in 1.. {
        let request = match fault {
            ServerFault::CloseWhenIdle(idle_timeout, resets) if number > 1 => {
                match timeout(*idle_timeout, read_request(&mut stream, &mut buffer)).await {
                    Ok(request) => request,
                    Err(_) => {
                        if *resets {
                            stream.set_zero_linger().unwrap();
                        }
                        return;
                    }
                }
            }
            _ => read_request(&mut stream, &mut buffer).await,
        };
        let Some(request) = request else { return };
        let count = state.requests.fetch_add(1, Ordering::SeqCst) + 1;
        state.writes.fetch_add(u32::from(request.method == "PUT"), Ordering::SeqCst);
        let open = write_response(&mut stream, fault, state, &request, (number, count)).await;
        if open != Some(true) {
            return;
        }
    }
}

async fn read_request(stream: &mut TcpStream, buffer: &mut Vec<u8>) -> Option<ParsedRequest> {
    loop {
        let text = String::from_utf8_lossy(buffer).into_owned();
        if let Some((head, body)) = text.split_once("\r\n\r\n") {
            let mut lines = head.lines();
            let mut first = lines.next()?.split(' ');
            let length = lines.find_map(|line| {
                line.to_ascii_lowercase().strip_prefix("content-length: ")?.parse::<usize>().ok()
            });
            let length = length.unwrap_or_default();
            if body.len() >= length {
                buffer.drain(..head.len() + 4 + length);
                let method = first.next()?.to_owned();
                let path = first.next()?.to_owned();
                return Some(ParsedRequest { method, path, body: body[..length].to_owned() });
            }
        }
        if stream.read_buf(buffer).await.ok()? == 0 {
            return None;
        }
    }
}

/// Responds to a request. Returns whether the connection stays open.
async fn write_response(
    stream: &mut TcpStream,
    fault: &ServerFault,
    state: &FaultyServerState,
    request: &ParsedRequest,
    (number_on_connection, number_overall): (u32, u32),
) -> Option<bool> {
    let (path, query) = request.path.split_once('?').unwrap_or((&request.path, ""));
    let key = path.trim_end_matches('/').rsplit('/').next()?.to_owned();
    let execute = || {
        let mut items = state.items.lock().unwrap();
        if request.method == "PUT" {
            items.insert(key.clone(), request.body.clone());
            return (200, "{\"done\":true}".to_owned());
        }
        match items.get(&key) {
            Some(value) => (200, format!("{{\"value\":{value:?}}}")),
            None => (404, "{}".to_owned()),
        }
    };
    let format_response = |(status, body): (u16, String), headers: &str| {
        format!("HTTP/1.1 {status} S\r\nContent-Length: {}\r\n{headers}\r\n{body}", body.len())
    };
    let mut keep_alive = true;
    let text = match fault {
        ServerFault::None | ServerFault::CloseWhenIdle(..) => format_response(execute(), ""),
        ServerFault::ConnectionClose => {
            keep_alive = false;
            format_response(execute(), "Connection: close\r\n")
        }
        ServerFault::CloseAfterResponses(max_responses) => {
            keep_alive = number_on_connection < *max_responses;
            format_response(execute(), "")
        }
        ServerFault::DropSecondRequest if number_on_connection > 1 => return None,
        ServerFault::RespondToOneIn(one_in) if !number_overall.is_multiple_of(*one_in) => {
            return None;
        }
        ServerFault::ShutDownAfter(after) if number_overall >= *after => return None,
        ServerFault::DropSecondRequest
        | ServerFault::RespondToOneIn(_)
        | ServerFault::ShutDownAfter(_) => format_response(execute(), ""),
        ServerFault::Http10 => {
            keep_alive = false;
            let (status, body) = execute();
            format!("HTTP/1.0 {status} S\r\n\r\n{body}")
        }
        ServerFault::Bodiless => {
            let status = if request.method == "PUT" { 204 } else { 304 };
            format!("HTTP/1.1 {status} S\r\nContent-Length: 1234\r\n\r\n")
        }
        ServerFault::InformationalResponses => {
            stream.write_all(b"HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n").await.ok()?;
            stream.write_all(b"HTTP/1.1 100 Continue\r\n\r\n").await.ok()?;
            format_response(execute(), "")
        }
        ServerFault::Gzip => {
            let (status, body) = execute();
            let mut encoder =
                flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
            encoder.write_all(body.as_bytes()).unwrap();
            let head = "Content-Encoding: gzip\r\nTransfer-Encoding: chunked\r\n\r\n";
            let mut bytes = format!("HTTP/1.1 {status} S\r\n{head}").into_bytes();
            for piece in encoder.finish().unwrap().chunks(7) {
                bytes.extend(format!("{:x}\r\n", piece.len()).into_bytes());
                bytes.extend([piece, b"\r\n"].concat());
            }
            bytes.extend(b"0\r\n\r\n");
            stream.write_all(&bytes).await.ok()?;
            return Some(true);
        }
        ServerFault::ChunkedWithTrailer => {
            let (status, body) = execute();
            let head = "Transfer-Encoding: chunked\r\nTrailer: X-Sum\r\n\r\n";
            let size = body.len();
            format!("HTTP/1.1 {status} S\r\n{head}{size:x};a=b\r\n{body}\r\n0\r\nX-Sum: 1\r\n\r\n")
        }
        ServerFault::TruncatedBody(chunked) => {
            keep_alive = false;
            let (status, body) = execute();
            let size = body.len();
            if *chunked {
                format!(
                    "HTTP/1.1 {status} S\r\nTransfer-Encoding: chunked\r\n\r\n{size:x}\r\n{body}\r\n"
                )
            } else {
                format!("HTTP/1.1 {status} S\r\nContent-Length: {}\r\n\r\n{body}", size + 40)
            }
        }
        ServerFault::EndlessBody if request.method == "GET" => {
            stream.write_all(b"HTTP/1.1 200 S\r\n\r\n").await.ok()?;
            loop {
                stream.write_all(&[b'x'; 65_536]).await.ok()?;
            }
        }
        ServerFault::EndlessBody => format_response(execute(), ""),
        ServerFault::RetryAfter(after) => {
            format_response((429, "{}".into()), &format!("Retry-After: {after}\r\n"))
        }
        ServerFault::FixedBody(text) => format_response((200, (*text).to_owned()), ""),
        ServerFault::ControlCharacters => {
            format_response((500, "\u{1b}[31mdisk | full \u{0} \u{7} ]]> <b>\nsecond".into()), "")
        }
        ServerFault::RedirectToTrailingSlash(_) if path.ends_with('/') => {
            format_response(execute(), "")
        }
        ServerFault::RedirectToTrailingSlash(status) => {
            format_response((*status, String::new()), &format!("Location: {path}/?{query}\r\n"))
        }
        ServerFault::RedirectToOrigin(to) => {
            format_response((307, String::new()), &format!("Location: {to}{}\r\n", request.path))
        }
        ServerFault::Stall(from, time) => {
            if number_overall == *from {
                *state.stalls_until.lock().unwrap() = Some(Instant::now() + *time);
            }
            let until = *state.stalls_until.lock().unwrap();
            if let Some(until) = until {
                sleep_until(until).await;
            }
            format_response(execute(), "")
        }
        ServerFault::Slow(time) => {
            sleep(*time).await;
            format_response(execute(), "")
        }
    };
    stream.write_all(text.as_bytes()).await.ok()?;
    Some(keep_alive)
}
