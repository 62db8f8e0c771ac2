//! Redirects hop by hop: every hop uses its own connection, and is a part of the response time.

use fwit_plan::plan::Routing;
use fwit_run_file::format::{LatencyBreakdownRecord, LatencyRecord};

use super::*;

/// Without stickiness, every write of a client whose node is not the leader is redirected.
fn non_sticky_plan() -> Plan {
    Plan { routing: Routing::HOME, ..quick_plan() }
}

fn breakdown_total_us(parts: &LatencyBreakdownRecord) -> u64 {
    let parts = &parts.sums;
    parts.wait_us + parts.redirect_us + parts.browser_us + parts.service_us + parts.page_us
}

#[test]
fn redirect_counts_toward_response_time_not_service_time() {
    let cluster = FakeCluster::new(5.0);
    let (file, view) = run_on_fake_cluster(non_sticky_plan(), &cluster, None);
    assert!(file.clients.iter().all(|e| e.sticky_node.is_none()));
    let writes_elsewhere: u64 =
        file.counts.iter().filter(|c| c.node != "n1").map(|c| c.redirected).sum();
    assert!(writes_elsewhere > 1_000);
    assert_eq!(view.total.redirected, writes_elsewhere);
    let mean = |redirected: bool, measure| {
        let matching = |l: &&LatencyRecord| l.redirected == redirected && l.measure == measure;
        file.latency.iter().find(matching).unwrap().mean_us
    };
    // The follower takes 1 ms, the leader 5.
    for (redirected, measure, us) in [
        (true, Measure::Service, 5_000.0),
        (true, Measure::Cluster, 6_000.0),
        (false, Measure::Service, 5_000.0),
        (false, Measure::Cluster, 5_000.0),
    ] {
        assert!((mean(redirected, measure) - us).abs() < 20.0, "{redirected} {measure:?}");
    }
    let redirected = file.parts.iter().filter(|p| p.redirected);
    assert!(
        redirected.clone().all(|p| p.sums.redirect_us == 1_000 * p.sums.successes),
        "{:?}",
        file.parts
    );
    // Once a second, the redirecting node is queried for the leader, and then all three nodes,
    // because its status does not name one. The regular polls and the server metrics requests,
    // which stop after three, are subtracted.
    let polled = 3 * file.leadership.as_ref().unwrap().polls + 3 * 3;
    let leader_queries = file.nodes.iter().map(|n| n.status_requests).sum::<u64>() - polled;
    assert!((10..=4 * 24).contains(&leader_queries), "{leader_queries} status requests");
}

#[test]
fn every_hop_takes_a_connection_and_breakdown_sums_to_response_time() {
    let cluster = FakeCluster::new(20.0);
    let (file, view) = run_on_fake_cluster(non_sticky_plan(), &cluster, None);
    // Redirected requests wait for the leader's six connections like all others.
    assert_eq!(cluster.state.max_in_flight.get(), 6);
    let response: f64 = file
        .latency
        .iter()
        .filter(|l| l.measure == Measure::Response)
        .map(|l| l.mean_us * l.count as f64)
        .sum();
    let parts = file.parts.iter().map(breakdown_total_us).sum::<u64>() as f64;
    assert!((parts / response - 1.0).abs() < 1e-3, "{parts} of {response}");
    let total = view.total.parts.unwrap();
    assert_eq!(total.successes, view.total.response.count);
    assert!(total.wait_us > 5.0 * total.service_us, "{total:?}");
    assert!((total.response_us() / view.total.response.mean_us - 1.0).abs() < 1e-3);
    for op in &view.by_op {
        let parts = op.parts.unwrap();
        assert!((parts.response_us() / op.response.mean_us - 1.0).abs() < 1e-3, "{:?}", op.op);
    }
    // The number of requests in flight at a node never exceeded its connections.
    assert!(file.nodes.iter().all(|n| n.in_flight <= 6.0), "{:?}", file.nodes);
}

#[test]
fn follows_redirect_to_find_leader_missing_from_status() {
    let cluster = FakeCluster::new(5.0);
    cluster.state.omits_leader.set(true);
    let (file, view) = run_on_fake_cluster(non_sticky_plan(), &cluster, None);
    assert_eq!(view.total.errors(), 0, "{:?}", view.file.errors);
    assert!(view.total.redirected > 1_000);
    assert!(file.parts.iter().filter(|p| p.redirected).all(|p| p.sums.successes > 0));
}

#[test]
fn redirect_loop_is_detected_and_reported() {
    let cluster = FakeCluster::new(5.0);
    cluster.state.redirects_in_loop.set(true);
    let (file, view) = run_on_fake_cluster(non_sticky_plan(), &cluster, None);
    assert!(view.total.outcome_count(RequestOutcome::NotLeader) > 100, "{:?}", view.file.errors);
    let reported = |text: &str| view.file.errors.iter().any(|e| e.text.contains(text));
    assert!(
        reported("n1 redirects, although it reports being the leader"),
        "{:?}",
        view.file.errors
    );
    let hits: u64 = cluster.state.redirects.get();
    let issued: u64 = total_issued(&file);
    assert!(hits <= 6 * issued, "{hits} redirects for {issued} requests");
}

