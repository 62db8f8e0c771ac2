//! The picture of the cluster, and the cause below a headline.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;

use fwit_analysis::judgement::caveat::Cause;
use fwit_analysis::run::link::{LinkOptions, decode_run_link, encode_run_link};
use fwit_analysis::run::select::RunSelection;
use fwit_analysis::run::summary::build_run_view;
use fwit_analysis::run::view::{Measure, Percentile, RunFile, RunView};
use fwit_chart::cluster::{ClusterChart, NodeReads, NodeRole};
use fwit_engine::environment::Clock as _;
use fwit_engine::live_run::StopHandle;
use fwit_engine::load::request_log::{LoggedRequest, RequestLog, RequestOrigin};
use fwit_engine::sim::clock::VirtualClock;
use fwit_engine::sim::transport::SimTransport;
use fwit_export::render_html_report;
use fwit_plan::plan::{Plan, Routing, SimOutage, Target};
use fwit_run_file::faults::FaultResult;
use fwit_test_support::simulated::{simulate_plan, simulate_with_log};
use fwit_test_support::test_run::TestRun;
use fwit_view_model::charts::cluster::{cluster_chart, live_cluster_chart};
use fwit_view_model::comparison::compared_runs::RunStyle;
use fwit_view_model::document::comparison::{ComparisonInput, comparison_document};
use fwit_view_model::document::{BuiltTabs, Document};
use fwit_view_model::page::simulated_example::ExampleSettings;

#[derive(Debug)]
struct Request {
    client: u32,
    is_read: bool,
    first_node: String,
    /// `None` unless it succeeded.
    served_by: Option<String>,
    latency_us: u64,
}

/// The measured requests.
#[derive(Debug, Default)]
struct Log(RefCell<Vec<Request>>);

impl RequestLog for Log {
    fn record(&self, request: &LoggedRequest<'_>) {
        let served_by = request.responding_node.filter(|_| request.outcome.is_success());
        let RequestOrigin::Load { client, is_warmup } = request.origin else { return };
        self.0.borrow_mut().extend((!is_warmup).then(|| Request {
            client,
            is_read: request.operation == "get",
            first_node: request.node.into(),
            served_by: served_by.map(Into::into),
            latency_us: request.latency.0,
        }));
    }
}

/// Not sticky, sticky, and with reads from followers.
fn routings(settings: ExampleSettings) -> [Plan; 3] {
    let [not_sticky, sticky] = settings.plans().unwrap();
    [not_sticky, sticky.clone(), sticky.with_routing(Routing::from_reads(Target::Followers))]
}

fn with_election(mut plan: Plan) -> Plan {
    let outage = SimOutage { node: "n1".into(), at_s: 12.0, back_s: Some(20.0) };
    plan.cluster.sim.as_mut().unwrap().outages = vec![outage];
    plan
}

fn picture_of(file: &RunFile) -> ClusterChart {
    cluster_chart(&build_run_view(file), &RunStyle::default_for_index(0)).unwrap()
}

fn assert_recount(chart: &ClusterChart, file: &RunFile, log: &[Request], case: &str) {
    let served_by =
        |name: &String| log.iter().filter(|it| it.served_by.as_ref() == Some(name)).count();
    let served: usize = chart.nodes.iter().map(|node| served_by(&node.name)).sum();
    let last_reads = BTreeMap::from_iter(
        log.iter().filter(|it| it.is_read).map(|it| (it.client, &it.first_node)),
    );
    for node in &chart.nodes {
        let case = format!("{case}, {}", node.name);
        assert!((node.share - served_by(&node.name) as f64 / served as f64).abs() < 1e-9, "{case}");

        let reads = log
            .iter()
            .filter(|it| it.is_read && it.first_node == node.name && it.served_by.is_some());
        let mut reads = Vec::from_iter(reads.map(|it| it.latency_us as f64));
        reads.sort_by(f64::total_cmp);
        match node.reads {
            NodeReads::MedianUs(us) => {
                assert!((us / reads[(reads.len() - 1) / 2] - 1.0).abs() < 0.01, "{case}");
            }
            NodeReads::None => assert!(reads.is_empty(), "{case}"),
            NodeReads::TooFew => assert!(reads.len() < 20, "{case}"),
            NodeReads::Unknown => panic!("{case}"),
        }
        if file.plan.routing().is_stickiness() {
            let clients = last_reads.values().filter(|name| ***name == node.name).count();
            assert_eq!(node.clients, Some(clients as u32), "{case}");
        }
    }
    assert_eq!(chart.nodes.iter().filter_map(|node| node.clients).sum::<u32>(), 12, "{case}");
}

