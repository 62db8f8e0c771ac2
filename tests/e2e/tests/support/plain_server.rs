//! A simple HTTP/1.1 server for tests, with one thread per connection, and with CORS and timing
//! headers. It is not a cluster.

use std::io::{BufRead, BufReader, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, Mutex};

/// A request, as passed to the handler.
pub struct PlainRequest {
    /// The HTTP method in upper case.
    pub method: String,
    /// Path and query.
    pub path: String,
    /// The body as text.
    pub body: String,
    /// The value of the `Last-Event-ID` header.
    pub last_event_id: Option<String>,
    pub authorization: Option<String>,
}

/// Status line and body of a response.
pub type PlainResponse = (&'static str, String);

/// Open responses to `GET /stream…`. Data written to them is sent to their listeners.
pub type OpenStreams = Arc<Mutex<Vec<TcpStream>>>;

/// Starts a server with this handler, which runs until the tests end. Returns its URL.
pub fn serve(handler: impl Fn(&PlainRequest) -> PlainResponse + Send + Sync + 'static) -> String {
    serve_with_streams(handler, &OpenStreams::default())
}

/// Like [`serve`], with event streams.
pub fn serve_with_streams(
    handler: impl Fn(&PlainRequest) -> PlainResponse + Send + Sync + 'static,
    streams: &OpenStreams,
) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let handler = Arc::new(handler);
    let streams = streams.clone();
    std::thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            let handler = handler.clone();
            let streams = streams.clone();
            // The thread ends when the client disconnects.
            std::thread::spawn(move || handle_connection(stream, &*handler, &streams).ok());
        }
    });
    url
}

fn handle_connection(
    mut stream: TcpStream,
    handler: &impl Fn(&PlainRequest) -> PlainResponse,
    streams: &OpenStreams,
) -> std::io::Result<()> {
    stream.set_nodelay(true)?;
    let mut reader = BufReader::new(stream.try_clone()?);
    while let Some(request) = read_request(&mut reader)? {
        if request.path.starts_with("/stream") {
            let mut list = streams.lock().unwrap();
            write!(
                stream,
                "HTTP/1.1 200 OK\r\nContent-Type: application/x-ndjson\r\nConnection: close\r\n\
                 Access-Control-Allow-Origin: *\r\n\r\n"
            )?;
            list.push(stream);
            return Ok(());
        }
        let (status, body) = handler(&request);
        write!(
            stream,
            "HTTP/1.1 {status}\r\nContent-Length: {}\r\nAccess-Control-Allow-Origin: *\r\n\
             Access-Control-Allow-Methods: PUT, DELETE\r\nAccess-Control-Allow-Headers: \
             Authorization, Content-Type\r\nAccess-Control-Max-Age: 600\r\nTiming-Allow-Origin: *\r\n\r\n{body}",
            body.len()
        )?;
    }
    Ok(())
}

/// Reads a request. Returns `None` if the connection was closed.
pub fn read_request(reader: &mut impl BufRead) -> std::io::Result<Option<PlainRequest>> {
    let mut line = String::new();
    if reader.read_line(&mut line)? == 0 {
        return Ok(None);
    }
    let mut parts = line.split_whitespace().map(ToString::to_string);
    let method = parts.next().unwrap_or_default();
    let path = parts.next().unwrap_or_default();
    let mut length = 0;
    let mut last_event_id = None;
    let mut authorization = None;
    loop {
        let mut header = String::new();
        reader.read_line(&mut header)?;
        if header.trim().is_empty() {
            break;
        }
        match header.split_once(':') {
            Some((name, value)) if name.eq_ignore_ascii_case("content-length") => {
                length = value.trim().parse().unwrap_or_default();
            }
            Some((name, value)) if name.eq_ignore_ascii_case("last-event-id") => {
                last_event_id = Some(value.trim().to_string());
            }
            Some((name, value)) if name.eq_ignore_ascii_case("authorization") => {
                authorization = Some(value.trim().to_string());
            }
            _ => {}
        }
    }
    let mut body = vec![0; length];
    reader.read_exact(&mut body)?;
    let body = String::from_utf8_lossy(&body).into_owned();
    Ok(Some(PlainRequest { method, path, body, last_event_id, authorization }))
}
