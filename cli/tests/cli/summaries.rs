//! The length of each command's result, and its figures for scripts.

use fwit_quantities::units::format_three_significant_digits;
use fwit_test_support::rest_api::RestApi;
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::shell::run_fwit;

pub fn run(folder: &TempDir, line: &str) -> String {
    let args = shell_words::split(line).unwrap();
    let (code, text, log) =
        run_fwit(folder.path(), &Vec::from_iter(args.iter().map(String::as_str)));
    assert_eq!(code, Some(0), "{line}: {text}{log}");
    text
}

#[test]
fn results_fit_their_budgets_and_reports_take_all_of_them() {
    let folder = TempDir::new().unwrap();
    run(&folder, "run 'no difference' -c 4 -z 20s --threshold 'p95 < 1s' -o before.json");
    run(
        &folder,
        "run 'no difference' -c 4 -z 20s --threshold 'p95 < 1s' --set seed=2 -o after.json",
    );
    let sweep =
        "run 'busy leader' -z 5s --vary clients=2,8,32 --vary sticky=on,off --repeat 3 -o sweep";
    for (line, max_lines) in [
        ("compare before.json after.json", 16),
        (sweep, 3 + 10),
        ("compare sweep", 3 + 10),
        ("show before.json", 25),
        ("capacity 'busy leader' --time 30s --at-most 60000/m -o capacity.json", 25),
        ("experiment 'three regions' --period 8s -o experiment.json", 25),
    ] {
        let text = run(&folder, line);
        let width = text.lines().map(|line| line.chars().count()).max().unwrap();
        assert!(text.lines().count() <= max_lines && width <= 80, "{line}:\n{text}");
        if !line.starts_with("run") {
            assert!(run(&folder, &format!("{line} --details")).len() > text.len(), "{line}");
        }
    }
    assert!(run(&folder, "show before.json").contains("p95 < 1s: "));
    assert!(
        run(&folder, "compare before.json after.json")
            .replace('\n', " ")
            .contains("thresholds met")
    );
    for files in ["before.json after.json", "sweep", "capacity.json", "experiment.json"] {
        run(&folder, &format!("report {files} -o report.html"));
        let command = if files.contains(' ') || files == "sweep" { "compare" } else { "show" };
        assert_eq!(
            run(&folder, &format!("{command} report.html")),
            run(&folder, &format!("{command} {files}"))
        );
    }
}

#[test]
fn the_json_summary_has_what_the_server_counted() {
    let folder = TempDir::new().unwrap();
    let api = RestApi::default();
    let mut count = 0;
    api.respond_instead(move |_, _| {
        count += 1;
        (count % 10 == 0).then(|| (500, json!({})))
    });
    let line = format!("{}/items -c 1 -n 400 --json -o r.html", api.serve());
    let (_, text, log) = run_fwit(folder.path(), &Vec::from_iter(line.split(' ')));
    assert!(log.contains("in JSON. For HTML"), "{log}");
    let summary = serde_json::from_str::<Value>(&text).unwrap()["summary"].take();
    assert_eq!(
        (&summary["status_codes"], &summary["error_share"]),
        (&json!({ "200": 360, "500": 40 }), &json!(0.1))
    );
    let latency = &summary["latency_ms"];
    assert_eq!(&summary["operations"]["get_items"]["latency_ms"], latency);
    assert_eq!(
        serde_json::from_str::<Value>(&run(&folder, "show r.html --json")).unwrap()["summary"],
        summary
    );

    // With errors, the highest figures are unknown whenever an error is the slowest response.
    let text = run(&folder, &format!("{}/items -c 1 -n 400 --json", RestApi::default().serve()));
    let latency = &serde_json::from_str::<Value>(&text).unwrap()["summary"]["latency_ms"];
    let values = ["p50", "p90", "p95", "p99", "max"].map(|name| latency[name].as_f64().unwrap());
    assert!(values.is_sorted() && latency["p99_9"].is_null(), "{latency}");

    let pgbench =
        concat!(env!("CARGO_MANIFEST_DIR"), "/../crates/import/tests/benchmarks/pgbench-count.txt");
    let shown: Value =
        serde_json::from_str(&run(&folder, &format!("show '{pgbench}' --json"))).unwrap();
    let latency = &shown["summary"]["latency_ms"];
    assert_eq!((&latency["mean"], &latency["p50"]), (&json!(0.376), &Value::Null));
}