#[test]
fn its_figures_are_those_of_the_request_log_also_across_an_election() {
    for forwards_reads in [false, true] {
        let plans = routings(ExampleSettings { forwards_reads, ..ExampleSettings::default() });
        for plan in plans.into_iter().flat_map(|plan| [with_election(plan.clone()), plan]) {
            let has_election = !plan.cluster.sim.as_ref().unwrap().outages.is_empty();
            let case =
                format!("{}, forwards: {forwards_reads}, election: {has_election}", plan.name);
            let log = Rc::new(Log::default());
            let file = simulate_with_log(plan, "a", log.clone());
            let (chart, log) = (picture_of(&file), log.0.borrow());
            assert_recount(&chart, &file, &log, &case);
            assert_eq!(chart.first_leader, Some(0), "{case}");
            assert_eq!(chart.nodes[0].role == NodeRole::Leader, !has_election, "{case}");

            // Little's law. A latency during an election includes the search for the leader.
            let in_progress: f64 = chart.nodes.iter().filter_map(|node| node.in_progress).sum();
            let busy_s = log.iter().map(|it| it.latency_us as f64 / 1e6).sum::<f64>();
            assert!(
                has_election || (in_progress * file.window.measured_s / busy_s - 1.0).abs() < 0.02,
                "{case}"
            );

            let link = encode_run_link(&file, &LinkOptions::default()).unwrap();
            assert_recount(&picture_of(&decode_run_link(&link).unwrap()), &file, &log, &case);
        }
    }
}

#[test]
fn only_measured_redirects_and_known_forwarding_get_arrows() {
    let arrows = |forwards_reads| {
        routings(ExampleSettings { forwards_reads, ..ExampleSettings::default() }).map(|plan| {
            let chart = picture_of(&simulate_plan(plan, "a", None, &Default::default()));
            let redirecting = chart.nodes.iter().filter(|node| node.redirects_per_s > 0.0).count();
            (redirecting, chart.nodes.iter().filter(|node| node.forwards).count())
        })
    };
    assert_eq!(arrows(false), [(2, 0), (0, 0), (0, 0)]);
    assert_eq!(arrows(true), [(2, 2), (0, 0), (0, 2)]);
}

#[test]
fn the_live_picture_follows_an_election() {
    let [_, sticky, _] = routings(ExampleSettings::default());
    let plan = with_election(sticky);
    let clock = VirtualClock::default();
    let transport = SimTransport::new(plan.cluster.sim.as_ref().unwrap(), plan.seed, clock.clone());
    let run = TestRun::new(plan, transport, clock.clone(), "a".into(), None, StopHandle::default());
    let pictures = RefCell::new(Vec::new());
    let observe = |run: &TestRun| {
        let live = run.live_snapshot(0);
        let chart = live_cluster_chart(&live, &RunStyle::default_for_index(0)).unwrap();
        let in_progress: f64 = chart.nodes.iter().filter_map(|node| node.in_progress).sum();
        assert_eq!(in_progress as u32, live.in_flight);
        let kinds = live.view.by_op.iter().filter_map(|row| live.view.kind_of(row));
        assert_eq!(kinds.count(), live.view.by_op.len());
        pictures.borrow_mut().push((clock.now().as_secs(), chart));
    };
    clock.block_on(run.execute(observe)).unwrap().unwrap();

    let pictures = pictures.into_inner();
    let at = |t_s: f64| &pictures.iter().find(|(at_s, _)| *at_s >= t_s).unwrap().1;
    let leader_of =
        |chart: &ClusterChart| chart.nodes.iter().position(|it| it.role == NodeRole::Leader);
    assert_eq!((leader_of(at(10.0)), at(10.0).nodes[0].clients), (Some(0), Some(12)));
    assert!(
        pictures.iter().any(|(_, it)| it.alert.starts_with("no leader") && leader_of(it).is_none())
    );
    let after = at(18.0);
    assert_eq!(
        (&*after.nodes[0].problem, after.nodes[0].reads),
        ("no response", NodeReads::Unknown)
    );
    assert_eq!(
        (after.first_leader, after.nodes[leader_of(after).unwrap()].clients),
        (Some(0), Some(12))
    );
}

