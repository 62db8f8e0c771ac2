//! Tests of the benchmark output parsers.

use fwit_analysis::experiment::format::BenchmarkMetric;

use super::*;

fn parse_output_with_flags(
    number_flags: &[&str],
    better_flags: &[&str],
    output: &str,
) -> Result<ParsedBenchmarkOutput> {
    let owned = |flags: &[&str]| flags.iter().map(ToString::to_string).collect::<Vec<_>>();
    BenchmarkOutputParser::new(&owned(number_flags), &owned(better_flags))?
        .parse_command_output(&[output.as_bytes()])
}

/// `name value` with `+` if higher is better, or the error. Values have six significant digits.
fn parse_and_format_metrics(number: &[&str], better_flags: &[&str], output: &str) -> String {
    let format_metric = |MetricValue { number, value, .. }: &MetricValue| {
        let value: f64 = format!("{value:.5e}").parse().unwrap();
        format!("{} {value}{}", number.name, if number.higher_is_better { "+" } else { "" })
    };
    parse_output_with_flags(number, better_flags, output).map_or_else(
        |error| error.to_string(),
        |output| output.values.iter().map(format_metric).collect::<Vec<_>>().join(", "),
    )
}

fn read_fixture(name: &str) -> String {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../crates/import/tests/benchmarks");
    std::fs::read_to_string(format!("{folder}/{name}.txt")).unwrap()
}

#[test]
fn parses_results_but_not_settings_of_known_tools() {
    for (name, expected) in [
        ("pgbench-ok", "tps 284.82+, latency average 3511, failed (%) 0"),
        (
            "sysbench-oltp",
            "transactions 138.33+, queries 2766.63+, avg 7180, 95th percentile 19650, ignored errors 0",
        ),
        ("sysbench-cpu", "events per second 2748.71+, avg 360, 95th percentile 310"),
        ("sysbench-memory", "events per second 3033720+, avg 0, 95th percentile 0"),
        ("redis-plain", "SET 27434.8+, SET p50 39, GET 27624.3+, GET p50 39"),
        ("redis-quiet", "SET 41322.3+, SET p50 39, GET 39525.7+, GET p50 39"),
        ("redis-csv", "SET 39682.5+, SET p50 39, GET 23923.4+, GET p50 39"),
        ("hey-ok", "Requests/sec 392.057+, Average 5000, 95% 9300, failed (%) 0"),
        ("ab-ok", "Requests per second 341.79+, Time per request 5851, 95% 9000, failed (%) 0"),
        (
            "k6-ok",
            "http_reqs 404.802+, iterations 404.802+, http_req_duration med 3900, http_req_duration p(95) 8780, failed checks (%) 0, failed (%) 0",
        ),
        ("oha-ok", "Requests/sec 505.679+, Average 3848.3, 95% 6934, failed (%) 0"),
        (
            "k6-trend-stats",
            "http_reqs 575.027+, iterations 575.027+, http_req_duration avg 3370, http_req_duration p(99) 8000, failed (%) 0",
        ),
        ("pgbench-scripts", "tps 4911.44+, latency average 395, failed (%) 0"),
        (
            "go-logs-one-cpu",
            "BenchmarkLogs 0.08176, BenchmarkGet/size-16 0.06085, BenchmarkGet/size-65536 22.099",
        ),
        (
            "go-cpus",
            "BenchmarkGet/size-16 0.05475, BenchmarkGet/size-16-2 0.04325, BenchmarkGet/size-65536 16.732, BenchmarkGet/size-65536-2 70.991",
        ),
        ("locust-ok", "req/s 211.96+, Avg 8000, 95% 15000, failed (%) 0"),
        (
            "go",
            "BenchmarkPut 0.087965, BenchmarkPut B/op 7, BenchmarkPut allocs/op 1, BenchmarkGet/size=16 0.019895, BenchmarkGet/size=16 B/op 0, BenchmarkGet/size=16 allocs/op 0",
        ),
    ] {
        assert_eq!(parse_and_format_metrics(&[], &[], &read_fixture(name)), expected, "{name}");
    }
    let wrk = parse_and_format_metrics(
        &[],
        &[],
        include_str!("../../../../crates/import/tests/fixtures/wrk/latency.txt"),
    );
    assert!(
        wrk.starts_with("throughput ") && wrk.contains("+, p50 ") && wrk.contains(", p99 "),
        "{wrk}"
    );
}

