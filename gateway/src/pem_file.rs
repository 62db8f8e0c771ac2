//! Reads certificates from a PEM file.

use std::path::Path;

use anyhow::{Context as _, ensure};
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;

/// The certificates in the PEM file of a flag. There is at least one.
pub(crate) fn read_certificates(
    flag: &str,
    file: &Path,
) -> anyhow::Result<Vec<CertificateDer<'static>>> {
    let place = format!("{flag} {}", file.display());
    let found: Vec<_> = CertificateDer::pem_file_iter(file)
        .and_then(Iterator::collect)
        .with_context(|| format!("{place}: can't be read as PEM"))?;
    ensure!(!found.is_empty(), "{place}: contains no certificate (-----BEGIN CERTIFICATE-----)");
    Ok(found)
}
