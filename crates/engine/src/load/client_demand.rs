//! Estimates how many clients a load needs if each has a session, which serves one pass at a time.

use std::collections::VecDeque;

use fwit_quantities::units::Micros;

#[derive(Debug, Default)]
pub struct ClientDemand {
    /// When the passes were due that would still be running if none had waited.
    recent_arrivals: VecDeque<Micros>,
    ended_passes: u64,
    /// Of the ended passes, with their pauses.
    total_length: Micros,
    needed_clients: usize,
    delayed_passes: u64,
    /// The passes that wait for a client now.
    pub(super) waiting_passes: usize,
}

impl ClientDemand {
    pub(super) fn record_arrival(&mut self, due: Micros) {
        let mean_length =
            self.total_length.0.checked_div(self.ended_passes).map_or(Micros::MAX, Micros);
        while self.recent_arrivals.front().is_some_and(|first| due.since(*first) > mean_length) {
            self.recent_arrivals.pop_front();
        }
        self.recent_arrivals.push_back(due);
        self.needed_clients = self.needed_clients.max(self.recent_arrivals.len());
    }

    pub(super) fn record_pass(&mut self, length: Micros) {
        self.ended_passes += 1;
        self.total_length += length;
    }

    /// A pass has to wait, because that many clients are busy.
    pub(super) fn record_delay(&mut self, busy_clients: usize) {
        self.delayed_passes += 1;
        self.needed_clients = self.needed_clients.max(busy_clients + 1);
    }

    pub fn has_delayed_passes(&self) -> bool {
        self.delayed_passes > 0
    }

    /// `None` if no pass had to wait. A part has only its share of the plan's clients.
    pub fn describe_shortage(
        &self,
        flow: Option<&str>,
        clients: usize,
        is_part: bool,
    ) -> Option<String> {
        let ClientDemand { delayed_passes, needed_clients, .. } = *self;
        let extent = if self.ended_passes == 0 { "at least" } else { "about" };
        let (load, advice) = if is_part {
            ("part", " Give the plan that many for each part.")
        } else {
            ("load", "")
        };
        let subject =
            flow.map_or(format!("This {load}"), |flow| format!("In this {load}, “{flow}”"));
        self.has_delayed_passes().then(|| format!("{subject} needs {extent} {needed_clients} clients, but has {clients}.{advice} A client's session serves one pass at a time, so fwit delayed {delayed_passes} of the passes."))
    }
}
