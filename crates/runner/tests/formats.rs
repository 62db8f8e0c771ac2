//! Every version of every format can be read. There is one original file for each.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use fwit_analysis::run::intervals::regression::{
    RunWithView, evaluate_baseline_rules, parse_baseline_rule,
};
use fwit_analysis::run::link::decode_run_link;
use fwit_analysis::run::view::Percentile;
use fwit_analysis::{experiment, run};
use fwit_plan::plan::serialization;
use fwit_plan::protocol;
use fwit_view_model::experiment::stored_sentences::with_sentences;
use serde_json::Value;

use crate::experiment::stored_headline;

macro_rules! fixture {
    ($name:literal) => {
        include_bytes!(concat!("../../../tests/fixtures/formats/", $name)).as_slice()
    };
}

fn as_utf8(bytes: &[u8]) -> &str {
    std::str::from_utf8(bytes).unwrap()
}

#[test]
fn plans_and_protocols_open() {
    let plan = serialization::parse_plan(as_utf8(fixture!("plan-1.json"))).unwrap();
    assert_eq!((plan.cluster.nodes.len(), plan.thresholds.is_empty()), (3, false));
    let protocol = protocol::parse_protocol("custom", as_utf8(fixture!("dialect-1.json"))).unwrap();
    assert!(
        protocol.operations().len() > 3
            && protocol.supports_leader_discovery()
            && protocol.supports_event_subscriptions()
    );
}

#[test]
fn old_run_versions_open_without_data_loss() {
    let (_, first) = run::read_run_with_view(fixture!("run-1.json")).unwrap();
    // The service time of version 1 is the latency at the cluster.
    assert_eq!(first.total.cluster.count, first.total.successes());
    assert!(
        first.file.verification.is_some() && first.file.thresholds.len() == 2,
        "{:?}",
        first.file.thresholds
    );
    let (_, second) = run::read_run_with_view(fixture!("run-2.json.gz")).unwrap();
    assert!(second.total.successes() > 20 && second.file.verification.is_some());
    assert_eq!((second.file.nodes.len(), second.file.thresholds.len()), (3, 1));
    let linked = decode_run_link(as_utf8(fixture!("link-1.txt")).trim()).unwrap();
    assert_eq!(run::summary::build_run_view(&linked).total.outcomes, second.total.outcomes);
    let coarse = decode_run_link(as_utf8(fixture!("link-2.txt")).trim()).unwrap();
    let seconds = run::summary::build_run_view(&coarse).seconds;
    assert!(seconds.len() > 600 && seconds[100..600].iter().all(|second| second.successes > 0));
}

#[test]
fn old_experiment_versions_open_and_are_upgraded() {
    let (file, stopped) =
        experiment::read_and_analyze_experiment(fixture!("experiment-1.json")).unwrap();
    assert!(file.version == 7 && stopped.pairs_used == 0 && !stopped.periods.is_empty());
    let (_, second) =
        experiment::read_and_analyze_experiment(fixture!("experiment-2.json.gz")).unwrap();
    let (_, third) =
        experiment::read_and_analyze_experiment(fixture!("experiment-3.json.gz")).unwrap();
    assert_eq!((second.pairs_used, third.pairs_used), (4, 4));
    let medians = |view: &experiment::view::ExperimentView| {
        let run = view.variants.iter().filter_map(|variant| variant.run.as_ref());
        run.map(|run| run.total.cluster.at_us[Percentile::P50]).collect::<Vec<_>>()
    };
    assert_eq!(medians(&second), medians(&third));
}

