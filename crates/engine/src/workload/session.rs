//! The state that lasts from the first login to the cleanup: that of one run, or of all periods of
//! an experiment on one cluster.

mod credentials;
mod loads;

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, HashMap};
use std::fmt;
use std::rc::Rc;
use std::sync::Arc;

use fwit_plan::data::RunInputs;
use fwit_plan::plan::KeyValueConfig;
use fwit_plan::protocol::RequestHeaders;

use super::created_items::CreatedItems;
use super::created_keys::CreatedKeys;
use super::data_usage::DataFileUsage;
use super::journal::WriteJournal;
use super::progress::TaskProgress;
use crate::identity::identities::Identities;
use crate::identity::secrets::SessionSecrets;
use crate::request::followed_operations::FollowedOperations;
use crate::request::rate_limit::RateLimitBackoff;
use crate::request::recent_pages::RecentPages;

pub struct WorkloadSession {
    /// The value of `${run}`.
    pub(crate) id: String,
    pub(crate) inputs: Arc<RunInputs>,
    pub(crate) api_key: Option<String>,
    pub(crate) secrets: RefCell<SessionSecrets>,
    identities: RefCell<Identities>,
    /// The most clients that any of its loads has. Keys keep their owners from one to the next.
    max_clients: Cell<u32>,
    /// The protocol's sets of headers with the API key, by their indices.
    pub(crate) headers_with_key: RefCell<BTreeMap<u16, Rc<RequestHeaders>>>,
    pub(crate) rate_limit: RateLimitBackoff,
    /// All requests that were handed to the transport.
    pub(crate) sent_requests: Cell<u64>,
    /// Names and values that the setup has captured.
    pub(crate) setup_values: RefCell<Vec<(String, String)>>,
    pub(crate) data_usage: DataFileUsage,
    /// Whether it has several loads, which may have the same seed.
    has_periods: Cell<bool>,
    /// Makes the UUIDs of the current load differ from those of others with its seed. 0 keeps them.
    salt: Cell<u64>,
    pub(crate) is_set_up: Cell<bool>,
    pub(crate) followed_in_browser: FollowedOperations,
    /// A write that ends on one of them was not taken to its result.
    pub(crate) pages_of_reads: RefCell<RecentPages>,
    /// Set for a trial, which reports all its writes.
    pub(crate) journal: RefCell<Option<WriteJournal>>,
    /// The key space and value size that were last preloaded. Variants may differ in them.
    pub(crate) preloaded: Cell<Option<KeyValueConfig>>,
    /// The last known versions of preloaded blobs, which all clients share.
    pub(crate) blob_versions: RefCell<HashMap<String, String>>,
    pub(crate) created: RefCell<CreatedKeys>,
    pub(crate) items: RefCell<CreatedItems>,
    /// Whether a verification has failed, so nothing may be deleted.
    pub(crate) keeps_evidence: Cell<bool>,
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
            headers_with_key: RefCell::default(),
            rate_limit: RateLimitBackoff::new(),
            sent_requests: Cell::default(),
            setup_values: RefCell::default(),
            data_usage: DataFileUsage::default(),
            has_periods: Cell::default(),
            salt: Cell::default(),
            is_set_up: Cell::default(),
            followed_in_browser: FollowedOperations::default(),
            pages_of_reads: RefCell::default(),
            journal: RefCell::default(),
            preloaded: Cell::default(),
            blob_versions: RefCell::default(),
            created: RefCell::default(),
            items: RefCell::default(),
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
}
