//! Tables that were saved again with a spreadsheet or a script must give the same run.
#![allow(clippy::panic, reason = "a test says what is wrong")]

use fwit_import::detection::detect_importer;
use fwit_import::tools;
use fwit_run_file::format::RunFile;

use crate::common::{self, import_bytes, import_fixture_runs, load_fixtures};

/// Changes a row's cells to the notation of another program.
type RowTransform = fn(Vec<String>) -> Vec<String>;

fn to_german_notation(cells: Vec<String>) -> Vec<String> {
    let converted = |cell: String| match cell.as_str() {
        "true" => "WAHR".into(),
        "false" => "FALSCH".into(),
        text if text.contains('.') && text.trim_end_matches('%').parse::<f64>().is_ok() => {
            cell.replace('.', ",")
        }
        _ => cell,
    };
    cells.into_iter().map(converted).collect()
}

fn to_python_notation(cells: Vec<String>) -> Vec<String> {
    let converted = |cell: String| match cell.as_str() {
        "true" => "True".into(),
        "false" => "False".into(),
        text if text.len() < 10 && text.parse::<u32>().is_ok() => format!("{cell}.0"),
        _ => cell,
    };
    cells.into_iter().map(converted).collect()
}

fn reverse_columns(mut cells: Vec<String>) -> Vec<String> {
    cells.reverse();
    cells
}

fn resave_csv(
    text: &[u8],
    preamble: &str,
    delimiter: u8,
    quoted: bool,
    transform: RowTransform,
) -> Vec<u8> {
    let mut reader = csv::ReaderBuilder::new().has_headers(false).flexible(true).from_reader(text);
    let style = if quoted { csv::QuoteStyle::Always } else { csv::QuoteStyle::Necessary };
    let mut writer = csv::WriterBuilder::new()
        .flexible(true)
        .delimiter(delimiter)
        .quote_style(style)
        .terminator(csv::Terminator::CRLF)
        .from_writer(preamble.as_bytes().to_vec());
    for row in reader.records() {
        writer.write_record(transform(row.unwrap().iter().map(Into::into).collect())).unwrap();
    }
    writer.into_inner().unwrap()
}

/// The part of a run that does not depend on the file's name and notation.
fn run_without_source_and_names(mut run: RunFile) -> RunFile {
    run.source = None;
    run.id.clear();
    run.name.clear();
    run.plan.name.clear();
    run
}

#[test]
fn resaved_table_yields_same_run() {
    let mut tried = 0;
    for fixture in load_fixtures() {
        let head = &fixture.bytes[..fixture.bytes.len().min(64 * 1024)];
        if !detect_importer(head).is_some_and(tools::Importer::is_table) {
            continue;
        }
        let expected: Vec<RunFile> =
            import_fixture_runs(&fixture).into_iter().map(run_without_source_and_names).collect();
        let has_header = !head.starts_with(b"1");
        let mut variants: Vec<(&str, &str, u8, bool, RowTransform)> = vec![
            ("semicolons and decimal commas", "", b';', false, to_german_notation),
            ("tabs and quotes", "", b'\t', true, |cells| cells),
            ("quotes", "", b',', true, |cells| cells),
            ("numbers and truth values of Python", "", b',', false, to_python_notation),
            ("a title and an empty row", "Results of Monday\r\n\r\n", b',', false, |cells| cells),
        ];
        if has_header {
            variants.push(("other columns first", "", b',', false, reverse_columns));
        }
        for (how, preamble, delimiter, quoted, cells) in variants {
            let bytes = resave_csv(&fixture.bytes, preamble, delimiter, quoted, cells);
            let found = import_bytes("x.csv", &bytes)
                .into_iter()
                .map(common::expect_run)
                .map(run_without_source_and_names);
            let found: Vec<RunFile> = found.collect();
            assert!(found == expected, "{} with {how} is another run", fixture.name);
            tried += 1;
        }
    }
    assert!(tried > 20, "{tried}");
}

