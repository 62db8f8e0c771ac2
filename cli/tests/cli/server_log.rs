//! Compares results with the log of the server, in seeded combinations of loads and misbehavior.
//! `FWIT_SERVER_LOG_CASES=3000` runs more of them.

mod server;

use std::collections::{BTreeSet, HashMap};
use std::process::Command;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use fwit_analysis::run::read_run_with_view;
use fwit_analysis::run::view::RunView;
use fwit_run_file::format::{OutcomeCounts, RunFile};
use fwit_run_file::warning::WarningKind;
use fwit_stats::random::RandomStream;
use tempfile::TempDir;

use self::server::{Behavior, LogEntry, LoggingServer};
use crate::{fwit_command, read_request_log, run_line};

const DEFAULT_CASES: u64 = 100;
/// Most of a case's time is waiting.
const PARALLEL_CASES: usize = 4;
const REDIRECT_STATUSES: [u16; 5] = [301, 302, 303, 307, 308];
const LOCATIONS: [&str; 11] = [
    "/moved",
    "moved",
    "./moved/",
    "../moved?secret=1",
    "../../../moved",
    "?moved=1",
    "/a/../moved/./b#part",
    "ORIGIN/moved?to=/x",
    "ORIGIN?moved",
    "//HOST/moved",
    "/moved/a%20b",
];

#[derive(Debug)]
struct Case {
    behavior: Behavior,
    is_http2: bool,
    is_write: bool,
    load: &'static str,
    connections: Option<u64>,
    threads: u32,
}

fn pick<T: Copy>(random: &mut RandomStream, choices: &[T]) -> T {
    choices[random.uniform_below(choices.len() as u32) as usize]
}

impl Case {
    fn generate(seed: u64) -> Case {
        use Behavior::{
            ClosesAfterWork, ClosesBeforeWork, ClosesIdle, RateLimits, Recycles, Redirects, Resets,
            Responds, SendsLargeBody, Stalls,
        };
        let random = &mut RandomStream::new(seed, "server log", 0);
        let redirects = Redirects(pick(random, &REDIRECT_STATUSES), pick(random, &LOCATIONS));
        let behaviors = [
            Responds,
            Stalls,
            Resets,
            ClosesBeforeWork,
            ClosesAfterWork,
            Recycles,
            ClosesIdle,
            RateLimits,
            redirects,
            redirects,
            SendsLargeBody,
        ];
        let behavior = behaviors[seed as usize % behaviors.len()];
        let loads = [
            "-c 6 -z 1s --set think=20ms",
            "--rate 40 -z 1s",
            "-c 8 -n 60",
            "-c 1 -n 20",
            "--rate 200 -n 50",
        ];
        Case {
            behavior,
            is_http2: random.bernoulli(0.5),
            // A write that crosses a close fails without reaching the log.
            is_write: random.bernoulli(0.5) && behavior != ClosesIdle,
            load: if behavior == ClosesIdle {
                "-c 4 -n 24 --set think=148ms"
            } else {
                pick(random, &loads)
            },
            connections: pick(random, &[None, Some(1), Some(2), Some(3)]),
            threads: pick(random, &[1, 2]),
        }
    }

    fn run(&self, origin: &str) -> (RunFile, RunView, Vec<HashMap<String, String>>) {
        let folder = TempDir::new().unwrap();
        let timeout = if self.behavior == Behavior::Stalls { "3s" } else { "20s" };
        let mut line = format!(
            "run {origin}/load/${{uuid}} {} --threads {} --timeout {timeout} --set warmup=0s --insecure -o run.json --log log.csv",
            self.load, self.threads
        );
        line.extend(self.connections.map(|limit| format!(" --connections {limit}")));
        line.extend(self.is_write.then_some(" --body x"));
        let output =
            fwit_command(folder.path(), &Vec::from_iter(line.split(' '))).output().unwrap();
        let saved = std::fs::read(folder.path().join("run.json"));
        let (file, run) =
            read_run_with_view(&saved.unwrap_or_else(|_| panic!("{self:?}: {output:?}"))).unwrap();
        (file, run, read_request_log(&folder.path().join("log.csv")))
    }

