//! Lets a browser follow the redirects whose target it hides, as long as that is harmless.

use fwit_plan::protocol::HttpMethod;

use super::exchange::Exchange;
use super::operation_request::OperationRequest;
use super::redirect_rules::split_origin_and_path;
use crate::environment::{Clock, Transport};
use crate::run_state::SharedRunState;

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// A browser hides a redirect unless it follows it, wherever it leads. So it may follow only
    /// reads without credentials, and only until one has left the node.
    pub(super) fn try_following_in_browser(
        &self,
        request: &OperationRequest<'_>,
        exchange: &Exchange,
    ) -> bool {
        let is_hidden = exchange.reply().is_some_and(|reply| reply.redirect && reply.status == 0);
        let is_harmless = matches!(request.http.method, HttpMethod::Get | HttpMethod::Head)
            && request.http.headers.simple
            && !self.session.has_credentials(&self.protocol);
        is_hidden
            && is_harmless
            && !self.protocol.supports_leader_discovery()
            && self.session.followed_in_browser.try_follow(&request.operation.name)
    }

    /// Checks where the browser has followed a redirect to.
    pub(super) fn check_followed_redirect(
        &self,
        request: &OperationRequest<'_>,
        base: &str,
        exchange: &mut Exchange,
    ) {
        let origin = |url| Some(split_origin_and_path(url)?.0);
        let target = exchange.reply().and_then(|reply| reply.final_url.as_deref());
        let has_left = target.is_some_and(|url| origin(url) != origin(base));
        if has_left {
            exchange.reject_response("a redirect leads away from the node".into());
        }
        // Most other servers fail the CORS check.
        let has_failed_elsewhere = exchange.response.is_err() && exchange.was_redirected;
        if has_left || has_failed_elsewhere {
            self.session.followed_in_browser.forbid(&request.operation.name);
        }
    }
}