fn simulate(plan: &Plan) -> RunFile {
    simulate_plan(plan.clone(), &plan.name, None, &Default::default())
}

fn compare(plans: &[Plan]) -> Document {
    compare_files(&Vec::from_iter(plans.iter().map(simulate)))
}

fn compare_files(files: &[RunFile]) -> Document {
    let views = Vec::from_iter(files.iter().map(build_run_view));
    let runs: Vec<&RunView> = views.iter().collect();
    let names = fwit_analysis::grouping::labels::distinguishing_names(&runs);
    comparison_document(ComparisonInput {
        measure: Measure::Cluster,
        control: None,
        runs: &runs,
        whole_runs: &runs,
        styles: &RunStyle::for_names(&names),
        intervals: None,
        selection: &RunSelection::default(),
        percentile: Percentile::P50,
        grouping: None,
        tabs: BuiltTabs::All,
    })
}

#[test]
fn a_comparison_of_routings_shows_them_side_by_side_and_names_the_cause_that_was_simulated() {
    for (values, forwards_reads, cause) in [
        ([12, 40, 30, 20], false, Some("The leader is saturated at 50.")),
        ([12, 60, 25, 2], true, Some("Followers forward reads to the leader")),
        ([12, 40, 100, 2], true, Some("Followers forward reads to the leader")),
        ([12, 60, 150, 1], false, Some("The leader is farther away")),
        ([1, 95, 20, 20], false, None),
    ] {
        let plans = routings(ExampleSettings { values, forwards_reads });
        for plans in [&plans[..2], &plans[..]] {
            let document = compare(plans).shortened_for_page();
            let reason = &document.headline.reason();
            match cause {
                Some(cause) => {
                    assert!(reason.starts_with(cause), "{values:?}: {:?}", document.headline);
                }
                None => assert!(!reason.starts_with("The leader"), "{values:?}: {reason}"),
            }
            assert_eq!(document.cluster_panels().len(), plans.len());
            assert_eq!(render_html_report(&document).matches("n1: leader, ").count(), plans.len());
        }
    }
}

#[test]
fn a_headline_without_a_price_names_the_higher_throughput() {
    let plans = routings(ExampleSettings { values: [12, 40, 2, 1], forwards_reads: false });
    let headline = compare(&plans[..2]).headline;
    assert!(
        headline.text.contains("even out") && headline.text.contains("throughput"),
        "{headline:?}"
    );
}

#[test]
fn a_fault_by_hand_in_one_run_is_a_caveat_and_leaves_the_cause_open() {
    let mut files = routings(ExampleSettings::default()).map(|plan| simulate(&plan));
    let caveat = |document: &Document| document.caveats.line(Cause::UnplannedFaults).cloned();
    assert_eq!(caveat(&compare_files(&files[..2])), None);
    let text = "pause n2 for 5s".to_owned();
    files[1].faults.push(FaultResult { text, injected: 1, ..FaultResult::default() });
    let document = compare_files(&files[..2]);
    assert_eq!(caveat(&document).unwrap(), "A fault was injected by hand only in “sticky”.");
    assert!(!document.headline.reason().contains("saturated"), "{:?}", document.headline);
}

#[test]
fn an_outage_of_the_baseline_alone_comes_before_the_gains_of_the_other_run() {
    let mut plans = routings(ExampleSettings::default());
    let outage = SimOutage { node: "n1".into(), at_s: 5.0, back_s: None };
    let sim = plans[0].cluster.sim.as_mut().unwrap();
    sim.election.mean_ms = 4_000.0;
    sim.outages = vec![outage];
    let mut files = [&plans[0], &plans[1]].map(simulate);
    let text = "stop n1".to_owned();
    files[0].faults.push(FaultResult { text, injected: 1, ..FaultResult::default() });
    let headline = compare_files(&files).headline;
    assert!(headline.text.starts_with("Only “not sticky” had a"), "{headline:?}");
    assert!(headline.reason().contains("A fault was injected by hand only in"), "{headline:?}");
}