#[test]
fn header_case_and_pipe_delimiters_yield_same_run() {
    let mut tried = 0;
    for fixture in load_fixtures() {
        let head = &fixture.bytes[..fixture.bytes.len().min(64 * 1024)];
        let text = String::from_utf8_lossy(&fixture.bytes);
        let is_table = detect_importer(head).is_some_and(tools::Importer::is_table);
        let Some((header, rows)) = text.split_once('\n').filter(|_| is_table) else { continue };
        let expected: Vec<RunFile> =
            import_fixture_runs(&fixture).into_iter().map(run_without_source_and_names).collect();
        let mut variants = Vec::new();
        if !header.starts_with('1') {
            variants.push(format!("{}\n{rows}", header.to_uppercase()));
            variants.push(format!("{}\n{rows}", header.replace(['-', '_'], " ").to_lowercase()));
        }
        if !text.contains('"') {
            variants.push(text.replace(',', "|"));
            variants.push(format!("Results of Monday\n\n{}", text.replace(',', " | ")));
        }
        for text in variants {
            let found = import_bytes("x.csv", text.as_bytes()).into_iter().map(common::expect_run);
            let found: Vec<RunFile> = found.map(run_without_source_and_names).collect();
            assert!(found == expected, "{} is another run: {}", fixture.name, &text[..100]);
            tried += 1;
        }
    }
    assert!(tried > 20, "{tried}");
}

/// Logs write the name of a container or a step before each line, or before a result only.
#[test]
fn log_prefixed_result_yields_same_run() {
    let mut tried = 0;
    for fixture in load_fixtures() {
        let is_small = fixture.bytes.len() < 100_000 && fixture.bytes.starts_with(b"{");
        let text = String::from_utf8_lossy(&fixture.bytes);
        if !is_small
            || detect_importer(&fixture.bytes)
                .is_none_or(|i| i.layout == tools::RecordLayout::JsonLines)
        {
            continue;
        }
        let expected: Vec<RunFile> =
            import_fixture_runs(&fixture).into_iter().map(run_without_source_and_names).collect();
        let named = |line: &str| format!("    run-benchmark:\t{line}\n");
        for text in [
            named("started, 3 of 3 ready") + &text.lines().map(named).collect::<String>(),
            format!("Started at 10:00.\nresult: {text}\nDone.\n"),
        ] {
            let found = import_bytes("x.log", text.as_bytes()).into_iter().map(common::expect_run);
            let found: Vec<RunFile> = found.map(run_without_source_and_names).collect();
            assert!(found == expected, "{}: {}", fixture.name, &text[..100]);
            tried += 1;
        }
    }
    assert!(tried > 8, "{tried}");
}

