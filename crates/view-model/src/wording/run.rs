//! Words the findings of a run.

use fwit_analysis::checks::{CheckKind, CheckStatus};
use fwit_analysis::judgement::Scope;
use fwit_analysis::judgement::generator_error::LoadGenerator;
use fwit_analysis::judgement::single_run::{
    DistantLeader, FailingNode, LatencyCause, LatencyExplanation, LatencyShift, Medians,
    RoundTripShare,
};
use fwit_analysis::run::flows::has_only_flows;
use fwit_analysis::run::silent_nodes::format_node_names;
use fwit_analysis::run::view::{
    NodeRecord, OperationKind, Percentile, RunView, ThroughputRecovery,
};
use fwit_quantities::units::{Micros, capitalize};
use fwit_run_file::faults::FaultResult;
use fwit_run_file::flows::FlowStepResult;

use super::explanation::{describe_failed, describe_slow, describe_slow_group};
use crate::latency_format::percentile_cell;
use crate::number_format::{
    format_count_with_noun, format_elapsed, format_integer, format_ms, format_percent,
};
use crate::run::capacity::{capacity_headline, capacity_reason};
use crate::run::duration_format::{format_approximate_duration, format_gap_length};
use crate::run::endpoints::EndpointLabels;
use crate::run::errors::quote_error;
use crate::run::finding::{FaultEffect, KindMedians, RunFinding, Speed};
use crate::run::nodes::{Slowness, describe_election_outcome};
use crate::run::stages::{describe_recovery, describe_slowdown};
use crate::run::verification::describe_contradiction;

