//! Folders with copies, strays and different loads: what is grouped, and what is only listed.

use std::fmt::Write;
use std::fs;

use serde_json::{Value, json};
use tempfile::TempDir;

use crate::run_line;

fn write(folder: &TempDir, path: &str, text: &str) {
    let path = folder.path().join("out").join(path);
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    fs::write(path, text).unwrap();
}

/// Ten seconds of k6. The median is 1000 ms divided by the rate.
fn k6_summary(clients: u32, rate: u32, has_failed: bool) -> String {
    let count = 10 * rate;
    let median = 1000.0 / f64::from(rate);
    let failed = if has_failed { count } else { 0 };
    let metrics = json!({
        "http_reqs": { "count": count, "rate": rate },
        "http_req_duration": { "avg": median, "med": median, "max": 3.0 * median },
        "http_req_failed": { "passes": failed, "fails": count - failed, "value": u8::from(has_failed) },
        "vus_max": { "max": clients },
    });
    json!({ "metrics": metrics }).to_string()
}

/// Each run has its path without the extension, its clients and its rate.
fn k6_folder(runs: &[(&str, u32, u32)]) -> TempDir {
    let folder = TempDir::new().unwrap();
    for (path, clients, rate) in runs {
        write(&folder, &format!("{path}.json"), &k6_summary(*clients, *rate, false));
    }
    folder
}

fn jmeter_samples(labels: &[&str]) -> String {
    let mut text = "timeStamp,elapsed,label,responseCode,success,allThreads\n".to_string();
    for (index, label) in labels.iter().cycle().take(60).enumerate() {
        let time = 1_700_000_000_000 + 100 * index;
        writeln!(text, "{time},{},{label},200,true,2", 5 + index % 7).unwrap();
    }
    text
}

fn compare(folder: &TempDir, flags: &str) -> String {
    let printed = run_line(folder.path(), &format!("compare out {flags}"));
    assert_eq!(printed.code, 0, "{printed:?}");
    printed.text
}

fn compare_json(folder: &TempDir) -> Value {
    let (_, text, _) = crate::shell::run_fwit(folder.path(), &["compare", "out", "--json"]);
    serde_json::from_str(&text).unwrap()
}

#[test]
fn runs_with_different_loads_are_listed_under_their_own_names_without_a_winner() {
    let folder = k6_folder(&[("smoke", 1, 4), ("soak", 20, 100), ("spike", 200, 500)]);
    let text = compare(&folder, "");
    for row in ["smoke 1 client 4.00 250", "soak 20 clients 100 10.0", "spike 200 clients 500 2.00"]
    {
        assert!(text.contains(row), "{row}: {text}");
    }
    assert!(text.contains("listed and not ranked"), "{text}");
    assert!(!["best", "faster", "slower"].iter().any(|word| text.contains(word)), "{text}");

    let ranked = k6_folder(&[("smoke", 20, 4), ("soak", 20, 100), ("spike", 20, 500)]);
    assert!(compare(&ranked, "").contains("spike is best"));
    let fields = |json: Value| Vec::from_iter(json.as_object().unwrap().keys().cloned());
    let listed = fields(compare_json(&folder));
    assert!(fields(compare_json(&ranked)).iter().all(|field| listed.contains(field)));
}

#[test]
fn flags_win_over_a_list_and_name_its_groups() {
    let folder = k6_folder(&[("smoke", 1, 4), ("soak", 20, 100), ("spike", 200, 500)]);
    let text = compare(&folder, "--by clients");
    assert!(text.contains("20 clients") && !text.contains("not ranked"), "{text}");
    assert!(compare(&folder, "--across clients").contains("500/s at 200 clients"));
    assert!(compare(&folder, "--by clients --baseline soak").starts_with("20 clients vs. "));
}

#[test]
fn a_baseline_selects_its_dimension_and_another_load_is_named_beside_the_headline() {
    let folder = k6_folder(&[
        ("oak/list", 20, 50),
        ("oak/search", 20, 10),
        ("yew/list", 40, 100),
        ("yew/search", 40, 20),
    ]);
    let text = compare(&folder, "--baseline yew");
    assert!(text.starts_with("yew → oak") && text.contains("Changed: clients 40 → 20"), "{text}");

    let folder = k6_folder(&[("smoke", 1, 4), ("soak", 20, 100), ("spike", 200, 500)]);
    let text = compare(&folder, "--baseline smoke");
    assert!(!text.contains("best") && !text.contains("are worse"), "{text}");
}

