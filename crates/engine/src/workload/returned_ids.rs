//! Finds out for the ledger where a response had the IDs that were captured from it.

use std::collections::BTreeSet;

use fwit_plan::protocol::file::CaptureSpec;
use fwit_plan::protocol::{IdPosition, OperationKind, RequestEffect, find_ids_of_items_with};

use crate::records::receipt::{IdSource, Receipt, WriteEffect};
use crate::request::exchange::{Exchange, OperationRequest};

pub(super) struct ReturnedIds<'a, 'r> {
    request: &'a OperationRequest<'r>,
    exchange: &'a Exchange,
    is_write: bool,
    /// The values by which an item is recognized as the run's own.
    unique_values: Vec<String>,
}

impl<'a, 'r> ReturnedIds<'a, 'r> {
    pub fn from_operation(request: &'a OperationRequest<'r>, exchange: &'a Exchange) -> Self {
        let is_write = request.operation.kind == OperationKind::Write;
        let mut unique_values = Vec::new();
        if let Some(values) = &request.values {
            unique_values = values.new_uuids();
            // These may repeat in the next run. But the items of a pool also need the evidence.
            if is_write && request.operation.fills_pool {
                unique_values.extend_from_slice(&values.unique_values.borrow());
            }
        }
        ReturnedIds { request, exchange, is_write, unique_values }
    }

    pub fn from_setup(
        request: &'a OperationRequest<'r>,
        exchange: &'a Exchange,
        run_id: &str,
    ) -> Self {
        let is_write = request.operation.access.effect != RequestEffect::Read;
        ReturnedIds { is_write, ..ReturnedIds::from_operation(request, exchange) }
            .with_unique_value(run_id)
    }

    pub fn with_unique_value(mut self, value: &str) -> Self {
        self.unique_values.extend((!value.is_empty()).then(|| value.to_owned()));
        self
    }

    pub fn to_receipt(&self) -> Receipt {
        let OperationRequest { operation, http, .. } = self.request;
        let captured = self.exchange.captured.iter().flat_map(|captured| &captured.values);
        let sources = captured.filter_map(|(name, value)| {
            let source_of = self.sources_at(operation.capture_place(name)?);
            Some((name.clone(), source_of(&value.text)))
        });
        let status = self.exchange.status();
        let is_sent = |value: &String| http.path.contains(value) || http.body.contains(value);
        let effect = match operation.create.always_creates {
            true => WriteEffect::Created,
            false => WriteEffect::from_status(status),
        };
        Receipt {
            is_write: self.is_write,
            effect,
            has_unique_value: self.unique_values.iter().any(is_sent),
            sources: sources.collect(),
        }
    }

    /// Gives each ID that was captured from this place its source.
    pub fn sources_at(&self, place: &'a CaptureSpec) -> impl Fn(&str) -> IdSource {
        let body =
            self.exchange.reply().and_then(|reply| reply.unmasked_text()).unwrap_or_default();
        let position = IdPosition::find(place, body);
        let is_own_response =
            self.is_write && (position == IdPosition::Header || !self.exchange.is_page_after_write);
        let source = match position {
            _ if self.is_write && self.request.operation.create.always_creates => {
                IdSource::OwnResponse
            }
            IdPosition::List => IdSource::List,
            _ if !is_own_response => IdSource::OtherResponse,
            IdPosition::OnlyItem => IdSource::OnlyItem,
            IdPosition::Header | IdPosition::Body => IdSource::OwnResponse,
        };
        let found = match source {
            IdSource::OwnResponse => Vec::new(),
            _ => find_ids_of_items_with(&self.unique_values, place, body),
        };
        // One write may create several items. On any other page, they only repeat the request.
        let marked = BTreeSet::from_iter(
            found.into_iter().filter(|ids| is_own_response || ids.len() == 1).flatten(),
        );
        move |id| {
            if marked.contains(id) {
                IdSource::ItemWithUniqueValue
            } else if position != IdPosition::List && self.has_redirected_to(id) {
                IdSource::OwnResponse
            } else {
                source
            }
        }
    }

    /// Whether the write's own response has named the record, as in `Location: /notes/17`.
    fn has_redirected_to(&self, id: &str) -> bool {
        let has_id = |path: &str| path.split('/').any(|segment| segment == id);
        self.exchange.is_page_after_write
            && self.exchange.redirect_target().is_some_and(|target| has_id(target.unmasked()))
            && !has_id(&self.request.http.path)
    }
}
