//! The fake cluster's store, with its defects, and its record of correct values.

use std::collections::{BTreeMap, BTreeSet};

use fwit_plan::protocol::ProtocolRequest;
use fwit_quantities::units::Micros;
use serde_json::Value;

/// Stored values, and the store's defects.
#[derive(Debug, Default)]
pub struct FakeStore {
    /// The stored values of each key, each with the time since when it is stored.
    pub stored: BTreeMap<String, Vec<(Micros, Option<String>)>>,
    /// The correct values.
    pub truth: BTreeMap<String, String>,
    /// Every n-th write is acknowledged but not stored; 0 for none.
    pub lose_every: u64,
    /// Reads return the value that was stored this long ago.
    pub read_lag: Micros,
    /// When `read_lag` stops applying.
    pub lag_until: Micros,
    /// Every n-th increment is applied twice; 0 for none.
    pub double_every: u64,
    pub writes: u64,
    pub increments: u64,
    pub incorrect_reads: u64,
    pub lost_increments: u64,
    pub doubled_increments: u64,
}

impl FakeStore {
    fn write_value(&mut self, key: &str, value: Option<String>, now: Micros) {
        match &value {
            Some(value) => self.truth.insert(key.into(), value.clone()),
            None => self.truth.remove(key),
        };
        self.writes += 1;
        if self.lose_every == 0 || !self.writes.is_multiple_of(self.lose_every) {
            self.stored.entry(key.into()).or_default().push((now, value));
        }
    }

    fn value_at(&self, key: &str, then: Micros) -> Option<String> {
        let list = self.stored.get(key)?;
        list.iter().rev().find(|(since, _)| *since <= then)?.1.clone()
    }

    /// The response's status and body; `None` if the request is not for the store.
    pub fn handle_request(
        &mut self,
        request: &ProtocolRequest<'_>,
        now: Micros,
    ) -> Option<(u16, String)> {
        let body: Value = serde_json::from_str(&request.body).unwrap_or_default();
        let key = body["key"].as_str().unwrap_or_default();
        match request.path.split('?').next().unwrap_or_default() {
            "/db/api/v1/set" => self.write_value(key, body["value"].as_str().map(Into::into), now),
            "/db/api/v1/delete" => self.write_value(key, None, now),
            "/db/api/v1/bump" => {
                self.increments += 1;
                let lost = self.lose_every > 0 && self.increments.is_multiple_of(self.lose_every);
                let doubled =
                    self.double_every > 0 && self.increments.is_multiple_of(self.double_every);
                (self.lost_increments, self.doubled_increments) = (
                    self.lost_increments + u64::from(lost),
                    self.doubled_increments + u64::from(doubled),
                );
                let by = 1 - i64::from(lost) + i64::from(doubled);
                let before =
                    self.value_at(key, now).and_then(|v| v.parse::<i64>().ok()).unwrap_or(0);
                let value = Some((before + by).to_string());
                self.stored.entry(key.into()).or_default().push((now, value));
            }
            "/db/api/v1/get" => {
                let key = request.path.split("key=").nth(1)?;
                let behind = if now < self.lag_until { self.read_lag } else { Micros::ZERO };
                let found = self.value_at(key, now - behind);
                let known = key.starts_with("stress-key") && !self.truth.is_empty();
                self.incorrect_reads += u64::from(known && self.truth.get(key) != found.as_ref());
                return Some(match found {
                    Some(value) => (200, format!("{{\"data\":\"{value}\"}}")),
                    None => (404, "404 page not found".into()),
                });
            }
            _ => return None,
        }
        Some((200, String::new()))
    }

    /// Number of keys that are missing, and of those with an incorrect value.
    pub fn count_missing_and_outdated(&self) -> (u64, u64) {
        let keys: BTreeSet<&String> = self.truth.keys().chain(self.stored.keys()).collect();
        let values = keys.into_iter().filter(|key| key.starts_with("stress-key"));
        values.fold((0, 0), |(missing, outdated), key| {
            let truth = self.truth.get(key);
            let now = self.value_at(key, Micros(u64::MAX));
            match (truth, &now) {
                _ if truth == now.as_ref() => (missing, outdated),
                (_, None) => (missing + 1, outdated),
                _ => (missing, outdated + 1),
            }
        })
    }
}
