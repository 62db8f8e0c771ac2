//! The native client's connections: HTTP/2, keep-alive, `--resolve` and `--proxy`.

pub mod certificates;
mod curl_agreement;
mod proxy;
mod server;

use std::sync::atomic::Ordering;

use fwit_analysis::run::read_run_with_view;
use fwit_analysis::run::view::RunView;
use fwit_quantities::sample::RequestOutcome;
use serde_json::{Value, json};
use tempfile::TempDir;

use self::certificates::{Certificate, NAME};
use self::proxy::{PASSWORD, TestProxy};
use self::server::{
    BODY_BYTES, ConnectionFault, Reply, SLOW, STREAM_LIMIT, ServerSetup, WireServer,
};
use crate::{Printed, run_line};

const SLOW_US: u64 = SLOW.as_micros() as u64;

/// A server with TLS, and a folder for results.
struct Bench {
    server: WireServer,
    folder: TempDir,
}

impl Bench {
    /// The server offers both HTTP versions.
    fn new(reply: Reply, fault: ConnectionFault) -> Bench {
        let setup = ServerSetup { reply, is_http2: true, fault };
        Bench {
            server: WireServer::start(setup, Some(&Certificate::self_signed())),
            folder: TempDir::new().unwrap(),
        }
    }

    fn fwit(&self, line: &str) -> Printed {
        run_line(
            self.folder.path(),
            &line.replace("URL", &format!("https://127.0.0.1:{}/", self.server.port)),
        )
    }

    fn run(&self, flags: &str) -> (Printed, RunView) {
        let printed = self.fwit(&format!("run URL --insecure -o run.json {flags}"));
        let view = read_run_with_view(self.saved("run.json").as_bytes()).unwrap().1;
        (printed, view)
    }

    fn saved(&self, name: &str) -> String {
        std::fs::read_to_string(self.folder.path().join(name)).unwrap()
    }

    fn connections(&self) -> u64 {
        self.server.log.connections.load(Ordering::Relaxed)
    }
}

#[test]
fn the_wait_for_a_free_stream_is_no_latency_with_any_number_of_threads() {
    for threads in [1, 2, 3] {
        let bench = Bench::new(Reply::Slow, ConnectionFault::None);
        let clients = 5 * STREAM_LIMIT;
        let (_, run) = bench
            .run(&format!("-c {clients} -n {} --connections 3 --threads {threads}", 3 * clients));
        let total = &run.total;
        assert_eq!((total.errors(), run.file.traffic.retries), (0, 0));
        assert_eq!(run.file.environment["threads"], threads.to_string());
        // A request that had queued behind another would take twice as long.
        assert!(
            total.cluster.max_us < 2 * SLOW_US && total.response.max_us >= 2 * SLOW_US - 50_000,
            "{threads}: {total:?}"
        );
    }
}

#[test]
fn a_handshake_that_hangs_holds_up_no_request() {
    let bench = Bench::new(Reply::Status(200), ConnectionFault::SecondHandshakeHangs);
    let (printed, run) = bench.run("-c 4 -n 40 --connections 2 --threads 1 --timeout 20s");
    assert_eq!(run.total.successes(), 40, "{printed:?}");
    // Without another connection, it is replaced after one timeout.
    let bench = Bench::new(Reply::Status(200), ConnectionFault::SecondHandshakeHangs);
    let (printed, run) = bench.run("-c 1 -n 5 --connections 1 --threads 1 --timeout 3s");
    assert_eq!(run.total.successes(), 4, "{printed:?}");
}

#[test]
fn a_silent_connection_is_replaced() {
    let bench = Bench::new(Reply::Status(200), ConnectionFault::SecondFreezes);
    let (printed, run) = bench.run("-c 1 -n 10 --connections 1 --threads 1 --timeout 4s");
    assert_eq!((run.total.successes(), bench.connections()), (9, 3), "{printed:?}");
}

