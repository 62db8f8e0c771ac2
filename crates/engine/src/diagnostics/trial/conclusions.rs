//! Derives a trial's report from all its requests together.

use fwit_plan::protocol::OperationKind;

use super::{SETUP, SuccessfulOperation, Trial, TrialReport, TrialRole};
use crate::diagnostics::trial_notes::describe_writes;
use crate::environment::{Clock, Transport};

impl<T: Transport, C: Clock> Trial<'_, T, C> {
    pub(super) fn into_report(self) -> TrialReport {
        let shown = |op: &str| self.count_shown_requests(op);
        let mut notes = describe_writes(&self.shared.session.finish_journal(), shown);
        let remains = self.shared.describe_possible_remains();
        notes.extend(remains.iter().map(|text| format!("Client teardown: {text}.")));
        if self.has_skipped_teardown() {
            notes.push("No teardown request was sent, because the setup did not finish. What its requests created remains.".into());
        }
        if let [SuccessfulOperation { other_page: Some(page), .. }] = &self.successes[..] {
            notes.push(format!(
                "The request was redirected to {page}, and the response is that page's."
            ));
        }
        let stop = (self.is_stopped)().then(|| "The trial was stopped before its end.".to_owned());
        let problems =
            self.describe_common_page().into_iter().chain(self.node_problems.unwrap_or_default());
        TrialReport { problems: problems.chain(stop).collect(), notes, steps: self.results }
    }

    fn has_skipped_teardown(&self) -> bool {
        let has_begun_setup = self.results.iter().any(|step| step.op == SETUP && !step.is_error);
        has_begun_setup
            && !self.shared.session.setup.is_complete()
            && !self.shared.protocol.teardown_requests().is_empty()
    }

    fn count_shown_requests(&self, op: &str) -> u64 {
        let mut operations = self.shared.protocol.operations().iter();
        let role = operations.position(|operation| operation.name == op).map(TrialRole::Operation);
        // A step that was not sent has no request.
        let sent = self.results.iter().filter(|step| !step.request.is_empty());
        sent.filter(|step| Some(step.role) == role).count() as u64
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
