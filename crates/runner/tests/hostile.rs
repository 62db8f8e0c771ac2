//! Untrusted files, plans, links and messages: they are read or rejected, but never cause a panic.
//! Earlier failures are in `hostile.proptest-regressions`.
//!
//! To run more cases: `PROPTEST_CASES=20000 cargo test --release -p fwit-runner --test runner
//! hostile`.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    reason = "a test fails by panicking"
)]

use std::sync::LazyLock;

use fwit_analysis::run::recovery::{RunCheckpoint, recover_run};
use fwit_analysis::{experiment, run};
use fwit_engine::live_run::StopHandle;
use fwit_plan::plan::{decode_plan_link, encode_plan_link, preset_plan, serialization};
use fwit_plan::protocol::{self, OperationArgs, ProtocolResponse};
use fwit_quantities::units::Micros;
use fwit_runner::report::RunMetadata;
use fwit_test_support::test_run::TestRun;
use proptest::prelude::*;

use crate::cluster::FakeCluster;

/// A whole run on a fake cluster, with stages, thresholds, events and a read-back.
static SAMPLE_RUN: LazyLock<fwit_run_file::format::RunFile> = LazyLock::new(|| {
    let mut plan = preset_plan("quick").unwrap();
    plan.load.clients = 4;
    plan.load.duration = Micros::from_secs(5.0);
    plan.subscribers = 1;
    plan.switches.verify = true;
    let cluster = FakeCluster::new(5.0);
    let clock = cluster.clock.clone();
    let run = TestRun::new(plan, cluster.clone(), clock, "r1".into(), None, StopHandle::default());
    let ended = cluster.clock.block_on(run.execute(|_| {})).unwrap().unwrap();
    run.to_run_file(ended, &RunMetadata::default())
});

/// An experiment with that run in its periods.
static SAMPLE_EXPERIMENT_JSON: LazyLock<Vec<u8>> = LazyLock::new(|| {
    let mut file = experiment::stickiness_experiment(&preset_plan("quick").unwrap());
    file.design.pairs = 2;
    file.design.order = vec![vec![0, 1], vec![1, 0]];
    let period = |pair: u32, variant: u32, started_s: f64| {
        serde_json::json!({ "pair": pair, "attempt": 1, "arm": variant, "started_s": started_s,
            "leader": ["n1", "n1"], "run": *SAMPLE_RUN })
    };
    let mut value = serde_json::to_value(&file).unwrap();
    value["ended"] = "completed".into();
    value["periods"] =
        vec![period(0, 0, 0.0), period(0, 1, 10.0), period(1, 1, 20.0), period(1, 0, 30.0)].into();
    serde_json::to_vec(&value).unwrap()
});

#[test]
fn rejects_invalid_histogram_with_its_json_path() {
    let mut value = serde_json::to_value(&*SAMPLE_RUN).unwrap();
    value["series"]["seconds"][3]["ops"]["get"]["cluster"] = vec![7].into();
    let error = fwit_run_file::read_run_file(value.to_string().as_bytes()).unwrap_err().to_string();
    assert!(error.contains("series.seconds[3].ops.get.cluster"), "{error}");
    assert!(error.contains("not a sparse histogram"), "{error}");
}

/// Tags and notes are saved in the file. Errors about their limits include the JSON path.
#[test]
fn file_labels_round_trip_and_are_bounded() {
    use fwit_run_file::labels::UserLabels;
    use fwit_run_file::relabel::replace_labels_in_json;
    let labels = UserLabels::from_user_input("base line, é", "two\nlines").unwrap();
    let too_many = UserLabels { tags: vec!["x".into(); 21], note: String::new() };
    let run_json = serde_json::to_string(&*SAMPLE_RUN).unwrap();
    assert!(!run_json.contains("labels"));
    let labelled = replace_labels_in_json(&run_json, &labels).unwrap();
    let (file, view) = run::read_run_with_view(labelled.as_bytes()).unwrap();
    assert_eq!((&file.labels, &view.file.labels), (&labels, &labels));
    // Writing a file and editing its labels give the same text.
    assert_eq!(serde_json::to_string(&file).unwrap(), labelled);
    let error =
        run::read_run_with_view(replace_labels_in_json(&run_json, &too_many).unwrap().as_bytes())
            .unwrap_err();
    assert_eq!(error.to_string(), "This run is damaged at labels: 21 tags: up to 20 are possible.");

    let experiment_json = std::str::from_utf8(&SAMPLE_EXPERIMENT_JSON).unwrap();
    let labelled = replace_labels_in_json(experiment_json, &labels).unwrap();
    let (file, view) = experiment::read_and_analyze_experiment(labelled.as_bytes()).unwrap();
    assert_eq!((&file.labels, &view.labels), (&labels, &labels));
    let wrong = replace_labels_in_json(experiment_json, &too_many).unwrap();
    let error = experiment::read_and_analyze_experiment(wrong.as_bytes()).unwrap_err();
    assert!(error.to_string().contains("at labels: 21 tags"), "{error}");
}

