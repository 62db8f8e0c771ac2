//! The state that lasts from the first login to the cleanup: that of one run, or of all periods of
//! an experiment on one cluster.

use std::cell::{Cell, Ref, RefCell, RefMut};
use std::collections::{BTreeMap, HashMap};
use std::fmt;
use std::rc::Rc;
use std::sync::Arc;

use fwit_plan::data::RunInputs;
use fwit_plan::plan::{KeyValueConfig, Plan};
use fwit_plan::protocol::{LoginCredentials, Protocol, ValueText};
use fwit_plan::secret::{LiteralSecret, Redactor};
use fwit_run_file::text_format::{format_count_with_noun, format_integer};
use fwit_run_file::workload::LoginResult;
use fwit_stats::random::RandomStream;

use super::captured_values::CapturedValues;
use super::missing_routes::MissingRoutes;
use super::value_seeds::ValueSeeds;
use crate::identity::login_pages::LoginPages;
use crate::identity::secrets::SessionSecrets;
use crate::identity::state::{AuthorizedHeaderCache, Identities, Identity};
use crate::records::WithheldCounts;
use crate::records::deleted::DeletedRecords;
use crate::records::keys::CreatedKeys;
use crate::records::ledger::Ledger;
use crate::records::receipt::SetupReceipts;
use crate::request::rate_limit::RateLimitBackoff;
use crate::request::redirect_rules::{FollowedOperations, RecentPages};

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
    /// The number of an experiment's current period in its pair.
    period: Cell<u32>,
    /// Makes the UUIDs of the current load differ from those of others with its seeds.
    salt: Cell<u64>,
    pub(crate) followed_in_browser: FollowedOperations,
    /// A write that ends on one of them was not taken to its result.
    pub(crate) pages_of_reads: RefCell<RecentPages>,
    pub(crate) login_pages: LoginPages,
    pub(crate) missing_routes: MissingRoutes,
    /// Set for a trial, which reports all its writes.
    journal: RefCell<Option<WriteJournal>>,
    pub(crate) preloaded: PreloadedKeys,
    pub(crate) created: RefCell<CreatedKeys>,
    pub(crate) ledger: RefCell<Ledger>,
    /// The mean number of requests in flight, in the load that had most.
    pub(crate) load_concurrency: Cell<usize>,
    /// The sessions of an experiment share them, because they may be on one server.
    pub(crate) deleted: Rc<RefCell<DeletedRecords>>,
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
        WorkloadSession::with_deleted_records(id, api_key, inputs, Rc::default())
    }

    /// A session for another variant of the same experiment.
    pub fn new_sibling(&self) -> Rc<WorkloadSession> {
        let WorkloadSession { id, api_key, inputs, deleted, .. } = self;
        WorkloadSession::with_deleted_records(id, api_key.clone(), inputs.clone(), deleted.clone())
    }

    fn with_deleted_records(
        id: &str,
        api_key: Option<String>,
        inputs: Arc<RunInputs>,
        deleted: Rc<RefCell<DeletedRecords>>,
    ) -> Rc<WorkloadSession> {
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
            period: Cell::default(),
            salt: Cell::default(),
            followed_in_browser: FollowedOperations::default(),
            pages_of_reads: RefCell::default(),
            login_pages: LoginPages::default(),
            missing_routes: MissingRoutes::default(),
            journal: RefCell::default(),
            preloaded: PreloadedKeys::default(),
            created: RefCell::default(),
            ledger: RefCell::default(),
            load_concurrency: Cell::default(),
            deleted,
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
    pub(super) fn keep_evidence(&self) {
        self.keeps_evidence.set(true);
    }

    /// Whether a verification has failed, so nothing may be deleted.
    pub(super) fn keeps_evidence(&self) -> bool {
        self.keeps_evidence.get()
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

    pub fn login_result(&self) -> LoginResult {
        let mut sum = LoginResult::default();
        for identity in self.identities.borrow().with_own_token() {
            sum.merge(identity.token.result.borrow().clone());
        }
        sum
    }

    /// Masks the secrets that are written in a protocol from now on.
    pub(crate) fn add_literal_secrets(&self, literals: &[LiteralSecret]) {
        self.secrets.borrow_mut().add_literals(literals);
    }

    /// Masks a token that all clients share from now on.
    pub(crate) fn add_shared_token(&self, token: &str) {
        self.secrets.borrow_mut().add_token(token);
    }

    /// Masks the current value of one of an identity's secrets from now on.
    pub(crate) fn add_secret(&self, identity: &Identity, name: &str, value: &str) {
        self.secrets.borrow_mut().add_owned(identity.client, name, value);
    }

    /// It has the credentials, and the tokens and cookies so far.
    pub(crate) fn redactor(&self) -> Redactor {
        self.secrets.borrow().redactor()
    }

    /// Gives the next load the values of the period with this number.
    pub fn begin_period(&self, number: u32) {
        self.period.set(number);
    }

    /// For the next load.
    pub(crate) fn value_seeds(&self, plan: &Plan) -> ValueSeeds {
        match &self.inputs.shared_draw {
            Some(draw) => ValueSeeds::new(plan, &draw.id, draw.period),
            None => ValueSeeds::new(plan, &self.id, self.period.get()),
        }
    }

    /// Announces a load with this many clients. Call it for all loads before the first one.
    pub fn expect_clients(&self, count: u32) {
        self.max_clients.update(|most| most.max(count));
    }

    /// Gives the next load UUIDs of its own. The time distinguishes sessions with the same ID, as in
    /// an experiment that is continued.
    pub(crate) fn salt_uuids_for_load(&self, unix_time_ms: i64) {
        let time = unix_time_ms.unsigned_abs();
        self.salt.update(|salt| RandomStream::new(salt, &self.id, time).next_u64());
    }

    pub(super) fn uuid_salt(&self) -> u64 {
        self.salt.get()
    }

    /// The identities for a load of this plan.
    pub(crate) fn provide_identities(&self, plan: &Plan) -> Identities {
        let mut identities = self.identities.borrow_mut();
        if plan.has_identity_per_client() {
            let login = plan.cluster.protocol.login_for_key(self.api_key.as_deref());
            let has_own_login = login.is_some_and(|login| plan.logs_in_per_client(login));
            identities
                .provide(plan.load.total_clients().max(self.max_clients.get()), has_own_login);
        }
        self.ledger.borrow_mut().set_owner_count(identities.owner_count());
        identities.clone()
    }

    /// Records all writes from now on.
    pub(crate) fn start_journal(&self) {
        self.journal.replace(Some(WriteJournal::default()));
    }

    /// Only a trial has a journal.
    pub(super) fn is_trial(&self) -> bool {
        self.journal.borrow().is_some()
    }

    /// `None` unless writes are being recorded.
    pub(super) fn journal_mut(&self) -> Option<RefMut<'_, WriteJournal>> {
        RefMut::filter_map(self.journal.borrow_mut(), Option::as_mut).ok()
    }

    /// Ends the recording. The journal is empty if it was never started.
    pub(crate) fn finish_journal(&self) -> WriteJournal {
        self.journal.take().unwrap_or_default()
    }
}

