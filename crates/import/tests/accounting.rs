//! Properties of all readers of terminal output: no output and no figure is lost silently.

use fwit_import::ImportedItem;
use fwit_run_file::format::RunFile;
use fwit_run_file::import_source::UNREAD_DATA;
use regex_lite::Regex;
use serde_json::{Value, json};

use crate::common::{expect_run, import_bytes};

struct Format {
    files: &'static [&'static str],
    /// The lines at which a shortened output may begin.
    starts: &'static [&'static str],
    /// The lines with figures that no run has. `#` stands for such a figure.
    unused: &'static str,
}

const FORMATS: [Format; 8] = [
    Format {
        files: &["benchmarks/vegeta-half-500", "benchmarks/vegeta-old-half-500"],
        starts: &[],
        unused: "^(Duration|Bytes|Success)",
    },
    Format {
        files: &[
            "benchmarks/pgbench-ok",
            "benchmarks/pgbench-scripts",
            "benchmarks/pgbench-skipped",
        ],
        starts: &["transaction type:", "duration:", "number of transactions actually"],
        unused: r"^pgbench \(.* .*#|^progress|tries|^duration|stddev|connection time =|weight|schedule lag|SQL script|\([^)]*#|^[\d.#]+ [\d#]+ |limit: .*|^latency",
    },
    Format {
        files: &[
            "benchmarks/sysbench-oltp",
            "benchmarks/sysbench-fileio",
            "benchmarks/sysbench-cpu",
        ],
        starts: &["Number of threads:", "General statistics:"],
        unused: r"LuaJIT.*#|^\[|stddev|^(read|write|other|total|queries|avg|reads/s|writes/s|fsyncs/s|events per second|total time):|MiB|^transactions: #|errors: .*\(.*#|reconnects: .*\(.*#|size|IO requests|ratio|FSYNC|limit|Report",
    },
    Format {
        files: &["benchmarks/hey-half-500", "benchmarks/oha-half-500", "benchmarks/oha-breakdown"],
        starts: &["Summary:", "  Total:"],
        unused: r"^(Success rate|Total|Total data|Size/\w+|DNS.\w+|req write|resp \w+):|\||xx only",
    },
    Format {
        files: &["benchmarks/ab-half-500"],
        starts: &["Server Software:", "Concurrency Level:", "Complete requests:"],
        unused: r"^(This is|Copyright|Benchmarking|Document Length|Time taken|Transfer rate|Connect:|Processing:|Waiting:)|transferred|across all|^Total: .*#.* |^100% |^Non-#|^#% .*longest",
    },
    Format {
        files: &["benchmarks/redis-plain", "benchmarks/redis-csv", "benchmarks/redis-quiet"],
        starts: &["  20000 requests completed"],
        unused: r#"rps=|<=|in # seconds|keep alive|^"test"|^avg min"#,
    },
    Format {
        files: &["benchmarks/k6-ok", "benchmarks/k6-legacy-half-500"],
        starts: &["  █ TOTAL RESULTS", "     data_received"],
        unused: r"^(scenarios|\*|running|default|data_|iteration|vus\.|checks_(total|succ)|\{|✓|✗|↳|orders|queue_time|http_req_(blocked|conn|rec|send|tls|wait))|^vus_max.*#.*max=|^(http_req_failed|checks\w*)\.|^script",
    },
    Format {
        files: &["fixtures/wrk/latency", "fixtures/wrk/errors"],
        starts: &["  2 threads and", "  Thread Stats"],
        unused: r"^Running (#|.*\?)|^(Req/Sec|Transfer/sec|Non-.*#.*:)|^Latency \S+ #|^Latency .*#%|#\w* read",
    },
];

fn read(file: &str) -> String {
    let text = std::fs::read_to_string(format!("{}/tests/{file}.txt", env!("CARGO_MANIFEST_DIR")));
    fwit_import::benchmark::strip_terminal_codes(&text.unwrap()) + "\n"
}

fn import(text: &str) -> Vec<RunFile> {
    import_bytes("out.txt", text.as_bytes()).into_iter().map(expect_run).collect()
}

