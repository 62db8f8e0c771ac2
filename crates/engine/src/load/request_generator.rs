//! Chooses a client's next operation, key and value. The plan's seed decides the operations,
//! and the load's own seed the keys and values. Each purpose has its own random stream, so that the cluster's responses
//! don't change the other choices.

use std::collections::HashMap;

use fwit_plan::plan::{KeyDistribution, KeyValueConfig, Plan};
use fwit_plan::protocol::{KeyPool, KeySelection, Operation, OperationArgs, ThinkTime};
use fwit_quantities::units::{Micros, append_integer};
use fwit_stats::random::RandomStream;

use crate::consistency::register::hash_value;
use crate::workload::key_owners::{BLOB_KEY_PREFIX, KeyOwners, append_blob_key};

/// The version that a request sends if that of its key is not known.
pub(crate) const UNKNOWN_VERSION: &str = "0";

/// One client's random choices, and the keys that it remembers.
#[derive(Debug)]
pub(crate) struct RequestGenerator {
    client: u32,
    run_id: String,
    keys: KeyValueConfig,
    owners: KeyOwners,
    /// The pool whose keys were all written before the load, and the ID in the names of such blobs.
    preloaded_pool: Option<KeyPool>,
    session_id: String,
    /// Cumulative sums of the weights.
    cumulative_weights: Vec<u32>,
    operation_rng: RandomStream,
    key_rng: RandomStream,
    value_rng: RandomStream,
    think_time_rng: RandomStream,
    think: Micros,
    jitter: Micros,
    value_keys: RememberedKeys,
    blob_keys: RememberedKeys,
    fresh_key_count: u32,
    published_count: u64,
}

struct ChosenKey {
    number: u32,
    /// Its version, if choosing the key has removed it from the remembered ones.
    forgotten_version: Option<String>,
}

/// The parameters of one request. [`RequestGenerator::pick_operation`] and
/// [`RequestGenerator::fill_key_and_value`] fill it, and it is reused for the next request.
#[derive(Debug, Default)]
pub(crate) struct GeneratedRequest {
    /// Index of the operation.
    pub op: usize,
    pub key: String,
    pub value: String,
    /// The remembered version of the key, or `0`.
    pub version: String,
    /// Sequence number, if the operation publishes an event.
    pub event: Option<u64>,
    /// Whether the key is a preloaded blob, whose version all clients share.
    pub is_shared_blob: bool,
    /// Its name in the history, if that is not `key`.
    pub tracked_key: Option<String>,
    key_number: u32,
}

impl GeneratedRequest {
    pub fn history_key(&self) -> &str {
        self.tracked_key.as_deref().unwrap_or(&self.key)
    }

    /// Key, value and version in the form that a protocol takes.
    pub fn as_operation_args(&self) -> OperationArgs<'_> {
        OperationArgs { key: &self.key, value: &self.value, version: &self.version }
    }
}

impl RequestGenerator {
    /// Creates the generator for one client of a run.
    pub fn new(
        plan: &Plan,
        client: u32,
        run: &str,
        load_seed: u64,
        owners: KeyOwners,
    ) -> RequestGenerator {
        let stream = |seed, label| RandomStream::new(seed, label, u64::from(client));
        // A value that an earlier run has left would hide the loss of an equal write.
        let salt = if plan.switches.verify { hash_value(run) } else { 0 };
        let population = plan.population_of(client);
        let ThinkTime { min: think, jitter } = population.model.think_time();
        let sums = plan.weights_of(&population).scan(0_u32, |sum, weight| {
            *sum = sum.saturating_add(weight);
            Some(*sum)
        });
        RequestGenerator {
            client,
            run_id: run.to_string(),
            keys: plan.keys,
            owners,
            preloaded_pool: plan.preloaded_pool(),
            session_id: String::new(),
            cumulative_weights: sums.collect(),
            operation_rng: stream(plan.seed, "operation"),
            key_rng: stream(load_seed, "key"),
            value_rng: stream(load_seed ^ salt, "value"),
            think_time_rng: stream(plan.seed, "think"),
            think,
            jitter,
            value_keys: RememberedKeys::default(),
            blob_keys: RememberedKeys::default(),
            fresh_key_count: 0,
            published_count: 0,
        }
    }

    /// Sets the ID in the names of preloaded blobs. The periods of an experiment share it.
    #[must_use]
    pub fn with_session_id(self, id: &str) -> RequestGenerator {
        RequestGenerator { session_id: id.into(), ..self }
    }

