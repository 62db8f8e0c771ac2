//! Collects what the subscribers of a run of fwit-t received.

use std::collections::{BTreeMap, HashMap};

use fwit_analysis::run::view::{SubscriberResults, SubscriberStats};

use super::cells::MAX_SUM;
use super::error_text::is_normal_disconnect;
use super::redaction::redact_urls;
use super::table::ClientTable;
use crate::draft::RunDraft;
use crate::truncation::truncate_to_line;

/// Further ones are ignored, to bound memory.
const MAX_SUBSCRIBERS: usize = 1_000;

#[derive(Debug, Default)]
struct Subscriber {
    /// The client to whose events it listens.
    client: String,
    /// `None` if the text lacks its summary.
    received_events: Option<u64>,
    /// Why it ended early, if it did.
    error: Option<String>,
}

#[derive(Debug, Default)]
pub(super) struct Subscribers {
    by_id: BTreeMap<u32, Subscriber>,
    host_by_client: HashMap<String, String>,
}

impl Subscribers {
    fn entry(&mut self, id: u32) -> Option<&mut Subscriber> {
        let has_capacity = self.by_id.len() < MAX_SUBSCRIBERS || self.by_id.contains_key(&id);
        has_capacity.then(|| self.by_id.entry(id).or_default())
    }

    pub(super) fn record_events(&mut self, id: u32, client: &str, events: u64) {
        if let Some(subscriber) = self.entry(id) {
            subscriber.client = client.to_string();
            subscriber.received_events = Some(events.min(MAX_SUM));
        }
    }

    pub(super) fn record_exit(&mut self, id: u32, reason: &str) {
        if let Some(subscriber) = self.entry(id).filter(|_| !is_normal_disconnect(reason)) {
            subscriber.error = Some(redact_urls(reason));
        }
    }

    pub(super) fn record_host(&mut self, client: &str, host: &str) {
        if self.host_by_client.len() < MAX_SUBSCRIBERS {
            self.host_by_client.insert(client.to_string(), truncate_to_line(host));
        }
    }

    pub(super) fn write_to_draft(self, draft: &mut RunDraft, table: &ClientTable) {
        let mut published_by_client = BTreeMap::new();
        let mut list = Vec::new();
        for Subscriber { client, received_events, error } in self.by_id.into_values() {
            let Some(received) = received_events else { continue };
            let published = table.published_by(&client);
            let host = self
                .host_by_client
                .get(&client)
                .map_or(String::new(), |host| format!(" at {host}"));
            list.push(SubscriberStats {
                node: truncate_to_line(&format!("{client}{host}")),
                received,
                lost: published.unwrap_or_default().saturating_sub(received),
                last_error: error.as_deref().map(truncate_to_line),
                ..SubscriberStats::default()
            });
            published_by_client.insert(client, published);
        }
        if list.is_empty() {
            return;
        }
        // The sum is unknown if the table lacks one of the clients.
        let published = published_by_client.into_values().sum::<Option<u64>>().unwrap_or_default();
        draft.subscribers = SubscriberResults { list, published, ..SubscriberResults::default() };
        draft.warn(
            "Events that a subscriber lost are what its client published less what it received: \
             the text does not say when it began to listen.",
        );
    }
}
