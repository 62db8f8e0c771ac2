//! The certificate with which fwit identifies itself to nodes.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use anyhow::{Context as _, Result, anyhow, ensure};
use clap::Args;
use rustls::SignatureScheme;
use rustls::client::ResolvesClientCert;
use rustls::crypto::ring;
use rustls::pki_types::pem::{self, PemObject as _};
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::sign::CertifiedKey;

use crate::pem_file::read_certificates;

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
        self.was_requested.load(Ordering::Relaxed).then_some(match self.key {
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
