//! Deletes the keys that an interrupted run has generated. No list of them survives, so their names
//! are generated again: the whole key space, and each client's fresh keys up to a limit.

use std::collections::BTreeSet;
use std::rc::Rc;

use fwit_plan::plan::Plan;
use fwit_plan::protocol::{CleanupRule, KeyPool, KeySelection};
use fwit_run_file::format::RunFile;
use fwit_run_file::text_format::{format_count_with_noun, format_integer};
use fwit_run_file::workload::{CleanupSkipReason, RemainingReason};
use serde::{Deserialize, Serialize};

use super::cleanup::Cleanup;
use super::key_owners::{
    BLOB_KEY_PREFIX, COUNTER_KEY_PREFIX, VALUE_KEY_PREFIX, append_blob_key, topic_of_run,
};
use super::session::WorkloadSession;
use crate::environment::{Clock, Transport};
use crate::identity::client_steps::ClientLifecycle;
use crate::identity::renewal::TokenRenewal;
use crate::live_run::LiveRun;
use crate::run_state::SharedRunState;

/// How long a load is assumed to go on after a checkpoint. That is several intervals between
/// checkpoints, because the rate may rise.
const UNSAVED_LOAD_S: f64 = 20.0;
/// A shorter load says too little about its rate.
const MIN_ELAPSED_S: f64 = 0.25;
/// For the chance variation of a client that rarely writes.
const SPARE_FRESH_KEYS: u32 = 5;

/// For each client, the highest number that its fresh keys may reach before the next checkpoint is
/// saved. Empty if the load has no fresh keys.
pub fn estimate_fresh_key_limits<T: Transport, C: Clock>(run: &LiveRun<T, C>) -> Vec<u32> {
    let SharedRunState { plan, clock, recording, .. } = &*run.shared;
    if !list_key_sets(plan).iter().any(|set| set.names == KeyNames::Fresh) {
        return Vec::new();
    }
    let elapsed_s = clock.now().since(recording.windows.get().start).as_secs().max(MIN_ELAPSED_S);
    let counts = Vec::from_iter(run.clients.iter().map(|client| client.fresh_key_count()));
    let mean = counts.iter().copied().map(f64::from).sum::<f64>() / counts.len() as f64;
    let limit = |&count: &u32| {
        let rate = (f64::from(count).max(mean) + 1.0) / elapsed_s;
        count.saturating_add((rate * UNSAVED_LOAD_S) as u32).saturating_add(SPARE_FRESH_KEYS)
    };
    counts.iter().map(limit).collect()
}

/// What decides the names of a run's keys, besides its plan.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct InterruptedRun {
    id: String,
    value_seed: u32,
    fresh_key_limits: Vec<u32>,
}

/// The keys that an interrupted run may have left.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LeftoverKeys {
    /// How the names begin that [`InterruptedRun::delete_keys`] deletes.
    pub deletable_prefixes: BTreeSet<String>,
    /// For each other kind of key, why it is not deleted and what to do.
    pub advice: BTreeSet<String>,
}

/// The responses to the deletes. Most keys of a large key space were never written.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyRemoval {
    pub deleted: u64,
    pub not_found: u64,
    /// Keys whose delete has failed, or was not sent.
    pub unconfirmed: u64,
    pub keeps_old_versions: bool,
    pub error: Option<String>,
}

impl KeyRemoval {
    pub fn is_complete(&self) -> bool {
        self.unconfirmed == 0
    }

    pub fn describe(&self) -> String {
        let mut text = format!(
            "{} succeeded, and {} found no key.",
            format_count_with_noun(self.deleted, "delete"),
            format_integer(self.not_found)
        );
        if !self.is_complete() {
            let keys = format_count_with_noun(self.unconfirmed, "key");
            text += &format!(" Up to {keys} may remain");
            text += &self.error.as_ref().map_or(".".into(), |error| format!(": {error}."));
        }
        if self.keeps_old_versions {
            text += " The store keeps the old versions of deleted keys.";
        }
        text
    }
}

