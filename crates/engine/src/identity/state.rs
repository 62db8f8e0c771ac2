//! The state of each identity.

use std::cell::{Cell, Ref, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::rc::Rc;

use futures_channel::oneshot;
use fwit_plan::protocol::{Operation, OperationKind, RequestHeaders, TeardownStep, ValueText};
use fwit_quantities::units::Micros;
use fwit_run_file::faults::RevocationResult;

use super::cookies::SharedJar;
use super::token::TokenState;
use crate::records::receipt::SetupReceipts;
use crate::workload::captured_values::CapturedValues;

/// The state of one identity.
#[derive(Default)]
pub(crate) struct Identity {
    /// The number of its first client. `None` for the identity of the run itself.
    pub client: Option<u32>,
    /// The key that its setup has captured. It replaces the run's.
    key: RefCell<Option<String>>,
    /// That of the run, unless each client logs in.
    pub token: Rc<TokenState>,
    pub cookies: SharedJar,
    /// The jars of the clients that share its login, and so get that login's cookies too.
    jars_sharing_login: RefCell<Vec<SharedJar>>,
    /// Whether its jar keeps the cookies of the load too, as with `cookies: true`.
    keeps_jar: Cell<bool>,
    /// Whether such a jar has cookies of its setup or its login. Then no other can serve its passes.
    has_session_cookies: Cell<bool>,
    /// Resolves when the last pass that has asked for the only jar returns it.
    last_turn: Cell<Option<oneshot::Receiver<()>>>,
    /// What its setup has captured.
    values: RefCell<CapturedValues>,
    /// Its row in each `per_client` data file that it has used.
    own_rows: RefCell<BTreeMap<String, usize>>,
    pub setup: SetupProgress,
    /// Present from the start of its teardown under load, unless that fails.
    revocation: RefCell<Option<Revocation>>,
}

impl fmt::Debug for Identity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // The credentials must not appear in any log.
        f.debug_struct("Identity").field("client", &self.client).finish_non_exhaustive()
    }
}

impl Identity {
    fn for_client(client: u32, token: Rc<TokenState>) -> Identity {
        Identity { client: Some(client), token, ..Identity::default() }
    }

    /// The number by which keys and rows belong to it.
    pub fn index(&self) -> u32 {
        self.client.unwrap_or_default()
    }

    /// Its row in a `per_client` data file. With too few rows, they repeat.
    pub fn use_own_row(&self, file: &str, row_count: usize) -> usize {
        let row = self.index() as usize % row_count;
        if self.used_row(file).is_none() {
            self.own_rows.borrow_mut().insert(file.into(), row);
        }
        row
    }

    pub fn used_row(&self, file: &str) -> Option<usize> {
        self.own_rows.borrow().get(file).copied()
    }

    pub fn own_key(&self) -> Option<Ref<'_, String>> {
        Ref::filter_map(self.key.borrow(), Option::as_ref).ok()
    }

    pub(crate) fn set_own_key(&self, key: String) {
        self.key.replace(Some(key));
    }

    pub fn values(&self) -> Ref<'_, CapturedValues> {
        self.values.borrow()
    }

    pub(crate) fn set_values(&self, names_and_values: &[(String, ValueText)]) {
        self.values.borrow_mut().replace(names_and_values);
    }

    pub fn complete_setup(&self) {
        self.setup.is_complete.set(true);
        self.has_session_cookies
            .set(self.keeps_jar.get() && !self.cookies.borrow().list().is_empty());
    }

    pub fn has_session_cookies(&self) -> bool {
        self.has_session_cookies.get()
    }

    /// Call this when its own jar has got a cookie. `keeps_jar` is the protocol's `cookies: true`.
    pub(super) fn record_cookie(&self, url: &str, header: &str, keeps_jar: bool) {
        self.keeps_jar.set(keeps_jar);
        // With `cookies: true`, each client has a login of its own, or none.
        for jar in self.jars_sharing_login.borrow().iter().filter(|_| !keeps_jar) {
            jar.borrow_mut().store(url, header);
        }
    }

    /// A jar for one pass, with the cookies of the identity's login and setup. It is a copy, unless the
    /// identity keeps its jar. Passes then get that jar in the order in which they ask.
    pub async fn lend_jar(&self) -> JarLoan {
        if !self.has_session_cookies() {
            let first = (!self.keeps_jar.get()).then(|| self.cookies.borrow().clone());
            return JarLoan { jar: Rc::new(RefCell::new(first.unwrap_or_default())), _turn: None };
        }
        let (turn, end_of_turn) = oneshot::channel();
        if let Some(earlier) = self.last_turn.replace(Some(end_of_turn)) {
            let _ = earlier.await;
        }
        JarLoan { jar: self.cookies.clone(), _turn: Some(turn) }
    }

    /// It counts as revoked from now on, because the server may refuse it before the teardown ends.
    pub(super) fn begin_revocation(&self, rule_text: &str) {
        self.revocation.replace(Some(Revocation::new(rule_text)));
    }

    /// Records that the teardown has succeeded.
    pub(super) fn confirm_revocation(&self, now: Micros) {
        if let Some(revocation) = self.revocation.borrow_mut().as_mut() {
            revocation.confirm(now);
        }
    }

    /// Records that the teardown has failed.
    pub(super) fn cancel_revocation(&self) {
        self.revocation.take();
    }

    /// Records how a server has treated its credentials. That matters only if it is revoked.
    pub fn record_reaction(
        &self,
        operation: &Operation,
        node: &str,
        sent: Micros,
        reaction: CredentialReaction,
    ) {
        if let Some(revocation) = self.revocation.borrow_mut().as_mut() {
            revocation.record(operation, node, sent, reaction);
        }
    }

    pub(crate) fn revocation(&self) -> Option<Ref<'_, Revocation>> {
        Ref::filter_map(self.revocation.borrow(), Option::as_ref).ok()
    }

    pub fn is_revoked(&self) -> bool {
        self.revocation.borrow().is_some()
    }

    /// Whether its records can be read and deleted.
    pub fn is_usable(&self) -> bool {
        let has_credentials = self.setup.is_complete() && !self.is_revoked();
        self.client.is_none() || has_credentials
    }
}