#[test]
fn failures_reported_by_known_tools_fail_the_period() {
    for (name, share) in [
        ("ab-half-500", "50.0"),
        ("hey-half-500", "50.0"),
        ("hey-refused", "100"),
        ("k6-half-500", "50.1"),
        ("k6-legacy-half-500", "50.0"),
        ("locust-half-500", "50.0"),
        ("pgbench-failures", "69.7"),
        ("pgbench-skipped", "94.1"),
        ("k6-full-one-scenario-fails", "49.7"),
        ("oha-half-500", "50.0"),
        ("oha-refused", "100"),
    ] {
        assert_eq!(
            parse_and_format_metrics(&[], &[], &read_fixture(name)),
            format!("{share}\u{202f}% of its requests failed"),
            "{name}"
        );
    }
    let failed = read_fixture("go") + "--- FAIL: BenchmarkPut\n";
    assert_eq!(
        parse_and_format_metrics(&[], &[], &failed),
        "go test reports “--- FAIL: BenchmarkPut”"
    );
    // Bodies of different lengths are compared, but do not fail the period.
    let lengths =
        "Failed requests:        60\n   (Connect: 0, Receive: 0, Length: 60, Exceptions: 0)";
    let dynamic = read_fixture("ab-ok").replace("Failed requests:        0", lengths);
    assert!(
        parse_and_format_metrics(&[], &[], &dynamic)
            .ends_with("responses of another length (%) 60, failed (%) 0")
    );
    // With --number, failures are compared instead.
    let selected =
        parse_and_format_metrics(&[r"rps=second: +([\d.]+)"], &[], &read_fixture("ab-half-500"));
    assert!(selected.ends_with("+, failed (%) 50"), "{selected}");
}

#[test]
fn recognizes_times_rates_and_failures_by_name_and_unit() {
    for (output, expected) in [
        ("SET: 9 ops/s\r \rSET: 80000.5 ops/s\r\n", "SET 80000.5+"),
        (
            "  Average:\t0.25 secs.\n  Requests/sec:\t1234.5\nkeys: 9",
            "Average 250000, Requests/sec 1234.5+",
        ),
        ("Requests per second:    5747.25 [#/sec]\r\n", "Requests per second 5747.25+"),
        ("put: 900 us\n\u{1b}[1mput:\u{1b}[0m 1,5ms\nget (ms): 2", "put 1500, get (ms) 2000"),
        (
            "a: 1,200 ops/s\nb: 1.5k ops/s\nc: 2 KiB/s\nd: 3 msgs/s",
            "a 1200+, b 1500+, c 2048+, d 3+",
        ),
        ("put: 20 ops/ms\nget: 3 ms/op\nscan: 120 per minute", "put 20000+, get 3000, scan 2+"),
        (
            "a: 1min 5s\nb: 1m55.5s\nc: 1h 1min\ntook: 1:05",
            "a 65000000, b 115500000, c 3660000000, took 65000000",
        ),
        ("a: 0,950 ms\nb: 1.234,5 ms\nc: 1,234,567 ns", "a 950, b 1234500, c 1234.57"),
        (
            "errors: 5/s\nfailed requests: 3\nnumTimeouts: 0\nerror_rate: 0.5%",
            "errors 5, failed requests 3, numTimeouts 0, error_rate 0.5",
        ),
        (
            "HTTP 5xx: 2/s\ndropped: 3/s\nrejected: 4 ops/s\nretries: 5 per second\nHTTP 503: 6/s\nHTTP 200: 7/s",
            "HTTP 5xx 2, dropped 3, rejected 4, retries 5, HTTP 503 6, HTTP 200 7+",
        ),
        (
            "put: 0 ops/s\nfailover: 2 s\nfailovers: 3\nerror: 404 not found\n12:00 s",
            "put 0+, failover 2000000",
        ),
    ] {
        assert_eq!(parse_and_format_metrics(&[], &[], output), expected);
    }
    assert!(parse_and_format_metrics(&[], &[], "keys: 9").contains("no time or rate"));
}