/// Once it is complete, it stays so: later periods don't repeat the setup.
#[derive(Default)]
pub(crate) struct SetupState {
    pub receipts: RefCell<SetupReceipts>,
    values: RefCell<CapturedValues>,
    is_complete: Cell<bool>,
}

impl SetupState {
    pub fn add_values(&self, names_and_values: &[(String, ValueText)]) {
        self.values.borrow_mut().add(names_and_values);
    }

    pub fn values(&self) -> Ref<'_, CapturedValues> {
        self.values.borrow()
    }

    pub fn mark_complete(&self) {
        self.is_complete.set(true);
    }

    /// Whether it is complete, or at least one of its requests has succeeded.
    pub fn has_begun(&self) -> bool {
        self.is_complete() || self.receipts.borrow().count() > 0
    }

    /// Whether all its requests have succeeded.
    pub fn is_complete(&self) -> bool {
        self.is_complete.get()
    }
}

/// Remembers how far the requests of a session have used its data files.
#[derive(Debug, Default)]
pub(crate) struct DataFileUsage {
    /// The next row of each data file that is used in order.
    next_rows: RefCell<BTreeMap<String, usize>>,
    /// By file, unless each client has its own row.
    used_rows: RefCell<BTreeMap<String, UsedRows>>,
    /// In the order of first use.
    columns: RefCell<Vec<UsedColumn>>,
}

#[derive(Debug)]
enum UsedRows {
    /// Whether each row was used.
    EachOnce(Vec<bool>),
    Reused,
}

#[derive(Debug)]
struct UsedColumn {
    file: String,
    name: String,
}

