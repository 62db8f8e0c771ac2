//! The figures of a whole run that say how it went, and that no verdict rests on.

use fwit_quantities::statistic::BetterDirection;

use super::view::RunView;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RunCount {
    InFlight,
    Waiting,
    EventsDelivered,
    EventsLost,
}

impl RunCount {
    pub const ALL: [RunCount; 4] =
        [Self::InFlight, Self::Waiting, Self::EventsDelivered, Self::EventsLost];

    pub fn value_in(self, RunView { file, .. }: &RunView) -> Option<f64> {
        let is_own = file.source.is_none();
        let events = &file.subscribers;
        let has_events = is_own && events.published > 0 && !events.list.is_empty();
        match self {
            Self::InFlight => Some(file.concurrency.effective),
            Self::Waiting => is_own.then_some(file.concurrency.waiting),
            Self::EventsDelivered => has_events.then(|| events.total_delivered() as f64),
            Self::EventsLost => has_events.then(|| events.total_lost() as f64),
        }
    }

    pub fn label(self) -> &'static str {
        match self {
            Self::InFlight => "requests in flight",
            Self::Waiting => "waiting for a connection",
            Self::EventsDelivered => "events delivered",
            Self::EventsLost => "events lost",
        }
    }

    /// Its identifier and its name in JSON, which never change.
    pub(super) fn json_names(self, has_browser_run: bool) -> [&'static str; 2] {
        match self {
            Self::InFlight => ["concurrency", "effective concurrency"],
            Self::Waiting if has_browser_run => ["waiting", "waiting in the browser"],
            Self::Waiting => ["waiting", "waiting for a slot"],
            Self::EventsDelivered => ["events_delivered", self.label()],
            Self::EventsLost => ["events_lost", self.label()],
        }
    }

    pub(super) fn better_direction(self) -> BetterDirection {
        match self {
            Self::InFlight | Self::EventsDelivered => BetterDirection::Neither,
            Self::Waiting | Self::EventsLost => BetterDirection::Lower,
        }
    }
}
