//! The page's ratio of not sticky to sticky agrees with that of a native run, or it gives a bound or no verdict.

use std::process::Command;

use fwit_analysis::grouping::Grouping;
use fwit_analysis::judgement::comparison::Comparison;
use fwit_analysis::judgement::{Metric, Scope, Statistic};
use fwit_analysis::run::read_run_with_view;
use fwit_analysis::run::view::{Measure, RunView};
use fwit_e2e::gateway::TestGateway;
use fwit_e2e::{Browser, PageServer};
use serde_json::{Value, json};

use crate::accuracy::redirects::{RedirectingMockCluster, non_sticky_write_plan};
use crate::accuracy::{extra_addresses, open_page};
use crate::support::runs::{RUN_TIMEOUT, start_run, wait_for_run};

const MAX_RATIO_ERROR: f64 = 0.25;

#[derive(Clone, Copy, Debug, PartialEq)]
enum Route {
    Direct,
    ExtraAddresses,
    Gateway,
}

fn run_natively(plan: &Value) -> RunView {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("plan.json"), plan.to_string()).unwrap();
    let mut fwit = Command::new(fwit_e2e::fwit_binary_path().unwrap());
    let output = fwit
        .args(["run", "plan.json", "--native", "-o", "-"])
        .current_dir(folder.path())
        .output()
        .unwrap();
    read_run_with_view(&output.stdout).unwrap().1
}

/// The sticky run, and the other one.
fn run_pair(plan: &Value, run: impl Fn(&Value) -> RunView) -> [RunView; 2] {
    [false, true].map(|is_disabled| {
        let mut plan = plan.clone();
        plan["disable_leader_stickiness"] = json!(is_disabled);
        run(&plan)
    })
}

/// The median would be that of the leader's own clients, which send the most requests.
fn mean_ratio([sticky, other]: &[RunView; 2]) -> f64 {
    other.total.cluster.mean_us / sticky.total.cluster.mean_us
}

fn compare_with_native_run(follower_ms: u64, cases: &[(Route, u32)]) {
    let cluster = RedirectingMockCluster::with_follower_latency(follower_ms);
    let page = PageServer::serve().unwrap();
    let servers = cluster.servers();
    let browser = Browser::from_pool().unwrap();
    for (route, clients) in cases.iter().copied() {
        let mut plan =
            non_sticky_write_plan(&servers, json!({ "seed": 3, "load": { "entities": clients } }));
        let native = mean_ratio(&run_pair(&plan, run_natively));
        let nodes = plan["cluster"]["nodes"].as_array_mut().unwrap();
        let gateway = (route == Route::Gateway).then(|| {
            let named = (1..)
                .zip(servers)
                .map(|(number, server)| format!("n{number}={}", server.url("127.0.0.1")));
            TestGateway::start(&Vec::from_iter(named), None).unwrap()
        });
        if let Some(gateway) = &gateway {
            browser.open(&gateway.page_url).unwrap();
            browser.wait_for("window.fwit", RUN_TIMEOUT).unwrap();
            nodes.clone_from(
                crate::connect_nodes::gateway::read_nodes_from_form(&browser).as_array().unwrap(),
            );
        } else {
            open_page(&browser, &page);
        }
        for (node, server) in
            nodes.iter_mut().zip(servers).filter(|_| route == Route::ExtraAddresses)
        {
            node["lanes"] = json!(extra_addresses(server, 9));
        }
        let runs = run_pair(&plan, |plan| {
            start_run(&browser, plan);
            wait_for_run(&browser).2
        });
        // The browser logs each of the gateway's “not leader” responses.
        browser.take_console_errors().unwrap();
        assert!(runs[1].total.is_often_redirected());
        let grouping = Grouping::of_single_runs(vec!["sticky".into(), "not sticky".into()]);
        let mean = vec![Metric::new(Statistic::Mean, Scope::All)];
        let table =
            Comparison::with_metrics(&grouping, &runs.each_ref(), Measure::Cluster, mean, None);
        let ratio = mean_ratio(&runs);
        let verdict = table.cells[0][1].judgement.metrics[0].verdict;
        let result = format!(
            "{route:?}, {clients} clients, followers {follower_ms} ms: page {ratio:.2}, native {native:.2}, {verdict:?}"
        );
        println!("{result}");
        let is_right = match verdict.bound() {
            _ if verdict.masked_by().is_some() => true,
            Some(bound) if bound > 1.0 => bound <= native * (1.0 + MAX_RATIO_ERROR),
            Some(bound) => bound >= native / (1.0 + MAX_RATIO_ERROR),
            None => (ratio / native - 1.0).abs() <= MAX_RATIO_ERROR,
        };
        assert!(is_right, "{result}");
    }
}

#[test]
fn the_ratio_is_that_of_a_native_run_or_has_no_verdict() {
    compare_with_native_run(0, &[(Route::ExtraAddresses, 50), (Route::Gateway, 50)]);
    compare_with_native_run(40, &[(Route::Direct, 5)]);
}

#[test]
#[ignore = "slow: `cargo xtask prove slow` runs it"]
fn slow_the_ratio_is_right_on_every_route_and_load() {
    let routes = [Route::Direct, Route::ExtraAddresses, Route::Gateway];
    let cases = routes.map(|route| [(route, 5), (route, 50)]).concat();
    [0, 40].into_iter().for_each(|follower_ms| compare_with_native_run(follower_ms, &cases));
}
