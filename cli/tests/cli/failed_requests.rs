//! What remains known of a request that has failed.

use std::fs;

use fwit_test_support::raw_server::Afterwards::{Close, WaitForClient};
use fwit_test_support::raw_server::{COMPLETE, UNFINISHED, serve_raw};
use tempfile::TempDir;

use crate::{read_request_log, run_line};

#[test]
fn a_failed_request_keeps_its_status_its_bytes_and_its_line() {
    let url = serve_raw(|line| match line {
        "GET /slow HTTP/1.1" => (UNFINISHED, WaitForClient),
        "GET /cut HTTP/1.1" => (UNFINISHED, Close),
        "GET /silent HTTP/1.1" => ("", Close),
        _ => (COMPLETE, Close),
    })
    .unwrap();
    for (threads, line_end) in [(1, "\n"), (3, "\r")] {
        let folder = TempDir::new().unwrap();
        let list = format!("# pages\n{url}/\n\n{url}/slow\n{url}/cut\n{url}/silent\n");
        fs::write(folder.path().join("urls.txt"), list.replace('\n', line_end)).unwrap();
        let printed = run_line(
            folder.path(),
            &format!(
                "run urls.txt -c 1 -n 4 --timeout 3s --threads {threads} --log log.csv --no-save"
            ),
        );
        let log = read_request_log(&folder.path().join("log.csv"));
        let cells = log.iter().map(|row| {
            ["data_file", "data_line", "status", "bytes", "outcome"]
                .map(|name| row[name].as_str())
                .join(",")
        });
        assert_eq!(
            Vec::from_iter(cells),
            ["urls,2,200,0,ok", "urls,4,200,5,timeout", "urls,5,200,5,network", "urls,6,,,network"]
        );
        assert!(log[1]["error"].starts_with("HTTP 200, but the body did not end"), "{log:?}");
        assert!(
            printed.text.contains("200 × 3") && printed.text.contains("line 4)"),
            "{printed:?}"
        );
    }
}

#[test]
fn a_request_that_a_proxy_may_have_passed_on_is_an_error() {
    let proxy = serve_raw(|line| {
        let response = match line {
            _ if line.contains("/squid") => {
                "HTTP/1.1 502 X\r\nX-Squid-Error: ERR_ZERO_SIZE_OBJECT 0\r\n\r\n"
            }
            _ if line.contains("/status") => {
                "HTTP/1.1 504 X\r\nProxy-Status: p; error=connection_terminated\r\n\r\n"
            }
            _ if line.contains("/closed") => "",
            _ => COMPLETE,
        };
        (response, Close)
    })
    .unwrap();
    let folder = TempDir::new().unwrap();
    let list = ["ok", "squid", "status", "closed"].map(|path| format!("{proxy}/{path}"));
    fs::write(folder.path().join("urls.txt"), list.join("\n")).unwrap();
    let printed = run_line(
        folder.path(),
        &format!("run urls.txt -c 1 -n 4 --proxy {proxy} --no-save --threshold 'errors < 1%'"),
    );
    assert!(printed.code == 99 && printed.text.contains("errors < 1%: 75"), "{printed:?}");
}
