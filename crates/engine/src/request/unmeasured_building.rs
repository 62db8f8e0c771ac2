//! Fills the placeholders of requests outside the load.

use fwit_plan::protocol::{Operation, OperationArgs};

use super::operation_request::OperationRequest;
use crate::environment::{Clock, Transport};
use crate::identity::state::Identity;
use crate::run_state::SharedRunState;
use crate::workload::pool_item::SharedPoolItem;
use crate::workload::request_values::RequestValues;

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// The request is that of the key's owner.
    pub(crate) fn build_unmeasured<'a>(
        &'a self,
        operation: &'a Operation,
        args: &OperationArgs,
        item: Option<SharedPoolItem>,
    ) -> OperationRequest<'a> {
        let identity = self.owner_of(args.key, item.as_ref());
        let values = Box::new(self.unmeasured_values(identity, item));
        OperationRequest {
            needs_text: true,
            ..OperationRequest::new(operation, identity, args, Some(values))
        }
    }

    pub(crate) fn unmeasured_values<'a>(
        &'a self,
        identity: &'a Identity,
        item: Option<SharedPoolItem>,
    ) -> RequestValues<'a> {
        let rng = &self.workload.unmeasured_rng;
        let unix_time_ms = self.clock.unix_time_ms();
        RequestValues::new(&self.plan, &self.session, identity, rng, unix_time_ms, item)
    }
}