#[test]
fn separates_repeated_names_by_section_or_warns() {
    let sections = "== SET ==\nSummary:\n rate: 5 ops/s\n== GET ==\nSummary:\n rate: 7 ops/s";
    assert_eq!(parse_and_format_metrics(&[], &[], sections), "SET: rate 5+, GET: rate 7+");
    assert_eq!(
        parse_and_format_metrics(&[], &[], "Reads:\n p99: 1 ms\nWrites:\n p99: 2 ms"),
        "Reads: p99 1000, Writes: p99 2000"
    );
    assert_eq!(
        parse_and_format_metrics(&[], &[], "put: 1 ms\nput: 9 ops/s"),
        "put (time) 1000, put 9+"
    );
    let output = parse_output_with_flags(
        &[],
        &[],
        "add: 2 ms\nadd: 7 ms\nerrors: 0\nkeys: 9\nsent 12 batches",
    )
    .unwrap();
    let numbers: Vec<BenchmarkMetric> =
        output.values.iter().map(|value| value.number.clone()).collect();
    assert_eq!(
        output.describe_compared_metrics(&numbers),
        "Comparing these numbers:\n  add (lower is better)\n  errors (lower is better)\n\
         Ignoring these lines (--number and --better select a number):\n  keys: 9\n  sent 12 batches\n\
         Warning: “add” appears several times. Only its last value is compared."
    );
}

#[test]
fn flags_select_metrics_and_their_direction() {
    let p99 = ["p99=([0-9.]+) ms"];
    assert_eq!(parse_and_format_metrics(&p99, &[], "p50=1 ms p99=4.5 ms max=9 ms"), "p99 4500");
    assert_eq!(parse_and_format_metrics(&p99, &[], "99 % within 7 ms"), "p99 7000");
    assert!(parse_and_format_metrics(&p99, &[], "refused").contains("no match for --number p99"));
    assert_eq!(parse_and_format_metrics(&[r"errors=(\d+) failed"], &[], "all fine"), "errors 0");
    assert!(
        parse_and_format_metrics(&[r"score=got (\d+)"], &[], "got 7")
            .contains("add --better 'score=lower'")
    );
    assert_eq!(parse_and_format_metrics(&[], &["score=higher"], "score: 7"), "score 7+");
    assert!(parse_and_format_metrics(&["p99"], &[], "").contains("write NAME=REGEX"));
}

#[test]
fn arbitrary_output_gives_valid_metrics_or_an_error() {
    let pieces = [
        "a", ": ", "\n", "0", "17", ",", ".", "e999", " µs", "/s", "k", "İ", "(", "\u{1b}[", "m",
        "min ", ":", "\r", "==", "errors",
    ];
    let mut random = fwit_stats::random::RandomStream::new(1, "output", 0);
    let readers = [vec![], vec!["n=(.)".into()]]
        .map(|flags| BenchmarkOutputParser::new(&flags, &[]).unwrap());
    let known = ["go", "hey-ok", "k6-ok", "locust-ok", "redis-csv", "sysbench-oltp", "ab-ok"]
        .map(read_fixture);
    for round in 0..400 {
        let text: String =
            (0..8).map(|_| pieces[random.uniform_below(pieces.len() as _) as usize]).collect();
        // Every tenth text is real output, corrupted at a random position.
        let mut base: Vec<char> =
            known[round % known.len()].chars().filter(|_| round % 10 == 0).collect();
        let at = random.uniform_below(base.len() as u32 + 1) as usize;
        base.splice(at..at, format!("n: 1{text}").chars());
        let text: String = base.into_iter().collect();
        let output =
            readers[round % 3 % 2].parse_command_output(&[text.as_bytes()]).unwrap_or_default();
        assert!(output.values.iter().all(|found| (0.0..1e100).contains(&found.value)), "{text}");
    }
}

