//! Checks docs/format.md, docs/plan.md and docs/examples: the examples can be read, and the pages
//! mention every field that is written.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    reason = "a test fails by panicking"
)]

use std::collections::BTreeSet;

use fwit_model::plan::wire as plan;
use fwit_report::experiment::benchmark::Benchmark;
use fwit_report::experiment::view::ComparisonFile;
use fwit_report::experiment::wire::PeriodFile;
use fwit_report::run::view::BrowserFile;
use fwit_report::{experiment, run};
use fwit_stats::sparse::{Sparse, bucket};
use serde_json::Value;

const FORMAT: &str = include_str!("../../../docs/format.md");
const PLAN: &str = include_str!("../../../docs/plan.md");
const RUN: &str = include_str!("../../../docs/examples/run.json");

/// The examples that are files, each with its type and JSON.
const FILES: [(&str, &str); 6] = [
    ("json run", RUN),
    ("json run", include_str!("../../../docs/examples/imported-run.json")),
    ("json browser", include_str!("../../../docs/examples/browser.json")),
    ("json period", include_str!("../../../docs/examples/period.json")),
    ("json comparison", include_str!("../../../docs/examples/comparison.json")),
    ("json benchmark", include_str!("../../../docs/examples/benchmark.json")),
];

/// The pages' text without their examples, and the examples, each with its type and JSON.
fn pages() -> (String, Vec<(String, String)>) {
    let (mut text, mut examples) = (String::new(), Vec::new());
    let mut inside: Option<(String, String)> = None;
    for line in FORMAT.lines().chain(PLAN.lines()) {
        inside = match (inside, line.strip_prefix("```")) {
            (None, Some(info)) => Some((info.into(), String::new())),
            (None, None) => {
                text += line;
                text.push('\n');
                None
            }
            (Some(example), Some(_)) => {
                examples.push(example);
                None
            }
            (Some((info, body)), None) => Some((info, body + line + "\n")),
        };
    }
    assert!(inside.is_none(), "an example has no end");
    (text, examples)
}

/// Reads an example and writes it again, with every field.
fn written_again(info: &str, body: &str) -> Value {
    let failed = |why: &dyn std::fmt::Debug| -> ! { panic!("the example `{info}`: {why:?}") };
    match info {
        "json plan" => {
            let read = plan::read(body).unwrap_or_else(|e| failed(&e));
            serde_json::to_value(plan::to_file(&read)).unwrap()
        }
        "json run" => {
            let (read, view) = run::open(body.as_bytes()).unwrap_or_else(|e| failed(&e));
            assert_eq!(view.warnings, Vec::<String>::new());
            let (mut given, mut written) = (BTreeSet::new(), BTreeSet::new());
            let again = serde_json::to_value(read).unwrap();
            names(&serde_json::from_str(body).unwrap(), &mut given);
            if view.source.is_some() {
                // Another tool's run omits fields that the first example has.
                names(&serde_json::from_str(RUN).unwrap(), &mut given);
            }
            names(&again, &mut written);
            let lacks: Vec<&String> = written.difference(&given).collect();
            assert!(lacks.is_empty(), "a run in docs/examples lacks the fields {lacks:?}");
            again
        }
        "json sparse" => {
            let gaps: Vec<u32> = serde_json::from_str(body).unwrap_or_else(|e| failed(&e));
            let sparse = Sparse::from_gaps(&gaps).unwrap_or_else(|| failed(&gaps));
            assert_eq!(sparse.cells(), [(300, 2), (301, 5)]);
            assert_eq!((bucket(344), bucket(345), bucket(346)), (300, 300, 301));
            Value::Null
        }
        "json experiment" => {
            let read = experiment::open(body.as_bytes()).unwrap_or_else(|e| failed(&e));
            serde_json::to_value(read.0).unwrap()
        }
        "json period" => {
            let whole = body.replace("\"<run>\"", RUN);
            let read: PeriodFile = serde_json::from_str(&whole).unwrap_or_else(|e| failed(&e));
            serde_json::to_value(read).unwrap()
        }
        "json browser" => {
            let read: BrowserFile = serde_json::from_str(body).unwrap_or_else(|e| failed(&e));
            serde_json::to_value(read).unwrap()
        }
        "json comparison" => {
            let read: ComparisonFile = serde_json::from_str(body).unwrap_or_else(|e| failed(&e));
            serde_json::to_value(read).unwrap()
        }
        "json benchmark" => {
            let read: Benchmark = serde_json::from_str(body).unwrap_or_else(|e| failed(&e));
            serde_json::to_value(read).unwrap()
        }
        other => panic!("no reader is known for ```{other}"),
    }
}

/// Collects the names of all fields, at any depth. Names below `environment` and `changes` are
/// data, and docs/simulation.md describes those below `sim`.
fn names(value: &Value, found: &mut BTreeSet<String>) {
    match value {
        Value::Object(fields) => {
            for (name, value) in fields {
                found.insert(name.clone());
                if !matches!(name.as_str(), "environment" | "changes" | "sim") {
                    names(value, found);
                }
            }
        }
        Value::Array(items) => items.iter().for_each(|item| names(item, found)),
        _ => {}
    }
}

#[test]
fn examples_open_and_their_fields_are_described() {
    let (text, mut examples) = pages();
    examples.extend(FILES.map(|(info, body)| (info.to_owned(), body.to_owned())));
    let kinds: Vec<&str> = examples.iter().map(|(info, _)| info.as_str()).collect();
    for kind in ["plan", "run", "sparse", "experiment", "period", "comparison"] {
        assert!(kinds.contains(&format!("json {kind}").as_str()), "no example of a {kind}");
    }
    let mut fields = BTreeSet::new();
    for (info, body) in &examples {
        names(&written_again(info, body), &mut fields);
    }
    let described: BTreeSet<&str> =
        text.split(|c: char| !c.is_alphanumeric() && c != '_').collect();
    let missing: Vec<&String> =
        fields.iter().filter(|name| !described.contains(name.as_str())).collect();
    assert!(missing.is_empty(), "the manual does not describe the fields {missing:?}");
}
