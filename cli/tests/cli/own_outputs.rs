//! Every file that fwit writes is read correctly, or is refused by name and skipped in folders.

use std::fs;

use fwit_export::ExportFormat;
use fwit_test_support::rest_api::{RestApi, read_plan};
use serde_json::Value;
use tempfile::TempDir;

use crate::shell::run_fwit;

#[test]
fn every_output_is_read_or_refused_by_name() {
    let folder = TempDir::new().unwrap();
    let run = |line: &str| run_fwit(folder.path(), &Vec::from_iter(line.split(' ')));
    let write = |name: &str, text: &str| fs::write(folder.path().join(name), text).unwrap();
    let stdout = |line: &str| {
        let (code, stdout, stderr) = run(line);
        assert_eq!(code, Some(0), "{line}: {stderr}");
        stdout
    };
    let requests_in = |name: &str| {
        serde_json::from_str::<Value>(&stdout(&format!("show {name} --json"))).unwrap()["requests"]
            .clone()
    };
    let url = RestApi::default().serve();
    write("plan.json", &read_plan(&url, "/items", 2).to_string());
    write("curl.txt", &format!("curl {url}/items"));
    let summary = stdout(
        "run plan.json -z 2s --threshold errors<1% -o out/run.json --log out/log --junit out/junit --markdown out/markdown --json",
    );
    write("out/summary", &summary);
    let log = fs::read_to_string(folder.path().join("out/log")).unwrap();
    write("out/resaved-log", &log.replace(',', ";"));
    write("out/error", &run("check missing.json --json").1);
    stdout("run plan.json --native -n 20 -o other.json");
    for format in ["json", "csv", "markdown"] {
        write(
            &format!("out/compared-{format}"),
            &stdout(&format!("compare out/run.json other.json --{format}")),
        );
    }
    stdout("protocol curl.txt -o out/protocol");
    stdout("export k6 quick -o out/script");
    let expected = requests_in("out/run.json");
    for format in ExportFormat::ALL {
        let has_run = matches!(
            format,
            ExportFormat::HtmlReport | ExportFormat::HdrLog | ExportFormat::HdrPercentiles
        );
        let name = format!("{}/{}", if has_run { "runs" } else { "out" }, format.name());
        stdout(&format!("convert out/run.json --to {} -o {name}", format.name()));
        if has_run {
            let requests = requests_in(&name);
            assert_eq!(requests["errors_known"], format == ExportFormat::HtmlReport, "{name}");
            // The log has only whole seconds.
            assert!(
                format == ExportFormat::HdrLog || requests["issued"] == expected["issued"],
                "{name}: {requests}"
            );
        }
    }

    for entry in fs::read_dir(folder.path().join("out"))
        .unwrap()
        .flatten()
        .filter(|entry| entry.file_name() != "run.json")
    {
        let (code, _, error) = run(&format!("show out/{}", entry.file_name().display()));
        assert!(
            code == Some(1) && error.contains("It has no results to read. This is "),
            "{entry:?}: {error}"
        );
    }
    write("out/end-of-log", log.split_once('\n').unwrap().1);
    write("out/plan", &stdout("plan --yaml"));
    let checked: Value = serde_json::from_str(&stdout("check out --json")).unwrap();
    assert_eq!(checked["requests"], expected);
}