impl DataFileUsage {
    pub fn record_row(&self, file: &str, row: usize, row_count: usize) {
        if self.has_reused_row(file) {
            return;
        }
        let mut files = self.used_rows.borrow_mut();
        let used =
            files.entry(file.into()).or_insert_with(|| UsedRows::EachOnce(vec![false; row_count]));
        if let UsedRows::EachOnce(rows) = used
            && std::mem::replace(&mut rows[row], true)
        {
            *used = UsedRows::Reused;
        }
    }

    pub fn has_reused_row(&self, file: &str) -> bool {
        matches!(self.used_rows.borrow().get(file), Some(UsedRows::Reused))
    }

    /// After the last row, the file begins again.
    pub fn take_next_row(&self, file: &str, row_count: usize) -> usize {
        let mut next_rows = self.next_rows.borrow_mut();
        let next = next_rows.entry(file.into()).or_default();
        std::mem::replace(next, (*next + 1) % row_count)
    }

    /// A number that identifies a column for the whole session.
    pub fn column_number(&self, file: &str, column: &str) -> usize {
        let mut columns = self.columns.borrow_mut();
        let known = columns.iter().position(|known| known.file == file && known.name == column);
        known.unwrap_or_else(|| {
            columns.push(UsedColumn { file: file.into(), name: column.into() });
            columns.len() - 1
        })
    }
}

/// Operations are given by their names.
#[derive(Debug, Default)]
pub(crate) struct WriteJournal {
    pub sent: BTreeMap<String, u64>,
    /// The records that were written and not deleted, in order.
    pub records: Vec<WrittenRecord>,
    /// The writes that may have stored something under an unknown key.
    pub without_key: BTreeMap<String, u64>,
}

#[derive(Debug)]
pub(crate) struct WrittenRecord {
    pub op: String,
    /// The key as results show it.
    pub label: String,
    /// The index of its named pool.
    pub(crate) pool: Option<u8>,
    pub(crate) key: String,
}

impl WrittenRecord {
    pub(super) fn has_id(&self, pool: Option<u8>, key: &str) -> bool {
        self.pool == pool && self.key == key
    }
}

/// What a session knows about the keys that it has preloaded.
#[derive(Default)]
pub(crate) struct PreloadedKeys {
    /// Those of the last complete preload. Variants may differ in their key space and value size.
    last: Cell<Option<KeyValueConfig>>,
    /// The last known version of each blob, by its key. All clients share these blobs.
    blob_versions: RefCell<HashMap<String, String>>,
}

impl PreloadedKeys {
    /// Whether the last preload has written all of these keys, with values of the same size.
    pub fn covers(&self, keys: &KeyValueConfig) -> bool {
        self.last.get().is_some_and(|done| {
            done.first == keys.first
                && done.value_bytes == keys.value_bytes
                && done.space >= keys.space
        })
    }

    pub fn record_complete(&self, keys: &KeyValueConfig) {
        self.last.set(Some(*keys));
    }

    pub fn record_blob_version(&self, key: String, version: String) {
        self.blob_versions.borrow_mut().insert(key, version);
    }

    pub fn blob_version(&self, key: &str) -> Option<Ref<'_, String>> {
        Ref::filter_map(self.blob_versions.borrow(), |versions| versions.get(key)).ok()
    }
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum UnmeasuredTask {
    ClientSetup,
    Preloading,
    Cleanup,
    ClientTeardown,
}

#[derive(Clone, Copy, Debug)]
struct Progress {
    task: UnmeasuredTask,
    done: u64,
    total: u64,
}

/// Keeps only the latest report.
#[derive(Debug, Default)]
pub(crate) struct TaskProgress(Cell<Option<Progress>>);

impl TaskProgress {
    pub fn report(&self, task: UnmeasuredTask, done: u64, total: u64) {
        self.0.set(Some(Progress { task, done, total }));
    }

    pub fn clear(&self) {
        self.0.set(None);
    }

    fn describe(&self) -> Option<String> {
        let Progress { task, done, total } = self.0.get()?;
        let (task, noun) = match task {
            UnmeasuredTask::ClientSetup => ("setting up", "client"),
            UnmeasuredTask::Preloading => ("preloading", "key"),
            UnmeasuredTask::Cleanup => ("cleaning up", "key"),
            UnmeasuredTask::ClientTeardown => ("tearing down", "client"),
        };
        Some(format!("{task}: {} of {}", format_integer(done), format_count_with_noun(total, noun)))
    }
}
