//! Imports what benchmark programs print. The expected figures are those in the fixtures' text.

use fwit_analysis::run::summary::build_run_view;
use fwit_analysis::run::view::ErrorCount;
use fwit_import::ImportedItem;
use fwit_run_file::format::RunFile;
use fwit_run_file::import_source::OmissionCorrection;
use fwit_stats::random::RandomStream;
use serde_json::json;

use crate::common::{ExpectedFigures, expect_run, import_bytes};

fn read_fixture(name: &str) -> String {
    std::fs::read_to_string(format!("{}/tests/benchmarks/{name}.txt", env!("CARGO_MANIFEST_DIR")))
        .unwrap()
}

fn import(text: &str) -> Vec<RunFile> {
    import_bytes("out.txt", text.as_bytes()).into_iter().map(expect_run).collect()
}

#[test]
fn runs_have_the_printed_figures_also_after_copying() {
    for (name, figures) in [
        (
            "k6-ok",
            json!({ "requests": 408, "errors": 0, "rate_per_s": 404.8, "mean_ms": 4.64, "p50_ms": 3.9, "p95_ms": 8.78, "max_ms": 15.03 }),
        ),
        (
            "k6-legacy-half-500",
            json!({ "requests": 732, "errors": 366, "rate_per_s": 364.55, "p90_ms": 5.85 }),
        ),
        (
            "k6-full-one-scenario-fails",
            json!({ "requests": 815, "errors": 405, "p50_ms": 3.84, "ops": { "scenario:reads": 405, "scenario:writes": 410 } }),
        ),
        ("k6-trend-stats", json!({ "requests": 577, "mean_ms": 3.37, "p99_ms": 8 })),
        ("k6-terminal", json!({ "errors": 0 })),
        (
            "hey-half-500",
            json!({ "requests": 488, "errors": 244, "duration_s": 1.0045, "mean_ms": 4, "p99_ms": 13, "max_ms": 45.6 }),
        ),
        ("hey-few", json!({ "requests": 60, "rate_per_s": 552.95, "p50_ms": 2.7 })),
        ("ab-resets", json!({ "requests": 100, "errors": 20 })),
        (
            "vegeta-half-500",
            json!({ "requests": 100, "errors": 50, "duration_s": 1.985, "mean_ms": 5.218, "p50_ms": 4.241, "p90_ms": 7.315, "max_ms": 27.139 }),
        ),
        (
            "vegeta-old-half-500",
            json!({ "requests": 100, "errors": 50, "duration_s": 1.984, "p50_ms": 4.342, "p95_ms": 7.78 }),
        ),
        ("hey-refused", json!({ "requests": 20, "errors": 20 })),
        (
            "oha-half-500",
            json!({ "errors": 250, "duration_s": 1.0035, "mean_ms": 3.9561, "p50_ms": 3.1573, "p999_ms": 15.8378 }),
        ),
        ("oha-ten-seconds", json!({ "mean_ms": 161, "p50_ms": 51, "max_ms": 11002 })),
        ("oha-breakdown", json!({ "errors": 10, "p50_ms": 100.7485, "p95_ms": 102.2785 })),
        ("oha-refused", json!({ "requests": 5, "errors": 5 })),
        (
            "ab-half-500",
            json!({ "requests": 100, "errors": 50, "duration_s": 0.302, "mean_ms": 6.043, "p50_ms": 6, "p95_ms": 13, "ops": { "/": 100 } }),
        ),
        (
            "ab-no-table",
            json!({ "requests": 200, "rate_per_s": 569.7, "mean_ms": 3.511, "max_ms": 12 }),
        ),
        ("pgbench-count", json!({ "requests": 600, "rate_per_s": 7969.4, "mean_ms": 0.376 })),
        (
            "pgbench-skipped",
            json!({ "requests": 39465, "errors": 37141, "rate_per_s": 1167.45, "mean_ms": 3.653 }),
        ),
        (
            "pgbench-scripts",
            json!({ "rate_per_s": 4911.4, "mean_ms": 0.395, "ops": { "simple update": 2477, "select only": 7276 } }),
        ),
        (
            "sysbench-oltp",
            json!({ "requests": 143, "rate_per_s": 138.33, "mean_ms": 7.18, "p95_ms": 19.65, "max_ms": 50.19 }),
        ),
        ("sysbench-fileio", json!({ "requests": 83843, "duration_s": 2.0213, "p99_ms": 1.52 })),
        (
            "redis-plain",
            json!({ "requests": 20000, "rate_per_s": 27434.8, "mean_ms": 0.056, "p99_ms": 0.303, "ops": { "SET": 20000 } }),
        ),
        ("redis-csv", json!({ "rate_per_s": 39682.5, "p95_ms": 0.047, "max_ms": 2.039 })),
        ("redis-quiet", json!({ "rate_per_s": 41322.3, "p50_ms": 0.039 })),
    ] {
        let text = read_fixture(name);
        let figures = serde_json::from_value::<ExpectedFigures>(figures).unwrap();
        let copied = format!("$ run it\n{}$ ", text.replace('\t', "    ").replace('\n', " \r\n"));
        for text in [text, copied] {
            let runs = import(&text);
            assert_eq!(runs.len(), if name.starts_with("redis") { 2 } else { 1 }, "{name}");
            figures.assert_matches_run(name, &runs[0]);
        }
    }
}