#[test]
fn own_lines_and_directions_count_beside_a_known_program() {
    let wrk = include_str!("../../../../crates/import/tests/fixtures/wrk/latency.txt");
    for output in ["redis-quiet", "sysbench-oltp", "k6-ok", "go", "hey-ok"]
        .map(read_fixture)
        .into_iter()
        .chain([wrk.into()])
    {
        let plain = parse_and_format_metrics(&[], &[], &output);
        let extended =
            parse_and_format_metrics(&[], &[], &format!("lag: 5 ms\n{output}\nscan: 7 ops/s"));
        assert_eq!(extended.replace(", lag 5000, scan 7+", ""), plain);
        assert_ne!(extended, plain);
    }
    for (name, better, added) in [
        ("sysbench-oltp", "max=lower", "max 50.19"),
        ("ab-ok", "Transfer rate=higher", "Transfer rate "),
        ("go-cpus", "BenchmarkGet/size-16 hit-ratio=higher", "hit-ratio 0.9+"),
    ] {
        let metrics = parse_and_format_metrics(&[], &[better], &read_fixture(name));
        assert!(metrics.contains(added), "{metrics}");
    }
    let both =
        parse_and_format_metrics(&[], &[], &(read_fixture("hey-ok") + &read_fixture("ab-ok")));
    assert!(both.contains("Requests/sec 392") && both.contains("ApacheBench: 95% 9000"), "{both}");
}

#[test]
fn other_results_are_listed_as_ignored_and_settings_are_not() {
    for (name, result, setting) in [
        ("pgbench-scripts", "latency stddev = 0.694 ms", "number of clients"),
        ("sysbench-fileio", "read, MiB/s: 381.15", "Block size"),
        ("hey-few", "Slowest: 0.0079 secs", "Total:"),
        ("ab-no-table", "Transfer rate: 42.84 [Kbytes/sec] received", "Concurrency"),
        ("k6-full", "orders.", "looping VUs"),
        ("go-cpus", "BenchmarkGet/size-16 hit-ratio: 0.9", "goarch"),
    ] {
        let output = parse_output_with_flags(&[], &[], &read_fixture(name)).unwrap();
        let ignored = output.ignored_lines.join("\n");
        assert!(
            ignored.contains(result) && !ignored.contains(setting) && output.warnings.is_empty(),
            "{name}: {output:?}"
        );
    }
    let full = parse_and_format_metrics(&[], &[], &read_fixture("k6-full"));
    assert!(
        ["queue_time med 7000", "reads: http_req_duration med", "writes: http_req_duration p(95)"]
            .iter()
            .all(|name| full.contains(name)),
        "{full}"
    );
}

#[test]
fn the_direction_of_an_unfamiliar_rate_is_marked_as_assumed() {
    let assumed = |better: &[&str]| {
        let text = "SET: 9 ops/s\nrequests: 9/s\nevictions: 3/s\ncache misses: 5 ops/s\ndropped: 1/s\np99: 1 ms";
        let values = parse_output_with_flags(&[], better, text).unwrap().values.into_iter();
        Vec::from_iter(
            values.filter(|value| value.number.direction_assumed).map(|value| value.number.name),
        )
    };
    assert_eq!(assumed(&[]), ["evictions", "cache misses"]);
    assert_eq!(assumed(&["evictions=lower"]), ["cache misses"]);
}