/// A load must not be sent to an address that browsers interpret differently, but existing results
/// can be read.
#[test]
fn results_with_now_rejected_addresses_still_open() {
    let (mut file, _) =
        experiment::read_and_analyze_experiment(fixture!("experiment-3.json.gz")).unwrap();
    file.base.cluster.protocol = "insi".into();
    file.base.cluster.sim = None;
    file.base.cluster.nodes = serde_json::from_str(
        r#"[{"name":"n1","url":"http://127.1:7101"},{"name":"n2","url":"http://node.1"}]"#,
    )
    .unwrap();
    let bytes = serde_json::to_vec(&file).unwrap();
    let (again, view) = experiment::read_and_analyze_experiment(&bytes).unwrap();
    assert_eq!(again.base, file.base);
    assert_eq!(view.pairs_used, 4);
    assert!(experiment::read_experiment(&bytes).is_err(), "it can't be carried out again");
    file.periods.clear();
    assert!(experiment::read_and_analyze_experiment(&serde_json::to_vec(&file).unwrap()).is_err());
}

/// Files as the release of December 2026 wrote them.
#[test]
fn files_of_the_last_release_open_with_their_checks() {
    use fwit_analysis::checks::{CheckKind, CheckStatus, overall_status};
    serialization::parse_plan(as_utf8(fixture!("release-2026-12/plan.json"))).unwrap();
    protocol::parse_protocol("custom", as_utf8(fixture!("release-2026-12/protocol.json"))).unwrap();
    let (_, plain) = run::read_run_with_view(fixture!("release-2026-12/run.fwit.json")).unwrap();
    assert_eq!(overall_status(&plain.file.checks), CheckStatus::Passed, "{:?}", plain.file.checks);
    let (_, verified) =
        run::read_run_with_view(fixture!("release-2026-12/run-verify-fault.fwit.json")).unwrap();
    for kind in [CheckKind::ReadsAreFresh, CheckKind::WritesKept] {
        let check = verified.file.checks.iter().find(|check| check.kind == kind);
        assert_eq!(
            check.map(|check| check.status),
            Some(CheckStatus::Passed),
            "{:?}",
            verified.file.checks
        );
    }
    let (_, search) =
        run::read_run_with_view(fixture!("release-2026-12/capacity.fwit.json.gz")).unwrap();
    assert!(search.file.capacity.as_ref().is_some_and(|capacity| capacity.per_s > 0.0));
    for bytes in [
        fixture!("release-2026-12/experiment.fwit.json.gz"),
        fixture!("release-2026-12/ab-load.fwit.json"),
    ] {
        let (file, view) = experiment::read_and_analyze_experiment(bytes).unwrap();
        assert_eq!((file.version, view.pairs_used), (7, file.design.pairs));
        assert!(view.judged.primaries().all(|metric| !metric.tests.id.is_empty()));
    }
    for link in as_utf8(fixture!("release-2026-12/links.txt")).lines() {
        // Chat and mail programs may wrap a link and append punctuation.
        let wrapped = |data: &str| format!("{}\r\n{}).", &data[..70], &data[70..]);
        match link.split_once('=').unwrap() {
            ("#/link?run", data) => {
                assert_eq!(
                    decode_run_link(&wrapped(data)).unwrap().id,
                    decode_run_link(data).unwrap().id
                );
            }
            (_, data) => drop(fwit_plan::plan::decode_plan_link(data).unwrap()),
        }
    }
}

#[test]
fn plans_and_protocols_with_workload_features_open() {
    let plan = serialization::parse_plan(as_utf8(fixture!("plan-3.json"))).unwrap();
    assert_eq!(
        (
            plan.switches.cleanup,
            plan.data["users"].rows,
            serialization::to_plan_file(&plan).version
        ),
        (Some(true), 40, 7)
    );
    let protocol =
        fwit_plan::protocol::parse_protocol("custom", as_utf8(fixture!("dialect-2.json"))).unwrap();
    assert_eq!((protocol.operations().len(), protocol.features().len()), (4, 7));
}

#[test]
fn each_version_of_a_plan_or_protocol_is_read_as_the_current_one() {
    let read = |kind: &str, version: u32| {
        let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/fixtures/formats");
        std::fs::read_to_string(format!("{folder}/{kind}-{version}.json")).unwrap()
    };
    for version in 1..=7 {
        let plan = serialization::parse_plan(&read("plan", version)).unwrap();
        assert_eq!(serialization::to_plan_file(&plan).version, 7);
        assert_eq!(serialization::parse_plan(&serialization::plan_to_json(&plan)), Ok(plan));
        let protocol = protocol::parse_protocol("custom", &read("dialect", version)).unwrap();
        assert_eq!(protocol.source_file().version, 7);
    }
}

