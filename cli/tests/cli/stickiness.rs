//! The trade-off of stickiness in each kind of result, and the threshold `spread`.

use serde_json::{Value, json};
use tempfile::TempDir;

use crate::shell::run_fwit;
use crate::summaries::run;

const LOAD: &str = "run 'saturated leader' -z 20s";

#[test]
fn every_kind_of_result_has_the_gain_and_the_price() {
    let folder = TempDir::new().unwrap();
    let assert_has = |line: &str, parts: &[&str]| {
        let text = Vec::from_iter(run(&folder, line).split_whitespace()).join(" ");
        assert!(parts.iter().all(|part| text.contains(part)), "{line}: {text}");
    };
    assert_has(
        &format!("{LOAD} --set sticky=false -o a.json"),
        &["7 clients on followers read in"],
    );
    run(&folder, &format!("{LOAD} -o b.json"));
    run(
        &folder,
        &format!(
            "{LOAD} --set read_from=followers --set cluster.sim.between.mean_ms=300 --set keys.space=5 --verify -o c.json"
        ),
    );

    let trade_off = ["reads even out at", "but throughput", "on followers", "spread"];
    assert_has("compare a.json b.json", &trade_off);
    assert_has(
        &format!("{LOAD} --vary sticky=false,true --repeat 3 -o repeats"),
        &["reads even out at", "throughput is"],
    );
    assert_has("experiment 'saturated leader' --period 8s -o experiment.json", &trade_off);
    assert_has("compare b.json a.json", &["faster for all clients, but split into"]);
    assert_has("compare a.json b.json c.json", &["of the reads are stale", "not checked"]);
    assert_has(
        &format!("{LOAD} --vary clients=12,24 --vary sticky=false,true -o sweep"),
        &["some clients' reads up to", "but reads more even"],
    );

    let json: Value = serde_json::from_str(&run(&folder, "compare a.json b.json --json")).unwrap();
    assert_eq!(json["groups"]["client_groups"]["metrics"][1]["clients"]["homes"][0], "n1");
}

#[test]
fn routings_have_no_stale_reads_only_if_none_was_found_in_a_check() {
    const SWEEP: &str =
        "run 'three regions' -z 10s --vary read_from=leader,followers,nearest --repeat 2";
    const EXPERIMENT: &str = "experiment routings.json --pairs 6 --period 4s";
    let routings = json!({
        "base": { "cluster": { "protocol": "insi", "nodes": ["http://127.0.0.1:7101"] } },
        "variants": [
            { "name": "reads from the leader", "changes": { "read_from": "leader" } },
            { "name": "reads from followers", "changes": { "read_from": "followers" } },
            { "name": "reads from the nearest nodes", "changes": { "read_from": "nearest" } },
        ],
    });
    // A single client with a short replication lag never reads a value that is being replaced.
    for (settings, is_fresh) in [
        ("-c 1 --set cluster.sim.between.mean_ms=5 --verify", true),
        ("-c 1 --set cluster.sim.between.mean_ms=5", false),
        ("-c 6 --set cluster.sim.between.mean_ms=300 --verify", false),
    ] {
        for command in [SWEEP, EXPERIMENT] {
            let folder = TempDir::new().unwrap();
            std::fs::write(folder.path().join("routings.json"), routings.to_string()).unwrap();
            let output = run(&folder, &format!("{command} --sim --set keys.space=5 {settings}"));
            let text = Vec::from_iter(output.split_whitespace()).join(" ");
            assert_eq!(text.contains("no stale reads"), is_fresh, "{text}");
            let names_both = text.contains("“reads from followers”")
                && text.contains("“reads from the nearest nodes”");
            assert_eq!(names_both, settings.contains("mean_ms=300"), "{text}");
        }
    }
}