impl InterruptedRun {
    /// `None` unless a real run was interrupted before its cleanup had ended.
    pub fn from_file(file: &RunFile) -> Option<InterruptedRun> {
        let cleanup = file.cleanup.as_ref()?;
        (cleanup.skipped == Some(CleanupSkipReason::Interrupted)).then_some(InterruptedRun {
            id: file.id.clone(),
            value_seed: file.value_seed?,
            fresh_key_limits: cleanup.fresh_key_limits.clone(),
        })
    }

    pub fn id(&self) -> &str {
        &self.id
    }

    pub fn list_leftover_keys(&self, plan: &Plan) -> LeftoverKeys {
        let mut keys = LeftoverKeys::default();
        for set in list_key_sets(plan) {
            let prefix = self.prefix_of(set.names);
            match set.find_obstacle(plan) {
                None => keys.deletable_prefixes.insert(prefix),
                Some(reason) => keys.advice.insert(format!(
                    "fwit can't delete the keys that begin with “{prefix}”, because {reason}. \
                     Delete them with the server's own tools."
                )),
            };
        }
        keys
    }

    fn prefix_of(&self, names: KeyNames) -> String {
        let InterruptedRun { id, value_seed, .. } = self;
        match names {
            KeyNames::Values => format!("{VALUE_KEY_PREFIX}{value_seed}-"),
            KeyNames::Counters => format!("{COUNTER_KEY_PREFIX}{value_seed}-"),
            KeyNames::Fresh | KeyNames::PreloadedBlobs => format!("{BLOB_KEY_PREFIX}{id}-"),
            KeyNames::Topic => topic_of_run(id),
        }
    }

    /// Sends only logins, status requests and deletes. The `session` must have the run's ID.
    ///
    /// # Errors
    /// A data file, a secret or the credentials are missing, or a login has failed.
    pub async fn delete_keys<T: Transport, C: Clock>(
        &self,
        plan: Plan,
        session: Rc<WorkloadSession>,
        transport: T,
        clock: C,
    ) -> Result<KeyRemoval, String> {
        let mut sets = list_key_sets(&plan);
        sets.retain(|set| set.find_obstacle(&plan).is_none());
        if sets.is_empty() {
            return Ok(KeyRemoval::default());
        }
        let mut run = SharedRunState::new(plan, transport, clock, self.id.clone(), session);
        run.workload.seeds.value_seed = Some(self.value_seed);
        run.auth().check_inputs().map_err(|error| error.to_string())?;
        if run.login().is_some() {
            run.auth().log_in().await?;
        }
        let work = async {
            // Without a client setup, these are only their logins.
            ClientLifecycle::new(&run).set_up_clients(&|| false).await?;
            Ok(self.delete_at_nodes(&run, &sets).await)
        };
        TokenRenewal::new(&run).while_logged_in(Box::pin(work), || ()).await
    }

    /// Without a leader, only the node that got a write may have its key.
    async fn delete_at_nodes<T: Transport, C: Clock>(
        &self,
        run: &SharedRunState<T, C>,
        sets: &[KeySet],
    ) -> KeyRemoval {
        let has_leader = run.protocol.supports_leader_discovery();
        let nodes = if has_leader { vec![0] } else { run.plan.nodes_for_writes() };
        let mut removal = KeyRemoval::default();
        for node in nodes {
            for set in sets {
                let mut created = run.session.created.borrow_mut();
                self.for_each_key(run, set.names, &mut |key| {
                    created.record_possible_key(set.op, set.delete, key, node);
                });
            }
            let result = Cleanup::new(run).delete_created_keys().await;
            removal.deleted += result.deleted;
            removal.not_found += result.not_found;
            for remaining in result.remaining {
                match remaining.reason {
                    RemainingReason::OldVersions => removal.keeps_old_versions = true,
                    _ => removal.unconfirmed += remaining.count,
                }
            }
            if !removal.is_complete() {
                removal.error = result.errors.into_iter().chain(result.own_key_errors).next();
                break;
            }
        }
        removal
    }

