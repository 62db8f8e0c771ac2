//! Checks docs/reference/format.md, docs/reference/plan.md and docs/examples: the examples parse, and the pages mention
//! every serialized field.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    reason = "a test fails by panicking"
)]

use std::collections::BTreeSet;

use fwit_analysis::experiment::format::BenchmarkResults;
use fwit_analysis::experiment::format::PeriodRecord;
use fwit_analysis::experiment::view::ComparisonsJson;
use fwit_analysis::run::view::BrowserResult;
use fwit_analysis::{experiment, run};
use fwit_plan::plan::serialization as plan;
use fwit_stats::sparse::{SparseHistogram, bucket_index};
use serde_json::Value;

const FORMAT_PAGE: &str = include_str!("../../../docs/reference/format.md");
const PLAN_PAGE: &str = include_str!("../../../docs/reference/plan.md");
const EXAMPLE_RUN: &str = include_str!("../../../docs/examples/run.json");

/// The examples that are files, each with its type and JSON.
const EXAMPLE_FILES: [(&str, &str); 6] = [
    ("json run", EXAMPLE_RUN),
    ("json run", include_str!("../../../docs/examples/imported-run.json")),
    ("json browser", include_str!("../../../docs/examples/browser.json")),
    ("json period", include_str!("../../../docs/examples/period.json")),
    ("json comparison", include_str!("../../../docs/examples/comparison.json")),
    ("json benchmark", include_str!("../../../docs/examples/benchmark.json")),
];

/// The pages' text without their examples, and the examples, each with its type and JSON.
fn split_prose_and_examples() -> (String, Vec<(String, String)>) {
    let mut text = String::new();
    let mut examples = Vec::new();
    let mut inside: Option<(String, String)> = None;
    for line in FORMAT_PAGE.lines().chain(PLAN_PAGE.lines()) {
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
fn reserialize_example(example_type: &str, body: &str) -> Value {
    let failed =
        |error: &dyn std::fmt::Debug| -> ! { panic!("the example `{example_type}`: {error:?}") };
    match example_type {
        "yaml" => {
            let json = fwit_plan::plan::source::to_plain_json(body.as_bytes())
                .unwrap_or_else(|e| failed(&e));
            reserialize_example("json plan", std::str::from_utf8(&json).unwrap());
            // The keys of its default mix are operations, not fields.
            Value::Null
        }
        "json plan" => {
            let read = plan::parse_plan(body).unwrap_or_else(|e| failed(&e));
            serde_json::to_value(plan::to_plan_file(&read)).unwrap()
        }
        "json run" => {
            let (read, view) =
                run::read_run_with_view(body.as_bytes()).unwrap_or_else(|e| failed(&e));
            assert_eq!(view.warnings, Vec::<String>::new());
            let mut provided = BTreeSet::new();
            let mut written = BTreeSet::new();
            let reserialized = serde_json::to_value(read).unwrap();
            collect_field_names(&serde_json::from_str(body).unwrap(), &mut provided);
            if view.file.source.is_some() {
                // Another tool's run omits fields that the first example has.
                collect_field_names(&serde_json::from_str(EXAMPLE_RUN).unwrap(), &mut provided);
            }
            collect_field_names(&reserialized, &mut written);
            let missing: Vec<&String> = written.difference(&provided).collect();
            assert!(missing.is_empty(), "a run in docs/examples lacks the fields {missing:?}");
            reserialized
        }
        "json sparse" => {
            let gaps: Vec<u32> = serde_json::from_str(body).unwrap_or_else(|e| failed(&e));
            let sparse =
                SparseHistogram::from_delta_encoded(&gaps).unwrap_or_else(|| failed(&gaps));
            assert_eq!(sparse.bucket_counts(), [(300, 2), (301, 5)]);
            assert_eq!((bucket_index(344), bucket_index(345), bucket_index(346)), (300, 300, 301));
            Value::Null
        }
        "json experiment" => {
            let read = experiment::read_and_analyze_experiment(body.as_bytes())
                .unwrap_or_else(|e| failed(&e));
            serde_json::to_value(read.0).unwrap()
        }
        "json period" => {
            let whole = body.replace("\"<run>\"", EXAMPLE_RUN);
            let read: PeriodRecord = serde_json::from_str(&whole).unwrap_or_else(|e| failed(&e));
            serde_json::to_value(read).unwrap()
        }
        "json browser" => {
            let read: BrowserResult = serde_json::from_str(body).unwrap_or_else(|e| failed(&e));
            serde_json::to_value(read).unwrap()
        }
        "json comparison" => {
            let read: ComparisonsJson =
                serde_json::from_str(&format!("[{body}]")).unwrap_or_else(|e| failed(&e));
            serde_json::to_value(read).unwrap()[0].take()
        }
        "json benchmark" => {
            let read: BenchmarkResults = serde_json::from_str(body).unwrap_or_else(|e| failed(&e));
            serde_json::to_value(read).unwrap()
        }
        other => panic!("no reader is known for ```{other}"),
    }
}

/// Collects the names of all fields, at any depth. Names below `environment` and `changes` are
/// data, and docs/reference/simulation.md describes those below `sim`.
fn collect_field_names(value: &Value, found: &mut BTreeSet<String>) {
    match value {
        Value::Object(fields) => {
            for (name, value) in fields {
                found.insert(name.clone());
                if !matches!(name.as_str(), "environment" | "changes" | "sim") {
                    collect_field_names(value, found);
                }
            }
        }
        Value::Array(items) => items.iter().for_each(|item| collect_field_names(item, found)),
        _ => {}
    }
}

#[test]
fn examples_parse_and_all_fields_are_documented() {
    let (text, mut examples) = split_prose_and_examples();
    examples.extend(EXAMPLE_FILES.map(|(info, body)| (info.to_owned(), body.to_owned())));
    let kinds: Vec<&str> = examples.iter().map(|(info, _)| info.as_str()).collect();
    for kind in ["plan", "run", "sparse", "experiment", "period", "comparison"] {
        assert!(kinds.contains(&format!("json {kind}").as_str()), "no example of a {kind}");
    }
    let mut fields = BTreeSet::new();
    for (info, body) in &examples {
        collect_field_names(&reserialize_example(info, body), &mut fields);
    }
    let described: BTreeSet<&str> =
        text.split(|c: char| !c.is_alphanumeric() && c != '_').collect();
    let missing: Vec<&String> =
        fields.iter().filter(|name| !described.contains(name.as_str())).collect();
    assert!(missing.is_empty(), "the manual does not describe the fields {missing:?}");
}
