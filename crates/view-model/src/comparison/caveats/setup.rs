//! Caveats about differences in how the compared runs were made and measured.

use fwit_analysis::judgement::caveat::{Cause, Caveats};
use fwit_analysis::run::compare::have_different_clocks;
use fwit_analysis::run::view::RunView;
use fwit_quantities::sample::RequestOutcome;

use crate::comparison::differences::side_effects;
use crate::comparison::input::HeadlineInput;

/// Runs count as equally long up to this ratio of the longest to the shortest.
const MAX_DURATION_RATIO: f64 = 1.5;
/// The dimensions that change the work of a run.
const LOAD_DIMENSIONS: [&str; 3] = ["clients", "rate", "path"];

enum SetupFinding {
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
}

pub(super) fn add_differences_of_setup(caveats: &mut Caveats, input: HeadlineInput) {
    for finding in find_differences(input) {
        caveats.add(finding.cause(), finding.describe());
    }
    let other_load =
        side_effects(input.table.grouping).find(|(name, _)| LOAD_DIMENSIONS.contains(name));
    if let Some((name, values)) = other_load {
        caveats.add(Cause::OtherLoad, format!("The groups also differ in {name}: {values}."));
    }
}

/// Of findings with the same cause, the most important comes first.
fn find_differences(input: HeadlineInput) -> Vec<SetupFinding> {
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

impl SetupFinding {
    fn cause(&self) -> Cause {
        match self {
            Self::SimulatedAndReal => Cause::SimulatedAndReal,
            Self::AllSimulated => Cause::Simulated,
            Self::OtherCorrections | Self::OtherTools | Self::BrowserAndNative => Cause::OtherTools,
            Self::OtherTests => Cause::OtherTests,
            Self::OtherClocks => Cause::Clocks,
            Self::OtherFailover => Cause::EarlierVersion,
            Self::Redirects => Cause::FirstNode,
            Self::OtherDurations { .. } => Cause::Durations,
        }
    }

    fn describe(&self) -> String {
        let sentence = match self {
            Self::SimulatedAndReal => {
                "A difference shows how far the simulation is from the cluster."
            }
            Self::AllSimulated => "The runs say nothing of a real cluster.",
            Self::OtherCorrections => {
                "The runs come from different tools, of which only some correct for coordinated \
                 omission."
            }
            Self::OtherTools => {
                "The runs come from different tools or formats, which count and time requests \
                 differently."
            }
            Self::BrowserAndNative => {
                "Only some runs were sent by a browser. It adds time to each request, and sends \
                 GETs with “Cache-Control: no-cache”, which may bypass a server's cache."
            }
            Self::OtherTests => "The runs are different tests, which do different work.",
            Self::OtherClocks => {
                "The runs were not timed by the same clock, so response times are compared."
            }
            Self::OtherFailover => {
                "In earlier versions, clients stayed on a node that they could not reach."
            }
            Self::Redirects => "A redirected request counts at the node that it was sent to first.",
            Self::OtherDurations { shortest_s, longest_s } => {
                return format!("The runs last from {shortest_s:.1} to {longest_s:.1} s.");
            }
        };
        sentence.into()
    }
}