#[test]
fn ab_fits_its_budget() {
    let folder = TempDir::new().unwrap();
    let [a, b] = [(); 2].map(|()| RestApi::default().serve());
    let plan = run(&folder, &format!("plan {a}/items --rate 50"));
    std::fs::write(folder.path().join("plan.json"), plan).unwrap();
    let line = format!("ab plan.json --a-nodes {a} --b-nodes {b} --pairs 2 --period 2");
    let (_, text, _) = run_fwit(folder.path(), &Vec::from_iter(line.split(' ')));
    assert!(text.contains("throughput") && text.lines().count() <= 25, "{text}");
    assert!(text.lines().all(|line| line.chars().count() <= 80), "{text}");
}

#[test]
fn one_refusal_has_each_hint_once() {
    let arguments = ["http://127.0.0.1:1", "-q", "5", "-q", "5", "--threshold", "p(95)<10"];
    let (code, _, log) = run_fwit(&std::env::temp_dir(), &arguments);
    assert_eq!((code, log.matches("--rate N").count()), (Some(2), 1), "{log}");
    assert!(log.contains("'errors < 1%'"), "{log}");
}

#[test]
fn the_details_have_every_section_with_text() {
    let folder = TempDir::new().unwrap();
    run(&folder, "run 'three regions' -z 5s --set subscribers=1 -o run.json");
    let summary = run(&folder, "show run.json");
    for line in ["show run.json --details", "convert run.json --to markdown"] {
        let text = Vec::from_iter(run(&folder, line).split_whitespace()).join(" ");
        for part in ["to receipt", "Latency by node", "ms, of it", "Environment"] {
            assert!(text.contains(part) && !summary.contains(part), "{part} in {line}: {text}");
        }
        for heading_of_charts in ["Heat map", "Concurrency"] {
            assert!(!text.contains(heading_of_charts), "{line}: {text}");
        }
    }
}

#[test]
fn the_csv_of_a_pair_has_the_rows_and_intervals_of_the_text() {
    let folder = TempDir::new().unwrap();
    run(&folder, "run 'busy leader' -c 8 -z 60s -o a.json");
    run(&folder, "run 'busy leader' -c 16 -z 60s -o b.json");
    let csv = run(&folder, "compare a.json b.json --csv");
    let text = run(&folder, "compare a.json b.json --details");
    let mut lines = csv.lines().map(|line| Vec::from_iter(line.rsplit(',')));
    let header = lines.next().unwrap();
    let rows = Vec::from_iter(lines);
    let column = |name: &str| header.iter().position(|known| *known == name).unwrap();
    for metric in ["p50", "p99", "throughput", "“get” p95", "“set” throughput"] {
        let row = rows.iter().rfind(|row| row[column("metric")] == metric).expect(metric);
        let [typical, low, ratio, high] = ["typical", "ratio_low", "ratio", "ratio_high"]
            .map(|name| row[column(name)].parse::<f64>().unwrap_or_else(|_| panic!("{row:?}")));
        assert!(low <= ratio && ratio <= high, "{row:?}");
        assert_eq!(row[column("significant")], "", "single runs have no test");
        assert_eq!(row[column("measure")] == "cluster", !metric.ends_with("throughput"));
        let (name, number) =
            (metric.replace(['“', '”'], ""), format_three_significant_digits(typical));
        let has_figure = |line: &str| line.starts_with(&name) && line.contains(&number);
        assert!(text.lines().any(has_figure), "{name} {number} in {text}");
    }
}

#[test]
fn the_file_of_an_experiment_has_the_headline_of_the_screen() {
    let folder = TempDir::new().unwrap();
    let printed = run(&folder, "experiment 'three regions' --period 4s -o x.json --json");
    let saved = std::fs::read_to_string(folder.path().join("x.json")).unwrap();
    let shown = run(&folder, "show x.json --json");
    let [printed, saved, shown] =
        [printed, saved, shown].map(|text| serde_json::from_str::<Value>(&text).unwrap());
    assert!(printed["answer"].as_str().unwrap().starts_with("Sticky"), "{}", printed["answer"]);
    for result in [&printed, &saved, &shown] {
        assert_eq!(result["comparisons"][0]["headline"], printed["answer"]);
    }
}
