//! TLS towards nodes: which certificates are accepted, and with which one fwit identifies itself.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use anyhow::{Context, Result, anyhow, ensure};
use clap::Args;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{ResolvesClientCert, WebPkiServerVerifier, verify_server_name};
use rustls::crypto::{CryptoProvider, ring};
use rustls::pki_types::pem::{self, PemObject as _};
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::sign::CertifiedKey;
use rustls::{
    CertificateError, ClientConfig, DigitallySignedStruct, Error, RootCertStore, SignatureScheme,
};

/// The TLS configuration for connections to nodes.
///
/// # Errors
/// When one of `ca_files` contains no certificate, or there is no certificate to trust.
pub fn build_client_config(
    ca_files: &[PathBuf],
    insecure: bool,
    certificate: Arc<ClientCertificate>,
) -> anyhow::Result<ClientConfig> {
    #[expect(
        deprecated,
        reason = "ring lacks post-quantum key exchange, but aws-lc is a long C build"
    )]
    let provider = Arc::new(ring::default_provider());
    let builder = ClientConfig::builder_with_provider(provider.clone())
        .with_safe_default_protocol_versions()
        .context("TLS")?;
    let trusted =
        if insecure { None } else { Some(TrustedCertificates::new(ca_files, provider.clone())?) };
    let verifier = Arc::new(NodeVerifier { provider, trusted, client: certificate.clone() });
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

    fn verify(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<(), Error> {
        let verified = self.webpki.verify_server_cert(certificate, intermediates, name, ocsp, now);
        // Most self-signed certificates are their own authority (`openssl req -x509`). rustls has
        // checked the dates before this error, but not the name.
        if let Err(Error::InvalidCertificate(CertificateError::Other(error))) = &verified
            && error.0.downcast_ref() == Some(&webpki::Error::CaUsedAsEndEntity)
            && self.certificates.iter().any(|known| known == certificate)
        {
            return verify_server_name(&ParsedCertificate::try_from(certificate)?, name);
        }
        verified.map(drop)
    }
}

#[derive(Debug)]
struct NodeVerifier {
    provider: Arc<CryptoProvider>,
    /// `None` accepts every certificate (`--insecure`). The handshake's signature then proves nothing.
    /// It is not verified, because that fails for a certificate of X.509 version 1.
    trusted: Option<TrustedCertificates>,
    client: Arc<ClientCertificate>,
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
        if let Some(trusted) = &self.trusted {
            trusted.verify(certificate, intermediates, name, ocsp, now)?;
        }
        self.client.has_accepted_node.store(true, Ordering::Relaxed);
        Ok(ServerCertVerified::assertion())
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

#[derive(Clone, Debug, Default, Args)]
pub struct ClientCertificateFlags {
    /// A PEM file with a client certificate for nodes that require one, followed by its chain
    #[arg(long, value_name = "FILE")]
    pub client_cert: Option<PathBuf>,
    /// A PEM file with the certificate's private key: PKCS#1, PKCS#8 or SEC1 [default: the
    /// certificate's file]
    #[arg(long, value_name = "FILE", requires = "client_cert")]
    pub client_key: Option<PathBuf>,
}

/// Presents the user's certificate, if there is one, and remembers whether a node asked for it.
#[derive(Debug, Default)]
pub struct ClientCertificate {
    key: Option<Arc<CertifiedKey>>,
    was_requested: AtomicBool,
    /// A node asks before its own certificate is verified. If that fails, it never sees this one.
    has_accepted_node: AtomicBool,
}

impl ClientCertificateFlags {
    /// # Errors
    /// When a file can't be read, or the key does not belong to the certificate.
    pub fn load(&self) -> Result<Arc<ClientCertificate>> {
        let Some(file) = &self.client_cert else { return Ok(Arc::default()) };
        let chain = read_certificates("--client-cert", file)?;
        let key_file = self.client_key.as_ref().unwrap_or(file);
        let key = load_certified_key(chain, key_file)
            .with_context(|| format!("--client-key {}", key_file.display()))?;
        Ok(Arc::new(ClientCertificate { key: Some(Arc::new(key)), ..ClientCertificate::default() }))
    }
}

fn load_certified_key(chain: Vec<CertificateDer<'static>>, file: &Path) -> Result<CertifiedKey> {
    let text = std::fs::read(file).context("can't be read")?;
    ensure!(
        !is_encrypted_pem(&text),
        "the key is encrypted: decrypt it with `openssl pkey -in FILE -out NEW_FILE`"
    );
    // The parser's errors may quote a line of the key.
    let key = PrivateKeyDer::from_pem_slice(&text).map_err(|error| match error {
        pem::Error::NoItemsFound => {
            anyhow!("contains no private key (-----BEGIN PRIVATE KEY-----)")
        }
        _ => anyhow!("can't be read as PEM"),
    })?;
    let key = ring::sign::any_supported_type(&key)
        .context("the key is not RSA with 2048 bits or more, ECDSA (P-256, P-384) or Ed25519")?;
    let certified = CertifiedKey::new(chain, key);
    // A certificate of X.509 version 1 can't be compared, but many servers accept it.
    ensure!(
        !matches!(certified.keys_match(), Err(rustls::Error::InconsistentKeys(_))),
        "the key does not belong to the first certificate of --client-cert"
    );
    Ok(certified)
}

/// PKCS#8 has the word in its label, and OpenSSL's older format in its `Proc-Type` header.
fn is_encrypted_pem(text: &[u8]) -> bool {
    String::from_utf8_lossy(text).contains("ENCRYPTED")
}

impl ClientCertificate {
    /// What to check if connections break before any response. With TLS 1.3, a node rejects a
    /// certificate only after the handshake, so the error is often just a broken pipe.
    pub fn rejection_advice(&self) -> Option<&'static str> {
        let may_be_rejected = self.was_requested.load(Ordering::Relaxed)
            && self.has_accepted_node.load(Ordering::Relaxed);
        may_be_rejected.then_some(match self.key {
            None => "the node asks for a client certificate: use --client-cert FILE --client-key FILE",
            Some(_) => "the node may have rejected --client-cert: check its issuer, its expiry date and its key usage",
        })
    }
}

impl ResolvesClientCert for ClientCertificate {
    fn resolve(&self, _: &[&[u8]], _: &[SignatureScheme]) -> Option<Arc<CertifiedKey>> {
        self.was_requested.store(true, Ordering::Relaxed);
        self.key.clone()
    }

    fn has_certs(&self) -> bool {
        self.key.is_some()
    }
}

/// The certificates in the PEM file of a flag. There is at least one.
fn read_certificates(flag: &str, file: &Path) -> anyhow::Result<Vec<CertificateDer<'static>>> {
    let place = format!("{flag} {}", file.display());
    let found: Vec<_> = CertificateDer::pem_file_iter(file)
        .and_then(Iterator::collect)
        .with_context(|| format!("{place}: can't be read as PEM"))?;
    ensure!(!found.is_empty(), "{place}: contains no certificate (-----BEGIN CERTIFICATE-----)");
    Ok(found)
}
