//! Sends the request, or runs the command, that injects or undoes a fault.

use fwit_plan::plan::chaos::FaultId;
use fwit_plan::protocol::ProtocolRequest;

use super::{FAULT_REQUEST_TIMEOUT, FaultController};
use crate::environment::{Clock, Transport, TransportRequest, with_timeout};
use crate::request::excerpt::masked_excerpt;

/// Maximum number of characters shown of a rejection's body.
const MAX_REJECTION_CHARS: usize = 80;

/// Why injecting or undoing a fault failed.
#[derive(Debug, thiserror::Error)]
pub(super) enum FaultError {
    /// The node is not in the plan.
    #[error("it is not a node of the plan")]
    UntrustedLeader,
    /// There was no response. Contains the reason.
    #[error("no response ({0})")]
    NoResponse(String),
    /// A fault that the protocol does not define failed. Contains the reason.
    #[error("{0}")]
    External(String),
    /// The node rejected the request: HTTP status and body text.
    #[error("refused with HTTP {0}{colon}{1}", colon = if _1.is_empty() { "" } else { ": " })]
    Rejected(u16, String),
}

/// Whether a fault begins or ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum FaultChange<'a> {
    /// The id is empty unless the fault needs a second node.
    Inject {
        second_node_id: &'a str,
    },
    Undo,
}

impl<T: Transport, C: Clock> FaultController<'_, T, C> {
    /// Injects or undoes a fault at a node.
    ///
    /// # Errors
    /// If the node rejected the request or did not respond, or a command failed.
    pub(super) async fn inject_or_undo_fault(
        &self,
        fault: &FaultId,
        node: u16,
        change: FaultChange<'_>,
    ) -> Result<(), FaultError> {
        match fault {
            FaultId::Protocol(fault) => {
                let request = match change {
                    FaultChange::Inject { second_node_id } => {
                        self.run.protocol.fault_request(*fault, second_node_id)
                    }
                    FaultChange::Undo => self.run.protocol.undo_fault_request(*fault),
                };
                match request {
                    Some(request) => self.send_fault_request(node, &request).await,
                    None => Ok(()),
                }
            }
            FaultId::External(name) => {
                // The name of a leader that was found elsewhere comes from the cluster.
                let node = self.run.plan.cluster.nodes.get(usize::from(node));
                let node = node.ok_or(FaultError::UntrustedLeader)?;
                let Some(faults) = self.run.transport.fault_injector() else { return Ok(()) };
                faults
                    .inject_or_undo(name, node, change == FaultChange::Undo)
                    .await
                    .map_err(|output| FaultError::External(self.run.session.mask(&output)))
            }
        }
    }

    /// Sends the request of a fault to a node's own address.
    async fn send_fault_request(
        &self,
        node: u16,
        request: &ProtocolRequest<'_>,
    ) -> Result<(), FaultError> {
        let Some((address, _)) = self.run.routing.topology.borrow().first_address(node) else {
            return Err(FaultError::UntrustedLeader);
        };
        let Some(base) = self.planned_node_url(node) else {
            return Err(FaultError::UntrustedLeader);
        };
        let call = TransportRequest::with_text(address, &base, request);
        match with_timeout(&self.run.clock, FAULT_REQUEST_TIMEOUT, self.run.auth().send(&call))
            .await
        {
            None => Err(FaultError::NoResponse("in time".into())),
            Some(Err(error)) => {
                Err(FaultError::NoResponse(self.run.session.mask(&error.to_string())))
            }
            Some(Ok(reply)) if (200..300).contains(&reply.status) => Ok(()),
            Some(Ok(reply)) => {
                let text = reply.text.unwrap_or_default();
                let text =
                    masked_excerpt(&text, MAX_REJECTION_CHARS, &|text| self.run.session.mask(text));
                Err(FaultError::Rejected(reply.status, text))
            }
        }
    }

    /// A node's own URL, if the node is in the plan.
    pub(super) fn planned_node_url(&self, node: u16) -> Option<String> {
        Some(self.run.plan.cluster.nodes.get(usize::from(node))?.url.to_string())
    }
}
