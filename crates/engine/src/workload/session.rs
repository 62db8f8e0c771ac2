//! The state that lasts from the first login to the cleanup: that of one run, or of all periods of
//! an experiment on one cluster.

mod credentials;
mod loads;
mod trial_journal;

use std::cell::{Cell, RefCell};
use std::fmt;
use std::rc::Rc;
use std::sync::Arc;

use fwit_plan::data::RunInputs;

use super::created_items::CreatedItems;
use super::created_keys::CreatedKeys;
use super::data_usage::DataFileUsage;
use super::journal::WriteJournal;
use super::preloaded_keys::PreloadedKeys;
use super::progress::TaskProgress;
use super::setup_state::SetupState;
use super::withheld_counts::WithheldCounts;
use crate::identity::header_cache::AuthorizedHeaderCache;
use crate::identity::identities::Identities;
use crate::identity::secrets::SessionSecrets;
use crate::request::followed_operations::FollowedOperations;
use crate::request::rate_limit::RateLimitBackoff;
use crate::request::recent_pages::RecentPages;

/// The parts that other modules can reach keep their own invariants. Plain values change only
/// through the methods of the session.
pub struct WorkloadSession {
    /// The value of `${run}`.
    pub(crate) id: String,
    pub(crate) inputs: Arc<RunInputs>,
    pub(crate) api_key: Option<String>,
    secrets: RefCell<SessionSecrets>,
    identities: RefCell<Identities>,
    /// The most clients that any of its loads has. Keys keep their owners from one to the next.
    max_clients: Cell<u32>,
    pub(crate) headers_with_key: AuthorizedHeaderCache,
    pub(crate) rate_limit: RateLimitBackoff,
    /// All requests that were handed to the transport.
    sent_requests: Cell<u64>,
    pub(crate) setup: SetupState,
    pub(crate) data_usage: DataFileUsage,
    /// Whether it has several loads, which may have the same seed.
    has_periods: Cell<bool>,
    /// Makes the UUIDs of the current load differ from those of others with its seed. 0 keeps them.
    salt: Cell<u64>,
    pub(crate) followed_in_browser: FollowedOperations,
    /// A write that ends on one of them was not taken to its result.
    pub(crate) pages_of_reads: RefCell<RecentPages>,
    /// Set for a trial, which reports all its writes.
    journal: RefCell<Option<WriteJournal>>,
    pub(crate) preloaded: PreloadedKeys,
    pub(crate) created: RefCell<CreatedKeys>,
    pub(crate) items: RefCell<CreatedItems>,
    pub(crate) withheld: WithheldCounts,
    keeps_evidence: Cell<bool>,
    pub(crate) progress: TaskProgress,
}

impl fmt::Debug for WorkloadSession {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // The credentials must not appear in any log.
        f.debug_struct("WorkloadSession").field("id", &self.id).finish_non_exhaustive()
    }
}

impl WorkloadSession {
    pub fn new(id: &str, api_key: Option<String>, inputs: Arc<RunInputs>) -> Rc<WorkloadSession> {
        Rc::new(WorkloadSession {
            id: id.into(),
            secrets: RefCell::new(SessionSecrets::new(api_key.as_deref(), &inputs.secret_headers)),
            inputs,
            api_key,
            identities: RefCell::default(),
            max_clients: Cell::default(),
            headers_with_key: AuthorizedHeaderCache::default(),
            rate_limit: RateLimitBackoff::new(),
            sent_requests: Cell::default(),
            setup: SetupState::default(),
            data_usage: DataFileUsage::default(),
            has_periods: Cell::default(),
            salt: Cell::default(),
            followed_in_browser: FollowedOperations::default(),
            pages_of_reads: RefCell::default(),
            journal: RefCell::default(),
            preloaded: PreloadedKeys::default(),
            created: RefCell::default(),
            items: RefCell::default(),
            withheld: WithheldCounts::default(),
            keeps_evidence: Cell::default(),
            progress: TaskProgress::default(),
        })
    }

    /// The progress of a task before or after the load: `cleaning up: 300 of 800 keys`.
    pub fn describe_progress(&self) -> Option<String> {
        self.progress.describe()
    }

    pub fn is_of_part(&self) -> bool {
        self.inputs.is_of_part()
    }

    pub fn input_warnings(&self) -> Vec<String> {
        self.inputs.warnings()
    }

    /// Counts a request that is handed to the transport.
    pub(crate) fn count_sent_request(&self) {
        self.sent_requests.update(|count| count + 1);
    }

    pub(crate) fn sent_request_count(&self) -> u64 {
        self.sent_requests.get()
    }

    /// Records that a verification has failed. No later period can take that back.
    pub(crate) fn keep_evidence(&self) {
        self.keeps_evidence.set(true);
    }

    /// Whether a verification has failed, so nothing may be deleted.
    pub(crate) fn keeps_evidence(&self) -> bool {
        self.keeps_evidence.get()
    }
}