#[test]
fn the_summary_of_a_run_has_its_stale_reads() {
    const RUN: &str = "run 'three regions' --sim -z 10s -c 6 --verify --set keys.space=5 --set cluster.sim.between.mean_ms=300";
    for (routing, is_stale) in [("leader", false), ("followers", true)] {
        let text = run(&TempDir::new().unwrap(), &format!("{RUN} --set read_from={routing}"));
        assert_eq!(text.contains("returned a stale value"), is_stale, "{text}");
    }
}

#[test]
fn a_spread_passes_only_if_the_clients_of_each_node_were_measured() {
    let folder = TempDir::new().unwrap();
    for (settings, threshold, status) in [
        ("-z 20s", "spread < 1.5", "passed"),
        ("-z 20s --set sticky=false", "spread < 1.5", "failed"),
        ("-z 20s --set sticky=false", "get.spread < 1.5", "failed"),
        ("-z 20s --set sticky=false", "set.spread < 1.5", "passed"),
        ("-z 1s", "spread < 1.5", "not_checked"),
        ("-z 20s -c 1", "spread < 1.5", "not_checked"),
    ] {
        let mut args = vec!["run", "saturated leader", "--threshold", threshold, "-o", "run.json"];
        args.extend(settings.split(' '));
        let (code, ..) = run_fwit(folder.path(), &args);
        let file: Value =
            serde_json::from_slice(&std::fs::read(folder.path().join("run.json")).unwrap())
                .unwrap();
        let check =
            file["checks"].as_array().unwrap().iter().find(|check| check["name"] == threshold);
        assert_eq!(check.unwrap()["status"], status, "{settings}, {threshold}");
        assert_eq!(code == Some(0), status == "passed");
    }
}

#[test]
fn reads_that_alternate_between_unequal_followers_have_no_single_median() {
    let folder = TempDir::new().unwrap();
    let nodes =
        [100, 10, 40].map(|ms| json!({ "distance": { "mean_ms": ms, "jitter_ms": ms / 10 } }));
    let plan = json!({
        "cluster": { "protocol": "sim", "sim": { "nodes": nodes } },
        "load": { "clients": 24, "duration": 15, "warmup": 2, "think": "100ms" },
        "mix": { "get": 3, "set": 1 },
    });
    std::fs::write(folder.path().join("plan.json"), plan.to_string()).unwrap();
    run(&folder, "run plan.json -o leader.json");
    for seed in 1..=5 {
        let line = format!(
            "run plan.json --set read_from=followers --set seed={seed} -o {seed}.json --json"
        );
        let json: Value = serde_json::from_str(&run(&folder, &line)).unwrap();
        let spread = json["summary"].get("spread").unwrap();
        assert!(spread.as_f64().is_none_or(|ratio| ratio < 1.5), "{spread}");
        let text = run(&folder, &format!("compare leader.json {seed}.json"));
        assert!(text.contains("reads >2.5× faster") && text.contains(" or 40."), "{text}");
    }
    run(&folder, "run plan.json --set sticky=false -o home.json");
    let text = run(&folder, "compare home.json 1.json");
    assert!(text.contains("clients, but take 10."), "{text}");
    let text = run(&folder, "compare 1.json 2.json 3.json 4.json 5.json --by run");
    assert!(!text.contains("faster") && !text.contains("slower"), "{text}");
}

#[test]
fn a_named_file_and_an_unnamed_one_are_told_apart_by_their_routings() {
    let folder = TempDir::new().unwrap();
    let load = "run 'stalling follower' --sim -z 10s";
    run(&folder, &format!("{load} --set read_from=least_busy"));
    let unnamed = std::fs::read_dir(folder.path()).unwrap().next().unwrap().unwrap().file_name();
    for (routing, names) in [
        ("followers", ["reads from followers", "reads from the least busy node"]),
        ("least_busy", ["mine", "unnamed"]),
    ] {
        run(&folder, &format!("{load} --set read_from={routing} -o mine.json"));
        let line = format!("compare mine.json {} --json", unnamed.display());
        let json: Value = serde_json::from_str(&run(&folder, &line)).unwrap();
        assert_eq!(json["groups"]["names"], json!(names));
    }
}
