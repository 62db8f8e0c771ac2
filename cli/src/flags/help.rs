//! Help for the command line: the short help of `-h`, examples, and hints after a mistake.

use std::collections::BTreeSet;

use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{Arg, Command};

use crate::targets::{COMPARE_URLS_HINT, is_url};

/// A command with more flags has a short help.
const MAX_FLAGS_IN_SHORT_HELP: usize = 12;

/// For each command, the flags of its short help.
const EVERYDAY_FLAGS: [(&str, &[&str]); 9] = [
    (
        "run",
        &[
            "clients",
            "duration",
            "requests",
            "rate",
            "timeout",
            "method",
            "header",
            "body",
            "protocol",
            "threshold",
            "vary",
            "repeat",
            "output",
            "details",
            "json",
            "insecure",
        ],
    ),
    (
        "plan",
        &[
            "yaml",
            "clients",
            "duration",
            "requests",
            "rate",
            "timeout",
            "method",
            "header",
            "body",
            "protocol",
            "threshold",
            "set",
        ],
    ),
    (
        "capacity",
        &[
            "limit", "at-most", "time", "timeout", "method", "header", "body", "protocol",
            "output", "details", "json", "insecure",
        ],
    ),
    (
        "experiment",
        &[
            "pairs",
            "period",
            "clients",
            "rate",
            "method",
            "header",
            "body",
            "protocol",
            "output",
            "details",
            "json",
            "fail-if-worse",
        ],
    ),
    (
        "ab",
        &[
            "pairs",
            "period",
            "a",
            "b",
            "git",
            "build",
            "run",
            "a-nodes",
            "b-nodes",
            "load",
            "output",
            "json",
            "fail-if-worse",
        ],
    ),
    ("bisect", &["good", "bad", "build", "run", "load", "period", "json"]),
    ("demo", &["port", "nodes", "no-open", "busy-leader", "distant-leader", "native"]),
    ("serve", &["port", "address", "native", "output"]),
    ("gateway", &["node", "protocol", "port", "key-env", "ca", "insecure"]),
];

/// Flags that a command shares with `run`, but refuses or skips.
const UNUSED_FLAGS: [(&str, &[&str]); 2] = [
    ("capacity", &["duration", "requests", "stage", "threshold"]),
    ("experiment", &["duration", "requests", "stage"]),
];

/// `list` has the form of [`EVERYDAY_FLAGS`].
fn is_listed(list: &[(&str, &[&str])], command: &str, flag: &Arg) -> bool {
    let mut names = list
        .iter()
        .filter(|(name, _)| *name == command)
        .flat_map(|(_, flags)| flags.iter().copied());
    names.any(|name| flag.get_long() == Some(name))
}

/// `-h` gets the everyday flags with their first sentences, and `--help` has all.
pub(super) fn with_short_help(command: Command) -> Command {
    let name = command.get_name().to_string();
    let is_short = command.get_arguments().count() > MAX_FLAGS_IN_SHORT_HELP
        && EVERYDAY_FLAGS.iter().any(|(known, _)| *known == name);
    command.mut_args(|flag| {
        if is_listed(&UNUSED_FLAGS, &name, &flag) {
            return flag.hide(true);
        }
        let Some(help) = flag.get_help().map(ToString::to_string).filter(|_| is_short) else {
            return flag;
        };
        let is_hidden = !flag.is_positional() && !is_listed(&EVERYDAY_FLAGS, &name, &flag);
        let first = help.split(". ").next().and_then(|sentence| sentence.split(" [default").next());
        flag.help(first.unwrap_or_default().to_string())
            .long_help(help.clone())
            .hide_short_help(is_hidden)
    })
}