#[test]
fn a_failed_run_keeps_its_number() {
    let folder = k6_folder(&[("run-1/try-1", 9, 20), ("run-1/try-2", 9, 21)]);
    for run in 2..=14 {
        write(&folder, &format!("run-{run}/try-1.json"), &k6_summary(9, 20 + run, run == 10));
    }
    let text = compare(&folder, "");
    assert!(text.contains("run-10/try-1 9 clients 0 "), "{text}");
    assert!(text.contains("Most requests failed in 1 of them"), "{text}");
}

#[test]
fn a_failed_run_is_not_the_baseline_of_a_ranking() {
    let folder = k6_folder(&[("birch", 9, 50), ("cedar", 9, 1000)]);
    write(&folder, "ash.json", &k6_summary(9, 5000, true));
    let text = compare(&folder, "");
    assert!(text.starts_with("birch vs. ") && text.contains("cedar is best"), "{text}");
}

#[test]
fn a_few_runs_stand_apart_from_a_grid() {
    let folder = k6_folder(&[("pilot/first/try", 3, 77)]);
    for (server, rate) in [("oak", 100), ("pine", 200)] {
        for clients in [1, 4, 16] {
            let summary = k6_summary(clients, rate * clients, false);
            write(&folder, &format!("{server}/c{clients}.json"), &summary);
        }
    }
    let text = compare(&folder, "");
    assert!(text.starts_with("oak → pine") && text.contains("across clients"), "{text}");
    assert!(text.contains("are not compared") && text.contains("3 clients 77.0"), "{text}");
}

#[test]
fn copies_count_once_but_equal_summaries_are_no_copies() {
    let folder = TempDir::new().unwrap();
    for name in ["aggregate.csv", "summary.csv", "tree.jtl"] {
        write(&folder, name, &jmeter_samples(&["home"]));
    }
    let text = compare(&folder, "");
    assert!(text.contains("All files have the same run") && text.contains("2 duplicate"), "{text}");

    let text = compare(&k6_folder(&[("oak", 9, 50), ("pine", 9, 50), ("yew", 9, 50)]), "");
    assert!(text.contains("all 3") && !text.contains("duplicate"), "{text}");
    let text = compare(&k6_folder(&[("oak", 9, 123), ("latest", 9, 123), ("yew", 9, 50)]), "");
    assert!(text.contains("1 duplicate run"), "{text}");
}

#[test]
fn readings_of_a_server_are_not_requests() {
    let folder = TempDir::new().unwrap();
    write(&folder, "oak.jtl", &jmeter_samples(&["home"]));
    write(&folder, "pine.jtl", &jmeter_samples(&["home", "cart"]));
    let readings = jmeter_samples(&["web1 CPU", "web1 Memory"]).replace(",200,true,2", ",,true,0");
    write(&folder, "server.jtl", &readings);
    let text = compare(&folder, "");
    assert!(text.contains("oak → pine") && text.contains("Skipped 1 file"), "{text}");
}

#[test]
fn every_output_says_that_a_limit_left_runs_out() {
    let folder = TempDir::new().unwrap();
    let line =
        |run| format!("# build {run}\nSET: {}.00 requests per second, p50=0.2 msec\n", 1000 + run);
    write(&folder, "all.md", &String::from_iter((0..205).map(line)));
    for command in
        ["compare out", "compare out --json", "compare out --csv", "show out/all.md --json"]
    {
        let printed = run_line(folder.path(), command);
        assert!(printed.text.contains("first 200"), "{command}: {:?}", printed.text.get(..600));
    }
}

#[test]
fn across_makes_rows_even_if_each_name_has_its_own_load() {
    let folder =
        k6_folder(&[("smoke", 1, 4), ("soak", 20, 100), ("night", 20, 90), ("spike", 200, 500)]);
    let text = compare(&folder, "--across clients");
    assert!(!text.contains("makes no rows") && !text.contains("best"), "{text}");
    assert!(["smoke", "soak", "night", "spike"].iter().all(|name| text.contains(name)), "{text}");
    assert!(compare(&folder, "--across clients --by name").contains("makes no rows"));
}

