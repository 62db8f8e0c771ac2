//! Merges the live snapshots that arrive between two frames, so that they never queue up.

use fwit_analysis::run::view::{LiveSnapshot, PerSecondView};

/// The live charts show at most one day. The run itself retains older data.
const MAX_HISTORY_SECONDS: usize = 86_400;

/// The data since the last frame: the last snapshot, and the seconds of all snapshots.
#[derive(Debug, Default)]
pub struct SnapshotBuffer {
    latest: Option<LiveSnapshot>,
    seconds: Vec<PerSecondView>,
}

/// The data for one frame.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct LiveUpdate {
    /// The newest snapshot, without its seconds.
    pub live: LiveSnapshot,
    /// The seconds of all snapshots since the last frame, in their order.
    pub seconds: Vec<PerSecondView>,
}

impl SnapshotBuffer {
    pub fn push_snapshot(&mut self, mut snapshot: LiveSnapshot) {
        self.seconds.append(&mut snapshot.view.seconds);
        self.latest = Some(snapshot);
    }

    /// Returns the data since the last call.
    pub fn take_update(&mut self) -> Option<LiveUpdate> {
        let live = self.latest.take()?;
        Some(LiveUpdate { live, seconds: std::mem::take(&mut self.seconds) })
    }
}

/// Appends new seconds in order, and keeps at most [`MAX_HISTORY_SECONDS`].
pub fn extend_history(history: &mut Vec<PerSecondView>, seconds: Vec<PerSecondView>) {
    for second in seconds {
        if history.last().is_none_or(|last| last.t_s < second.t_s) {
            history.push(second);
        }
    }
    if history.len() > MAX_HISTORY_SECONDS {
        history.drain(..history.len() - MAX_HISTORY_SECONDS);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sample_snapshot(elapsed_us: u64, seconds: &[u32]) -> LiveSnapshot {
        let seconds =
            seconds.iter().map(|&t_s| PerSecondView { t_s, ..PerSecondView::default() }).collect();
        let mut live = LiveSnapshot { elapsed_us, ..LiveSnapshot::default() };
        live.view.seconds = seconds;
        live
    }

    #[test]
    fn merges_pending_snapshots_into_one_update() {
        let mut inbox = SnapshotBuffer::default();
        assert_eq!(inbox.take_update(), None);
        inbox.push_snapshot(sample_snapshot(1, &[0]));
        inbox.push_snapshot(sample_snapshot(2, &[]));
        inbox.push_snapshot(sample_snapshot(3, &[1, 2]));
        let update = inbox.take_update().unwrap();
        assert_eq!(update.live.elapsed_us, 3);
        assert!(update.live.view.seconds.is_empty());
        assert_eq!(update.seconds.iter().map(|s| s.t_s).collect::<Vec<_>>(), [0, 1, 2]);
        assert_eq!(inbox.take_update(), None);
    }

    #[test]
    fn history_contains_each_second_once() {
        let mut history = Vec::new();
        extend_history(&mut history, sample_snapshot(0, &[0, 1]).view.seconds);
        extend_history(&mut history, sample_snapshot(0, &[1, 2, 4]).view.seconds);
        assert_eq!(history.iter().map(|s| s.t_s).collect::<Vec<_>>(), [0, 1, 2, 4]);
    }
}
