//! Adds an identity's credentials to its event streams.

use std::rc::Rc;

use fwit_plan::plan::BaseUrl;
use fwit_plan::protocol::{EventStreamKind, EventSubscription};

use super::{Authenticator, Credential};
use crate::environment::{Clock, Transport};

impl<T: Transport, C: Clock> Authenticator<'_, T, C> {
    /// The secret for an event stream's URL.
    pub(crate) fn subscription_key(&self) -> Option<String> {
        if self.transport.sends_websocket_headers() && self.protocol.stream_accepts_key_header() {
            return None;
        }
        Some(match self.credential()? {
            Credential::RunKey(key) => key.into(),
            Credential::ClientKey(secret) | Credential::Token(secret) => secret,
        })
    }

    pub(crate) fn stream_needs_http(&self) -> bool {
        let has_key = self.session.api_key.is_some() || self.identity.own_key().is_some();
        has_key && self.protocol.stream_uses_http_with_key()
    }

    /// Adds the credentials to a subscription at a node, and chooses a stream that can send them.
    pub(crate) fn authorize_subscription(
        &self,
        base: &BaseUrl,
        mut stream: EventSubscription,
    ) -> EventSubscription {
        if self.stream_needs_http() {
            stream.kind = EventStreamKind::Json;
        }
        if let Some(headers) =
            self.with_credential(&stream.headers).filter(|_| !self.protocol.signs_requests())
        {
            stream.headers = Rc::unwrap_or_clone(headers);
        }
        let url = self.cookie_url(&base.to_string(), &stream.path, &stream.headers);
        if let Some(headers) = self.with_cookies(&url, &stream.headers) {
            stream.headers = headers;
        }
        stream
    }
}