    /// The write that preloads the key with this number.
    pub fn preload_request(&mut self, op: usize, number: u32) -> GeneratedRequest {
        let mut request =
            GeneratedRequest { op, version: UNKNOWN_VERSION.into(), ..GeneratedRequest::default() };
        match self.preloaded_pool {
            Some(KeyPool::Blobs) => request.key = self.shared_blob_key(number),
            _ => self.owners.append_value_key(&mut request.key, number),
        }
        self.append_random_value(&mut request.value);
        request
    }

    /// `own` replaces the plan's think time.
    pub fn next_think_time(&mut self, own: Option<ThinkTime>) -> Micros {
        own.unwrap_or(ThinkTime { min: self.think, jitter: self.jitter })
            .at(self.think_time_rng.uniform_unit())
    }

    /// The delay of the client's first request: a random fraction of a cycle (think time plus round
    /// trip, if known). Otherwise the clients would run in lockstep, and in a short window all of
    /// them could complete one request more, or one less.
    pub fn initial_delay(&mut self, round_trip: Micros) -> Micros {
        Micros(
            (self.think_time_rng.uniform_unit() * (self.think + self.jitter + round_trip).0 as f64)
                as u64,
        )
    }

    /// The index of the next operation or flow in the mix. It is chosen when the request is due.
    pub fn pick_operation(&mut self) -> usize {
        let total = self.cumulative_weights.last().copied().unwrap_or_default();
        let roll = self.operation_rng.uniform_below(total);
        self.cumulative_weights
            .partition_point(|sum| *sum <= roll)
            .min(self.cumulative_weights.len().saturating_sub(1))
    }

    /// Chooses key and value of the picked operation, when it is sent. Events contain `now`, so
    /// that their delivery can be timed.
    pub fn fill_key_and_value(
        &mut self,
        operations: &[Operation],
        topic: &str,
        now: impl FnOnce() -> Micros,
        out: &mut GeneratedRequest,
    ) {
        out.event = None;
        out.tracked_key = None;
        out.key.clear();
        out.value.clear();
        out.version.clear();

        let operation = operations.get(out.op);
        let selection = operation.map_or(KeySelection::Counter, |operation| operation.key);
        out.is_shared_blob = selection == KeySelection::Known(KeyPool::Blobs)
            && self.preloaded_pool == Some(KeyPool::Blobs);
        // A client only knows the versions of the values that it remembers.
        let is_preloaded_value = selection == KeySelection::Known(KeyPool::Values)
            && self.preloaded_pool == Some(KeyPool::Values)
            && operation.is_some_and(|operation| !operation.sends_version);
        let key = self.choose_key(selection, out.is_shared_blob || is_preloaded_value);
        out.key_number = key.number;
        self.write_key_name(selection, topic, out);

        if selection == KeySelection::Topic {
            self.write_event(now(), out);
        } else if operation.is_some_and(|operation| operation.takes_value) {
            self.append_random_value(&mut out.value);
        }
        if operation.is_some_and(|operation| operation.has_version) {
            let remembered = selection.pool().and_then(|pool| self.key_pool_mut(pool));
            let version = remembered.and_then(|remembered| remembered.version_of(key.number));
            let version = version.or(key.forgotten_version.as_ref());
            out.version.push_str(version.map_or(UNKNOWN_VERSION, String::as_str));
        }
    }

    /// With `is_preloaded`, all keys exist, so the client need not use one that it remembers.
    fn choose_key(&mut self, selection: KeySelection, is_preloaded: bool) -> ChosenKey {
        // Every operation draws once for the key, so that the pools don't affect later draws.
        let pick = self.key_rng.next_u64();
        let drawn = match self.keys.distribution {
            KeyDistribution::Uniform => (pick % u64::from(self.keys.space)) as u32,
            KeyDistribution::ScrambledZipfian => self.key_rng.scrambled_zipf_below(self.keys.space),
            KeyDistribution::Zipfian => {
                self.key_rng.zipf_below(self.keys.space, self.keys.exponent)
            }
        };
        let random_key = self.owners.own_key(self.client, drawn);

        let number = match selection {
            _ if is_preloaded => random_key,
            KeySelection::Known(pool) => {
                self.key_pool_mut(pool).and_then(|keys| keys.random_key(pick)).unwrap_or(random_key)
            }
            KeySelection::Forget(pool) => {
                match self.key_pool_mut(pool).and_then(|keys| keys.remove_random_key(pick)) {
                    Some((number, forgotten_version)) => {
                        return ChosenKey { number, forgotten_version };
                    }
                    None => random_key,
                }
            }
            KeySelection::Fresh(_) => {
                self.fresh_key_count += 1;
                self.fresh_key_count
            }
            KeySelection::Counter => self.owners.own_counter(self.client, drawn),
            KeySelection::Any(_) | KeySelection::Topic => random_key,
        };
        ChosenKey { number, forgotten_version: None }
    }