#[test]
fn a_value_that_is_not_printed_or_is_rounded_away_is_not_shown() {
    for name in ["pgbench-ok", "sysbench-oltp", "ab-no-table", "k6-trend-stats", "k6-seconds"] {
        let latency = build_run_view(&import(&read_fixture(name))[0]).total.cluster;
        assert!(!latency.has_percentile(fwit_analysis::run::view::Percentile::P50), "{name}");
    }
}

#[test]
fn headings_name_the_runs_of_one_text() {
    for name in [
        "k6-ok",
        "k6-full",
        "k6-legacy-half-500",
        "k6-trend-stats",
        "hey-few",
        "oha-ok",
        "ab-ok",
        "pgbench-scripts",
        "sysbench-oltp",
        "../fixtures/wrk/latency",
    ] {
        let text = read_fixture(name);
        let fenced = |name| {
            format!("For {name}:\n```sh\n# start the load\n[me@box](main)$ ./load\n{text}```\n")
        };
        let runs = import(&format!("## Results\n{}{}", fenced("oak"), fenced("pine")));
        assert!(runs[0].name.ends_with(": oak") && runs[1].name.ends_with(": pine"), "{name}");
        for form in ["-----\nRunning NAME...\n-----", "====\nNAME\n====", "`cargo run NAME`\n"] {
            let titles = ["oak", "pine", "oak"];
            let outputs = titles.map(|title| format!("{}\n{text}", form.replace("NAME", title)));
            let runs = import(&outputs.concat());
            let names = Vec::from_iter(runs.iter().map(|run| run.name.split_once(": ").unwrap().1));
            assert_eq!(names, titles, "{name}: {form}");
        }
        let runs = import(&format!("# before\n{text}{text}\nafter:\n$ run it\n{text}"));
        let names = Vec::from_iter(runs.iter().map(|run| run.name.split_once(": ").unwrap().1));
        assert_eq!(names, ["before", "before", "after"], "{name}");
        assert!(runs.iter().all(|run| run.totals == import(&text)[0].totals), "{name}");
    }
}

#[test]
fn a_label_does_not_reach_past_other_text() {
    for name in [
        "k6-ok",
        "hey-few",
        "oha-ok",
        "ab-ok",
        "pgbench-scripts",
        "sysbench-oltp",
        "../fixtures/wrk/latency",
    ] {
        let text = read_fixture(name);
        let names_below = |labels: [&str; 4]| {
            let runs = import(&labels.map(|label| format!("{label}\n\n{text}\n")).concat());
            Vec::from_iter(
                runs.into_iter().map(|run| run.name.split_once(": ").unwrap().1.to_owned()),
            )
        };
        for other in ["proxy (cached) + app:", "______\n+ cache", "Then I tried this, too!"] {
            let names = names_below(["app:", other, other, "static:"]);
            assert_eq!([&names[0], &names[3]], ["app", "static"], "{name}: {other}");
            assert!(names[1..3].iter().all(|name| name.starts_with("line ")), "{name}: {names:?}");
            assert_ne!(names[1], names[2], "{name}: {other}");
        }
    }
    let text = read_fixture("hey-few");
    let runs = import(&format!("app:\n{text}\nhey -n 9 http://a/\n{text}static:\n{text}"));
    assert_eq!(
        Vec::from_iter(runs.iter().map(|run| &run.name)),
        ["hey: app", "hey: app", "hey: static"]
    );
}

