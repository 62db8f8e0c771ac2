//! What a run's clients send, and how many of them do.

use std::cell::{Cell, RefCell};
use std::collections::HashMap;

use fwit_plan::plan::Plan;
use fwit_plan::protocol::KeyPool;
use fwit_stats::random::RandomStream;

use crate::load::arrival_count::ArrivalCount;
use crate::load::parking::ClientParking;
use crate::load::request_limit::RequestLimit;
use crate::workload::pool_item::SharedPoolItem;

#[derive(Debug)]
pub struct WorkloadState {
    /// The topic that this run publishes to.
    pub topic: String,
    /// For the generated values of requests outside the load.
    pub(crate) unmeasured_rng: RefCell<RandomStream>,
    /// The keys of named pools that were written, for the verification.
    pub(crate) written_items: RefCell<HashMap<(KeyPool, String), SharedPoolItem>>,
    /// Pauses the clients that the load does not need at the moment.
    pub parking: ClientParking,
    pub request_limit: RequestLimit,
    /// The number of clients, or the rate, that the user has set.
    pub load_override: Cell<Option<f64>>,
    /// The requests of an open load that were due.
    pub due: ArrivalCount,
    /// Those of them that were dropped, because the queue was full.
    pub dropped: ArrivalCount,
}

impl WorkloadState {
    pub(super) fn new(plan: &Plan, run_id: &str) -> WorkloadState {
        WorkloadState {
            topic: format!("fwit-{run_id}"),
            unmeasured_rng: RefCell::new(RandomStream::new(plan.seed, "unmeasured", 0)),
            written_items: RefCell::default(),
            parking: ClientParking::default(),
            request_limit: RequestLimit::new(plan.load.requests),
            load_override: Cell::default(),
            due: ArrivalCount::default(),
            dropped: ArrivalCount::default(),
        }
    }
}
