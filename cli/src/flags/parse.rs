//! Parses the command line: `fwit URL`, the flags that a URL implies, and hints for the flags of
//! other load testers.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::net::{Ipv4Addr, Ipv6Addr};

use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{Arg, Command, CommandFactory as _, FromArgMatches as _};

use super::help::{with_examples, with_short_help};
use super::{BrowserFlags, Cli, CliCommand, DemoFlags, NativeLoadFlags, ServeCommandFlags};
use crate::targets::{COMPARE_URLS_HINT, is_url, is_url_file, is_url_list};

/// Flags of oha, hey, wrk, ab, k6, vegeta, hyperfine and curl, and what to write instead.
const HINTS: &[(&[&str], &str)] = &[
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
        &["-s", "--script", "--stage", "--stages"],
        "write --set 'load.stages=[{\"duration\":\"30s\",\"clients\":20}]' for stages. fwit runs no scripts: for several requests, see `fwit protocol --help`",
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

/// The definition of the command line, with its examples.
pub fn command_definition() -> Command {
    // So that the error about `--rate -5` is about the rate, and not about a flag `-5`.
    let allow_negative = |flag: Arg| {
        let has_value = !flag.is_positional() && flag.get_action().takes_values();
        flag.allow_negative_numbers(has_value)
    };
    with_examples(Cli::command(), "")
        .mut_subcommands(|command| with_short_help(command).mut_args(allow_negative))
}

pub fn parse_command_line(
    os_args: impl IntoIterator<Item = impl Into<OsString>>,
) -> Result<Cli, clap::Error> {
    let mut os_args: Vec<OsString> = os_args.into_iter().map(Into::into).collect();
    let mut command = command_definition();
    let args = Vec::from_iter(os_args.iter().skip(1).map(|arg| arg.to_string_lossy().into_owned()));
    let has_subcommand =
        args.first().is_some_and(|arg| arg == "help" || command.find_subcommand(arg).is_some());
    let has_url = args.iter().any(|arg| is_url(arg));
    if !has_subcommand
        && (has_url
            || args
                .iter()
                .any(|arg| arg.starts_with("--") && find_hint(arg).is_some() || arg == "-n"))
    {
        os_args.insert(1, "run".into());
    }
    let sends_load = os_args.get(1).is_some_and(|name| {
        ["run", "plan", "capacity", "experiment"].iter().any(|known| name == known)
    });
    if has_url && args[0] == "compare" {
        let hint = format!("compare reads saved results. For URLs, {COMPARE_URLS_HINT}\n");
        return Err(clap::Error::raw(ErrorKind::InvalidValue, hint));
    }
    // clap would read hey's `-h2` and `-host` as `-h`, and send no load.
    let long_flags = args.iter().filter(|arg| arg.starts_with("-h") && arg.len() > 2);
    if let Some((flag, hint)) = long_flags.filter(|_| sends_load).find_map(|arg| find_hint(arg)) {
        return Err(clap::Error::raw(ErrorKind::UnknownArgument, format!("for {flag}, {hint}\n")));
    }
    let matches = command.try_get_matches_from_mut(os_args).map_err(|error| {
        if sends_load {
            with_hints(error, &args)
        } else {
            with_output_hint(error, args.first().map(String::as_str))
        }
    })?;
    let mut cli = Cli::from_arg_matches(&matches)?;
    let problem = match &mut cli.task {
        CliCommand::Run(flags) => {
            let is_for_urls = is_url_list(&flags.plan) || is_url_file(&flags.plan);
            let is_implied = is_for_urls || flags.trial || flags.part.part.is_some();
            // A URL gets the load of `--rate` at each value.
            if let Some(rates) =
                flags.sweep.vary.iter().find(|list| is_for_urls && list.is_for("rate"))
            {
                let first = rates.split_values().into_iter().next().map(|setting| setting.value);
                flags.target.rate = flags.target.rate.take().or(first);
            }
            if is_for_urls && flags.target.rate.is_none() {
                // As in wrk, each connection has a client.
                flags.target.clients = flags.target.clients.or(flags.native.sender.connections);
            }
            resolve_native(
                &mut flags.native,
                is_implied,
                flags.sim_and_save.sim.is_some(),
                &flags.browsers,
            )
        }
        CliCommand::Experiment(flags) => resolve_native(
            &mut flags.native,
            is_url_list(&flags.file),
            flags.sim_and_save.sim.is_some(),
            &flags.browsers,
        ),
        CliCommand::Serve(ServeCommandFlags { engine, address: Some(address), .. })
            if engine.native
                && *address != Ipv4Addr::LOCALHOST
                && *address != Ipv6Addr::LOCALHOST =>
        {
            let message = "with --native, fwit listens only on 127.0.0.1 and ::1. From another machine, use a tunnel: ssh -L 8080:127.0.0.1:8080 HOST\n";
            return Err(clap::Error::raw(ErrorKind::ArgumentConflict, message));
        }
        CliCommand::Serve(ServeCommandFlags { engine, .. })
        | CliCommand::Demo(DemoFlags { engine, .. }) => {
            engine.sender.first_set_flag().filter(|_| !engine.native)
        }
        CliCommand::Ab(flags) => {
            flags.network.connection.first_set_flag().filter(|_| flags.browsers.names_browser())
        }
        _ => None,
    };
    match problem {
        Some(flag) => Err(clap::Error::raw(
            ErrorKind::MissingRequiredArgument,
            format!("{flag} needs --native, and no browser\n"),
        )),
        None => Ok(cli),
    }
}

/// Turns `--native` on if it `is_implied` and no other engine is named. Returns a flag that needs
/// it and can't be ignored. A simulation ignores all such flags, so a script can add `--sim`.
fn resolve_native(
    flags: &mut NativeLoadFlags,
    is_implied: bool,
    is_simulated: bool,
    browsers: &BrowserFlags,
) -> Option<&'static str> {
    let names_other_engine = browsers.names_browser() || is_simulated;
    let implying_flag = flags.first_implying_flag();
    flags.native |= (is_implied || implying_flag.is_some()) && !names_other_engine;
    // A browser would send the load to another address, or in another way.
    if implying_flag.is_some() && browsers.names_browser() {
        return implying_flag;
    }
    let flag = implying_flag.or(flags.sender.first_set_flag()).filter(|_| !flags.native)?;
    if !names_other_engine {
        return Some(flag);
    }
    crate::terminal::print_stderr_line(&format!("{flag} has no effect without --native."));
    None
}

