//! A server that writes any bytes, for responses that an HTTP library would not send.

use std::io::{self, BufRead as _, BufReader, Write as _};
use std::net::TcpListener;
use std::thread;

pub const COMPLETE: &str = "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 0\r\n\r\n";
/// It has 5 of the 9 bytes of its body.
pub const UNFINISHED: &str = "HTTP/1.1 200 OK\r\nAccess-Control-Allow-Origin: *\r\nContent-Type: application/json\r\nContent-Length: 9\r\n\r\n12345";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Afterwards {
    Close,
    WaitForClient,
}

/// Responds once on each connection. `respond` gets the request's first line. Returns the URL.
#[allow(clippy::disallowed_methods, reason = "it runs natively")]
pub fn serve_raw(respond: fn(&str) -> (&'static str, Afterwards)) -> io::Result<String> {
    let listener = TcpListener::bind("127.0.0.1:0")?;
    let url = format!("http://{}", listener.local_addr()?);
    thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            thread::spawn(move || -> io::Result<()> {
                let lines = BufReader::new(&stream).lines().map_while(Result::ok);
                let head = Vec::from_iter(lines.take_while(|line| !line.is_empty()));
                let (bytes, afterwards) = respond(head.first().map_or("", String::as_str));
                stream.write_all(bytes.as_bytes())?;
                if afterwards == Afterwards::WaitForClient {
                    io::copy(&mut stream, &mut io::sink())?;
                }
                Ok(())
            });
        }
    });
    Ok(url)
}
