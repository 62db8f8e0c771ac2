//! Adds the likely cause to the error of a request that got no response.

use fwit_engine::environment::TransportError;

use super::ThreadHttpClient;
use crate::options::HttpVersionChoice;
use crate::origin::OriginEndpoint;

impl ThreadHttpClient {
    /// Adds the likely cause to the error of a request that got no response.
    pub(super) fn explain_failure(
        &self,
        origin: &OriginEndpoint,
        error: TransportError,
    ) -> TransportError {
        // A proxy that forwards requests must respond itself if the node does not.
        if let Some(proxy) = origin.address.forwarding_proxy() {
            return proxy.error(&format!("did not respond: {error}"));
        }
        if origin.address.base.is_secure() || origin.has_responded() {
            return self.add_certificate_advice(origin, error);
        }
        let advice = match self.settings.options.http_version {
            HttpVersionChoice::Http2PriorKnowledge => "If it has no HTTP/2, leave out",
            _ => "If it has only HTTP/2, add",
        };
        TransportError::Network(format!(
            "{error}. If the node has TLS, use https://. {advice} --http2-prior-knowledge"
        ))
    }

    /// With TLS 1.3, a rejected client certificate looks like a connection that breaks before the
    /// first response.
    pub(super) fn add_certificate_advice(
        &self,
        origin: &OriginEndpoint,
        error: TransportError,
    ) -> TransportError {
        let may_be_rejected = origin.address.base.is_secure()
            && origin.address.was_reached()
            && !origin.has_responded()
            && !error.is_client_side();
        if may_be_rejected
            && let Some(source) = &self.settings.certificate_advice
            && let Some(advice) = source.advice()
        {
            return TransportError::Tls(format!("{advice} ({error})"));
        }
        error
    }
}
