//! Diagnoses a node from its latest probe.

use fwit_engine::diagnostics::connection_check::{AddressProbeResult, FindingSeverity};
use fwit_plan::plan::PlanDraft;
use fwit_plan::protocol::CUSTOM_PROTOCOL;

use super::problem::NodeProblem;
use crate::request_rows::parse_draft_protocol;
use crate::target::is_local_cluster;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NodeProbeState {
    Pending,
    Ready,
    NeedsKey,
    Unusable,
}

/// The latest probe of a node.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct NodeProbe {
    sequence: u32,
    with_key: bool,
    facts: Option<AddressProbeResult>,
}

impl NodeProbe {
    /// Returns the sequence number of a new probe. The previous result stays visible, so that the
    /// form does not jump.
    pub fn begin(&mut self) -> u32 {
        self.sequence += 1;
        self.sequence
    }

    /// Ignores the result of any probe but the latest.
    pub fn record(&mut self, sequence: u32, with_key: bool, facts: AddressProbeResult) {
        if self.sequence == sequence {
            self.with_key = with_key;
            self.facts = Some(facts);
        }
    }

    /// `None` until the first result arrives.
    pub fn facts(&self) -> Option<&AddressProbeResult> {
        self.facts.as_ref()
    }

    pub fn state(&self) -> NodeProbeState {
        match &self.facts {
            None => NodeProbeState::Pending,
            // The root of an API is none of its requests, so any response will do.
            Some(facts) if facts.readable && facts.path == "/" => NodeProbeState::Ready,
            Some(facts) if matches!(facts.status, Some(401 | 403)) && facts.has_login => {
                NodeProbeState::Ready
            }
            Some(facts) if matches!(facts.status, Some(401 | 403)) => NodeProbeState::NeedsKey,
            Some(facts) if facts.readable && facts.protocol_fits => NodeProbeState::Ready,
            Some(_) => NodeProbeState::Unusable,
        }
    }

    /// Also if only the root of an API does so, which does not prevent a start.
    pub fn asks_for_key(&self) -> bool {
        let is_unauthorized =
            self.facts.as_ref().is_some_and(|facts| facts.status == Some(401) && !facts.has_login);
        self.state() == NodeProbeState::NeedsKey || (is_unauthorized && !self.with_key)
    }

    /// The error status of `GET /`, if that is all that the draft would send.
    fn root_error(&self, draft: &PlanDraft) -> Option<u16> {
        let status = self.facts.as_ref()?.status.filter(|status| *status > 401)?;
        let file = parse_draft_protocol(draft).filter(|_| draft.protocol == CUSTOM_PROTOCOL)?;
        file.operations.iter().all(|spec| spec.request.label() == "GET /").then_some(status)
    }

    pub fn find_problem(&self, draft: &PlanDraft) -> Option<NodeProblem> {
        let facts = self.facts.as_ref()?;
        if let Some(status) = self.root_error(draft) {
            return Some(NodeProblem::RootFails(status));
        }
        match self.state() {
            NodeProbeState::Pending | NodeProbeState::Ready => return None,
            NodeProbeState::NeedsKey if self.with_key => return Some(NodeProblem::KeyRefused),
            NodeProbeState::NeedsKey => return Some(NodeProblem::KeyNeeded),
            NodeProbeState::Unusable => {}
        }

        if !facts.reachable && facts.page_is_loopback && is_local_cluster(draft) {
            Some(NodeProblem::LocalClusterDown)
        } else if !facts.readable && facts.waited_us.is_some() {
            Some(NodeProblem::TimedOut)
        } else if facts.reachable && !facts.readable && !facts.hidden_redirect {
            Some(NodeProblem::BlockedByCors { with_key: self.with_key })
        } else {
            let mut findings = facts.findings().into_iter();
            let worst = findings.find(|finding| finding.grade == FindingSeverity::Bad)?;
            Some(NodeProblem::Other(worst.advice))
        }
    }
}