#[test]
fn a_refused_request_is_sent_four_times() {
    let bench = Bench::new(Reply::Refused, ConnectionFault::None);
    let (_, run) = bench.run("-c 2 -n 5 --connections 1");
    assert_eq!((run.total.errors(), bench.server.request_count()), (5, 20));
    let bench = Bench::new(Reply::Status(200), ConnectionFault::AcceptsNoStream);
    let (printed, run) = bench.run("-c 5 -n 5 --connections 1");
    assert!(
        run.total.errors() == 5 && run.file.traffic.retries <= 20,
        "{printed:?} {:?}",
        run.file.traffic
    );
}

#[test]
fn without_keepalive_the_latency_includes_a_full_handshake() {
    for version in ["", "--http1.1"] {
        let bench = Bench::new(Reply::Status(200), ConnectionFault::SlowHandshakes);
        let (printed, run) =
            bench.run(&format!("-c 2 -n 6 --connections 2 --disable-keepalive {version}"));
        assert!(
            run.total.cluster.mean_us >= SLOW_US as f64 && printed.text.contains("keep-alive: off"),
            "{printed:?}"
        );
        assert_eq!(
            (bench.connections(), bench.server.log.resumed_handshakes.load(Ordering::Relaxed)),
            (7, 0)
        );

        let bench = Bench::new(Reply::Status(200), ConnectionFault::SlowHandshakes);
        let (printed, run) = bench.run(&format!("-c 2 -n 6 -H 'Connection: close' {version}"));
        let added_us = run.total.response.mean_us - run.total.cluster.mean_us;
        assert!(added_us >= SLOW_US as f64 && bench.connections() == 7, "{printed:?}");
        let connect_ms =
            printed.text.split_once("A new connection took ").unwrap().1.split(' ').next().unwrap();
        assert!(!(3.0..300.0).contains(&connect_ms.parse::<f64>().unwrap()), "{printed:?}");
    }
}

#[test]
fn a_comparison_names_the_settings_but_no_output_has_the_proxys_password() {
    let bench = Bench::new(Reply::Status(200), ConnectionFault::None);
    let proxy = TestProxy::start(&bench.server.runtime, u64::MAX);
    bench.fwit("run URL --insecure -n 50 -c 2 -o a.json");
    let flags = format!("--insecure -n 50 -c 2 --http1.1 --proxy {}", proxy.url());
    let printed = bench.fwit(&format!("run URL {flags} --details --log b.csv -o b.json"));
    let compared = bench.fwit("compare a.json b.json --details");
    for change in [format!("→ http://127.0.0.1:{}", proxy.port), "negotiated → 1.1".into()] {
        assert!(compared.text.contains(&change), "{compared:?}");
    }
    let mistyped = bench.fwit(&format!("run URL --proxy http://me:{PASSWORD}@host:port"));
    assert_eq!(mistyped.code, 1);
    for text in [printed.text, mistyped.text, bench.saved("b.json"), bench.saved("b.csv")] {
        assert!(!text.contains(PASSWORD) && !text.contains("bWU6b3Blbi1zZXNhbWU"), "{text}");
    }
}

#[test]
fn a_failing_proxy_is_no_error_of_the_node_and_no_success() {
    let bench = Bench::new(Reply::Status(200), ConnectionFault::None);
    let proxy = TestProxy::start(&bench.server.runtime, 4);
    let refused = bench.fwit(&format!("run URL --insecure --proxy 127.0.0.1:{}", proxy.port));
    assert!(
        refused.code == 1
            && refused.text.contains("the proxy")
            && refused.text.contains("HTTP 407"),
        "{refused:?}"
    );
    let (printed, run) =
        bench.run(&format!("-c 1 -n 6 --disable-keepalive --strict --proxy {}", proxy.url()));
    assert_eq!(
        (
            run.total.successes(),
            run.total.errors(),
            run.total.outcome_count(RequestOutcome::Aborted)
        ),
        (3, 0, 3)
    );
    assert!(
        printed.code == 4
            && printed.text.contains("only 3 of 6 scheduled requests were sent: the proxy"),
        "{printed:?}"
    );

    let setup =
        ServerSetup { reply: Reply::Status(200), is_http2: false, fault: ConnectionFault::None };
    let plain = WireServer::start(setup, None);
    let line = format!(
        "run http://127.0.0.1:{}/ -n 3 --no-save --proxy 127.0.0.1:{}",
        plain.port, proxy.port
    );
    let printed = bench.fwit(&line);
    assert!(
        printed.code == 4 && printed.text.contains("not as the cluster's errors: the proxy"),
        "{printed:?}"
    );
}

