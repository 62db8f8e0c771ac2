//! An HTTP/1.1 server that keeps items (`PUT` and `GET /items/KEY`), and has one fault.

use std::collections::HashMap;
use std::io::Write as _;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::{Instant, sleep, sleep_until, timeout};

#[derive(Clone, Debug)]
pub enum Fault {
    None,
    /// Closes a connection that was idle for this time, with a reset or without.
    Idle(Duration, bool),
    /// Closes each connection after its answer, and says so.
    Close,
    /// Closes each connection after this many answers, without notice.
    Every(u32),
    /// Reads each request after the first of a connection, and closes the connection unanswered.
    Swallows,
    /// Answers one request in so many; closes the connections of the others.
    Answers(u32),
    /// HTTP/1.0: the end of the connection is the end of the body.
    Http10,
    /// 204 and 304 with the length of a body that does not follow.
    Bodiless,
    /// 103 and 100 before each answer.
    Early,
    /// Always packs bodies, whatever the client accepts, and sends them in chunks of 7 bytes.
    Gzip,
    /// Chunks with extensions, and a trailer.
    Chunks,
    /// Ends the connection before the end of a body, with a length or in chunks.
    Cut(bool),
    /// Bodies of reads never end.
    Endless,
    /// 429 with this `Retry-After`.
    Retry(&'static str),
    Text(&'static str),
    /// 500 with control characters.
    Odd,
    /// Redirects to the same path with a slash, with this status.
    Slash(u16),
    /// Redirects to this origin.
    Away(String),
    /// From this request on, nothing is answered for a time.
    Stall(u32, Duration),
    /// Answers take this long.
    Slow(Duration),
    /// After this many requests, all connections are closed, and new ones are refused.
    Gone(u32),
}

#[derive(Debug, Default)]
pub struct Seen {
    pub connections: AtomicU32,
    /// Connections that this server has closed.
    pub closed: AtomicU32,
    pub requests: AtomicU32,
    pub writes: AtomicU32,
    items: Mutex<HashMap<String, String>>,
    stalls_until: Mutex<Option<Instant>>,
}

impl Seen {
    pub fn value(count: &AtomicU32) -> u32 {
        count.load(Ordering::SeqCst)
    }
}

/// Starts a server on a free port of this machine. Returns its URL.
pub async fn serve(fault: Fault) -> (String, Arc<Seen>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let seen = Arc::new(Seen::default());
    let all = seen.clone();
    tokio::spawn(async move {
        loop {
            let accepted = match fault {
                Fault::Gone(after) if Seen::value(&all.requests) >= after => return,
                Fault::Gone(_) => {
                    match timeout(Duration::from_millis(5), listener.accept()).await {
                        Ok(accepted) => accepted,
                        Err(_) => continue,
                    }
                }
                _ => listener.accept().await,
            };
            let Ok((stream, _)) = accepted else { return };
            all.connections.fetch_add(1, Ordering::SeqCst);
            let (fault, seen) = (fault.clone(), all.clone());
            tokio::spawn(async move {
                talk(stream, &fault, &seen).await;
                seen.closed.fetch_add(1, Ordering::SeqCst);
            });
        }
    });
    (url, seen)
}

struct Asked {
    method: String,
    path: String,
    body: String,
}

/// Answers the requests of a connection, until one of both sides ends it.
async fn talk(mut stream: TcpStream, fault: &Fault, seen: &Seen) {
    let _ = stream.set_nodelay(true);
    let mut rest = Vec::new();
    for number in 1.. {
        let asked = match fault {
            Fault::Idle(most, resets) if number > 1 => {
                match timeout(*most, read(&mut stream, &mut rest)).await {
                    Ok(asked) => asked,
                    Err(_) => {
                        if *resets {
                            stream.set_zero_linger().unwrap();
                        }
                        return;
                    }
                }
            }
            _ => read(&mut stream, &mut rest).await,
        };
        let Some(asked) = asked else { return };
        let count = seen.requests.fetch_add(1, Ordering::SeqCst) + 1;
        seen.writes.fetch_add(u32::from(asked.method == "PUT"), Ordering::SeqCst);
        let open = answer(&mut stream, fault, seen, &asked, (number, count)).await;
        if open != Some(true) {
            return;
        }
    }
}

async fn read(stream: &mut TcpStream, rest: &mut Vec<u8>) -> Option<Asked> {
    loop {
        let text = String::from_utf8_lossy(rest).into_owned();
        if let Some((head, body)) = text.split_once("\r\n\r\n") {
            let mut lines = head.lines();
            let mut first = lines.next()?.split(' ');
            let length = lines.find_map(|line| {
                line.to_ascii_lowercase().strip_prefix("content-length: ")?.parse::<usize>().ok()
            });
            let length = length.unwrap_or_default();
            if body.len() >= length {
                rest.drain(..head.len() + 4 + length);
                let (method, path) = (first.next()?.to_owned(), first.next()?.to_owned());
                return Some(Asked { method, path, body: body[..length].to_owned() });
            }
        }
        if stream.read_buf(rest).await.ok()? == 0 {
            return None;
        }
    }
}

/// Answers a request. Returns whether the connection stays open.
async fn answer(
    stream: &mut TcpStream,
    fault: &Fault,
    seen: &Seen,
    asked: &Asked,
    (number, count): (u32, u32),
) -> Option<bool> {
    let (path, query) = asked.path.split_once('?').unwrap_or((&asked.path, ""));
    let key = path.trim_end_matches('/').rsplit('/').next()?.to_owned();
    let do_it = || {
        let mut items = seen.items.lock().unwrap();
        if asked.method == "PUT" {
            items.insert(key.clone(), asked.body.clone());
            return (200, "{\"done\":true}".to_owned());
        }
        match items.get(&key) {
            Some(value) => (200, format!("{{\"value\":{value:?}}}")),
            None => (404, "{}".to_owned()),
        }
    };
    let with = |(status, body): (u16, String), headers: &str| {
        format!("HTTP/1.1 {status} S\r\nContent-Length: {}\r\n{headers}\r\n{body}", body.len())
    };
    let mut stays = true;
    let text = match fault {
        Fault::None | Fault::Idle(..) => with(do_it(), ""),
        Fault::Close => {
            stays = false;
            with(do_it(), "Connection: close\r\n")
        }
        Fault::Every(most) => {
            stays = number < *most;
            with(do_it(), "")
        }
        Fault::Swallows if number > 1 => return None,
        Fault::Answers(one_in) if !count.is_multiple_of(*one_in) => return None,
        Fault::Gone(after) if count >= *after => return None,
        Fault::Swallows | Fault::Answers(_) | Fault::Gone(_) => with(do_it(), ""),
        Fault::Http10 => {
            stays = false;
            let (status, body) = do_it();
            format!("HTTP/1.0 {status} S\r\n\r\n{body}")
        }
        Fault::Bodiless => {
            let status = if asked.method == "PUT" { 204 } else { 304 };
            format!("HTTP/1.1 {status} S\r\nContent-Length: 1234\r\n\r\n")
        }
        Fault::Early => {
            stream.write_all(b"HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n").await.ok()?;
            stream.write_all(b"HTTP/1.1 100 Continue\r\n\r\n").await.ok()?;
            with(do_it(), "")
        }
        Fault::Gzip => {
            let (status, body) = do_it();
            let mut packed = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
            packed.write_all(body.as_bytes()).unwrap();
            let head = "Content-Encoding: gzip\r\nTransfer-Encoding: chunked\r\n\r\n";
            let mut bytes = format!("HTTP/1.1 {status} S\r\n{head}").into_bytes();
            for piece in packed.finish().unwrap().chunks(7) {
                bytes.extend(format!("{:x}\r\n", piece.len()).into_bytes());
                bytes.extend([piece, b"\r\n"].concat());
            }
            bytes.extend(b"0\r\n\r\n");
            stream.write_all(&bytes).await.ok()?;
            return Some(true);
        }
        Fault::Chunks => {
            let (status, body) = do_it();
            let head = "Transfer-Encoding: chunked\r\nTrailer: X-Sum\r\n\r\n";
            let size = body.len();
            format!("HTTP/1.1 {status} S\r\n{head}{size:x};a=b\r\n{body}\r\n0\r\nX-Sum: 1\r\n\r\n")
        }
        Fault::Cut(chunked) => {
            stays = false;
            let (status, body) = do_it();
            let size = body.len();
            if *chunked {
                format!(
                    "HTTP/1.1 {status} S\r\nTransfer-Encoding: chunked\r\n\r\n{size:x}\r\n{body}\r\n"
                )
            } else {
                format!("HTTP/1.1 {status} S\r\nContent-Length: {}\r\n\r\n{body}", size + 40)
            }
        }
        Fault::Endless if asked.method == "GET" => {
            stream.write_all(b"HTTP/1.1 200 S\r\n\r\n").await.ok()?;
            loop {
                stream.write_all(&[b'x'; 65_536]).await.ok()?;
            }
        }
        Fault::Endless => with(do_it(), ""),
        Fault::Retry(after) => with((429, "{}".into()), &format!("Retry-After: {after}\r\n")),
        Fault::Text(text) => with((200, (*text).to_owned()), ""),
        Fault::Odd => with((500, "\u{1b}[31mdisk | full \u{0} \u{7} ]]> <b>\nsecond".into()), ""),
        Fault::Slash(_) if path.ends_with('/') => with(do_it(), ""),
        Fault::Slash(status) => {
            with((*status, String::new()), &format!("Location: {path}/?{query}\r\n"))
        }
        Fault::Away(to) => with((307, String::new()), &format!("Location: {to}{}\r\n", asked.path)),
        Fault::Stall(from, time) => {
            if count == *from {
                *seen.stalls_until.lock().unwrap() = Some(Instant::now() + *time);
            }
            let until = *seen.stalls_until.lock().unwrap();
            if let Some(until) = until {
                sleep_until(until).await;
            }
            with(do_it(), "")
        }
        Fault::Slow(time) => {
            sleep(*time).await;
            with(do_it(), "")
        }
    };
    stream.write_all(text.as_bytes()).await.ok()?;
    Some(stays)
}
