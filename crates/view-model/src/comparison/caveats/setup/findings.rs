//! Finds the differences in how the compared runs were made.

use fwit_analysis::run::compare::have_different_clocks;
use fwit_analysis::run::view::RunView;
use fwit_quantities::sample::RequestOutcome;

use crate::comparison::input::HeadlineInput;
use crate::comparison::side_effects::{SideEffect, side_effects};

/// Runs count as equally long up to this ratio of the longest to the shortest.
const MAX_DURATION_RATIO: f64 = 1.5;

pub(super) enum SetupFinding {
    SimulatedAndReal,
    AllSimulated,
    /// Only some tools correct for coordinated omission.
    OtherCorrections,
    OtherTools,
    BrowserAndNative,
    OtherTests,
    OtherClocks,
    /// Connections were lost, and only some runs are of a version with failover.
    OtherFailover,
    Redirects,
    OtherDurations {
        shortest_s: f64,
        longest_s: f64,
    },
    OtherLoad {
        dimension: String,
        values: String,
    },
}

/// Of findings with the same cause, the most important comes first.
pub(super) fn find_differences(input: HeadlineInput) -> Vec<SetupFinding> {
    let runs = input.whole_runs;
    let mut findings = Vec::new();
    if differ_in(input, |run| Some(run.is_simulated())) {
        findings.push(SetupFinding::SimulatedAndReal);
    }
    if runs.iter().all(|run| run.is_simulated()) {
        findings.push(SetupFinding::AllSimulated);
    }
    if differ_in(input, |run| run.file.source.as_ref().map(|source| source.corrected)) {
        findings.push(SetupFinding::OtherCorrections);
    }
    if differ_in(input, |run| Some(tool_and_format(run))) {
        findings.push(SetupFinding::OtherTools);
    }
    if differ_in(input, |run| is_sent_by_fwit(run).then(|| run.is_native())) {
        findings.push(SetupFinding::BrowserAndNative);
    }
    if differ_in(input, |run| run.file.environment.get("test").cloned()) {
        findings.push(SetupFinding::OtherTests);
    }
    if have_different_clocks(input.runs) {
        findings.push(SetupFinding::OtherClocks);
    }
    if runs.iter().any(|run| has_lost_connections(run)) && differ_in(input, knows_failover) {
        findings.push(SetupFinding::OtherFailover);
    }
    if input.runs.iter().any(|run| run.total.last_hop_outcomes.is_some()) {
        findings.push(SetupFinding::Redirects);
    }
    findings.extend(find_other_durations(runs));
    findings.extend(find_other_load(input));
    findings
}

/// Whether runs that are compared with each other have different values. Runs without a value are
/// ignored.
fn differ_in<T: PartialEq>(input: HeadlineInput, value_of: impl Fn(&RunView) -> Option<T>) -> bool {
    input.table.grouping.rows.iter().any(|row| {
        let runs = row.runs.iter().flatten();
        let values = Vec::from_iter(runs.filter_map(|run| value_of(input.whole_runs[*run])));
        values.windows(2).any(|pair| pair[0] != pair[1])
    })
}

/// `None` for fwit's own runs.
fn tool_and_format(run: &RunView) -> Option<(String, String)> {
    let source = run.file.source.as_ref()?;
    Some((source.tool.clone(), source.form.clone()))
}

fn is_sent_by_fwit(run: &RunView) -> bool {
    run.file.source.is_none() && !run.is_simulated()
}

fn has_lost_connections(run: &RunView) -> bool {
    run.total.outcome_count(RequestOutcome::Network) > 0
        || run.total.outcome_count(RequestOutcome::Timeout) > 0
}

/// Whether the run's version of fwit has the setting. `None` for other tools.
fn knows_failover(run: &RunView) -> Option<bool> {
    run.file.source.is_none().then_some(run.file.plan.load.failover.is_some())
}

fn find_other_durations(runs: &[&RunView]) -> Option<SetupFinding> {
    let has_open_duration =
        |run: &&RunView| run.file.plan.load.requests > 0 || run.file.capacity.is_some();
    if runs.iter().all(has_open_duration) {
        return None;
    }
    let lengths = || runs.iter().map(|run| run.file.window.measured_s);
    let shortest_s = lengths().fold(f64::MAX, f64::min);
    let longest_s = lengths().fold(0.0, f64::max);
    (longest_s > MAX_DURATION_RATIO * shortest_s)
        .then_some(SetupFinding::OtherDurations { shortest_s, longest_s })
}

fn find_other_load(input: HeadlineInput) -> Option<SetupFinding> {
    let effect = side_effects(input.table.grouping).find(SideEffect::changes_load_or_path)?;
    Some(SetupFinding::OtherLoad { dimension: effect.name.into(), values: effect.values })
}
