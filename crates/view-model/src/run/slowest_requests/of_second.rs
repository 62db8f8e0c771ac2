//! Describes the slowest request of the second at a chart's cursor.

use fwit_analysis::run::view::RunView;
use fwit_quantities::units::Micros;

use crate::number_format::format_stopwatch_time;
use crate::run::leadership::describe_election_outcome;
use crate::run::time_origin::time_origin_s;

/// The slowest request in a second, and what happened in that second, for a selected point of a
/// chart.
pub fn describe_slowest_in_second(run: &RunView, second: u32) -> Option<String> {
    let (op, node, us) = run.seconds.iter().find(|s| s.t_s == second)?.slowest.as_ref()?;
    let start_s = f64::from(second);
    let overlaps = |from: f64, until: f64| from < start_s + 1.0 && until >= start_s;
    let elections = run.file.leadership.iter().flat_map(|leadership| leadership.elections());
    let changes = elections.filter(|e| overlaps(e.at_s, e.at_s + e.no_leader_s));
    let changes = changes.map(|e| describe_election_outcome(&e));
    let events = run.file.timeline.iter().filter(|event| overlaps(event.at_s, event.until_s));
    let events_text: Vec<String> =
        changes.chain(events.map(|event| event.description.clone())).collect();
    let then = match events_text.as_slice() {
        [] => String::new(),
        list => format!(" Then: {}.", list.join("; ")),
    };
    let destination = if node.is_empty() { String::new() } else { format!(" to {node}") };
    let time = match second.checked_sub(time_origin_s(&[run])) {
        Some(second) => format!("at {}", format_stopwatch_time(1_000_000 * u64::from(second))),
        None => "in this second of the warm-up".into(),
    };
    Some(format!("Slowest request {time}: “{op}”{destination}, {}.{then}", Micros(u64::from(*us))))
}

#[cfg(test)]
mod tests {
    use fwit_analysis::run::sample::sample_run_view;
    use fwit_analysis::run::view::{PerSecondView, TimelineEvent, TimelineEventKind};

    use super::*;

    #[test]
    fn second_description_lists_its_events() {
        let mut run = sample_run_view("a", 1.0);
        let slowest = Some(("set".into(), "n1".into(), 900_000));
        run.seconds = vec![PerSecondView { t_s: 12, slowest, ..PerSecondView::default() }];
        let event = |at_s, description: &str| TimelineEvent {
            at_s,
            until_s: at_s + 1.0,
            kind: TimelineEventKind::Fault,
            description: description.into(),
        };
        run.file.timeline = vec![event(12.5, "pause n1"), event(20.0, "pause n2")];
        assert_eq!(
            describe_slowest_in_second(&run, 12).unwrap(),
            "Slowest request at 0:12: “set” to n1, 900 ms. Then: pause n1."
        );
        assert_eq!(describe_slowest_in_second(&run, 13), None);
    }
}