#[test]
fn a_duration_is_a_setting_only_if_the_output_states_it() {
    for (name, is_setting) in [
        ("hey-ok", false),
        ("ab-ok", false),
        ("pgbench-count", false),
        ("pgbench-scripts", true),
        ("../fixtures/wrk/latency", true),
    ] {
        let short = import(&read_fixture(name)).remove(0);
        let mut long = short.clone();
        long.window.measured_s = 10.0 * short.window.measured_s + 10.0;
        let [short, long] = [short, long].map(|run| build_run_view(&run));
        let settings = fwit_analysis::grouping::settings::differing_settings(&[&short, &long]);
        assert_eq!(settings.len(), usize::from(is_setting), "{name}: {settings:?}");
    }
}

#[test]
fn the_outputs_of_different_programs_in_one_text_stay_apart() {
    let names = [
        "hey-half-500",
        "oha-half-500",
        "ab-half-500",
        "k6-full",
        "pgbench-count",
        "sysbench-oltp",
        "redis-csv",
    ];
    let figures = |text: &str| {
        Vec::from_iter(
            import(text)
                .into_iter()
                .map(|run| (run.source.unwrap().tool, run.totals, run.window.measured_s)),
        )
    };
    for [a, b] in names.iter().flat_map(|a| names.map(|b| [*a, b].map(read_fixture))) {
        assert_eq!(figures(&(a.clone() + &b)), [figures(&a), figures(&b)].concat());
    }
}