/// Returns the jar when it is dropped.
pub(crate) struct JarLoan {
    pub jar: SharedJar,
    /// Dropping it wakes the next pass that waits for the only jar.
    _turn: Option<oneshot::Sender<()>>,
}

/// How far a client's setup has come, which determines what its teardown must undo.
#[derive(Debug, Default)]
pub(crate) struct SetupProgress {
    pub receipts: RefCell<SetupReceipts>,
    has_unconfirmed_step: Cell<bool>,
    is_complete: Cell<bool>,

    /// The requests of the teardown that need not be sent any more.
    finished_teardown_steps: Cell<usize>,
}

impl SetupProgress {
    /// Whether a write of the setup may have taken effect without a usable response.
    pub fn has_unconfirmed_step(&self) -> bool {
        self.has_unconfirmed_step.get()
    }

    pub fn set_step_unconfirmed(&self, is_unconfirmed: bool) {
        self.has_unconfirmed_step.set(is_unconfirmed);
    }

    pub fn is_complete(&self) -> bool {
        self.is_complete.get()
    }

    /// The teardown requests up to this index are not sent again.
    pub fn finish_teardown_step(&self, index: usize) {
        self.finished_teardown_steps.set(index + 1);
    }

    /// Whether all requests that a teardown request relies on have succeeded.
    pub fn has_reached(&self, step: &TeardownStep) -> bool {
        let completed = self.receipts.borrow().count();
        (self.is_complete() || completed > 0) && step.required_steps <= completed
    }

    pub fn has_finished_teardown_step(&self, index: usize) -> bool {
        index < self.finished_teardown_steps.get()
    }
}

/// How long credentials may still work, for example from a cache.
const GRACE_PERIOD: Micros = Micros(5_000_000);

/// What the requests of a revoked client have shown.
#[derive(Debug, Default)]
pub(crate) struct Revocation {
    /// The line of the fault.
    rule_text: String,
    /// When its teardown had succeeded.
    confirmed_at: Option<Micros>,
    refusals: u64,
    /// The operations that were refused.
    refused: BTreeSet<String>,
    /// Whether a request that was sent after the grace period was refused.
    is_refused_late: bool,
    /// The operations that succeeded after the grace period.
    accepted_late: BTreeMap<String, Acceptance>,
}

#[derive(Debug)]
struct Acceptance {
    kind: OperationKind,
    node: String,
}

/// How a server has treated the credentials of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum CredentialReaction {
    Accepted,
    Refused,
    /// The request has failed for another reason.
    Unclear,
}

impl Revocation {
    fn new(rule_text: &str) -> Revocation {
        Revocation { rule_text: rule_text.into(), ..Revocation::default() }
    }

    pub(crate) fn rule_text(&self) -> &str {
        &self.rule_text
    }

    /// Records that the client's teardown has succeeded.
    fn confirm(&mut self, now: Micros) {
        self.confirmed_at = Some(now);
    }

    /// `None` until the revocation is confirmed.
    pub(super) fn end_of_grace_period(&self) -> Option<Micros> {
        self.confirmed_at.map(|at| at + GRACE_PERIOD)
    }

