//! Parts that do not belong to the run, or are damaged, are rejected with a message, and change
//! nothing.

use fwit_model::plan::split::split;
use fwit_report::run::merge::{Merge, MergeError};
use fwit_run::wire::RunFile;

use super::part;
use super::parts::{plan, run};

#[test]
fn what_contradicts_the_run_is_refused_and_changes_nothing() {
    let plans = split(&plan(), 2).unwrap().parts;
    let good = plans.iter().map(|plan| run(plan, None)).collect::<Vec<_>>();
    let mut merge = Merge::new(&plan(), 2).unwrap();
    merge.add(part(0, good[0].clone())).unwrap();
    let mut refuse = |change: fn(&mut RunFile), says: &str| {
        let mut run = good[1].clone();
        change(&mut run);
        let error = merge.add(part(1, run)).unwrap_err();
        assert!(error.to_string().contains(says), "“{error}” does not say “{says}”");
    };
    refuse(|run| run.plan.load.clients = 50, "its plan has 50 as load.entities, not 12");
    refuse(|run| run.plan.seed = 1, "as seed, not");
    refuse(
        |run| run.environment = [("fwit".to_string(), "0.2.0".to_string())].into(),
        "browser 2 did not take part in this run: it ran fwit 0.2.0, browser 1 ran fwit 0.1.0",
    );
    refuse(|run| run.nodes[0].url = "http://elsewhere:1".into(), "is http://elsewhere:1, not");
    refuse(|run| run.nodes.clear(), "it knows no node");
    refuse(|run| run.started_at = "2026-11-22T10:00:00Z".into(), "were the clocks compared?");
    refuse(|run| run.started_at = "soon".into(), "started_at");
    refuse(|run| run.totals.values_mut().for_each(|c| c.ok += 1), "issued, ");
    refuse(|run| drop(run.counts.pop()), "at its nodes");
    refuse(|run| run.counts[0].node = "n99".into(), "n99");
    refuse(|run| run.latency[0].count += 1, "but its histogram holds");
    refuse(|run| run.latency[0].op = "fly".into(), "no operation fly");
    refuse(|run| run.deliveries = None, "deliveries");
    // The result is the same as without the failed attempts.
    merge.add(part(1, good[1].clone())).unwrap();
    assert!(matches!(merge.add(part(1, good[1].clone())), Err(MergeError::Unwanted { .. })));
    let mut clean = Merge::new(&plan(), 2).unwrap();
    for (number, run) in (0..).zip(good) {
        clean.add(part(number, run)).unwrap();
    }
    assert_eq!(merge.finish("x").unwrap(), clean.finish("x").unwrap());
}
