//! Records what a request's sample lacks: its status, redirects, ID and error.

use fwit_quantities::sample::{RequestOutcome, RequestSample};
use fwit_run_file::other_pages::OtherPageCount;
use fwit_stats::error_groups::ErrorGroupKey;

use super::request_log::ResponseDetails;
use crate::environment::{Clock, Transport};
use crate::request::exchange::Exchange;
use crate::request::key_placeholder::{KEY_PLACEHOLDER, replace_item_key_with_placeholder};
use crate::request::operation_request::OperationRequest;
use crate::run_state::SharedRunState;
use crate::workload::pool_item::SharedPoolItem;

const SEE_OTHER: u16 = 303;

/// A request of the load that has ended.
pub(super) struct CompletedRequest<'a, 'r, T, C> {
    pub shared: &'a SharedRunState<T, C>,
    pub sample: &'a RequestSample,
    pub key: &'a str,
    pub request: &'a OperationRequest<'r>,
    pub exchange: &'a Exchange,
    /// The item that it has created.
    pub new_item: Option<&'a SharedPoolItem>,
}

impl<T: Transport, C: Clock> CompletedRequest<'_, '_, T, C> {
    pub fn record(&self) {
        let CompletedRequest { shared, sample, exchange, .. } = *self;
        if shared.recording.is_measured(sample.issued) {
            shared.recording.recorder.borrow_mut().record_status(exchange.status());
            self.record_redirects();
            self.record_if_slow();
        }
        let error = (!sample.outcome.is_success()).then(|| self.record_failure());
        if shared.transport.request_log().is_some() {
            let request_id = self.request_id();
            let details = ResponseDetails {
                status: exchange.reply().map(|reply| reply.status),
                request_id: request_id.as_deref(),
                error: error.as_deref(),
            };
            let timing = exchange.reply().and_then(|reply| reply.network_timing.known());
            shared.log_request(sample, timing, details);
        }
    }

    fn request_id(&self) -> Option<String> {
        let id = self.exchange.reply()?.id.as_deref()?;
        Some(self.shared.mask_for_request(self.request, id))
    }

    fn record_redirects(&self) {
        let Some(chain) = self.exchange.redirect_chain(|target| self.label_for_target(target))
        else {
            return;
        };
        let traffic = &mut self.shared.recording.recorder.borrow_mut().traffic;
        let is_other_page =
            self.exchange.other_page().is_some() && !self.exchange.is_expected_refusal;
        // A page with the record's own key is about that record.
        if is_other_page && !chain.target.contains(KEY_PLACEHOLDER) {
            traffic.other_pages.add(OtherPageCount {
                op: self.request.operation.name.clone(),
                page: chain.target.clone(),
                is_see_other: chain.first_status == SEE_OTHER,
                count: 1,
            });
        }
        traffic.add_redirect_chain(chain);
    }

    /// A redirect's target without secrets, and with a placeholder for the record's key.
    fn label_for_target(&self, target: &str) -> String {
        // Otherwise each new ID would be a target of its own.
        let captured = self.exchange.captured.iter().flat_map(|captured| &captured.values);
        let is_captured = |segment: &str| captured.clone().any(|(_, value)| value == segment);
        let segments =
            target.split('/').map(|segment| if is_captured(segment) { "…" } else { segment });
        let masked =
            self.shared.mask_for_request(self.request, &Vec::from_iter(segments).join("/"));
        let new_key = self.new_item.map(|item| item.borrow().key.clone());
        let key = self.shared.session.mask(new_key.as_deref().unwrap_or(self.key));
        // A “key” from the address of a login page is one of its words.
        if key.chars().all(char::is_alphabetic) {
            return masked;
        }
        let segments =
            masked.split('/').map(|segment| if segment == key { KEY_PLACEHOLDER } else { segment });
        replace_item_key_with_placeholder(Vec::from_iter(segments).join("/"), &key)
    }

    fn record_if_slow(&self) {
        let slowest = &mut self.shared.recording.recorder.borrow_mut().slowest;
        if !slowest.should_retain(self.sample) {
            return;
        }
        let key = match self.new_item.or(self.request.item()) {
            Some(item) => self.shared.label_for_item(&item.borrow()),
            None if self.request.operation.sends_key() => self.key.into(),
            None => String::new(),
        };
        slowest.add(*self.sample, &key, self.request_id().as_deref());
    }

    /// Returns the message.
    fn record_failure(&self) -> String {
        let CompletedRequest { shared, sample, exchange, .. } = *self;
        if exchange.is_expected_refusal {
            return "refused as expected, because the client was revoked".into();
        }
        let message = shared.error_message(self.request, exchange);
        if sample.outcome == RequestOutcome::Aborted {
            shared.recording.recorder.borrow_mut().traffic.unsent +=
                u64::from(exchange.reply().is_none());
            shared.record_local_resource_error(message.clone(), sample.issued);
            return message;
        }
        let text = replace_item_key_with_placeholder(message, &shared.session.mask(self.key));
        let group = ErrorGroupKey {
            outcome: sample.outcome,
            op: sample.op,
            node: sample.first_node,
            last_node: Some(exchange.node).filter(|node| *node != sample.first_node),
            text: text.clone(),
        };
        shared.record_error(group, sample.client, exchange.status(), sample.issued);
        text
    }
}