#[test]
fn circular_leader_reports_fail_after_five_hops() {
    let cluster = FakeCluster::new(5.0);
    cluster.state.reports_next_as_leader.set(true);
    let plan = Plan { mix: vec![("set".into(), 1)], ..non_sticky_plan() };
    let (file, view) = run_on_fake_cluster(plan, &cluster, None);
    assert!(view.total.outcome_count(RequestOutcome::NotLeader) > 100, "{:?}", view.file.errors);
    assert!(
        view.file.errors.iter().any(|e| e.text.contains("redirected 5 times")),
        "{:?}",
        view.file.errors
    );
    let hits = cluster.state.redirects.get();
    let issued = total_issued(&file);
    assert!(hits <= 6 * issued, "{hits} redirects for {issued} requests");
}

#[test]
fn connection_wait_does_not_count_toward_timeout() {
    let cluster = FakeCluster::new(100.0);
    let mut plan = non_sticky_plan();
    // Fifty clients with six connections to the leader wait about 0.7 s there.
    plan.load.timeout = Micros(300_000);
    let (_, view) = run_on_fake_cluster(plan, &cluster, None);
    let mean = view.total.parts.unwrap();
    assert!(mean.wait_us > 300_000.0, "{mean:?}");
    assert_eq!(view.total.outcome_count(RequestOutcome::Timeout), 0, "{:?}", view.file.errors);
}

#[test]
fn rediscovers_leader_after_it_dies() {
    let cluster = FakeCluster::new(5.0);
    cluster.state.dies_at.set(Some(Micros(6_000_000)));
    let (_, view) = run_on_fake_cluster(non_sticky_plan(), &cluster, None);
    let late = view.seconds.iter().filter(|s| (9..22).contains(&s.t_s));
    // n1 stays down. Clients whose node it is fail; all others are served by the new leader, n2.
    assert!(late.clone().all(|s| s.successes > 200), "{:?}", late.collect::<Vec<_>>());
    let misled = view.file.errors.iter().filter(|e| e.node != "n1" && e.last_us > 9_000_000);
    assert_eq!(misled.count(), 0, "{:?}", view.file.errors);
}

#[test]
fn follows_leader_header_without_status_request() {
    let cluster = FakeCluster::new(5.0);
    cluster.state.sends_leader_header.set(true);
    let mut not_sticky = quick_plan();
    not_sticky.routing = fwit_plan::plan::Routing::HOME;
    let (_, view) = run_on_fake_cluster(not_sticky, &cluster, None);
    assert_eq!(view.total.errors(), 0, "{:?}", view.file.errors);
    assert!(view.total.redirected > 100);
    assert!(cluster.state.redirects.get() >= view.total.redirected);
    // All three nodes are asked at the start and at the end, but not in between, except for the
    // regular polls once a second.
    let polled = 3 * view.file.leadership.as_ref().unwrap().polls;
    assert_eq!(cluster.state.pings.get() - polled, 6);
}

#[test]
fn skips_leader_discovery_if_protocol_has_none() {
    let cluster = FakeCluster::new(5.0);
    let mut plain = quick_plan();
    let mut file = plain.cluster.protocol.source_file().clone();
    file.leader = None;
    let plain_protocol = fwit_plan::protocol::compile_protocol("custom", file).unwrap();
    plain.cluster.protocol = std::sync::Arc::new(plain_protocol);
    let (_, view) = run_on_fake_cluster(plain, &cluster, None);
    // Writes that a follower redirects fail then, with the reason.
    let error = view.file.errors.iter().find(|e| e.text.contains("this browser can't see"));
    assert!(error.is_some() && view.total.successes() > 0, "{:?}", view.file.errors);
    assert_eq!(cluster.state.pings.get(), 0, "it is asked for `/`");
}

/// Nodes in containers may report a leader at an internal address, which clients can't reach.
#[test]
fn unreachable_leader_address_is_not_retried_repeatedly() {
    let cluster = FakeCluster::new(5.0);
    cluster.state.reports_unreachable_leader.set(true);
    // One request in a hundred gets no response, and its client then searches for the leader.
    cluster.state.hang_every.set(100);
    let mut plan = Plan { mix: vec![("get".into(), 1)], ..quick_plan() };
    plan.load.timeout = Micros(500_000);
    let (file, view) = run_on_fake_cluster(plan, &cluster, None);
    let clients = file.clients.len() as u64;
    let to_unreachable: u64 = file
        .counts
        .iter()
        .filter(|c| c.node == cluster::UNREACHABLE_URL)
        .map(|c| c.counts.issued)
        .sum();
    assert!(to_unreachable <= clients, "{to_unreachable} requests to nobody");
    let failed = view.total.errors();
    let all = view.total.issued;
    assert!(failed < all / 50, "{failed} of {all} failed");
    // The search takes time only once per failed request, not for each later one.
    let parts = view.total.parts.as_ref().unwrap();
    assert!(parts.redirect_us < 5_000.0, "{parts:?}");
}