#[test]
fn rows_that_form_no_curve_have_a_range_and_no_peak() {
    let folder = k6_folder(&[("oak/r", 20, 40), ("elm/r", 20, 500), ("fir/r", 20, 100)]);
    let text = compare(&folder, "--across folder");
    assert!(text.contains("ranges from 40.0/s (oak) to 500/s (elm)"), "{text}");
}

#[test]
fn samples_of_an_api_are_not_called_reads() {
    let folder = TempDir::new().unwrap();
    for label in ["GET /cart", "Checkout"] {
        write(&folder, "run.jtl", &jmeter_samples(&["GET /items", "POST /orders", label]));
        let text = run_line(folder.path(), "show out/run.jtl").text;
        assert!(text.contains(label) && !text.contains("Reads"), "{text}");
    }
}

#[test]
fn files_with_only_means_say_that_tails_are_not_compared() {
    let folder = k6_folder(&[("old", 20, 100), ("new", 20, 101)]);
    assert!(!compare(&folder, "").contains("Only mean"));
    for (name, rate) in [("old.json", 100), ("new.json", 101)] {
        write(&folder, name, &k6_summary(20, rate, false).replace("\"med\"", "\"min\""));
    }
    let text = compare(&folder, "");
    assert!(text.contains("Only mean latencies are known"), "{text}");
}

#[test]
fn each_endpoint_with_more_errors_is_named() {
    let folder = TempDir::new().unwrap();
    let samples = jmeter_samples(&["home", "cart", "list", "pay", "help"]);
    write(&folder, "old.jtl", &samples);
    let fail = |text: String, label| {
        text.replacen(&format!("{label},200,true"), &format!("{label},500,false"), 10)
    };
    write(&folder, "new.jtl", &["cart", "pay"].into_iter().fold(samples, fail));
    let text = compare(&folder, "");
    assert!(text.contains("Errors rose in “cart” and “pay”."), "{text}");
    let details = compare(&folder, "--details");
    assert!(details.contains("cart 0 83.3") && details.contains("home 0 0"), "{details}");
}

/// Three servers at three loads. `oak` is the fastest, and `fir` the slowest.
fn grid_of_servers() -> TempDir {
    let folder = TempDir::new().unwrap();
    for (server, rate) in [("elm", 20), ("fir", 3), ("oak", 70)] {
        for clients in [2, 4, 8] {
            write(
                &folder,
                &format!("{server}/c{clients}.json"),
                &k6_summary(clients, rate * clients, false),
            );
        }
    }
    folder
}

#[test]
fn a_baseline_leaves_the_runs_apart_that_fit_no_group() {
    let folder = grid_of_servers();
    write(&folder, "pilot/c50.json", &k6_summary(50, 7, false));
    assert_eq!(compare(&folder, "--baseline elm"), compare(&folder, ""));
}

#[test]
fn a_grid_shows_its_rates_and_names_its_winner() {
    let text = compare(&grid_of_servers(), "");
    assert!(text.contains("oak is best throughout") && text.contains("p50 3.5× faster"), "{text}");
    assert!(text.contains("8 clients 160 24.0 560"), "{text}");
}

#[test]
fn the_slow_tail_of_one_endpoint_is_named_although_the_whole_run_hides_it() {
    let folder = TempDir::new().unwrap();
    for (name, slow_ms) in [("old.jtl", 20), ("new.jtl", 90)] {
        let mut text = "timeStamp,elapsed,label,responseCode,success\n".to_string();
        for index in 0..9_000_u64 {
            let endpoint = index % 30;
            let ms = if endpoint == 7 && index < 1_500 { slow_ms } else { 20 };
            writeln!(text, "{},{ms},page{endpoint},200,true", 1_700_000_000_000 + index).unwrap();
        }
        write(&folder, name, &text);
    }
    let text = compare(&folder, "");
    assert!(text.contains("“page7” p99 4.5× slower"), "{text}");
}

#[test]
fn the_one_run_of_several_that_is_not_comparable_is_named() {
    let folder = TempDir::new().unwrap();
    let samples = jmeter_samples(&["home"]);
    write(&folder, "elm.jtl", &samples);
    write(&folder, "fir.jtl", &samples.replacen(",5,", ",6,", 1));
    write(&folder, "oak.jtl", &samples.replacen("200,true", "404,true", 25));
    let text = compare(&folder, "--by run");
    assert!(text.contains("Not comparable for oak"), "{text}");
}

