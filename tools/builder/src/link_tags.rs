//! The tags in the page's head that load the files of a build.

use anyhow::{Context as _, Result};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use sha2::{Digest as _, Sha384};

use crate::FileMap;
use crate::build_files::{PAGE_GLUE_FILE, PAGE_WASM_FILE, STYLES_FILE};

/// Each tag has an integrity digest, so that the browser rejects files from another build. The page
/// finds its worker in the folder of the preloaded module.
pub fn asset_link_tags(build: &str, files: &FileMap) -> Result<String> {
    let source = |name: &str| -> Result<String> {
        let bytes = files.get(name).with_context(|| format!("there is no {name}"))?;
        let digest = BASE64.encode(Sha384::digest(bytes));
        Ok(format!(r#""./{build}/{name}" integrity="sha384-{digest}""#))
    };
    let styles = source(STYLES_FILE)?;
    let script = source(PAGE_GLUE_FILE)?;
    let module = source(PAGE_WASM_FILE)?;
    Ok(format!(
        r#"    <link rel="stylesheet" href={styles} />
    <link rel="modulepreload" href={script} />
    <link rel="preload" as="fetch" type="application/wasm" crossorigin="anonymous" href={module} />
    <script type="module" src={script}></script>
"#
    ))
}
