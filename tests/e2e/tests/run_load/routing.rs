//! Routings on real clusters, and from a slow node to its remedy in the page.

use std::path::Path;
use std::process::Command;

use fwit_e2e::keyboard::Keyboard;
use fwit_e2e::{Browser, EtcdCluster, PageServer, TestCluster, fwit_binary_path};
use fwit_run_file::format::RunFile;
use serde_json::{Value, json};

use crate::build_test::start::shown_runs;
use crate::read_results::dashboard::{text_of, wait};
use crate::support::clicks::{choose, click_button, type_into};

fn urls_of(nodes: &Value) -> Vec<&str> {
    nodes.as_array().unwrap().iter().filter_map(|node| node["url"].as_str()).collect()
}

/// Returns what it has printed, with all white space as single spaces.
fn fwit(folder: &Path, words: &[&str], line: &str) -> String {
    let mut command = Command::new(fwit_binary_path().unwrap());
    let output = command.args(words).args(line.split(' ')).current_dir(folder).output().unwrap();
    assert!(output.status.success(), "{line}: {output:?}");
    Vec::from_iter(String::from_utf8(output.stdout).unwrap().split_whitespace()).join(" ")
}

fn read_run(path: &Path) -> RunFile {
    fwit_run_file::read_run_file(&std::fs::read(path).unwrap()).unwrap()
}

fn counts_by_node(run: &RunFile, op: &str) -> Vec<u64> {
    let count_at = |node: &str| {
        let own = run.counts.iter().filter(|it| it.op == op && it.node == node);
        own.map(|it| it.counts.successes()).sum()
    };
    run.nodes.iter().map(|node| count_at(&node.name)).collect()
}

#[test]
fn each_member_of_etcd_counts_the_requests_that_its_target_gets() {
    let Some(etcd) = EtcdCluster::start().unwrap() else { return };
    let (folder, nodes) = (tempfile::tempdir().unwrap(), etcd.plan_nodes_json());
    let run = [&["run"], &urls_of(&nodes)[..], &["--protocol", "etcd"]].concat();
    for (reads, writes) in
        [("round_robin", "leader"), ("followers", "least_busy"), ("least_busy", "round_robin")]
    {
        let served =
            || ["Range", "Put"].map(|method| etcd.successful_grpc_calls_by_member(method).unwrap());
        let before = served();
        let settings = format!(
            r#"--set mix={{"get":1,"put":1}} --set read_from={reads} --set write_to={writes}"#
        );
        let summary = fwit(
            folder.path(),
            &run,
            &format!("-c 4 -n 300 --set cleanup=false {settings} -o run.json"),
        );
        assert!(summary.contains("memory up to"), "{summary}");
        let file = read_run(&folder.path().join("run.json"));
        for ((op, before), after) in ["get", "put"].into_iter().zip(before).zip(served()) {
            let counted =
                Vec::from_iter(after.iter().zip(before).map(|(after, before)| after - before));
            assert_eq!(counts_by_node(&file, op), counted, "{op} with {reads}/{writes}");
        }
    }
}

#[test]
fn the_recipe_compares_the_bytes_that_the_peers_of_etcd_send_for_a_write() {
    let Some(etcd) = EtcdCluster::start().unwrap() else { return };
    let (folder, nodes) = (tempfile::tempdir().unwrap(), etcd.plan_nodes_json());
    let run = [&["run"], &urls_of(&nodes)[..], &["--protocol", "etcd"]].concat();
    let load = r#"--rate 40 -z 6s --set mix={"put":1} --set value_bytes=20000 --set cleanup=false"#;
    let text =
        fwit(folder.path(), &run, &format!("{load} --vary write_to=round_robin,leader -o runs"));
    assert!(
        text.contains("peer bytes per request") && text.contains("cores at the busiest node"),
        "{text}"
    );

    let json: Value =
        serde_json::from_str(&fwit(folder.path(), &["compare"], "runs --json")).unwrap();
    let (names, table) = (&json["groups"]["names"], &json["groups"]["node_metrics"]);
    let metrics = table["metrics"].as_array().unwrap();
    let index = metrics.iter().position(|it| it["name"] == "peer bytes per request").unwrap();
    // The leader sends each value to two followers. Two thirds of round robin's come from a follower.
    for (name, copies) in
        [("writes to all nodes in turn", 2.0 + 2.0 / 3.0), ("writes to the leader", 2.0)]
    {
        let group = names.as_array().unwrap().iter().position(|it| it == name).unwrap();
        let bytes = table["cells"][0][group]["metrics"][index]["typical"].as_f64().unwrap();
        assert!((bytes / (copies * 20_000.0) - 1.0).abs() < 0.13, "{name}: {bytes}");
    }
}

