//! Keeps all identities logged in while a run works.
//!
//! Invariant: one task sends all logins of an identity, so several are in flight only while a
//! renewal hangs.

use std::future::poll_fn;
use std::pin::pin;
use std::task::Poll;

use futures_util::StreamExt as _;
use futures_util::future::{Either, select};
use futures_util::stream::FuturesUnordered;
use fwit_plan::protocol::{Login, Operation};

use super::login::LoginError;
use super::state::Identity;
use crate::environment::{Clock, Transport};
use crate::run_state::SharedRunState;
use crate::workload::steps::StepSender;

#[derive(Debug)]
pub(crate) struct TokenRenewal<'a, T, C> {
    run: &'a SharedRunState<T, C>,
    steps: StepSender<'a, T, C>,
}

impl<'a, T: Transport, C: Clock> TokenRenewal<'a, T, C> {
    pub fn new(run: &'a SharedRunState<T, C>) -> Self {
        TokenRenewal { run, steps: StepSender::new(run) }
    }

    /// Runs `work` while all tokens are renewed. If a login is rejected, `work` continues without.
    pub async fn while_logged_in<F: Future>(
        &self,
        work: F,
        on_rejected: impl FnOnce(),
    ) -> F::Output {
        if self.run.login().is_none() || self.run.session.login_result().error.is_some() {
            return work.await;
        }
        // In a list of their own, so that the steps of the work don't poll them.
        let identities = self.run.identities.with_own_token();
        let mut renewals: FuturesUnordered<_> =
            identities.map(|identity| self.keep_logged_in(identity)).collect();
        match select(pin!(work), renewals.next()).await {
            Either::Left((output, _)) => output,
            Either::Right((_, work)) => {
                on_rejected();
                // The others stay logged in, for their cleanup.
                match select(work, pin!(renewals.count())).await {
                    Either::Left((output, _)) => output,
                    Either::Right((_, work)) => work.await,
                }
            }
        }
    }

    /// Renews the token whenever that is due. Returns only if the server rejects a login.
    async fn keep_logged_in(&self, identity: &Identity) {
        let Some(login) = self.run.auth_for(identity).login() else {
            return std::future::pending().await;
        };
        let state = &identity.token;
        loop {
            let due = state.next_renewal_at();
            if identity.is_revoked() {
                return std::future::pending().await;
            }
            if due.is_some_and(|due| due <= self.run.clock.now()) {
                if let Some(LoginError { message, is_permanent: true }) =
                    Box::pin(self.renew_session(identity, login)).await
                {
                    state.result.borrow_mut().error = Some(message);
                    return;
                }
                continue;
            }
            let has_changed = poll_fn(|context| {
                state.waker.register(context.waker());
                if state.next_renewal_at() == due { Poll::Pending } else { Poll::Ready(()) }
            });
            match due {
                Some(due) => {
                    select(pin!(self.run.clock.sleep_until(due)), pin!(has_changed)).await;
                }
                None => has_changed.await,
            }
        }
    }

    /// Logs in between the reads of the client's setup that fetch the form's tokens.
    async fn renew_session(&self, identity: &Identity, login: &Login) -> Option<LoginError> {
        let auth = self.run.auth_for(identity);
        // A shared login has no such reads, and an unfinished setup still sends them itself.
        if !identity.setup.is_complete() {
            return auth.renew_token(login).await;
        }
        let node = auth.login_node(login, 0);
        let (before, after) =
            self.run.protocol.client_steps().setup.split_at(self.run.plan.steps_before_login());
        self.capture_session_values(identity, before, node).await;
        let error = auth.renew_token(login).await;
        if error.is_none() {
            self.capture_session_values(identity, after, node).await;
        }
        error
    }

    /// After a failure the old values stay, because a site may hide its form from a valid session.
    async fn capture_session_values(&self, client: &Identity, steps: &[Operation], node: u16) {
        let client_steps = self.run.protocol.client_steps();
        for step in steps.iter().filter(|step| client_steps.is_repeated_with_login(step)) {
            let exchange =
                self.run.send_unmeasured_attempt(&self.steps.build_step(step, client), node).await;
            let mut values = exchange.captured.unwrap_or_default().values;
            values.retain(|(name, _)| client_steps.is_session_value(name));
            drop(self.steps.store_client_values(client, &values));
        }
    }
}
