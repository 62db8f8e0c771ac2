//! Tests of latency groups from data and from a run file, and of the sentences about them.

use fwit_stats::latency_groups::clients::{DataAccessKind, OperationMeanLatency};
use fwit_stats::random::RandomStream;

use super::input::parse_clock_resolution_us;
use super::*;

fn operation_mean(name: &str, kind: DataAccessKind, mean_us: f64) -> OperationMeanLatency {
    OperationMeanLatency { op: name.into(), kind, count: 400, mean_us, sd_us: Some(0.3 * mean_us) }
}

/// Clients on nodes: (number, node, read mean, write mean).
fn clients_on_nodes(groups: &[(usize, &str, f64, f64)]) -> Vec<ClientMeanLatencies> {
    let mut s = RandomStream::new(3, "camps", 0);
    let mut out = Vec::new();
    for &(n, node, read, write) in groups {
        for _ in 0..n {
            let near = |mean: f64, s: &mut RandomStream| mean * (1.0 + 0.01 * s.standard_normal());
            out.push(ClientMeanLatencies {
                name: format!("entity-{}", out.len()),
                node: Some(node.into()),
                ops: vec![
                    operation_mean("set", DataAccessKind::Write, near(write, &mut s)),
                    operation_mean("get", DataAccessKind::Read, near(read, &mut s)),
                ],
            });
        }
    }
    out
}

fn three_node_roles() -> Vec<(String, bool)> {
    vec![("n1".into(), true), ("n2".into(), false), ("n3".into(), false)]
}

fn input_with_two_groups() -> LatencyGroupInput {
    LatencyGroupInput {
        clients: clients_on_nodes(&[
            (16, "n1", 2_500.0, 10_000.0),
            (17, "n2", 1_200.0, 13_000.0),
            (17, "n3", 1_200.0, 13_000.0),
        ]),
        roles: three_node_roles(),
        ..LatencyGroupInput::default()
    }
}

#[test]
fn describes_two_groups_with_nodes_role_and_speed() {
    let view = find_latency_groups(&input_with_two_groups());
    assert_eq!(
        view.headline,
        "Two groups of clients: 34 on n2, n3 (followers) and 16 on n1 (leader)."
    );
    let detail = &view.details[0];
    assert!(detail.starts_with("The follower group reads 2.1 times faster (1.2"), "{detail}");
    assert!(detail.contains(" and writes 1.3 times slower ("), "{detail}");
    assert_eq!((view.by.as_deref(), view.groups.len()), (Some("reads"), 2));
    assert_eq!((view.of_client[0], view.of_client[49]), (Some(1), Some(0)));
    assert_eq!(view.groups[0].nodes, [("n2".into(), 17), ("n3".into(), 17)]);
    assert_eq!(view.groups[1].name, "leader group");
    assert_eq!(view.groups[0].ops[1].unwrap().count, 34 * 400);
    assert!(view.rank_correlation.unwrap() < -0.5);
    let reads = &view.evidence[0];
    assert!(
        reads.groups == 2
            && reads.fit2 > 0.95
            && reads.description.contains("two groups explain 99 %"),
        "{reads:?}"
    );
}

#[test]
fn describes_a_single_group_with_its_evidence() {
    let mut input = input_with_two_groups();
    input.clients = clients_on_nodes(&[(25, "n1", 2_000.0, 9_000.0), (25, "n2", 2_000.0, 9_000.0)]);
    let view = find_latency_groups(&input);
    assert!(view.headline.starts_with("All clients are about equally fast"), "{}", view.headline);
    assert!(
        !view.has_multiple_groups()
            && view.groups.len() == 1
            && view.of_client.iter().all(|c| *c == Some(0))
    );
    assert!(view.evidence[0].description.contains("no further apart than"), "{:?}", view.evidence);
}

#[test]
fn describes_three_groups_on_nodes_without_a_role() {
    let view = find_latency_groups(&LatencyGroupInput {
        clients: clients_on_nodes(&[
            (10, "n1", 500.0, 9e3),
            (10, "n2", 1_000.0, 9e3),
            (10, "n3", 2_000.0, 9e3),
        ]),
        ..LatencyGroupInput::default()
    });
    assert_eq!(view.headline, "Three groups of clients: 10 on n1, 10 on n2 and 10 on n3.");
    let means =
        Vec::from_iter(view.groups.iter().map(|group| (group.read_us.unwrap() / 100.0).round()));
    assert_eq!([means[0], means[2]], [5.0, 20.0]);
}

