//! Follows the redirects that the engine leaves to the transport, and reports the others.

use std::rc::Rc;
use std::sync::atomic::Ordering;

use fwit_engine::environment::{RedirectMode, TransportError, TransportRequest};
use fwit_engine::request::redirect_rules::{method_after_redirect, split_origin_and_path};
use fwit_plan::plan::BaseUrl;
use url::{Origin, Position, Url};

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
                && method_after_redirect(call.base, call.request, completed.reply.status, next)
                    == Some(call.request.method)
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

/// The absolute URL for the `Location` header of a response, without credentials and fragment. An
/// invalid one is returned as it is. `host` is the request's own `Host` header, from which servers
/// build their URLs.
pub(crate) fn resolve_redirect_url(
    location: &str,
    from: &BaseUrl,
    path: &str,
    host: Option<&str>,
) -> String {
    let requested = Url::parse(&format!("{}{path}", from.origin()));
    let Ok(url) = requested.and_then(|requested| requested.join(location)) else {
        return location.into();
    };
    let scheme = if from.is_secure() { "https" } else { "http" };
    let named = host.and_then(|host| Url::parse(&format!("{scheme}://{host}")).ok());
    let is_named_host = named.is_some_and(|named| {
        let ports = [named.port_or_known_default(), Some(from.port())];
        (url.scheme(), url.host()) == (scheme, named.host())
            && ports.contains(&url.port_or_known_default())
    });
    match url.origin() {
        Origin::Opaque(_) => url[..Position::AfterQuery].into(),
        _ if is_named_host => {
            format!("{}{}", from.origin(), &url[Position::BeforePath..Position::AfterQuery])
        }
        origin => origin.ascii_serialization() + &url[Position::BeforePath..Position::AfterQuery],
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_location_with_the_host_header_stays_at_the_node() {
        let from = BaseUrl::parse("http://a:81").unwrap();
        for (location, resolved) in [
            ("http://shop.test/x?y#z", "http://a:81/x?y"),
            ("http://shop.test:81/x", "http://a:81/x"),
            ("http://shop.test:82/x", "http://shop.test:82/x"),
            ("https://me:pw@shop.test/x", "https://shop.test/x"),
            ("app:done", "app:done"),
            ("http://", "http://"),
        ] {
            assert_eq!(resolve_redirect_url(location, &from, "/k", Some("shop.test")), resolved);
        }
    }
}
