//! Sends the same request with the real curl and with fwit, in generated combinations of servers
//! and flags. `FWIT_CURL_CASES=3000` runs more of them.

use std::path::Path;
use std::process::Command;
use std::sync::atomic::{AtomicUsize, Ordering};

use fwit_stats::random::RandomStream;
use h2::Reason;
use tempfile::TempDir;

use super::certificates::{Certificate, NAME};
use super::proxy::TestProxy;
use super::server::{ConnectionFault, Reply, ServerSetup, WireServer};
use crate::{read_request_log, run_line};

const DEFAULT_CASES: usize = 190;
const PARALLEL_CASES: usize = 4;
const REQUESTS: usize = 3;
const REPLIES: [Reply; 19] = [
    Reply::Status(200),
    Reply::Status(204),
    Reply::Status(304),
    Reply::Status(404),
    Reply::Status(500),
    Reply::WithoutLength,
    Reply::Gzip,
    Reply::ManyHeaders,
    Reply::LargeHeader,
    Reply::SmallFrames,
    Reply::UntilClose,
    Reply::UntilAbruptClose,
    Reply::ClosedEarly { has_length: true },
    Reply::ClosedEarly { has_length: false },
    Reply::Reset { has_length: true, reason: Reason::NO_ERROR },
    Reply::Reset { has_length: false, reason: Reason::NO_ERROR },
    Reply::Reset { has_length: true, reason: Reason::CANCEL },
    Reply::Reset { has_length: false, reason: Reason::INTERNAL_ERROR },
    Reply::Nothing,
];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Security {
    Plain,
    Trusted,
    Version1,
}

#[derive(Debug)]
struct Case {
    reply: Reply,
    security: Security,
    /// Whether the request goes over HTTP/2.
    is_http2: bool,
    /// Whether the server offers HTTP/2, and `--http1.1` declines it.
    declines_http2: bool,
    uses_proxy: bool,
    is_write: bool,
    /// They don't change what a request gets.
    own_flags: &'static str,
}

/// The status and the bytes of the body. `None` unless the response is complete.
type Observation = Option<(u16, u64)>;

impl Case {
    fn generate(seed: usize) -> Case {
        let random = &mut RandomStream::new(seed as u64, "curl agreement", 0);
        let reply = REPLIES[seed % REPLIES.len()];
        let security = [Security::Plain, Security::Trusted, Security::Version1]
            [random.uniform_below(3) as usize];
        let is_http2 = match reply {
            Reply::Reset { .. } => true,
            // Only HTTP/1.1 has these. Over HTTP/2, curl refuses such large headers.
            Reply::UntilClose | Reply::UntilAbruptClose | Reply::LargeHeader => false,
            _ => random.bernoulli(0.5),
        };
        let own_flags = [
            "",
            "--disable-keepalive",
            "--connections 1",
            "--threads 2 --connections 2",
            "-H 'Connection: close'",
        ];
        Case {
            reply,
            security,
            is_http2,
            declines_http2: !is_http2 && security != Security::Plain && random.bernoulli(0.5),
            uses_proxy: random.bernoulli(0.4),
            is_write: random.bernoulli(0.3),
            own_flags: own_flags[random.uniform_below(5) as usize],
        }
    }

    /// The URL, and the flags that both programs have.
    fn common_args(&self, server: &WireServer, proxy: &TestProxy) -> String {
        let scheme = if self.security == Security::Plain { "http" } else { "https" };
        let mut args = format!("{scheme}://{NAME}:{}/a", server.port);
        args += &match self.uses_proxy {
            true => format!(" --proxy {}", proxy.url()),
            false => format!(" --resolve {NAME}:{}:127.0.0.1", server.port),
        };
        args.extend(
            (self.is_http2 && self.security == Security::Plain)
                .then_some(" --http2-prior-knowledge"),
        );
        args.extend(self.declines_http2.then_some(" --http1.1"));
        args.extend((self.security == Security::Version1).then_some(" --insecure"));
        args
    }

