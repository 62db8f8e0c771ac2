//! Selections of a run: selecting everything gives the run's own numbers, and partial selections
//! add up.

use fwit_analysis::run::select::{RunSelection, build_selection_view, extract_selection};
use fwit_analysis::run::summary;
use fwit_analysis::run::view::RunView;
use fwit_quantities::units::Micros;
use fwit_run_file::format::RunFile;

use super::cluster::FakeCluster;
use super::{quick_plan, run_on_fake_cluster};

fn selection_view(file: &RunFile, selection: &RunSelection) -> RunView {
    build_selection_view(file, selection).run
}

fn time_range_selection(from: u32, to: u32) -> RunSelection {
    RunSelection { seconds: Some((from, to)), ..RunSelection::default() }
}

fn time_range_view(file: &RunFile, from: u32, to: u32) -> RunView {
    selection_view(file, &time_range_selection(from, to))
}

#[test]
fn selecting_everything_matches_the_whole_run() {
    let (file, view) = run_on_fake_cluster(quick_plan(), &FakeCluster::new(5.0), None);
    let all = selection_view(&file, &RunSelection::default());
    assert_eq!(all.total, view.total);
    assert!(all.by_op == view.by_op && all.histograms == view.histograms);
    // Nodes without requests have no row.
    assert!(all.by_node == view.by_node[..1] && all.cluster_curves == view.cluster_curves);

    // With selected seconds, the numbers are the same to two digits, if nothing happened at the
    // edges.
    let from = view.file.window.warmup_s as u32;
    let to = (view.file.window.warmup_s + view.file.window.measured_s) as u32;
    let window = time_range_view(&file, from, to);
    let found = window.total.completed;
    let expected = all.total.completed;
    assert!(found.abs_diff(expected) * 100 < expected, "{found} {expected}");
    for (rough, exact) in window.total.cluster.at_us.iter().zip(all.total.cluster.at_us) {
        let apart = (*rough as f64 - exact as f64).abs() / exact as f64;
        assert!(apart <= 0.02, "{rough} {exact}");
    }
    assert!((window.file.window.measured_s - view.file.window.measured_s).abs() < 1e-9);
    // A file has counts and means of nodes by second.
    assert_eq!((window.by_node.len(), window.by_op.len()), (all.by_node.len(), all.by_op.len()));
    let of_nodes: u64 = window.by_node.iter().map(|row| row.completed).sum();
    assert_eq!(of_nodes, found);
    let near = |a: f64, b: f64| (a - b).abs() <= 0.02 * b;
    for (rough, exact) in window.by_node.iter().zip(&all.by_node) {
        assert!(near(rough.cluster.mean_us, exact.cluster.mean_us), "{rough:?}");
    }
    // The parts of response times, and the histograms.
    let parts = [&window, &all].map(|run| run.total.parts.unwrap());
    assert!(near(parts[0].service_us, parts[1].service_us), "{parts:?}");
    assert_eq!(window.histograms[0].counts.iter().sum::<u64>(), found);
}

#[test]
fn a_part_is_a_run_that_can_be_saved_and_compared() {
    let (file, view) = run_on_fake_cluster(quick_plan(), &FakeCluster::new(5.0), None);
    let of_file = extract_selection(&file, &time_range_selection(3, 9));
    let text = fwit_plan::json::to_compact_string(&of_file);
    let (again, part_view) = fwit_analysis::run::read_run_with_view(text.as_bytes()).unwrap();
    assert_eq!((&again, part_view.file.id.as_str()), (&of_file, view.file.id.as_str()));
    assert_eq!(
        (part_view.file.window.warmup_s, part_view.file.window.measured_s, part_view.seconds.len()),
        (0.0, 6.0, 6)
    );
    assert_eq!(part_view.total, time_range_view(&file, 3, 9).total);
    assert!(part_view.warnings.is_empty(), "{:?}", part_view.warnings);
    // A part of a part is the same as that part of the whole run.
    let inner = extract_selection(&of_file, &time_range_selection(2, 4));
    assert_eq!(summary::build_run_view(&inner).total, time_range_view(&file, 5, 7).total);
}

#[test]
fn selection_includes_censored_requests() {
    let cluster = FakeCluster::new(5.0);
    cluster.state.hang_every.set(15);
    let mut plan = quick_plan();
    plan.load.timeout = Micros::from_millis(100.0);
    let (file, view) = run_on_fake_cluster(plan, &cluster, None);
    let all = selection_view(&file, &RunSelection::default());
    assert!(view.total.cluster.censored.is_some());
    assert_eq!(all.total.cluster, view.total.cluster);
    assert_eq!(all.by_op[0].response, view.by_op[0].response);
}

#[test]
fn time_ranges_add_up_and_out_of_range_is_empty() {
    let cluster = FakeCluster::new(5.0);
    let (file, view) = run_on_fake_cluster(quick_plan(), &cluster, None);
    let successes = |from, to| -> u64 {
        let list = view.seconds.iter().filter(|s| (from..to).contains(&s.t_s));
        list.map(|s| u64::from(s.successes)).sum()
    };
    for (from, to) in [(0, 7), (7, 8), (8, 30)] {
        assert_eq!(
            time_range_view(&file, from, to).total.completed,
            successes(from.max(2), to.min(22))
        );
    }
    let none = time_range_view(&file, 500, 509);
    assert_eq!((none.total.completed, none.by_op.len(), none.cluster_curves.len()), (0, 0, 0));
    assert_eq!(time_range_view(&file, 9, 3).total.issued, 0);
}

#[test]
fn selects_by_operation_and_node() {
    let (file, view) = run_on_fake_cluster(quick_plan(), &FakeCluster::new(5.0), None);
    let row = &view.by_op_node[0];
    let op = row.op.clone().unwrap();
    let node = row.node.clone().unwrap();
    let selection =
        RunSelection { ops: vec![op.clone()], nodes: vec![node], ..RunSelection::default() };
    let found = selection_view(&file, &selection);
    assert_eq!((found.by_op.len(), found.by_node.len()), (1, 1));
    assert_eq!(found.total.completed, row.completed);
    assert_eq!(found.total.cluster.at_us, row.cluster.at_us);
    let nobody = RunSelection { nodes: vec!["nobody".into()], ..RunSelection::default() };
    assert_eq!(selection_view(&file, &nobody).total.completed, 0);
    // Seconds of one operation.
    let part =
        RunSelection { seconds: Some((5, 9)), ops: vec![op.clone()], ..RunSelection::default() };
    let part = selection_view(&file, &part);
    let series = view.op_seconds.iter().find(|s| s.op == op).unwrap();
    let inside = series.seconds.iter().filter(|s| (5..9).contains(&s.t_s));
    assert_eq!(part.total.completed, inside.map(|s| u64::from(s.successes)).sum::<u64>());
}
