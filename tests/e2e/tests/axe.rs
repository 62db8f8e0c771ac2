//! Checks every view with axe-core, wide and narrow, light and dark. With `FWIT_AXE=all`, all
//! states of every view are checked (`cargo xtask prove axe`).

use std::collections::BTreeSet;

use fwit_e2e::Browser;
use fwit_e2e::axe::Axe;
use fwit_e2e::states::{State, visit};

/// The states that are checked by default: each view when empty, when full, with everything
/// expanded, and with errors.
const VIEWS: [&str; 31] = [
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
fn forms_are_for_everyone() {
    look_at(&["form", "fields", "check", "frame"]);
}

#[test]
fn runs_are_for_everyone() {
    look_at(&["live", "library"]);
}

#[test]
fn results_are_for_everyone() {
    look_at(&["result"]);
}

#[test]
fn comparisons_are_for_everyone() {
    look_at(&["compare", "experiment"]);
}

/// `cargo xtask prove firefox`. Each state waits for what the action before it must show.
#[test]
#[ignore = "takes minutes"]
fn every_state_is_reached_in_firefox() {
    let Some(browser) = Browser::firefox().unwrap() else { return };
    let mut look = |browser: &Browser, _: &State<'_>| {
        let broken = browser
            .eval("return document.querySelector('.panic, .chart-failure')?.textContent;", &[])?;
        anyhow::ensure!(broken.is_null(), "{broken}");
        Ok(())
    };
    println!("{} states", visit(browser, |_| true, &mut look).unwrap());
}

/// Checks the states of these groups.
fn look_at(groups: &[&str]) {
    let Some(axe) = Axe::ready().unwrap() else { return };
    let all = std::env::var("FWIT_AXE").is_ok_and(|which| which == "all");
    let of_groups = |name: &&str| name.split('/').next().is_some_and(|name| groups.contains(&name));
    let mut missing: BTreeSet<&str> = VIEWS.into_iter().filter(of_groups).collect();
    let mut wrong = Vec::new();
    let mut look = |browser: &Browser, state: &State<'_>| {
        let name = format!("{}/{}", state.group, state.name);
        if missing.remove(name.as_str()) || all {
            let found = axe.look_everywhere(browser, all)?;
            wrong.extend(found.into_iter().map(|text| format!("{name}: {text}")));
        }
        Ok(())
    };
    visit(Browser::start().unwrap(), |group| groups.contains(&group), &mut look).unwrap();
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    assert!(missing.is_empty(), "states that are no more: {missing:?}");
}