    fn observe_with_curl(&self, folder: &Path, args: &str) -> Observation {
        let mut curl = Command::new("curl");
        curl.current_dir(folder).args([
            "--disable",
            "--silent",
            "--max-time",
            "60",
            "--output",
            "/dev/null",
        ]);
        curl.args([
            "--noproxy",
            if self.uses_proxy { "" } else { "*" },
            "--write-out",
            "%{http_code} %{size_download}",
        ]);
        curl.args(
            (self.security == Security::Trusted)
                .then_some(["--cacert", "ca.pem"])
                .into_iter()
                .flatten(),
        );
        curl.args((self.is_http2 && self.uses_proxy).then_some("--proxytunnel"));
        curl.args(self.is_write.then_some("-dx"));
        let output = curl.args(args.split(' ')).output().unwrap();
        let text = String::from_utf8(output.stdout).unwrap();
        let (status, bytes) = text.split_once(' ').unwrap();
        output.status.success().then(|| (status.parse().unwrap(), bytes.parse().unwrap()))
    }

    fn observe_with_fwit(&self, folder: &Path, args: &str) -> Vec<Observation> {
        let mut line = format!(
            "run {args} {} -n {REQUESTS} -c 1 --timeout 60s --log log.csv --no-save",
            self.own_flags
        );
        line.extend((self.security == Security::Trusted).then_some(" --ca ca.pem"));
        line.extend(self.is_write.then_some(" --body x"));
        let printed = run_line(folder, &line);
        assert_ne!(printed.code, 1, "{self:?}: {printed:?}");
        let rows = read_request_log(&folder.join("log.csv"));
        Vec::from_iter(rows.iter().map(|row| {
            let is_complete = row["outcome"] != "network";
            is_complete.then(|| (row["status"].parse().unwrap(), row["bytes"].parse().unwrap()))
        }))
    }

    fn check(&self) {
        let folder = TempDir::new().unwrap();
        let certificate = match self.security {
            Security::Plain => None,
            Security::Trusted => Some(Certificate::self_signed()),
            Security::Version1 => Some(Certificate::version_1()),
        };
        if let Some(certificate) = &certificate {
            std::fs::write(folder.path().join("ca.pem"), certificate.to_pem()).unwrap();
        }
        let setup = ServerSetup {
            reply: self.reply,
            is_http2: self.is_http2 || self.declines_http2,
            fault: ConnectionFault::None,
        };
        let server = WireServer::start(setup, certificate.as_ref());
        let proxy = TestProxy::start(&server.runtime, u64::MAX);
        let args = self.common_args(&server, &proxy);
        // Debian 12's curl takes this reset for the end, although RFC 9113, 8.1 needs END_STREAM.
        let is_curl_wrong =
            self.reply == Reply::Reset { has_length: false, reason: Reason::NO_ERROR };
        let of_curl = self.observe_with_curl(folder.path(), &args).filter(|_| !is_curl_wrong);
        let is_broken =
            matches!(self.reply, Reply::ClosedEarly { .. } | Reply::Reset { .. } | Reply::Nothing);
        assert_eq!(of_curl.is_none(), is_broken, "curl: {self:?}");
        let passed_for_curl = proxy.passed.load(Ordering::Relaxed);
        assert_eq!(self.observe_with_fwit(folder.path(), &args), [of_curl; REQUESTS], "{self:?}");

        assert_eq!(
            proxy.passed.load(Ordering::Relaxed) > passed_for_curl,
            self.uses_proxy,
            "{self:?}"
        );
        let expected = (format!("{NAME}:{}", server.port), self.is_http2);
        assert_eq!(*server.log.requests.lock().unwrap(), vec![expected; 1 + REQUESTS], "{self:?}");
        assert!(
            server.log.server_names.lock().unwrap().iter().all(|name| name == NAME),
            "{self:?}"
        );
    }
}

#[test]
fn curl_and_fwit_agree_on_completeness_status_and_bytes() {
    let count =
        std::env::var("FWIT_CURL_CASES").map_or(DEFAULT_CASES, |count| count.parse().unwrap());
    let next = AtomicUsize::new(0);
    let failed = AtomicUsize::new(0);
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
