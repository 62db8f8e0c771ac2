//! Words the caveats of one run.

use fwit_analysis::checks::{Check, describe_unchecked_cleanup};
use fwit_analysis::judgement::file_caveat::FileCaveat;
use fwit_analysis::judgement::health::{
    health_without_caveats, join_problems, problems_beside_delays,
};
use fwit_analysis::run::view::RunView;
use fwit_quantities::units::Micros;
use fwit_run_file::text_format::join_sentences;
use fwit_run_file::traffic::RedirectChain;

use super::MISSING_LEADER_NOTE;
use crate::number_format::{format_count_with_noun, format_integer};
use crate::page::share_link_messages::omitted_data_message;
use crate::run::added_requests::describe_added_requests;
use crate::run::caveats::RunCaveat;
use crate::run::checks::describe_check;
use crate::run::messages::{TimingProblem, format_planned_duration, summarize_health};
use crate::run::stickiness::StickinessProblem;
use crate::run::subscribers::event_delivery_summary;

const MAX_NAMED_CHECKS: usize = 3;

pub(super) fn describe(run: &RunView, caveat: &RunCaveat) -> Option<String> {
    let file = &run.file;
    match caveat {
        RunCaveat::OfFile(caveat) => describe_file_caveat(caveat),
        RunCaveat::OtherProblems(problems) => {
            join_sentences(problems.iter().map(ToString::to_string))
        }
        RunCaveat::SilentNodes { unresponsive, lost } => {
            let unresponsive = run.silent_nodes.describe_unresponsive().filter(|_| *unresponsive);
            let lost = run.silent_nodes.describe_lost().filter(|_| *lost);
            join_sentences(unresponsive.into_iter().chain(lost))
        }
        RunCaveat::Outage(outage) => Some(outage.to_warning()),
        RunCaveat::Timing(problem) => describe_timing(run, *problem),
        RunCaveat::ReadingWarnings(warnings) => join_sentences(warnings.iter().copied().cloned()),
        RunCaveat::Unchecked { checks, skipped } => describe_unchecked(checks, skipped),
        RunCaveat::Inconclusive(checks) => {
            join_sentences(checks.iter().take(MAX_NAMED_CHECKS).map(|check| {
                let detail = check.detail.trim_end_matches('.');
                format!("The check “{}” is inconclusive: {detail}.", check.name)
            }))
        }
        RunCaveat::StaleReads(count) => Some(format!(
            "{} returned a stale value where the protocol allows that.",
            format_count_with_noun(*count, "read")
        )),
        RunCaveat::UndeliveredEvents => event_delivery_summary(run).map(|delivery| delivery.line),
        RunCaveat::Stickiness(problem) => describe_stickiness(run, *problem),
        RunCaveat::LateResponses(late) => Some(format!(
            "The rate leaves out {} of {}, which arrived after the measured {}. For a true \
             rate, run much longer than a request takes.",
            format_integer(*late),
            format_count_with_noun(run.total.successes(), "successful response"),
            format_planned_duration(Micros::from_secs(file.window.measured_s))
        )),
        RunCaveat::RemainingData(cleanup) => describe_unchecked_cleanup(cleanup, &file.plan),
        RunCaveat::AddedRequests => describe_added_requests(&file.traffic.added),
        RunCaveat::FromLink => Some(omitted_data_message(&file.left_out)),
    }
}

pub(super) fn describe_file_caveat(caveat: &FileCaveat) -> Option<String> {
    match caveat {
        FileCaveat::Warnings(_, texts) => Some(texts.join(" ")),
        FileCaveat::TimingProblems(texts) => join_problems(texts.iter().map(String::as_str)),
        FileCaveat::SilentNodes(nodes) => join_sentences(nodes.sentences()),
    }
}

/// `“B” was redirected: 302 → /login → 200 × 30.`
pub(super) fn describe_redirects(name: &str, chain: &RedirectChain) -> String {
    format!("“{name}” was redirected: {chain} × {}.", format_integer(chain.count))
}

fn describe_unchecked(checks: &[&Check], skipped: &[String]) -> Option<String> {
    let unchecked = checks.iter().take(MAX_NAMED_CHECKS).map(|check| describe_check(check) + ".");
    let names = Vec::from_iter(skipped.iter().map(|name| format!("“{name}”")));
    let skipped = (!names.is_empty())
        .then(|| format!("A capacity search skips these checks: {}.", names.join(", ")));
    join_sentences(unchecked.chain(skipped))
}

fn describe_timing(run: &RunView, problem: TimingProblem) -> Option<String> {
    let health = health_without_caveats(&run.file.health);
    let (_, reason) = summarize_health(run, &health);
    match problem {
        TimingProblem::OfUnknownSize => Some(reason),
        TimingProblem::Delay { delay, median } => {
            Some(format!("The client added {delay} on top of a median of {median}. {reason}"))
        }
        TimingProblem::Share(share) => {
            Some(format!("It concerns up to {:.0} % of the run. {reason}", 100.0 * share))
        }
        TimingProblem::BesideDelays => join_problems(problems_beside_delays(&health)),
    }
}

fn describe_stickiness(run: &RunView, problem: StickinessProblem) -> Option<String> {
    Some(match problem {
        StickinessProblem::MissingLeader => MISSING_LEADER_NOTE.into(),
        StickinessProblem::RedirectedReads => {
            "Followers redirected reads, so `read_from` only added a round trip to those.".into()
        }
        StickinessProblem::ForwardedRead => run.file.plan.describe_forwarded_read()?,
        StickinessProblem::NothingRedirected { has_known_leader } => {
            let remedy = if has_known_leader {
                "With `send_to_leader`, all clients use the leader."
            } else {
                "The leader is unknown: if the nodes share a host, give each its `raft` address."
            };
            format!("Nothing redirected, so stickiness had no effect. {remedy}")
        }
    })
}
