//! The current token of a login, and when the next login is due.

use std::cell::{Cell, RefCell};
use std::fmt;
use std::rc::Rc;

use futures_util::task::AtomicWaker;
use fwit_quantities::units::Micros;
use fwit_run_file::workload::LoginResult;

/// The shortest time from the end of one login to the start of the next.
pub(super) const MIN_LOGIN_INTERVAL: Micros = Micros(1_000_000);
/// After a 401, new requests wait at most this long for the next token.
const MAX_TOKEN_WAIT: Micros = Micros(1_000_000);
/// A token is renewed after this share of its lifetime.
const RENEWAL_SHARE: f64 = 0.8;
/// A 401 for a younger token is not taken as a sign of the tokens' lifetime.
const MIN_OBSERVED_LIFETIME: Micros = Micros(2_000_000);

pub(crate) struct Token {
    /// Empty if the login only sets cookies.
    pub value: String,
    requested_at: Micros,
    received_at: Micros,
    expires_at: Option<Micros>,
    is_rejected: Cell<bool>,
}

#[derive(Default)]
pub(crate) struct TokenState {
    token: RefCell<Option<Rc<Token>>>,
    /// When a token is needed; `None` until a 401 arrives.
    renew_at: Cell<Option<Micros>>,
    /// The earliest start of the next login.
    not_before: Cell<Micros>,
    hold_requests_until: Cell<Micros>,
    /// The age at which the last token was rejected.
    observed_lifetime: Cell<Option<Micros>>,
    /// Wakes the task that logs in.
    pub waker: AtomicWaker,
    pub result: RefCell<LoginResult>,
}

impl fmt::Debug for TokenState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("TokenState").field("result", &self.result).finish_non_exhaustive()
    }
}

impl TokenState {
    pub fn current(&self) -> Option<Rc<Token>> {
        self.token.borrow().clone()
    }

    pub fn next_login_at(&self) -> Option<Micros> {
        let needed_at =
            if self.token.borrow().is_none() { Some(Micros::ZERO) } else { self.renew_at.get() };
        needed_at.map(|at| at.max(self.not_before.get()))
    }

    /// `None` before the first login.
    pub fn next_renewal_at(&self) -> Option<Micros> {
        self.next_login_at().filter(|_| self.token.borrow().is_some())
    }

    /// How long a renewal may take before another one is sent: a third of the token's remaining
    /// lifetime, but clearly longer than the last login.
    pub fn renewal_retry_delay(&self, now: Micros) -> Micros {
        let Some(token) = self.current() else { return MIN_LOGIN_INTERVAL };
        let expiry = token.expires_at.filter(|at| *at > now && !token.is_rejected.get());
        let delay = expiry.map_or(MIN_LOGIN_INTERVAL, |at| Micros(at.since(now).0 / 3));
        delay.max(Micros(2 * token.received_at.since(token.requested_at).0))
    }

    /// Whether requests should wait, because the token is being replaced.
    pub fn holds_requests(&self, now: Micros) -> bool {
        now < self.hold_requests_until.get()
    }

    /// Also limits the rate if the attempt is cancelled.
    pub fn record_attempt(&self, now: Micros) {
        self.postpone_login(now + MIN_LOGIN_INTERVAL);
    }

    pub fn postpone_login(&self, until: Micros) {
        self.not_before.update(|earlier| earlier.max(until));
    }

    pub fn record_login(
        &self,
        value: String,
        lifetime: Option<Micros>,
        requested_at: Micros,
        now: Micros,
    ) {
        let lifetime = lifetime.or(self.observed_lifetime.get());
        self.token.replace(Some(Rc::new(Token {
            value,
            requested_at,
            received_at: now,
            expires_at: lifetime.map(|time| requested_at + time),
            is_rejected: Cell::new(false),
        })));
        self.renew_at.set(
            lifetime.map(|time| requested_at + Micros::from_secs(time.as_secs() * RENEWAL_SHARE)),
        );
        self.hold_requests_until.set(Micros::ZERO);
        self.result.borrow_mut().succeeded += 1;
        self.waker.wake();
    }

    /// Requests continue with the old token, so that the outage shows in their errors.
    pub fn record_failed_login(&self) {
        self.hold_requests_until.set(Micros::ZERO);
    }

    /// Records a 401 for a request that was sent at `sent`. It is ignored for an earlier token.
    pub fn record_unauthorized(&self, sent: Micros, now: Micros) {
        let Some(token) = self.current().filter(|token| sent >= token.received_at) else { return };
        if token.is_rejected.replace(true) {
            return;
        }
        let age = sent.since(token.requested_at);
        if age >= MIN_OBSERVED_LIFETIME {
            self.observed_lifetime.set(Some(age));
        }
        // An operation that always gets 401 must not stall the load between two logins.
        if now >= self.not_before.get() {
            self.hold_requests_until.set(now + MAX_TOKEN_WAIT);
        }
        self.renew_at.set(Some(now));
        self.waker.wake();
    }
}
