//! Words a caveat.

use fwit_analysis::judgement::caveat::Cause;
use fwit_analysis::judgement::generator_error::LoadGenerator;
use fwit_quantities::units::capitalize;
use fwit_run_file::text_format::{join_sentences, join_some_with_and};
use fwit_stats::repeats::MIN_REPEATS_FOR_INTERVAL;

use super::run::describe_added_delay;
use super::{Names, experiment_caveats, run_caveats};
use crate::caveat::{Caveat, Imprecision, RepeatAdvice, RunFlaw, SetupDifference};
use crate::comparison::change::{format_number, format_value};
use crate::comparison::changes::{SideEffect, describe_leaders};
use crate::number_format::{format_count_with_noun, format_percent};
use crate::page::share_link_messages::omitted_data_message;
use crate::page::view_state::percentile_label;
use crate::run::browser::{BrowserLimit, BrowserLimits};
use crate::run::caveats::RunCaveat;
use crate::run::errors::quote_error;
use crate::run::read_routing::StaleReads;

pub(super) fn describe(caveat: &Caveat, names: Names) -> Option<String> {
    let count_runs = |count: &usize| format_count_with_noun(*count as u64, "run");
    Some(match caveat {
        Caveat::OfRun(..)
        | Caveat::Browser(_)
        | Caveat::BlendedGroups
        | Caveat::GroupsOfWholeRun => describe_of_run(caveat)?,
        Caveat::OfExperiment(caveat) => experiment_caveats::describe(caveat, names.groups)?,
        Caveat::StaleReads(groups) => describe_stale_reads(groups),

        Caveat::InRun { run, caveat } => {
            let line = run_caveats::describe(names.whole_runs[*run], caveat)?;
            format!("In “{}”: {line}", names.runs[*run])
        }
        Caveat::InRuns(cause, caveats) => describe_in_runs(*cause, caveats, names)?,
        Caveat::RunsWith { flaw, runs } => {
            let start = match flaw {
                RunFlaw::EndedEarly => "The load ended early in",
                RunFlaw::UnplannedFault => "A fault was injected by hand only in",
                RunFlaw::UselessResponses => "Nearly all responses to an operation were useless in",
                RunFlaw::FailuresInLatency => "Latencies include failed requests in",
                RunFlaw::BehindRate => "The load fell behind its rate in",
            };
            format!("{start} {}.", list_runs(runs, names))
        }
        Caveat::ListedWithFailures(count) => {
            format!("Latencies include failed requests in {}.", count_runs(count))
        }
        Caveat::UnreadData(losses) => describe_unread_data(losses)?,
        Caveat::ImpreciseFiles(found) => {
            let clauses = found.iter().map(|(imprecision, runs)| {
                format!("{} in {}", describe_imprecision(*imprecision), list_runs(runs, names))
            });
            capitalize(&Vec::from_iter(clauses).join("; ")) + "."
        }
        Caveat::UnsentLoad { run, unsent } => {
            let cause = &names.whole_runs[*run].file.traffic.unsent_cause;
            format!("In “{}”, {unsent}: {cause}.", names.runs[*run])
        }
        Caveat::Redirects { run, chain } => {
            run_caveats::describe_redirects(&names.runs[*run], chain)
        }
        Caveat::FromLink { run } => {
            let omitted = omitted_data_message(&names.whole_runs[*run].file.left_out);
            format!("“{}” is from a link. {omitted}", names.runs[*run])
        }

        Caveat::Setup(difference) => describe_setup(difference),
        Caveat::OtherMix => "Only single operations are comparable.".into(),
        Caveat::LeftoverKeys => "Each run finds the keys of the earlier ones, which changes “not \
            found” and conflicts. Use --cleanup."
            .into(),
        Caveat::OtherResponses(miss) => {
            format!("Such responses are usually cheaper: {}.", miss.describe(""))
        }
        Caveat::Errors(share, error) => {
            let end =
                error.map_or(".".into(), |it| format!(", most often with: {}", quote_error(it)));
            format!("Up to {} of the requests failed{end}", format_percent(*share))
        }
        Caveat::OtherLeaders(by_run) => format!("The leaders were {}.", describe_leaders(by_run)),

        Caveat::OfGrouping(_, message) => (*message).into(),
        Caveat::Duplicates(count) => {
            format!("{} left out.", format_count_with_noun(*count as u64, "duplicate run"))
        }
        Caveat::DisagreeingRepeats { cell, metric, range: [low, high] } => {
            let (low, high) = (format_number(metric, *low), format_value(metric, *high));
            format!("The repeats of {cell} disagree, with {} from {low} to {high}.", metric.name)
        }
        Caveat::EmptyCells(cells) => match &cells[..] {
            [name] => format!("There is no run of {name}."),
            _ => format!("{} cells have no run.", cells.len()),
        },
        Caveat::TooFewSamples(metric) => {
            format!("There are too few requests for a verdict on {}.", metric.name)
        }
        Caveat::NoPercentile(it) => format!("These runs have no {}.", percentile_label(*it)),
        Caveat::FailedRuns(count) => {
            format!(
                "Most requests failed in {}, of which only the errors count.",
                count_runs(count)
            )
        }
        Caveat::FewRepeats { advice, .. } => describe_advice(*advice),
        Caveat::ClientDelay { generator, delay_us, has_advice } => {
            let advice = match generator {
                LoadGenerator::Browser => " “fwit serve --native” measures more precisely.",
                LoadGenerator::Native if !has_advice => " Close other programs, or lower the load.",
                _ => "",
            };
            let delay = capitalize(&describe_added_delay(*generator, *delay_us));
            format!("{delay} to a typical request.{advice}")
        }

        Caveat::SeveralPlans(count) => format!(
            "There are {count} plans. A line ends where the plan changes, which may explain a \
             difference."
        ),
        Caveat::WithoutStartTime(count) => {
            format!("Left out for lack of a start time: {}.", count_runs(count))
        }
        Caveat::WithoutFigures(count) => {
            format!("Left out: {} without comparable figures.", count_runs(count))
        }
        Caveat::SomeSimulated => "Simulated runs say nothing of a real cluster.".into(),
    })
}