    /// Remembers the key of a successful operation, and the key's version from the response.
    pub fn remember_key_after_success(
        &mut self,
        operations: &[Operation],
        chosen: &GeneratedRequest,
        version: Option<String>,
    ) {
        if chosen.is_shared_blob {
            return;
        }
        let cap = self.keys.known as usize;
        let Some(key) = operations.get(chosen.op).map(|o| o.key) else { return };
        let Some(pool) = key.pool().and_then(|pool| self.key_pool_mut(pool)) else {
            return;
        };
        if matches!(key, KeySelection::Any(_) | KeySelection::Fresh(_)) {
            pool.insert_key(chosen.key_number, cap);
        }

        if let Some(version) = version {
            pool.set_version(chosen.key_number, version);
        }
    }

    /// Forgets the key's version after a conflict, because another client has changed the key.
    pub fn forget_version_after_conflict(
        &mut self,
        operations: &[Operation],
        chosen: &GeneratedRequest,
    ) {
        let key = operations.get(chosen.op).filter(|o| o.sends_version).map(|o| o.key);
        if let Some(pool) =
            key.and_then(KeySelection::pool).and_then(|pool| self.key_pool_mut(pool))
        {
            pool.forget_version(chosen.key_number);
        }
    }

    fn key_pool_mut(&mut self, pool: KeyPool) -> Option<&mut RememberedKeys> {
        match pool {
            KeyPool::None | KeyPool::Named(_) => None,
            KeyPool::Values => Some(&mut self.value_keys),
            KeyPool::Blobs => Some(&mut self.blob_keys),
        }
    }

    /// Writes the name of `out.key_number` to `out.key`. This runs for each request, so it reuses
    /// the buffer and avoids `format!`.
    fn write_key_name(&self, selection: KeySelection, topic: &str, out: &mut GeneratedRequest) {
        let number = out.key_number;
        match selection {
            _ if out.is_shared_blob => out.key = self.shared_blob_key(out.key_number),
            // For a named pool, the caller replaces it with a key of that pool.
            KeySelection::Any(_)
            | KeySelection::Known(KeyPool::Values | KeyPool::None | KeyPool::Named(_))
            | KeySelection::Forget(KeyPool::Values | KeyPool::None | KeyPool::Named(_)) => {
                self.owners.append_value_key(&mut out.key, number);
            }
            KeySelection::Fresh(_)
            | KeySelection::Known(KeyPool::Blobs)
            | KeySelection::Forget(KeyPool::Blobs) => {
                append_blob_key(&mut out.key, &self.run_id, self.client, number);
            }
            KeySelection::Counter => self.owners.append_counter_key(&mut out.key, number),
            KeySelection::Topic => out.key.push_str(topic),
        }
    }

    /// Fresh keys are numbered from 1.
    pub fn fresh_key_count(&self) -> u32 {
        self.fresh_key_count
    }

    pub fn shared_blob_key(&self, number: u32) -> String {
        let id = &self.session_id;
        let owner = self.owners.owner_of_number(number);
        match self.owners.are_several() {
            true => format!("{BLOB_KEY_PREFIX}{id}-shared-{owner}-{number}"),
            false => format!("{BLOB_KEY_PREFIX}{id}-{number}"),
        }
    }

