//! Caveats about problems of single runs.

use std::collections::BTreeSet;

use fwit_analysis::judgement::caveat::{Cause, Caveats};
use fwit_analysis::run::view::{HealthVerdict, RunEndReason, RunView};
use fwit_quantities::units::capitalize;
use fwit_run_file::import_source::{
    ASSUMED_DURATION, LATENCY_STEP_US, UNCOUNTED_FAILURES, UNREAD_DATA,
};
use fwit_run_file::traffic_notes::describe_redirects;

use crate::comparison::input::HeadlineInput;
use crate::page::share_link_messages::omitted_data_message;
use crate::run::browser_limit::describe_browser_limit;
use crate::run::late_responses::late_responses_note;
use crate::run::stickiness::stickiness_note;

/// A run that sent a smaller share of its planned rate has fallen behind.
const MIN_SENT_SHARE: f64 = 0.8;
/// With no more planned requests than this, random arrivals may miss the rate by chance.
const MIN_PLANNED_REQUESTS: f64 = 200.0;

pub(super) fn add_problems_of_runs(caveats: &mut Caveats, input: HeadlineInput) {
    let sentence = |start: &str, has_problem: fn(&RunView) -> bool| {
        names_where(input, has_problem).map(|names| format!("{start} {names}."))
    };
    caveats.add(Cause::EndedEarly, sentence("The load ended early in", has_ended_early));
    caveats.add(
        Cause::UselessResponses,
        sentence("Nearly all responses to an operation were useless in", has_useless_responses),
    );
    caveats.add(Cause::Timing, sentence("The load generator was delayed in", was_delayed));
    caveats.add(
        Cause::FailuresInLatency,
        sentence("Latencies include failed requests in", RunView::latencies_include_failures),
    );
    caveats.add(Cause::IncompleteFiles, describe_imprecise_files(input));
    caveats.add(Cause::Browser, describe_browser_limit(input.whole_runs));

    for (name, run) in input.names.iter().zip(input.whole_runs) {
        add_notes_of_run(caveats, name, run);
    }
    // Older files don't count their unsent requests.
    caveats.add(Cause::UnsentLoad, sentence("The load fell behind its rate in", has_fallen_behind));
}

fn has_ended_early(run: &RunView) -> bool {
    run.file.ended != RunEndReason::Completed && run.file.capacity.is_none()
}

fn has_useless_responses(run: &RunView) -> bool {
    run.inconclusive_reason.is_some()
}

fn was_delayed(run: &RunView) -> bool {
    let verdict = run.file.health.verdict;
    !run.is_simulated() && matches!(verdict, HealthVerdict::Doubtful | HealthVerdict::ClientLimited)
}

fn has_fallen_behind(RunView { file, total, .. }: &RunView) -> bool {
    let Some(planned_per_s) = file.plan.load.rate_per_s else { return false };
    let has_one_rate = file.capacity.is_none() && file.plan.load.stages.is_empty();
    let sent_per_s = total.rate_per_s / (1.0 - total.error_share());
    has_one_rate
        && sent_per_s < MIN_SENT_SHARE * planned_per_s
        && planned_per_s * file.window.measured_s > MIN_PLANNED_REQUESTS
}

/// What the files of other tools only assume, round or leave out.
fn describe_imprecise_files(input: HeadlineInput) -> Option<String> {
    let names_with = |key: &str| names_where(input, |run| run.file.environment.contains_key(key));
    let mut clauses = Vec::new();
    if let Some(names) = names_with(ASSUMED_DURATION) {
        clauses.push(format!("the count and the duration are assumed in {names}"));
    }
    if let Some(names) = names_with(LATENCY_STEP_US) {
        clauses.push(format!("latencies are coarsely rounded in {names}"));
    }

    let uncounted = |run: &RunView| run.file.environment.get(UNCOUNTED_FAILURES).cloned();
    for kind in BTreeSet::from_iter(input.whole_runs.iter().filter_map(|run| uncounted(run))) {
        if let Some(names) = names_where(input, |run| uncounted(run).as_ref() == Some(&kind)) {
            clauses.push(format!("{kind} are not counted as errors in {names}"));
        }
    }
    (!clauses.is_empty()).then(|| capitalize(&clauses.join("; ")) + ".")
}

fn add_notes_of_run(caveats: &mut Caveats, name: &str, run: &RunView) {
    let file = &run.file;
    if let Some(unsent) = file.describe_unsent_load() {
        let cause = &file.traffic.unsent_cause;
        caveats.add(Cause::UnsentLoad, format!("In “{name}”, {unsent}: {cause}."));
    }

    let in_run = |note: String| format!("In “{name}”: {note}");
    caveats.add(Cause::Stickiness, stickiness_note(run).map(in_run));
    caveats.add(Cause::LateResponses, late_responses_note(run).map(in_run));
    caveats.add(Cause::UnreadData, describe_unread_data(name, run));
    caveats.add(Cause::Redirects, describe_redirects(name, &[file]));
    if !file.left_out.is_empty() {
        let omitted = omitted_data_message(&file.left_out);
        caveats.add(Cause::Link, format!("“{name}” is from a link. {omitted}"));
    }
}

pub(super) fn describe_unread_data(name: &str, run: &RunView) -> Option<String> {
    let loss = run.file.environment.get(UNREAD_DATA)?;
    Some(format!("In “{name}”: {loss}"))
}

/// The quoted names of the whole runs that match, or their number if that is shorter. `None` if
/// there are none.
fn names_where(input: HeadlineInput, matches: impl Fn(&RunView) -> bool) -> Option<String> {
    let matching = input.whole_runs.iter().zip(input.names).filter(|(run, _)| matches(run));
    let names = Vec::from_iter(matching.map(|(_, name)| format!("“{name}”")));
    match names.len() {
        0 => None,
        count @ 3.. if count == input.names.len() => Some(format!("all {count} runs")),
        count @ 5.. => Some(format!("{count} of {} runs", input.names.len())),
        _ => Some(names.join(", ")),
    }
}
