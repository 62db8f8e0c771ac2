//! Checks the nodes to which a trial does not send its operations.

use futures_util::future::join_all;

use super::{STATUS_TIMEOUT, Trial};
use crate::environment::{Clock, Transport, with_timeout};
use crate::request::operation_request::OperationRequest;
use crate::request::unmeasured::RetryPolicy;

impl<T: Transport, C: Clock> Trial<'_, T, C> {
    /// Repeats a successful read at each node but the one that has responded to it.
    pub(super) async fn read_at_other_nodes(
        &mut self,
        request: &OperationRequest<'_>,
        responding_node: u16,
    ) {
        let shared = self.shared;
        let reads = self.other_nodes(responding_node).map(|node| async move {
            let exchange = shared.send_unmeasured(request, node, RetryPolicy::SameNode).await;
            let error = (!exchange.outcome.is_success())
                .then(|| shared.error_message(request, &exchange))?;
            Some(format!(
                "At {}, “{}” failed: {error}",
                shared.node_name(node),
                request.operation.name
            ))
        });
        self.node_problems = Some(self.to_sentences(join_all(reads).await));
    }

    /// Without a read, the other nodes can only be checked for a connection.
    pub(super) async fn connect_to_other_nodes(&mut self) {
        let shared = self.shared;
        let checks = self.other_nodes(self.node).map(|node| async move {
            let (_, base) = shared.routing.topology.borrow().first_address(node)?;
            let error = match with_timeout(
                &shared.clock,
                STATUS_TIMEOUT,
                shared.transport.check_connection(&base),
            )
            .await
            {
                Some(result) => result.err()?.to_string(),
                None => "no connection within the timeout".into(),
            };
            Some(format!("{} can't be reached: {error}", shared.node_name(node)))
        });
        self.node_problems = Some(self.to_sentences(join_all(checks).await));
    }

    fn other_nodes(&self, known: u16) -> impl Iterator<Item = u16> + use<T, C> {
        (0..self.shared.plan.cluster.nodes.len() as u16).filter(move |node| *node != known)
    }

    fn to_sentences(&self, problems: Vec<Option<String>>) -> Vec<String> {
        let sentence = |problem: String| format!("{}.", self.mask(problem.trim_end_matches('.')));
        problems.into_iter().flatten().map(sentence).collect()
    }
}