#[test]
fn reports_too_few_clients_or_samples() {
    let none = find_latency_groups(&LatencyGroupInput::default());
    assert!(none.headline.contains("no clients") && none.groups.is_empty());
    let few = find_latency_groups(&LatencyGroupInput {
        clients: clients_on_nodes(&[(4, "n1", 1e3, 1e3)]),
        ..LatencyGroupInput::default()
    });
    assert_eq!(
        few.headline,
        "Too few clients to fall into groups: 4, and two groups take 6 at least."
    );
    let mut rare = input_with_two_groups();
    rare.clients.iter_mut().for_each(|client| client.node = None);
    rare.clients.iter_mut().flat_map(|e| &mut e.ops).for_each(|o| o.count = 1);
    assert!(
        find_latency_groups(&rare).headline.starts_with("Too few successful requests"),
        "{}",
        find_latency_groups(&rare).headline
    );
}

#[test]
fn detects_bimodal_requests_within_one_client_group() {
    let mut s = RandomStream::new(5, "requests", 0);
    let mut draw = |n: usize, median: f64| -> BucketedSample {
        let v: Vec<f64> = (0..n).map(|_| s.lognormal(median, 0.1).round()).collect();
        BucketedSample::from_values(&v, 1.0).unwrap()
    };
    let near = draw(2_000, 1_200.0);
    let far = draw(1_500, 2_500.0);
    let both = BucketedSample::new([near.buckets(), far.buckets()].concat());
    // The two histograms do not overlap here, so their buckets can simply be concatenated.
    let sample = both.unwrap();
    let labels = vec![
        LatenciesByLabel {
            label: "role".into(),
            groups: vec![("leader".into(), far.clone()), ("followers".into(), near.clone())],
        },
        LatenciesByLabel {
            label: "node".into(),
            groups: vec![("n1".into(), far), ("n2".into(), near)],
        },
    ];
    let input = LatencyGroupInput {
        clients: clients_on_nodes(&[(20, "n1", 1_700.0, 9e3)]),
        requests: vec![OperationLatencies { op: "get".into(), sample, labels }],
        ..LatencyGroupInput::default()
    };
    let view = find_latency_groups(&input);
    assert_eq!(view.headline, "One group of clients: the means of the 20 clients form no groups.");
    assert!(view.details[0].contains("two groups, at get"), "{:?}", view.details);
    assert!(view.requests[0].description.contains("the role of the node asked explains 9"));
    let get = &view.requests[0];
    assert!(
        get.description.starts_with("Two groups: 57 % around 1.2")
            && get.bimodal_split.unwrap().dip_p.unwrap() < 0.01,
        "{get:?}"
    );
}

#[test]
fn the_clock_step_is_read_from_the_environment() {
    assert_eq!(
        (
            parse_clock_resolution_us("100 µs"),
            parse_clock_resolution_us("1.00 ms"),
            parse_clock_resolution_us("unknown"),
            parse_clock_resolution_us("")
        ),
        (100.0, 1_000.0, 0.0, 0.0)
    );
}

#[test]
fn few_noisy_requests_show_a_slow_node_but_rarely_invent_one() {
    let count_found = |leader_us: f64, per_node: usize| {
        (0..200)
            .filter(|seed| {
                let mut random = RandomStream::new(*seed, "noise", 0);
                let mut clients = clients_on_nodes(
                    &[("n1", leader_us), ("n2", 1e3), ("n3", 1e3)]
                        .map(|(node, us)| (per_node, node, us, 1e3)),
                );
                for op in clients.iter_mut().flat_map(|client| &mut client.ops) {
                    (op.count, op.mean_us) = (5, random.lognormal(op.mean_us, 0.5));
                }
                find_latency_groups(&LatencyGroupInput { clients, ..Default::default() })
                    .has_multiple_groups()
            })
            .count()
    };
    for per_node in [4, 17] {
        assert!(count_found(1e4, per_node) >= 190 && count_found(1e3, per_node) <= 6);
    }
}
