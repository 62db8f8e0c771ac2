//! Which certificates of nodes are accepted.

use std::path::PathBuf;
use std::sync::Arc;

use anyhow::{Context, ensure};
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{WebPkiServerVerifier, verify_server_name};
use rustls::crypto::{CryptoProvider, ring};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{
    CertificateError, ClientConfig, DigitallySignedStruct, Error, RootCertStore, SignatureScheme,
};

use crate::client_certificate::ClientCertificate;
use crate::pem_file::read_certificates;

/// The TLS configuration for connections to nodes.
///
/// # Errors
/// When one of `ca_files` contains no certificate, or there is no certificate to trust.
pub fn build_client_config(
    ca_files: &[PathBuf],
    insecure: bool,
    certificate: Arc<ClientCertificate>,
) -> anyhow::Result<ClientConfig> {
    let provider = Arc::new(ring::default_provider());
    let builder = ClientConfig::builder_with_provider(provider.clone())
        .with_safe_default_protocol_versions()
        .context("TLS")?;
    let trusted =
        if insecure { None } else { Some(TrustedCertificates::new(ca_files, provider.clone())?) };
    let verifier = Arc::new(NodeVerifier { provider, trusted });
    Ok(builder
        .dangerous()
        .with_custom_certificate_verifier(verifier)
        .with_client_cert_resolver(certificate))
}

/// Certificates signed by an authority of the system or of `--ca`, and those of `--ca` themselves.
#[derive(Debug)]
struct TrustedCertificates {
    webpki: Arc<WebPkiServerVerifier>,
    certificates: Vec<CertificateDer<'static>>,
}

impl TrustedCertificates {
    fn new(files: &[PathBuf], provider: Arc<CryptoProvider>) -> anyhow::Result<Self> {
        let mut certificates = Vec::new();
        for file in files {
            certificates.extend(read_certificates("--ca", file)?);
        }
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
        for certificate in &certificates {
            roots.add(certificate.clone()).context("--ca: a certificate can't be used")?;
        }
        ensure!(
            !roots.is_empty(),
            "this system has no certificates to trust: give the cluster's with --ca FILE"
        );
        let webpki =
            WebPkiServerVerifier::builder_with_provider(Arc::new(roots), provider).build()?;
        Ok(Self { webpki, certificates })
    }
}

#[derive(Debug)]
struct NodeVerifier {
    provider: Arc<CryptoProvider>,
    /// `None` accepts every certificate (`--insecure`). The handshake's signature then proves nothing.
    /// It is not verified, because that fails for a certificate of X.509 version 1.
    trusted: Option<TrustedCertificates>,
}

impl ServerCertVerifier for NodeVerifier {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let Some(trusted) = &self.trusted else { return Ok(ServerCertVerified::assertion()) };
        let verified =
            trusted.webpki.verify_server_cert(certificate, intermediates, name, ocsp, now);
        let Err(Error::InvalidCertificate(CertificateError::Other(error))) = &verified else {
            return verified;
        };
        // Most self-signed certificates are their own authority (`openssl req -x509`). rustls has
        // checked the dates before this error, but not the name.
        if error.0.downcast_ref() == Some(&webpki::Error::CaUsedAsEndEntity)
            && trusted.certificates.iter().any(|known| known == certificate)
        {
            verify_server_name(&ParsedCertificate::try_from(certificate)?, name)?;
            return Ok(ServerCertVerified::assertion());
        }
        verified
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        if self.trusted.is_none() {
            return Ok(HandshakeSignatureValid::assertion());
        }
        let known = &self.provider.signature_verification_algorithms;
        rustls::crypto::verify_tls12_signature(message, certificate, signed, known)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        if self.trusted.is_none() {
            return Ok(HandshakeSignatureValid::assertion());
        }
        let known = &self.provider.signature_verification_algorithms;
        rustls::crypto::verify_tls13_signature(message, certificate, signed, known)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.provider.signature_verification_algorithms.supported_schemes()
    }
}
