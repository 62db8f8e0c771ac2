//! The name of a build's folder. It is a hash of the content, so that a cached file never belongs
//! to another build.

use std::fs;
use std::path::Path;

use anyhow::{Context as _, Result, ensure};
use sha2::{Digest as _, Sha384};

use crate::FileMap;
use crate::hosting_files::{
    CONTENT_SECURITY_POLICY, SERVICE_WORKER_TEMPLATE, TRAILING_SLASH_SCRIPT,
};

const PREFIX: &str = "fwit-";
/// A name has this many bytes of the hash, in hexadecimal.
const HASH_BYTES: usize = 8;

/// Returns a build's name: a hash of all its inputs.
pub fn hashed_build_name(files: &FileMap, html: &str) -> String {
    let mut digest = Sha384::new();
    let fixed = [html, SERVICE_WORKER_TEMPLATE, TRAILING_SLASH_SCRIPT, CONTENT_SECURITY_POLICY]
        .map(str::as_bytes);
    let parts = files.iter().flat_map(|(path, bytes)| [path.as_bytes(), bytes.as_slice()]);
    for part in fixed.into_iter().chain(parts) {
        // Hash the length first, so that different lists of parts never give the same bytes.
        digest.update(part.len().to_le_bytes());
        digest.update(part);
    }
    let digest = digest.finalize();
    digest.iter().take(HASH_BYTES).fold(PREFIX.to_owned(), |name, byte| format!("{name}{byte:02x}"))
}

/// Whether this is the name of a build's folder.
pub fn is_build_name(name: &str) -> bool {
    let digits = name.strip_prefix(PREFIX).unwrap_or_default();
    digits.len() == 2 * HASH_BYTES && digits.bytes().all(|b| b.is_ascii_hexdigit())
}

/// Reads the build's name from a page that [`crate::bundle_compiled_page`] or
/// [`crate::write_hosted_page`] wrote.
pub fn read_build_name(page: &Path) -> Result<String> {
    let index = page.join("index.html");
    let html =
        fs::read_to_string(&index).with_context(|| format!("cannot read {}", index.display()))?;
    let name =
        html.split("\"./").filter_map(|rest| rest.split('/').next()).find(|n| is_build_name(n));
    let name = name.with_context(|| format!("{} is no page of this builder", index.display()))?;
    ensure!(page.join(name).is_dir(), "{} names {name}, which is missing", index.display());
    Ok(name.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn build_name_depends_on_the_content() {
        let files = FileMap::from([("a.js".to_owned(), b"1".to_vec())]);
        let first = hashed_build_name(&files, "<html>");
        assert!(
            is_build_name(&first) && !is_build_name("fwit-1") && !is_build_name("runs"),
            "{first}"
        );
        assert_eq!(first, hashed_build_name(&files, "<html>"));
        assert_ne!(first, hashed_build_name(&files, "<html >"));
        assert_ne!(
            first,
            hashed_build_name(&FileMap::from([("a.js1".to_owned(), Vec::new())]), "<html>")
        );
    }
}
