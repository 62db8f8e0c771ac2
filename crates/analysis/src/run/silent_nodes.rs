//! Finds the nodes that did not respond. Clients avoid them, so the errors hardly show them.

use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::format::{ErrorGroup, NodeRecord, RunFile};
use fwit_run_file::text_format::join_some_with_and;
use fwit_run_file::timeline::TimelineEventKind;
use serde::{Deserialize, Serialize};

use super::measured_seconds::end_of_complete_seconds;
use super::outages::MIN_WARNED_S;

const MAX_NAMED_NODES: usize = 3;

/// `n1`, `n1 and n2`, `n1, n2 and 3 more`.
pub fn format_node_names(names: &[impl AsRef<str>]) -> String {
    join_some_with_and(names, MAX_NAMED_NODES)
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SilentNodes {
    unresponsive: Vec<String>,
    /// They failed during the run. Empty if it had faults, which have their own report.
    lost: Vec<String>,
    /// For how long at the end none of `lost` had a successful request, s.
    lost_s: u32,
}

impl SilentNodes {
    /// `file` must have its counts and seconds, which that of a view lacks.
    pub fn find(file: &RunFile) -> SilentNodes {
        let unresponsive = file.nodes.iter().filter(|node| is_unresponsive(file, node));
        let has_faults = !file.faults.is_empty()
            || file.timeline.iter().any(|event| event.kind == TimelineEventKind::Fault);
        let candidates = file.nodes.iter().filter(|_| !has_faults);
        let (lost, lengths_s): (Vec<_>, Vec<_>) = candidates
            .filter_map(|node| Some((node.name.clone(), final_silence_s(file, node)?)))
            .unzip();
        SilentNodes {
            unresponsive: unresponsive.map(|node| node.name.clone()).collect(),
            lost,
            lost_s: lengths_s.into_iter().min().unwrap_or_default(),
        }
    }

    /// For a run in progress, whose file has neither counts nor seconds. `has_succeeded` gets a
    /// node's name.
    pub fn find_in_live_run(
        file: &RunFile,
        has_succeeded: impl Fn(&String) -> bool,
    ) -> SilentNodes {
        let mut nodes = SilentNodes::find(file);
        nodes.unresponsive.retain(|name| !has_succeeded(name));
        nodes
    }

    pub fn has_never_responded(&self, node: &NodeRecord) -> bool {
        self.unresponsive.contains(&node.name)
    }

    pub fn has_unresponsive(&self) -> bool {
        !self.unresponsive.is_empty()
    }

    pub fn has_lost(&self) -> bool {
        !self.lost.is_empty()
    }

    pub fn sentences(&self) -> impl Iterator<Item = String> {
        self.describe_unresponsive().into_iter().chain(self.describe_lost())
    }

    pub fn describe_unresponsive(&self) -> Option<String> {
        self.has_unresponsive()
            .then(|| format!("{} did not respond.", format_node_names(&self.unresponsive)))
    }

    pub fn describe_lost(&self) -> Option<String> {
        self.has_lost().then(|| {
            format!(
                "{} failed to respond, and had no successful request in the last {} s.",
                format_node_names(&self.lost),
                self.lost_s
            )
        })
    }
}

/// Whether a node responded to no request, not even for its status, while another node did.
pub(crate) fn is_unresponsive(file: &RunFile, node: &NodeRecord) -> bool {
    let mut of_node = file.counts.iter().filter(|entry| entry.node == node.name);
    node.status_requests > 0
        && node.rtt_us.is_none()
        // Without a leader, nothing but the load may measure a round trip.
        && (file.plan.has_leader() || !file.routes_around(node))
        && file.nodes.iter().any(|other| other.rtt_us.is_some())
        && of_node.all(|entry| entry.counts.successes() == 0)
}

/// For how many seconds at the end only other nodes had successes, if a lack of response began that.
fn final_silence_s(file: &RunFile, node: &NodeRecord) -> Option<u32> {
    // The seconds count a request at its first node, so they miss the redirects to a leader.
    if node.leads == Some(true) {
        return None;
    }
    let is_lack_of_response = |group: &&ErrorGroup| {
        *group.failing_node() == node.name
            && matches!(group.outcome, RequestOutcome::Network | RequestOutcome::Timeout)
            // A polled step times out although its tries have responses.
            && (group.samples.is_empty() || group.samples.iter().any(|sample| sample.status == 0))
    };
    let failed_us =
        file.errors.iter().filter(is_lack_of_response).map(|group| group.last_us).max()?;
    let last_s = last_successful_second(file, |name| name == node.name)?;
    let last_of_all_s = last_successful_second(file, |_| true)?;
    let length_s = end_of_complete_seconds(file).saturating_sub(last_s).saturating_sub(1);

    let follows_failure = failed_us / 1_000_000 >= u64::from(last_s);
    let have_others_continued = last_of_all_s.saturating_sub(last_s) >= MIN_WARNED_S;
    (follows_failure && have_others_continued && length_s >= MIN_WARNED_S).then_some(length_s)
}

fn last_successful_second(file: &RunFile, is_included: impl Fn(&str) -> bool) -> Option<u32> {
    let last = file.series.seconds.iter().rfind(|second| {
        second.nodes.iter().any(|(name, [successes, ..])| *successes > 0 && is_included(name))
    })?;
    Some(last.t_s)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::run::sample::sample_run_with_lost_node;

    #[test]
    fn a_node_is_lost_only_if_it_has_no_success_after_a_lack_of_response() {
        let describe_with = |change: fn(&mut RunFile)| {
            let mut file = sample_run_with_lost_node(u32::MAX);
            change(&mut file);
            SilentNodes::find(&file).describe_lost()
        };
        let sentence = "n1 failed to respond, and had no successful request in the last 7 s.";
        assert_eq!(describe_with(|_| {}).unwrap(), sentence);
        let timeout = describe_with(|file| file.errors[0].outcome = RequestOutcome::Timeout);
        assert_eq!(timeout.unwrap(), sentence);

        assert_eq!(
            SilentNodes::find(&sample_run_with_lost_node(10)).describe_lost(),
            None,
            "it is back"
        );
        assert_eq!(describe_with(|file| file.errors.clear()), None, "its clients only moved");
        assert_eq!(describe_with(|file| file.errors[0].last_us = 3_000_000), None);
        assert_eq!(describe_with(|file| file.errors[0].last_node = Some("n2".into())), None);
        assert_eq!(describe_with(|file| file.nodes[0].leads = Some(true)), None);
        assert_eq!(describe_with(|file| file.series.seconds.truncate(6)), None, "all stopped");
        assert_eq!(describe_with(|file| file.window.measured_s = 5.0), None, "near the end");
    }
}