/// Replacements for values.
const HOSTILE_JSON_VALUES: [&str; 18] = [
    "-5",
    "1e300",
    "1e999",
    "-1e-300",
    "NaN",
    "null",
    "true",
    "0",
    "-0.0",
    "4294967295",
    "18446744073709551615",
    "18446744073709551616",
    "0.30000000000000004",
    "[]",
    "{}",
    "\"\"",
    "\"\\u0000\\ud800\"",
    "\"<img src=x onerror=alert(1)>\"",
];

/// A mutation of a text: its kind, its relative position, and its parameter.
type Mutation = (u8, f64, u16);

fn mutations_strategy() -> impl Strategy<Value = Vec<Mutation>> {
    proptest::collection::vec((0..9_u8, 0.0..1.0_f64, any::<u16>()), 1..5)
}

fn apply_mutations(text: &[u8], edits: &[Mutation]) -> Vec<u8> {
    let mut bytes = text.to_vec();
    for (kind, position, parameter) in edits {
        let at = (position * bytes.len() as f64) as usize;
        let to = (at + 1 + usize::from(*parameter) % 64).min(bytes.len());
        // Replaces the value after the next colon.
        let value = bytes.iter().skip(at).position(|b| *b == b':').map(|i| at + i + 1);
        let end = value.map(|from| {
            let mut rest = bytes.iter().skip(from);
            from + rest.position(|b| matches!(b, b',' | b'}' | b']')).unwrap_or_default()
        });
        match kind {
            0 if at < bytes.len() => bytes[at] ^= 1 << (parameter % 8),
            1 => drop(bytes.drain(at..to)),
            2 => {
                let span = bytes[at..to].to_vec();
                bytes.splice(at..at, span);
            }
            3 => drop(bytes.splice(at..at, parameter.to_le_bytes())),
            4 | 5 if value.is_some() => {
                let new = HOSTILE_JSON_VALUES[usize::from(*parameter) % HOSTILE_JSON_VALUES.len()]
                    .bytes();
                bytes.splice(value.unwrap()..end.unwrap(), new);
            }
            6 => bytes.truncate(at),
            7 => drop(bytes.splice(at..at, b"[".repeat(usize::from(*parameter) % 400))),
            _ => {
                // Duplicates a field.
                let span = bytes[at..to].to_vec();
                bytes.splice(at..to, [span.clone(), b",".to_vec(), span].concat());
            }
        }
    }
    bytes
}

fn assert_numbers_are_finite(view: &run::view::RunView) {
    for row in view.by_op.iter().chain([&view.total]) {
        assert!(row.rate_per_s.is_finite() && row.rate_per_s >= 0.0, "{}", row.rate_per_s);
        assert!(row.cluster.mean_us.is_finite(), "{}", row.cluster.mean_us);
    }
    assert!(view.file.window.measured_s >= 0.0);
    let json = serde_json::to_string(view).unwrap();
    assert!(!json.contains("inf") || view.file.name.contains("inf") || json.contains("info"));
}