    fn check(&self) {
        let (server, _runtime) = LoggingServer::start(self.behavior, self.is_http2);
        let (file, run, rows) = self.run(&server.origin);
        let log = server.log.lock().unwrap().clone();
        let traffic = &file.traffic;
        let mut total = OutcomeCounts::default();
        file.totals.values().for_each(|counts| total.merge(counts));
        let context = format!("{self:?}\n{total:?}\n{traffic:?}\n{:?}", file.errors);

        // A request that meets a closing connection is sent, but not read.
        let reported = total.issued + traffic.redirects + traffic.retries + traffic.unmeasured;
        let is_closing = matches!(self.behavior, Behavior::Recycles | Behavior::ClosesIdle);
        let unread = if is_closing { traffic.retries } else { 0 };
        assert!(
            (reported - unread..=reported).contains(&(log.len() as u64)),
            "{} in the log: {context}",
            log.len()
        );

        let (moved, others): (Vec<_>, Vec<_>) =
            log.iter().partition(|entry| entry.target.contains("moved"));
        let load =
            Vec::from_iter(others.into_iter().filter(|entry| entry.target.starts_with("/load/")));
        let ids = BTreeSet::from_iter(load.iter().map(|entry| &entry.target));
        assert_eq!(
            (ids.len() as u64, moved.len() as u64),
            (total.issued, traffic.redirects),
            "{context}"
        );
        let with_status = |status| {
            load.iter().chain(&moved).filter(|entry| entry.status == Some(status)).count() as u64
        };
        assert_eq!(
            (total.ok, total.rate_limited),
            (with_status(200), with_status(429)),
            "{context}"
        );
        assert_eq!(total.errors(), total.issued - total.ok, "{context}");
        let rows_with = |column: &str, value: &str| {
            rows.iter().filter(|row| row[column] == value).count() as u64
        };
        assert_eq!(
            [
                rows.len() as u64,
                rows_with("status", "200"),
                rows_with("status", "429"),
                rows_with("outcome", "timeout"),
                rows_with("error", "")
            ],
            [ids.len() as u64, with_status(200), with_status(429), total.timeout, total.ok],
            "{context}"
        );
        let successes = rows.iter().filter(|row| row["outcome"] == "ok");
        let logged_ms: f64 = successes.map(|row| row["latency_ms"].parse::<f64>().unwrap()).sum();
        let reported_ms = run.total.cluster.mean_us * total.ok as f64 / 1e3;
        assert!(
            (logged_ms - reported_ms).abs() <= 0.01 * logged_ms,
            "{logged_ms} ms, {reported_ms} ms: {context}"
        );
        let is_healthy =
            is_closing || matches!(self.behavior, Behavior::Responds | Behavior::SendsLargeBody);
        assert!(
            total.ok > 0 && (!is_healthy || total.errors() == 0) || self.rejects_redirect(),
            "{context}"
        );
        assert_eq!(
            traffic.redirect_chains.iter().map(|chain| chain.count).sum::<u64>(),
            traffic.redirects,
            "{context}"
        );
        assert!(
            traffic.redirect_chains.iter().all(|chain| !chain.target.contains('?')),
            "{context}"
        );
        let is_limited =
            file.health.warnings.iter().any(|warning| warning.kind == WarningKind::ConnectionLimit);
        assert!(!(self.is_http2 && is_limited), "all requests fit into one connection: {context}");
        self.check_retries(&load, &context);

        // Each hop takes at least the server's time.
        let is_successful = |entry: &&&LogEntry| entry.status.is_some_and(|status| status < 400);
        let server_time: Duration =
            load.iter().chain(&moved).filter(is_successful).map(|entry| entry.duration).sum();
        let reported_s = run.total.cluster.mean_us * total.ok as f64 / 1e6;
        assert!(
            total.ok == 0 || reported_s >= 0.99 * server_time.as_secs_f64(),
            "{reported_s} s, {server_time:?}: {context}"
        );

        // With HTTP/1.1, each request without a response ends its connection.
        let ended = if self.is_http2 {
            0
        } else {
            load.iter().filter(|entry| entry.status.is_none()).count() as u64
        };
        let opened = server.connections.load(Ordering::Relaxed);
        // A request that is dropped after an idle time looks like the server's idle timeout.
        let may_shorten_reuse = is_closing
            || load.iter().any(|entry| {
                entry.status.is_none() && entry.idle_time >= Duration::from_millis(50)
            });
        assert!(
            may_shorten_reuse || self.connections.is_none_or(|limit| opened <= limit + ended),
            "{opened} connections: {context}"
        );
    }