#[test]
fn stored_plans_and_runs_keep_their_routing() {
    let mut plans = Vec::new();
    for run in [fixture!("run-1.json"), fixture!("run-2.json.gz"), fixture!("run-3.json.gz")] {
        plans.push(run::read_run_with_view(run).unwrap().0.plan);
    }
    for plan in [fixture!("plan-1.json"), fixture!("plan-2.json"), fixture!("plan-6.json")] {
        plans.push(serialization::to_plan_file(&serialization::parse_plan(as_utf8(plan)).unwrap()));
    }
    // Each combination of the three fields that an earlier release accepted.
    for (is_disabled, sends_to_leader, read_from, expected) in [
        (false, false, None, "sticky sticky"),
        (false, true, None, "leader leader"),
        (true, false, None, "home home"),
        (true, true, None, "home home"),
        (false, false, Some("home"), "home leader"),
        (false, true, Some("leader"), "leader leader"),
        (false, true, Some("followers"), "followers leader"),
        (false, false, Some("nearest"), "nearest leader"),
    ] {
        for plan in plans.iter().filter(|plan| plan.has_leader()) {
            let mut stored = serde_json::json!(plan);
            stored["disable_leader_stickiness"] = is_disabled.into();
            stored["send_to_leader"] = sends_to_leader.into();
            stored["read_from"] = read_from.into();
            let stored: serialization::PlanFile = serde_json::from_value(stored).unwrap();
            for routing in [stored.routing(), stored.with_defaults().routing()] {
                assert_eq!(format!("{} {}", routing.reads(), routing.writes()), expected);
            }
        }
    }
}

#[test]
fn an_older_benchmark_keeps_its_differences() {
    let (_, view) = experiment::read_and_analyze_experiment(fixture!("experiment-4.json")).unwrap();
    assert!(view.judged.primaries().any(|m| m.tests.difference.is_some()));
}

#[test]
fn results_without_uncompressed_sizes_open() {
    let (file, view) = run::read_run_with_view(fixture!("run-3.json.gz")).unwrap();
    let bytes = view.total.bytes.unwrap();
    assert!(file.version == 6 && bytes.received.is_none() && bytes.transferred > Some(0));
    let (file, view) =
        experiment::read_and_analyze_experiment(fixture!("experiment-5.json.gz")).unwrap();
    assert_eq!((file.version, view.pairs_used), (7, 4));
}

#[test]
fn a_start_time_with_a_time_zone_is_converted() {
    let (mut file, _) = run::read_run_with_view(fixture!("run-2.json.gz")).unwrap();
    file.started_at = "2026-01-01T12:00:00+05:30".into();
    let (_, view) = run::read_run_with_view(&serde_json::to_vec(&file).unwrap()).unwrap();
    assert_eq!(view.file.started_at, "2026-01-01T06:30:00.000Z");
}

#[test]
fn files_with_logins_rolling_faults_and_comparison_links_open() {
    protocol::parse_protocol("custom", as_utf8(fixture!("dialect-3.json"))).unwrap();
    serialization::parse_plan(as_utf8(fixture!("release-2026-12-28/plan.json"))).unwrap();
    let [own_api, rolling, search] = [
        fixture!("release-2026-12-28/run-login-data-cleanup.fwit.json.gz"),
        fixture!("release-2026-12-28/run-rolling-fault.fwit.json.gz"),
        fixture!("release-2026-12-28/capacity.fwit.json.gz"),
    ]
    .map(|bytes| run::read_run_with_view(bytes).unwrap().0);
    assert!(
        own_api.login.is_some()
            && own_api.cleanup.unwrap().deleted > 0
            && rolling.faults[0].rolling.is_some()
    );
    assert!(search.capacity.unwrap().sustained_step().is_some());
    let links = as_utf8(fixture!("release-2026-12-28/links.txt"))
        .split(['=', ',', '\n'])
        .filter(|part| part.starts_with("1.") || part.starts_with("2."));
    assert_eq!(links.filter_map(|link| decode_run_link(link).ok()).count(), 3);
}

