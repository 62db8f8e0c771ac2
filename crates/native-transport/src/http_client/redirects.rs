//! Handles the redirects that the engine leaves to the transport.

use std::rc::Rc;
use std::sync::atomic::Ordering;

use fwit_engine::environment::{RedirectMode, TransportError, TransportRequest};
use fwit_engine::request::redirect_rules::{method_after_redirect, split_origin_and_path};
use fwit_plan::plan::BaseUrl;

use crate::http_client::{CompletedResponse, ThreadHttpClient};
use crate::origin::OriginEndpoint;

const MAX_REDIRECTS: usize = 5;

impl ThreadHttpClient {
    /// Follows a response's redirect, or reports its target as the leader.
    pub(crate) async fn handle_redirects(
        &self,
        call: &TransportRequest<'_>,
        mut origin: Rc<OriginEndpoint>,
        mut completed: Box<CompletedResponse>,
    ) -> Result<Box<CompletedResponse>, TransportError> {
        for _ in 0..MAX_REDIRECTS {
            let Some(next) = &completed.redirect_url else { return Ok(completed) };
            let Some((root, path)) = split_origin_and_path(next) else { break };
            let path = path.to_owned();
            if call.follows_any_redirect() {
                let next = next.clone();
                origin = self.get_allowed_origin(root)?;
                completed = self.send_single_hop(&origin, &path, call).await?;
                completed.reply.final_url = Some(next);
            } else if call.redirects == RedirectMode::SameNode
                && root == origin.address.root
                && keeps_method(call, completed.reply.status, next)
            {
                completed = self.send_single_hop(&origin, &path, call).await?;
            } else {
                break;
            }
            self.settings.own_requests.followed_redirects.fetch_add(1, Ordering::Relaxed);
        }
        match completed.redirect_url.take() {
            Some(_) if call.follows_any_redirect() => {
                Err(TransportError::Network(format!("redirected more than {MAX_REDIRECTS} times")))
            }
            Some(to) => {
                let node = BaseUrl::from_response_url(&to, &call.request.path).ok().flatten();
                let node = node.map(|node| node.to_string());
                let root = || split_origin_and_path(&to).map(|(root, _)| root.to_owned());
                completed.reply.leader = node.or_else(root);
                completed.reply.redirect = true;
                completed.reply.location = Some(to);
                Ok(completed)
            }
            None => Ok(completed),
        }
    }
}

/// Whether the same request may be sent to the redirect's target.
fn keeps_method(call: &TransportRequest<'_>, status: u16, target: &str) -> bool {
    method_after_redirect(call.base, call.request, status, target) == Some(call.request.method)
}
