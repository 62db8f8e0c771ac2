//! Parts of a run: a part that is the whole run has the same numbers, and parts add up.

use fwit_quantities::units::Micros;
use fwit_report::run::select::{Selection, part, select};
use fwit_report::run::summary;
use fwit_report::run::view::RunView;
use fwit_run::wire::RunFile;

use super::cluster::Pretend;
use super::{carry_out, plan};

fn selected(file: &RunFile, selection: &Selection) -> RunView {
    select(file, selection).run
}

fn stretch(from: u32, to: u32) -> Selection {
    Selection { seconds: Some((from, to)), ..Selection::default() }
}

fn seconds(file: &RunFile, from: u32, to: u32) -> RunView {
    selected(file, &stretch(from, to))
}

#[test]
fn all_that_can_be_selected_has_the_numbers_of_the_run() {
    let (file, view) = carry_out(plan(), &Pretend::new(5.0), None);
    let all = selected(&file, &Selection::default());
    assert_eq!(all.total, view.total);
    assert!(all.by_op == view.by_op && all.histograms == view.histograms);
    // Nodes without requests have no row.
    assert!(all.by_node == view.by_node[..1] && all.cluster_curves == view.cluster_curves);

    // With selected seconds, the numbers are the same to two digits, if nothing happened at the
    // edges.
    let (from, to) =
        (view.window.warmup_s as u32, (view.window.warmup_s + view.window.measured_s) as u32);
    let window = seconds(&file, from, to);
    let (found, wanted) = (window.total.completed, all.total.completed);
    assert!(found.abs_diff(wanted) * 100 < wanted, "{found} {wanted}");
    for (rough, exact) in window.total.cluster.at_us.iter().zip(all.total.cluster.at_us) {
        let apart = (*rough as f64 - exact as f64).abs() / exact as f64;
        assert!(apart <= 0.02, "{rough} {exact}");
    }
    assert!((window.window.measured_s - view.window.measured_s).abs() < 1e-9);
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
    let (file, view) = carry_out(plan(), &Pretend::new(5.0), None);
    let of_file = part(&file, &stretch(3, 9));
    let text = fwit_model::json::write(&of_file);
    let (again, part_view) = fwit_report::run::open(text.as_bytes()).unwrap();
    assert_eq!((&again, part_view.id.as_str()), (&of_file, view.id.as_str()));
    assert_eq!(
        (part_view.window.warmup_s, part_view.window.measured_s, part_view.seconds.len()),
        (0.0, 6.0, 6)
    );
    assert_eq!(part_view.total, seconds(&file, 3, 9).total);
    assert!(part_view.warnings.is_empty(), "{:?}", part_view.warnings);
    // A part of a part is the same as that part of the whole run.
    let inner = part(&of_file, &stretch(2, 4));
    assert_eq!(summary::view(&inner).total, seconds(&file, 5, 7).total);
}

#[test]
fn what_was_given_up_without_an_answer_counts_as_longer() {
    let cluster = Pretend::new(5.0);
    cluster.state.silent_every.set(15);
    let mut plan = plan();
    plan.load.timeout = Micros::from_millis(100.0);
    let (file, view) = carry_out(plan, &cluster, None);
    let all = selected(&file, &Selection::default());
    assert!(view.total.cluster.censored.is_some());
    assert_eq!(all.total.cluster, view.total.cluster);
    assert_eq!(all.by_op[0].response, view.by_op[0].response);
}

#[test]
fn parts_add_up_and_nothing_beyond_is_there() {
    let cluster = Pretend::new(5.0);
    let (file, view) = carry_out(plan(), &cluster, None);
    let answered = |from, to| -> u64 {
        let list = view.seconds.iter().filter(|s| (from..to).contains(&s.t_s));
        list.map(|s| u64::from(s.answers)).sum()
    };
    for (from, to) in [(0, 7), (7, 8), (8, 30)] {
        assert_eq!(seconds(&file, from, to).total.completed, answered(from, to));
    }
    let none = seconds(&file, 500, 509);
    assert_eq!((none.total.completed, none.by_op.len(), none.cluster_curves.len()), (0, 0, 0));
    assert_eq!(seconds(&file, 9, 3).total.issued, 0);
}

#[test]
fn operations_and_nodes_are_chosen() {
    let (file, view) = carry_out(plan(), &Pretend::new(5.0), None);
    let row = &view.by_op_node[0];
    let (op, node) = (row.op.clone().unwrap(), row.node.clone().unwrap());
    let selection = Selection { ops: vec![op.clone()], nodes: vec![node], ..Selection::default() };
    let found = selected(&file, &selection);
    assert_eq!((found.by_op.len(), found.by_node.len()), (1, 1));
    assert_eq!(found.total.completed, row.completed);
    assert_eq!(found.total.cluster.at_us, row.cluster.at_us);
    let nobody = Selection { nodes: vec!["nobody".into()], ..Selection::default() };
    assert_eq!(selected(&file, &nobody).total.completed, 0);
    // Seconds of one operation.
    let part = Selection { seconds: Some((5, 9)), ops: vec![op.clone()], ..Selection::default() };
    let part = selected(&file, &part);
    let series = view.op_seconds.iter().find(|s| s.op == op).unwrap();
    let inside = series.seconds.iter().filter(|s| (5..9).contains(&s.t_s));
    assert_eq!(part.total.completed, inside.map(|s| u64::from(s.answers)).sum::<u64>());
}