pub(super) fn describe(run: &RunView, finding: &RunFinding) -> Option<String> {
    Some(match finding {
        RunFinding::Serious(failure) => failure.headline(),
        RunFinding::Contradiction(first) => describe_contradiction(first),
        RunFinding::Check(problem) => problem.describe(),
        RunFinding::DetailOfCheck(check) => match check.kind {
            CheckKind::Threshold => format!("Measured: {}.", check.detail),
            _ => capitalize(&check.detail) + ".",
        },

        RunFinding::RollingFault { fault, status, own, deciding } => {
            let verdict = match status {
                CheckStatus::Passed => "passed",
                CheckStatus::Inconclusive => "is inconclusive",
                CheckStatus::NotChecked => "was not checked",
                CheckStatus::Failed => "failed",
            };
            let reason =
                deciding.map_or(own.detail.clone(), |it| format!("“{}”: {}", it.name, it.detail));
            format!("“{}” {verdict}: {}.", action_text(fault), reason.trim_end_matches('.'))
        }
        RunFinding::RollingEffects { longest_outage, errors } => {
            let errors = format_count_with_noun(*errors, "request");
            format!("The longest write outage was {longest_outage}, and {errors} failed.")
        }
        RunFinding::Fault { fault, effect, from_s } => {
            let (name, time) = (&fault.description, format_elapsed(fault.at_s));
            let effect = describe_effect(*effect)?;
            match from_s.map(format_elapsed) {
                Some(start) => format!("From {start} on, {effect}, around “{name}” at {time}."),
                None => format!("After “{name}” at {time}, {effect}."),
            }
        }
        RunFinding::FurtherEffect(effect) => capitalize(&describe_effect(*effect)?) + ".",
        RunFinding::WorstOfFaults(count) => format!("This was the worst of {count} faults."),
        RunFinding::OverlappingFaults(fault, node) => {
            format!("Faults overlapped: “{}” began while {node} still had one.", action_text(fault))
        }
        RunFinding::FurtherNodesDown(step) => {
            let others = step.also_down.join(", ");
            format!("During the step at {}, {others} also stopped responding.", step.node)
        }
        RunFinding::Election(election) => describe_election_outcome(election) + ".",
        RunFinding::LastingChange(judged) => {
            let metric = &judged.estimate.metric;
            let subject = match metric.scope {
                Scope::Kind(OperationKind::Read) => "reads",
                Scope::Kind(_) => "writes",
                _ => "requests",
            };
            let (change, name) = (judged.describe_size(""), metric.statistic.name());
            format!("Afterwards, {subject} are {change} ({name}).")
        }

        RunFinding::Problem(problem) => problem.to_string(),
        RunFinding::NothingSent => "No request was sent.".into(),
        RunFinding::NothingSucceeded => "No request succeeded.".into(),
        RunFinding::FailedPasses { flow, step } => {
            let passes = &run.file.flows[*flow];
            let share = format_percent(passes.failed() as f64 / passes.ended() as f64);
            let extent = if step.failed == passes.failed() { "" } else { ", most often" };
            let (flow, step) = (through_flow(run, *flow), step_label(run, step));
            format!("{share} of the passes{flow} failed{extent} at {step}.")
        }
        RunFinding::StatusOfStep { step, status, is_only_failure } => {
            let count = format_integer(step.failed);
            match is_only_failure {
                _ if step.failed == 1 => format!("One pass got HTTP {status} there."),
                true => format!("All {count} got HTTP {status}, and no other step failed."),
                false => format!("There, {count} got HTTP {status}."),
            }
        }
        RunFinding::ErrorOfStep(group) => {
            format!("Its most frequent error: {}", quote_error(group))
        }
        RunFinding::ErrorShare => {
            format!("{} of the requests failed.", format_percent(run.total.error_share()))
        }
        RunFinding::UnresponsiveNodes => run.silent_nodes.describe_unresponsive()?,
        RunFinding::LostNodes => run.silent_nodes.describe_lost()?,
        RunFinding::FailingNode(FailingNode { node, errors, requests }) => {
            let [errors, requests] = [*errors, *requests].map(format_integer);
            format!("Most errors are at {node}: {errors} of its {requests} requests failed.")
        }
        RunFinding::LikelyCorsErrors(group) => format!(
            "{} also had successful requests, so its network errors may be responses without CORS \
             headers, such as a rate limiter's 429.",
            group.failing_node()
        ),
        RunFinding::CommonPage(redirects) => capitalize(redirects) + ".",
        RunFinding::UselessResponses(reason) => format!("Inconclusive: {reason}."),

        RunFinding::Capacity(found) => capacity_headline(found),
        RunFinding::LimitOfCapacity(found) => capacity_reason(found),
        RunFinding::SlowStage(results) => describe_slowdown(run, results)?,
        RunFinding::Recovery(results) => format!("The median {}.", describe_recovery(results)?),
        RunFinding::Speed(speed, delay) => {
            let delay = delay.map(|(generator, us)| describe_added_delay(generator, us));
            let delay = delay.map(|delay| format!("; {delay}")).unwrap_or_default();
            format!("{}{delay}.", describe_speed(run, speed)?)
        }
        RunFinding::MedianOf(measure) => {
            let median = percentile_cell(run.total.latency(*measure), Percentile::P50).text;
            format!("The {} time is {median} ms (median).", measure.label())
        }

        RunFinding::SlowGroup(group, op) => describe_slow_group(run, group, op),
        RunFinding::ExplainedSlowGroup(group, explanation) => {
            format!(
                "{} {}",
                describe_slow_group(run, group, &explanation.op),
                describe_slow(run, explanation)
            )
        }
        RunFinding::SlowRequests(explanation) => describe_slow(run, explanation),
        RunFinding::FailedRequests(explanation) => describe_failed(run, explanation),
        RunFinding::ClientGroups(groups) => groups.describe() + ".",
        RunFinding::SlowClients(cause) => cause.describe(run),
        RunFinding::SlowNode(NodeRecord { name, .. }, Slowness::RoundTrip(times)) => {
            format!("{name} has {times} times the round-trip time of the nearest node.")
        }
        RunFinding::SlowNode(NodeRecord { name, .. }, Slowness::Latency(times)) => {
            format!("{name} takes {times} times as long as the fastest node.")
        }
        RunFinding::SlowestStep(step, median) => {
            format!("The slowest step is {}, with {median}.", step_label(run, step))
        }
        RunFinding::Latency(explanation) => describe_explanation(run, explanation),
        RunFinding::Preflights(share) => format!(
            "{} of the requests waited for a CORS preflight, which a browser repeats for each URL.",
            format_percent(*share)
        ),
    })
}

/// `cut n1` of `at 1s: cut n1`. A file has a fault only as the text of its plan.
fn action_text(fault: &FaultResult) -> &str {
    fault.text.split_once(':').map_or(&*fault.text, |(_, action)| action.trim())
}

fn describe_effect(effect: FaultEffect) -> Option<String> {
    Some(match effect {
        FaultEffect::NoWrites { gap, lasts_to_end } => {
            let end = if lasts_to_end { ", until the end of the run" } else { "" };
            format!("no write was acknowledged for {}{end}", format_gap_length(&gap))
        }
        FaultEffect::Throughput(recovery) => match recovery {
            ThroughputRecovery::Unknown => return None,
            ThroughputRecovery::Undisturbed => "throughput stayed above 90 %".into(),
            ThroughputRecovery::After(s) => {
                format!("throughput recovered in {}", format_approximate_duration(s))
            }
            ThroughputRecovery::Never => "throughput did not recover by the end".into(),
        },
    })
}

/// The flow has to be named only among others.
fn through_flow(run: &RunView, index: usize) -> String {
    if run.file.flows.len() == 1 && has_only_flows(run) {
        String::new()
    } else {
        format!(" through “{}”", run.file.flows[index].name)
    }
}

