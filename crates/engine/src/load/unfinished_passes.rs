//! Finishes the passes that the end of the duration has cut off between two writes, so that a flow
//! still deletes what it has created. Their requests are counted, but not measured.

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::fmt;
use std::ops::Range;

use futures_channel::oneshot;
use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use fwit_quantities::units::Micros;
use fwit_run_file::text_format::{format_count_with_noun, format_integer};

use crate::recorder::StepPlace;
use crate::workload::pass_cursor::PassCursor;
use crate::workload::request_values::Pass;

/// Passes that are not finished within this time after the load remain so.
pub(crate) const FINISH_TIMEOUT: Micros = Micros(30_000_000);
/// Requests in flight, unless the load had more.
const MIN_CONCURRENCY: usize = 16;
/// Of [`FINISH_TIMEOUT`], this much is kept for requests that take longer than in the load.
const SPARE_TIME: Micros = Micros(2_000_000);

/// A step between two of its tries, for which no request in flight accounts.
#[derive(Clone, Copy)]
pub(crate) struct PolledStep {
    pub place: StepPlace,
    pub op: usize,
    pub node: u16,
}

pub(crate) struct UnfinishedPass {
    pub client: u32,
    pub flow: usize,
    pub begun: Micros,
    /// Before the end of the measured window, so that its last second has the pass.
    pub cut_off_at: Micros,
    /// Those that are still to send. Never empty.
    pub steps: Range<usize>,
    pub polled: Option<PolledStep>,
    pub cursor: PassCursor,
    pub pass: Pass,
}

impl UnfinishedPass {
    /// How long its remaining requests will take if they are like its earlier ones.
    fn expected_request_time(&self) -> Micros {
        let single = self.cursor.ended_steps().iter().filter(|step| step.tries.is_none());
        let slowest = single.map(|step| step.time).max().unwrap_or_default();
        Micros(slowest.0 * self.steps.len() as u64)
    }
}

/// The time and the requests in flight that the unfinished passes share.
pub(crate) struct Finishing {
    deadline: Micros,
    /// How long all their requests take together, with the allowed number in flight.
    backlog: Micros,
    free_permits: Cell<usize>,
    waiting: RefCell<VecDeque<oneshot::Sender<()>>>,
}

/// Allows one request. A pass has none while it pauses.
pub(crate) struct FinishingPermit<'a>(&'a Finishing);

impl Finishing {
    /// Until when a pass can pause, and still finish in time. `longest_pass` is the time of its flow's
    /// longest completed pass, which includes the wait for a job.
    pub fn latest_end_of_pauses(&self, pass: &UnfinishedPass, longest_pass: Micros) -> Micros {
        self.deadline - SPARE_TIME - self.backlog - pass.expected_request_time().max(longest_pass)
    }

    pub async fn acquire_permit(&self) -> FinishingPermit<'_> {
        match self.free_permits.get().checked_sub(1) {
            Some(free) => self.free_permits.set(free),
            None => {
                let (sender, receiver) = oneshot::channel();
                self.waiting.borrow_mut().push_back(sender);
                // Its sender is dropped only with `self`.
                let _ = receiver.await;
            }
        }
        FinishingPermit(self)
    }
}

impl Drop for FinishingPermit<'_> {
    fn drop(&mut self) {
        match self.0.waiting.borrow_mut().pop_front() {
            // Passes are cancelled only all at once, so a lost permit is never missed.
            Some(next) => drop(next.send(())),
            None => self.0.free_permits.update(|free| free + 1),
        }
    }
}

#[derive(Default)]
pub struct UnfinishedPasses {
    waiting: RefCell<Vec<UnfinishedPass>>,
    /// The number of those that were to be finished, and of those that were.
    due: Cell<u64>,
    finished: Cell<u64>,
}

impl fmt::Debug for UnfinishedPasses {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // Their values may be secret.
        f.debug_struct("UnfinishedPasses").field("due", &self.due).finish_non_exhaustive()
    }
}

impl UnfinishedPasses {
    pub(crate) fn add(&self, pass: UnfinishedPass) {
        self.waiting.borrow_mut().push(pass);
    }

    /// Those for which [`UnfinishedPasses::finish_all`] was not called.
    pub(crate) fn take(&self) -> Vec<UnfinishedPass> {
        self.waiting.take()
    }

    /// `finish` returns whether no step of a pass has failed. The caller cancels this at the
    /// `deadline`.
    pub(crate) async fn finish_all(
        &self,
        deadline: Micros,
        load_concurrency: usize,
        finish: impl AsyncFn(UnfinishedPass, &Finishing) -> bool,
    ) {
        let passes = self.waiting.take();
        self.due.set(passes.len() as u64);
        let concurrency = load_concurrency.max(MIN_CONCURRENCY);
        let request_us: u64 = passes.iter().map(|pass| pass.expected_request_time().0).sum();
        let finishing = Finishing {
            deadline,
            backlog: Micros(request_us / concurrency as u64),
            free_permits: Cell::new(concurrency),
            waiting: RefCell::default(),
        };
        let mut results: FuturesUnordered<_> =
            passes.into_iter().map(|pass| finish(pass, &finishing)).collect();
        while let Some(is_finished) = results.next().await {
            self.finished.update(|count| count + u64::from(is_finished));
        }
    }

    /// `None` if all that were to be finished have succeeded.
    pub fn describe_remaining(&self) -> Option<String> {
        let remaining = self.due.get() - self.finished.get();
        (remaining > 0).then(|| {
            format!(
                "Of {} that the end of the load cut off between two writes, {} failed or did not finish within {}. What they created may remain.",
                format_count_with_noun(self.due.get(), "pass"),
                format_integer(remaining),
                FINISH_TIMEOUT
            )
        })
    }
}
