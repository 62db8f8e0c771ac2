//! The request of an operation, ready to be sent.

use fwit_plan::protocol::{DynamicValues as _, Operation, OperationArgs, ProtocolRequest};

use crate::identity::state::Identity;
use crate::workload::pool_item::SharedPoolItem;
use crate::workload::request_values::RequestValues;

/// The request of an operation, with its placeholders filled.
#[derive(Debug)]
pub(crate) struct OperationRequest<'a> {
    pub operation: &'a Operation,
    pub identity: &'a Identity,
    pub http: ProtocolRequest<'a>,
    /// The load omits them if the protocol is not dynamic.
    pub values: Option<Box<RequestValues<'a>>>,
    /// Whether the response's text is read even if classifying and capturing don't need it.
    pub needs_text: bool,
    /// The item whose create it repeats, to detect an upsert.
    pub repeats: Option<SharedPoolItem>,
}

impl<'a> OperationRequest<'a> {
    pub fn new(
        operation: &'a Operation,
        identity: &'a Identity,
        args: &OperationArgs,
        values: Option<Box<RequestValues<'a>>>,
    ) -> Self {
        values.iter().for_each(|values| values.select_rows_of_key(operation, args.key));
        let http = operation.build_request(args, values.as_deref().map(|values| values as _));
        OperationRequest { operation, identity, http, values, needs_text: false, repeats: None }
    }

    /// Makes the transport return another header of the response.
    pub fn capture_header(&mut self, name: &str) {
        let headers = self.http.headers.to_mut();
        headers.index = None;
        headers.captured.push(name.into());
    }

    /// A value that only an earlier step of a flow could have supplied.
    pub fn missing_pass_value(&self) -> Option<&str> {
        let is_missing = |name: &&String| {
            self.values.as_ref().is_none_or(|values| values.named_value(name).is_none())
        };
        self.operation.pass_names.iter().find(is_missing).map(String::as_str)
    }

    /// The item of a named pool that it addresses.
    pub fn item(&self) -> Option<&SharedPoolItem> {
        self.values.as_ref()?.item.as_ref()
    }
}
