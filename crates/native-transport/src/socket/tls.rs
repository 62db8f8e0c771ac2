//! Starts TLS on a byte stream, or explains why that failed.

use std::io;
use std::net::IpAddr;
use std::sync::Arc;

use fwit_engine::environment::TransportError;
use fwit_quantities::sample::HttpVersion;
use rustls::pki_types::ServerName;
use rustls::{CertificateError, ClientConfig};
use tokio_rustls::TlsConnector;

use super::SocketStream;
use super::close_notify::OptionalCloseNotify;
use crate::address::OriginAddress;

pub(super) async fn start_tls(
    origin: &OriginAddress,
    socket: Box<dyn SocketStream>,
    tls: Option<Arc<ClientConfig>>,
) -> Result<(Box<dyn SocketStream>, HttpVersion), TransportError> {
    let tls =
        tls.ok_or_else(|| TransportError::Tls("no certificates were loaded for https".into()))?;
    let name = ServerName::try_from(origin.host.clone()).map_err(|_| {
        TransportError::Tls(format!("{} is not a valid TLS server name", origin.host))
    })?;
    let secure = TlsConnector::from(tls).connect(name, socket).await.map_err(|error| {
        let cause = describe_handshake_error(&error, origin.host.parse::<IpAddr>().is_ok());
        TransportError::Tls(format!("no TLS connection to {}: {cause}", origin.root))
    })?;
    let version = match secure.get_ref().1.alpn_protocol() {
        Some(b"h2") => HttpVersion::Http2,
        _ => HttpVersion::Http1,
    };
    Ok((Box::new(OptionalCloseNotify(secure)), version))
}

/// The cause, and what to do.
fn describe_handshake_error(error: &io::Error, has_no_name: bool) -> String {
    match error.get_ref().and_then(|error| error.downcast_ref::<rustls::Error>()) {
        Some(rustls::Error::InvalidCertificate(problem)) => {
            describe_certificate_error(problem).into()
        }
        Some(rustls::Error::InvalidMessage(_)) => {
            "it does not respond with TLS. If it has none, use http://".into()
        }
        Some(rustls::Error::AlertReceived(_)) if has_no_name => format!(
            "{error}. If the server needs its name, write that in the URL, and add --resolve NAME:PORT:ADDRESS"
        ),
        _ => error.to_string(),
    }
}

fn describe_certificate_error(problem: &CertificateError) -> &'static str {
    match problem {
        CertificateError::Other(error)
            if error.0.downcast_ref() == Some(&webpki::Error::UnsupportedCertVersion) =>
        {
            "its certificate has X.509 version 1, which fwit can't verify. Issue one with a \
             subjectAltName, or accept it with --insecure"
        }
        CertificateError::UnknownIssuer | CertificateError::Other(_) => {
            "its certificate is not from an authority that this machine trusts. Give that \
             authority's, or the node's own, with --ca FILE, or trust any with --insecure"
        }
        CertificateError::NotValidForNameContext { .. } => {
            "its certificate is not valid for that name. Use a name that it lists, with --resolve \
             if necessary, or --insecure"
        }
        CertificateError::ExpiredContext { .. } | CertificateError::NotValidYetContext { .. } => {
            "its certificate has expired, or is not valid yet. To accept it, add --insecure"
        }
        _ => "its certificate is not valid. To accept it, add --insecure",
    }
}