/// Flags of oha, hey, wrk, ab, k6, vegeta, hyperfine and curl, and what to write instead.
pub(super) const HINTS: &[(&[&str], &str)] = &[
    (&["-d"], "write --duration 10s for a duration, or --body TEXT for a body"),
    (&["-t"], "write --timeout 5s for a timeout, --threads N for threads, or --duration 10s"),
    (&["-m"], "write -X METHOD, or --timeout 5s for a time limit"),
    (
        &["-q", "-R", "--rps", "--qps", "--query-per-second", "--rate-limit"],
        "write --rate N, in requests per second of all clients together",
    ),
    (
        &["-u"],
        "write -c N for virtual users, or put the credentials into the URL: http://USER:PASSWORD@HOST/",
    ),
    (&["--vus", "--users", "--concurrency", "--workers", "--max-workers"], "write -c N"),
    (&["-i", "--iterations", "--number", "--amount"], "write -n N"),
    (
        &["-D", "-p", "--body-file", "--data-binary", "--data-raw"],
        "write --body @FILE, or --body TEXT",
    ),
    (&["-T", "--content-type"], "write -H 'Content-Type: TYPE'"),
    (&["-A", "--accept"], "write -H 'Accept: TYPE'"),
    (&["-U", "--user-agent"], "write -H 'User-Agent: NAME'"),
    (&["-b", "-C", "--cookie"], "write -H 'Cookie: NAME=VALUE', or --body TEXT for a body"),
    (
        &["-a", "--user", "--basic-auth"],
        "put the credentials into the URL: http://USER:PASSWORD@HOST/",
    ),
    (
        &["--host", "--connect-to"],
        "use the name in the URL, and write --resolve NAME:PORT:ADDRESS. -H 'Host: NAME' sets only the header",
    ),
    (&["-k"], "write --insecure to accept any certificate. Connections are kept alive by default"),
    (&["--insecure-skip-tls-verify"], "write --insecure"),
    (&["--cacert"], "write --ca FILE"),
    (&["--cert", "--key"], "write --client-cert FILE --client-key FILE"),
    (
        &["--no-connection-reuse", "--no-keepalive", "-disable-keepalive"],
        "write --disable-keepalive",
    ),
    (&["--h2c"], "write --http2-prior-knowledge"),
    (&["--disable-compression"], "write -H 'Accept-Encoding: identity'"),
    (
        &["--http2", "--h2", "--http-version"],
        "leave it out: fwit uses HTTP/2 if an https server offers it, and otherwise HTTP/1.1. --http1.1 and --http2-prior-knowledge change that",
    ),
    (
        &["--no-tui", "--quiet", "--no-color"],
        "leave it out: progress goes to standard error, and has no colors in a pipe or with NO_COLOR",
    ),
    (
        &["-L", "-P", "--parameter-list", "--parameter-scan"],
        "write --vary clients=2,8,32 for a setting, or `fwit experiment URL?n=1 URL?n=10` for a value in the URL. Redirects within the node are followed without a flag",
    ),
    (
        &["-r", "--redirect", "--max-redirects", "--disable-redirects"],
        "leave it out: fwit follows redirects within the node, and always prints percentiles. For a rate, write --rate N",
    ),
    (
        &["--latency", "--summary-trend-stats", "--stats-success-breakdown", "--verbose", "-v"],
        "leave it out: percentiles are always printed. --details prints more, and --trial shows a request and its response",
    ),
    (
        &["--debug", "--http-debug", "--dry-run"],
        "write --trial to send one request and see its response",
    ),
    (
        &["--latency-correction"],
        "leave it out: with --rate, the response time is measured from when a request was due",
    ),
    (
        &["-w", "--wait-ongoing-requests-after-deadline"],
        "leave it out: fwit waits for the last responses. For workers, write -c N",
    ),
    (
        &[
            "-j",
            "--output-format",
            "--summary-export",
            "--format",
            "--out",
            "--export-json",
            "--export-csv",
        ],
        "write --json, as in `--json | jq .summary.latency_ms.p99`; a p99 needs -n 300 or more. For CSV, write -o run.json, then run `fwit convert run.json -o run.csv`; --to seconds-csv gives a row per second. --log FILE writes a row per request",
    ),
    (
        &["-s", "--script", "--stages"],
        "write --stage 30s:20 for each stage. fwit runs no scripts: for several requests, see `fwit protocol --help`",
    ),
    (&["--compare", "--reference"], COMPARE_URLS_HINT),
    (
        &["--warmup", "--warm-up"],
        "write --set warmup=5s with -z 10s. To warm up with N requests, run `fwit URL -n N` first",
    ),
    (&["--think", "--think-time", "--sleep", "--delay"], "write --set think=100ms"),
    (
        &["--runs", "--min-runs", "--max-runs"],
        "write -n N -c 1 for N requests in a row, or --repeat N for N loads",
    ),
    (
        &["--setup", "--prepare", "--conclude"],
        "run commands in the shell: SETUP && fwit run URL; CLEANUP. fwit's --cleanup takes no command",
    ),
    (&["--export-markdown"], "write --markdown FILE"),
    (&["--html", "--report"], "write -o run.json, then `fwit report run.json -o report.html`"),
    (&["--cpus"], "write --threads N"),
    (&["--thresholds"], "write --threshold 'p95 < 200ms'"),
    (&["--url", "--target"], "write the URL without a flag"),
    (&["--urls-from-file", "--targets"], "name the file in place of a URL: fwit run FILE"),
    (
        &["--rand-regex-url"],
        "write a placeholder into the URL, in single quotes: '…/items/${int(1,1000)}'",
    ),
    (
        &["-F", "--form"],
        "write the request as a curl command, and import it with `fwit protocol FILE --plan`",
    ),
    (
        &["-e", "--env"],
        "write --set PATH=VALUE to change a plan, or --key-env VARIABLE for its credentials",
    ),
    (&["--unix-socket"], "leave it out: fwit connects over TCP"),
];

