//! Folders of other tools' results.

use std::fs;

use fwit_test_support::rest_api::RestApi;
use tempfile::TempDir;

use crate::shell::run_fwit;

const PGBENCH: &str = include_str!("../../../crates/import/tests/benchmarks/pgbench-count.txt");

/// Each file is an output of pgbench with its own rate, changed by `edit`.
fn write_outputs(folder: &TempDir, paths: &[&str], edit: fn(&str, String) -> String) {
    for (index, path) in paths.iter().enumerate() {
        let text = edit(path, PGBENCH.replace("tps = 7969", &format!("tps = {}", 1_000 + index)));
        let path = folder.path().join(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }
}

/// The standard error and the standard output, with single spaces.
fn run(folder: &TempDir, line: &str) -> String {
    let (_, text, log) = run_fwit(folder.path(), &Vec::from_iter(line.split(' ')));
    Vec::from_iter((log + &text).split_whitespace()).join(" ")
}

#[test]
fn a_folder_has_its_baseline_first_but_named_files_keep_their_order() {
    let folder = TempDir::new().unwrap();
    write_outputs(&folder, &["out/after.txt", "out/before.txt"], |_, text| text);
    assert!(run(&folder, "compare out/after.txt out/before.txt").starts_with("after → before "));
    for n in 0..2_100 {
        fs::write(folder.path().join(format!("out/{n}.css")), "/* a */\n{\n}").unwrap();
    }
    let text = run(&folder, "compare out");
    assert!(
        text.starts_with("Skipped 2100 files") && text.contains("”. before → after "),
        "{text}"
    );
}

#[test]
fn versions_are_compared_instead_of_workloads_and_pooled_days_are_named() {
    let folder = TempDir::new().unwrap();
    let paths = ["14", "17"].map(|version| {
        ["mixed", "reads"].map(|test| {
            ["20190304", "20240910"].map(|day| format!("out/pg_{version}_{test}_{day}.log"))
        })
    });
    let paths = Vec::from_iter(paths.iter().flatten().flatten().map(String::as_str));
    write_outputs(&folder, &paths, |path, text| {
        text.replace(
            "type: <builtin: ",
            if path.contains("reads") { "type: <builtin: read " } else { "type: " },
        )
    });
    let text = run(&folder, "compare out");
    assert!(
        text.starts_with("14 → 17 ") && text.contains("2 repeats each, from different days"),
        "{text}"
    );
    let text = run(&folder, "compare out --pattern pg_{version}_reads_{repeat}");
    assert!(text.contains("by version, 2 repeats") && text.contains("omits 4 runs"), "{text}");
}

#[test]
fn shortened_outputs_under_numbered_headings_are_repeats() {
    let folder = TempDir::new().unwrap();
    write_outputs(&folder, &["a.txt", "b.txt"], |_, text| {
        let summary = &text[text.find("number of transactions actually").unwrap()..];
        let repeat = |n: u32| {
            format!("=== RUN {n} ===\n{}", summary.replace("tps = 1", &format!("tps = {n}")))
        };
        format!("{text}{}{}", repeat(2), repeat(3))
    });
    assert!(run(&folder, "compare .").contains("3 repeats each"));
}

#[test]
fn a_report_without_its_log_has_the_name_of_its_folder() {
    let folder = TempDir::new().unwrap();
    let paths =
        ["out/shop-20260216150610439/simulation.log", "out/shop-20260216151138261/js/stats.json"];
    write_outputs(&folder, &paths, |path, _| {
        let log = include_str!("../../../crates/import/tests/fixtures/gatling/simulation-3.2.log");
        let report = include_str!("../../../crates/import/tests/fixtures/gatling/stats.json");
        if path.contains("stats") { report } else { log }.into()
    });
    let text = run(&folder, "compare out");
    assert!(text.contains(" → shop"), "{text}");
}

#[test]
fn one_run_in_two_formats_is_no_repeat() {
    let folder = TempDir::new().unwrap();
    let output = include_str!("../../../crates/import/tests/benchmarks/k6-ok.txt");
    let summary = r#"{"metrics": {"http_reqs": {"count": 408, "rate": 404.8},
        "http_req_duration": {"med": 3.9}, "vus_max": {"max": 2}}}"#;
    for build in ["a", "b"] {
        fs::write(folder.path().join(format!("{build}.log")), output).unwrap();
        fs::write(folder.path().join(format!("{build}.json")), summary).unwrap();
    }
    let text = run(&folder, "compare .");
    assert!(text.starts_with("a → b ") && !text.contains("repeats each"), "{text}");
    assert!(text.contains("2 duplicate runs left out"), "{text}");
}

#[test]
fn every_command_reports_an_unreadable_value() {
    let folder = TempDir::new().unwrap();
    write_outputs(&folder, &["a.txt", "b.txt"], |_, text| text.replace("0.376 ms", "0.376 ticks"));
    let ports = [(); 2].map(|()| std::net::TcpListener::bind("127.0.0.1:0").unwrap());
    let [a, b] = ports.each_ref().map(|port| format!("redis://{}", port.local_addr().unwrap()));
    for line in [
        "show a.txt",
        "compare a.txt b.txt",
        "compare a.txt b.txt --csv",
        "convert a.txt -o a.json",
        &format!("ab --a-nodes {a} --b-nodes {b} --pairs 4 --no-save --load cat<a.txt"),
    ] {
        let text = run(&folder, line);
        assert!(text.contains("its value or unit can't be read"), "{line}: {text}");
    }
}

#[test]
fn runs_are_named_by_their_files_and_two_sweeps_are_repeats_only_on_request() {
    let folder = TempDir::new().unwrap();
    let api = RestApi::default();
    let load = format!("run {}/items -c 1", api.serve());
    run(&folder, &format!("{load} -n 5 -o before.json"));
    run(&folder, &format!("{load} -n 50 -o after.json"));
    let text = run(&folder, "compare before.json after.json");
    assert!(text.starts_with("before → after "), "{text}");
    let sweep = format!("{load} --vary requests=5,6 --repeat 2 -o sweep");
    run(&folder, &sweep);
    // The listing of the folder then begins with a run of the second sweep.
    let files = fs::read_dir(folder.path().join("sweep")).unwrap();
    let first = files.map(|file| file.unwrap().path()).min().unwrap();
    fs::rename(&first, first.with_file_name("renamed.json")).unwrap();
    let text = run(&folder, "compare sweep");
    assert!(text.contains("2 repeats each") && !text.contains("renamed"), "{text}");
    assert_eq!(run(&folder, "compare sweep --repeats file"), text);

    run(&folder, &sweep);
    let text = run(&folder, "compare sweep");
    assert!(text.starts_with("sweep 1 → sweep 2") && text.contains("2 repeats each"), "{text}");
    assert!(run(&folder, "compare sweep --repeats sweep").contains("4 repeats each"));
}
