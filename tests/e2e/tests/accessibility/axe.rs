//! Checks every view with axe-core. Its states are alternately wide and light, and narrow and dark.
//! With `FWIT_AXE=all`, all states are checked in all four layouts (`cargo xtask prove axe`).

use std::collections::BTreeSet;

use fwit_e2e::Browser;
use fwit_e2e::axe::{AUDITED_LAYOUTS, AxeAuditor};
use fwit_e2e::states::{VisitedPageState, visit_states};

/// The states that are checked by default: each view when empty, when full, with everything
/// expanded, and with errors.
const DEFAULT_STATES: [&str; 31] = [
    "form/first-visit",
    "form/sim-problem",
    "fields/problems",
    "fields/stages-and-thresholds-problem",
    "fields/verify-not-sticky",
    "check/nothing-there",
    "check/all-there",
    "check/cannot-start",
    "frame/unknown-route",
    "frame/keys",
    "frame/broken-files",
    "live/idle",
    "live/form-meanwhile",
    "live/experiment-under-way",
    "live/answers",
    "library/empty",
    "library/two-chosen",
    "library/same-id",
    "library/unknown-run",
    "result/one-camp",
    "result/charts-as-tables",
    "result/renaming",
    "result/errors-thresholds-read-back",
    "result/another-tools",
    "compare/two-runs",
    "compare/three-runs",
    "compare/trend",
    "compare/nothing-to-watch",
    "experiment/problems",
    "experiment/result",
    "experiment/charts-as-tables",
];

#[test]
fn forms_are_accessible() {
    assert_state_groups_accessible(&["form", "fields"]);
}

#[test]
#[ignore = "slow: `cargo xtask prove slow` runs it"]
fn slow_connection_check_and_app_shell_are_accessible() {
    assert_state_groups_accessible(&["check", "frame"]);
}

#[test]
#[ignore = "slow: `cargo xtask prove slow` runs it"]
fn slow_live_view_and_library_are_accessible() {
    assert_state_groups_accessible(&["live", "library"]);
}

#[test]
fn results_are_accessible() {
    assert_state_groups_accessible(&["result"]);
}

#[test]
fn comparisons_are_accessible() {
    assert_state_groups_accessible(&["compare"]);
}

#[test]
#[ignore = "slow: `cargo xtask prove slow` runs it"]
fn slow_experiments_are_accessible() {
    assert_state_groups_accessible(&["experiment"]);
}

/// Run by `cargo xtask prove firefox`. Each state waits for the expected effect of the preceding
/// action.
#[test]
#[ignore = "takes minutes"]
fn every_state_is_reached_in_firefox() {
    let Some(browser) = Browser::start_firefox().unwrap() else { return };
    let mut visitor = |browser: &Browser, _: &VisitedPageState<'_>| {
        let broken = browser
            .eval("return document.querySelector('.panic, .chart-failure')?.textContent;", &[])?;
        anyhow::ensure!(broken.is_null(), "{broken}");
        Ok(())
    };
    println!("{} states", visit_states(browser, |_| true, &mut visitor).unwrap());
}

/// Audits what the browser shows now, wide and light, and narrow and dark.
pub fn assert_accessible(browser: &Browser) {
    let Some(axe) = AxeAuditor::install().unwrap() else { return };
    let found = axe.find_serious_violations_across_layouts(browser, &AUDITED_LAYOUTS[..2]).unwrap();
    assert_eq!(found, Vec::<String>::new());
}

/// Audits the states of these groups, and fails on any serious violation.
fn assert_state_groups_accessible(groups: &[&str]) {
    let Some(axe) = AxeAuditor::install().unwrap() else { return };
    let all = std::env::var("FWIT_AXE").is_ok_and(|which| which == "all");
    let in_groups = |name: &&str| name.split('/').next().is_some_and(|name| groups.contains(&name));
    let mut missing: BTreeSet<&str> = DEFAULT_STATES.into_iter().filter(in_groups).collect();
    let mut violations = Vec::new();
    let mut visitor = |browser: &Browser, state: &VisitedPageState<'_>| {
        let name = format!("{}/{}", state.group, state.name);
        if missing.remove(name.as_str()) || all {
            let turn = missing.len() % 2;
            let layouts = if all { &AUDITED_LAYOUTS[..] } else { &AUDITED_LAYOUTS[turn..=turn] };
            let found = axe.find_serious_violations_across_layouts(browser, layouts)?;
            violations.extend(found.into_iter().map(|text| format!("{name}: {text}")));
        }
        Ok(())
    };
    visit_states(
        Browser::start_headless_shell().unwrap(),
        |group| groups.contains(&group),
        &mut visitor,
    )
    .unwrap();
    assert!(violations.is_empty(), "{}", violations.join("\n"));
    assert!(missing.is_empty(), "states that are no more: {missing:?}");
}
