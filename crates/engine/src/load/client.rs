//! One simulated client. Each of its passes is an operation or a flow of the mix.

mod closed_loop;
mod completion;
mod pauses;
mod request;
mod routing;

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::Micros;
use fwit_stats::random::RandomStream;

use self::routing::LeaderLoss;
use super::request_generator::{GeneratedRequest, RequestGenerator};
use crate::cluster::client_pauses::{ClientPauseReason, ClientPauseTracker};
use crate::cluster::failover::AbandonedNodes;
use crate::cluster::home_node::home_node;
use crate::environment::{Clock, Transport};
use crate::run_state::SharedRunState;
use crate::workload::client_keys::{ClientKeys, ReservedOperation};

/// How a request has ended, for its pass.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RequestEnd {
    pub outcome: RequestOutcome,
    pub response_time: Micros,
    pub node: u16,
}

/// The time before which a client sends no request.
#[derive(Clone, Copy, Debug, Default)]
struct NotBefore {
    until: Micros,
    cause: ClientPauseReason,
}

#[derive(Debug)]
pub struct VirtualClient<T, C> {
    pub(super) shared: Rc<SharedRunState<T, C>>,
    pub number: u32,
    /// The node that it chose at random when it was created. It never changes.
    pub home: u16,
    /// The leader that the client sticks to. If the protocol has no leader, the node that it uses
    /// instead of its home node.
    pub sticky_node: Cell<Option<u16>>,
    /// Set if its leader or home node has failed, and no leader has been found since.
    leader_loss: Cell<Option<LeaderLoss>>,
    not_before: Cell<NotBefore>,
    /// Time spent waiting for `not_before`.
    pub pauses: ClientPauseTracker,
    /// Failed connections since the last response.
    consecutive_failures: Cell<u32>,
    /// Nodes that the client has failed over from, if the protocol has no leader.
    abandoned_nodes: RefCell<AbandonedNodes>,
    /// Source of the jitter of its backoff pauses.
    backoff_rng: RefCell<RandomStream>,
    generator: RefCell<RequestGenerator>,
    /// Only for protocols with generated values, data files or keys from responses.
    pub(super) keys: Option<Box<ClientKeys>>,
    /// The previous request's parameters, kept to reuse their string buffers.
    reusable_request: RefCell<GeneratedRequest>,
    /// The address that it uses at each node.
    addresses: RefCell<Vec<Option<usize>>>,
}

impl<T: Transport, C: Clock> VirtualClient<T, C> {
    pub fn new(shared: Rc<SharedRunState<T, C>>, number: u32) -> VirtualClient<T, C> {
        VirtualClient {
            number,
            home: home_node(&shared.plan, number),
            sticky_node: Cell::new(None),
            leader_loss: Cell::new(None),
            not_before: Cell::default(),
            pauses: ClientPauseTracker::default(),
            consecutive_failures: Cell::default(),
            abandoned_nodes: RefCell::default(),
            backoff_rng: RefCell::new(RandomStream::new(
                shared.plan.seed,
                "pause",
                u64::from(number),
            )),
            generator: RefCell::new(
                RequestGenerator::new(&shared.plan, number, &shared.run_id)
                    .with_session_id(&shared.session.id)
                    .with_owners(shared.key_owners()),
            ),
            keys: shared
                .protocol
                .is_dynamic()
                .then(|| Box::new(ClientKeys::new(shared.plan.seed, number))),
            reusable_request: RefCell::default(),
            addresses: RefCell::new(Vec::new()),
            shared,
        }
    }

    /// Sends the next operation or flow, whose first request is due at `due`. Returns the think
    /// time of a flow's last step, if that has its own.
    pub async fn execute_pass(&self, due: Micros, now: Micros) -> Option<Micros> {
        let shared = &*self.shared;
        let deferred = self.keys.as_ref().and_then(|keys| keys.take_deferred());
        let picked = deferred.unwrap_or_else(|| self.generator.borrow_mut().pick_operation());
        if let Some(flow) = picked.checked_sub(shared.protocol.operations().len()) {
            return Box::pin(self.execute_flow(flow, due, now)).await;
        }
        let reserved = match &self.keys {
            Some(keys) => keys.reserve(shared, picked),
            None => ReservedOperation::new(picked, None),
        };
        self.execute_request(&reserved, None, due, now).await;
        None
    }
}
