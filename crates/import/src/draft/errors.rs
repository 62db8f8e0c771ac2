//! Groups failures by their operation, node, outcome and message.

use fwit_analysis::run::view::{ErrorGroup, ErrorSample};
use fwit_quantities::sample::RequestOutcome;

use crate::quotation::quote_line;
use crate::time_span::TimeSpan;

/// Beyond this number of groups, new messages are replaced by [`OVERFLOW_TEXT`].
const MAX_ERROR_GROUPS: usize = 200;
const OVERFLOW_TEXT: &str = "other texts";
const MAX_SAMPLES_PER_GROUP: usize = 5;

/// An error group while the start of the run is still unknown.
#[derive(Clone, Debug)]
pub(super) struct TimedErrorGroup {
    pub group: ErrorGroup,
    /// On the same clock as the samples. Both ends are 0 if the tool reports no times.
    pub span: TimeSpan,
}

/// What the failures of a group have in common.
pub(super) struct ErrorKey<'a> {
    pub op: String,
    pub node: String,
    pub outcome: RequestOutcome,
    pub text: &'a str,
}

#[derive(Clone, Debug, Default)]
pub(super) struct DraftErrors {
    groups: Vec<TimedErrorGroup>,
}

impl DraftErrors {
    pub fn groups(&self) -> &[TimedErrorGroup] {
        &self.groups
    }

    /// Takes as many failures as `reason` has from its operation's group with the message
    /// `placeholder`. Returns their outcome and their number.
    pub fn take_unexplained(
        &mut self,
        placeholder: &str,
        reason: &ErrorGroup,
    ) -> Option<(RequestOutcome, u64)> {
        let mut groups = self.groups.iter_mut().map(|timed| &mut timed.group);
        let unexplained =
            groups.find(|group| group.text == placeholder && group.op == reason.op)?;
        let count = reason.count.min(unexplained.count);
        unexplained.count -= count;
        Some((unexplained.outcome, count))
    }

    pub fn remove_empty_groups(&mut self) {
        self.groups.retain(|timed| timed.group.count > 0);
    }

    pub fn add(
        &mut self,
        ErrorKey { op, node, outcome, text }: ErrorKey<'_>,
        count: u64,
        span: Option<TimeSpan>,
        sample: Option<ErrorSample>,
    ) {
        let find_group = |text: &str| {
            self.groups.iter().position(|TimedErrorGroup { group, .. }| {
                group.outcome == outcome
                    && group.op == op
                    && group.node == node
                    && group.text == text
            })
        };
        let mut text = quote_line(text);
        let mut index = find_group(&text);
        if index.is_none() && self.groups.len() >= MAX_ERROR_GROUPS {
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
            self.groups.push(TimedErrorGroup { group, span });
            self.groups.len() - 1
        });

        let timed = &mut self.groups[index];
        timed.span = span.union(Some(timed.span));
        timed.group.count = timed.group.count.saturating_add(count);
        if timed.group.samples.len() < MAX_SAMPLES_PER_GROUP {
            timed.group.samples.extend(sample);
        }
    }

    /// The error groups, the most frequent first, with their times counted from `start_us`.
    pub fn to_records(&self, start_us: i64) -> Vec<ErrorGroup> {
        let since_start = |us: i64| us.saturating_sub(start_us).max(0).unsigned_abs();
        let mut groups = Vec::with_capacity(self.groups.len());
        for TimedErrorGroup { mut group, span } in self.groups.iter().cloned() {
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
}
