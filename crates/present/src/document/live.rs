//! The document of a run in progress.

use fwit_report::run::view::{Live, Measure, Phase, Second};

use super::{
    Block, Control, Document, Link, Style, Tone, hint, lead, note, pictures, requests, run,
    section, text,
};
use crate::charts::{self, Marks};
use crate::figure::counted;
use crate::view_state::Tab;
use crate::{capacity, errors, happened};

/// The most events that are listed, the latest first.
const EVENTS_MAX: usize = 20;
/// From this throughput on, a second without answers is an outage.
const EXPECTED_PER_S: f64 = 10.0;

/// `seconds` are all seconds so far, `total_s` is the planned length with the warm-up. Only the
/// charts of the open tab are made, because drawing takes CPU time from the load.
pub fn document(live: &Live, seconds: &[Second], total_s: f64, open: Tab) -> Document {
    let marks = Marks::of(live);
    let search = live.capacity.as_ref().map(|found| capacity::progress(found, live.wanted));
    // The chart comes before blocks that may appear later, so that it never moves.
    let mut blocks = vec![
        Block::Text(Style::Answer, search.unwrap_or_default()),
        tiles(live, seconds.last()),
        pictures(320.0, Link::Time, vec![charts::live(seconds, marks, total_s)]),
        Block::Control(Control::Load),
    ];
    if matches!(live.phase, Phase::Measuring | Phase::Draining) {
        blocks.extend(lead::verdicts(live));
    } else {
        blocks.extend(live.headlines.iter().map(|line| note(Tone::Bad, line, Vec::new())));
        blocks.push(note(Tone::Plain, "The warm-up is not part of the result.", Vec::new()));
    }
    blocks.extend(lead::nodes(live, (live.elapsed_us as f64) < 1e3 * live.plan.load.timeout_ms));
    let table = |by, rows| requests::latencies(live, &[by], rows, Measure::Cluster).block();
    let mut nodes = vec![table("node", &live.by_node)];
    let stuck = live.latched.iter().filter(|(_, n)| *n > 0 && live.is_sticky());
    nodes.extend(stuck.map(|(node, n)| hint(format!("Clients that stick to {node}: {n}."))));
    let errors = match live.errors.iter().collect::<Vec<_>>() {
        groups if groups.is_empty() => hint("None so far."),
        groups => requests::messages(&groups),
    };
    let mut charts = vec![hint("One point per second.")];
    if matches!(open, Tab::Charts | Tab::All) {
        let list = [charts::throughput, charts::concurrency, errors::by_kind];
        charts.push(pictures(220.0, Link::Time, list.map(|chart| chart(seconds, marks)).into()));
    }
    Document::new(&live.name, Vec::new(), "", blocks).with(vec![
        section(Tab::Operations, "operations", "Operations", vec![table("operation", &live.by_op)]),
        section(Tab::Operations, "parts", "Where the time goes", run::time_parts(live)),
        section(Tab::Nodes, "nodes", "Nodes", nodes),
        section(Tab::Errors, "errors", "Errors", vec![errors]),
        section(Tab::Events, "events", "Leader and events", events(live)),
        section(Tab::Charts, "time", "By second", charts),
    ])
}

/// The main numbers are of the whole time so far. Only the last second shows an outage at once.
fn tiles(live: &Live, last: Option<&Second>) -> Block {
    let mut block = lead::tiles(live);
    if let (Block::Tiles(tiles), Some(last)) =
        (&mut block, last.filter(|_| live.phase != Phase::Draining))
        && let Some(throughput) = tiles.first_mut()
    {
        let open = u64::from(live.in_flight + live.waiting);
        if last.answers == 0 && open > 0 && live.total.rate_per_s >= EXPECTED_PER_S {
            throughput.note = format!("now none: {} open", counted(open, "request"));
            throughput.tone = Tone::Bad;
        } else {
            throughput.note += &format!(", now {}/s", last.answers);
        }
    }
    block
}

fn events(live: &Live) -> Vec<Block> {
    let leaders = live.leadership.iter().flat_map(happened::leadership).map(text);
    let latest = live.timeline.iter().rev().take(EVENTS_MAX);
    let latest = latest.map(|event| (happened::at(event.at_s), event.words.clone()));
    let received = format!("Subscribers received {}.", counted(live.events_received, "event"));
    leaders.chain([Block::Facts(latest.collect()), hint(received)]).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_outage_shows_in_its_first_second() {
        let view = fwit_report::run::sample::sample("a", 1.0);
        let live =
            Live { view, phase: Phase::Measuring, in_flight: 6, waiting: 44, ..Live::default() };
        let throughput = |answers| {
            tiles(&live, Some(&Second { answers, ..Second::default() })).as_list()[0].1.clone()
        };
        assert!(throughput(90).ends_with("now 90/s)"), "{}", throughput(90));
        assert!(throughput(0).ends_with("(now none: 50 requests open)"), "{}", throughput(0));
    }
}
