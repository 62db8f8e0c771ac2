//! The slowest requests.

use super::*;

#[test]
fn names_operation_and_node_of_slow_writes() {
    for seed in 0..4 {
        let cluster = FakeCluster::new(5.0);
        let slow = seed as usize % 3;
        cluster.state.slow_set_node.set(Some(slow));
        let mut plan = quick_plan();
        plan.seed = seed;
        plan.load.duration = Micros::from_secs(20.0);
        // Otherwise all writes go to one node.
        plan.routing = fwit_plan::plan::Routing::HOME;
        let (file, view) = run_on_fake_cluster(plan, &cluster, None);
        for request in file.slowest.iter().filter(|r| r.op == "set").take(5) {
            assert!(request.took_us >= 200_000 && request.parts_us[3] >= 200_000, "{request:?}");
            assert!(
                request.node == view.file.nodes[slow].name && request.key.starts_with("stress-key")
            );
        }
        // Each second has its slowest request.
        let worst =
            file.series.seconds.iter().filter_map(|s| s.slowest.as_ref()).map(|s| s.2).max();
        assert_eq!(
            u64::from(worst.unwrap()),
            file.slowest.iter().map(|r| r.took_us).max().unwrap()
        );
    }
}
