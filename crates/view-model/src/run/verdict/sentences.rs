//! Words the findings that a run's verdict is made of.

use fwit_analysis::judgement::generator_error::LoadGenerator;
use fwit_analysis::judgement::single_run::LatencyCause;
use fwit_analysis::judgement::single_run::{
    DistantLeader, FailingNodes, LatencyExplanation, LatencyShift, Medians, RoundTripShare,
};
use fwit_analysis::run::view::{NodeRecord, OperationKind, RunView};
use fwit_quantities::units::{Micros, capitalize};

use crate::number_format::{format_count_with_noun, format_integer, format_ms, format_percent};
use crate::run::leadership::describe_election_outcome;
use crate::run::node_names::format_node_names;
use crate::run::slow_nodes::{Slowness, find_slowness};
use crate::run::stickiness::describe_client_groups;

pub(super) fn describe_speed(
    run: &RunView,
    shift: Option<LatencyShift>,
    client_delay: Option<&str>,
) -> String {
    let speed = match shift {
        Some(LatencyShift { event, before, after }) => {
            format!("Requests took {before} before “{event}”, and {after} after it (medians).")
        }
        None => Medians::find(run).map_or_else(|| describe_successes(run), describe_medians),
    };
    match client_delay {
        Some(delay) => format!("{}; {delay}.", speed.trim_end_matches('.')),
        None => speed,
    }
}

pub(super) fn describe_error_share(run: &RunView) -> String {
    format!("{} of the requests failed.", format_percent(run.total.error_share()))
}

pub(super) fn describe_common_page(redirects: &str) -> String {
    capitalize(redirects) + "."
}

pub(super) fn describe_inconclusive(reason: &str) -> String {
    format!("Inconclusive: {reason}.")
}

pub(super) fn describe_last_election(run: &RunView) -> Option<String> {
    let elections = run.file.leadership.iter().flat_map(|leadership| leadership.elections());
    elections.last().map(|last| describe_election_outcome(&last) + ".")
}

pub(super) fn describe_group_means(run: &RunView, kind: OperationKind) -> Option<String> {
    describe_client_groups(run, kind).map(|groups| format!("{groups} (means)."))
}

pub(crate) fn describe_added_delay(generator: LoadGenerator, delay_us: f64) -> String {
    let subject =
        if generator == LoadGenerator::Browser { "the browser" } else { "the load generator" };
    format!("{subject} added up to {} ms", format_ms(delay_us))
}

/// For a run whose medians are unknown.
fn describe_successes(run: &RunView) -> String {
    format!("{} succeeded.", format_count_with_noun(run.total.successes(), "request"))
}

pub(super) fn describe_failing_nodes(failing: FailingNodes) -> String {
    match failing {
        FailingNodes::Unresponsive(nodes) => {
            format!("{} did not respond.", format_node_names(&nodes))
        }
        FailingNodes::MostErrors { node, errors, requests } => format!(
            "Most errors are at {node}: {} of its {} requests failed.",
            format_integer(errors),
            format_integer(requests)
        ),
    }
}

pub(super) fn describe_medians(medians: Medians) -> String {
    match medians {
        Medians::OfAll(median) => format!("Requests take {median} (median)."),
        Medians::SameForBothKinds(median) => format!("Reads and writes take {median} (median)."),
        Medians::ByKind { read, write } => format!("Reads take {read}, writes {write} (medians)."),
    }
}

pub(super) fn describe_explanation(run: &RunView, explanation: &LatencyExplanation) -> String {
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
    Some(format!("; {} {verb} an RTT of {bound}{}", format_node_names(nodes), Micros(longest_us)))
}

/// A warning if a node that received requests has a much higher RTT or latency than another.
pub fn describe_slow_node(run: &RunView, node: &NodeRecord) -> Option<String> {
    let name = &node.name;
    Some(match find_slowness(run, node)? {
        Slowness::RoundTrip(times) => {
            format!("{name} has {times} times the round-trip time of the nearest node.")
        }
        Slowness::Latency(times) => {
            format!("{name} takes {times} times as long as the fastest node.")
        }
    })
}