fn figures(run: &RunFile) -> Value {
    assert_eq!(run.environment.get(UNREAD_DATA), None);
    json!([
        run.concurrency.clients,
        run.totals.values().map(|counts| counts.issued).sum::<u64>(),
        run.reported.last().map(|all| (all.mean_us, &all.percentiles))
    ])
}

#[test]
fn concatenated_outputs_give_as_many_runs_also_without_their_banners() {
    for Format { files, starts, .. } in FORMATS {
        for (file, text) in files.iter().map(|file| (file, read(file))) {
            let single = Vec::from_iter(import(&text).iter().map(figures));
            let cuts =
                starts.iter().filter_map(|start| Some(text.find(&format!("\n{start}"))? + 1));
            // oha is recognized by the line before its total.
            for cut in cuts.filter(|_| !file.contains("oha")).chain([0]) {
                let runs = import(&(text.clone() + &text[cut..].repeat(2)));
                let found = Vec::from_iter(runs.iter().map(figures));
                assert_eq!(found, [&single[..]; 3].concat(), "{file} from byte {cut}");
            }
        }
    }
}

#[test]
fn a_changed_figure_changes_the_result_or_is_listed_as_unused() {
    let number = Regex::new(r"\d+(\.\d+)*").unwrap();
    let result = |text: &str| {
        Vec::from_iter(import_bytes("out.txt", text.as_bytes()).into_iter().map(|entry| {
            match entry.item {
                Ok(ImportedItem::Run(run)) => json!(run),
                _ => Value::Null,
            }
        }))
    };
    let mut ignored = Vec::new();
    for Format { files, unused, .. } in FORMATS {
        let text = read(files[0]);
        let unused = Regex::new(unused).unwrap();
        let original = result(&text);
        for figure in number.find_iter(&text) {
            let before = &text[..figure.start()];
            let after = &text[figure.end()..];
            let line = format!(
                "{}#{}",
                before.rsplit('\n').next().unwrap(),
                after.lines().next().unwrap()
            );
            let line = Vec::from_iter(line.split_whitespace()).join(" ");
            if !unused.is_match(&line)
                && result(&format!("{before}1{}{after}", figure.as_str())) == original
            {
                ignored.push(format!("{}: {line}", files[0]));
            }
        }
    }
    assert_eq!(ignored, [""; 0]);
}

#[test]
fn an_unreadable_or_repeated_field_is_reported() {
    for (file, field, unit) in [
        ("benchmarks/pgbench-ok", "latency average", "ms"),
        ("benchmarks/sysbench-oltp", "max:", "\n"),
        ("benchmarks/hey-ok", "50% in", "secs"),
        ("benchmarks/oha-ok", "50.00% in", "ms"),
        ("benchmarks/ab-ok", "Time per request:", "[ms]"),
        ("benchmarks/k6-ok", "http_req_failed..", "%"),
        ("fixtures/wrk/latency", "99%", "s"),
    ] {
        let text = read(file);
        let line =
            text.split_inclusive('\n').find(|line| line.trim_start().starts_with(field)).unwrap();
        let number = text[..text.find(line).unwrap()].lines().count() + 1;
        let unreadable = line.replacen(unit, " parsecs\n", 1);
        for (changed, number) in [(unreadable, number), (line.repeat(2), number + 1)] {
            let runs = import(&text.replacen(line, &changed, 1));
            let loss = runs[0].environment.get(UNREAD_DATA);
            assert!(
                loss.is_some_and(|loss| loss.starts_with(&format!("Line {number} "))),
                "{file}: {changed}{loss:?}"
            );
        }
    }
}

#[test]
fn figures_that_contradict_each_other_are_reported() {
    for (file, field) in [
        ("benchmarks/pgbench-ok", "tps = "),
        ("benchmarks/hey-ok", "Requests/sec:\t"),
        ("benchmarks/ab-ok", "Requests per second:    "),
        ("fixtures/wrk/latency", "Requests/sec:"),
        ("fixtures/wrk/latency", "99%"),
    ] {
        let text = read(file);
        let (before, after) = text.split_once(field).unwrap();
        let runs = import(&format!("{before}{field} 99{}", after.trim_start()));
        assert!(runs[0].environment.contains_key(UNREAD_DATA), "{file}: {field}");
    }
}