/// `None` for those that no single run has.
pub(super) fn describe_of_run(caveat: &Caveat) -> Option<String> {
    Some(match caveat {
        Caveat::OfRun(run, caveat) => run_caveats::describe(run, caveat)?,
        Caveat::Browser(limits) => describe_browser_limits(*limits),
        Caveat::BlendedGroups => "Some clients are much faster than others, so a median of all \
            says little. Their groups need the cluster latency of all nodes, and the same home nodes."
            .into(),
        Caveat::GroupsOfWholeRun => "The medians of the groups of clients are those of the whole \
            run. Older files and long links don't have them for single seconds."
            .into(),
        _ => return None,
    })
}

/// Their quoted names, or their number if that is shorter.
fn list_runs(runs: &[usize], names: Names) -> String {
    match runs.len() {
        count @ 3.. if count == names.runs.len() => format!("all {count} runs"),
        count @ 5.. => format!("{count} of {} runs", names.runs.len()),
        _ => Vec::from_iter(runs.iter().map(|run| format!("“{}”", names.runs[*run]))).join(", "),
    }
}

/// Quotes the first, and names all runs that have one.
fn describe_in_runs(cause: Cause, caveats: &[(usize, RunCaveat)], names: Names) -> Option<String> {
    let lines = Vec::from_iter(caveats.iter().filter_map(|(run, caveat)| {
        Some((*run, run_caveats::describe(names.whole_runs[*run], caveat)?))
    }));
    let (_, first) = lines.first()?;
    let [same, others] = [true, false].map(|is_same| {
        let lines = lines.iter().filter(|(_, line)| (line == first) == is_same);
        Vec::from_iter(lines.map(|(run, _)| *run))
    });
    // Some warnings have unrelated reasons, such as a cache and a busy computer.
    let start = match cause {
        Cause::Timing => "Timing may also be inaccurate in",
        Cause::UndecidedChecks => "Checks are also undecided in",
        _ => "A similar warning applies to",
    };
    let rest = (!others.is_empty()).then(|| format!(" {start} {}.", list_runs(&others, names)));
    Some(format!("In {}: {first}{}", list_runs(&same, names), rest.unwrap_or_default()))
}