#[test]
fn a_saved_experiment_keeps_its_verdict_and_explains_it_after_added_pairs() {
    let (mut file, view) = experiment::read_and_analyze_experiment(fixture!(
        "release-2026-12-28/experiment.fwit.json.gz"
    ))
    .unwrap();
    assert!(
        stored_headline(&view).ends_with("throughput 52 % lower."),
        "{}",
        stored_headline(&view)
    );
    file.extended.push(Default::default());
    let view = experiment::analyze_experiment(&file).unwrap();
    assert!(view.judged.caveats.contains(&experiment::caveat::ExperimentCaveat::AddedPairs));
    assert!(!stored_headline(&view).starts_with("No "), "{}", stored_headline(&view));
}

/// The sentences, and the ratio that they show, are written anew from the periods whenever an
/// experiment is opened.
fn remove_sentences_of_comparisons(value: &mut Value) {
    match value {
        Value::Object(fields) => {
            fields.retain(|name, _| !["headline", "text", "ratio"].contains(&name.as_str()));
            fields.values_mut().for_each(remove_sentences_of_comparisons);
        }
        Value::Array(items) => items.iter_mut().for_each(remove_sentences_of_comparisons),
        _ => {}
    }
}

/// The texts of the lists of warnings stay in `warnings`, and checks keep their kinds.
fn remove_migrated_fields(value: &mut Value) {
    const MIGRATED: [&str; 6] =
        ["version", "signs", "instrument", "limits", "hints", "all_periods"];
    match value {
        Value::Object(fields) => {
            let is_check = fields.contains_key("kind") && fields.contains_key("status");
            fields.retain(|name, _| {
                !(MIGRATED.contains(&name.as_str()) || is_check && name == "name")
            });
            fields.values_mut().for_each(remove_migrated_fields);
        }
        Value::Array(items) => items.iter_mut().for_each(remove_migrated_fields),
        _ => {}
    }
}

/// Whether `read` has every value of `stored`. Numbers may differ in their notation.
fn has_every_value(read: &Value, stored: &Value) -> bool {
    match stored {
        Value::Object(fields) => {
            fields.iter().all(|(name, value)| has_every_value(&read[name], value))
        }
        Value::Array(items) => {
            items.iter().enumerate().all(|(i, item)| has_every_value(&read[i], item))
        }
        Value::Number(number) => read.as_f64() == number.as_f64(),
        other => read == other,
    }
}

#[test]
fn files_and_links_of_29_december_open_completely() {
    let folder =
        concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/fixtures/formats/release-2026-12-29");
    let entries =
        [folder.into(), format!("{folder}/sweep")].map(|path| std::fs::read_dir(path).unwrap());
    let mut results = 0;
    for path in entries.into_iter().flatten().map(|entry| entry.unwrap().path()) {
        let name = path.file_name().unwrap().to_str().unwrap();
        if !name.contains(".fwit.") && !name.contains(".checkpoint.") {
            continue;
        }
        let bytes = std::fs::read(&path).unwrap();
        let mut stored: Value =
            serde_json::from_slice(&fwit_run_file::decompress_and_decode(&bytes).unwrap()).unwrap();
        remove_sentences_of_comparisons(stored.get_mut("comparisons").unwrap_or(&mut Value::Null));
        remove_migrated_fields(&mut stored);
        let read = match stored["format"].as_str().unwrap() {
            "fwit-run" => serde_json::to_string(&run::read_run_with_view(&bytes).unwrap().0),
            _ => {
                let read = experiment::read_and_analyze_experiment(&bytes).unwrap();
                serde_json::to_string(&with_sentences(read).0)
            }
        };
        let read = serde_json::from_str(&read.unwrap()).unwrap();
        assert!(has_every_value(&read, &stored), "{name}");
        results += 1;
    }
    assert_eq!(results, 11);
    serialization::parse_plan(as_utf8(fixture!("release-2026-12-29/plan.json"))).unwrap();
    let yaml = fwit_plan::yaml::to_json_text(as_utf8(fixture!("release-2026-12-29/plan.yaml")));
    serialization::parse_plan(&yaml.unwrap()).unwrap();
    protocol::parse_protocol("custom", as_utf8(fixture!("release-2026-12-29/protocol.json")))
        .unwrap();
    let links = as_utf8(fixture!("release-2026-12-29/links.txt"))
        .split(['=', ',', '\n'])
        .filter(|part| part.starts_with("1.") || part.starts_with("2."));
    assert_eq!(links.filter(|link| decode_run_link(link).is_ok()).count(), 9);
}

