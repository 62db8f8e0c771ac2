//! Groups failures by their operation, node, outcome and message.

use fwit_analysis::run::view::{ErrorGroup, ErrorSample};
use fwit_quantities::sample::RequestOutcome;

use super::{OpNodeIndex, RequestSample, RunDraft};
use crate::time_span::TimeSpan;
use crate::truncation::truncate_to_line;

/// Beyond this number of groups, new messages are replaced by [`OVERFLOW_TEXT`].
const MAX_ERROR_GROUPS: usize = 200;
const OVERFLOW_TEXT: &str = "other texts";
const MAX_SAMPLES_PER_GROUP: usize = 5;

/// An error group while the start of the run is still unknown.
#[derive(Clone, Debug)]
pub(super) struct TimedErrorGroup {
    group: ErrorGroup,
    /// On the same clock as the samples. Both ends are 0 if the tool reports no times.
    span: TimeSpan,
}

impl RunDraft {
    pub(super) fn add_error_sample(
        &mut self,
        op_node: OpNodeIndex,
        s: &RequestSample<'_>,
        ended: Option<i64>,
        client: Option<u32>,
    ) {
        let text = match (s.error.trim(), s.status) {
            ("", 0) => s.outcome.label().to_string(),
            ("", status) => format!("HTTP {status}"),
            (text, 0) => text.to_string(),
            (text, status) if text.starts_with(&status.to_string()) => text.to_string(),
            (text, status) => format!("HTTP {status}: {text}"),
        };
        let at_us = ended.unwrap_or_default();
        let took = s.latency_us.unwrap_or_default();
        let sample = ended.map(|at_us| ErrorSample {
            at_us: at_us.max(0).unsigned_abs(),
            client: client.unwrap_or_default(),
            status: s.status,
            took_us: took,
        });
        self.add_to_error_group(
            op_node,
            s.outcome,
            &text,
            1,
            Some(TimeSpan::instant(at_us)),
            sample,
        );
    }

    /// Adds `count` failures with the same message, and their first and last timestamp if the tool
    /// reports them.
    pub(crate) fn add_error_details(
        &mut self,
        op_node: OpNodeIndex,
        outcome: RequestOutcome,
        message: &str,
        count: u64,
        span: Option<TimeSpan>,
    ) {
        self.add_to_error_group(op_node, outcome, message, count, span, None);
    }

    fn add_to_error_group(
        &mut self,
        op_node: OpNodeIndex,
        outcome: RequestOutcome,
        text: &str,
        count: u64,
        span: Option<TimeSpan>,
        sample: Option<ErrorSample>,
    ) {
        let op = self.op_name(op_node);
        let node = self.node_name(op_node.node);
        let find_group = |text: &str| {
            self.errors.iter().position(|TimedErrorGroup { group, .. }| {
                group.outcome == outcome
                    && group.op == op
                    && group.node == node
                    && group.text == text
            })
        };
        let mut text = truncate_to_line(text);
        let mut index = find_group(&text);
        if index.is_none() && self.errors.len() >= MAX_ERROR_GROUPS {
            text = OVERFLOW_TEXT.to_string();
            index = find_group(&text);
        }

        let span = span.unwrap_or_default();
        let index = index.unwrap_or_else(|| {
            let group = ErrorGroup {
                last_node: None,
                outcome,
                op,
                node,
                text,
                count: 0,
                first_us: 0,
                last_us: 0,
                samples: Vec::new(),
            };
            self.errors.push(TimedErrorGroup { group, span });
            self.errors.len() - 1
        });

        let timed = &mut self.errors[index];
        timed.span = span.union(Some(timed.span));
        timed.group.count = timed.group.count.saturating_add(count);
        if timed.group.samples.len() < MAX_SAMPLES_PER_GROUP {
            timed.group.samples.extend(sample);
        }
    }

    /// The error groups, the most frequent first, with their times counted from `start_us`.
    pub(super) fn build_error_groups(&self, start_us: i64) -> Vec<ErrorGroup> {
        let since_start = |us: i64| us.saturating_sub(start_us).max(0).unsigned_abs();
        let mut groups = Vec::with_capacity(self.errors.len());
        for TimedErrorGroup { mut group, span } in self.errors.iter().cloned() {
            group.first_us = since_start(span.first_us);
            group.last_us = since_start(span.last_us).max(group.first_us);
            for sample in &mut group.samples {
                sample.at_us = since_start(i64::try_from(sample.at_us).unwrap_or(i64::MAX));
            }
            groups.push(group);
        }
        groups.sort_by_key(|group| std::cmp::Reverse(group.count));
        groups
    }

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