    fn record(
        &mut self,
        operation: &Operation,
        node: &str,
        sent: Micros,
        reaction: CredentialReaction,
    ) {
        let is_late = self.end_of_grace_period().is_some_and(|end| sent >= end);
        if reaction == CredentialReaction::Refused {
            self.refusals += 1;
            self.refused.insert(operation.name.clone());
            self.is_refused_late |= is_late;
        } else if is_late && reaction == CredentialReaction::Accepted {
            self.accepted_late.insert(
                operation.name.clone(),
                Acceptance { kind: operation.kind, node: node.into() },
            );
        }
    }

    /// `None` unless the teardown has succeeded.
    pub(crate) fn to_result(&self, client: u32) -> Option<RevocationResult> {
        self.confirmed_at?;
        // A read that was never refused, while other operations were, may need no credentials.
        let needs_credentials = |name: &String| {
            self.accepted_late[name].kind != OperationKind::Read
                || self.refused.is_empty()
                || self.refused.contains(name)
        };
        let (accepted, maybe_public): (Vec<_>, _) =
            self.accepted_late.keys().cloned().partition(needs_credentials);
        Some(RevocationResult {
            client,
            refusals: self.refusals,
            is_refused_late: self.is_refused_late,
            accepted_at: accepted.first().map(|op| self.accepted_late[op].node.clone()),
            accepted,
            maybe_public,
        })
    }
}

/// Which client has which identity.
#[derive(Clone, Debug, Default)]
pub(crate) struct Identities {
    pub run: Rc<Identity>,
    /// Empty if the clients use the run's.
    pub clients: Vec<Rc<Identity>>,
}

impl Identities {
    /// Clients that the user adds during the load share the identities of the first ones.
    pub fn node_of(&self, client: u32) -> &Identity {
        let index = (client as usize).checked_rem(self.clients.len());
        index.map_or(&self.run, |index| &self.clients[index])
    }

    /// The number of identities that own keys: at least one.
    pub fn owner_count(&self) -> u32 {
        self.clients.len().max(1) as u32
    }

    /// Adds identities up to this number, and replaces those that an earlier period has revoked.
    pub fn provide(&mut self, count: u32, has_own_login: bool) {
        let token = || if has_own_login { Rc::default() } else { self.run.token.clone() };
        let new = |client| {
            let identity = Identity::for_client(client, token());
            if !has_own_login && !self.run.keeps_jar.get() {
                identity.cookies.replace(self.run.cookies.borrow().clone());
                self.run.jars_sharing_login.borrow_mut().push(identity.cookies.clone());
            }
            Rc::new(identity)
        };
        for identity in self.clients.iter_mut().filter(|identity| identity.is_revoked()) {
            *identity = new(identity.index());
        }
        let missing = self.clients.len() as u32..count;
        self.clients.extend(missing.map(new));
    }

    /// One identity for each token.
    pub fn with_own_token(&self) -> impl Iterator<Item = &Identity> {
        let clients =
            self.clients.iter().filter(|client| !Rc::ptr_eq(&client.token, &self.run.token));
        [&self.run].into_iter().chain(clients).map(|identity| &**identity)
    }
}

/// The run's key never changes, so an entry stays valid for the whole session.
#[derive(Default)]
pub(crate) struct AuthorizedHeaderCache {
    /// By the index of the set without the key.
    sets: RefCell<BTreeMap<u16, Rc<RequestHeaders>>>,
}

impl AuthorizedHeaderCache {
    /// `headers` with the key. Those without an index can't be recognized, so `add_key` builds
    /// them each time.
    pub fn get_or_build(
        &self,
        headers: &RequestHeaders,
        add_key: impl FnOnce() -> Option<RequestHeaders>,
    ) -> Option<Rc<RequestHeaders>> {
        let mut known = self.sets.borrow_mut();
        if let Some(authorized) = headers.index.and_then(|index| known.get(&index)) {
            return Some(authorized.clone());
        }
        let authorized = Rc::new(add_key()?);
        known.extend(headers.index.map(|index| (index, authorized.clone())));
        Some(authorized)
    }
}

#[cfg(test)]
mod tests {
    use std::pin::pin;

    use futures_util::FutureExt;

    use super::*;

    #[test]
    fn a_waiting_pass_gets_the_only_jar_before_a_later_one() {
        let identity = Identity { has_session_cookies: Cell::new(true), ..Identity::default() };
        let first = identity.lend_jar().now_or_never().unwrap();
        let (mut second, mut third) = (pin!(identity.lend_jar()), pin!(identity.lend_jar()));
        assert!(second.as_mut().now_or_never().is_none());
        drop(first);
        assert!(third.as_mut().now_or_never().is_none());
        assert!(second.now_or_never().is_some());
        assert!(third.now_or_never().is_some());
    }
}