/// Each case has the expected requests, errors, maximum in ms, and a substring of the warnings.
#[test]
fn small_files_yield_expected_figures() {
    let jmeter = "timeStamp,elapsed,label,responseCode,responseMessage,threadName,success\n";
    let german = jmeter.replace(',', ";");
    let two = |first: &str, second: &str| {
        format!("{jmeter}{first},20,GET /a,200,OK,T 1,true\n{second},30,GET /a,200,OK,T 1,true\n")
    };
    let polish = two("1795814721500", "1795814721900")
        .replacen("true", "PRAWDA", 1)
        .replacen("true", "FAŁSZ", 1);
    let transaction = "timeStamp,elapsed,label,responseCode,threadName,dataType,success,URL\n\
                       1795814721500,30,a,200,T 1,text,true,http://h/a\n\
                       1795814721500,30,All,200,T 1,,true,null\n"
        .to_string();
    let locust = "Type;Name;Request Count;Failure Count;Median Response Time;\
                  Average Response Time;Max Response Time;Requests/s;50%;99%;99,9%;100%\n\
                  GET;/a;120;3;12;14,5;88,2;12,1;12;80;88;88\n\
                  ;Aggregated;120;3;12;14,5;88,2;12,1;12;80;88;88\n";
    let artillery = r#"{"aggregate": {"counters": {"core.vusers.created.total": 10,
        "engine.http.requests": 20, "engine.http.responses": 20, "engine.http.codes.200": 18,
        "engine.http.codes.500": 2}, "histograms": {"engine.http.response_time":
        {"min": 2, "max": 41, "count": 20, "median": 5, "p99": 38}}, "firstCounterAt": 1654600000000,
        "firstMetricAt": 1654600000000, "lastMetricAt": 1654600009000}, "intermediate": []}"#;
    let k6 = |value: f64| {
        format!(
            r#"{{"metric": "http_req_duration", "type": "Point", "data": {{"time": "2026-11-20T10:00:01.5Z", "value": {value}, "tags": {{"method": "GET", "name": "a", "status": "200"}}}}}}"#
        )
    };
    let k6 = format!(
        "{}\n{}\n{}\n",
        r#"{"type": "Metric", "data": {"name": "http_req_duration", "thresholds": [{"threshold": "p(95)<200", "abortOnFail": true}, "p(99)<400"]}, "metric": "http_req_duration"}"#,
        k6(21.0),
        k6(22.0)
    );
    // Without the column `responseMessage`, only the bytes show the transaction.
    let sums = "timeStamp,elapsed,label,responseCode,threadName,dataType,success,bytes\n\
                1795814721500,20,a,307,T 1,,true,100\n1795814721520,30,b,200,T 1,text,true,110\n\
                1795814721500,50,both,200,T 1,,true,210\n";
    for (text, requests, errors, max_ms, warning) in [
        (
            format!(
                "{german}1,79581E+12;20;GET /a;200;OK;T 1;WAHR\n1,79581E+12;45;GET /a;200;OK;T 2;WAHR\n"
            ),
            2,
            0,
            45.0,
            "A spreadsheet rounded its times",
        ),
        (two("20.11.2026 10:00:01", "20.11.2026 10:00:02"), 2, 0, 30.0, "taken as UTC"),
        (two("11/20/26 10:00:01", "11/20/26 10:00:02"), 2, 0, 30.0, "taken as UTC"),
        (two("03/04/26 10:00:01", "03/04/26 10:00:02"), 2, 0, 30.0, "month/day/year"),
        (two("10:00:01.250", "10:00:02.250"), 2, 0, 30.0, "no date"),
        (two("25:21.0", "25:22.5"), 2, 0, 30.0, "no hour"),
        (two("20.11.2026 10:00", "20.11.2026 10:00"), 2, 0, 30.0, "no seconds"),
        (
            "timestamp,Elapsed,label,response_code\n1795814721.5,20,a,503\n1795814722.5,1.200,a,200\n"
                .into(),
            2,
            1,
            1200.0,
            "",
        ),
        (polish, 2, 1, 20.0, ""),
        (two("1795814721500", "1795814721900").replace(",30,", ",1'230,"), 2, 0, 1230.0, ""),
        (two("1795814721500", "1795821721900"), 2, 0, 30.0, "a pause of 1 h 56 min"),
        (transaction, 1, 0, 30.0, "transaction controllers"),
        (sums.into(), 2, 0, 30.0, "transaction controllers"),
        (
            "timeStamp,elapsed,label,responseCode,failureMessage\n1795814721500,20,a,200,wrong text\n\
             1795814721600,30,a,200,\n"
                .into(),
            2,
            1,
            30.0,
            "",
        ),
        (
            "metric_name,timestamp,metric_value,name\nhttp_req_duration,1795814721,20,a\n\
             http_req_failed,1795814721,0,a\nhttp_req_duration,1795814721,30,a\n\
             http_req_failed,1795814721,1,a\nhttp_req_duration,1795814721,25,a\n"
                .into(),
            3,
            1,
            25.0, "errors are unknown",
        ),
        (
            "\"response-time\",\"DNS+dialup\",\"status-code\",\"offset\"\n\"0.03\",\"0\",\"200\",\"0\"\n"
                .into(),
            1,
            0,
            30.0,
            "",
        ),
        (
            two("1795814721500", "1795814721600")
                .lines()
                .map(|line| format!("k6-1  | 2026-11-27T21:27:08.37Z {line}\n"))
                .collect(),
            2,
            0,
            30.0,
            "",
        ),
        (
            "elapsed,label,success\n20,a,true\n30,a,false\n".into(),
            2,
            1,
            20.0, "when requests began",
        ),
        (locust.into(), 120, 3, 88.2, "percentiles only"),
        (artillery.into(), 20, 2, 41.0, "methods"),
        (k6, 2, 0, 22.0, ""),
    ] {
        let run = common::expect_run(import_bytes("x", text.as_bytes()).remove(0));
        let view = fwit_analysis::run::summary::build_run_view(&run);
        let total = &view.total;
        assert_eq!((total.issued, total.errors()), (requests, errors), "{text}");
        assert!((total.cluster.max_us as f64 / 1e3 - max_ms).abs() < 0.1, "{text}");
        let warnings = run.source.unwrap().warnings.join(" ");
        assert!(warnings.contains(warning), "{text}: {warnings}");
    }
}

