//! The fault “remove a client”.

use fwit_quantities::units::Micros;
use fwit_run_file::timeline::TimelineEventKind;

use super::{FaultController, duration_suffix};
use crate::environment::{Clock, Transport};

impl<T: Transport, C: Clock> FaultController<'_, T, C> {
    /// Without a `duration`, the client does not return.
    pub(super) async fn remove_client(&self, duration: Option<Micros>) {
        let run = self.run;
        let message = format!("a client removed{}", duration_suffix(duration));
        let now = run.clock.now();
        self.state.remove_client(run.target_load().round() as u32);
        run.update_active_clients();
        let Some(duration) = duration else {
            return run.add_timeline_event(TimelineEventKind::Fault, &message);
        };

        let timeline = &run.recording.timeline;
        let entry = timeline.borrow_mut().begin_entry(TimelineEventKind::Fault, &message, now);
        run.clock.sleep_until(now + duration).await;
        self.state.restore_client();
        run.update_active_clients();
        timeline.borrow_mut().end_entry(entry, run.clock.now(), None);
    }
}