#[test]
fn the_local_cluster_stalls_one_node_and_the_result_names_it() {
    let cluster =
        TestCluster::start(3, &["--stall-ms", "0,0,1000", "--stall-every-ms", "2500"]).unwrap();
    let (folder, nodes) = (tempfile::tempdir().unwrap(), cluster.plan_nodes_json());
    let run = [&["run"], &urls_of(&nodes)[..], &["--protocol", "insi"]].concat();
    let load = r#"--rate 60 -z 8s --set mix={"get":1} --set keys.space=5 --set keys.preload=true"#;
    fwit(folder.path(), &run, &format!("{load} --set read_from=round_robin -o run.json"));
    let file = read_run(&folder.path().join("run.json"));
    let stalled = file.sample.requests.iter().filter(|it| it.took_us > 500_000);
    let at_third = stalled.clone().filter(|it| &*it.node == "n3").count();
    assert!(at_third >= 15 && 2 * at_third > stalled.count(), "{at_third}");
}

fn open_start(page: &PageServer) -> Browser {
    let browser = Browser::start_headless_shell().unwrap();
    browser.resize_viewport(1280, 800).unwrap();
    browser.open(&page.url("#/")).unwrap();
    browser
}

#[test]
fn one_click_leads_from_a_stalling_node_to_its_remedy_and_then_to_other_loads() {
    let page = PageServer::serve().unwrap();
    let browser = open_start(&page);
    click_button(&browser, "One follower stalls. Which routing avoids it?");
    wait(
        &browser,
        "location.hash.startsWith('#/run/') && document.querySelector('main')?.innerText.includes('went to n3, which stalled')",
    );
    wait(&browser, "document.querySelector('main').innerHTML.includes('follower, p99 7')");

    click_button(&browser, "Try the least busy node");
    let headline = text_of(&browser, ".compare .answer");
    assert!(
        headline.starts_with("Reads from the least busy node:") && headline.contains("× faster"),
        "{headline}"
    );

    click_button(&browser, "Try at other loads");
    wait(
        &browser,
        "location.hash.startsWith('#/compare/') && location.hash.split('?')[0].split(',').length === 12",
    );
    let setting = |run: &Value| format!("{} {}", run["plan"]["read_from"], run["plan"]["load"]);
    let settings = std::collections::BTreeSet::from_iter(shown_runs(&browser).iter().map(setting));
    let count_of = |target| settings.iter().filter(|it| it.contains(target)).count();
    assert_eq!(["followers", "least_busy"].map(count_of), [3, 3], "{settings:?}");
    assert_eq!(browser.take_console_errors().unwrap(), [""; 0]);
}

#[test]
fn the_form_runs_the_routings_that_are_ticked() {
    let page = PageServer::serve().unwrap();
    let cluster = TestCluster::start(3, &[]).unwrap();
    let browser = open_start(&page);
    browser
        .open(&page.url(&format!("#/?nodes={}&load=light", cluster.nodes_link_param())))
        .unwrap();
    type_into(&browser, "f-load-warmup", "0");
    type_into(&browser, "f-load-duration", "1");
    choose(&browser, "No");
    choose(&browser, "Other");
    Keyboard(&browser).tab_to("Round robin for reads only").unwrap();
    Keyboard(&browser).type_text(" ").unwrap();
    crate::accessibility::axe::assert_accessible(&browser);
    click_button(&browser, "Start");
    wait(&browser, "document.querySelector('.compare .answer')");
    let routing_of =
        |run: &Value| json!([run["plan"]["disable_leader_stickiness"], run["plan"]["read_from"]]);
    let routings = Vec::from_iter(shown_runs(&browser).iter().map(routing_of));
    assert_eq!(routings, [json!([true, null]), json!([false, "round_robin"])]);
}