    /// Makes the client's next event the request's value, as JSON.
    fn write_event(&mut self, now: Micros, out: &mut GeneratedRequest) {
        self.published_count += 1;
        out.event = Some(self.published_count);
        out.value.push_str(r#"{"run":""#);
        out.value.push_str(&self.run_id);
        out.value.push_str(r#"","publisher":"#);
        append_integer(&mut out.value, u64::from(self.client));
        out.value.push_str(r#","seq":"#);
        append_integer(&mut out.value, self.published_count);
        out.value.push_str(r#","sent_us":"#);
        append_integer(&mut out.value, now.0);
        out.value.push('}');
    }

    /// Appends random letters and digits. Every value is different, because writing the stored
    /// value again may be cheaper for a node.
    fn append_random_value(&mut self, out: &mut String) {
        const VALUE_ALPHABET: &[u8; 64] =
            b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-x";
        // Each random number gives ten letters of six bits.
        let length = self.keys.value_bytes as usize;
        let mut letters = vec![[0_u8; 10]; length.div_ceil(10)];
        for group in &mut letters {
            let bits = self.value_rng.next_u64();
            *group = std::array::from_fn(|i| VALUE_ALPHABET[(bits >> (6 * i) & 63) as usize]);
        }
        out.push_str(str::from_utf8(&letters.as_flattened()[..length]).unwrap_or_default());
    }
}

/// Keys that a client wrote and can read. When it is full, the oldest is replaced first.
#[derive(Debug, Default)]
struct RememberedKeys {
    keys: Vec<u32>,
    /// The last known version of each key, if the protocol has versions.
    versions: HashMap<u32, String>,
    /// The index of the oldest key, once the pool is full.
    oldest: usize,
}

impl RememberedKeys {
    fn random_key(&self, random: u64) -> Option<u32> {
        let at = (random >> 32).checked_rem(self.keys.len() as u64)?;
        self.keys.get(at as usize).copied()
    }

    /// Removes a random key, and returns it with its version.
    fn remove_random_key(&mut self, random: u64) -> Option<(u32, Option<String>)> {
        let at = (random >> 32).checked_rem(self.keys.len() as u64)? as usize;
        self.oldest = 0;
        let key = self.keys.swap_remove(at);
        let version = self.versions.get(&key).cloned();
        self.drop_version_if_key_absent(key);
        Some((key, version))
    }

    /// Forgets the version of a removed key, unless the pool contains the key twice.
    fn drop_version_if_key_absent(&mut self, key: u32) {
        if !self.versions.is_empty() && !self.keys.contains(&key) {
            self.versions.remove(&key);
        }
    }

    fn insert_key(&mut self, key: u32, cap: usize) {
        if self.keys.len() < cap {
            self.keys.push(key);
        } else if let Some(entry) = self.keys.get_mut(self.oldest) {
            let evicted = std::mem::replace(entry, key);
            self.drop_version_if_key_absent(evicted);
            self.oldest = (self.oldest + 1) % cap.max(1);
        }
    }

    #[cfg(test)]
    fn key_count(&self) -> usize {
        self.keys.len()
    }

    #[cfg(test)]
    fn version_count(&self) -> usize {
        self.versions.len()
    }

    fn version_of(&self, key: u32) -> Option<&String> {
        self.versions.get(&key)
    }

    /// The version of a key that is not remembered is never needed, so it is not stored.
    fn set_version(&mut self, key: u32, version: String) {
        if self.keys.contains(&key) {
            self.versions.insert(key, version);
        }
    }

    fn forget_version(&mut self, key: u32) {
        self.versions.remove(&key);
    }
}

#[cfg(test)]
mod tests {
    use fwit_plan::plan::preset_plan;
    use fwit_plan::protocol::built_in_protocol;

    use super::*;

    fn quick_plan_generator(seed: u64, client: u32) -> RequestGenerator {
        let mut plan = preset_plan("quick").unwrap();
        plan.seed = seed;
        plan.mix.iter_mut().for_each(|(_, weight)| *weight = 1);
        RequestGenerator::new(&plan, client, "run1", seed, KeyOwners::new(&plan.keys, None, 1))
    }

    fn generate_requests(mut c: RequestGenerator, succeeds: bool) -> Vec<(usize, String)> {
        let insi = built_in_protocol("insi").unwrap();
        let ops = insi.operations();
        let mut chosen = GeneratedRequest::default();
        (0..300)
            .map(|_| {
                chosen.op = c.pick_operation();
                c.fill_key_and_value(ops, "topic", || Micros(5), &mut chosen);
                if succeeds {
                    c.remember_key_after_success(ops, &chosen, None);
                }
                (
                    chosen.op,
                    format!("{} {} {}", chosen.key, chosen.value, c.next_think_time(None).0),
                )
            })
            .collect()
    }

    #[test]
    fn seed_determines_all_requests() {
        assert_eq!(
            generate_requests(quick_plan_generator(1, 0), true),
            generate_requests(quick_plan_generator(1, 0), true)
        );
        assert_ne!(
            generate_requests(quick_plan_generator(1, 0), true),
            generate_requests(quick_plan_generator(1, 1), true)
        );
        assert_ne!(
            generate_requests(quick_plan_generator(1, 0), true),
            generate_requests(quick_plan_generator(2, 0), true)
        );
        // The cluster's responses don't change the operations.
        let ops = |s: Vec<(usize, String)>| s.into_iter().map(|x| x.0).collect::<Vec<_>>();
        assert_eq!(
            ops(generate_requests(quick_plan_generator(1, 0), true)),
            ops(generate_requests(quick_plan_generator(1, 0), false))
        );
    }

    #[test]
    fn all_nine_operations_are_equally_frequent() {
        let mut counts = [0; 9];
        for client in 0..100 {
            for (op, _) in generate_requests(quick_plan_generator(1, client), true) {
                counts[op] += 1;
            }
        }
        // 30,000 draws: each operation has a ninth, within five standard deviations.
        assert!(counts.iter().all(|c| (3_333_i32 - *c).abs() < 275), "{counts:?}");
    }

    #[test]
    fn gets_and_deletes_use_previously_written_keys() {
        let insi = built_in_protocol("insi").unwrap();
        let ops = insi.operations();
        let mut c = quick_plan_generator(1, 0);
        let mut written = Vec::new();
        let mut chosen = GeneratedRequest::default();
        for _ in 0..2_000 {
            let empty = c.value_keys.key_count() == 0;
            chosen.op = c.pick_operation();
            c.fill_key_and_value(ops, "t", || Micros(0), &mut chosen);
            match ops[chosen.op].name.as_str() {
                "set" => written.push(chosen.key.clone()),
                "get" | "delete" if !empty => {
                    assert!(written.contains(&chosen.key), "{}", chosen.key);
                }
                "blob_set" => {
                    assert!(
                        chosen.key.starts_with("stress-blob-run1-0-") && chosen.value.len() == 18
                    );
                }
                "publish" => assert_eq!(chosen.key, "t"),
                _ => {}
            }
            c.remember_key_after_success(ops, &chosen, None);
            assert!(c.value_keys.key_count() <= 100 && c.blob_keys.key_count() <= 100);
        }
    }

    #[test]
    fn versions_are_remembered_until_a_conflict() {
        let etcd = built_in_protocol("etcd").unwrap();
        let ops = etcd.operations();
        let op = |name: &str| ops.iter().position(|o| o.name == name).unwrap();
        let mut c = quick_plan_generator(1, 0);
        let mut chosen = GeneratedRequest { op: op("put"), ..GeneratedRequest::default() };
        c.fill_key_and_value(ops, "t", || Micros(0), &mut chosen);
        c.remember_key_after_success(ops, &chosen, Some("7".into()));
        let written = chosen.key.clone();
        chosen.op = op("compare_and_put");
        c.fill_key_and_value(ops, "t", || Micros(0), &mut chosen);
        assert_eq!((&chosen.key, chosen.version.as_str()), (&written, "7"));
        assert!(!chosen.value.is_empty());
        c.remember_key_after_success(ops, &chosen, Some("9".into()));
        c.fill_key_and_value(ops, "t", || Micros(0), &mut chosen);
        assert_eq!(chosen.version, "9");
        c.forget_version_after_conflict(ops, &chosen);
        c.fill_key_and_value(ops, "t", || Micros(0), &mut chosen);
        assert_eq!(chosen.version, "0");
        // A delete sends no value and no version, and removes both from the pool.
        chosen.op = op("delete");
        c.fill_key_and_value(ops, "t", || Micros(0), &mut chosen);
        assert_eq!((chosen.value.as_str(), chosen.version.as_str()), ("", ""));
        assert!(c.value_keys.key_count() == 0 && c.value_keys.version_count() == 0);
    }

    #[test]
    fn events_contain_run_publisher_and_sequence_number() {
        let insi = built_in_protocol("insi").unwrap();
        let ops = insi.operations();
        let mut c = quick_plan_generator(1, 3);
        let mut chosen = GeneratedRequest::default();
        let mut seqs = Vec::new();
        while seqs.len() < 3 {
            chosen.op = c.pick_operation();
            c.fill_key_and_value(ops, "t", || Micros(42), &mut chosen);
            if let Some(seq) = chosen.event {
                let data: serde_json::Value = serde_json::from_str(&chosen.value).unwrap();
                assert_eq!(
                    data,
                    serde_json::json!({ "run": "run1", "publisher": 3, "seq": seq, "sent_us": 42 })
                );
                seqs.push(seq);
            }
        }
        assert_eq!(seqs, [1, 2, 3]);
    }
}