#[test]
fn a_test_of_redis_benchmark_may_have_quotes_in_its_name() {
    let runs = import(&read_fixture("redis-csv").replace("SET", r#"set k {"a":"1","b":2}"#));
    assert_eq!(runs[0].operations[0].name, r#"set k {"a":"1","b":2}"#);
}

#[test]
fn damaged_output_gives_valid_runs_or_an_error() {
    let mut random = RandomStream::new(1, "benchmarks", 0);
    for name in [
        "k6-full",
        "hey-few",
        "oha-half-500",
        "ab-half-500",
        "pgbench-scripts",
        "sysbench-oltp",
        "redis-csv",
    ] {
        let text = Vec::from_iter(read_fixture(name).chars());
        let digits = Vec::from_iter((0..text.len()).filter(|at| text[*at].is_ascii_digit()));
        for piece in ["", "99999999999999", "e99", ".", "\n", "é", "-"].into_iter().cycle().take(28)
        {
            let at = digits[random.uniform_below(digits.len() as u32) as usize];
            let rest = if piece.is_empty() { &[] } else { &text[at + 1..] };
            let damaged = String::from_iter(&text[..at]) + piece + &String::from_iter(rest);
            for entry in import_bytes("out.txt", damaged.as_bytes()) {
                if let Ok(ImportedItem::Run(run)) = entry.item {
                    fwit_analysis::run::read_run_with_view(json!(run).to_string().as_bytes())
                        .unwrap();
                }
            }
        }
    }
}

#[test]
fn latencies_of_sysbench_with_a_rate_include_the_queue() {
    let correction = |text: &str| import(text)[0].source.as_ref().unwrap().corrected;
    let text = read_fixture("sysbench-cpu");
    assert_eq!(correction(&text), OmissionCorrection::Uncorrected);
    let with_rate =
        text.replace("Initializing random", "Target transaction rate: 50/sec\nInitializing random");
    assert_eq!(correction(&with_rate), OmissionCorrection::Corrected);
}

#[test]
fn sysbench_with_a_checkpoint_is_one_run_of_the_time_after_it() {
    let runs = import(&read_fixture("sysbench-checkpoint").repeat(2));
    assert_eq!(runs.len(), 2);
    for run in runs {
        // The sum of the printed reads, writes and fsyncs per second.
        assert!((build_run_view(&run).total.rate_per_s / 15_517.75 - 1.0).abs() < 0.01);
        assert_eq!(run.concurrency.clients, 1);
    }
}

#[test]
fn the_mean_of_pgbench_includes_failures_if_it_says_so() {
    let text = read_fixture("pgbench-including-failures");
    let includes = |text: &str| build_run_view(&import(text)[0]).latencies_include_failures();
    assert!(includes(&text) && !includes(&text.replace("(including failures)", "")));
}

#[test]
fn the_mean_of_hey_counts_the_responses_beyond_its_first_million() {
    // Five million responses of 4 ms, whose sum hey has divided by one million.
    let text = read_fixture("hey-half-500")
        .replace("\t244 responses", "\t500000 responses")
        .replace("1.0045 secs", "100.0000 secs")
        .replace("485.8331", "50000.0000")
        .replace("0.0040 secs", "0.0200 secs");
    assert_eq!(build_run_view(&import(&text)[0]).total.cluster.mean_us, 4_000.0);
}

#[test]
fn sysbench_without_transactions_counts_its_events() {
    let text = read_fixture("sysbench-oltp").replace("(138.33 per sec.)", "(0.00 per sec.)");
    assert!((build_run_view(&import(&text)[0]).total.rate_per_s - 138.3).abs() < 1.0);
}

#[test]
fn older_redis_benchmark_gives_upper_bounds() {
    let text = "====== GET ======\n  800 requests completed in 0.04 seconds\n\n10.00% <= 0.3 milliseconds\n\
        60.00% <= 0.4 milliseconds\n100.00% <= 2 milliseconds\n20000.00 requests per second\n";
    let figures: ExpectedFigures =
        serde_json::from_value(json!({ "p50_ms": 0.4, "p99_ms": 2 })).unwrap();
    figures.assert_matches_run("redis", &import(text)[0]);
}

#[test]
fn a_tool_is_recognized_by_its_fields() {
    let figures = |text: &str| {
        let total = |run: &RunFile| build_run_view(run).total;
        let totals = import(text).into_iter().map(|run| total(&run));
        Vec::from_iter(totals.map(|total| (total.issued, total.errors(), total.rate_per_s.round())))
    };
    let older_oha =
        read_fixture("oha-ok").replace("Response time distribution", "Latency distribution");
    assert_eq!(figures(&older_oha), [(200, 0, 506.0)]);

    let k6 = read_fixture("k6-legacy-half-500");
    let table = Vec::from_iter(k6.lines().filter(|line| line.contains("...:")));
    assert_eq!(figures(&table.join("\n")), figures(&k6));

    let older_redis = "SET: 50000.00 requests per second\nGET: 80000.00 requests per second\n";
    assert_eq!(figures(older_redis), [(100_000, 0, 50_000.0), (100_000, 0, 80_000.0)]);

    let ab = read_fixture("ab-half-500");
    let without_details = ab.lines().filter(|line| !line.contains("(Connect:"));
    let list = Vec::from_iter(without_details.map(|line| format!("- **{line}**")));
    assert_eq!(figures(&list.join("\n")), figures(&ab));
}

#[test]
fn an_output_needs_only_the_lines_that_are_used() {
    for (name, removed, requests, errors) in [
        (
            "hey-half-500",
            &["Details", "DNS", "req write", "resp "][..],
            488,
            ErrorCount::Exact(244),
        ),
        ("hey-half-500", &["responses"], 488, ErrorCount::Unknown),
        ("ab-resets", &["Failed", "(Connect"], 100, ErrorCount::Unknown),
        ("vegeta-half-500", &["Bytes", "Duration", "Status"], 100, ErrorCount::Exact(50)),
        ("vegeta-old-half-500", &["Success", "Status"], 100, ErrorCount::Unknown),
    ] {
        let text = read_fixture(name);
        let kept = text.lines().filter(|line| !removed.iter().any(|part| line.contains(part)));
        let total = build_run_view(&import(&Vec::from_iter(kept).join("\n"))[0]).total;
        assert_eq!(
            (total.issued, total.error_count()),
            (requests, errors),
            "{name} without {removed:?}"
        );
    }
}

#[test]
fn outputs_keep_their_headings_without_their_indentation_and_banner() {
    for (name, start) in [
        ("k6-legacy-half-500", "data_received"),
        ("k6-ok", "http_req_duration.."),
        ("vegeta-half-500", "Requests"),
    ] {
        let text = read_fixture(name);
        let table =
            Vec::from_iter(text[text.find(start).unwrap()..].lines().map(str::trim)).join("\n");
        let runs = import(&format!(
            "# Notes\n{{\n\"vus\": 2\n}}\n## oak\n\n{table}\n\n## pine\n\n{table}"
        ));
        let names = runs.iter().map(|run| run.name.split_once(": ").unwrap().1);
        assert_eq!(Vec::from_iter(names), ["oak", "pine"], "{name}");
    }
}

#[test]
fn interim_reports_of_one_attack_are_one_run() {
    let runs = import(&read_fixture("vegeta-every").repeat(2));
    assert_eq!(Vec::from_iter(runs.iter().map(|run| build_run_view(run).total.issued)), [50, 50]);
}