/// The flag in an argument such as `--vus=2`, `-t2` or hey's `-host`, and its hint.
fn find_hint(arg: &str) -> Option<(&str, &'static str)> {
    let hint_of =
        |flag: &str| HINTS.iter().find(|(flags, _)| flags.contains(&flag)).map(|(_, hint)| *hint);
    let long = arg.split('=').next()?;
    let short = arg.get(..2)?;
    let of_long =
        hint_of(long).or_else(|| hint_of(&format!("-{long}")).filter(|_| long.starts_with('-')));
    of_long.map(|hint| (long, hint)).or_else(|| Some((short, hint_of(short)?)))
}

/// clap stops at the first unknown flag. Hints for all of them let one more attempt succeed.
fn with_hints(mut error: clap::Error, args: &[String]) -> clap::Error {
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
    let is_hinted = matches!(error.get(ContextKind::InvalidArg), Some(ContextValue::String(flag)) if find_hint(flag).is_some());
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
fn with_output_hint(mut error: clap::Error, command: Option<&str>) -> clap::Error {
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_error_has_the_hints_for_all_flags() {
        let error = |line: &str| parse_command_line(line.split(' ')).unwrap_err().to_string();
        let wrk = error("fwit -t2 -c4 -d1s --latency http://a:1/");
        assert!(
            ["for -t, ", "for -d, ", "for --latency, "].iter().all(|hint| wrk.contains(hint)),
            "{wrk}"
        );
        assert!(error("fwit compare -n 5 http://a:1/x http://a:1/y").contains("fwit experiment"));
        assert!(error("fwit compare a.json b.json --threshold 10%").contains("--fail-on"));
        assert!(error("fwit --runs 5 http://a:1/x http://a:1/y").contains("fwit experiment"));
        assert!(!error("fwit --stage 2s:10 http://a:1/").contains("fwit experiment"));
        assert!(error("fwit report a.json --html r.html").contains("-o FILE"));
        assert!(error("fwit -c -5 http://a:1/").contains("'-5' for '--clients"));
        assert!(error("fwit -h2 http://a:1/").contains("HTTP/2"));
        assert!(error("fwit -disable-keepalive http://a:1/").contains("write --disable-keepalive"));
        assert!(error("fwit -n 20 --urls-from-file urls.txt").contains("fwit run FILE"));
    }

    #[test]
    fn every_hint_is_shown_for_its_flags() {
        for (flags, hint) in HINTS {
            for flag in *flags {
                let error = parse_command_line(["fwit", flag, "1", "http://a:1/"]).unwrap_err();
                assert!(error.to_string().contains(hint), "{flag}: {error}");
            }
        }
    }
}