/// Files with the same loss are named together.
fn describe_unread_data(by_run: &[(&String, &String)]) -> Option<String> {
    const MAX_NAMED_RUNS: usize = 5;
    const MAX_LOSSES: usize = 3;
    let mut losses = Vec::<(&String, Vec<String>)>::new();
    for (name, loss) in by_run {
        match losses.iter_mut().find(|(known, _)| known == loss) {
            Some((_, names)) => names.push(format!("“{name}”")),
            None => losses.push((loss, vec![format!("“{name}”")])),
        }
    }
    let others = losses.split_off(losses.len().min(MAX_LOSSES));
    let others = Vec::from_iter(others.into_iter().flat_map(|(_, names)| names));
    let list = |names: &[String]| join_some_with_and(names, MAX_NAMED_RUNS);
    let named = losses.iter().map(|(loss, names)| format!("In {}: {loss}", list(names)));
    let rest = (!others.is_empty()).then(|| format!("Data is also missing in {}.", list(&others)));
    join_sentences(named.chain(rest))
}

fn describe_imprecision(imprecision: Imprecision) -> String {
    match imprecision {
        Imprecision::UnknownErrors => "the number of errors is unknown".into(),
        Imprecision::AssumedDuration => "the count and the duration are assumed".into(),
        Imprecision::RoundedLatencies => "latencies are coarsely rounded".into(),
        Imprecision::UncountedFailures(kind) => format!("{kind} are not counted as errors"),
    }
}

fn describe_browser_limits(BrowserLimits { limit, limited, all }: BrowserLimits) -> String {
    let cause = match limit {
        BrowserLimit::Overloaded => "it could not keep up with the load",
        BrowserLimit::Connections => "clients waited for its connections",
    };
    let which = match (limited, all) {
        (_, 1) => "this run".into(),
        (2, 2) => "both runs".into(),
        _ => format!("{limited} of {all} runs"),
    };
    format!(
        "The browser limited {which}: {cause}. The figures may describe it rather than the \
         cluster. “fwit serve --native” sends far more."
    )
}

fn describe_stale_reads(groups: &[(String, StaleReads)]) -> String {
    const MAX_NAMED: usize = 4;
    let parts = Vec::from_iter(
        groups.iter().map(|(name, stale)| format!("“{name}” ({} checked reads)", stale.describe())),
    );
    let noun = if parts.len() > MAX_NAMED { " groups" } else { "" };
    format!("Reads returned a stale value in {}{noun}.", join_some_with_and(&parts, MAX_NAMED))
}

fn describe_setup(difference: &SetupDifference) -> String {
    let sentence = match difference {
        SetupDifference::SimulatedAndReal => {
            "A difference shows how far the simulation is from the cluster."
        }
        SetupDifference::AllSimulated => "The runs say nothing of a real cluster.",
        SetupDifference::OtherCorrections => {
            "The runs come from different tools, of which only some correct for coordinated \
             omission."
        }
        SetupDifference::OtherTools => {
            "The runs come from different tools or formats, which count and time requests \
             differently."
        }
        SetupDifference::BrowserAndNative => {
            "Only some runs were sent by a browser. It adds time to each request, and sends GETs \
             with “Cache-Control: no-cache”, which may bypass a server's cache."
        }
        SetupDifference::OtherTests => "The runs are different tests, which do different work.",
        SetupDifference::OtherClocks => {
            "The runs were not timed by the same clock, so response times are compared."
        }
        SetupDifference::OtherFailover => {
            "In earlier versions, clients stayed on a node that they could not reach."
        }
        SetupDifference::Redirects => {
            "A redirected request counts at the node that it was sent to first."
        }
        SetupDifference::OtherDurations { shortest_s: 0.0, .. } => {
            "Not every run has a known duration."
        }
        SetupDifference::OtherDurations { shortest_s, longest_s } => {
            return format!("The runs last from {shortest_s:.1} to {longest_s:.1} s.");
        }
        SetupDifference::OtherLoad(SideEffect { dimension, values }) => {
            return format!("The groups also differ in {}: {values}.", dimension.name);
        }
    };
    sentence.into()
}

fn describe_advice(advice: RepeatAdvice) -> String {
    const DRIFT: &str = "A difference may be drift between the runs.";
    match advice {
        RepeatAdvice::ChooseDimension(name) => {
            format!("If the rows are repeats, choose that under Repeats (--repeats {name}).")
        }
        RepeatAdvice::TagRuns => format!(
            "{DRIFT} They have the same plan, so fwit can't switch between the sides. Run each \
             side {MIN_REPEATS_FOR_INTERVAL} times, tag the runs with their side, and compare \
             them all."
        ),
        RepeatAdvice::Repeat => {
            format!("{DRIFT} Repeat each {MIN_REPEATS_FOR_INTERVAL} times to confirm it.")
        }
    }
}
