//! The state that lasts from the first login to the cleanup: that of one run, or of all periods of
//! an experiment on one cluster.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, HashMap};
use std::fmt;
use std::rc::Rc;
use std::sync::Arc;

use fwit_plan::data::RunInputs;
use fwit_plan::plan::{KeyValueConfig, Plan};
use fwit_plan::protocol::{LoginCredentials, Protocol, RequestHeaders};
use fwit_plan::secret::SecretMask;
use fwit_run_file::count_format::{format_count_with_noun, format_integer};
use fwit_run_file::workload::LoginResult;
use fwit_stats::random::RandomStream;

use super::created_items::CreatedItems;
use super::created_keys::CreatedKeys;
use super::journal::WriteJournal;
use crate::identity::secrets::SessionSecrets;
use crate::identity::state::{Identities, Identity};
use crate::request::other_page::RecentPages;
use crate::request::rate_limit::RateLimitBackoff;

pub struct WorkloadSession {
    /// The value of `${run}`.
    pub(crate) id: String,
    pub(crate) inputs: Arc<RunInputs>,
    pub(crate) api_key: Option<String>,
    pub(crate) secrets: RefCell<SessionSecrets>,
    pub(crate) identities: RefCell<Identities>,
    /// The most clients that any of its loads has. Keys keep their owners from one to the next.
    pub max_clients: Cell<u32>,
    /// The protocol's sets of headers with the API key, by their indices.
    pub(crate) headers_with_key: RefCell<BTreeMap<u16, Rc<RequestHeaders>>>,
    pub(crate) rate_limit: RateLimitBackoff,
    /// All requests that were handed to the transport.
    pub(crate) sent_requests: Cell<u64>,
    /// Names and values that the setup has captured.
    pub(crate) setup_values: RefCell<Vec<(String, String)>>,
    /// The next row of each data file that is used in order.
    pub(crate) next_rows: RefCell<BTreeMap<String, usize>>,
    /// The files and columns that requests have used, in the order of first use.
    pub(crate) used_columns: RefCell<Vec<(String, String)>>,
    /// Whether it has several loads, which may have the same seed.
    pub has_periods: Cell<bool>,
    /// Makes the UUIDs of the current load differ from those of others with its seed. 0 keeps them.
    pub(crate) salt: Cell<u64>,
    pub(crate) is_set_up: Cell<bool>,
    /// Whether the browser follows the redirects of each operation that has had one.
    pub(crate) followed_in_browser: RefCell<BTreeMap<String, bool>>,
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
    pub(crate) progress: Cell<Option<Progress>>,
}

/// Of a task before or after the load.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Progress {
    pub task: &'static str,
    /// What is counted.
    pub noun: &'static str,
    pub done: u64,
    pub total: u64,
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
            next_rows: RefCell::default(),
            used_columns: RefCell::default(),
            has_periods: Cell::default(),
            salt: Cell::default(),
            is_set_up: Cell::default(),
            followed_in_browser: RefCell::default(),
            pages_of_reads: RefCell::default(),
            journal: RefCell::default(),
            preloaded: Cell::default(),
            blob_versions: RefCell::default(),
            created: RefCell::default(),
            items: RefCell::default(),
            keeps_evidence: Cell::default(),
            progress: Cell::default(),
        })
    }

    /// The progress of a task before or after the load: `cleaning up: 300 of 800 keys`.
    pub fn describe_progress(&self) -> Option<String> {
        let Progress { task, noun, done, total } = self.progress.get()?;
        Some(format!("{task}: {} of {}", format_integer(done), format_count_with_noun(total, noun)))
    }

    /// The time distinguishes sessions with the same ID, as in an experiment that is continued.
    pub(crate) fn renew_salt(&self, unix_time_ms: i64) {
        self.salt.update(|salt| {
            RandomStream::new(salt, &self.id, unix_time_ms.unsigned_abs()).next_u64()
        });
    }

    pub fn is_of_part(&self) -> bool {
        self.inputs.is_of_part()
    }

    pub fn input_warnings(&self) -> Vec<String> {
        self.inputs.warnings()
    }

    pub fn login_result(&self) -> LoginResult {
        let mut sum = LoginResult::default();
        for identity in self.identities.borrow().with_own_token() {
            sum.merge(identity.token.result.borrow().clone());
        }
        sum
    }

    /// The identities for a load of this plan.
    pub(crate) fn provide_identities(&self, plan: &Plan) -> Identities {
        let mut identities = self.identities.borrow_mut();
        if plan.has_identity_per_client() {
            let login = plan.cluster.protocol.login_for_key(self.api_key.as_deref());
            let has_own_login = login.is_some_and(|login| plan.logs_in_per_client(login));
            identities.provide(plan.load.clients.max(self.max_clients.get()), has_own_login);
        }
        self.items.borrow_mut().has_several_owners = identities.owner_count() > 1;
        identities.clone()
    }

    /// Whether any request may get a key, a token or a cookie.
    pub(crate) fn has_credentials(&self, protocol: &Protocol) -> bool {
        self.api_key.is_some()
            || protocol.login().is_some()
            || protocol.source_file().has_client_state()
    }

    /// The API key, unless it is only for the login.
    pub(crate) fn key_outside_login(&self, plan: &Plan) -> Option<&str> {
        let key = self.api_key.as_deref()?;
        let Some(login) = plan.cluster.protocol.login_for_key(Some(key)) else { return Some(key) };
        (plan.logs_in_per_client(login) && login.credentials() == LoginCredentials::None)
            .then_some(key)
    }

    /// Masks the current value of one of an identity's secrets from now on.
    pub(crate) fn add_secret(&self, identity: &Identity, name: &str, value: &str) {
        self.secrets.borrow_mut().add_owned(identity.client, name, value);
    }

    /// Removes the credentials and tokens. All text from a server passes through here before it is
    /// shown or saved.
    pub fn mask(&self, text: &str) -> String {
        self.secrets.borrow().apply(&SecretMask::default(), text)
    }
}
