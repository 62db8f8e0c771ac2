//! Derives a trial's report from all its requests together.

use fwit_plan::protocol::OperationKind;

use super::{SuccessfulOperation, Trial, TrialReport, TrialRequestResult};
use crate::diagnostics::trial_notes::describe_writes;
use crate::environment::{Clock, Transport};

impl<T: Transport, C: Clock> Trial<'_, T, C> {
    pub(super) fn into_report(self) -> TrialReport {
        let shown = |op: &str| {
            let steps = self.results.iter();
            steps.filter(|step| shows_request_of(step, op)).count() as u64
        };
        let mut notes = describe_writes(&self.shared.session.finish_journal(), shown);
        if let [SuccessfulOperation { other_page: Some(page), .. }] = &self.successes[..] {
            notes.push(format!(
                "The request was redirected to {page}, and the response is that page's."
            ));
        }
        let problems =
            self.describe_common_page().into_iter().chain(self.node_problems.unwrap_or_default());
        TrialReport { problems: problems.collect(), notes, steps: self.results }
    }

    /// The rule of a run's check of redirects, for one request of each operation.
    fn describe_common_page(&self) -> Option<String> {
        let [first, _, ..] = &self.successes[..] else { return None };
        let page = first.other_page.as_ref()?;
        let has_read = self.successes.iter().any(|success| success.kind == OperationKind::Read);
        let is_common = self.successes.iter().all(|success| success.other_page == first.other_page);
        (has_read && is_common)
            .then(|| format!("All requests were redirected to {page}, reads included."))
    }
}

/// The report names the step of a flow by its operation and a suffix, as in `get (step 1 of buy)`.
/// A step that was not sent has no request.
fn shows_request_of(step: &TrialRequestResult, op: &str) -> bool {
    step.op.split(' ').next() == Some(op) && !step.request.is_empty()
}