proptest! {
    #[test]
    fn mutated_runs_never_panic(edits in mutations_strategy(), packed in any::<bool>()) {
        let text = serde_json::to_vec(&*SAMPLE_RUN).unwrap();
        let mut bytes = apply_mutations(&text, &edits);
        if packed {
            use std::io::Write;
            let mut gzip = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
            gzip.write_all(&bytes).unwrap();
            bytes = apply_mutations(&gzip.finish().unwrap(), &edits[..edits.len() - 1]);
        }
        if let Ok((file, view)) = run::read_run_with_view(&bytes) {
            assert_numbers_are_finite(&view);
            let again = run::read_run_with_view(&serde_json::to_vec(&file).unwrap()).unwrap();
            prop_assert_eq!(again.0, file);
        }
    }

    #[test]
    fn mutated_experiments_never_panic(edits in mutations_strategy()) {
        if let Ok((file, view)) = experiment::read_and_analyze_experiment(&apply_mutations(&SAMPLE_EXPERIMENT_JSON, &edits)) {
            for variant in view.variants.iter().filter_map(|variant| variant.run.as_ref()) {
                assert_numbers_are_finite(variant);
            }
            prop_assert!(experiment::read_and_analyze_experiment(&serde_json::to_vec(&file).unwrap()).is_ok());
        }
    }

    #[test]
    fn mutated_recovery_data_never_panics(edits in mutations_strategy(), of_head in any::<bool>()) {
        let checkpoint = RunCheckpoint::from_run(SAMPLE_RUN.clone());
        let broken = |text: &str, really: bool| {
            let bytes = if really { apply_mutations(text.as_bytes(), &edits) } else { text.into() };
            String::from_utf8_lossy(&bytes).into_owned()
        };
        let parts = [broken(&checkpoint.seconds, !of_head), checkpoint.seconds.clone()];
        if let Ok(file) = recover_run(&broken(&checkpoint.head, of_head), &parts) {
            // It may still be rejected when it is read as a file, but must not cause a panic.
            let _ = run::read_run_with_view(&serde_json::to_vec(&file).unwrap());
        }
    }

    #[test]
    fn mutated_plans_and_links_never_panic(edits in mutations_strategy(), any in "\\PC{0,80}") {
        let plan = preset_plan("quick").unwrap();
        let text = apply_mutations(serialization::plan_to_json(&plan).as_bytes(), &edits);
        if let Ok(plan) = serialization::parse_plan(&String::from_utf8_lossy(&text)) {
            prop_assert_eq!(serialization::parse_plan(&serialization::plan_to_json(&plan)), Ok(plan));
        }
        let link = apply_mutations(encode_plan_link(&plan).as_bytes(), &edits);
        let _ = decode_plan_link(&String::from_utf8_lossy(&link));
        let _ = decode_plan_link(&any);
    }

    #[test]
    fn mutated_protocols_never_panic(edits in mutations_strategy(), which in any::<usize>(), any in "\\PC{0,40}") {
        let name = protocol::BUILT_IN_PROTOCOLS[which % protocol::BUILT_IN_PROTOCOLS.len()];
        let built_in = fwit_plan::json::to_compact_string(protocol::built_in_protocol(name).unwrap().source_file());
        let text = String::from_utf8_lossy(&apply_mutations(built_in.as_bytes(), &edits)).into_owned();
        let _ = fwit_request_import::import_selected_operations(&text, &[]);
        if let Ok(protocol) = protocol::parse_protocol(protocol::CUSTOM_PROTOCOL, &text) {
            let choice = OperationArgs { key: &any, value: &any, version: &any };
            for op in 0..=protocol.operations().len() {
                let request = protocol.build_request(op, &choice);
                prop_assert!(request.path.starts_with('/'), "{request:?}");
                let response = ProtocolResponse { status: 200, bytes: 1, text: Some(&any), headers: &[] };
                let _ = protocol.classify_response(protocol.operations().get(op), &response);
            }
            let _ = (protocol.parse_node_status(&any), protocol.extract_published_events(&any), protocol.subscription(&any, None));
            let again = fwit_plan::json::to_compact_string(protocol.source_file());
            prop_assert_eq!(protocol::parse_protocol(protocol::CUSTOM_PROTOCOL, &again), Ok(protocol));
        }
    }

    #[test]
    fn mutated_node_responses_never_panic(edits in mutations_strategy(), any in "\\PC{0,80}", status in any::<u16>()) {
        for name in protocol::BUILT_IN_PROTOCOLS {
            let protocol = protocol::built_in_protocol(name).unwrap();
            let status_json = br#"{"status":"ok","node":"n1","role":"leader","leader_url":"http://h:1","data":{"topic":"t","run":"r1","publisher":1,"seq":2,"sent_us":3}}"#;
            let bytes = apply_mutations(status_json, &edits);
            let text = String::from_utf8_lossy(&bytes);
            for text in [&*text, &*any] {
                let _ = protocol.parse_node_status(text);
                let _ = protocol.extract_published_events(text);
                let _ = protocol.extract_leader_hint(Some(text));
                for op in 0..protocol.operations().len() {
                    let response = ProtocolResponse { status, bytes: text.len() as u64, text: Some(text), headers: &[] };
                    let _ = protocol.classify_response(protocol.operations().get(op), &response);
                    let _ = (protocol.extract_value(op, text), protocol.extract_version(op, Some(text)));
                }
            }
        }
    }
}