    fn for_each_key<T: Transport, C: Clock>(
        &self,
        run: &SharedRunState<T, C>,
        names: KeyNames,
        visit: &mut dyn FnMut(&str),
    ) {
        let owners = run.key_owners();
        let mut key = String::new();
        match names {
            KeyNames::Values => {
                for number in 0..owners.key_count() {
                    key.clear();
                    owners.append_value_key(&mut key, number);
                    visit(&key);
                }
            }
            KeyNames::Counters => owners.counter_keys().iter().for_each(|key| visit(key)),
            KeyNames::Fresh => {
                for (client, &limit) in (0..).zip(&self.fresh_key_limits) {
                    for number in 1..=limit {
                        key.clear();
                        append_blob_key(&mut key, &self.id, client, number);
                        visit(&key);
                    }
                }
            }
            KeyNames::PreloadedBlobs => {
                let generator = run.request_generator(0);
                (0..owners.key_count()).for_each(|it| visit(&generator.shared_blob_key(it)));
            }
            KeyNames::Topic => visit(&run.workload.topic),
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum KeyNames {
    Values,
    Counters,
    Fresh,
    PreloadedBlobs,
    Topic,
}

/// Keys that the run's own cleanup would have deleted with one request.
struct KeySet {
    names: KeyNames,
    /// The first operation that writes them.
    op: usize,
    delete: usize,
}

impl KeySet {
    /// Why its keys can't be deleted, as the end of a sentence.
    fn find_obstacle(&self, plan: &Plan) -> Option<&'static str> {
        let protocol = &plan.cluster.protocol;
        let delete = protocol.delete_operation(self.delete);
        let may_be_of_other_run = match self.names {
            // A preload has written the whole key space.
            KeyNames::Values => plan.preloaded_pool() != Some(KeyPool::Values),
            KeyNames::Counters => true,
            _ => false,
        };
        // Only the item of a named pool knows the row with which it was created.
        let needs_row = protocol.operations()[self.op].fills_pool && !delete.row_files.is_empty();
        if may_be_of_other_run && plan.value_seed.is_some() {
            Some("other runs with this “value_seed” use the same names")
        } else if !protocol.client_steps().setup.is_empty() {
            Some("the sessions from “client_setup” ended with the run")
        } else if !delete.sends_key() || delete.needs_captured_value() || needs_row {
            Some("their delete needs a value that only the run had")
        } else {
            None
        }
    }
}

fn list_key_sets(plan: &Plan) -> Vec<KeySet> {
    let protocol = &plan.cluster.protocol;
    let operations = protocol.operations();
    let of_load = operations.iter().enumerate().filter_map(|(op, write)| {
        let names = match write.key {
            KeySelection::Any(_) | KeySelection::Known(KeyPool::Values | KeyPool::None) => {
                KeyNames::Values
            }
            KeySelection::Counter => KeyNames::Counters,
            KeySelection::Fresh(_) => KeyNames::Fresh,
            KeySelection::Topic => KeyNames::Topic,
            KeySelection::Known(_) | KeySelection::Forget(_) => return None,
        };
        write.is_among(plan.operations_in_mix()).then_some((op, names))
    });
    let preload = protocol.preload_operation().filter(|_| plan.keys.preload).map(|(op, pool)| {
        (op, if pool == KeyPool::Blobs { KeyNames::PreloadedBlobs } else { KeyNames::Values })
    });
    let mut sets = Vec::<KeySet>::new();
    for (op, names) in of_load.chain(preload) {
        let write = &operations[op];
        if let CleanupRule::DeleteWith(delete) = write.cleanup
            && write.has_generated_key
            && plan.cleans_up_after(write)
            && !sets.iter().any(|set| (set.names, set.delete) == (names, delete))
        {
            sets.push(KeySet { names, op, delete });
        }
    }
    sets
}
