//! Finishes the passes that the end of the duration has cut off, so that a flow still deletes what
//! it has created. Nothing of this is measured.

use std::cell::{Cell, RefCell};
use std::fmt;

use futures_util::{StreamExt, stream};
use fwit_quantities::units::Micros;
use fwit_run_file::text_format::{format_count_with_noun, format_integer};

use crate::workload::pass_cursor::PassCursor;
use crate::workload::request_values::Pass;

/// Passes that are not finished within this time after the load remain so.
pub(crate) const FINISH_TIMEOUT: Micros = Micros(30_000_000);
/// Without their pauses, all passes at once would be a higher load than the planned one.
const MAX_CONCURRENT_PASSES: usize = 16;

pub(crate) struct UnfinishedPass {
    pub client: u32,
    pub flow: usize,
    pub cursor: PassCursor,
    pub pass: Pass,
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

    /// `finish` returns whether all steps of a pass have succeeded.
    pub(crate) async fn finish_all<F: Future<Output = bool>>(
        &self,
        finish: impl Fn(UnfinishedPass) -> F,
    ) {
        let passes = self.waiting.take();
        self.due.set(passes.len() as u64);
        let mut results = stream::iter(passes).map(finish).buffer_unordered(MAX_CONCURRENT_PASSES);
        while let Some(is_finished) = results.next().await {
            self.finished.update(|count| count + u64::from(is_finished));
        }
    }

    /// `None` if all that were to be finished have succeeded.
    pub fn describe_remaining(&self) -> Option<String> {
        let remaining = self.due.get() - self.finished.get();
        (remaining > 0).then(|| {
            format!(
                "Of {} that the end of the load cut off, {} failed or did not finish within {}. What they created may remain.",
                format_count_with_noun(self.due.get(), "pass"),
                format_integer(remaining),
                FINISH_TIMEOUT
            )
        })
    }
}