fn step_label(run: &RunView, step: &FlowStepResult) -> String {
    let labels = EndpointLabels::new(&[run]);
    let label = labels.step_label_of(&step.op);
    let is_shared =
        run.ops.iter().any(|(op, _)| *op != step.op && labels.step_label_of(op) == label);
    match label {
        _ if label == step.op => format!("“{label}”"),
        _ if is_shared => format!("{label} ({})", step.op),
        _ => label.into(),
    }
}

/// Without its full stop.
fn describe_speed(run: &RunView, speed: &Speed) -> Option<String> {
    Some(match speed {
        Speed::Shift(LatencyShift { event, before, after }) => {
            format!("Requests took {before} before “{event}”, and {after} after it (medians)")
        }
        Speed::OfGroups(medians) => match medians.each_ref().map(|it| describe_kind(run, it)) {
            [Some(reads), Some(writes)] => format!("Reads take {reads}, writes {writes} (medians)"),
            [reads, writes] => format!("Requests take {} (medians)", reads.or(writes)?),
        },
        Speed::NoPassEnded => "No pass ended in the measured time".into(),
        Speed::Passes { flow, count, median } => {
            let time = median.map(|time| format!(", in {time} each (median)")).unwrap_or_default();
            let passes = format_count_with_noun(*count, "pass");
            format!("{passes}{} completed{time}", through_flow(run, *flow))
        }
        Speed::Medians(Medians::OfAll(median)) => format!("Requests take {median} (median)"),
        Speed::Medians(Medians::SameForBothKinds(median)) => {
            format!("Reads and writes take {median} (median)")
        }
        Speed::Medians(Medians::ByKind { read, write }) => {
            format!("Reads take {read}, writes {write} (medians)")
        }
        Speed::Successes => {
            format!("{} succeeded", format_count_with_noun(run.total.successes(), "request"))
        }
    })
}

fn describe_kind(run: &RunView, medians: &KindMedians) -> Option<String> {
    match medians {
        KindMedians::Unknown => None,
        KindMedians::OfAll(median) => Some(median.to_string()),
        KindMedians::OfGroups(us) => {
            Some(format!("{} ms", run.client_groups.format_medians_ms(us)))
        }
    }
}

pub(super) fn describe_added_delay(generator: LoadGenerator, delay_us: f64) -> String {
    let subject =
        if generator == LoadGenerator::Browser { "the browser" } else { "the load generator" };
    format!("{subject} added up to {} ms", format_ms(delay_us))
}

fn describe_explanation(run: &RunView, explanation: &LatencyExplanation) -> String {
    let (cause, all) = match explanation {
        LatencyExplanation::DistantLeader(leader) => return describe_distant_leader(leader),
        LatencyExplanation::Component { cause, mean_latency } => (*cause, mean_latency),
    };
    let micros = |us: f64| Micros(us as u64);
    match cause {
        // At a fixed rate, the wait also includes the lateness of timers.
        LatencyCause::Wait(us) if run.file.plan.load.is_open() => {
            format!("Requests were sent {} after they were due (mean).", micros(us))
        }
        LatencyCause::Wait(us) => {
            format!("Requests waited {} for a connection before they were sent (mean).", micros(us))
        }
        LatencyCause::Redirects(us) => {
            let target = if run.file.plan.has_leader() { " to the leader" } else { "" };
            format!("Redirects{target} take {} of the mean latency of {all}.", micros(us))
        }
        LatencyCause::Nodes(us) => {
            format!("The nodes themselves take {} of the mean latency of {all}.", micros(us))
        }
    }
}

fn describe_distant_leader(
    DistantLeader { name, rtt, nearer_nodes, included_in }: &DistantLeader,
) -> String {
    let others = describe_nearer_nodes(nearer_nodes).unwrap_or_default();
    let whole = match included_in {
        RoundTripShare::NoMedian => {
            return format!("The leader, {name}, has a round-trip time of {rtt}{others}.");
        }
        RoundTripShare::Reads => "a read",
        RoundTripShare::Writes => "a write",
        RoundTripShare::AllRequests => "the median latency",
    };
    format!("Of {whole}, {rtt} is the round trip to {name}, the leader{others}.")
}

/// `; n2 and n3 have an RTT of up to 5.10 ms`.
fn describe_nearer_nodes(nodes: &[&NodeRecord]) -> Option<String> {
    let rtts_us = || nodes.iter().filter_map(|node| node.rtt_us);
    let (shortest_us, longest_us) = rtts_us().min().zip(rtts_us().max())?;
    let verb = if nodes.len() == 1 { "has" } else { "have" };
    let bound = if longest_us > shortest_us { "up to " } else { "" };
    let names = format_node_names(&Vec::from_iter(nodes.iter().map(|node| &node.name)));
    Some(format!("; {names} {verb} an RTT of {bound}{}", Micros(longest_us)))
}
