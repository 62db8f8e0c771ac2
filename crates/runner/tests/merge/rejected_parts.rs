//! Parts that do not belong to the run, or are damaged, are rejected with a message, and change
//! nothing.

use fwit_analysis::run::merge::{MergeError, RunMerger};
use fwit_plan::plan::split::split_plan;
use fwit_run_file::format::RunFile;

use super::browser_part;
use super::parts::{plan_to_split, simulate_browser_run};

#[test]
fn rejects_inconsistent_parts_without_changing_the_merge() {
    let plans = split_plan(&plan_to_split(), 2).unwrap().parts;
    let good = plans.iter().map(|plan| simulate_browser_run(plan, None)).collect::<Vec<_>>();
    let mut merge = RunMerger::new(&plan_to_split(), 2).unwrap();
    merge.add_part(browser_part(0, good[0].clone())).unwrap();
    let mut assert_rejected = |change: fn(&mut RunFile), expected_message: &str| {
        let mut run = good[1].clone();
        change(&mut run);
        let error = merge.add_part(browser_part(1, run)).unwrap_err();
        assert!(
            error.to_string().contains(expected_message),
            "“{error}” does not say “{expected_message}”"
        );
    };
    assert_rejected(|run| run.plan.load.clients = 50, "its plan has 50 as load.entities, not 12");
    assert_rejected(|run| run.plan.seed = 1, "as seed, not");
    assert_rejected(
        |run| run.environment = [("fwit".to_string(), "0.2.0".to_string())].into(),
        "browser 2 did not take part in this run: it ran fwit 0.2.0, browser 1 ran fwit 0.1.0",
    );
    assert_rejected(
        |run| run.nodes[0].url = "http://elsewhere:1".into(),
        "is http://elsewhere:1, not",
    );
    assert_rejected(|run| run.nodes.clear(), "it knows no node");
    assert_rejected(
        |run| run.started_at = "2026-11-22T10:00:00Z".into(),
        "in all. Check that the clocks are synchronized.",
    );
    assert_rejected(|run| run.started_at = "soon".into(), "started_at");
    assert_rejected(|run| run.totals.values_mut().for_each(|c| c.ok += 1), "issued, ");
    assert_rejected(|run| drop(run.counts.pop()), "at its nodes");
    assert_rejected(|run| run.counts[0].node = "n99".into(), "n99");
    assert_rejected(|run| run.latency[0].count += 1, "but its histogram contains");
    assert_rejected(|run| run.latency[0].op = "fly".into(), "no operation fly");
    assert_rejected(|run| run.deliveries = None, "deliveries");
    // The result is the same as without the failed attempts.
    merge.add_part(browser_part(1, good[1].clone())).unwrap();
    assert!(matches!(
        merge.add_part(browser_part(1, good[1].clone())),
        Err(MergeError::UnexpectedPart { .. })
    ));
    let mut clean = RunMerger::new(&plan_to_split(), 2).unwrap();
    for (number, run) in (0..).zip(good) {
        clean.add_part(browser_part(number, run)).unwrap();
    }
    assert_eq!(merge.into_merged_run("x").unwrap(), clean.into_merged_run("x").unwrap());
}
