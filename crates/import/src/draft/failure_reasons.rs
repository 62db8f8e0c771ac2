//! Gives failures their reasons from another file of the same run.

use super::RunDraft;
use super::errors::TimedErrorGroup;
use crate::time_span::TimeSpan;

impl RunDraft {
    pub(crate) fn has_errors(&self) -> bool {
        !self.errors.is_empty()
    }

    /// Replaces failures whose message is `placeholder` with those of the same operation in
    /// `reasons`. The number of requests does not change. Returns how many are left unexplained.
    pub(crate) fn explain_failures(&mut self, placeholder: &str, reasons: &RunDraft) -> u64 {
        for reason in &reasons.errors {
            self.explain_group(placeholder, reason);
        }
        self.errors.retain(|timed| timed.group.count > 0);
        let unexplained = self.errors.iter().filter(|timed| timed.group.text == placeholder);
        unexplained.fold(0, |sum: u64, timed| sum.saturating_add(timed.group.count))
    }

    fn explain_group(&mut self, placeholder: &str, reason: &TimedErrorGroup) {
        let TimedErrorGroup { group, span } = reason;
        let kind = self.ops.iter().find(|op| op.name == group.op).map(|op| op.known_kind());
        let unexplained = self
            .errors
            .iter_mut()
            .map(|timed| &mut timed.group)
            .find(|error| error.text == placeholder && error.op == group.op);
        let (Some(kind), Some(unexplained)) = (kind, unexplained) else { return };
        let count = group.count.min(unexplained.count);
        unexplained.count -= count;
        let previous_outcome = unexplained.outcome;

        let op_node = self.op_node_index(&group.op, kind, "");
        self.remove_requests(op_node, previous_outcome, count);
        self.add_requests(op_node, group.outcome, count);
        // If the run has no start, times can't be converted to its clock.
        let has_times = *span != TimeSpan::default() && self.has_time_range();
        self.add_error_details(
            op_node,
            group.outcome,
            &group.text,
            count,
            has_times.then_some(*span),
        );
    }
}
