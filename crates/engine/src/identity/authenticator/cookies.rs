//! Exchanges cookies between an identity's jar and its requests.

use fwit_plan::data::COOKIE;
use fwit_plan::protocol::{RequestHeaders, SET_COOKIE};

use super::Authenticator;
use crate::environment::{Clock, Transport, TransportError, TransportRequest, TransportResponse};
use crate::request::redirect_rules::split_origin_and_path;

impl<T: Transport, C: Clock> Authenticator<'_, T, C> {
    pub(crate) async fn send_with_cookies(
        &self,
        call: &TransportRequest<'_>,
    ) -> Result<TransportResponse, TransportError> {
        if !self.protocol.keeps_cookies() {
            return self.transport.send(call).await;
        }
        let url = self.cookie_url(call.base, &call.request.path, &call.request.headers);
        let headers = self.with_cookies(&url, &call.request.headers);
        let request = call.request.with_headers(headers.as_ref().unwrap_or(&call.request.headers));
        let reply = self.transport.send(&TransportRequest { request: &request, ..*call }).await?;
        // A logout clears the cookie, but the check needs to know whether the old one still works.
        if self.identity.is_revoked() {
            return Ok(reply);
        }
        for (_, header) in
            reply.headers.iter().filter(|(name, _)| name.eq_ignore_ascii_case(SET_COOKIE))
        {
            self.identity.store_cookie(&url, header, |name, value| {
                self.session.add_secret(
                    self.identity,
                    &format!("cookie {name}"),
                    value.trim_matches('"'),
                );
            });
        }
        Ok(reply)
    }

    /// The URL by which the jar knows a request. The nodes are one site, with the first one's name.
    pub(super) fn cookie_url(&self, base: &str, path: &str, headers: &RequestHeaders) -> String {
        let Some((origin, prefix)) = split_origin_and_path(base) else { return String::new() };
        let nodes = &self.plan.cluster.nodes;
        let is_node = nodes.iter().any(|node| node.url.origin() == origin);
        let site = nodes
            .first()
            .filter(|_| is_node)
            .map_or_else(|| origin.into(), |node| node.url.origin());
        let site = match (headers.get("host"), site.split_once("://")) {
            (Some(host), Some((scheme, _))) => format!("{scheme}://{host}"),
            _ => site,
        };
        format!("{site}{}{path}", prefix.trim_end_matches('/'))
    }

    /// The jar's cookies follow those that the request has already.
    pub(super) fn with_cookies(
        &self,
        url: &str,
        headers: &RequestHeaders,
    ) -> Option<RequestHeaders> {
        let cookies = self.identity.cookies().header_for(url)?;
        let all = headers
            .get(COOKIE)
            .map_or_else(|| cookies.clone(), |fixed| format!("{fixed}; {cookies}"));
        Some(headers.with_credential(COOKIE, all))
    }
}
