//! Detects sub-samples in a JMeter CSV. Newer versions write the redirect hops and embedded
//! resources of the page `Login` as `Login-0`, `Login-1` …
//!
//! If such rows occur at the start of the file, their timestamps show whether they are sub-samples,
//! or requests whose names happen to end in a number. After that the label alone decides, because a
//! spreadsheet may have sorted the rows. If they first occur later, each row's timestamp decides.

use std::collections::HashSet;

use super::jmeter_head::FileHeadSample;

const MAX_LABELS: usize = 10_000;

/// Whether a sample is a sub-sample of another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SubSampleStatus {
    Yes,
    No,
    /// It is a sub-sample if it lies within its parent's time range, or if the times are unknown.
    IfWithinParent,
}

/// The labels seen so far, and how to treat labels with a numeric suffix.
pub(super) struct SubSampleDetector {
    labels: HashSet<String>,
    numbered: SubSampleStatus,
}

impl Default for SubSampleDetector {
    fn default() -> SubSampleDetector {
        SubSampleDetector { labels: HashSet::new(), numbered: SubSampleStatus::IfWithinParent }
    }
}

impl SubSampleDetector {
    /// `resolution_us`: the precision of the times.
    pub(super) fn from_head_samples(
        head_samples: &[FileHeadSample],
        resolution_us: i64,
    ) -> SubSampleDetector {
        let mut detector = SubSampleDetector::default();
        head_samples.iter().for_each(|sample| detector.record_label(&sample.label));
        let (mut inside, mut outside) = (0, 0);
        for (sample, at) in head_samples.iter().filter_map(|sample| Some((sample, sample.at_us?))) {
            let mut parents = head_samples.iter().filter(|other| {
                other.thread == sample.thread
                    && parent_labels(&sample.label).any(|l| l == other.label)
            });
            if detector.classify_label(&sample.label) == SubSampleStatus::No {
                continue;
            }
            let within = parents.any(|other| {
                let Some(other_at) = other.at_us else { return false };
                // `timeStamp` is the start or the end, depending on JMeter's settings.
                let late = at - other_at;
                let slack_us = other.took_us - sample.took_us + 2 * resolution_us;
                (0..=slack_us).contains(&late) || (0..=slack_us).contains(&-late)
            });
            if within { inside += 1 } else { outside += 1 }
        }
        detector.numbered = match (inside, outside) {
            (0, 0) => SubSampleStatus::IfWithinParent,
            _ if outside > inside => SubSampleStatus::No,
            _ => SubSampleStatus::Yes,
        };
        detector
    }

    pub(super) fn record_label(&mut self, label: &str) {
        if self.labels.len() < MAX_LABELS && !self.labels.contains(label) {
            self.labels.insert(label.to_string());
        }
    }

    /// Whether samples with this label are sub-samples.
    pub(super) fn classify_label(&self, label: &str) -> SubSampleStatus {
        let numbered = parent_labels(label).any(|parent| self.labels.contains(parent));
        if numbered { self.numbered } else { SubSampleStatus::No }
    }
}

/// `Login-0` and `Login` for `Login-0-1`.
fn parent_labels(label: &str) -> impl Iterator<Item = &str> {
    std::iter::successors(Some(label), |label| {
        let (parent, number) = label.rsplit_once('-')?;
        let numbered = !number.is_empty() && number.bytes().all(|b| b.is_ascii_digit());
        numbered.then_some(parent)
    })
    .skip(1)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn build_head_samples(rows: &[(&str, &str, i64, i64)]) -> Vec<FileHeadSample> {
        let sample = |&(thread, label, at, took): &(&str, &str, i64, i64)| FileHeadSample {
            thread: thread.into(),
            label: label.into(),
            at_us: (at >= 0).then_some(at * 1_000),
            took_us: took * 1_000,
            idle_us: 0,
            is_transaction: false,
            samples: 0,
        };
        rows.iter().map(sample).collect()
    }

    #[test]
    fn labels_decide_unless_timestamps_contradict() {
        let login = [("1", "Login", 0, 300), ("1", "Login-0", 0, 100), ("1", "Login-1", 100, 200)];
        let ends = login.map(|(thread, label, at, took)| (thread, label, at + took, took));
        let mut sorted = login;
        sorted.reverse();
        let rounded = login.map(|(thread, label, _, took)| (thread, label, -1, took));
        for (rows, part) in [
            (login, SubSampleStatus::Yes),
            (ends, SubSampleStatus::Yes),
            (sorted, SubSampleStatus::Yes),
            (rounded, SubSampleStatus::IfWithinParent),
        ] {
            let detector = SubSampleDetector::from_head_samples(&build_head_samples(&rows), 1_000);
            let names = ["Login", "Login-0", "Login-0-2", "GET-1", "Login-x"];
            let found = names.map(|name| detector.classify_label(name));
            assert_eq!(
                found,
                [SubSampleStatus::No, part, part, SubSampleStatus::No, SubSampleStatus::No],
                "{rows:?}"
            );
        }
        let steps = [("1", "Step", 0, 30), ("1", "Step-1", 40, 100), ("1", "Step-2", 150, 10)];
        assert_eq!(
            SubSampleDetector::from_head_samples(&build_head_samples(&steps), 1_000)
                .classify_label("Step-1"),
            SubSampleStatus::No
        );
    }
}
