//! The state that the clients of a run share.

mod errors;
mod load_start;
mod named_leaders;
mod observations;
mod periodic_tasks;
mod recording;
mod routing;
mod stream_limits;
mod traffic;
mod workload;

use std::rc::Rc;
use std::sync::Arc;

use fwit_plan::plan::{BaseUrl, Plan};
use fwit_plan::protocol::Protocol;

pub use self::recording::RecordingState;
pub use self::routing::RoutingState;
pub use self::stream_limits::MAX_MULTIPLEXED_STREAMS;
use self::traffic::SentBeforeRun;
pub use self::workload::WorkloadState;
use crate::cluster::fault_state::FaultState;
use crate::cluster::topology::TopologyNode;
use crate::environment::{Clock, Transport};
use crate::events::ledger::EventDeliveryLedger;
use crate::identity::identities::Identities;
use crate::workload::session::WorkloadSession;

/// The state that the clients of a run share. Borrows are never held across an `await`.
#[derive(Debug)]
pub struct SharedRunState<T, C> {
    pub plan: Plan,
    pub protocol: Arc<Protocol>,
    pub transport: T,
    pub clock: C,
    pub run_id: String,
    pub session: Rc<WorkloadSession>,
    pub(crate) identities: Identities,
    pub routing: RoutingState,
    pub workload: WorkloadState,
    pub recording: RecordingState,
    pub faults: FaultState,
    sent_before_run: SentBeforeRun,
}

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// The state for a run of this plan. With any credentials, requests only go to origins
    /// that the plan names or trusts.
    pub fn new(
        plan: Plan,
        transport: T,
        clock: C,
        run_id: String,
        session: Rc<WorkloadSession>,
    ) -> SharedRunState<T, C> {
        session.salt_uuids_for_load(&plan, || clock.unix_time_ms());
        let protocol = plan.cluster.protocol.clone();
        session.add_literal_secrets(&protocol.literal_secrets());
        let restricts_origins = session.has_credentials(&protocol)
            || plan.has_identity_per_client()
            || transport.allows_only_plan_origins();
        let shared = SharedRunState {
            sent_before_run: SentBeforeRun::read(&session, &transport),
            routing: RoutingState::new(
                &plan.cluster,
                transport.concurrency_limits(),
                restricts_origins,
            ),
            workload: WorkloadState::new(&plan, &run_id),
            recording: RecordingState::new(&plan, transport.may_resend_writes()),
            faults: FaultState::new(&plan),
            identities: session.provide_identities(&plan),
            protocol,
            transport,
            clock,
            run_id,
            session,
            plan,
        };
        let Plan { subscribers, load, .. } = &shared.plan;
        shared.recording.ledger.replace(EventDeliveryLedger::new(
            shared.max_clients(),
            *subscribers,
            load.timeout,
        ));
        shared.start_load();
        shared
    }

    /// Whether no client has a request waiting or in flight.
    pub(crate) fn is_drained(&self) -> bool {
        self.recording.recorder.borrow().requests_in_system() == 0
            && !self.session.items.borrow().has_repetition_in_flight()
    }

    /// A node's URL for results. That of a discovered node is text from a server.
    pub fn label_for_url(&self, node: &TopologyNode, url: &BaseUrl) -> String {
        if node.discovered { self.session.mask(&url.to_string()) } else { url.to_string() }
    }

    pub fn node_name(&self, node: u16) -> String {
        let topology = self.routing.topology.borrow();
        topology.nodes.get(usize::from(node)).map_or_else(String::new, |n| n.name.clone())
    }
}
