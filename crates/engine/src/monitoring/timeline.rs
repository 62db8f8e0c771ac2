//! The events of a run that the plan or the user causes: faults, notes, and changes of the load.

use fwit_quantities::units::Micros;
use fwit_run_file::timeline::TimelineEventKind;

/// Maximum number of entries per run.
const MAX_ENTRIES: usize = 1_000;
const MAX_MESSAGE_CHARS: usize = 200;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RunTimelineEntry {
    /// When it began.
    pub at: Micros,
    /// When it ended. `None` while it lasts.
    pub until: Option<Micros>,
    pub kind: TimelineEventKind,
    pub message: String,
}

/// The faults, notes and load changes of a run, in order.
#[derive(Clone, Debug, Default)]
pub struct RunTimeline {
    entries: Vec<RunTimelineEntry>,
}

impl RunTimeline {
    /// Adds an entry that begins at `at` and lasts until [`RunTimeline::end_entry`]. Returns its
    /// index. After a thousand entries, no more are stored.
    pub(crate) fn begin_entry(
        &mut self,
        kind: TimelineEventKind,
        message: &str,
        at: Micros,
    ) -> usize {
        if self.entries.len() < MAX_ENTRIES {
            let message = message.trim().chars().take(MAX_MESSAGE_CHARS).collect();
            self.entries.push(RunTimelineEntry { at, until: None, kind, message });
            return self.entries.len() - 1;
        }
        MAX_ENTRIES
    }

    /// Adds an entry without a duration.
    pub(crate) fn add_instant_entry(&mut self, kind: TimelineEventKind, message: &str, at: Micros) {
        let index = self.begin_entry(kind, message, at);
        self.end_entry(index, at, None);
    }

    /// Ends an entry, and appends `detail` to its message.
    pub(crate) fn end_entry(&mut self, index: usize, at: Micros, detail: Option<&str>) {
        if let Some(entry) = self.entries.get_mut(index) {
            entry.until = Some(at);
            if let Some(detail) = detail {
                entry.message = format!("{}: {detail}", entry.message);
            }
        }
    }

    /// Appends to the message of an entry that has not ended.
    pub(crate) fn append_to_message(&mut self, index: usize, detail: &str) {
        if let Some(entry) = self.entries.get_mut(index) {
            entry.message = format!("{}: {detail}", entry.message);
        }
    }

    /// Removes all entries from before the load.
    pub(crate) fn clear(&mut self) {
        self.entries.clear();
    }

    pub fn entries(&self) -> &[RunTimelineEntry] {
        &self.entries
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn records_entry_ends_and_bounds_size() {
        let mut timeline = RunTimeline::default();
        let pause = timeline.begin_entry(TimelineEventKind::Fault, " pause n1 ", Micros(5));
        timeline.add_instant_entry(TimelineEventKind::Note, "looked at the logs", Micros(7));
        assert_eq!(timeline.entries()[0].until, None);
        timeline.end_entry(pause, Micros(9), Some("HTTP 500"));
        assert_eq!(timeline.entries()[0].until, Some(Micros(9)));
        assert_eq!(timeline.entries()[0].message, "pause n1: HTTP 500");
        assert_eq!(timeline.entries()[1].until, Some(Micros(7)));
        for _ in 0..2_000 {
            timeline.add_instant_entry(TimelineEventKind::Note, &"x".repeat(900), Micros(8));
        }
        assert!(timeline.entries().len() == 1_000 && timeline.entries()[999].message.len() == 200);
    }
}
