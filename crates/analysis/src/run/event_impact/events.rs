//! Lists a run's timeline entries together with its elections.

use fwit_run_file::format::RunFile;
use fwit_run_file::leadership::LeadershipHistory;
use fwit_run_file::timeline::{TimelineEvent, TimelineEventKind};

use super::floor_seconds;

/// Maximum number of events that are analyzed.
const MAX_EVENTS: usize = 100;

/// An entry of the timeline, or an election, which has no kind.
pub(super) struct Event {
    pub at_s: f64,
    pub until_s: f64,
    pub kind: Option<TimelineEventKind>,
    pub description: String,
}

impl Event {
    pub(super) fn first_second(&self) -> u32 {
        floor_seconds(self.at_s)
    }

    pub(super) fn first_second_after(&self) -> u32 {
        self.until_s.ceil() as u32
    }
}

/// In the order of their starts.
pub(super) fn list_events(file: &RunFile) -> Vec<Event> {
    let mut events = Vec::new();
    for election in file.leadership.iter().flat_map(LeadershipHistory::elections) {
        let description = match election.to {
            Some(to) if to == election.from => format!("{to} leads again"),
            Some(to) => format!("leader changes from {} to {to}", election.from),
            None => format!("{} is no longer the leader", election.from),
        };
        let until_s = election.at_s + election.no_leader_s;
        events.push(Event { at_s: election.at_s, until_s, kind: None, description });
    }
    for TimelineEvent { at_s, until_s, kind, description, .. } in &file.timeline {
        events.push(Event {
            at_s: *at_s,
            until_s: *until_s,
            kind: Some(*kind),
            description: description.clone(),
        });
    }
    events.retain(|event| event.at_s.is_finite() && event.until_s.is_finite() && event.at_s >= 0.0);
    events.sort_by(|a, b| a.at_s.total_cmp(&b.at_s));
    events.truncate(MAX_EVENTS);
    events
}