#[test]
fn resolve_checks_the_certificate_for_the_name_and_a_browser_refuses_it() {
    let certificate = Certificate::self_signed();
    let setup =
        ServerSetup { reply: Reply::Status(200), is_http2: true, fault: ConnectionFault::None };
    let bench = Bench {
        server: WireServer::start(setup, Some(&certificate)),
        folder: TempDir::new().unwrap(),
    };
    std::fs::write(bench.folder.path().join("ca.pem"), certificate.to_pem()).unwrap();
    let port = bench.server.port;
    let run = |name: &str, flags: &str| {
        bench.fwit(&format!("run https://{name}:{port}/ --resolve {name}:{port}:127.0.0.1 --ca ca.pem -n 1 --no-save {flags}"))
    };
    let printed = run(NAME, "--resolve typo.test:1:127.0.0.1");
    assert!(
        printed.code == 0 && printed.text.contains("--resolve typo.test:1:127.0.0.1 has no effect"),
        "{printed:?}"
    );
    assert!(run("other.test", "").text.contains("not valid for that name"));
    assert_eq!(run(NAME, "--browsers 1").code, 2);
    assert_eq!(bench.server.request_count(), 1);
}

#[test]
fn received_bytes_are_uncompressed_or_absent() {
    let saved_bytes = |reply, flags: &str| {
        let bench = Bench::new(reply, ConnectionFault::None);
        bench.run(&format!("-n 10 -c 1 {flags}"));
        let run: Value = serde_json::from_str(&bench.saved("run.json")).unwrap();
        run["counts"][0]["bytes"].clone()
    };
    let plain = json!({ "sent": 0, "received": 10 * BODY_BYTES, "transferred": 10 * BODY_BYTES });
    assert_eq!(saved_bytes(Reply::Status(200), ""), plain);
    let unread = saved_bytes(Reply::Gzip, "");
    let transferred = unread["transferred"].as_u64().unwrap();
    assert!(transferred < 1_000);
    assert_eq!(unread, json!({ "sent": 0, "transferred": transferred }));
    let rule = r#"--set 'cluster.custom.answers=[{"status":"200","when":{"contains":"y"},"class":"rejected"}]'"#;
    let read = json!({ "sent": 0, "received": 10 * BODY_BYTES, "transferred": transferred });
    assert_eq!(saved_bytes(Reply::Gzip, rule), read);

    let bench = Bench::new(Reply::Gzip, ConnectionFault::None);
    bench.fwit("experiment URLa URLb --insecure -c 1 --pairs 2 --period 2s -o e.json");
    assert_eq!(bench.fwit("show e.json").code, 0);
}

#[test]
fn a_line_says_that_the_rate_leaves_out_late_responses() {
    let bench = Bench::new(Reply::Status(200), ConnectionFault::SlowHandshakes);
    let (printed, run) = bench.run("-c 3 -z 1s --disable-keepalive");
    // Usually one for each client, but a client may send another before the end's timer fires.
    let late = run.total.successes() - run.total.completed;
    assert!(
        late > 0 && printed.text.contains(&format!("The rate leaves out {late} of ")),
        "{printed:?}"
    );
    assert!(!bench.run("-c 3 -n 9 --disable-keepalive").0.text.contains("The rate leaves out"));
}