/// The flag in an argument such as `--vus=2`, `-t2` or hey's `-host`, and its hint.
pub(super) fn find_hint(arg: &str) -> Option<(&str, &'static str)> {
    let hint_of =
        |flag: &str| HINTS.iter().find(|(flags, _)| flags.contains(&flag)).map(|(_, hint)| *hint);
    let long = arg.split('=').next()?;
    let short = arg.get(..2)?;
    if let Some(hint) = hint_of(long) {
        return Some((long, hint));
    }
    // Programs in Go write long flags with one dash.
    if long.starts_with('-')
        && let Some(hint) = hint_of(&format!("-{long}"))
    {
        return Some((long, hint));
    }
    Some((short, hint_of(short)?))
}

/// clap stops at the first unknown flag. Hints for all of them let one more attempt succeed.
pub(super) fn with_hints(mut error: clap::Error, args: &[String]) -> clap::Error {
    if error.kind() != ErrorKind::UnknownArgument {
        return error;
    }
    let mut hints = BTreeSet::from_iter(args.iter().filter_map(|arg| find_hint(arg)));
    if args.iter().any(|arg| arg.contains("p(") || arg.contains("http_req_")) {
        hints.insert(("k6's thresholds", "write 'p95 < 200ms' or 'errors < 1%', with the unit"));
    }
    if args.iter().filter(|arg| arg.starts_with("http") && is_url(arg)).count() > 1
        && args[0] != "experiment"
    {
        hints.insert(("a comparison of the URLs", COMPARE_URLS_HINT));
    }
    let hints =
        Vec::from_iter(hints.into_iter().map(|(flag, hint)| format!("for {flag}, {hint}").into()));

    let is_hinted = match error.get(ContextKind::InvalidArg) {
        Some(ContextValue::String(flag)) => find_hint(flag).is_some(),
        _ => false,
    };
    if is_hinted {
        error.remove(ContextKind::SuggestedArg);
        error.remove(ContextKind::Usage);
    }
    // This also replaces clap's advice to pass the flag as the plan's name, after `--`.
    error.insert(ContextKind::Suggested, ContextValue::StyledStrs(hints));
    error
}

/// An unknown flag of these commands usually asks for an output or a check. clap would advise to
/// pass it as a file's name.
pub(super) fn with_output_hint(mut error: clap::Error, command: Option<&str>) -> clap::Error {
    let hint = match command.filter(|_| error.kind() == ErrorKind::UnknownArgument) {
        Some("report") => "the report is HTML, and -o FILE names it",
        Some("convert") => {
            "write `fwit convert FILE -o run.csv`. --to FORMAT chooses another format"
        }
        Some("show") => {
            "--json prints JSON, `fwit report` writes HTML, and `fwit convert` other formats"
        }
        Some("compare") => {
            "--json, --csv and --markdown print those formats, and `fwit report FILE FILE` writes HTML. To fail on a regression, run `fwit check NEW --baseline OLD --fail-on 'p95 +10%'` with runs of at least 60 s, or `fwit experiment URL URL --fail-if-worse`. Add --strict to also fail on an inconclusive result"
        }
        Some("check") => "thresholds belong to the run: `fwit run … --threshold 'p95 < 200ms'`",
        _ => return error,
    };
    error.insert(ContextKind::Suggested, ContextValue::StyledStrs(vec![hint.into()]));
    error
}

