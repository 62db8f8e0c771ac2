//! Starts browsers, and decides when Chromium runs without its sandbox.
//!
//! Chromium does not start with its sandbox as root, or where user namespaces are forbidden, as in
//! most containers. chromedriver then reports only that the browser has exited, so the only test is
//! whether it starts without the sandbox.

use futures_util::future::join_all;

use crate::session::{BrowserSession, RequestedBrowser};

const ROOT_WARNING: &str = "Chromium runs without its sandbox, because fwit runs as root.";
const FALLBACK_WARNING: &str =
    "Chromium runs without its sandbox, because it exited when it was started with one.";

/// Parts of the messages with which chromedriver reports that the browser exited during its start.
const EXITED_AT_START: [&str; 5] =
    ["instance exited", "failed to start", "DevToolsActivePort", "sandbox", "already in use"];

/// Starts one browser at each server. `is_root` describes this process.
pub(crate) async fn start_browsers<'a>(
    servers: impl Iterator<Item = &'a String>,
    requested: &RequestedBrowser,
    is_root: bool,
    warn: &dyn Fn(&str),
) -> Vec<Result<BrowserSession, String>> {
    let is_local_root = is_root && requested.local && !requested.firefox;
    let unsandboxed = RequestedBrowser { sandbox: false, ..requested.clone() };
    let start = async |server: &String| {
        if is_local_root {
            return (BrowserSession::start_browser(server, &unsandboxed).await, Some(ROOT_WARNING));
        }
        match BrowserSession::start_browser(server, requested).await {
            Err(reason)
                if !requested.firefox
                    && EXITED_AT_START.iter().any(|part| reason.contains(part)) =>
            {
                (BrowserSession::start_browser(server, &unsandboxed).await, Some(FALLBACK_WARNING))
            }
            started => (started, None),
        }
    };
    let started = join_all(servers.map(start)).await;
    let mut successes = started.iter().filter(|(session, _)| session.is_ok());
    if let Some(warning) = successes.find_map(|(_, warning)| *warning) {
        warn(warning);
    }
    started.into_iter().map(|(session, _)| session).collect()
}

#[cfg(test)]
mod tests {
    use std::cell::RefCell;
    use std::io::{BufRead as _, BufReader, Read as _, Write as _};
    use std::net::TcpListener;
    use std::sync::mpsc;

    use super::*;

    /// A WebDriver server that fails sandboxed sessions with `error`, unless it is empty. Reports
    /// for each new session whether it has a sandbox.
    fn start_mock_driver(error: &'static str) -> (String, mpsc::Receiver<bool>) {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}/", listener.local_addr().unwrap());
        let (sender, sessions) = mpsc::channel();
        std::thread::spawn(move || {
            for stream in listener.incoming() {
                let mut reader = BufReader::new(stream.unwrap());
                let lines = reader.by_ref().lines().map(Result::unwrap);
                let head: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
                let length = head.iter().find_map(|line| line.strip_prefix("content-length: "));
                let mut body = String::new();
                reader
                    .by_ref()
                    .take(length.map_or(0, |n| n.parse().unwrap()))
                    .read_to_string(&mut body)
                    .unwrap();
                let is_new = body.contains("browserName");
                let has_sandbox = !body.contains("--no-sandbox");
                let (status, value) = match is_new {
                    true if has_sandbox && !error.is_empty() => (
                        500,
                        format!(
                            r#"{{"error":"session not created","message":"{error}","stacktrace":""}}"#
                        ),
                    ),
                    true => (200, r#"{"sessionId":"1","capabilities":{}}"#.to_owned()),
                    false => (200, "null".to_owned()),
                };
                if is_new {
                    sender.send(has_sandbox).unwrap();
                }
                let _ = write!(
                    reader.get_mut(),
                    "HTTP/1.1 {status} X\r\ncontent-type: application/json\r\nconnection: close\r\n\r\n{{\"value\":{value}}}"
                );
            }
        });
        (url, sessions)
    }

    #[tokio::test]
    async fn sandbox_is_disabled_only_for_root_or_after_the_browser_exits() {
        let exited = "session not created: Chrome instance exited.";
        for (is_root, local, error, sandboxes, starts, warning) in [
            (false, true, "", &[true][..], true, None),
            (true, false, "", &[true], true, None),
            (true, true, exited, &[false], true, Some(ROOT_WARNING)),
            (false, true, exited, &[true, false], true, Some(FALLBACK_WARNING)),
            (false, true, "only supports Chrome version 99", &[true], false, None),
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