    /// A browser would turn this POST into a GET of the same resource, which hides that nothing was written.
    fn rejects_redirect(&self) -> bool {
        self.is_write && matches!(self.behavior, Behavior::Redirects(301, "?moved=1"))
    }

    fn check_retries(&self, load: &[&LogEntry], context: &str) {
        let is_refused = self.is_http2 && self.behavior == Behavior::ClosesBeforeWork;
        for (index, entry) in load.iter().enumerate() {
            let is_sent_again = load[index + 1..].iter().any(|later| later.target == entry.target);
            let is_read_on_reused_connection = !self.is_write && !self.is_http2 && entry.is_reused;
            assert!(
                !is_sent_again
                    || entry.status.is_none() && (is_refused || is_read_on_reused_connection),
                "{entry:?}: {context}"
            );
        }
    }
}

#[test]
fn every_request_in_the_log_is_in_the_result() {
    let count = std::env::var("FWIT_SERVER_LOG_CASES")
        .map_or(DEFAULT_CASES, |count| count.parse().unwrap());
    let next = AtomicU64::new(0);
    let failed = AtomicU64::new(0);
    let check_cases = || {
        let seeds = std::iter::repeat_with(|| next.fetch_add(1, Ordering::Relaxed));
        for seed in seeds.take_while(|seed| *seed < count) {
            let has_failed = std::panic::catch_unwind(|| Case::generate(seed).check()).is_err();
            failed.fetch_add(has_failed.into(), Ordering::Relaxed);
        }
    };
    std::thread::scope(|scope| (0..PARALLEL_CASES).for_each(|_| drop(scope.spawn(check_cases))));
    assert_eq!(failed.into_inner(), 0, "cases of {count} failed");
}

#[test]
fn one_request_log_has_the_warmups_and_all_runs_of_a_sweep() {
    let (server, _runtime) = LoggingServer::start(Behavior::Responds, false);
    let folder = TempDir::new().unwrap();
    let url = format!("{}/load/a", server.origin);
    let before = jiff::Timestamp::now();
    run_line(
        folder.path(),
        &format!(
            "run {url} -z 1s --set warmup=1s --set think=50ms --vary clients=1,2 -o runs --log log.csv"
        ),
    );
    let rows = read_request_log(&folder.path().join("log.csv"));
    assert_eq!(rows.len(), server.log.lock().unwrap().len());
    let times = before..jiff::Timestamp::now();
    assert!(rows.iter().all(|row| times.contains(&row["time"].parse().unwrap())));
    for entry in std::fs::read_dir(folder.path().join("runs")).unwrap() {
        let (file, _) = read_run_with_view(&std::fs::read(entry.unwrap().path()).unwrap()).unwrap();
        for (is_warmup, totals) in [("true", &file.warmup_totals), ("false", &file.totals)] {
            let count = rows
                .iter()
                .filter(|row| row["run"] == file.id && row["warmup"] == is_warmup)
                .count();
            assert_eq!(count as u64, totals.values().map(|counts| counts.issued).sum::<u64>());
        }
    }
    let conflict = run_line(folder.path(), &format!("run {url} --log run.json -o run.json"));
    assert!(conflict.code == 1 && conflict.text.contains("both write run.json"), "{conflict:?}");
}