#[test]
fn the_latest_results_open() {
    for bytes in [fixture!("run-4.json.gz"), fixture!("run-5.json.gz"), fixture!("run-6.json.gz")] {
        let (file, view) = run::read_run_with_view(bytes).unwrap();
        assert!(file.version == 6 && view.total.successes() > 0);
        assert!(file.checks.iter().any(|check| check.name == "requests succeed"));
    }
    for bytes in [fixture!("experiment-6.json.gz"), fixture!("experiment-7.json.gz")] {
        let (file, view) = experiment::read_and_analyze_experiment(bytes).unwrap();
        assert_eq!((file.version, view.pairs_used), (7, 4));
    }
}

/// Both are runs of one plan, whose jobs take 300 ms.
#[test]
fn the_single_tries_of_an_older_run_are_not_taken_for_whole_waits() {
    let [old, new] = [fixture!("run-5-polling.json.gz"), fixture!("run-6.json.gz")]
        .map(|bytes| run::read_run_with_view(bytes).unwrap());
    let threshold =
        fwit_plan::plan::threshold::parse_threshold("wait.p50 > 300ms", &["wait"]).unwrap();
    for ((file, view), counts_each_try) in [(&old, true), (&new, false)] {
        assert_eq!(file.counts_each_try_of("wait"), counts_each_try);
        assert_eq!(run::threshold::evaluate_threshold(&threshold, view.into()).pass, Some(true));
    }
    let rule = parse_baseline_rule("wait.p50 +50%", &["wait"]).unwrap();
    let [baseline, run] = [&old, &new].map(|(file, view)| RunWithView { file, view });
    assert!(evaluate_baseline_rules(&[rule], baseline, run)[0].detail.contains("Record it again"));
}

#[test]
fn warnings_that_a_run_has_only_as_text_get_their_levels() {
    let mut stored: Value = serde_json::from_slice(fixture!("run-1.json")).unwrap();
    stored["health"] = serde_json::json!({
        "signs": ["Late.", "Cached."], "instrument": ["Late."], "limits": ["Few."],
        "hints": ["Longer."], "facts": [],
    });
    let health = run::read_run_with_view(stored.to_string().as_bytes()).unwrap().0.health;
    assert_eq!(health.problems(), ["Few.", "Late.", "Cached."]);
    assert_eq!((health.client_side_warnings(), health.hints()), (vec!["Late."], vec!["Longer."]));
}

#[test]
fn results_open_although_their_plan_would_need_consent() {
    let (mut file, _) =
        experiment::read_and_analyze_experiment(fixture!("experiment-6.json.gz")).unwrap();
    let operations = serde_json::json!([
        { "name": "list", "kind": "read", "pool": "notes", "key_from": { "pointer": "/*/id" },
          "request": { "method": "GET", "path": "/notes" } },
        { "name": "remove", "kind": "write", "pool": "notes", "key": "forget",
          "request": { "method": "DELETE", "path": "/notes/${key}" } },
    ]);
    file.base.cluster.custom.as_mut().unwrap().operations =
        serde_json::from_value(operations).unwrap();
    file.base.mix.insert("remove".into(), 1);
    let bytes = serde_json::to_vec(&file).unwrap();
    assert_eq!(experiment::read_and_analyze_experiment(&bytes).unwrap().0.base, file.base);
    assert!(experiment::read_experiment(&bytes).is_err(), "it can't be run again");
}