#[test]
fn names_in_another_encoding_are_reported_and_stay_distinct() {
    let text = b"timeStamp,elapsed,label,success\n1795814721000,20,Caf\xe9,true\n1795814721000,20,Caf\xe8,true\n";
    let run = common::expect_run(import_bytes("x", text).remove(0));
    assert_eq!(Vec::from_iter(run.totals.keys()), ["Caf\u{fffd}E8", "Caf\u{fffd}E9"]);
    assert!(run.source.unwrap().warnings.concat().contains("not UTF-8"));
}

/// The requests per second of a JMeter file whose rows have these times.
fn request_rate_for_timestamps(times: [&str; 3]) -> f64 {
    let row = |time: &str| format!("{time},10,a,200,T 1,true\n");
    let header = "timeStamp,elapsed,label,responseCode,threadName,success\n";
    let text = format!("{header}{}", times.map(row).concat());
    let run = common::expect_run(import_bytes("x", text.as_bytes()).remove(0));
    run.totals["a"].issued as f64 / run.window.measured_s
}

#[test]
fn timestamp_format_does_not_change_rate() {
    let expected = request_rate_for_timestamps(["1795814721500", "1795814722500", "1795814723500"]);
    for times in [
        ["1795814721.5", "1795814722.5", "1795814723.5"],
        ["27.11.2026 21:25:21,5", "27.11.2026 21:25:22,5", "27.11.2026 21:25:23,5"],
        ["23:59:58.5", "23:59:59.5", "00:00:00.5"],
        ["59:58.5", "59:59.5", "00:00.5"],
    ] {
        let rows = times.map(|time| format!("\"{time}\""));
        let found = request_rate_for_timestamps([&rows[0], &rows[1], &rows[2]]);
        assert!((found / expected - 1.0).abs() < 1e-6, "{times:?}: {found}, not {expected}");
    }
}

/// `jq` pretty-prints JSON lines or wraps them in an array, and terminals add other lines.
#[test]
fn json_from_a_terminal_or_from_jq_gives_the_same_run() {
    let mut tried = 0;
    for fixture in load_fixtures() {
        let is_small = fixture.bytes.len() < 300_000 && fixture.bytes.starts_with(b"{");
        let Some(importer) = detect_importer(&fixture.bytes).filter(|_| is_small) else {
            continue;
        };
        let documents = serde_json::Deserializer::from_slice(&fixture.bytes).into_iter();
        let Ok(documents) = documents.collect::<Result<Vec<serde_json::Value>, _>>() else {
            continue;
        };
        let spread: String = documents.iter().map(|document| format!("{document:#}\n")).collect();
        let mut variants = vec![format!("[10:00:01] INFO started\n{spread}$ \n")];
        if importer.layout == tools::RecordLayout::JsonLines {
            variants.extend([spread, format!("{:#}", serde_json::Value::from(documents))]);
        }
        let expected: Vec<RunFile> =
            import_fixture_runs(&fixture).into_iter().map(run_without_source_and_names).collect();
        for text in variants {
            let found = import_bytes("x.json", text.as_bytes()).into_iter().map(common::expect_run);
            let found: Vec<RunFile> = found.map(run_without_source_and_names).collect();
            assert!(found == expected, "{}: {}", fixture.name, &text[..200]);
            tried += 1;
        }
    }
    assert!(tried > 8, "{tried}");
}