const ROOT: &str = "fwit";

const EXAMPLES: [(&str, [&str; 2]); 19] = [
    (ROOT, ["fwit run http://127.0.0.1:8080/health", "fwit demo"]),
    ("serve", ["fwit serve", "fwit serve --port 9000 --address 0.0.0.0"]),
    ("demo", ["fwit demo", "fwit demo --nodes 5 --busy-leader"]),
    ("open", ["fwit open run.fwit.json", "fwit open before/ after/"]),
    (
        "gateway",
        [
            "fwit gateway --node n1=http://127.0.0.1:2379 --protocol etcd",
            "fwit gateway --node n1=https://vault.example:8200 --protocol vault-kv2 --ca ca.pem",
        ],
    ),
    (
        "plan",
        [
            "fwit plan http://127.0.0.1:8080/health -c 20 --duration 1m --yaml",
            "fwit plan ycsb-a --protocol etcd --nodes http://127.0.0.1:2379",
        ],
    ),
    (
        "protocol",
        [
            "fwit protocol requests.sh --plan -o plan.json",
            "fwit protocol openapi.yaml --only 'GET /items*' --plan",
        ],
    ),
    (
        "run",
        [
            "fwit run http://127.0.0.1:8080/items -X POST --body @item.json -c 20 --duration 30s",
            "fwit run http://n1:2379 http://n2:2379 --protocol etcd --verify --threshold 'p95 < 50ms'",
        ],
    ),
    (
        "capacity",
        [
            "fwit capacity http://127.0.0.1:8080/health --limit 'p99 < 100ms'",
            "fwit capacity plan.json --at-most 5000 --time 300",
        ],
    ),
    (
        "experiment",
        [
            "fwit experiment http://127.0.0.1:8080/v1/items http://127.0.0.1:8080/v2/items",
            "fwit experiment http://n1:2379 http://n2:2379 http://n3:2379 --protocol etcd",
        ],
    ),
    (
        "ab",
        [
            "fwit ab plan.json --a-nodes http://old:8080 --b-nodes http://new:8080",
            "fwit ab --git main..HEAD --build make --run './server $FWIT_PORT' --load 'k6 run test.js'",
        ],
    ),
    (
        "bisect",
        [
            "fwit bisect plan.json --good v1.2 --build make --run './server $FWIT_PORT'",
            "fwit bisect --good v1.2 --bad v1.3 --run './server $FWIT_PORT' --load ./bench.sh",
        ],
    ),
    ("show", ["fwit show run.fwit.json", "fwit show results.jtl k6.json --json"]),
    (
        "compare",
        [
            "fwit compare before.fwit.json after.fwit.json",
            "fwit compare v1/ v2/ --across clients --markdown",
        ],
    ),
    (
        "check",
        [
            "fwit check run.fwit.json --junit report.xml",
            "fwit check run.fwit.json --baseline main.fwit.json --fail-on 'p95 +10%'",
        ],
    ),
    (
        "convert",
        ["fwit convert run.fwit.json -o run.csv", "fwit convert results.jtl -o run.fwit.json"],
    ),
    ("report", ["fwit report run.fwit.json", "fwit report v1/ v2/ -o report.html"]),
    ("export", ["fwit export k6 plan.json -o script.js", "fwit export k6 quick"]),
    ("completions", ["fwit completions bash", "fwit completions zsh"]),
];

/// Adds the examples to `fwit` and all of its subcommands.
pub(super) fn with_examples(root: Command) -> Command {
    with_examples_of(root, ROOT)
}

/// A nested subcommand gets the examples of its parent.
fn with_examples_of(command: Command, name: &str) -> Command {
    let examples = EXAMPLES.iter().find(|(known, _)| *known == name);
    let Some((_, [first, second])) = examples else { return command };
    let rest = command.get_after_help().map(|text| format!("\n\n{text}")).unwrap_or_default();
    command.after_help(format!("Examples:\n  {first}\n  {second}{rest}")).mut_subcommands(|child| {
        let name = if name == ROOT { child.get_name().to_string() } else { name.to_string() };
        with_examples_of(child, &name)
    })
}
