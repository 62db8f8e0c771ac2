//! Writes the engine's snapshots to signals, at most once per frame.

use std::cell::RefCell;
use std::rc::Rc;

use fwit_analysis::run::view::{LiveSnapshot, PerSecondView};
use fwit_view_model::page::snapshot_buffer::{SnapshotBuffer, extend_history};
use leptos::prelude::*;

use crate::browser::frame_scheduler::FrameScheduler;
use crate::browser::listener::EventListener;

pub(super) struct SnapshotFeed {
    buffer: Rc<RefCell<SnapshotBuffer>>,
    scheduler: FrameScheduler,
    /// Requests an update when a hidden tab is shown again.
    _visibility: Option<EventListener>,
}

impl SnapshotFeed {
    pub fn new(
        live: RwSignal<LiveSnapshot>,
        history: RwSignal<Vec<PerSecondView>>,
    ) -> SnapshotFeed {
        let buffer = Rc::new(RefCell::new(SnapshotBuffer::default()));
        let pending = buffer.clone();
        let scheduler = FrameScheduler::new(move || {
            let Some(update) = pending.borrow_mut().take_update() else { return };
            // Most snapshots have no new second. Then the charts over time need no update.
            if !update.seconds.is_empty() {
                history.update(|history| extend_history(history, update.seconds));
            }
            live.set(update.live);
        });
        let on_visible = scheduler.clone();
        let visibility =
            EventListener::on_document("visibilitychange", move |_| on_visible.request_frame());
        SnapshotFeed { buffer, scheduler, _visibility: visibility }
    }

    pub fn push(&self, snapshot: LiveSnapshot) {
        self.buffer.borrow_mut().push_snapshot(snapshot);
        self.scheduler.request_frame();
    }

    /// Drops the snapshots that were not shown yet.
    pub fn clear(&self) {
        *self.buffer.borrow_mut() = SnapshotBuffer::default();
    }
}