#[test]
fn peaks_make_repeats_only_if_all_are_close() {
    let compare_peaks = |before: [u32; 3], after: [u32; 3]| {
        let folder = TempDir::new().unwrap();
        for (side, peaks, rate) in [("before", before, 400), ("after", after, 100)] {
            for (day, peak) in (1..).zip(peaks) {
                write(
                    &folder,
                    &format!("{side}/2026-01-0{day}.json"),
                    &k6_summary(peak, rate + day, false),
                );
            }
        }
        compare(&folder, "")
    };
    let uneven = compare_peaks([100, 103, 200], [5, 8, 15]);
    assert!(!uneven.contains("repeats") && uneven.contains("103 clients"), "{uneven}");
    let close = compare_peaks([100, 103, 101], [99, 100, 104]);
    assert!(close.contains("3 repeats each") && !close.contains("clients"), "{close}");
    let apart = compare_peaks([100, 103, 101], [20, 21, 20]);
    assert!(apart.contains("3 repeats each") && apart.contains("100–103"), "{apart}");
}

#[test]
fn unknown_errors_are_never_shown_as_none() {
    let folder = TempDir::new().unwrap();
    for (name, clients) in [("calm", 5), ("busy", 50), ("peak", 400)] {
        write(
            &folder,
            &format!("{name}.json"),
            &k6_summary(clients, clients, false).replace("http_req_failed", "other"),
        );
    }
    fs::write(folder.path().join("failed.json"), k6_summary(5, 5, true)).unwrap();
    for line in [
        "compare out",
        "compare out --details",
        "compare out --by name",
        "compare out/calm.json out/busy.json --markdown",
        "compare failed.json out/calm.json",
        "show out/calm.json",
        "convert out/calm.json --to markdown",
    ] {
        let text = run_line(folder.path(), line).text;
        assert!(
            text.contains("unknown")
                && !["no errors", " 0 %", "errors fell"].iter().any(|claim| text.contains(claim)),
            "{line}: {text}"
        );
    }
    assert_eq!(run_line(folder.path(), "check out/calm.json --strict").code, 4);

    run_line(folder.path(), "convert out/calm.json --to summary-csv -o calm.csv");
    let row = &crate::read_request_log(&folder.path().join("calm.csv"))[0];
    assert_eq!(["issued", "errors", "network"].map(|name| &row[name]), ["50", "", ""]);

    let (_, saved, _) = crate::shell::run_fwit(folder.path(), &["convert", "out/calm.json"]);
    let mut earlier: Value = serde_json::from_str(&saved).unwrap();
    earlier["version"] = json!(4);
    earlier["source"]["missing_failures"].take();
    earlier["source"]["warnings"] =
        json!(["It does not say how many requests failed: none is counted as failed."]);
    write(&folder, "earlier.json", &earlier.to_string());
    let shown = run_line(folder.path(), "show out/earlier.json --json").text;
    assert!(shown.contains(r#""errors":0,"errors_known":false"#), "{shown}");
}

#[test]
fn an_instant_sample_before_a_transaction_is_not_its_child() {
    let folder = TempDir::new().unwrap();
    let mut text = "timeStamp,elapsed,label,responseCode,threadName,success,URL\n".to_string();
    for start in (1_700_000_000_000_u64..).step_by(2_000).take(5) {
        writeln!(
            text,
            "{start},0,click,500,t 1-1,false,null\n{start},1000,open,500,t 1-1,false,null"
        )
        .unwrap();
    }
    write(&folder, "run.jtl", &text);
    let shown = run_line(folder.path(), "show out --json").text;
    assert!(shown.contains(r#""issued":10,"#), "{shown}");
}

fn hey_output(command: &str, ms: f64, rate: u32) -> String {
    let s = ms / 1e3;
    format!(
        "{command}\n\nSummary:\n  Total:\t30.0000 secs\n  Average:\t{s:.4} secs\n  Requests/sec:\t{rate}\n\n\
         Latency distribution:\n  50% in {s:.4} secs\n\nStatus code distribution:\n  [200]\t{} responses\n\n",
        30 * rate
    )
}

#[test]
fn the_command_above_an_output_states_its_load() {
    let folder = TempDir::new().unwrap();
    let outputs = [("-c 2", 10.0, 200), ("-c=10", 48.0, 208), ("-z 30s", 250.0, 199)]
        .map(|(flag, ms, rate)| hey_output(&format!("$ ./hey {flag} http://a/"), ms, rate));
    write(&folder, "hey.txt", &outputs.concat());
    let text = compare(&folder, "");
    assert!(["2 clients", "10 clients", "50 clients"].iter().all(|it| text.contains(it)), "{text}");
    assert!(!text.contains("slower"), "{text}");
}

#[test]
fn the_label_of_a_note_makes_no_repeats() {
    let note = "Server log:\n  first request at 09:03\n\n";
    for (rule, titles) in [("----------\n\n", ["With checks", "Without checks", ""]), ("", [""; 3])]
    {
        let folder = TempDir::new().unwrap();
        let outputs = titles.iter().zip([8.0, 2.0, 50.0]);
        let outputs =
            outputs.map(|(title, ms)| format!("{rule}{}{note}", hey_output(title, ms, 200)));
        write(&folder, "notes.txt", &String::from_iter(outputs));
        let text = compare(&folder, "");
        assert!(["8.00", "2.00", "50.0"].iter().all(|ms| text.contains(ms)), "{text}");
        assert!(
            rule.is_empty() || text.contains("Without checks") && !text.contains("Server log"),
            "{text}"
        );
    }
}

#[test]
fn the_statistics_of_jmeter_are_read_unless_their_samples_are_there() {
    let folder = TempDir::new().unwrap();
    for (name, ms) in [("before", 40), ("after", 80)] {
        let row = json!({
            "sampleCount": 3000, "errorCount": 0, "meanResTime": ms, "medianResTime": ms, "maxResTime": 9 * ms,
            "pct1ResTime": 2 * ms, "pct2ResTime": 3 * ms, "pct3ResTime": 4 * ms, "throughput": 50.0,
        });
        write(
            &folder,
            &format!("{name}/statistics.json"),
            &json!({ "Login": row, "Total": row }).to_string(),
        );
    }
    let text = compare(&folder, "");
    assert!(text.starts_with("before → after") && text.contains("2.0× slower"), "{text}");
    assert!(["40.0", "160", "320", "50.0"].iter().all(|figure| text.contains(figure)), "{text}");

    write(&folder, "after/run.jtl", &jmeter_samples(&["Login"]));
    assert_eq!(compare_json(&folder)["runs"].as_array().unwrap().len(), 2);
    assert!(!compare(&folder, "").contains("80.0"));

    write(&folder, "before.jtl", &jmeter_samples(&["Logout"]));
    assert_eq!(compare_json(&folder)["runs"].as_array().unwrap().len(), 2);
}

#[test]
fn a_folder_without_results_names_the_tool_and_what_is_missing() {
    let folder = TempDir::new().unwrap();
    write(&folder, "index.html", "<!DOCTYPE html><title>Apache JMeter Dashboard</title>");
    let printed = run_line(folder.path(), "compare out");
    assert!(printed.code == 1 && printed.text.contains("or the .jtl file"), "{printed:?}");
}

#[test]
fn messages_that_differ_only_in_an_address_count_together() {
    let folder = TempDir::new().unwrap();
    let mut text = "RUN\tshop.Browse\tbrowse\t1700000000000\t \t3.6.1\n".to_owned();
    for index in 0..45_u64 {
        let timeout = format!("Request timeout to shop/192.0.2.{}:443", index % 3);
        let error = if index < 30 { &timeout } else { "Premature close" };
        let time = 1_700_000_000_000 + 100 * index;
        writeln!(text, "REQUEST\t\thome\t{time}\t{}\tKO\t{error}", time + 20).unwrap();
    }
    write(&folder, "simulation.log", &text);
    let text = run_line(folder.path(), "show out/simulation.log").text;
    assert!(text.contains("Request timeout") && !text.contains("Premature"), "{text}");
}

#[test]
fn a_comparison_names_each_file_that_is_cut_off() {
    let folder = TempDir::new().unwrap();
    let samples = |label| jmeter_samples(&[label]);
    write(&folder, "whole.jtl", &samples("Login"));
    for (name, rows) in [("first.jtl", 50), ("second.jtl", 55)] {
        let text = samples("Login");
        let end_of_rows = text.match_indices('\n').nth(rows).unwrap().0;
        write(&folder, name, &text[..end_of_rows + 6]);
    }
    let text = compare(&folder, "").replace("\n  ", " ");
    assert!(text.contains("In “first” and “second”: The file is cut off"), "{text}");
}
