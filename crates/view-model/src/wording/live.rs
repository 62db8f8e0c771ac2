//! Words the findings of a run in progress.

use fwit_analysis::run::client_groups::format_medians_ms;

use super::MISSING_LEADER_NOTE;
use crate::findings::live::{LiveFigures, LiveFinding, LiveState};
use crate::number_format::{format_count_with_noun, format_ms, format_percent};
use crate::run::capacity::capacity_search_progress_message;
use crate::run::routing::ClientRouting;
use fwit_plan::plan::Target;

pub(super) fn describe(finding: &LiveFinding) -> String {
    match finding {
        LiveFinding::Starting(name) => format!("Starting: {name}."),
        LiveFinding::Finishing => "Finishing.".into(),
        LiveFinding::Searching(search, per_s) => capacity_search_progress_message(search, *per_s),
        LiveFinding::Running { is_warmup, state } => describe_state(*is_warmup, state.as_ref()),
        LiveFinding::Errors(count, error) => {
            let requests = format_count_with_noun(*count, "request");
            format!("{requests} failed so far, most often with {}.", error.text_and_node())
        }
        LiveFinding::Routing(routing) => describe_routing(routing),
        LiveFinding::PreviousRun(figures) => {
            format!("In the previous run, {}.", describe_figures(figures, "took"))
        }
    }
}

fn describe_state(is_warmup: bool, state: Option<&LiveState>) -> String {
    let phase = if is_warmup { "Warming up" } else { "Running" };
    match state {
        None => format!("{phase}."),
        Some(LiveState::Outage(outage)) => {
            let (noun, length_s) = (outage.scope.noun(), outage.duration().as_secs() as u64);
            format!("{phase}: no {noun} has succeeded for {length_s} s.")
        }
        Some(LiveState::MostRequestsFail) => format!("{phase}: most requests fail."),
        Some(LiveState::SoFar(figures)) => {
            let start = if is_warmup { "Warming up: so far" } else { "So far" };
            format!("{start}, {}.", describe_figures(figures, "take"))
        }
    }
}

/// `verb` is “take” or “took”.
fn describe_figures(figures: &LiveFigures, verb: &str) -> String {
    match figures {
        LiveFigures::ReadsOfGroups(groups) => {
            let [fast, slow] = groups.map(|(us, place)| format!("{} ms on {place}", format_ms(us)));
            format!("reads {verb} {fast} and {slow}")
        }
        LiveFigures::Outage(outage) => format!("the outage lasted {}", outage.describe_duration()),
        LiveFigures::FailedPasses(share) => {
            format!("{} of the passes failed", format_percent(*share))
        }
        LiveFigures::Passes(us) => format!("passes {verb} {} ms", format_ms(*us)),
        LiveFigures::ByKind { reads, writes } => {
            format!(
                "reads {verb} {} ms, writes {} ms",
                format_medians(reads),
                format_medians(writes)
            )
        }
        LiveFigures::Requests(us) => format!("requests {verb} {} ms", format_medians(us)),
    }
}

/// In ms: `127`, or `45.0 or 95.0` for groups of clients.
pub(crate) fn format_medians(medians_us: &[f64]) -> String {
    match medians_us {
        [us] => format_ms(*us),
        _ => format_medians_ms(medians_us),
    }
}

fn describe_routing(routing: &ClientRouting) -> String {
    let course = match routing {
        ClientRouting::MissingLeader => return MISSING_LEADER_NOTE.into(),
        ClientRouting::Targets(routing) => {
            let [writes, reads] = [routing.writes(), routing.reads()].map(|target| match target {
                Target::Home => "its own node".into(),
                _ => target.describe(),
            });
            format!("sends its writes to {writes}, and its reads to {reads}")
        }
        ClientRouting::Sticky => {
            "sticks to the leader, and sends it both its writes and its reads".into()
        }
        ClientRouting::RedirectedWrites => {
            "keeps reading from its own node, and only writes are redirected to the leader".into()
        }
        ClientRouting::Home => {
            "keeps its own node, whether that is the leader or a follower".into()
        }
    };
    format!("In this run, each client {course}.")
}