#[test]
fn redirects_lead_where_curl_goes() {
    for location in LOCATIONS {
        let (server, _runtime) = LoggingServer::start(Behavior::Redirects(302, location), false);
        let url = format!("{}/load/a/b?page=2", server.origin);
        let take_last_target = || {
            let log = std::mem::take(&mut *server.log.lock().unwrap());
            log.into_iter().rfind(|entry| entry.target.contains("moved")).map(|entry| entry.target)
        };
        assert!(
            Command::new("curl")
                .args(["--silent", "--noproxy", "*", "--location", &url])
                .output()
                .unwrap()
                .status
                .success()
        );
        let expected = take_last_target().unwrap();
        let folder = TempDir::new().unwrap();
        let output =
            fwit_command(folder.path(), &["run", &url, "-n", "3", "--no-save"]).output().unwrap();
        assert_eq!(take_last_target().as_ref(), Some(&expected), "{location}");
        let chain =
            format!("Status codes: 302 → {} → 200 × 3.", expected.split('?').next().unwrap());
        assert!(String::from_utf8_lossy(&output.stdout).contains(&chain), "{chain}: {output:?}");
    }
}

#[test]
fn a_rate_that_was_mostly_not_sent_is_no_success() {
    for is_http2 in [false, true] {
        let (server, _runtime) = LoggingServer::start(Behavior::LimitsStreams, is_http2);
        let folder = TempDir::new().unwrap();
        let run = |line: &str| {
            fwit_command(folder.path(), &Vec::from_iter(line.split(' '))).output().unwrap()
        };
        // One request at a time gives fewer than 200 per second.
        let load = "--rate 1000 -z 1s --set warmup=0s --connections 1 --insecure --threshold service.p50<10s";
        let output = run(&format!("run {}/load/a {load} --json -o run.json", server.origin));
        let (file, _) =
            read_run_with_view(&std::fs::read(folder.path().join("run.json")).unwrap()).unwrap();
        assert_eq!(
            file.traffic.scheduled - file.traffic.unsent,
            server.log.lock().unwrap().len() as u64
        );
        let checks = String::from_utf8(output.stdout).unwrap();
        assert_eq!(output.status.code(), Some(4), "{checks}");
        assert!(
            checks.contains(
                "scheduled requests were sent: the others waited because of the connection limit"
            ),
            "{checks}"
        );
        assert!(checks.contains("but a part of the load was never sent"), "{checks}");
    }
}

#[test]
fn comparisons_name_redirects_and_unsent_load() {
    let (server, _runtime) = LoggingServer::start(Behavior::Redirects(302, "/moved"), false);
    let folder = TempDir::new().unwrap();
    let run = |line: &str| {
        let line = line.replace("ORIGIN", &server.origin);
        let output =
            fwit_command(folder.path(), &Vec::from_iter(line.split(' '))).output().unwrap();
        Vec::from_iter(String::from_utf8(output.stdout).unwrap().split_whitespace()).join(" ")
    };
    let sweep =
        run("run ORIGIN/a -z 1s --set warmup=0s --connections 1 --vary rate=1000,2000 -o sweep");
    assert!(sweep.contains("In “rate=1000”, only "), "{sweep}");
    run("run ORIGIN/a -n 30 -o a.json");
    run("run ORIGIN/load/b -n 30 -o b.json");
    let comparison = run("compare a.json b.json");
    assert!(comparison.contains("was redirected: 302 → /moved → 200 × 30."), "{comparison}");
    let experiment = run("experiment ORIGIN/a ORIGIN/load/b -c 1 --pairs 2 --period 2 --no-save");
    assert!(experiment.contains("was redirected: 302 → /moved → 200 × "), "{experiment}");
}
