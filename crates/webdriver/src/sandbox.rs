//! Starts browsers with Chromium's sandbox wherever it works.
//!
//! Chromium does not start with its sandbox as root, or where user namespaces are forbidden, as in
//! most containers. chromedriver then reports only that the browser has exited, so the only test is
//! whether it starts without the sandbox.

use futures_util::future::join_all;

use crate::requested_browser::RequestedBrowser;
use crate::session::BrowserSession;

const ROOT_WARNING: &str = "Chromium runs without its sandbox, because fwit runs as root.";
const FALLBACK_WARNING: &str =
    "Chromium runs without its sandbox, because it exited when it was started with one.";

/// The attempt to start one browser.
struct BrowserStart {
    session: Result<BrowserSession, String>,
    /// Says why the sandbox was turned off, if it was.
    warning: Option<&'static str>,
}

/// Starts one browser at each server, and warns once if any of them runs without its sandbox.
/// `is_root` describes this process.
pub(crate) async fn start_browsers<'a>(
    servers: impl Iterator<Item = &'a String>,
    requested: &RequestedBrowser,
    is_root: bool,
    warn: &dyn Fn(&str),
) -> Vec<Result<BrowserSession, String>> {
    let starts = join_all(servers.map(|server| start_browser(server, requested, is_root))).await;
    let mut running = starts.iter().filter(|start| start.session.is_ok());
    if let Some(warning) = running.find_map(|start| start.warning) {
        warn(warning);
    }
    starts.into_iter().map(|start| start.session).collect()
}

async fn start_browser(server: &str, requested: &RequestedBrowser, is_root: bool) -> BrowserStart {
    let is_chromium = !requested.firefox;
    // The browser of a remote server does not run as this process's user.
    let runs_as_root = is_root && requested.local;
    if is_chromium && runs_as_root {
        return start_without_sandbox(server, requested, ROOT_WARNING).await;
    }
    match BrowserSession::start_browser(server, requested).await {
        Err(reason) if is_chromium && has_exited_at_start(&reason) => {
            start_without_sandbox(server, requested, FALLBACK_WARNING).await
        }
        session => BrowserStart { session, warning: None },
    }
}

async fn start_without_sandbox(
    server: &str,
    requested: &RequestedBrowser,
    warning: &'static str,
) -> BrowserStart {
    let unsandboxed = RequestedBrowser { sandbox: false, ..requested.clone() };
    let session = BrowserSession::start_browser(server, &unsandboxed).await;
    BrowserStart { session, warning: Some(warning) }
}

/// Whether chromedriver says that the browser exited during its start. WebDriver has no error code
/// for that, so only the message tells.
fn has_exited_at_start(message: &str) -> bool {
    const PHRASES: [&str; 5] =
        ["instance exited", "failed to start", "DevToolsActivePort", "sandbox", "already in use"];
    PHRASES.iter().any(|phrase| message.contains(phrase))
}

#[cfg(test)]
mod tests {
    use std::cell::RefCell;
    use std::io::{BufRead as _, BufReader, Read as _, Write as _};
    use std::net::{TcpListener, TcpStream};
    use std::sync::mpsc;

    use serde_json::{Value, json};

    use super::*;

    fn read_request_body(stream: &TcpStream) -> String {
        let mut reader = BufReader::new(stream);
        let lines = reader.by_ref().lines().map(Result::unwrap);
        let head: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
        let length = head.iter().find_map(|line| line.strip_prefix("content-length: "));
        let mut body = String::new();
        reader.take(length.map_or(0, |n| n.parse().unwrap())).read_to_string(&mut body).unwrap();
        body
    }

    fn respond(mut stream: &TcpStream, status: u16, value: &Value) {
        let headers = "content-type: application/json\r\nconnection: close";
        // The client may be gone, if this is the end of a session.
        let _ = write!(stream, "HTTP/1.1 {status} X\r\n{headers}\r\n\r\n{{\"value\":{value}}}");
    }

    /// A WebDriver server that fails sandboxed sessions with `error`, if there is one. Reports for
    /// each new session whether it has a sandbox.
    fn start_mock_driver(error: Option<&'static str>) -> (String, mpsc::Receiver<bool>) {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}/", listener.local_addr().unwrap());
        let (sender, sessions) = mpsc::channel();
        std::thread::spawn(move || {
            for stream in listener.incoming().map(Result::unwrap) {
                let body = read_request_body(&stream);
                let is_new_session = body.contains("browserName");
                if !is_new_session {
                    respond(&stream, 200, &Value::Null);
                    continue;
                }
                let has_sandbox = !body.contains("--no-sandbox");
                sender.send(has_sandbox).unwrap();
                match error.filter(|_| has_sandbox) {
                    Some(message) => {
                        let code = "session not created";
                        let value = json!({ "error": code, "message": message, "stacktrace": "" });
                        respond(&stream, 500, &value);
                    }
                    None => respond(&stream, 200, &json!({ "sessionId": "1", "capabilities": {} })),
                }
            }
        });
        (url, sessions)
    }

    #[tokio::test]
    async fn sandbox_is_disabled_only_for_root_or_after_the_browser_exits() {
        let exited = Some("session not created: Chrome instance exited.");
        for (is_root, local, error, sandboxes, starts, warning) in [
            (false, true, None, &[true][..], true, None),
            (true, false, None, &[true], true, None),
            (true, true, exited, &[false], true, Some(ROOT_WARNING)),
            (false, true, exited, &[true, false], true, Some(FALLBACK_WARNING)),
            (false, true, Some("only supports Chrome version 99"), &[true], false, None),
        ] {
            let (url, sessions) = start_mock_driver(error);
            let requested = RequestedBrowser { firefox: false, binary: None, local, sandbox: true };
            let shown = RefCell::new(None);
            let warn = |text: &str| drop(shown.replace(Some(text.to_owned())));
            let started = start_browsers([&url].into_iter(), &requested, is_root, &warn).await;
            assert_eq!(started[0].is_ok(), starts, "{started:?}");
            assert_eq!(sessions.try_iter().collect::<Vec<_>>(), sandboxes);
            assert_eq!(shown.take().as_deref(), warning);
        }
    }
}
