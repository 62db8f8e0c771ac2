//! What the summary says about data files, compared with what the server has received.

use std::collections::BTreeSet;
use std::fs;

use fwit_test_support::rest_api::RestApi;
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::run_line;

/// Returns the summary, and the values that the server has received.
fn send(cells: &[&str], order: &str, requests: usize) -> (String, Vec<Value>) {
    let (api, folder) = (RestApi::default(), TempDir::new().unwrap());
    let step = json!({ "post": "/items", "body": { "code": "${codes.code|typed}" } });
    let plan =
        json!({ "url": api.serve(), "data": { "codes": { "order": order } }, "steps": [step] });
    fs::write(folder.path().join("plan.json"), plan.to_string()).unwrap();
    fs::write(folder.path().join("codes.csv"), format!("code\n{}", cells.join("\n"))).unwrap();
    let printed = run_line(
        folder.path(),
        &format!("run plan.json -c 2 -n {requests} --data codes=codes.csv -o run.json"),
    );
    assert_eq!(printed.code, 0, "{printed:?}");
    let shown = run_line(folder.path(), "show run.json").text;
    for note in ["more than once", "In line"] {
        assert_eq!(shown.contains(note), printed.text.contains(note), "{shown}");
    }
    let received = api
        .state()
        .requests_to("POST", "/items")
        .iter()
        .map(|request| request.json()["code"].clone())
        .collect();
    (printed.text, received)
}

#[test]
fn the_summary_says_whether_rows_were_reused() {
    for order in ["sequential", "random", "zipfian"] {
        for requests in [2, 5, 6] {
            let (text, received) = send(&["1", "2", "3", "4", "5"], order, requests);
            let is_reused =
                BTreeSet::from_iter(received.iter().map(Value::to_string)).len() < received.len();
            assert_eq!(
                text.contains("Rows of “codes” were used more than once"),
                is_reused,
                "{order}, {received:?}: {text}"
            );
        }
    }
}

#[test]
fn the_summary_names_a_text_among_numbers() {
    for cells in [
        ["1", "n/a"],
        ["12,5", "1 040,25"],
        ["2.5", "#DIV/0!"],
        ["7", "007"],
        ["1", "null"],
        ["12,5", "3"],
        ["oak", "elm"],
    ] {
        let (text, received) = send(&cells, "sequential", 2);
        let is_mixed =
            received.iter().any(Value::is_number) && received.iter().any(Value::is_string);
        assert_eq!(text.contains("In line 3 of the data file"), is_mixed, "{received:?}: {text}");
        assert!(!text.contains("In line 2"), "{text}");
    }
}
